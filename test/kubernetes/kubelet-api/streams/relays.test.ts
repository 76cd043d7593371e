/** Relays pass on how a connection ended: those of Services and host ports, of upgraded connections, and the library's port-forward. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import t from 'tap'
import { selfSignedKeyPair } from '../../../../src/base/pki/drivers/self-signed.js'
import { forwardPort } from '../../../../src/cluster/threads/handle/drivers/port-forward.js'
import { createHeaderCompression } from '../../../../src/kubernetes/http/drivers/compression.js'
import { httpListener } from '../../../../src/kubernetes/http/drivers/http.js'
import { serveSpdy } from '../../../../src/kubernetes/http/spdy.js'
import { splice } from '../../../../src/kubernetes/node/network/drivers/relay.js'
import { until } from '../../../support/cluster.js'
import { watchTimers } from '../../../support/long-timers.js'
import { isWindows } from '../../../support/platform.js'
import { upgraded, webSocket } from './clients.js'

const dial = (port) => connect({ host: '127.0.0.1', port, allowHalfOpen: true }).on('error', () => {})

async function socketPair(t) {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const near = dial(server.address().port)
  const [[far]] = await Promise.all([once(server, 'connection'), once(near, 'connect')])
  server.close()
  for (const socket of [near, far]) t.teardown(() => void socket.destroy())
  return [near, far]
}

/** Nothing is relayed before join(). */
async function relayed(t) {
  const [[client, front], [server, back]] = await Promise.all([socketPair(t), socketPair(t)])
  return { client, front, server, join: () => splice(front, back) }
}

/** Resolves with 'end' or an error code. The empty write finds a reset that libuv has reported as an end. */
const endOf = (socket) =>
  new Promise((resolve) => {
    socket.on('error', ({ code }) => resolve(code)).on('end', () => socket.write('', (error) => error || resolve('end')))
    socket.resume()
  })

await t.test('a reset reaches the other side', async (t) => {
  const { client, server, join } = await relayed(t)
  join()
  client.write('request')
  await once(server, 'data')
  server.resetAndDestroy()
  t.match(await endOf(client), /ECONNRESET|EPIPE/)
})

await t.test('a reset behind unread data reaches the other side', async (t) => {
  const { client, server, join } = await relayed(t)
  await new Promise((written) => server.write('the first half', written))
  await once(server.resetAndDestroy(), 'close')
  join()
  t.match(await endOf(client), /ECONNRESET|EPIPE/)
})

await t.test('an end from before the connections were joined reaches the other side', async (t) => {
  const { client, front, server, join } = await relayed(t)
  client.end()
  await once(front.resume(), 'end')
  join()
  t.equal(await endOf(server), 'end')
})

await t.test('after a half-close, the whole response arrives', async (t) => {
  const { client, server, join } = await relayed(t)
  join()
  client.end('request')
  t.equal(await text(server.iterator({ destroyOnReturn: false })), 'request')
  server.end(Buffer.alloc(20_000_000))
  t.equal((await buffer(client)).length, 20_000_000)
})

await t.test('a forwarded connection is reset when its stream fails, and ends normally otherwise', async (t) => {
  for (const fails of [true, false]) {
    const stream = {
      send: async () => {},
      close() {},
      async *[Symbol.asyncIterator]() {
        yield { bytes: Buffer.from('response') }
        if (fails) throw new Error('the kubelet died')
      },
    }
    const forward = await forwardPort(0, () => stream, new AbortController().signal)
    const client = dial(forward.port)
    t.match(await endOf(client), fails ? /ECONNRESET|EPIPE/ : /^end$/)
    client.destroy()
    await forward.close()
  }
})

const noReset = isWindows && 'under Wine, a socket with a pending write sends no reset'

