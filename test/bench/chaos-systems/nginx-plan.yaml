name: nginx
duration: 10s
probes:
  - { name: responds, phases: [before, during, after], every: 100ms, check: { type: http, service: web } }
