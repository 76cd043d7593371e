/**
 * Two API servers share a store. The second server's cache sees a write only when that server catches up with the store, which it must do
 * before it refuses a request. The tests write through the first server, and send requests to the second.
 */
import t from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { definitionOf, definitionsPath } from '../../support/definitions.js'
import { createServerHarness } from '../../support/server-harness.js'
import { until } from '../../support/until.js'
import { createWebhookServer } from '../../support/webhook-server.js'

const first = await createServerHarness()
const state = { isLagging: false, isStoreDown: false, catchUps: 0, wanted: Number.POSITIVE_INFINITY, wake: () => {} }
/** What happens before each of the second server's next transactions. */
const beforeWrites = []
const laggingStore = {
  ...first.store,
  async txn(...args) {
    await beforeWrites.shift()?.()
    return first.store.txn(...args)
  },
  async readRevision() {
    if (state.isStoreDown) throw new CodedError('NoLeader', 'no leader')
    state.catchUps++
    state.wanted = first.store.revision
    state.wake()
    return state.wanted
  },
  async *watch(params, options) {
    for await (const item of first.store.watch(params, options)) {
      while (state.isLagging && item.revision > state.wanted) await new Promise((resolve) => (state.wake = resolve))
      yield item
    }
  },
}
const second = await createServerHarness({ store: laggingStore, staticTokens: [{ token: 'ann', user: { name: 'ann', groups: [] } }] })
state.isLagging = true
t.teardown(() => Promise.all([first.close(), second.close()]))

function send(server, method, path, body, { token, headers } = {}) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  return server.request(method, path, {
    body: body && JSON.stringify(body),
    as: token ? 'nobody' : 'admin',
    headers: { 'content-type': type, ...(token && { authorization: `Bearer ${token}` }), ...headers },
  })
}
/** Writes through the first server. */
async function write(method, path, body) {
  const { status, text, json } = await send(first, method, path, body)
  if (status >= 300) throw new Error(`${method} ${path}: ${text}`)
  return json
}
const catchUp = () => second.resources.lookup.refresh()
/** Sends a request to the second server, and asserts its status code. */
async function expect(t, code, ...request) {
  const { status, text, json } = await send(second, ...request)
  t.equal(status, code, `${request[0]} ${request[1]}`, { text })
  return json
}

const core = (resource, namespace = 'default') => `/api/v1/namespaces/${namespace}/${resource}`
const named = (name, more = {}) => ({ metadata: { name }, ...more })
const pod = (name, spec = {}) => named(name, { spec: { containers: [{ name: 'c', image: 'pause' }], ...spec } })
const rbac = '/apis/rbac.authorization.k8s.io/v1'
async function grant(name, rule) {
  await write('POST', `${rbac}/clusterroles`, named(name, { rules: [{ apiGroups: [''], ...rule }] }))
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name }
  await write('POST', `${rbac}/clusterrolebindings`, named(name, { roleRef, subjects: [{ kind: 'User', name: 'ann' }] }))
}

t.test('a freed node port or cluster address can be taken again', async (t) => {
  for (const spec of [
    { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] },
    { clusterIP: '10.96.0.80', ports: [{ port: 80 }] },
    { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: 30_081, ports: [{ port: 80 }] },
  ]) {
    await write('POST', core('services'), named('door', { spec }))
    await catchUp()
    await write('DELETE', core('services/door'))
    await expect(t, 201, 'POST', core('services'), named('door', { spec }))
    await write('DELETE', core('services/door'))
  }
})

