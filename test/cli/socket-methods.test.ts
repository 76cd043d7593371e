/** Commands reach a cluster through the control API on its socket, directly and through a container's host process. */

import { randomUUID } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { containerRoutes } from '../../src/cli/container/routes.js'
import { call, callWithin } from '../../src/cli/local-clusters/socket/call.js'
import { CutOffError, post } from '../../src/cli/local-clusters/socket/client.js'
import { controlPlaneMethods, processMethods } from '../../src/cli/local-clusters/socket/command-methods.js'
import { imageRoutes, remoteImageStore } from '../../src/cli/local-clusters/socket/images.js'
import { serveCommands } from '../../src/cli/local-clusters/socket/server.js'
import { openSession, stream } from '../../src/cli/local-clusters/socket/session.js'
import { startCluster, until } from '../support/cluster.js'

t.setTimeout(600_000)
t.beforeEach((t) => t.setTimeout(200_000))
const timeoutMs = 60_000
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 1 })

async function serve(target) {
  const path = join(tmpdir(), `troupe-${randomUUID()}.sock`)
  const { close } = await serveCommands(path, target, 0, () => {})
  t.teardown(close)
  return { path, close }
}

async function itemsOf(items: AsyncIterable<unknown>) {
  const all = []
  for await (const item of items) all.push(item)
  return all
}

const schedulerIs = async (wanted: string) => (await cluster.actors()).some(({ name, state }) => name === 'scheduler' && state === wanted)

const { path: own } = await serve(cluster)
const { path: container } = await serve({ routes: (startedAt) => containerRoutes({ agent: own, status: { pid: 1 } }, startedAt) })
const sockets = { own, container }
const fault = { type: 'api-error', code: 500, requests: { resource: 'podtemplates' } }
const plan = { name: 'p', duration: '1h', steps: [{ name: 'pause', at: '0s', for: '50m', fault: { type: 'pause', actors: 'scheduler' } }] }
const revision = 2n ** 60n + 1n
const object = (apiVersion, kind, fields) => ({ apiVersion, kind, metadata: { name: 'web' }, ...fields })
await cluster.apply([
  object('v1', 'Pod', { spec: { containers: [{ name: 'web', image: 'web' }] } }),
  object('apps/v1', 'ControllerRevision', { revision, data: {} }),
])
await cluster.waitFor('pod/web', 'Ready')
await cluster.pods.writeLog('web', 'hello\n')

t.test('single calls', async (t) => {
  const call = (method, fields = {}) => callWithin(own, method, fields, timeoutMs)
  await call('checkpoint', { name: 'before' })
  await call('nodes.add', { name: 'spare' })
  await call('reset', { checkpoint: 'before' })
  t.equal((await call('nodes.list')).length, 1)
  t.ok(Math.abs(Date.parse(await call('clock.now')) - Number(cluster.clock.now())) < timeoutMs)
  t.equal((await call('client.list', { type: 'controllerrevisions', allNamespaces: true }))[0].revision, revision)
  t.strictSame(await call('client.list', { type: 'jobs', allNamespaces: true }), [])
  t.match(await call('client.logs', { ref: 'pod/web' }), 'hello')
  await t.rejects(call('client.logs', { ref: 'pod/gone' }), { code: 'NotFound', message: /gone/ })
  t.match(await call('why', { ref: 'pod/web' }), { steps: [Object] })
  await call('tokens.delete', { token: (await call('tokens.create')).token })
  t.strictSame(await call('tokens.list'), [])
  const { id, hits } = await call('chaos.inject', { ...fault, countHits: true })
  t.match([hits, await call('chaos.heal', { id })], [Number, Number])
  await call('chaos.install')
  t.equal((await call('store.status')).leader, 'store-1')
  t.equal(await call('store.moveLeader', { to: 'store-1' }), 'store-1')
  await t.rejects(call('store.changeMember', { action: 'remove', name: 'a b' }), /a b/)
  await t.rejects(callWithin(own, 'nodes.add', {}, 1), { code: 'DeadlineExceeded' }, 'the cluster gets the timeout')
  await call('reset', { checkpoint: 'before' })
})

for (const [name, socket] of Object.entries(sockets)) {
  t.test(`streams on the ${name} socket`, async (t) => {
    t.strictSame((await itemsOf(stream(socket, 'journal', { tail: 3 }))).length, 3)
    await t.rejects(itemsOf(stream(socket, 'journal', { tial: 3 })), { code: 'InvalidOption', message: /tial/ })
  })

  t.test(`a plan ends with its command's connection to the ${name} socket`, async (t) => {
    const { calls, close } = await openSession(socket)
    await calls.subscribe({ method: 'chaos.run', fields: { plan, workload: false, checks: false } }).result
    await until('the scheduler is paused', () => schedulerIs('paused'))
    close()
    await t.resolves(until('the fault is healed', () => schedulerIs('running')))
  })
}

t.test("an image's upload passes through a container's host process", async (t) => {
  const dataDir = t.testdir({ 'junk.tar': 'x'.repeat(3_000_000) })
  const agent = await serve({ routes: () => imageRoutes(dataDir) })
  const host = await serve({ routes: () => containerRoutes({ agent: agent.path }, 0) })
  const images = remoteImageStore(host.path)
  await t.rejects(images.import(join(dataDir, 'junk.tar')), { code: /^(?!NotRunning)/, message: /tar|archive/ })
  await t.rejects(images.import(join(dataDir, 'missing.tar')), { code: 'FileUnusable' })
  t.strictSame(await images.list(), [])
})

t.test('a stream is cut off when the socket closes', async (t) => {
  const { path, close } = await serve(cluster)
  const entries = stream(path, 'journal', { follow: true, tail: 1 })
  await entries.next()
  await close()
  t.type(await itemsOf(entries).catch((error) => error), CutOffError)
})

t.test('what the socket refuses', async (t) => {
  await t.rejects(call(own, 'stop'), /troupe down/)
  await t.rejects(post(own, '/troupe/v1/session.open?session=a'), { code: 'NoSuchSession' }, 'nothing would end this session')
  await t.rejects(call(own, 'constructor'), { code: 'NoSuchMethod' })
  t.equal(cluster.state, 'running')
  await t.rejects(call(container, 'tokens.create'), /in a container/)
  t.strictSame(await call(container, 'tokens.list'), [])
  t.has(await call(container, 'process.status'), { state: 'running', pid: 1 })
})

t.test('a joined node has its actors and its journal, and nothing else', async (t) => {
  const { state, actors, kill, journal } = cluster
  const { path } = await serve({ name: 'extra', state, actors, kill, journal })
  t.ok((await call(path, 'actors')).some(({ name }) => name === 'scheduler'))
  t.equal(await call(path, 'kill', { name: 'scheduler' }), true)
  t.equal((await itemsOf(stream(path, 'journal', { tail: 2 }))).length, 2)
  await t.rejects(call(path, 'tokens.list'), /"extra" is a joined node/)
  await t.rejects(itemsOf(stream(path, 'store.snapshot')), /"extra" is a joined node/)
})

t.test("the API server serves none of the socket's own methods", async (t) => {
  const names = [...Object.keys({ ...processMethods(cluster, 0), ...controlPlaneMethods(cluster) }), 'session.hold']
  for (const name of names)
    await t.rejects(cluster.client.raw(`/troupe/v1/${name}`, { method: 'POST', body: {} }), { message: /no such method/ }, name)
})
