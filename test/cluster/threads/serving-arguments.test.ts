/** Tests kube-apiserver's serving flags: TLS, CORS, graceful shutdown and GOAWAY. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect as connectHttp2 } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { httpListener } from '../../../src/kubernetes/http/drivers/http.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { watchTimers } from '../../support/long-timers.js'

t.setTimeout(120_000)

const directory = mkdtempSync(join(tmpdir(), 'troupe-serving-'))
t.teardown(() => rmSync(directory, { recursive: true, force: true }))
function file(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

t.test('the API server uses the configured ciphers, SNI certificates and CORS origins', async (t) => {
  const [named, own] = ['other.example', '*.wild.example'].map((name) =>
    createPki({ clusterName: name, dnsNames: [name], ipAddresses: [] }),
  )
  const pair = (name: string, pki = named): string =>
    `${file(`${name}.crt`, pki?.serverCertificate ?? '')},${file(`${name}.key`, pki?.serverKey ?? '')}`
  const cluster = await startCluster(t, {
    nodes: 0,
    replicas: 1,
    disable: ['scheduler', 'controllers'],
    kubeApiServer: {
      'cors-allowed-origins': '//page\\.example(:|$)',
      'strict-transport-security-directives': 'max-age=60,includeSubDomains',
      'tls-cipher-suites': ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'],
      'tls-sni-cert-key': [`${pair('a')}:said.example`, pair('b', own)],
      'service-account-max-token-expiration': '1h',
    },
  })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())

  const preflight = await api.request(
    'OPTIONS',
    '/api',
    undefined,
    { origin: 'https://page.example' },
    { ...api.tls, cert: undefined, key: undefined },
  )
  t.equal(preflight.status, 204)
  t.match(preflight.headers, { 'access-control-allow-origin': 'https://page.example', 'access-control-allow-methods': /PATCH/ })
  const read = await api.request('GET', '/api', undefined, { origin: 'https://page.example' })
  t.match(read, {
    status: 200,
    headers: { 'access-control-allow-credentials': 'true', 'strict-transport-security': 'max-age=60; includeSubDomains' },
  })
  const foreign = await api.request('GET', '/api', undefined, { origin: 'https://page.example.com' })
  t.notOk(foreign.headers['access-control-allow-origin'], 'an origin that only starts with the allowed name is not allowed')

  const { hostname, port } = new URL(cluster.server)
  /** Connects and returns the negotiated cipher and the certificate's subject alternative names. */
  const greet = (options: object): Promise<{ readonly cipher: string; readonly names: string }> =>
    new Promise((resolve, reject) => {
      const socket = connect({ host: hostname, port: Number(port), rejectUnauthorized: false, ...options }, () => {
        resolve({ cipher: socket.getCipher().name, names: socket.getPeerCertificate().subjectaltname ?? '' })
        socket.destroy()
      })
      socket.once('error', reject)
    })
  const maxVersion = 'TLSv1.2'
  t.match((await greet({ maxVersion })).cipher, /-AES128-GCM-SHA256$/)
  await t.rejects(greet({ maxVersion, ciphers: 'ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384' }))
  t.match((await greet({ servername: 'said.example' })).names, /other\.example/, 'the names given in the flag select the certificate')
  t.match((await greet({ servername: 'x.wild.example' })).names, /\*\.wild\.example/, "without them, the certificate's own names select it")
  t.notMatch((await greet({ servername: 'other.example' })).names, /other\.example/)

  const account = '/api/v1/namespaces/default/serviceaccounts'
  await api.request('POST', account, { metadata: { name: 'a' } })
  const token = await api.request('POST', `${account}/a/token`, { spec: { expirationSeconds: 7200 } })
  t.equal(token.body.spec.expirationSeconds, 3600)
  t.match(token.headers['warning'], /requested expiration of 7200 seconds shortened to 3600 seconds/)
})

t.test('during --shutdown-delay-duration, /readyz fails and requests are still served', async (t) => {
  const cluster = await startCluster(t, {
    nodes: 0,
    replicas: 1,
    disable: ['scheduler', 'controllers'],
    kubeApiServer: { 'shutdown-delay-duration': '7m' },
  })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  t.equal((await api.request('GET', '/readyz')).status, 200)
  const endDelay = watchTimers(t, 7 * 60_000)
  const stopped = cluster.stop()
  await until('/readyz fails', async () => (await api.request('GET', '/readyz/shutdown')).status === 500)
  t.equal((await api.request('GET', '/livez')).status, 200)
  const made = await api.request('POST', '/api/v1/namespaces/default/configmaps', { metadata: { name: 'late' } })
  t.equal(made.status, 201)
  t.equal(endDelay(), 1, 'it waits for the configured time')
  await stopped
  await t.rejects(api.request('GET', '/livez'))
})

t.test('a connection that gets GOAWAY completes its current request', async (t) => {
  const pki = createPki({ clusterName: 'x', dnsNames: [], ipAddresses: ['127.0.0.1'] })
  const listening = await httpListener.listen({
    host: '127.0.0.1',
    port: 0,
    certificate: pki.serverCertificate,
    key: pki.serverKey,
    clientCa: pki.caCertificate,
    shouldGoAway: () => true,
    serve: async () => ({ type: 'whole', status: 200, headers: {}, body: 'whole' }),
  })
  t.teardown(() => listening.close(0))
  const session = connectHttp2(`https://127.0.0.1:${listening.port}`, { ca: pki.caCertificate })
  const goodbye = new Promise((resolve) => session.once('goaway', resolve))
  const stream = session.request({ ':path': '/' })
  let text = ''
  for await (const chunk of stream) text += chunk
  t.equal(text, 'whole')
  t.equal(await goodbye, 0, 'the GOAWAY code is NO_ERROR')
})
