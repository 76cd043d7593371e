# Three Redis servers, three Sentinels, and a pod for the client. The line that starts with "# safe:" makes the client wait for replication.
apiVersion: v1
kind: Namespace
metadata: {name: redis}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts, namespace: redis}
data:
  # Both programs save their role in their configuration file, so the scripts write it only once.
  redis.sh: |
    if [ ! -s redis.conf ]; then
      echo "replica-announce-ip $(hostname).redis" > redis.conf
      [ "$(hostname)" = redis-0 ] || echo 'replicaof redis-0.redis 6379' >> redis.conf
    fi
    exec redis-server redis.conf --appendonly yes --appendfsync always --repl-diskless-sync-delay 0
  sentinel.sh: |
    [ -s sentinel.conf ] || cat > sentinel.conf <<END
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip $(hostname).sentinel
    sentinel monitor main redis-0.redis 6379 2
    sentinel down-after-milliseconds main 5000
    sentinel failover-timeout main 10000
    END
    exec redis-server sentinel.conf --sentinel
  # Like a client library, it stays with its primary until a write fails, and then asks a Sentinel.
  client.sh: |
    replicas=0
    # safe: replicas=2
    print() { echo "{\"process\": 0, \"type\": \"$1\", \"f\": \"$2\", \"value\": $3}"; }
    primary() { timeout 2 redis-cli -h sentinel-$((n % 3)).sentinel -p 26379 sentinel get-master-addr-by-name main | head -n 1; }
    key=run-$(date +%s) n=0 host=$(primary) stop=$(mktemp -u)
    exec 3<&0
    (cat <&3 >/dev/null; touch "$stop") &
    add() {
      n=$((n + 1))
      print invoke add $n
      set -- $(printf 'SADD %s %s\nWAIT %s 1000\n' "$key" $n $replicas | timeout 2 redis-cli -h "$host")
      if [ "$1" = 1 ] && [ "$2" -ge $replicas ]; then print ok add $n; else print info add $n; host=$(primary); fi
    }
    until [ -e "$stop" ]; do add; sleep 0.2; done
    print invoke read null
    members=$(redis-cli -e -h "$host" smembers "$key") && print ok read "[$(echo $members | tr ' ' ,)]"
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
  replicas: 3
  serviceName: redis
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      containers:
        - name: redis
          image: redis:7
          command: [sh, /scripts/redis.sh]
          startupProbe:
            exec: {command: [sh, -c, "redis-cli info replication | grep -qE 'role:master|master_link_status:up'"]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 100
          volumeMounts: [{name: data, mountPath: /data}, {name: scripts, mountPath: /scripts}]
      volumes: [{name: scripts, configMap: {name: scripts}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: sentinel, namespace: redis}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: sentinel}, ports: [{port: 26379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: sentinel, namespace: redis}
spec:
  replicas: 3
  serviceName: sentinel
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: sentinel}}
  template:
    metadata: {labels: {app: sentinel}}
    spec:
      containers:
        - name: sentinel
          image: redis:7
          command: [sh, /scripts/sentinel.sh]
          startupProbe:
            exec: {command: [sh, -c, "redis-cli -p 26379 info sentinel | grep -q slaves=2,sentinels=3"]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 100
          volumeMounts: [{name: data, mountPath: /data}, {name: scripts, mountPath: /scripts}]
      volumes: [{name: scripts, configMap: {name: scripts}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: client, namespace: redis}
spec:
  terminationGracePeriodSeconds: 0
  # A shell as the first process collects the children that the client leaves behind.
  containers:
    - {name: client, image: "redis:7", command: [sh, -c, "sleep 86400 & wait"], volumeMounts: [{name: scripts, mountPath: /scripts}]}
  volumes: [{name: scripts, configMap: {name: scripts}}]
