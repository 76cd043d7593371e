# Cuts the primary of redis.yaml off from its replicas and the Sentinels. The client adds numbers to a set, and reads the set at the end.
name: redis
duration: 20s
clients:
  - {name: numbers, model: set, pod: redis/client, command: [sh, /scripts/client.sh]}
steps:
  - name: split
    at: 2s
    fault:
      type: pod-split
      shape: one
      selector: {namespaces: [redis], expressionSelectors: [{key: app, operator: In, values: [redis, sentinel]}]}
      around: {namespaces: [redis], labelSelectors: {app: redis}, role: {command: [redis-cli, role], output: master}}
