/** Both API servers call a webhook for each certificate case, and authenticate each client. */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { certificateCases, clientCases, frontProxyCases, markerCase, pemOf, serveCase, userAt } from '../support/certificate-cases.js'
import { until } from '../support/cluster.js'
import { noOracle, Servers } from './servers.js'

t.setTimeout(300_000)

t.test('kube-apiserver and Troupe trust the same webhooks', { skip: noOracle, timeout: 280_000 }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { upstream, troupe } = await servers.start()
  const hooks = await Promise.all(certificateCases.map(([, one]) => serveCase(t, one)))
  const webhooks = certificateCases.map(([, { bundle }], i) => ({
    name: `case-${i}.example.com`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    objectSelector: { matchLabels: { case: String(i) } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['namespaces'], operations: ['CREATE'] }],
    clientConfig: { url: hooks[i].url, caBundle: btoa(pemOf(bundle)) },
  }))
  for (const [side, send] of Object.entries({ upstream, troupe })) {
    const call = async (i) => {
      hooks[i].calls = 0
      const { body } = await send('POST', '/api/v1/namespaces?dryRun=All', { metadata: { name: 'a', labels: { case: String(i) } } })
      return { calls: hooks[i].calls, message: body.message }
    }
    await send('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', { metadata: { name: 'cases' }, webhooks })
    await until('the webhooks are in effect', async () => (await call(0)).calls > 0)
    for (const [i, [name, , refusal]] of certificateCases.entries())
      t.match(await call(i), { calls: refusal ? 0 : 1, message: refusal }, `${side}: ${name}`)
  }
})

t.test('kube-apiserver and Troupe tell front proxies from clients alike', { skip: noOracle }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { users, proxies, cases } = frontProxyCases
  const folder = t.testdir({ users: users.pem, proxies: proxies.pem })
  const { urls } = await servers.start({
    'client-ca-file': join(folder, 'users'),
    'requestheader-client-ca-file': join(folder, 'proxies'),
    'requestheader-allowed-names': 'proxy',
    'requestheader-username-headers': 'X-Remote-User',
  })
  for (const url of urls)
    for (const [name, sent, ...expected] of cases)
      t.same([await userAt(url, sent, { 'x-remote-user': 'ann' }), await userAt(url, sent)], expected, `${url}: ${name}`)
})

t.test('kube-apiserver gives the verdicts of the client cases', { skip: noOracle, timeout: 280_000 }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const path = join(t.testdir({ ca: pemOf(markerCase('first').bundle) }), 'ca')
  const [upstream] = (await servers.start({ 'client-ca-file': path })).urls
  for (const [i, [name, { sent, bundle }, isTrusted]] of clientCases.entries()) {
    const marker = markerCase(`marker-${i}`)
    // A replaced file can escape the server's watch, so it is written until the server has it.
    await until('the file is read again', async () => {
      writeFileSync(`${path}.new`, pemOf([...bundle, ...marker.bundle]))
      renameSync(`${path}.new`, path)
      return (await userAt(upstream, marker.sent)) !== 401
    })
    t.equal((await userAt(upstream, sent)) !== 401, isTrusted, name)
  }
})
