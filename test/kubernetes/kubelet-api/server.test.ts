/** The kubelet's listener and access check, with reviews by a real API server and a clock that the test moves. */
import { X509Certificate } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { createPki, reissue } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { listen } from '../../../src/kubernetes/node/kubelet/drivers/listen.js'
import { createAccessCheck } from '../../../src/kubernetes/node/kubelet/server-auth.js'
import { apiOf, startCluster } from '../../support/cluster.js'

const cluster = await startCluster(t, { nodes: 0, runtime: 'sim' })
const api = apiOf(cluster.kubeconfig)
const [pki, otherPki] = ['a', 'b'].map((clusterName) => createPki({ clusterName, dnsNames: [], ipAddresses: ['127.0.0.1'] }))

let elapsed = 0
let beforeReview = async () => {}
let problem: string
const reviews = []
const resets = { state: { phase: 'running', resets: 0 } }
const systemClock = createSystemClock()
const clock = { now: () => Date.now() + elapsed, monotonic: () => elapsed, after: (ms, run) => systemClock.after(ms, run) }
async function create(_, review) {
  reviews.push(review.kind)
  await beforeReview()
  return (await api.request('POST', `/apis/${review.apiVersion}/${review.kind.toLowerCase()}s`, review)).body
}
const check = createAccessCheck({ client: { create }, clock, log: { warn() {} }, resets, node: 'n' })
const file = `${t.testdir({ pem: pki.serverCertificate + pki.serverKey })}/pem`
const config = { address: '127.0.0.1', port: 0, clientCa: pki.caCertificate, certificateFile: file, keyFile: file }
const server = await listen(config, { problem: (_, message) => (problem = message) }, async (incoming) => {
  const { code = 200, message = '' } = (await check(incoming).catch((error) => error.status)) ?? {}
  return { type: 'whole', status: code, headers: {}, body: message }
})
t.teardown(() => Promise.all([server.close(0), api.close()]))

function request(path, { method = 'GET', token = '', ...tls } = {}) {
  const headers = token ? { authorization: `Bearer ${token}` } : {}
  return api.request(method, `https://127.0.0.1:${server.port}${path}`, undefined, headers, { ca: pki.caCertificate, agent: false, ...tls })
}
const status = async (path, options?) => (await request(path, options)).status
const admin = { cert: pki.adminCertificate, key: pki.adminKey }

async function grant(user, subresource, node = 'n') {
  const [rbac, name] = ['/apis/rbac.authorization.k8s.io/v1', `test-${user}-${subresource}`]
  const rules = [{ apiGroups: [''], verbs: ['get'], resources: [`nodes/${subresource}`], resourceNames: [node] }]
  await api.request('POST', `${rbac}/clusterroles`, { metadata: { name }, rules })
  const binding = { metadata: { name }, roleRef: { kind: 'ClusterRole', name }, subjects: [{ kind: 'User', name: user }] }
  await api.request('POST', `${rbac}/clusterrolebindings`, binding)
  const { certificate, key } = reissue(new X509Certificate(pki.caCertificate), pki.caKey, {
    subject: { commonName: user },
    usage: 'client',
  })
  return { cert: certificate, key }
}

await t.test('authentication', async (t) => {
  t.equal(await status('/pods', admin), 200, 'organizations are groups')
  t.equal(await status('/healthz'), 401)
  t.equal(await status('/pods', { token: 'wrong' }), 401)
  t.equal(await status('/pods', { cert: otherPki.adminCertificate, key: otherPki.adminKey }), 401)
})

await t.test('a certificate gives the same user as on the API server', async (t) => {
  const reviewed = []
  async function allow(_, { spec: { user, uid, groups } }) {
    reviewed.push({ user, uid, groups })
    return { status: { allowed: true } }
  }
  const check = createAccessCheck({ client: { create: allow }, clock, log: { warn() {} }, resets, node: 'n' })
  const ann = { commonName: 'ann', organizations: [], uids: [], fingerprint: '', expiresAt: Number.POSITIVE_INFINITY }
  const as = (subject: object) => check({ method: 'GET', url: '/pods', headers: {}, certificate: { ...ann, ...subject } })
  await as({ uids: ['1'] })
  await as({ commonName: 'system:anonymous' })
  await as({ organizations: ['system:unauthenticated'] })
  await t.rejects(as({ uids: ['1', '2'] }), { status: { code: 401 } })
  t.strictSame(reviewed, [
    { user: 'ann', uid: '1', groups: ['system:authenticated'] },
    { user: 'system:anonymous', uid: undefined, groups: [] },
    { user: 'ann', uid: undefined, groups: ['system:unauthenticated'] },
  ])
})

