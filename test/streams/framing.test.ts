/** The framing of proxied responses and of base64 channels, wherever the reads happen to split the bytes. */
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { readAnswer } from '../../src/apiserver/streaming/http1.js'
import { bytesOfBase64 } from '../../src/base/bytes.js'
import { toBase64 } from '../../src/http/channels.js'

const head = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nName: café\r\n\r\n'

async function read(...parts: string[]) {
  const { headers, body } = await readAnswer(Readable.from(parts.map((part) => Buffer.from(part, 'latin1'))), 'GET')
  return [headers[1][1], await text(body)]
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
  await t.rejects(read(head.slice(0, -1)), { code: 'BadAnswer', message: /ended/ })
  await t.rejects(read('\r'.repeat(300_000)), { code: 'BadAnswer', message: /too long/ })
  await t.rejects(read(`${head}1\r\nx\rabc`), { code: 'BadAnswer' })
})

await t.test('base64 keeps every byte of a long message', async (t) => {
  const bytes = Buffer.from(Array.from({ length: 20_000 }, (_, i) => i % 257))
  t.equal(toBase64(bytes), bytes.toString('base64'))
  t.ok(bytes.equals(bytesOfBase64(bytes.toString('base64'))))
})
