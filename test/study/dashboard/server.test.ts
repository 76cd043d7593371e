/** The dashboard's server, without a browser. */
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { WebSocket } from 'ws'
import { startDashboard } from '../../../src/library/dashboard.js'
import { startCluster, until } from '../../support/cluster.js'
import { configMap, deployment, podSpec } from '../../support/manifests.js'

const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', addons: ['metrics'] })
const dashboard = await startDashboard(cluster)
const secretOf = (url) => url.split('#token=')[1]
const token = secretOf(dashboard.url)
const bearer = (secret = token) => ({ authorization: `Bearer ${secret}` })

async function send(path, { headers = bearer(), body = '{}', method = 'POST', port = dashboard.port } = {}) {
  const outgoing = request({ host: '127.0.0.1', port, path, method, headers, agent: false })
  const [response] = await once(outgoing.end(method === 'POST' ? body : undefined), 'response')
  return { status: response.statusCode, headers: response.headers, text: await text(response) }
}

async function call(route, params) {
  const { result, error } = JSON.parse((await send(`/api/${route}`, { body: JSON.stringify(params) })).text)
  if (error) throw Object.assign(new Error(), error)
  return result
}

async function firstFrame(route, params, { secret = token, headers = {} } = {}) {
  const socket = new WebSocket(`ws://127.0.0.1:${dashboard.port}/api/${route}`, ['troupe-dashboard', secret], { headers })
  await once(socket, 'open')
  socket.send(JSON.stringify(params))
  const [frame] = await once(socket, 'message')
  socket.close()
  return JSON.parse(frame)
}

const ref = (type, name) => ({ type, name, namespace: 'default' })

async function editOf(target, from, to) {
  const { yaml } = await call('resources/object', target)
  return { ...target, original: yaml, edited: yaml.replace(from, to) }
}

t.test("calls and streams need this launch's token", async (t) => {
  await using other = await startDashboard(cluster)
  t.equal((await send('/api/chaos/runs')).status, 200)
  t.equal((await send('/api/chaos/runs', { headers: {} })).status, 401)
  t.match(await firstFrame('cluster/summary', {}), { item: { name: cluster.name } })
  for (const secret of ['wrong', secretOf(other.url), secretOf(dashboard.singleUseUrl())]) {
    t.equal((await send('/api/chaos/runs', { headers: bearer(secret) })).status, 401)
    await t.rejects(firstFrame('cluster/summary', {}, { secret }), /401/)
  }
  const headers = bearer(secretOf(dashboard.singleUseUrl()))
  t.match((await send('/api/session', { headers })).text, token)
  t.equal((await send('/api/session', { headers })).status, 401, 'a ticket works once')
})

t.test('a foreign Host or Origin is refused, even with the token', async (t) => {
  const foreign = [
    { host: 'site.test' },
    { host: 'localhost.site.test' },
    { origin: 'http://site.test' },
    { origin: 'http://127.0.0.1:1' },
    { origin: 'null' },
  ]
  for (const headers of foreign) {
    t.equal((await send('/', { method: 'GET', headers })).status, 403)
    t.equal((await send('/api/chaos/runs', { headers: { ...bearer(), ...headers } })).status, 403)
    await t.rejects(firstFrame('cluster/summary', {}, { headers }), /403/)
  }
  t.equal(
    (await send('/api/chaos/runs', { headers: { ...bearer(), host: 'localhost:9000', origin: 'http://localhost:9000' } })).status,
    200,
    'a tunnel works',
  )
})

t.test('only the bundle is served, with its licences and a content security policy', async (t) => {
  const get = (path) => send(path, { method: 'GET', headers: {} })
  t.match(await get('/'), { status: 200, headers: { 'content-security-policy': "default-src 'none'; script-src 'self';" } })
  t.equal((await get('/../drivers/server.js')).status, 404)
  const licenses = (await get('/licenses.txt')).text
  for (const name of ['preact', 'uplot', '@xterm/xterm', 'diff']) t.match(licenses, new RegExp(`^${name}\n[^]{1,60}Copyright`, 'm'))
})

t.test('repeating Pause or Partition adds no second fault', async (t) => {
  for (const action of ['pause', 'pause', 'partition', 'partition'])
    await call('actors/act', { name: 'scheduler', action, peer: 'store-1' })
  await call('actors/act', { name: 'scheduler', action: 'partition', peer: 'apiserver' })
  t.same(
    cluster.chaos.active().faults.map(({ fault }) => fault.b ?? fault.type),
    ['pause', ['store-1'], ['apiserver']],
  )
  await cluster.chaos.healAll()
})

