/** The process runtime on a host whose loopback has only 127.0.0.1, as macOS. */

import { once } from 'node:events'
import { createServer } from 'node:net'
import t from 'tap'
import { startCluster } from '../../../support/cluster.js'
import { noKubectl } from '../../../support/kubectl.js'
import { denyIngress, eventually, fromHost, nodePortService, pod, readinessProbe, userOf } from '../../../support/network-cluster.js'
import { enterOwnNetwork } from '../../../support/own-network.js'

await enterOwnNetwork({ tools: ['python3', 'busybox'], setup: ['addr del 127.0.0.1/8 dev lo', 'addr add 127.0.0.1/32 dev lo'] })
t.setTimeout(300_000)

const server = (name) => `
  require('http').createServer((_, response) => response.end('${name}')).listen(80)
  const udp = require('dgram').createSocket('udp4', (_, from) => udp.send('${name}', from.port, from.address)).bind(80)`

t.test('pods run by port mapping', { skip: noKubectl(), timeout: 300_000 }, async (t) => {
  await t.rejects(once(createServer().unref().listen(0, '127.0.0.2'), 'listening'), { code: 'EADDRNOTAVAIL' })
  const cluster = await startCluster(t, { runtime: 'process', nodes: 1, replicas: 1 })
  const { kubectl, create, portForward } = userOf(cluster)
  await create(
    pod('a', { image: 'node', command: ['node', '-e', server('a')], readinessProbe, ports: [{ containerPort: 80, hostPort: 8080 }] }),
    pod('b', { image: 'node', command: ['node', '-e', server('b')], readinessProbe }),
    pod('python', { image: 'python', command: ['python3', '-m', 'http.server', '80'], readinessProbe }),
    pod('other', { image: 'busybox', command: ['busybox', 'httpd', '-f', '-p', '9000'] }),
    nodePortService('b', { name: 'tcp', port: 80, nodePort: 30_080 }, { name: 'udp', port: 80, protocol: 'UDP' }),
    nodePortService('python', { port: 80, nodePort: 30_081 }),
    nodePortService('other', { port: 9000, nodePort: 30_082 }),
  )
  await eventually(t, () => fromHost(30_080), /^b$/, 'NodePort')
  await eventually(t, () => fromHost(8080), /^a$/, 'hostPort of a pod with the same container port')
  await eventually(t, () => fromHost(30_081), /Directory listing/, 'a Python server')
  await eventually(t, () => fromHost(30_082), /404/, 'a program that maps no ports')
  t.equal(await portForward('b', 80), 'b')
  t.equal(await kubectl('get --raw /api/v1/namespaces/default/pods/a/proxy/'), 'a')
  const fetchInPod = (url) =>
    kubectl('exec a -- env NODE_TLS_REJECT_UNAUTHORIZED=0 node --no-warnings -e', `fetch('${url}').then((r) => r.text()).then(console.log)`)
  t.equal(await fetchInPod('http://b'), 'b')
  t.equal(await fetchInPod('https://kubernetes/livez'), 'ok')
  const udp = "require('dgram').createSocket('udp4', (reply) => process.exit(console.log(String(reply)))).send('?', 80, 'b')"
  t.equal(await kubectl('exec a -- node -e', udp), 'b')
  const ip = await kubectl('get service b -o jsonpath={.spec.clusterIP}')
  t.equal(await kubectl('exec python -- python3 -c', `import urllib.request as u; print(u.urlopen('http://${ip}').read().decode())`), 'b')
  await cluster.kill('proxy-node-1')
  await eventually(t, () => fetchInPod('http://b'), /^b$/, 'after the proxy restarts')
  t.match(await create(denyIngress), /Warning: NetworkPolicy is not enforced/)
})
