apiVersion: v1
kind: ConfigMap
metadata: { name: nats }
data:
  nats.conf: |
    server_name: $NAME
    http_port: 8222
    jetstream {
      store_dir: /data
      # safe: sync_interval: always
    }
    cluster {
      name: nats
      port: 6222
      no_advertise: true
      routes: ["nats://nats-0.peers:6222", "nats://nats-1.peers:6222", "nats://nats-2.peers:6222"]
    }
---
apiVersion: v1
kind: Service
metadata: { name: peers }
spec: { clusterIP: None, publishNotReadyAddresses: true, selector: { app: nats }, ports: [{ port: 6222 }] }
---
apiVersion: v1
kind: Service
metadata: { name: nats }
spec: { type: NodePort, selector: { app: nats }, ports: [{ port: 4222, nodePort: 32222 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: nats }
spec:
  replicas: 3
  serviceName: peers
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: nats } }
  template:
    metadata: { labels: { app: nats } }
    spec:
      containers:
        - name: nats
          image: nats:2.12
          command: [nats-server, --config, /config/nats.conf]
          env: [{ name: NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }]
          readinessProbe: { httpGet: { path: /healthz, port: 8222 }, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /data }, { name: config, mountPath: /config }]
      volumes: [{ name: config, configMap: { name: nats } }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