t.test('bad input gets an error that names the cause', async (t) => {
  t.match(await send('/api/actors/act', { body: '{' }), { status: 400, text: 'must be a JSON object' })
  t.match(await send('/api/actors/act', { body: 'x'.repeat(5 * 2 ** 20) }), { status: 413, text: '4 MiB' })
  t.equal((await send('/api/actors/constructor')).status, 404)
  t.match(await firstFrame('resources/table', null), { error: { code: 'BadRequest' } })
  t.match(await firstFrame('resources/table', { type: 'gadgets' }), { error: { code: 'UnknownResource' } })
  await t.rejects(call('actors/act', { name: '*', action: 'pause' }), { code: 'NoSuchActor' })
  await t.rejects(call('actors/act', { name: 'scheduler', action: 'melt' }), /Unknown action/)
  await t.rejects(call('resources/object', ref('secrets', '.')), /not a valid name/)
  await t.rejects(call('logs/search', { query: {} }), { code: 'AddonDisabled' })
  const terminal = { ...ref('pods', 'absent'), container: 'main', command: ['sh'] }
  t.match(await firstFrame('pods/terminal', terminal), { error: { message: '"absent" not found' } })
})

t.test('Secret values reach the page only on request', async (t) => {
  const stringData = { password: 'swordfish', user: 'swordfish-admin' }
  const annotations = {
    'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ stringData }),
    'example.com/copy': 'swordfish',
  }
  await cluster.client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login', annotations }, stringData })
  const target = ref('secrets', 'login')
  const edit = await editOf(target, 'password: (hidden)', `password: ${btoa('swordfish-2')}`)
  const review = await call('resources/review', edit)
  const refusal = await call('resources/review', await editOf(target, 'type:', 'typo:')).catch(({ message }) => message)
  const responses = [
    review,
    refusal,
    await call('resources/object', ref('Secret', 'login')),
    await call('resources/owners', target),
    await firstFrame('resources/table', target),
  ]
  for (const response of responses.map((one) => JSON.stringify(one))) {
    t.match(response, 'login')
    t.notMatch(response, new RegExp(`swordfish|${btoa('swordfish')}`))
  }
  t.strictSame(review.conflicts, [], 'a masked value is no conflict')
  t.match(refusal, 'unknown field "typo"')
  t.match(review.after, /password: \(hidden, changed\)\s+user: \(hidden\)/)
  await t.rejects(call('resources/review', await editOf(target, 'user:', 'renamed:')), /"renamed" is a new key/)
  await call('resources/save', { ...edit, seen: review.seen })
  t.strictSame((await call('resources/object', { ...target, reveal: true })).secret, { ...stringData, password: 'swordfish-2' })
  t.strictSame((await cluster.client.get('secret/login')).metadata.annotations, annotations, 'no placeholder is stored')
})

t.test("an edit keeps other writers' fields and saves only what was reviewed", async (t) => {
  await cluster.apply(configMap('settings', { a: 'old', b: 'removed', c: 'old' }))
  const edit = await editOf(ref('configmaps', 'settings'), 'a: old\n  b: removed', 'a: mine')
  const stale = await call('resources/review', edit)
  const { data } = await cluster.client.patch('configmap/settings', { data: { c: 'theirs', d: 'added' } })
  t.equal(data.a, 'old', 'a review changes nothing')
  await t.rejects(call('resources/save', { ...edit, ...stale }), { code: 'Conflict' })
  await call('resources/save', { ...edit, ...(await call('resources/review', edit)) })
  t.strictSame((await cluster.client.get('configmap/settings')).data, { a: 'mine', c: 'theirs', d: 'added' })
  await t.rejects(call('resources/review', { ...edit, edited: 'a: [' }), /yaml: line/)
})

t.test("an edit of a container keeps another client's image, and a review names what both changed", async (t) => {
  const named = (image, workingDir) => ({ containers: [{ name: 'main', image, workingDir }] })
  await cluster.apply(deployment('shared', 0, named('app:1', '/old')))
  const target = ref('deployments.apps', 'shared')
  await cluster.waitFor('deployment/shared', 'Available')
  const edit = await editOf(target, 'workingDir: /old', 'workingDir: /mine')
  await cluster.apply(deployment('shared', 0, named('app:2', '/old')))
  t.match(await call('resources/review', edit), { after: /image: app:2.*workingDir: \/mine/s, conflicts: { length: 0 } })
  await cluster.apply(deployment('shared', 0, named('app:2', '/theirs')))
  t.strictSame((await call('resources/review', edit)).conflicts, ['spec.template.spec.containers[main].workingDir'])
})

