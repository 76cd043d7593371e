# PostgreSQL on a volume that can lose power, and a pod for its client on another node.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: power-loss}
provisioner: kubernetes.io/host-path
parameters: {powerLoss: "true"}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: power-loss, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec: {selector: {app: postgres}, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Pod
metadata: {name: postgres, labels: {app: postgres}}
spec:
  nodeSelector: {kubernetes.io/hostname: node-1}
  containers:
    - name: postgres
      image: postgres:15
      env: [{name: POSTGRES_HOST_AUTH_METHOD, value: trust}]
      readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 10}
      volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  nodeSelector: {kubernetes.io/hostname: node-2}
  terminationGracePeriodSeconds: 0
  containers: [{name: client, image: "postgres:15", command: [sleep, "86400"]}]
