/** The commands of 0.2.0 work on today's command socket, and today's commands on a socket with only the routes of 0.2.0. */
import { randomUUID } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { containerRoutes } from '../../src/cli/container/routes.js'
import { callWithin, requireControlApi } from '../../src/cli/local-clusters/socket/call.js'
import { send } from '../../src/cli/local-clusters/socket/client.js'
import { routesOf } from '../../src/cli/local-clusters/socket/routes.js'
import { serveRoutes } from '../../src/cli/local-clusters/socket/server.js'
import { startCluster } from '../support/cluster.js'

t.setTimeout(600_000)
t.beforeEach((t) => t.setTimeout(200_000))
const timeoutMs = 60_000
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 1 })

async function serve(routes): Promise<string> {
  const path = join(tmpdir(), `troupe-${randomUUID()}.sock`)
  t.teardown((await serveRoutes(path, routes)).close)
  return path
}

const routes = routesOf(cluster, 0, () => {})
const { 'POST /troupe/v1/*': controlApi, ...earlierRoutes } = routes
const sockets = { current: await serve({ 'POST /troupe/v1/*': controlApi }), earlier: await serve(earlierRoutes) }
const fault = { type: 'api-error', code: 500, requests: { resource: 'podtemplates' } }
const plan = { name: 'p', duration: '60s', steps: [] }
const revision = 2n ** 60n + 1n
const object = (apiVersion, kind, fields) => ({ apiVersion, kind, metadata: { name: 'web' }, ...fields })
await cluster.apply([
  object('v1', 'Pod', { spec: { containers: [{ name: 'web', image: 'web' }] } }),
  object('apps/v1', 'ControllerRevision', { revision, data: {} }),
])
await cluster.waitFor('pod/web', 'Ready')
await cluster.pods.writeLog('web', 'hello\n')

t.test('the requests of 0.2.0 get the responses of 0.2.0', async (t) => {
  const route = (name, body?) => send(sockets.earlier, name, { body, timeoutMs }).json()
  const control = (name, body = {}) => route(`POST /control/${name}`, { ...body, timeoutMs })
  t.strictSame(await control('checkpoint', { name: 'old' }), {})
  t.strictSame(await control('checkpoint', { name: 'long'.repeat(64) }), {})
  t.match(await control('node-add', { name: 'spare', labels: { a: 'b' }, capacity: {}, taints: [] }), { metadata: { labels: { a: 'b' } } })
  t.strictSame(await control('node-stop', { name: 'spare' }), {})
  t.match(await control('node-list'), [{ name: 'node-1' }, { name: 'spare', state: 'stopped' }])
  for (const name of ['node-start', 'node-remove']) t.strictSame(await control(name, { name: 'spare' }), {})
  await t.rejects(control('node-stop', { name: 'spare' }), { code: 'NoSuchNode' })
  t.strictSame(await control('reset', { name: 'old' }), {})
  const { now } = await control('now')
  t.ok(Date.parse((await control('advance', { duration: '10m' })).now) >= Date.parse(now) + 600_000)
  t.type(await control('diagnostics'), 'string')
  t.ok((await control('api-resources')).some(({ name }) => name === 'pods'))
  t.match(await control('list', { resource: 'controllerrevisions.apps' }), `"revision": ${revision}`)
  t.match(await control('list', { resource: 'leases' }), 'kube-node-lease')
  t.equal(await control('list', { resource: 'jobs' }), '')
  t.match(await control('pod-log', { name: 'web', namespace: 'default', timestamps: true }), /Z hello/)
  t.match(await control('why', { object: 'pod/web' }), { steps: [Object] })
  const { token } = await control('token-create', { description: 'mine' })
  t.match(await control('token-list'), [{ description: 'mine' }])
  t.strictSame(await control('token-delete', { name: token }), {})
  await t.rejects(control('search', { text: 'x' }), /logs add-on/)
  await t.rejects(control('instance-list'), /cloud add-on/)
  await t.rejects(control('instance-delete', { name: 'a' }), /cloud add-on/)
  await t.rejects(control('constructor'), { code: 'NotFound' })
  t.strictSame(await control('dashboard-stop'), {})

  const { id, ...injected } = await control('chaos-inject', { fault })
  t.match(injected, { actors: Array, hits: Number })
  t.match(await control('chaos-heal', { id }), { hits: Number })
  t.strictSame(await route('POST /chaos/heal'), [])
  t.equal(await route('POST /chaos/install'), undefined)
  await t.rejects(route('POST /chaos/random', { plan, namespace: 'nowhere' }), { code: 'InvalidPlan', message: /nowhere/ })

  t.match(await route('GET /store/status'), { leader: 'store-1' })
  t.match(await route('GET /store/members'), [{ name: 'store-1' }])
  t.equal(await route('POST /store/defragment'), undefined)
  t.strictSame(await route('POST /store/leader?to=store-1'), { leader: 'store-1' })
  for (const action of ['add', 'remove', 'promote']) await t.rejects(route(`POST /store/members/a%20b/${action}`), /a b/)
})

