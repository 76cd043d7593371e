apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: nginx
          image: nginx:1.27
          readinessProbe: { httpGet: { port: 80 }, periodSeconds: 2 }
          # safe: lifecycle: {preStop: {sleep: {seconds: 5}}}
# safe: ---
# safe: apiVersion: policy/v1
# safe: kind: PodDisruptionBudget
# safe: metadata: {name: web}
# safe: spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
