/** Every way in which a request can fail ends it, and closes its connection. */
import { once } from 'node:events'
import { Agent } from 'node:http'
import { createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { boundedRequest, sendRequest, sendUpgrade } from '../../../src/base/machine/http-request.js'

const halfResponse = 'HTTP/1.1 200 OK\r\ncontent-length: 8\r\n\r\nhalf'
const upgradeResponse = 'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: x\r\n\r\nfirst bytes'

/** A server that writes `reply` to its one client and then stays silent. `closed` resolves when the client has disconnected. */
async function serve(t, reply: string) {
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => socket.write(reply)))
  const closed = once(server, 'connection').then(([socket]) => new Promise((resolve) => socket.once('close', resolve)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  return { to: { host: '127.0.0.1', port: server.address().port, agent: false }, closed }
}

/** An agent whose connection attempt never ends. */
const stuckAgent = () => Object.assign(new Agent(), { createConnection() {} })

for (const limit of ['idleMs', 'timeoutMs'])
  for (const [phase, reply] of Object.entries({ headers: '', body: halfResponse }))
    t.test(`${limit} ends the wait for the ${phase}`, async (t) => {
      const { to, closed } = await serve(t, reply)
      await t.rejects(sendRequest({ ...to, [limit]: 200 }).then(text), { message: /^no response/ })
      await closed
    })

t.test('a request that has no socket yet obeys its limits and its signal', async (t) => {
  const connectLimit = { ms: 1, message: 'too slow' }
  await t.rejects(sendRequest({ agent: stuckAgent(), connectLimit }), { message: 'too slow' })
  await t.rejects(sendRequest({ agent: stuckAgent(), timeoutMs: 1 }), { message: /^no response/ })
  const cancel = new AbortController()
  const sent = sendRequest({ agent: stuckAgent(), signal: cancel.signal })
  cancel.abort()
  await t.rejects(sent, { name: 'AbortError' })
  await t.rejects(sendRequest({ agent: stuckAgent(), signal: cancel.signal }), { name: 'AbortError' }, 'aborted before the start')
})

t.test('an abort fails a body that has arrived but was not read', async (t) => {
  const { to, closed } = await serve(t, `${halfResponse}more`)
  const cancel = new AbortController()
  const response = await sendRequest({ ...to, signal: cancel.signal })
  cancel.abort()
  await t.rejects(text(response), { name: 'AbortError' })
  await closed
})

t.test('the error of an upload fails the request', async (t) => {
  const { to } = await serve(t, '')
  async function* body() {
    yield Buffer.from('start')
    throw new Error('unreadable')
  }
  await t.rejects(sendRequest({ ...to, method: 'POST', body: body() }), { message: 'unreadable' })
})

t.test('a body above the limit is not read', async (t) => {
  const { to, closed } = await serve(t, halfResponse)
  t.strictSame(await boundedRequest({ ...to, timeoutMs: 60_000 }, 3), { status: 200, body: undefined })
  await closed
})

t.test('an upgrade keeps the bytes after the headers, and fails a request that did not expect it', async (t) => {
  const { socket } = await sendUpgrade((await serve(t, upgradeResponse)).to)
  t.equal(String(await once(socket, 'data')), 'first bytes')
  socket.destroy()
  const { to, closed } = await serve(t, upgradeResponse)
  await t.rejects(sendRequest(to), /switched protocols/)
  await closed
})