for (const [release, socket] of Object.entries(sockets))
  t.test(`a command calls the ${release} routes`, async (t) => {
    const call = (method, fields = {}) => callWithin(socket, method, fields, timeoutMs)
    await call('checkpoint', { name: release })
    await call('nodes.add', { name: 'spare' })
    await call('reset', { checkpoint: release })
    t.equal((await call('nodes.list')).length, 1)
    t.ok(Math.abs(Date.parse(await call('clock.now')) - Number(cluster.clock.now())) < timeoutMs)
    t.equal((await call('client.list', { type: 'controllerrevisions', allNamespaces: true }))[0].revision, revision)
    t.strictSame(await call('client.list', { type: 'jobs', allNamespaces: true }), [])
    t.match(await call('client.logs', { ref: 'pod/web' }), 'hello')
    await t.rejects(call('client.logs', { ref: 'pod/gone' }), { code: 'NotFound', message: /gone/ }, 'this 404 is no missing route')
    t.match(await call('why', { ref: 'pod/web' }), { steps: [Object] })
    await call('tokens.delete', { token: (await call('tokens.create')).token })
    t.strictSame(await call('tokens.list'), [])
    const { id, hits } = await call('chaos.inject', { ...fault, countHits: true })
    t.match([hits, await call('chaos.heal', { id })], [Number, Number])
    await call('chaos.install')
    t.equal((await call('store.status')).leader, 'store-1')
    t.equal(await call('store.moveLeader', { to: 'store-1' }), 'store-1')
    await t.rejects(call('store.changeMember', { action: 'remove', name: 'a b' }), /a b/)
    await t.rejects(callWithin(socket, 'nodes.add', {}, 1), { code: 'DeadlineExceeded' }, 'the cluster gets the timeout')
    await call('reset', { checkpoint: release })
  })

t.test('a newer method asks for a restart of the earlier cluster', async (t) => {
  await t.rejects(callWithin(sockets.earlier, 'chaos.searchPlans', { plan }, timeoutMs), /earlier release.*troupe down/)
  await t.rejects(requireControlApi(sockets.earlier, {}), { code: 'NoSuchMethod' })
  await t.resolves(requireControlApi(sockets.current, {}))
})

t.test('what the socket refuses', async (t) => {
  await t.rejects(callWithin(sockets.current, 'stop', {}, timeoutMs), /troupe down/)
  await t.rejects(send(sockets.current, 'POST /troupe/v1/session.open?session=a').json(), /takes no query/)
  t.equal(cluster.state, 'running')
  const container = await serve(containerRoutes({ agent: sockets.current }, 0))
  await t.rejects(callWithin(container, 'tokens.create', {}, timeoutMs), /in a container/)
  await t.rejects(send(container, 'POST /control/token-create').json(), /in a container/)
  t.strictSame(await callWithin(container, 'tokens.list', {}, timeoutMs), [])
})
