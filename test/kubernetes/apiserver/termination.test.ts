/** Ending a thread that serves HTTP must not abort the process. If it does, this file dies with SIGABRT. */
import { once } from 'node:events'
import { connect } from 'node:http2'
import { Agent, request } from 'node:https'
import { Worker } from 'node:worker_threads'
import { test } from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

const pki = createPki({ clusterName: 'x', dnsNames: [], ipAddresses: ['127.0.0.1'] })
const ca = pki.caCertificate

const hangingServer = `
  const { parentPort, workerData: { driver, readsBody, ...tls } } = require('node:worker_threads')
  const serve = async (incoming) => {
    if (readsBody) await incoming.body()
    parentPort.postMessage('hung')
    for (;;);
  }
  import(driver)
    .then(({ httpListener }) => httpListener.listen({ host: '127.0.0.1', port: 0, ...tls, serve }))
    .then(({ port }) => parentPort.postMessage(port))`

for (const protocol of ['HTTP/1.1', 'HTTP/2'])
  for (const readsBody of [false, true])
    test(`${protocol}: a handler that hangs ${readsBody ? 'after' : 'before'} reading the body can be terminated`, async (t) => {
      const driver = new URL('../../../src/kubernetes/http/drivers/http.js', import.meta.url).href
      const workerData = { driver, readsBody, certificate: pki.serverCertificate, key: pki.serverKey, clientCa: ca }
      const worker = new Worker(hangingServer, { eval: true, execArgv: [], workerData })
      const url = `https://127.0.0.1:${await once(worker, 'message')}`
      const session = protocol === 'HTTP/2' ? connect(url, { ca }).on('error', () => {}) : undefined
      for (let i = 0; i < 4; i++) {
        const sent = session ? session.request({ ':method': 'POST' }) : request(url, { method: 'POST', agent: new Agent({ ca }) })
        sent.on('error', () => {}).end('body')
      }
      await once(worker, 'message')
      t.equal(await worker.terminate(), 1)
      session?.destroy()
    })

test('killing the API server under HTTP/1.1 and HTTP/2 load loses no acknowledged write', async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 0 })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  const path = '/api/v1/namespaces/default/configmaps'
  let session: ReturnType<typeof connect> | undefined
  const http1 = async (body: string) => (await api.request('POST', path, body)).status
  const http2 = (body: string) =>
    new Promise((resolve) => {
      if (!session || session.destroyed || session.closed) session = connect(api.server, api.tls as object).on('error', () => {})
      const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/json' })
      stream.on('response', (headers) => resolve(headers[':status']))
      stream.on('error', resolve).on('close', resolve).resume().end(body)
    })
  const acknowledged: string[] = []
  let isLoaded = true
  const writers = [http1, http2, http1, http2, http2, http2].map(async (post, writer) => {
    for (let i = 0; isLoaded; i++) {
      const name = `${post.name}-${writer}-${i}`
      const body = JSON.stringify({ metadata: { name }, data: { a: 'x'.repeat(i % 10 === 0 ? 100_000 : 10) } })
      if ((await post(body).catch(() => 0)) === 201) acknowledged.push(name)
      else await new Promise((resolve) => setTimeout(resolve, 50))
    }
  })
  for (let kills = 0; kills < Number(process.env['TROUPE_KILLS'] ?? 3); kills++) {
    const from = acknowledged.length + writers.length
    await until('both protocols write', () => new Set(acknowledged.slice(from).map((name) => name.slice(0, 5))).size === 2)
    await cluster.kill('apiserver')
  }
  isLoaded = false
  await Promise.all(writers)
  session?.destroy()
  const items = await until('the list', async () => (await api.request('GET', path)).body.items)
  const stored = new Set(items.map(({ metadata }) => metadata.name))
  t.strictSame(
    acknowledged.filter((name) => !stored.has(name)),
    [],
  )
})
