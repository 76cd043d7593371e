# Kills the store's leader twice, drops some API responses, and crashes the API server in the middle of a write.
name: leader-dies
duration: 10s # All faults are healed after this time.
settle: 60s   # Time allowed for recovery (default 60s).
seed: 7       # Seeds the plan's random choices (default 1).
steps:
  - name: kill-leader
    at: 2s
    every: 4s
    times: 2
    fault: {type: kill, actors: store-*, pick: leader}
  - name: lose-responses
    for: 8s
    fault: {type: api-response-lost, requests: {verb: write, resource: configmaps}, times: 5}
  - name: crash-during-write
    when: {requests: {verb: write, resource: configmaps}, count: 10}
    fault: {type: kill, actors: apiserver}
probes:
  - name: api
    check: {type: object, path: /readyz}