t.test('admission sees a raised quota, a deleted limit range and a namespace that was created again', async (t) => {
  const statusOf = (secrets) => ({ status: { hard: { secrets }, used: { secrets: '0' } } })
  await write('POST', core('resourcequotas'), named('q'))
  await write('PATCH', core('resourcequotas/q/status'), statusOf('0'))
  await expect(t, 201, 'POST', core('configmaps'), named('uncounted'))
  await catchUp()
  await write('PATCH', core('resourcequotas/q/status'), statusOf('1'))
  await expect(t, 201, 'POST', core('secrets'), named('one'))
  await expect(t, 403, 'POST', core('secrets'), named('two'))
  t.equal((await write('GET', core('resourcequotas/q'))).status.used.secrets, '1', 'the repeated create is charged once')
  await write('DELETE', core('resourcequotas/q'))

  await write('POST', core('limitranges'), named('l', { spec: { limits: [{ type: 'Pod', max: { cpu: '1' } }] } }))
  await expect(t, 200, 'GET', core('limitranges/l'))
  await write('DELETE', core('limitranges/l'))
  await expect(t, 201, 'POST', core('pods'), pod('unlimited'))

  await write('POST', '/api/v1/namespaces', named('again'))
  await write('DELETE', '/api/v1/namespaces/again')
  const terminating = await expect(t, 200, 'GET', '/api/v1/namespaces/again')
  await write('PUT', '/api/v1/namespaces/again/finalize', { ...terminating, spec: {} })
  await write('POST', '/api/v1/namespaces', named('again'))
  await expect(t, 201, 'POST', core('configmaps', 'again'), named('a'))
})

t.test('an eviction is decided again if its pod starts or is replaced meanwhile', async (t) => {
  const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets'
  const create = () => write('POST', core('pods'), { ...pod('e'), metadata: { name: 'e', labels: { app: 'e' } } })
  const start = () =>
    write('PATCH', core('pods/e/status'), { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } })
  const replace = () => write('DELETE', core('pods/e')).then(create).then(start)
  await write('POST', budgets, named('e', { spec: { minAvailable: 1, selector: { matchLabels: { app: 'e' } } } }))
  for (const [when, changes] of Object.entries({ 'before the mark': [start], 'after the mark': [undefined, start], replaced: [replace] })) {
    await write('PATCH', `${budgets}/e/status`, { status: { observedGeneration: 1, disruptionsAllowed: 1 } })
    await create()
    beforeWrites.push(...changes)
    await expect(t, 201, 'POST', core('pods/e/eviction'), named('e', { apiVersion: 'policy/v1', kind: 'Eviction' }))
    t.equal((await write('GET', `${budgets}/e`)).status.disruptionsAllowed, 0, `${when}: the budget is charged`)
    await send(first, 'DELETE', core('pods/e'))
  }
})

t.test('a pod can name a new service account, priority class or runtime class', async (t) => {
  await write('POST', core('serviceaccounts'), named('robot'))
  await expect(t, 201, 'POST', core('pods'), pod('a', { serviceAccountName: 'robot' }))
  await write('POST', '/apis/scheduling.k8s.io/v1/priorityclasses', named('high', { value: 5 }))
  await expect(t, 201, 'POST', core('pods'), pod('b', { priorityClassName: 'high' }))
  await write('POST', '/apis/node.k8s.io/v1/runtimeclasses', named('fast', { handler: 'fast' }))
  await expect(t, 201, 'POST', core('pods'), pod('c', { runtimeClassName: 'fast' }))
})

t.test('a new RBAC permission or bootstrap token takes effect at once, also in a SubjectAccessReview', async (t) => {
  const ann = { token: 'ann' }
  await expect(t, 403, 'GET', core('pods'), undefined, ann)
  await grant('pods', { resources: ['pods'], verbs: ['list'] })
  await expect(t, 200, 'GET', core('pods'), undefined, ann)
  await grant('impersonation', { resources: ['users'], verbs: ['impersonate'] })
  await expect(t, 200, 'GET', '/api', undefined, { ...ann, headers: { 'impersonate-user': 'bob' } })
  await grant('secrets', { resources: ['secrets'], verbs: ['get'] })
  const review = { spec: { user: 'ann', resourceAttributes: { verb: 'get', resource: 'secrets' } } }
  t.equal((await expect(t, 201, 'POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', review)).status.allowed, true)
  const stringData = { 'token-id': 'abcdef', 'token-secret': '0123456789abcdef', 'usage-bootstrap-authentication': 'true' }
  await write(
    'POST',
    core('secrets', 'kube-system'),
    named('bootstrap-token-abcdef', { type: 'bootstrap.kubernetes.io/token', stringData }),
  )
  await expect(t, 200, 'GET', '/api', undefined, { token: 'abcdef.0123456789abcdef' })
})

