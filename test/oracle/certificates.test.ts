/** Both API servers call a webhook for each certificate case, and authenticate each client. */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { pemOfDer } from '../../src/base/pki/der.js'
import { certificateCases, clientCases, frontProxyCases, markerCase, pemOf, serveCase, userAt } from '../support/certificate-cases.js'
import { until } from '../support/cluster.js'
import { identityAt, identityBinding, identityCases, identityFlags, identityTokens } from '../support/identity-cases.js'
import { noOracle, type Send, Servers } from './servers.js'
import { caseNamed } from './x509/cases.js'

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

t.test('kube-apiserver and Troupe agree on users, their FlowSchemas and their certificate requests', { skip: noOracle }, async (t) => {
  const servers = new Servers(identityTokens)
  t.teardown(() => servers.stop())
  const { upstream, troupe, urls } = await servers.start(identityFlags((name, text) => servers.file(name, text)))
  for (const [i, send] of [upstream, troupe].entries()) {
    await send('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', identityBinding)
    await until('the binding is in effect', async () => (await identityAt(urls[i], identityCases[0][1])) !== 403)
    for (const [name, credentials, expected] of identityCases)
      t.strictSame(await identityAt(urls[i], credentials), expected, `${urls[i]}: ${name}`)
  }

  t.strictSame(await flowSchemaMatches(troupe), await flowSchemaMatches(upstream))

  for (let i = 0; i < 300; i++) {
    const name = `1/requests/${i}`
    const request = btoa(pemOfDer(caseNamed(name).request, 'CERTIFICATE REQUEST'))
    const csr = { metadata: { name: 'a' }, spec: { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] } }
    const statusAt = async (send: Send) =>
      (await send('POST', '/apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All', csr)).status
    t.equal(await statusAt(troupe), await statusAt(upstream), name)
  }
})

/** Creates a FlowSchema, and returns which of several users' requests it matches. */
async function flowSchemaMatches(send: Send): Promise<string[]> {
  const account = (namespace: string, name: string) => ({ kind: 'ServiceAccount', serviceAccount: { namespace, name } })
  const rule = {
    subjects: [{ kind: 'User', user: { name: 'ann' } }, account('a', '*'), account('b', 'x')],
    nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/a', '/b/*', '/c/'] }],
    resourceRules: [{ verbs: ['get'], apiGroups: [''], resources: ['pods', 'namespaces', 'services/status'], namespaces: ['n'] }],
  }
  const spec = { matchingPrecedence: 5, priorityLevelConfiguration: { name: 'exempt' }, rules: [rule] }
  const { body } = await send('POST', '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas', { metadata: { name: 'cases' }, spec })
  async function matches(user: string, path: string): Promise<boolean> {
    const { headers } = await send('GET', path, undefined, { 'impersonate-user': user })
    return headers['x-kubernetes-pf-flowschema-uid'] === body.metadata.uid
  }
  await until('the schema is in effect', () => matches('ann', '/a'))
  const users = ['ann', 'anne', ...['a:x', 'a:', 'a:x:y', 'a', 'ab:x', 'b:x', 'b:xy'].map((name) => `system:serviceaccount:${name}`)]
  const resources = ['', 'm', 'n', 'n/pods', 'n/pods/p', 'n/pods/p/status', 'n/services/s', 'n/services/s/status']
  const paths = [
    ...['/a', '/b', '/c'].flatMap((path) => [path, `${path}/`, `${path}/x/y`, `${path}x`, `${path}%2Fx`]),
    ...resources.map((path) => `/api/v1/namespaces/${path}`),
  ]
  const matched: string[] = []
  for (const user of users) for (const path of paths) if (await matches(user, path)) matched.push(`${user} ${path}`)
  return matched
}