t.test('a write refuses an object that was replaced or changed since it was shown', async (t) => {
  const target = ref('replicasets.apps', 'guarded')
  const manifest = { ...deployment('guarded', 0), kind: 'ReplicaSet' }
  const show = async () => ({ ...target, seen: (await call('resources/object', target)).seen })
  const refused = async (shown, message) => {
    await t.rejects(call('resources/scale', { ...shown, replicas: 5 }), { code: 'Conflict', message })
    await t.rejects(call('resources/delete', shown), { code: 'Conflict', message })
  }
  await cluster.apply(manifest)
  const first = await show()
  const edit = await editOf(target, 'replicas: 0', 'replicas: 5')
  await cluster.client.delete('replicaset/guarded')
  await cluster.apply(manifest)
  await refused(first, /it was deleted/)
  await t.rejects(call('resources/save', { ...edit, ...first }), { code: 'Conflict' })
  const second = await show()
  await cluster.client.patch('replicaset/guarded', { spec: { minReadySeconds: 1 } })
  await refused(second, /has changed it/)
  await t.rejects(call('resources/delete', target), { code: 'BadRequest' })
  t.equal((await cluster.client.get('replicaset/guarded')).spec.replicas, 0)
})

t.test('a change of only the status does not prevent a write', async (t) => {
  const target = ref('replicasets.apps', 'busy')
  const gated = podSpec({ schedulingGates: [{ name: 'example.com/hold' }] })
  const { uid, resourceVersion } = (await cluster.client.create({ ...deployment('busy', 1, gated), kind: 'ReplicaSet' })).metadata
  await cluster.waitFor('replicaset/busy', ({ status }) => status.replicas === 1)
  await call('resources/scale', { ...target, seen: { uid, resourceVersion }, replicas: 0 })
  t.equal((await cluster.client.get('replicaset/busy')).spec.replicas, 0)

  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'lock' }, spec: { holderIdentity: 'a' } }
  const seen = (await cluster.client.create(lease)).metadata
  await cluster.client.patch('lease/lock', { spec: { renewTime: '2030-01-01T00:00:00.000000Z' } })
  await call('resources/delete', { ...ref('leases.coordination.k8s.io', 'lock'), seen })
  await t.rejects(cluster.client.get('lease/lock'), { code: 'NotFound' })
})

t.test('events of one second are in the order in which they happened', async (t) => {
  const [{ metadata }] = await cluster.apply(configMap('eventful'))
  const second = Math.floor(Date.now() / 1000) * 1000
  const lastTimestamp = new Date(second).toISOString().replace('.000', '')
  const nameAt = (ms) => `eventful.${(BigInt(second + ms) * 1_000_000n).toString(16)}`
  const involvedObject = { namespace: 'default', uid: metadata.uid }
  const scheduler = { reportingComponent: 'scheduler', reportingInstance: 'one', action: 'Binding' }
  for (const [name, reason, fields] of [
    [nameAt(300), 'Created', { lastTimestamp }],
    [nameAt(200), 'Pulled', { lastTimestamp, source: { host: 'node-1' } }],
    [nameAt(250), 'Scheduled', { ...scheduler, eventTime: new Date(second + 250).toISOString().replace('Z', '000Z') }],
    [nameAt(-5_000), 'Started', { lastTimestamp, count: 2 }],
    ['a-name', 'Killing', { lastTimestamp }],
  ])
    await cluster.client.create({ apiVersion: 'v1', kind: 'Event', metadata: { name }, involvedObject, reason, ...fields })
  const reasons = (await call('resources/events', ref('configmaps', 'eventful'))).map(({ reason }) => reason)
  t.strictSame(reasons, ['Scheduled', 'Pulled', 'Created', 'Started', 'Killing'])
})

t.test('a recording is replaced only by a page that knows it', async (t) => {
  await call('trace/start', {})
  await call('trace/stop', {})
  const { id } = (await firstFrame('trace/recording', {})).item
  await t.rejects(call('trace/start', {}), { code: 'Conflict' })
  await call('trace/start', { replaces: id })
  await call('trace/stop', {})
  t.not((await firstFrame('trace/recording', {})).item.id, id)
})