t.test('a node can read the Secret of a pod that was just bound to it', async (t) => {
  const headers = { 'impersonate-user': 'system:node:n', 'impersonate-group': 'system:nodes' }
  await expect(t, 403, 'GET', core('secrets/one'), undefined, { headers })
  await write('POST', core('pods'), pod('bound', { nodeName: 'n', volumes: [{ name: 'v', secret: { secretName: 'one' } }] }))
  await expect(t, 200, 'GET', core('secrets/one'), undefined, { headers })
})

t.test('a new or changed CRD is discovered and served', async (t) => {
  const define = async (options) => {
    const { metadata } = await write('POST', definitionsPath, definitionOf(options))
    await until('it is established', async () => (await write('GET', `${definitionsPath}/${metadata.name}`)).status.conditions?.length > 1)
  }
  await define({ group: 'other.example.com' })
  t.match(JSON.stringify(await expect(t, 200, 'GET', '/apis')), 'other.example.com')
  await define()
  const widgets = '/apis/example.com/v1/widgets'
  const widget = (name, spec) => named(name, { apiVersion: 'example.com/v1', kind: 'Widget', spec })
  await expect(t, 201, 'POST', widgets, widget('a', {}))
  const addField = (name) =>
    write('PATCH', `${definitionsPath}/widgets.example.com`, { spec: definitionOf({ spec: { [name]: { type: 'string' } } }).spec })
  await addField('size')
  await expect(t, 201, 'POST', `${widgets}?fieldValidation=Strict`, widget('b', { size: 'x' }))
  await addField('colour')
  await expect(t, 200, 'PATCH', `${widgets}/a?fieldValidation=Strict`, { spec: { colour: 'x' } })
})

t.test('a webhook that denies a request is called only once, and a deleted webhook denies nothing', async (t) => {
  let written = 0
  const deny = async () => {
    await write('POST', core('secrets'), named(`unrelated-${++written}`))
    return { allowed: false }
  }
  const server = await createWebhookServer({ admission: { '/deny': deny } })
  t.teardown(() => server.close())
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }]
  const hook = { name: 'deny.example.com', clientConfig: server.at('/deny'), rules, sideEffects: 'None', admissionReviewVersions: ['v1'] }
  const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations'
  await write('POST', configurations, named('deny', { webhooks: [hook] }))
  await catchUp()
  await expect(t, 400, 'POST', core('configmaps'), named('hooked'))
  t.equal(server.asked.length, 1)
  await write('DELETE', `${configurations}/deny`)
  await expect(t, 201, 'POST', core('configmaps'), named('hooked'))
})

t.test('a read with resourceVersion=0 finds a new object, and a dry run starts from the latest version', async (t) => {
  await write('POST', core('configmaps'), named('new'))
  await expect(t, 200, 'GET', core('configmaps/new?resourceVersion=0'))
  await write('PATCH', core('configmaps/new'), { data: { a: '1' } })
  t.strictSame((await expect(t, 200, 'PATCH', core('configmaps/new?dryRun=All'), { data: { b: '2' } })).data, { a: '1', b: '2' })
})

t.test('a successful request does not catch up with the store, and a 404 catches up once', async (t) => {
  const before = state.catchUps
  await expect(t, 201, 'POST', core('configmaps'), named('quick'))
  await expect(t, 200, 'GET', core('pods?resourceVersion=0'), undefined, { token: 'ann' })
  t.equal(state.catchUps, before)
  await expect(t, 404, 'GET', core('configmaps/absent'))
  await expect(t, 404, 'PATCH', core('configmaps/absent'), {})
  t.equal(state.catchUps, before + 2)
})

t.test('while the store is down, a refusal from the cache becomes a 503, and discovery is still served', async (t) => {
  state.isStoreDown = true
  await expect(t, 503, 'GET', core('services'), undefined, { token: 'ann' })
  await expect(t, 200, 'GET', '/apis')
  state.isStoreDown = false
  await expect(t, 403, 'GET', core('services'), undefined, { token: 'ann' })
})
