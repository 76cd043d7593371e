/** The HTTP transport with several servers, and with credentials that change. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import t from 'tap'
import { createHttpTransport } from '../../../src/kubernetes/client/drivers/http.js'

/** `mode` is 'ok', 'reset' (drops each connection), 'silent' (never responds) or 'unready' (fails /readyz). */
async function serve(t, mode = 'ok') {
  const state = { mode, seen: [], held: [], checks: 0 }
  const server = createServer((request, response) => {
    if (request.url === '/readyz') state.checks++
    else state.seen.push(`${request.method} ${request.url}`)
    if (state.mode === 'silent') return
    if (state.mode === 'reset') return request.socket.destroy()
    if (request.url === '/readyz') return response.writeHead(state.mode === 'unready' ? 500 : 200).end()
    if (request.url === '/watch') response.flushHeaders()
    if (request.url === '/watch' || request.url === '/slow') return state.held.push(response)
    response.end(request.headers.authorization)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return Object.assign(state, { server, url: `http://127.0.0.1:${server.address().port}` })
}
function connect(t, servers, options = {}) {
  const transport = createHttpTransport({ server: servers.map(({ url }) => url), healthIntervalMs: 20, healthTimeoutMs: 1000, ...options })
  t.teardown(() => transport.close())
  return transport
}
const get = (path = '/') => ({ method: 'GET', path, headers: {} })
const post = (path = '/') => ({ method: 'POST', path, headers: {}, body: Buffer.from('{}') })
async function read({ chunks }) {
  let text = ''
  for await (const chunk of chunks) text += chunk
  return text
}

t.test('a write that was never sent goes to the next server', async (t) => {
  const [a, b] = [await serve(t), await serve(t)]
  a.server.close()
  const moves = []
  const transport = connect(t, [a, b], { onFailover: (...move) => moves.push(move) })
  await Promise.all([transport.request(post()), transport.request(post())])
  t.same(b.seen, ['POST /', 'POST /'])
  t.same(moves, [[a.url, b.url]])
  b.server.close().closeAllConnections()
  await t.rejects(transport.request(get()), { code: 'ActorNotRunning' })
})

for (const mode of ['reset', 'silent'])
  t.test(`${mode}: a read is repeated on the next server and a write is not`, async (t) => {
    const [a, b] = [await serve(t, mode), await serve(t)]
    const transport = connect(t, [a, b])
    await Promise.all([t.rejects(transport.request(post()), { code: 'ActorDown' }), transport.request(get())])
    t.same(a.seen.sort(), ['GET /', 'POST /'])
    t.same(b.seen, ['GET /'])
  })

t.test('a watch ends when its server falls silent, also after the server was removed from the list', async (t) => {
  const [a, b] = [await serve(t), await serve(t)]
  const transports = [connect(t, [a, b]), connect(t, [a])]
  const watches = await Promise.all(transports.map((transport) => transport.open(get('/watch'))))
  transports[1].setServers([b.url])
  a.mode = 'silent'
  await Promise.all(watches.map((watch) => t.rejects(read(watch), { code: 'ActorDown' })))
  for (const transport of transports) t.equal(transport.server(), b.url)
})

t.test('an unready server is left only for a ready one, and finishes its writes', async (t) => {
  const [a, b] = [await serve(t, 'unready'), await serve(t, 'unready')]
  const transport = connect(t, [a, b], { healthTimeoutMs: 20_000 })
  const watch = await transport.open(get('/watch'))
  const write = transport.request(post('/slow'))
  while (b.checks < 3 || a.held.length < 2) await once(b.server, 'request')
  t.equal(transport.server(), a.url)
  b.mode = 'ok'
  await t.rejects(read(watch), { code: 'ActorDown' })
  a.held[1].end()
  t.equal((await write).status, 200)
})

t.test('new credentials apply to new requests and leave a watch open', async (t) => {
  const a = await serve(t)
  const transport = connect(t, [a], { token: 'old' })
  const watch = await transport.open(get('/watch'))
  transport.setCredentials({ token: 'new' })
  t.equal(new TextDecoder().decode((await transport.request(get())).body), 'Bearer new')
  transport.setCredentials({})
  t.equal(new TextDecoder().decode((await transport.request(get())).body), '')
  a.held[0].end('event')
  t.equal(await read(watch), 'event')
  t.throws(() => transport.setServers(['10.0.0.1:6443']), /not an http or https URL/)
})
