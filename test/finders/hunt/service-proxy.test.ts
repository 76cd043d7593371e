/** The process of `hunt --service`, and the proxy through which the operator calls it. No cluster runs here. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { isListening } from '../../../src/cluster/threads/stand-ins/drivers/server.js'
import { openService } from '../../../src/finders/hunt/drivers/service/open.js'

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
