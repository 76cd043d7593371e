/** The API server's HTTPS driver and its --kubelet-* flags, against a server that records what it receives. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import { createServer as createTcpServer } from 'node:net'
import t from 'tap'
import WebSocket, { WebSocketServer } from 'ws'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { createCluster } from '../../../src/library/index.js'
import { apiOf, startCluster } from '../../support/cluster.js'

const pki = createPki({ clusterName: 'kubelets', dnsNames: [], ipAddresses: ['127.0.0.1'] })
const dir = t.testdir({ ca: pki.caCertificate, cert: pki.adminCertificate, key: pki.adminKey })

async function listen(server) {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return server.address().port
}

let received = null
let respond = (response) => response.end('output')
const serve = ({ serverCertificate: cert, serverKey: key }) =>
  createServer({ cert, key, ca: pki.caCertificate, requestCert: true }, (request, response) => {
    received = request
    respond(response)
  })
const kubelet = serve(pki)
const kubeApiServer = {
  'kubelet-certificate-authority': `${dir}/ca`,
  'kubelet-client-certificate': `${dir}/cert`,
  'kubelet-client-key': `${dir}/key`,
  'kubelet-preferred-address-types': 'ExternalIP',
  'kubelet-port': await listen(kubelet),
  'kubelet-timeout': '3s',
}
const cluster = await startCluster(t, { nodes: 0, runtime: 'sim', kubeApiServer })
const api = apiOf(cluster.kubeconfig)
t.teardown(() => api.close())

const pods = '/api/v1/namespaces/default/pods'
const internal = { type: 'InternalIP', address: '127.0.0.2' }
const log = (name, query = '') => api.request('GET', `${pods}/${name}/log?${query}`)
const proxy = (node, path, headers = {}) => api.request('GET', `/api/v1/nodes/${node}/proxy${path}`, undefined, headers)

/** A Node with a pod of the same name. */
async function addNode(name, { port = 0, addresses = [internal, { type: 'ExternalIP', address: '127.0.0.1' }], ...metadata } = {}) {
  const status = { addresses, daemonEndpoints: { kubeletEndpoint: { Port: port } } }
  await api.request('POST', '/api/v1/nodes', { metadata: { name, ...metadata }, status })
  await api.request('POST', pods, { metadata: { name }, spec: { nodeName: name, containers: [{ name: 'c', image: 'i' }] } })
}
await addNode('a')

await t.test('requests use the configured address, port and certificate', async (t) => {
  t.equal((await log('a', 'tailLines=3&timestamps=1')).text, 'output')
  t.equal(received.url, '/containerLogs/default/a/c?timestamps=true&tailLines=3')
  t.equal(received.socket.getPeerCertificate().subject.CN, 'kubernetes-admin')
  await addNode('internal', { addresses: [internal] })
  t.match((await log('internal')).text, 'no preferred addresses found; known addresses: [{InternalIP 127.0.0.2}]')
})

await t.test('the serving certificate is verified', async (t) => {
  await addNode('other-ca', { port: await listen(serve(createPki({ clusterName: 'x', dnsNames: [], ipAddresses: ['127.0.0.1'] }))) })
  t.equal((await log('other-ca', 'insecureSkipTLSVerifyBackend=true')).text, 'output')
  t.match(await log('other-ca'), { status: 500, text: /signed by unknown authority/ })
  await addNode('joined', { labels: { 'troupe.dev/joined': 'true' } })
  t.match((await log('joined')).text, 'not valid for any names, but wanted to match joined.kubelet.invalid')
})

await t.test('a silent kubelet times out', async (t) => {
  await addNode('silent', { port: await listen(createTcpServer((socket) => socket.resume())) })
  t.match(await proxy('silent', '/healthz'), { status: 503, text: /i\/o timeout/ })
})

await t.test('local nodes and other loopback ports are not dialled', async (t) => {
  await addNode('local', { annotations: { 'troupe.dev/kubelet-transport': 'messages' } })
  t.match((await log('local')).text, 'not running')
  const port = await listen(createTcpServer((socket) => socket.destroy()))
  t.match(await proxy(`a:${port}`, '/'), { status: 400, text: /address not allowed/ })
})

await t.test("a user's credentials do not reach the node", async (t) => {
  await proxy('a', '/stats/summary?x=1', { authorization: 'Bearer secret', cookie: 'secret', accept: 'text/plain' })
  t.match(received, { url: '/stats/summary?x=1', headers: { accept: 'text/plain' } })
  t.notMatch(received.rawHeaders.join(), 'secret')

  const accepted = once(new WebSocketServer({ server: kubelet }), 'connection')
  const protocols = ['base64url.bearer.authorization.k8s.io.c2VjcmV0', 'v4.channel.k8s.io']
  const client = new WebSocket(`${api.server}${pods}/a/exec?command=a+b&command=%26`, protocols, api.tls)
  const [[socket, request]] = await Promise.all([accepted, once(client, 'open')])
  t.equal(request.url, '/exec/default/a/c?command=a+b&command=%26&output=1&error=1')
  t.equal(request.headers['sec-websocket-protocol'], 'v4.channel.k8s.io')
  client.terminate()
  await t.resolves(once(socket, 'close'), 'the session ends with its client')
})

await t.test('a followed log ends with its client', async (t) => {
  const closed = new Promise((resolve) => (respond = (response) => response.once('close', resolve).write('line\n')))
  const client = new WebSocket(`${api.server}${pods}/a/log?follow=true`, api.tls)
  await once(client, 'message')
  client.terminate()
  await t.resolves(closed)
})

await t.test("the kubelet's errors and redirects", async (t) => {
  respond = (response) => response.writeHead(400).end('x'.repeat(100_000))
  t.match((await log('a')).body, { code: 400, message: /^x{50000}$/ })
  respond = (response) => response.writeHead(401).end()
  t.match(await log('a'), { status: 500, text: /rejected the API server's client certificate/ })
  respond = (response) => response.writeHead(302, { location: '/api/v1/secrets' }).end()
  t.equal((await log('a')).status, 500)
  t.equal((await proxy('a', '/logs/')).headers.location, undefined)
  respond = (response) => response.writeHead(301, { location: '/logs/' }).end()
  t.equal((await proxy('a', '/logs')).headers.location, './logs/')
})

await t.test('invalid flags', async (t) => {
  const start = (kubeApiServer) => createCluster({ nodes: 0, runtime: 'sim', kubeApiServer })
  await t.rejects(start({ 'kubelet-client-key': `${dir}/key` }), { message: /must be given together/ })
  await t.rejects(start({ 'kubelet-preferred-address-types': 'IP' }), { message: /allowed values: Hostname/ })
})
