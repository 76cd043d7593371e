/** Relays pass on how a connection ended: those of Services and host ports, of upgraded connections, and the library's port-forward. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import t from 'tap'
import { forwardPort } from '../../src/cluster/handle/drivers/port-forward.js'
import { httpListener } from '../../src/http/drivers/http.js'
import { splice } from '../../src/node/network/drivers/relay.js'
import { selfSignedKeyPair } from '../../src/pki/drivers/self-signed.js'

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

await t.test('an upgraded connection notices a reset while its input is not being read', async (t) => {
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
