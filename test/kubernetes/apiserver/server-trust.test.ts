/** Which servers the control plane trusts, over real TLS. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { dialHost } from '../../../src/kubernetes/node/network/drivers/dial.js'
import { postToExtender } from '../../../src/kubernetes/scheduler/drivers/extender-http.js'
import { caseFor, certificateCases, pemOf, serveCase } from '../../support/certificate-cases.js'
import { httpForwarding, httpOutbound } from '../../support/egress.js'

const post = (endpoint, more = {}) => httpOutbound.request(endpoint, { method: 'POST', body: '{}', timeoutMs: 60_000, ...more })
const outcome = (call) =>
  call.then(
    () => 'trusted',
    (error) => error.details?.reason ?? error.message,
  )

t.test('a webhook is called exactly when Go would trust it', async (t) => {
  for (const [name, one, refusal] of certificateCases) {
    const hook = await serveCase(t, one)
    const result = await outcome(post({ url: hook.url, ca: pemOf(one.bundle) }))
    t.match([result, hook.calls], [refusal ?? /^trusted$/, refusal ? 0 : 1], name)
  }
})

t.test('aggregated servers and scheduler extenders follow the same rules, on each new connection', async (t) => {
  for (const [name, one, refusal] of certificateCases.filter(([name]) => /^(empty names|common name only|intermediates out)/.test(name))) {
    const { url } = await serveCase(t, one)
    const endpoint = { url, ca: pemOf(one.bundle), serverName: 'localhost', insecure: false }
    const request = {
      method: 'POST',
      target: '/',
      headers: {},
      body: ['{}'],
      at: { host: '127.0.0.1', port: Number(new URL(url).port) },
    }
    for (const turn of [1, 2]) t.match(await outcome(httpForwarding.forward(endpoint, request)), refusal ?? /^trusted$/, `${name} ${turn}`)
    t.match(
      await outcome(postToExtender(dialHost, { urlPrefix: url, tls: endpoint }, 'filter', {})),
      refusal ?? /^trusted$/,
      `extender: ${name}`,
    )
    t.equal(await outcome(post({ url, insecure: true })), 'trusted', 'unless verification is off')
  }
})

t.test('a wildcard stands for one label', async (t) => {
  const one = caseFor('*.ns.svc', '*.test')
  const { url } = await serveCase(t, one)
  const as = (serverName) => outcome(post({ url, ca: pemOf(one.bundle), serverName }))
  for (const name of ['hook.ns.svc', 'a.test']) t.equal(await as(name), 'trusted', name)
  for (const name of ['ns.svc', 'a.hook.ns.svc', 'hook.other.svc']) t.match(await as(name), `not ${name}`)
})

t.test("the system's CAs apply only without a bundle", async (t) => {
  const one = caseFor('localhost')
  const { url } = await serveCase(t, one)
  process.env['SSL_CERT_FILE'] = join(t.testdir({ 'ca.crt': pemOf(one.bundle) }), 'ca.crt')
  t.teardown(() => void delete process.env['SSL_CERT_FILE'])
  t.equal(await outcome(post({ url })), 'trusted')
  t.match(await outcome(post({ url, ca: pemOf(caseFor('other').sent) })), 'unknown authority')
})

t.test('host.troupe.internal leads to this machine, and is the name that is verified', async (t) => {
  for (const [name, expected] of [
    ['host.troupe.internal', /^trusted$/],
    ['localhost', /not host.troupe.internal/],
  ]) {
    const one = caseFor(name)
    const { url } = await serveCase(t, { ...one, host: 'host.troupe.internal' })
    t.match(await outcome(post({ url, ca: pemOf(one.bundle) })), expected)
  }
})

t.test('an abort ends a request whose handshake gets no response', async (t) => {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const abort = new AbortController()
  const result = outcome(post({ url: `https://127.0.0.1:${server.address().port}`, insecure: true }, { signal: abort.signal }))
  const [socket] = await once(server, 'connection')
  abort.abort()
  t.match(await result, /aborted/)
  socket.destroy()
  server.close()
})
