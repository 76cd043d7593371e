import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { PassThrough } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { HostPorts } from '../../../src/cli/container/ports.js'
import { serveTunnel, Tunnel } from '../../../src/cli/container/tunnel.js'

const dial = (port) => connect({ host: '127.0.0.1', port: Number(port), allowHalfOpen: true })

async function listen(t, onConnection?) {
  const server = createServer({ allowHalfOpen: true }, onConnection).on('connection', (socket) => socket.on('error', () => {}).unref())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return { server, port: server.address().port }
}

/** `publish` serves connections with a handler behind the tunnel, and resolves with the host's port. */
function setUp(t, listeners = new Map()) {
  const [inward, outward] = [new PassThrough(), new PassThrough()]
  const served = serveTunnel(inward, outward, { dial, listeners })
  const tunnel = new Tunnel(outward, inward)
  const ports = new HostPorts((socket, target) => tunnel.forward(socket, target))
  t.teardown(() => {
    ports.closeAll()
    inward.destroy()
    outward.destroy()
  })
  return { tunnel, ports, served, inward, publish: async (handler) => ports.open(0, String((await listen(t, handler)).port)) }
}

const echo = (socket) => socket.pipe(socket)
const exchange = (port, data) => buffer(dial(port).end(data))

t.test('data arrives whole after a half close, also while another connection is not being read', async (t) => {
  const { publish } = setUp(t)
  const port = await publish(echo)
  const stalled = dial(port).on('error', () => {})
  stalled.write(Buffer.alloc(32 << 20))
  const payloads = [0, 1, 65_536, 5 << 20].map((size) => randomBytes(size))
  const echoed = await Promise.all(payloads.map((data) => exchange(port, data)))
  t.ok(echoed.every((data, i) => data.equals(payloads[i])))
  stalled.destroy()
})

t.test('a slow reader gets everything that was sent before a close, in both directions', async (t) => {
  const { publish } = setUp(t)
  const sendAndClose = (socket) => socket.end(Buffer.alloc(8 << 20), () => socket.destroy())
  async function readSlowly(socket) {
    let total = 0
    for await (const { length } of socket.end()) total += await sleep(2, length)
    return total
  }
  t.equal(await readSlowly(dial(await publish(sendAndClose))), 8 << 20)
  const uploaded = new Promise((resolve) => publish((socket) => resolve(readSlowly(socket))).then((port) => sendAndClose(dial(port))))
  t.equal(await uploaded, 8 << 20)
})

t.test('a refused connection ends, and thousands of resets do not end the tunnel', async (t) => {
  const { publish, ports } = setUp(t)
  t.equal(await text(dial(await ports.open(0, '0')).end()), '')
  const port = await publish(echo)
  async function reset() {
    const socket = dial(port)
    socket.write('x')
    await once(socket, 'data')
    socket.resetAndDestroy()
  }
  for (let round = 0; round < 30; round++) await Promise.all(Array.from({ length: 50 }, reset))
  t.equal(String(await exchange(port, 'still open')), 'still open')
})

t.test('a server that goes on sending to a client that has left is disconnected', async (t) => {
  const { publish } = setUp(t)
  let onClose: (value: unknown) => void
  const closed = new Promise((resolve) => (onClose = resolve))
  const port = await publish((socket) => {
    const fill = () => {
      while (!socket.destroyed && socket.write(Buffer.alloc(65_536)));
    }
    socket.on('drain', fill).on('close', onClose)
    fill()
  })
  const client = dial(port)
  await once(client, 'data')
  client.destroy()
  await t.resolves(closed)
})

t.test('the container reaches the host through a listener that the host accepts', async (t) => {
  const [inside, host] = [await listen(t), await listen(t, echo)]
  const { tunnel, served, inward } = setUp(t, new Map([['registry', inside.server]]))
  const early = exchange(inside.port, 'early')
  await once(inside.server, 'connection')
  tunnel.accept('registry', () => dial(host.port))
  t.same((await Promise.all([early, exchange(inside.port, 'a'), exchange(inside.port, 'b')])).map(String), ['early', 'a', 'b'])
  inward.end()
  await t.resolves(served, 'the end of the input ends the tunnel')
})
