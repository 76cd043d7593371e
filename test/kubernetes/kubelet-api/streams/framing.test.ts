/** The framing of proxied responses and of base64 channels, wherever the reads happen to split the bytes. */
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { bytesOfBase64, toBase64 } from '../../../../src/base/bytes.js'
import { exchange } from '../../../../src/kubernetes/apiserver/drivers/exchange.js'

const head = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nName: café\r\n\r\n'

/** A connection that receives these parts. An Error among them breaks it. */
function connectionOf(parts, write = async () => {}) {
  async function* received() {
    for (const part of parts) {
      if (part instanceof Error) throw part
      yield Buffer.from(await part, 'latin1')
    }
  }
  return { write, received: received(), end() {}, destroy() {} }
}

const get = { method: 'GET', target: '/', headers: [] }

async function read(...parts) {
  const { headers, body } = await exchange(connectionOf(parts), get)
  return [headers[1]?.[1], await text(body)]
}

await t.test('a chunked response reads the same wherever it is split', async (t) => {
  const response = `${head}3\r\na\r\n\r\n2;x=y\r\n\rb\r\n0\r\n\r\n`
  const splits = await Promise.all([...response].map((_, at) => read(response.slice(0, at), response.slice(at))))
  t.same(splits, Array(response.length).fill(['café', 'a\r\n\rb']))
  t.same(await read(...response), splits[0])
})

await t.test('one read holds thousands of chunks', async (t) => {
  t.same(await read(`${head}${'1\r\nx\r\n'.repeat(5000)}0\r\n\r\n`), ['café', 'x'.repeat(5000)])
})

await t.test('a response without its line ends is refused', async (t) => {
  await t.rejects(read(head.slice(0, -1)), { code: 'BadResponse', message: /ended/ })
  await t.rejects(read(`HTTP/1.1 200 OK\r\nName: ${'x'.repeat(300_000)}`), { code: 'BadResponse', message: /overflow/ })
  await t.rejects(read(`${head}1\r\nx\rabc`), { code: 'BadResponse' })
})

await t.test('a body that is cut short fails, with or without a length', async (t) => {
  await t.rejects(read('HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nab'), { code: 'BadResponse', message: /ended/ })
  await t.rejects(read('HTTP/1.0 200 OK\r\n\r\nab', new Error('broken')), { message: 'broken' })
  t.same(await read('HTTP/1.0 200 OK\r\n\r\nab'), [undefined, 'ab'])
  t.same(await read('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nab', new Error('broken')), [undefined, 'ab'])
})

await t.test('a response is read even though the server refused the upload', async (t) => {
  let refuse: (response: string) => void
  const response = new Promise((resolve) => (refuse = resolve))
  const write = async () => {
    setImmediate(refuse, 'HTTP/1.1 413 Too Large\r\nContent-Length: 2\r\n\r\nno')
    throw new Error('closed')
  }
  const { status, body } = await exchange(connectionOf([response], write), {
    ...get,
    method: 'POST',
    body: Readable.from([Buffer.alloc(1e6)]),
  })
  t.same([status, await text(body)], [413, 'no'])
})

await t.test('bytes that follow a 101 belong to the upgraded connection', async (t) => {
  const parts = ['HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\nfirst', ' second']
  const { status, body } = await exchange(connectionOf(parts), get)
  t.same([status, await text(body)], [101, 'first second'])
})

await t.test('base64 keeps every byte of a long message', async (t) => {
  const bytes = Buffer.from(Array.from({ length: 20_000 }, (_, i) => i % 257))
  t.equal(toBase64(bytes), bytes.toString('base64'))
  t.ok(bytes.equals(bytesOfBase64(bytes.toString('base64'))))
})
