/** The process of `hunt --service`, and the proxy through which the operator calls it. No cluster runs here. */
import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import { connect, createServer as createTcpServer } from 'node:net'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { isListening } from '../../../src/cluster/threads/stand-ins/drivers/server.js'
import { openService } from '../../../src/finders/hunt/drivers/service/open.js'
import { ServiceProxy } from '../../../src/finders/hunt/drivers/service/proxy.js'

const echo = `let count = 0
http.createServer(async (request, response) => {
  if (request.url === '/exit') process.exit(3)
  if (request.url === '/away') return response.writeHead(302, { location: request.headers['x-to'] }).end()
  let body = ''
  for await (const chunk of request) body += chunk
  response.end(JSON.stringify({ count: ++count, url: request.url, host: request.headers.host, encoding: request.headers['accept-encoding'], body, files: fs.readdirSync(process.argv[2]) }))
  fs.writeFileSync(process.argv[2] + '/state', '')
}).listen(process.argv[1], '127.0.0.1')`
const { signal } = new AbortController()
const options = { skip: process.platform === 'win32' && 'it needs process groups' }
const open = (words, resetTimeoutMs = 60_000) => openService(words, { resetTimeoutMs })

async function started(t) {
  const service = await open([process.execPath, '-e', echo, '{port}', '{dir}'])
  t.teardown(() => service.close())
  await restart(service)
  return service
}

async function restart(service) {
  await service.restart(signal)
  service.handle(service.forward.bind(service), signal)
}

async function send({ port }, path, { body, ...more } = {}) {
  const sent = request({ host: '127.0.0.1', port, path, method: body ? 'POST' : 'GET', ...more })
  if (body) sent.write(body)
  const [response] = await once(sent.end(), 'response')
  const received = await text(response)
  return { status: response.statusCode, ...(response.statusCode === 200 && JSON.parse(received)) }
}

t.test("the proxy forwards a call unchanged, and a restart clears the service's state", options, async (t) => {
  const service = await started(t)
  const sent = { url: '/a%2Fb/../c?x=%7e', host: `127.0.0.1:${service.port}`, body: 'chunked' }
  t.has(await send(service, sent.url, { body: sent.body }), { ...sent, count: 1 })
  t.has(await send(service, '/'), { count: 2, files: ['state'] })
  const encodingOf = async (more) => (await send(service, '/', { headers: { 'accept-encoding': 'gzip', ...more } })).encoding
  t.strictSame([await encodingOf({}), await encodingOf({ authorization: 'SignedHeaders=accept-encoding;host' })], [undefined, 'gzip'])
  const old = Number(new URL(service.directUrl).port)
  await restart(service)
  t.same(await send(service, '/'), { status: 200, count: 1, url: '/', host: sent.host, body: '', files: [] })
  const ports = [old, Number(new URL(service.directUrl).port), service.port]
  await service.close()
  t.strictSame(await Promise.all(ports.map(isListening)), [false, false, false])
})

t.test('nothing is forwarded to another server', options, async (t) => {
  const service = await started(t)
  let reached = 0
  const other = createServer((_, response) => response.end(String(++reached))).listen(0, '127.0.0.1')
  t.teardown(() => other.close())
  await once(other, 'listening')
  const host = `127.0.0.1:${other.address().port}`
  t.has(await send(service, '/', { headers: { host } }), { count: 1, host })
  t.has(await send(service, `//${host}/`), { count: 2 })
  t.has(await send(service, '/away', { headers: { 'x-to': `http://${host}/` } }), { status: 302 })
  t.has(await send(service, `http://${host}/`), { status: 501 })
  await t.rejects(send(service, host, { method: 'CONNECT' }), { code: 'ECONNRESET' })
  await once(connect(service.port, '127.0.0.1').end('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n').resume(), 'close')
  t.equal(reached, 0)
  t.match([...service.problems], [/as an HTTP proxy/, /other than plain HTTP/])
})

t.test('a service that exits or does not listen is reported with the cause', options, async (t) => {
  await t.rejects(open(['/bin/sh', '-c', 'echo no licence; exit 4']), { code: 'StandInFailed', message: /exited with code 4\nno licence/ })
  await t.rejects(open(['sleep', '60'], 100), { code: 'StandInFailed', message: /did not listen.*must use \{port\}/ })
  const service = await started(t)
  await t.rejects(send(service, '/exit'), { code: 'ECONNRESET' })
  while (!service.failure()) await new Promise((resolve) => setImmediate(resolve))
  t.match(service.failure(), 'exited with code 3')
  await restart(service)
  t.has(await send(service, '/'), { count: 1 })
})

