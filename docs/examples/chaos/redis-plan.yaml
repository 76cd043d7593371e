# Separates the primary of redis.yaml from its replica. The client adds numbers to a set, and reads the set at the end.
name: redis
duration: 8s
stableFor: 1s
clients:
  - {name: numbers, model: set, pod: redis/client, command: [sh, /scripts/client.sh]}
steps:
  - name: split
    fault:
      type: pod-partition
      direction: both
      selector: {pods: {redis: [redis-0]}}
      target: {selector: {pods: {redis: [redis-1]}}}
