# The replica promotes itself when it cannot reach the primary, as Sentinel would promote it.
# The client learns of the failover one write late, so at least one acknowledged write goes to the old primary.
apiVersion: v1
kind: Namespace
metadata: {name: redis}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts, namespace: redis}
data:
  failover.sh: |
    until redis-cli info replication | grep -q master_link_status:up; do sleep 0.2; done
    while timeout 1 redis-cli -h redis-0.redis ping >/dev/null; do sleep 0.2; done
    redis-cli replicaof no one
  client.sh: |
    print() { echo "{\"process\": 0, \"type\": \"$1\", \"f\": \"$2\", \"value\": $3}"; }
    key=run-$(date +%s) host=redis-0.redis n=0 stop=$(mktemp -u)
    exec 3<&0
    (cat <&3 >/dev/null; touch "$stop") &
    until [ -e "$stop" ]; do
      n=$((n + 1))
      role=$(redis-cli -h redis-1.redis role | head -n 1)
      print invoke add $n
      if [ "$(redis-cli -h $host sadd "$key" $n)" = 1 ]; then print ok add $n; else print info add $n; fi
      [ "$role" != master ] || host=redis-1.redis
      sleep 0.1
    done
    print invoke read null
    members=$(redis-cli -h $host smembers "$key") && print ok read "[$(echo $members | tr ' ' ,)]"
---
apiVersion: v1
kind: Service
metadata: {name: redis, namespace: redis}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: redis}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis, namespace: redis}
spec:
  replicas: 2
  serviceName: redis
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      containers:
        - name: redis
          image: redis:7
          command:
            - sh
            - -c
            - |
              [ "$(hostname)" = redis-1 ] || exec redis-server --repl-diskless-sync-delay 0
              sh /scripts/failover.sh &
              exec redis-server --replicaof redis-0.redis 6379
          readinessProbe:
            exec: {command: [sh, -c, "redis-cli info replication | grep -qE 'role:master|master_link_status:up'"]}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 10
          volumeMounts: [{name: scripts, mountPath: /scripts}]
      volumes: [{name: scripts, configMap: {name: scripts}}]
---
apiVersion: v1
kind: Pod
metadata: {name: client, namespace: redis}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: client, image: "redis:7", command: [sleep, "86400"], volumeMounts: [{name: scripts, mountPath: /scripts}]}]
  volumes: [{name: scripts, configMap: {name: scripts}}]