t.test('a call between two runs waits for the next run, unless its sender has disconnected', options, async (t) => {
  const service = await started(t)
  await service.restart(signal)
  const killed = new AbortController()
  const gone = send(service, '/gone', { signal: killed.signal })
  const [, response] = await once(service.server, 'request')
  killed.abort()
  await Promise.all([t.rejects(gone), once(response, 'close')])
  const waiting = send(service, '/waiting')
  await once(service.server, 'request')
  await restart(service)
  t.has(await waiting, { count: 1, url: '/waiting' })
})

/** A proxy before a service that records the bytes of each request, up to the body's last word. */
async function recording(t, responseHeaders = '') {
  const received = []
  const server = createTcpServer((socket) => {
    let bytes = ''
    socket.on('data', (chunk) => {
      bytes += chunk
      if (!/the-end(\r\n0\r\n\r\n)?$/.test(bytes)) return
      received.push(bytes)
      socket.end(`HTTP/1.1 204 No Content\r\n${responseHeaders}\r\n`)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const proxy = new ServiceProxy({ port: server.address().port, restart() {}, stop: async () => server.close() }, '127.0.0.1')
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  t.teardown(() => proxy.close())
  await proxy.open(signal)
  proxy.handle(proxy.forward.bind(proxy), signal)
  const call = async (more, body = 'the-end') => {
    const sent = request({ host: '127.0.0.1', port: proxy.port, method: 'POST', agent, maxHeaderSize: 2 ** 20, ...more })
    const [response] = await once(sent.end(body), 'response')
    await text(response)
    return { sent: received.at(-1), response, isReused: sent.reusedSocket }
  }
  return { proxy, call, received }
}

t.test('any method is forwarded, also on a connection in use and in pieces', async (t) => {
  const { proxy, call, received } = await recording(t)
  for (const [i, method] of ['LIST', 'POST', 'QUERY', 'VERSION-CONTROL', 'PUT'].entries())
    t.match(await call({ method }, 'LIST / the-end'), { sent: new RegExp(`^${method} / [^]*\\nLIST / the-end$`), isReused: i > 0 })
  const accepted = once(proxy.server, 'connection')
  const socket = connect(proxy.port, '127.0.0.1')
  const [inProxy] = await accepted
  for (const piece of ['LI', 'ST', ' ', '/a HTTP/1.1\r\ncontent-length: 11\r\n\r\n', 'X / the-end'])
    await Promise.all([once(inProxy, 'data'), socket.write(piece)])
  await once(socket, 'data')
  t.match(received.at(-1), /^LIST \/a .*\nX \/ the-end$/s)
  t.same([...proxy.problems], [])
})

t.test('large, repeated and signed headers are forwarded', async (t) => {
  const large = 'x'.repeat(100_000)
  const { proxy, call } = await recording(t, `x-large: ${large}\r\nlink: a\r\nlink: b\r\n`)
  const { sent, response } = await call({ headers: { 'x-large': large, 'x-twice': ['a', 'b'] } })
  t.ok(sent.includes(`x-large: ${large}\r\nx-twice: a\r\nx-twice: b\r\n`))
  t.has(response.headersDistinct, { 'x-large': [large], link: ['a', 'b'] })
  const chunked = { 'transfer-encoding': 'chunked' }
  for (const [more, framing] of [
    [{ headers: chunked }, 'content-length: 7'],
    [{ headers: { ...chunked, authorization: 'AWS4 SignedHeaders=host;transfer-encoding, Signature=1' } }, 'transfer-encoding: chunked'],
    [{ headers: chunked, path: '/?X-Amz-SignedHeaders=host%3Btransfer-encoding' }, 'transfer-encoding: chunked'],
  ])
    t.same((await call(more)).sent.match(/^(content-length|transfer-encoding):.*/gim), [framing])
  await t.rejects(call({ headers: { 'x-large': large.repeat(11) } }))
  t.match([...proxy.problems], [/more than 1 MiB of headers/])
})
