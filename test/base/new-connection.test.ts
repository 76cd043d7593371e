/**
 * Tests each HTTP client that opens its own connections. The client's thread is paused until the server's first bytes have arrived, as can
 * happen on a busy machine, and the request must still succeed.
 */
import { once } from 'node:events'
import { ClientRequest } from 'node:http'
import { Worker } from 'node:worker_threads'
import t from 'tap'
import { asNewConnection } from '../../src/base/new-connection.js'
import { createPodAccess } from '../../src/cluster/threads/handle/drivers/pod-access.js'
import { createPki } from '../../src/cluster/threads/pki/drivers/pki.js'
import { ReverseProxy } from '../../src/kubernetes/addons/ingress/drivers/proxy.js'
import { createProber } from '../../src/kubernetes/node/kubelet/drivers/prober.js'
import { dialHost } from '../../src/kubernetes/node/network/drivers/dial.js'
import { postToExtender } from '../../src/kubernetes/scheduler/drivers/extender-http.js'
import { serve, temporaryStore } from '../support/image-store.js'

/**
 * The source of the test servers. They run in a worker thread, so that they respond while the main thread is paused. Used as registries,
 * they have no images. The `early` server sends its response before it has read a request.
 */
const servers = `
const { parentPort, workerData: { cert, key, hasSent } } = require('node:worker_threads')
const [net, http, https] = ['net', 'http', 'https'].map((name) => require('node:' + name))
const send = (client, bytes, port = client.remotePort) => client.write(bytes, () => {
  Atomics.store(hasSent, port, 1)
  Atomics.notify(hasSent, port)
})
const relay = (client, port) => {
  const server = net.connect(port, '127.0.0.1').on('error', () => client.destroy())
  client.on('error', () => server.destroy()).pipe(server)
  server.on('data', (bytes) => send(client, bytes)).on('end', () => client.end())
}
const listen = (server) => new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(server.address().port)))
const respond = ({ url }, response) => response.writeHead(url.startsWith('/v2/') ? 404 : 200).end('{}')
const relayed = (server) => listen(server).then((port) => listen(net.createServer((client) => relay(client, port))))
async function start() {
  const plain = await relayed(http.createServer(respond))
  const secure = await relayed(https.createServer({ cert, key }, respond))
  const proxy = await listen(http.createServer().on('connect', (_, client) => {
    client.write('HTTP/1.1 200 OK\\r\\n\\r\\n')
    relay(client, secure)
  }))
  const early = await listen(net.createServer((client) => {
    send(client.on('error', () => {}).resume(), 'HTTP/1.1 200 OK\\r\\nContent-Length: 2\\r\\nConnection: close\\r\\n\\r\\n{}')
  }))
  parentPort.postMessage({ plain, secure, proxy, early })
}
start()`

const { serverCertificate: cert, serverKey: key } = createPki({ clusterName: 'x', dnsNames: [], ipAddresses: [] })
/** Flags that a server has sent bytes on a connection, indexed by the client's port. */
const hasSent = new Int32Array(new SharedArrayBuffer(4 * 2 ** 16))
const worker = new Worker(servers, { eval: true, execArgv: [], workerData: { cert, key, hasSent } })
t.teardown(() => worker.terminate())
const [ports] = await once(worker, 'message')
const host = '127.0.0.1'

/**
 * Defines a test in which the client is paused whenever a server sends before it has a request: in a TLS handshake, or as the `early`
 * server does.
 */
function pausedTest(title, work) {
  t.test(title, async (t) => {
    const { onSocket } = ClientRequest.prototype
    const pauses = []
    t.capture(ClientRequest.prototype, 'onSocket', function (socket, error) {
      onSocket.call(this, socket, error)
      if (!socket?.encrypted && socket?.remotePort !== ports.early) return
      pauses.push(Atomics.wait(hasSent, socket.localPort, 0, 60_000))
      Atomics.store(hasSent, socket.localPort, 0)
    })
    await work(t)
    t.match(pauses.join(), /^(ok|not-equal)$/, 'one connection was paused, and none was tried again')
  })
}

for (const server of ['plain', 'secure'])
  pausedTest(`a pull reaches a ${server} registry on loopback`, (t) =>
    t.rejects(temporaryStore(t).store.pull(`${host}:${ports[server]}/app`), { code: 'ImageNotFound' }),
  )

pausedTest('a pull reaches a registry through a proxy', (t) => {
  const variables = { HTTPS_PROXY: `${host}:${ports.proxy}`, TROUPE_REGISTRY_MIRRORS: '', TROUPE_INSECURE_REGISTRIES: 'registry.test' }
  return t.rejects(temporaryStore(t, variables).store.pull('registry.test/app'), { code: 'ImageNotFound' })
})

for (const [scheme, server, result] of [
  ['https', 'secure', { ok: true }],
  ['https', 'plain', { ok: false, isPlainHttp: true }],
  ['http', 'early', { ok: true }],
])
  pausedTest(`an ${scheme} probe gets the response of the ${server} server`, async (t) =>
    t.match(await createProber().http({ scheme, host, port: ports[server], path: '/', headers: [], timeoutMs: 60_000 }), result),
  )

for (const [scheme, server] of [
  ['https', 'secure'],
  ['http', 'early'],
])
  pausedTest(`the ingress forwards a POST to the ${server} server`, async (t) => {
    const proxy = new ReverseProxy(dialHost)
    t.teardown(() => proxy.close())
    const front = await serve(t, async (request, response) => {
      const failure = await proxy.request(request, response, { scheme, url: '/', pick: () => ({ host, port: ports[server] }) })
      if (failure) response.end(failure.message)
    })
    t.equal(await (await fetch(`http://${front}`, { method: 'POST' })).text(), '{}')
  })

pausedTest('a call to a scheduler extender gets an early response', async (t) =>
  t.strictSame(await postToExtender(dialHost, { urlPrefix: `http://${host}:${ports.early}`, httpTimeout: 60_000 }, 'filter', {}), {}),
)

pausedTest('the Service probe of a chaos plan gets an early response', async (t) => {
  const request = { host, hostName: 'web', port: ports.early, path: '/' }
  t.equal(await createPodAccess(undefined, 'loopback').request(request, new AbortController().signal), 200)
})

t.test('a connection is still checked for stray bytes before it is reused', async (t) => {
  const { _handle: handle } = asNewConnection({ _handle: Object.create({ hasPendingRead: () => true }) })
  t.strictSame([handle.hasPendingRead(), handle.hasPendingRead(), handle.hasPendingRead()], [false, true, true])
})
