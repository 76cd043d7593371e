/** HTTP probes against a server that redirects or misbehaves. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import t from 'tap'
import { createProber } from '../../../../src/kubernetes/node/kubelet/drivers/prober.js'

const locations = { '/local': '/done', '/away': 'http://localhost/', '/loop': '/loop', '/invalid': 'http://[' }
const server = createServer(({ url }, response) => {
  if (url in locations) response.writeHead(302, { location: locations[url] }).end('moved')
  else if (url === '/cut') response.write('half', () => response.destroy())
  else if (url === '/endless') response.write('x'.repeat(20_000))
  else if (url === '/error') response.writeHead(500).end()
  else if (url !== '/silent') response.end(url)
}).listen(0, '127.0.0.1')
await once(server, 'listening')
t.teardown(() => server.close())

const target = { scheme: 'http', host: '127.0.0.1', port: server.address().port, headers: [], timeoutMs: 20_000 }
for (const [path, ok, message, more] of [
  ['/local', true, '/done'],
  ['/a b', true, '/a%20b'],
  ['/away', true, 'Probe terminated redirects, Response body: moved'],
  ['/endless', true, /^x{10240}$/],
  ['/error', false, 'statuscode: 500'],
  ['/error', true, 'statuscode: 500', { isHook: true }],
  ['/plain', false, 'http: server gave HTTP response to HTTPS client', { scheme: 'https' }],
  ['/loop', false, 'stopped after 10 redirects'],
  ['/invalid', false, 'Invalid URL'],
  ['/cut', false, 'reset by peer'],
  ['/silent', false, 'context deadline exceeded', { timeoutMs: 50 }],
  ['/header', false, 'Invalid character', { headers: [{ name: 'a', value: '\n' }] }],
])
  t.test(path, async (t) => t.match(await createProber().http({ ...target, path, ...more }), { ok, message }))

t.test('a gRPC probe waits for its port until the timeout', async (t) => {
  const refuse = () => Promise.reject(new Error('refused'))
  t.match(await createProber(refuse).grpc({ ...target, service: '', timeoutMs: 50 }), { ok: false, message: /^timeout: failed to connect/ })
})
