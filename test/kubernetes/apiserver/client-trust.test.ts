/** Which client certificates the listeners trust, over real TLS. test/package runs this file on other Node versions too. */
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { Agent, get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect, createServer } from 'node:tls'
import t from 'tap'
import { clientAuthOptions, createMutualTlsServer } from '../../../src/base/pki/drivers/client-certificates.js'
import { ClientVerifier } from '../../../src/kubernetes/http/drivers/client-verifier.js'
import { httpListener } from '../../../src/kubernetes/http/drivers/http.js'
import { createCluster } from '../../../src/library/index.js'
import { caseFor, clientCases, clientOptions, frontProxyCases, pemOf, shortLivedChain, userAt } from '../../support/certificate-cases.js'
import { startCluster } from '../../support/cluster.js'

const { cert: certificate, key } = clientOptions(caseFor('localhost').sent)

async function listen(t, bundle, more = {}) {
  const serve = async (incoming) => ({ type: 'whole', status: 200, headers: {}, body: incoming.certificate?.commonName ? 'trusted' : 'no' })
  const listening = await httpListener.listen({ host: '127.0.0.1', port: 0, certificate, key, clientCa: pemOf(bundle), serve, ...more })
  t.teardown(() => listening.close(0))
  return `https://localhost:${listening.port}`
}

const overHttp1 = async (url, options) => text((await once(get(url, { agent: false, family: 4, ...options }), 'response'))[0])

function http2Client(t, url, sent) {
  const session = connectHttp2(url, { ...clientOptions(sent), family: 4 }).on('error', () => {})
  t.teardown(() => session.destroy())
  return () => text(session.request({ ':path': '/' }))
}

t.test('a client is trusted exactly when Go would trust it', async (t) => {
  for (const [name, { sent, bundle }, isTrusted] of clientCases) {
    const url = await listen(t, bundle)
    const expected = isTrusted ? 'trusted' : 'no'
    t.same([await overHttp1(url, clientOptions(sent)), await http2Client(t, url, sent)()], [expected, expected], name)
  }
})

t.test('the etcd listener follows the same rules, and needs a certificate', async (t) => {
  async function isAccepted(bundle, options) {
    const server = createMutualTlsServer({ certificate, key, clientCa: pemOf(bundle) }, (socket, name) => socket.end(`hello ${name}`))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const greeting = await text(connect({ host: '127.0.0.1', port: server.address().port, ...options })).catch(() => '')
    server.close()
    return /^hello ./.test(greeting)
  }
  for (const [name, { sent, bundle }, isTrusted] of clientCases) t.equal(await isAccepted(bundle, clientOptions(sent)), isTrusted, name)
  t.equal(await isAccepted(caseFor('a').bundle, { rejectUnauthorized: false }), false, 'no certificate')
})

t.test('a client that tries to resume its session keeps its intermediates', async (t) => {
  const { sent, bundle } = shortLivedChain()
  for (const more of [{}, { namedCertificates: [{ names: ['localhost'], certificate, key }] }])
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3']) {
      const url = await listen(t, bundle, more)
      const options = { ...clientOptions(sent), maxVersion, agent: new Agent() }
      t.same([await overHttp1(url, options), await overHttp1(url, options)], ['trusted', 'trusted'], maxVersion)
      t.equal(await overHttp1(url, clientOptions(sent.slice(0, 1))), 'no', 'the server does not remember them')
    }
})

t.test('an open connection loses its user when a certificate of the chain expires', async (t) => {
  const { sent, bundle } = shortLivedChain()
  let now = Date.now()
  const verifier = new ClientVerifier({ clientCa: pemOf(bundle) }, () => now)
  const server = createServer({ ...clientAuthOptions, cert: certificate, key })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = connect({ host: '127.0.0.1', port: server.address().port, ...clientOptions(sent) })
  t.teardown(() => void [client.destroy(), server.close()])
  const [socket] = await once(server, 'secureConnection')
  socket.on('error', () => {})
  t.match(verifier.of(socket)(), { commonName: 'client' })
  now += 2 * 86_400_000
  t.equal(verifier.of(socket)(), 'untrusted')
})

t.test('only a chain to the front-proxy CA makes a front proxy', async (t) => {
  const { users, proxies, cases } = frontProxyCases
  const folder = t.testdir({ users: users.pem, proxies: proxies.pem })
  const kubeApiServer = {
    'client-ca-file': join(folder, 'users'),
    'requestheader-client-ca-file': join(folder, 'proxies'),
    'requestheader-allowed-names': 'proxy',
    'requestheader-username-headers': 'X-Remote-User',
  }
  const { server } = await startCluster(t, { runtime: 'sim', nodes: 0, replicas: 1, disable: ['controllers', 'scheduler'], kubeApiServer })
  for (const [name, sent, ...expected] of cases)
    t.same([await userAt(server, sent, { 'x-remote-user': 'ann' }), await userAt(server, sent)], expected, name)
})

t.test('a CA file with a damaged certificate stops the start', async (t) => {
  const path = join(t.testdir({ ca: `${certificate}-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n` }), 'ca')
  for (const flag of ['client-ca-file', 'requestheader-client-ca-file'])
    await t.rejects(createCluster({ runtime: 'sim', kubeApiServer: { [flag]: path } }), { code: 'FileUnusable', message: flag })
})
