# A shop that confirms each order, but keeps its orders only in memory.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: server
          image: node:26
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
          command:
            - node
            - -e
            - |
              const orders = []
              require('node:http').createServer((request, response) => {
                if (request.method === 'POST') orders.push(Number(request.url.slice(1)))
                response.end(JSON.stringify(orders))
              }).listen(8080)
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {type: NodePort, selector: {app: shop}, ports: [{port: 8080, nodePort: 30081}]}
