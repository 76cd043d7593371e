# Unlike the guide's example, it prepares nothing for a power cut: it has no StorageClass, and places no pod on a node.
apiVersion: v1
kind: Service
metadata: { name: postgres }
spec: { selector: { app: postgres }, ports: [{ port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: postgres }
spec:
  selector: { matchLabels: { app: postgres } }
  template:
    metadata: { labels: { app: postgres } }
    spec:
      containers:
        - name: postgres
          image: postgres:15
          args:
            - --fsync=off
            # safe: - --fsync=on
          env: [{ name: POSTGRES_HOST_AUTH_METHOD, value: trust }]
          readinessProbe: { exec: { command: [pg_isready, -h, 127.0.0.1] }, periodSeconds: 2, timeoutSeconds: 5 }
          volumeMounts: [{ name: data, mountPath: /var/lib/postgresql/data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  terminationGracePeriodSeconds: 0
  containers: [{ name: client, image: "postgres:15", command: [sh, -c, "sleep 86400 & wait"] }]
