/** Run by traffic.test.ts, in a network namespace of its own. */
import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { Agent, createServer, get } from 'node:http'
import { promisify } from 'node:util'
import t from 'tap'
import { openImageStore } from '../../../src/library/index.js'
import { startCluster, until } from '../../support/cluster.js'
import { eventOf } from '../../support/events.js'
import { addressOf, claim, ingress, loadBalancer, object, path, rule, send } from '../../support/ingress.js'
import { eventually, pod } from '../../support/network-cluster.js'

const { RUNTIME: runtime, PREFIX, ARCHIVE } = process.env
const isRoot = process.getuid() === 0
if (ARCHIVE) await (await openImageStore()).import(ARCHIVE)
const cluster = await startCluster(t, { runtime, nodes: 2, replicas: 1, addons: 'cloud,ingress' })
const patience = { timeoutMs: 120_000 }
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const curl = async (url) => (await promisify(execFile)('curl', ['-sSkm10', url])).stdout

/** On SIGTERM it finishes its requests and exits. */
const program = (version) => `
  const server = require('http').createServer((request, response) => {
    response.write('${version}')
    setTimeout(() => request.pipe(response), 20)
  }).listen(8080)
  server.on('upgrade', (_, socket) => socket.end('HTTP/1.1 101 OK\\r\\nconnection: upgrade\\r\\nupgrade: websocket\\r\\n\\r\\n${version}'))
  const udp = require('dgram').createSocket('udp4', (_, from) => udp.send('${version}', from.port, from.address)).bind(8080)
  process.on('SIGTERM', () => server.close(() => process.exit()))`
function web(version) {
  const { metadata, spec } = pod('web', {
    image: 'node',
    command: ['node', '-e', program(version)],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 20 },
    lifecycle: { preStop: { sleep: { seconds: 2 } } },
  })
  return object('apps/v1', 'Deployment', 'web', {
    spec: { replicas: 2, selector: { matchLabels: metadata.labels }, template: { metadata, spec } },
  })
}
const service = (name, port, more = {}) =>
  loadBalancer(name, {
    selector: { app: 'web' },
    ports: ['TCP', 'UDP'].map((protocol) => ({ name: protocol.toLowerCase(), protocol, port, targetPort: 8080 })),
    ...more,
  })

await cluster.apply([web('v1'), service('web', 80), ingress('web', { rules: [rule(undefined, path('/', 'web'))] })])
await cluster.waitFor('deployment/web', 'Available', patience)
const [httpPort, httpsPort] = isRoot ? [80, 443] : [18_080, 18_443]

test('the host reaches a load balancer over TCP and UDP', async (t) => {
  const { ip } = await addressOf(cluster, 'service/web')
  const port = isRoot ? 80 : 20_080
  t.match(ip, PREFIX === '32' ? /^127\.0\.0\.1$/ : /^127\.254\./)
  t.equal(await eventOf(cluster, 'web', 'EnsuredLoadBalancer'), `Ensured load balancer at ${ip}:${port}`)
  await eventually(t, () => curl(`http://${ip}:${port}`), /^v1$/, 'curl')
  const udp = createSocket('udp4').unref()
  udp.send('?', port, ip)
  t.equal(String((await once(udp, 'message'))[0]), 'v1')

  await once(createServer().listen(9000, '0.0.0.0').unref(), 'listening')
  await cluster.apply(service('taken', 9000, { allocateLoadBalancerNodePorts: false, externalTrafficPolicy: 'Local' }))
  const [, moved] = /Connect to (\S+:9001)/.exec(await eventOf(cluster, 'taken', 'PortUnavailable'))
  await eventually(t, () => curl(`http://${moved}`), /^v1$/, 'a port in use')
  await cluster.client.patch('service/taken', { spec: { loadBalancerSourceRanges: ['10.0.0.0/8'] } })
  await eventually(t, () => curl(`http://${moved}`), /Failed to connect/, 'source ranges')
})

test('the ingress serves HTTPS and WebSocket, and skips an endpoint that refuses connections', async (t) => {
  t.match(await addressOf(cluster, 'ingress/web'), { ip: '127.0.0.1', ports: [{ port: httpPort }, { port: httpsPort }] })
  await eventually(t, () => curl(`https://127.0.0.1:${httpsPort}`), /^v1$/, 'curl')
  const [{ status }] = await cluster.client.list('pods')
  const fields = { addressType: 'IPv4', ports: [{ name: 'tcp', port: 8081 }], endpoints: [{ addresses: [status.podIP] }] }
  const dead = object('discovery.k8s.io/v1', 'EndpointSlice', 'dead', fields, { labels: { 'kubernetes.io/service-name': 'web' } })
  await cluster.apply(dead)
  for (let i = 0; i < 6; i++) {
    t.equal((await send(httpPort, 'http://web/', { method: 'POST', body: '!' })).body, 'v1!')
    const upgrade = get({ host: '127.0.0.1', port: httpPort, headers: { connection: 'upgrade', upgrade: 'websocket' } })
    const [, socket, head] = await once(upgrade, 'upgrade')
    t.equal(head + (await socket.toArray()).join(''), 'v1')
  }
  await cluster.delete(dead)
})

test('no request fails during a graceful rolling update', async (t) => {
  const agent = new Agent({ keepAlive: true })
  const results = new Set()
  let isDone = false
  const clients = [{}, { agent }, { agent, method: 'POST', body: '!' }].map(async (options) => {
    while (!isDone) results.add(await send(httpPort, 'http://web/', options).then(({ status, body }) => `${status} ${body}`, String))
  })
  const old = await cluster.client.list('pods')
  await until('the old version has answered', () => results.size >= 2)
  await cluster.apply(web('v2'))
  await Promise.all(old.map((one) => cluster.waitFor(one, 'deleted', patience))).finally(() => (isDone = true))
  await Promise.all(clients)
  t.same([...results].sort(), ['200 v1', '200 v1!', '200 v2', '200 v2!'])
})

test('a volume follows its pod to another node', async (t) => {
  const script = (node) =>
    `fs.appendFileSync('/data/log', '${node} '); console.log(fs.readFileSync('/data/log', 'utf8')); setInterval(() => {}, 1e6)`
  const writer = (node) =>
    pod(
      node,
      { image: 'node', command: ['node', '-e', script(node)], volumeMounts: [{ name: 'data', mountPath: '/data', subPath: 'app' }] },
      {
        nodeSelector: { 'kubernetes.io/hostname': node },
        terminationGracePeriodSeconds: 1,
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
      },
    )
  await cluster.apply([claim('data'), writer('node-1')])
  await eventually(t, () => cluster.client.logs('node-1'), /^node-1/, 'written')
  await cluster.kill('kubelet-node-1')
  await cluster.apply(writer('node-2'))
  t.match(await eventOf(cluster, 'node-2', 'FailedAttachVolume'), 'Multi-Attach error')
  await cluster.client.delete('pod/node-1')
  await eventually(t, () => cluster.client.logs('node-2'), /^node-1 node-2/, 'read on the other node')
})

test('traffic continues after the first instance is deleted', async (t) => {
  await cluster.cloud.deleteInstance('node-1')
  await cluster.waitFor('node/node-1', 'deleted')
  await cluster.apply(web('v3'))
  const { ip } = await addressOf(cluster, 'service/web')
  for (const address of [`${ip}:${isRoot ? 80 : 20_080}`, `127.0.0.1:${httpPort}`])
    await eventually(t, () => curl(`http://${address}`), /^v3$/, address)
})