await t.test('a reset forgets a permission that has been withdrawn', async (t) => {
  const user = await grant('former', 'pods')
  t.equal(await status('/pods', user), 200)
  await api.request('DELETE', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/test-former-pods')
  await cluster.settled()
  t.equal(await status('/pods', user), 200, 'it is cached')
  resets.state = { phase: 'running', resets: 1 }
  t.equal(await status('/pods', user), 403)
})

await t.test('each subresource allows only its paths', async (t) => {
  const allowed = {
    pods: ['/pods', '/runningpods/'],
    healthz: ['/healthz?verbose'],
    configz: ['/configz'],
    stats: ['/stats/summary'],
    metrics: ['/metrics', '/metrics/resource'],
    log: ['/logs/'],
    proxy: ['/pods', '/runningpods/', '/healthz?verbose', '/configz', '/metricsx', '/exec/a/b/c', '/containerLogs/a/b/c'],
  }
  const paths = [...new Set(Object.values(allowed).flat())]
  for (const [subresource, expected] of Object.entries(allowed)) {
    const user = await grant(subresource, subresource)
    const found = await Promise.all(paths.map((path) => status(path, user)))
    t.same(
      found,
      paths.map((path) => (expected.includes(path) ? 200 : 403)),
      subresource,
    )
    t.equal(await status(expected[0], { ...user, method: 'POST' }), 403)
  }
  const { text } = await request('/pods', await grant('bob', 'proxy', 'another-node'))
  t.equal(text, 'Forbidden (user=bob, verb=get, resource=nodes, subresource(s)=[pods proxy])\n')
})

await t.test('reviews are shared, cached and expire', async (t) => {
  const { token } = (await api.request('POST', '/api/v1/namespaces/default/serviceaccounts/default/token', { spec: {} })).body.status
  reviews.length = 0
  async function after(seconds) {
    elapsed += seconds * 1000
    const [code] = await Promise.all([1, 2, 3].map(() => status('/metrics', { token })))
    return [code, ...reviews.splice(0)]
  }
  t.same(await after(0), [403, 'TokenReview', 'SubjectAccessReview'])
  await grant('system:serviceaccount:default:default', 'metrics')
  t.same(await after(29), [403])
  t.same(await after(1), [200, 'SubjectAccessReview'])
  t.same(await after(89), [200])
  t.same(await after(1), [200, 'TokenReview'])
  t.same(await after(209), [200, 'TokenReview'])
  t.same(await after(1), [200, 'SubjectAccessReview'])
})

await t.test('failed reviews refuse the request, are limited, and are not cached', async (t) => {
  beforeReview = () => Promise.reject(new Error('connection refused'))
  t.match(await request('/stats', admin), { status: 500, text: /^Authorization error/ })
  const codeFor = (token) => check({ headers: { authorization: `Bearer ${token}` } }).catch((error) => error.status.code)
  t.same(await Promise.all(Array.from({ length: 65 }, (_, i) => codeFor(i))), [...Array(64).fill(401), 429])
  beforeReview = async () => {}
  t.equal(await status('/stats', admin), 200)
})

await t.test('the serving certificate follows its file', async (t) => {
  for (const damaged of ['', otherPki.serverCertificate + pki.serverKey]) {
    writeFileSync(file, damaged)
    t.equal(await status('/pods', admin), 200, 'a damaged file leaves the last certificate in use')
    t.match(problem, "Cannot load the kubelet's serving certificate")
  }
  writeFileSync(file, otherPki.serverCertificate + otherPki.serverKey)
  t.equal(await status('/pods', { ...admin, ca: otherPki.caCertificate }), 200)
  t.equal(problem, undefined)
})

await t.test('a client certificate stops working when it expires', async (t) => {
  elapsed += 6 * 365 * 86_400_000
  t.equal(await status('/pods', { ...admin, ca: otherPki.caCertificate }), 401)
})
