/** A pod, its Services and a server for the tests of stand-ins. */
export const pod = (name: string, annotations = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name }, annotations },
  spec: { hostname: name, subdomain: 'peers', containers: [{ name: 'main', image: 'db:1' }] },
})
const service = (name: string, spec: object) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: 'db-0' }, ...spec },
})
export const application = [
  pod('db-0'),
  service('db', { ports: [{ port: 80, targetPort: 8080 }] }),
  service('peers', { clusterIP: 'None' }),
]

/** It replies with its pid. */
export const pidServer = [
  process.execPath,
  '-e',
  "net.createServer((socket) => socket.on('error', () => {}).end(String(process.pid))).listen({port}, '127.0.0.1')",
]