await t.test('an upgraded connection notices a reset while its input is not being read', { skip: noReset }, async (t) => {
  const pair = selfSignedKeyPair('server')
  let onLeft: (value: string) => void
  const left = new Promise((resolve) => (onLeft = resolve))
  const serve = async ({ signal }) => {
    signal.addEventListener('abort', () => onLeft('left'))
    return { type: 'raw', headers: {}, run: () => left }
  }
  const listening = await httpListener.listen({ host: '127.0.0.1', port: 0, ...pair, clientCa: pair.certificate, serve })
  t.teardown(() => listening.close(0))
  const raw = dial(listening.port)
  const client = connectTls({ socket: raw, rejectUnauthorized: false }).on('error', () => {})
  client.write('GET / HTTP/1.1\r\nHost: server\r\nConnection: Upgrade\r\nUpgrade: other\r\n\r\n')
  await once(client, 'data')
  // Until a write stays pending, which means that the server has stopped reading.
  const write = () => new Promise((resolve) => client.write(Buffer.alloc(1_000_000), () => resolve(true)))
  while (await Promise.race([write(), sleep(200, false)]));
  raw.resetAndDestroy()
  t.equal(await left, 'left')
})

/** Serves one upgrade. Resolves with the server's address and the request's signal. */
async function upgrading(t, response) {
  const pair = selfSignedKeyPair('server')
  const found = { signal: undefined }
  const serve = async ({ signal }) => Object.assign(found, { signal }) && { headers: {}, protocol: '', ...response }
  const listening = await httpListener.listen({ host: '127.0.0.1', port: 0, ...pair, clientCa: pair.certificate, serve })
  t.teardown(() => listening.close(0))
  return Object.assign(found, { to: { host: '127.0.0.1', port: listening.port }, tls: { rejectUnauthorized: false } })
}

await t.test('a request outlives a normal close for a limited time, and an abort not at all', async (t) => {
  const fire = watchTimers(t, 300_000)
  const server = await upgrading(t, { type: 'websocket', run: () => new Promise(() => {}) })
  const closing = webSocket(server, '/')
  await closing.opened.then(() => closing.webSocket.close(1000)).then(() => closing.ended)
  t.notOk(server.signal.aborted)
  await until('the limit ends the request', () => fire() > 0 && server.signal.aborted)
  const aborting = webSocket(server, '/')
  await aborting.opened.then(() => aborting.webSocket.terminate())
  await until('the abort ends the request', () => server.signal.aborted)
})

await t.test('a SPDY ping after the last frame does not cut the download', async (t) => {
  let hasPinged = false
  async function run(duplex) {
    duplex.write(Buffer.alloc(20_000_000)).catch(() => {})
    duplex.end()
    const write = (bytes) => duplex.write(bytes).finally(() => (hasPinged = true))
    await serveSpdy({ ...duplex, write }, createHeaderCompression, () => {})
  }
  const server = await upgrading(t, { type: 'raw', headers: { connection: 'Upgrade', upgrade: 'other' }, run })
  const socket = await new Promise((resolve) => upgraded(server, '/', { upgrade: 'other' }, (_, one) => resolve(one)))
  socket.write(Buffer.from('800300060000000400000001', 'hex'))
  await until('the server has seen the ping', () => hasPinged)
  t.equal((await buffer(socket)).length, 20_000_000)
})

await t.test("a WebSocket's close timeout starts only after its data has been sent", async (t) => {
  const started = t.capture(globalThis, 'setTimeout', setTimeout)
  const run = async (socket) => void socket.send(Buffer.alloc(20_000_000)).catch(() => {})
  let received = 0
  const client = webSocket(await upgrading(t, { type: 'websocket', run }), '/', [], ({ length }) => (received += length))
  await client.opened
  for (const { args } of started()) if ([30_000, 300_000].includes(args[1])) args[0]()
  await client.ended
  t.same([received, client.detail], [20_000_000, 'closed with 1000'])
})

await t.test('a forwarded upload is finished after both sides have ended', async (t) => {
  let received = 0
  let onClose: (bytes: number) => void
  const closed = new Promise((resolve) => (onClose = resolve))
  const open = (signal) => {
    signal.addEventListener('abort', () => onClose(-1))
    const send = ({ bytes }) => sleep(5).then(() => (received += bytes.length))
    return { send, end() {}, close: () => onClose(received), async *[Symbol.asyncIterator]() {} }
  }
  const forward = await forwardPort(0, open, new AbortController().signal)
  dial(forward.port).resume().end(Buffer.alloc(500_000))
  t.equal(await closed, 500_000)
  await forward.close()
})