t.test('a StatefulSet rolls back to exactly its earlier template', async (t) => {
  const [first] = await cluster.apply({ ...deployment('db'), kind: 'StatefulSet' })
  const target = ref('statefulsets.apps', 'db')
  await until('a revision', async () => (await call('resources/revisions', target)).revisions.length === 1)
  const { seen: outdated } = await call('resources/revisions', target)
  await cluster.apply({ ...deployment('db', 1, podSpec({ nodeSelector: { disk: 'ssd' } })), kind: 'StatefulSet' })
  await t.rejects(call('resources/rollback', { ...target, seen: outdated, revision: 1 }), { code: 'Conflict' })
  await call('resources/rollback', { ...target, seen: (await call('resources/revisions', target)).seen, revision: 1 })
  t.strictSame((await cluster.client.get('statefulset/db')).spec.template, first.spec.template)
})

t.test('the owner tree does not measure the nodes', async (t) => {
  await call('resources/owners', ref('configmaps', 'settings'))
  t.equal((await cluster.actors()).find(({ name }) => name === 'metrics-addon').state, 'dormant')
})

t.test('the log of a pod without a node gives that as the reason', async (t) => {
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'waiting' }, spec: podSpec({ schedulerName: 'absent' }) })
  t.match(await firstFrame('pods/log', { ...ref('pods', 'waiting'), container: 'main' }), { error: { message: 'has no node yet' } })
})

t.test('every kind can be listed, and its first object opened', async (t) => {
  const opened = []
  for (const { type } of await call('resources/kinds', {})) {
    const { item, error } = await firstFrame('resources/table', { type })
    t.equal(error, undefined, type)
    if (item.rows[0] && !type.startsWith('pods')) opened.push((await call('resources/object', { ...item.rows[0][1], type })).kind)
  }
  for (const kind of ['Node', 'NodeMetrics', 'Event', 'ClusterRole']) t.ok(opened.includes(kind), kind)
})

t.test("the cluster of a test runner's useCluster() has a dashboard", async (t) => {
  await using proxied = await startDashboard(new Proxy({}, { get: (_, member) => cluster[member] }))
  t.equal((await send('/', { method: 'GET', port: proxied.port })).status, 200)
  await t.rejects(startDashboard(undefined), { code: 'InvalidOption' })
})

t.test('the owner tree ends at a cycle', async (t) => {
  const ownedBy = ({ metadata: { name, uid } }) => ({ ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid }] })
  const [hen] = await cluster.apply(configMap('hen'))
  const [egg] = await cluster.apply(configMap('egg', {}, ownedBy(hen)))
  await cluster.apply(configMap('hen', {}, ownedBy(egg)))
  t.match(await call('resources/owners', ref('configmaps', 'hen')), [
    { name: 'hen', children: [{ name: 'egg', children: [{ name: 'hen', children: { length: 0 } }] }] },
  ])
})

t.test('the links of an object lead both ways, and not to namesakes', async (t) => {
  const reading = (...names) => ({
    containers: [{ ...podSpec().containers[0], envFrom: names.map((name) => ({ configMapRef: { name } })) }],
  })
  const elsewhere = { namespace: 'kube-public' }
  const stranger = deployment('stranger', 0, reading('linked'))
  await cluster.apply([configMap('linked'), configMap('linked', {}, elsewhere), deployment('reader', 0, reading('linked', 'linkde'))])
  await cluster.apply(stranger, elsewhere)
  const { outgoing } = await call('resources/links', ref('deployments.apps', 'reader'))
  const field = (i) => `spec.template.spec.containers[0].envFrom[${i}].configMapRef.name`
  t.match(outgoing.links, [
    { field: field(1), state: 'broken', objects: { length: 0 }, nearest: [ref('configmaps', 'linked')] },
    { field: field(0), state: 'ok', objects: [ref('configmaps', 'linked')] },
  ])
  const { incoming } = await call('resources/links', ref('configmaps', 'linked'))
  const users = incoming.links.flatMap(({ objects }) => objects).filter(({ kind }) => kind === 'Deployment')
  t.strictSame(users, [{ ...ref('deployments.apps', 'reader'), kind: 'Deployment' }])
})

t.test('startDashboard checks its options, and closes with its signal or its cluster', async (t) => {
  await t.rejects(startDashboard(cluster, { port: dashboard.port }), { code: 'PortInUse' })
  await t.rejects(startDashboard(cluster, { prot: 1 }), { code: 'InvalidOption' })
  await t.rejects(startDashboard(cluster, { signal: AbortSignal.abort() }), { code: 'Aborted' })
  const stop = new AbortController()
  const { port } = await startDashboard(cluster, { signal: stop.signal })
  stop.abort()
  await t.rejects(send('/', { port }), { code: 'ECONNREFUSED' })
  await cluster.stop()
  await t.rejects(send('/'), { code: 'ECONNREFUSED' })
  await t.rejects(startDashboard(cluster), { code: 'NotRunning' })
})
