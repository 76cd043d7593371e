/** The test API over HTTPS: who may call it, and what it refuses. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { request } from 'node:https'
import { json } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { controlOf } from '../../../src/cluster/threads/control/endpoint.js'
import { RangeSet } from '../../../src/cluster/threads/control/range-set.js'
import { SessionClient } from '../../../src/cluster/threads/remote/session-client.js'
import { startDashboard } from '../../../src/library/dashboard.js'
import { connectCluster } from '../../../src/library/index.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(600_000)
t.beforeEach((t) => t.setTimeout(240_000))
const cluster = await startCluster(t, { nodes: 0, runtime: 'sim', replicas: 1, disable: ['controllers', 'scheduler'] })
const api = apiOf(cluster.kubeconfig)
t.teardown(() => api.close())
const call = (method, ...rest) => api.request('POST', `/troupe/v1/${method}`, ...rest)
const object = (kind, name) => ({ apiVersion: 'v1', kind, metadata: { name } })
const rbac = (kind, name, fields) => ({ ...object(kind, name), apiVersion: 'rbac.authorization.k8s.io/v1', ...fields })
const bind = (kind, name, role) => rbac(kind, name, { roleRef: { kind: 'ClusterRole', name: role }, subjects: [{ kind: 'User', name }] })
const grant = (name, rule) => [rbac('ClusterRole', name, { rules: [rule] }), bind('ClusterRoleBinding', name, name)]
const connect = (more) => connectCluster({ kubeconfig: cluster.kubeconfig, ...more })

t.test('plain JSON calls share checkpoints with the command line', async (t) => {
  await call('apply', { manifests: object('Secret', 's') })
  t.equal((await call('checkpoint', { name: 'one' })).status, 200)
  const own = await controlOf(cluster).openService(cluster, true)
  const resetAsOwner = () => own.serve('reset', '{"checkpoint": "one"}', new AbortController().signal)
  for (const restore of [() => call('reset', { checkpoint: 'one' }), resetAsOwner]) {
    t.strictSame((await call('reset')).body, {})
    t.match(await call('client.get', { ref: 'secret/s' }), { status: 404, body: { kind: 'Status', reason: 'NotFound' } })
    await restore()
    t.equal((await call('client.get', { ref: 'secret/s' })).body.result.kind, 'Secret')
  }
  const { id, hits } = (await call('chaos.inject', { type: 'api-error', requests: {}, code: 500, countHits: true })).body.result
  t.type(hits, 'number')
  t.equal((await api.request('GET', '/api')).status, 500)
  t.ok((await call('chaos.heal', { id })).body.result > 0)
})

t.test('only cluster administrators may call', async (t) => {
  await cluster.apply([
    object('ServiceAccount', 'robot'),
    bind('RoleBinding', 'tenant', 'cluster-admin'),
    bind('ClusterRoleBinding', 'boss', 'cluster-admin'),
    bind('ClusterRoleBinding', 'system:anonymous', 'cluster-admin'),
    grant('paths', { verbs: ['*'], nonResourceURLs: ['*'] }),
    grant('mimic', { verbs: ['impersonate'], apiGroups: [''], resources: ['users'] }),
  ])
  await cluster.client.list('namespaces')
  for (const identity of [{ user: 'tenant' }, { user: 'paths' }, { serviceAccount: 'robot' }])
    await t.rejects(connect({ kubeconfig: await cluster.kubeconfigFor(identity) }), { code: 'Forbidden', message: /administrators/ })
  const as = async (user) => ({ ...apiOf(await cluster.kubeconfigFor({ user })).tls, agent: false })
  t.equal((await call('reset', {}, {}, { ca: api.tls.ca })).status, 403, 'anonymous')
  t.equal((await call('reset', {}, { 'impersonate-user': 'tenant' })).status, 403)
  t.equal((await call('reset', {}, { 'impersonate-user': 'boss' }, await as('mimic'))).status, 403)
  t.ok(await cluster.client.get('sa/robot'), 'nothing was reset')
  t.equal((await call('reset', {}, {}, await as('boss'))).status, 200)
})

t.test('bad input is refused by name', async (t) => {
  for (const [method, body, reason, message] of [
    ['constructor', {}, 'NoSuchMethod', /there are apply/],
    ['reset', { name: 'one' }, 'InvalidOption', /unknown field "name"; valid fields: checkpoint, timeoutMs$/],
    ['reset', { checkpoint: 'none' }, 'InvalidOption', /there are: one/],
    ['reset', { timeoutMs: 'x' }, 'InvalidOption', /timeoutMs/],
    ['reset?checkpoint=one', {}, 'InvalidOption', /JSON body/],
    ['reset', '[]', 'InvalidOption', /JSON object/],
    ['reset', '['.repeat(5_000), 'InvalidOption', /max depth/],
    ['checkpoint', {}, 'InvalidOption', /"name"/],
    ['clock.advance', {}, 'InvalidOption', /"duration" is missing/],
    ['kill', { name: 1 }, 'InvalidOption', /"name" must be a string/],
    ['client.watch', { type: 'pods' }, 'InvalidOption', /streams/],
    ['chaos.inject', { type: 'api-error', requests: {}, code: 500, countHits: 1 }, 'InvalidOption', /"countHits" must be a boolean/],
    ['chaos.install', {}, 'NotRemote', /--chaos/],
    ['stop', {}, 'NotRemote', /stop/],
    ['apply', { manifests: [[cluster.kubeconfigPath]] }, 'NotRemote', /send the text/],
    ['chaos.inject', { type: 'pause', actors: ['api*'] }, 'NotRemote', /heal/],
    ['chaos.inject', { type: 'clog', from: ['apiserver'], to: ['*'] }, 'NotRemote', /heal/],
    ['chaos.inject', { type: 'partition', a: ['*'], b: ['apiserver'] }, 'NotRemote', /heal/],
  ])
    t.match((await call(method, body)).body, { reason, message }, method)
  t.equal((await api.request('GET', '/troupe/v1/reset')).status, 405)
})

t.test('a body over the limit is refused before its end, and the client can finish sending', async (t) => {
  const { server } = JSON.parse(cluster.kubeconfig).clusters[0].cluster
  const sending = request(`${server}/troupe/v1/reset`, { method: 'POST', ...api.tls, signal: AbortSignal.timeout(60_000) })
  t.teardown(() => sending.destroy())
  sending.write(Buffer.alloc(2 ** 26 + 1))
  const [response] = await once(sending, 'response')
  await once(sending.end(Buffer.alloc(2 ** 24)), 'finish')
  t.match(await json(response), { code: 413, reason: 'RequestEntityTooLarge', message: /64 MiB/ })
})

t.test('what cannot work from another process says so', async (t) => {
  const remote = await connect()
  const plan = { name: 'p', duration: '1s', steps: [], probes: [{ name: 'c', check: { type: 'command', command: ['true'] } }] }
  for (const attempt of [
    () => remote.chaos.run(plan).result,
    () => remote.chaos.run(plan, { workload: { onWrite() {} } }),
    () => remote.chaos.monitor(),
    () => remote.stop(),
    () => startDashboard(remote),
  ])
    await t.rejects(async () => attempt(), { code: 'NotRemote' }, String(attempt))
  await remote.close()
})

t.test('connectCluster() names what is wrong', async (t) => {
  await t.rejects(connectCluster({ kubeConfig: cluster.kubeconfig }), { code: 'InvalidOption', message: /kubeConfig/ })
  await t.rejects(connectCluster(cluster.kubeconfigPath), { code: 'InvalidOption' })
  await t.rejects(connect({ context: 'none' }), { code: 'FileUnusable' })
  await t.rejects(connect({ signal: AbortSignal.abort() }), { code: 'Aborted' })
  const other = createServer().listen(0, '127.0.0.1')
  await once(other, 'listening')
  const kubeconfig = cluster.kubeconfig.replace(cluster.server, `http://127.0.0.1:${other.address().port}`)
  await t.rejects(connect({ kubeconfig, timeoutMs: 20 }), { code: 'DeadlineExceeded', message: /^Cannot connect to \S+ no response/ })
  other.on('request', (_, response) => response.end('{}'))
  await t.rejects(connect({ kubeconfig }), { code: 'NotRunning', message: /does not have Troupe's test API/ })
  await once(other.close(), 'close')
  await t.rejects(connect({ kubeconfig }), { code: 'NotRunning', message: /^Cannot connect to \S+ connect ECONNREFUSED/ })
})

t.test('a fault can be healed while a restarted API server waits for the store', async (t) => {
  const remote = await connect()
  const { id } = await remote.chaos.inject({ type: 'pause', actors: ['store-1'] })
  await remote.restart('apiserver')
  await remote.chaos.heal(id)
  t.ok(await remote.client.get('ns/default'))
  await remote.close()
})

t.test('finished call numbers take memory only around the open calls', async (t) => {
  const finished = new RangeSet()
  const open = [3, 500]
  // 7 is coprime to 1,000, so this visits each number twice, out of order.
  for (let i = 0; i < 2_000; i++) if (!open.includes((i * 7) % 1_000)) finished.add((i * 7) % 1_000)
  t.strictSame(
    [...Array(1_001).keys()].filter((id) => !finished.has(id)),
    [...open, 1_000],
  )
  t.equal(finished.ranges.length, 3)
})

for (const closer of ['client', 'server'])
  t.test(`a call that is cut when the ${closer} ends the session does not look aborted or complete`, async (t) => {
    const service = await controlOf(cluster).openService(cluster, true)
    const replies = []
    // The reply to session.close arrives after those of the calls that it cuts.
    const post = async (path, body) => {
      const reply = service.serve(path, body, new AbortController().signal)
      replies.push(reply)
      if (path.startsWith('session.close')) await Promise.all(replies).then(() => nextTurn())
      return reply
    }
    const session = new SessionClient({ post, close() {} }, 'id')
    await session.call({ method: 'session.open' })
    const watch = session.open({ method: 'client.watch', fields: { type: 'pods' } })
    await watch.result
    const outcomes = Promise.allSettled([
      session.call({ method: 'waitFor', fields: { ref: 'cm/never', condition: 'exists' } }),
      session.call({ method: 'held.next', fields: { call: watch.id } }),
    ])
    await session.call({ method: 'client.version' })
    await (closer === 'client' ? session.close('it is closed') : service.close())
    const message = closer === 'client' ? /it is closed/ : /no connection/
    for (const outcome of await outcomes) t.match(outcome, { reason: { code: 'NotRunning', message } })
    t.equal(session.isLost, closer === 'server')
  })

t.test('close() ends its own calls and plans, and the other connection sees changes and the stop', async (t) => {
  const [one, other] = [await connect(), await connect()]
  one.chaos.run({ name: 'long', duration: '1h', steps: [] }, { workload: false, checks: false })
  const waiting = one.waitFor('cm/never', 'exists').catch((error) => error)
  await until('the plan is seen', () => other.chaos.active().plans.length === 1)
  await one.close()
  t.match(await waiting, { code: 'NotRunning', message: /closed/ })
  await until('the plan has ended', () => other.chaos.active().plans.length === 0)
  await cluster.stop()
  await until('the stop is seen', () => other.state === 'stopped')
  await t.rejects(other.reset(), { code: 'NotRunning' })
})
