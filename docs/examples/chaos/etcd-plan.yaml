# Cuts one member of etcd.yaml off from the others, and then kills another.
name: etcd
duration: 10s
stableFor: 1s
clients:
  - {name: registers, model: register, command: [node, etcd-client.mjs]}
probes:
  - {name: health, timeout: 20s, check: {type: http, service: etcd/etcd, path: /health}}
steps:
  - name: isolate
    at: 1s
    for: 4s
    fault:
      type: pod-partition
      direction: both
      selector: {pods: {etcd: [etcd-0]}}
      target: {selector: {namespaces: [etcd]}}
  - name: kill
    at: 7s
    fault: {type: container-kill, containerNames: etcd, selector: {pods: {etcd: [etcd-1]}}}
