/** Tests that a cluster reports the degraded state and recovers from it, and that faults also work on actors in child processes. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { call } from '../../../src/cli/local-clusters/socket/call.js'
import { serveCommands } from '../../../src/cli/local-clusters/socket/server.js'
import { isUp } from '../../../src/cluster/threads/handle/actor-info.js'
import type { ClusterEvent } from '../../../src/library/index.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(280_000)

const configMaps = '/api/v1/namespaces/default/configmaps'

t.test('a cluster reports that it is degraded after an actor fails too often, and recovers', async (t) => {
  const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim' })
  const directory = await mkdtemp(join(tmpdir(), 'troupe-degraded-'))
  t.teardown(() => rm(directory, { recursive: true, force: true }))
  const socket = join(directory, 'socket')
  const commands = await serveCommands(socket, cluster, Date.now(), () => {})
  t.teardown(() => commands.close())
  // What `troupe status --json` prints.
  const status = () => call(socket, 'process.status')
  t.match(await status(), { state: 'running' })

  const events: ClusterEvent[] = []
  let wearing = true
  const watching = (async () => {
    for await (const event of cluster.events) {
      events.push(event)
      // Kill every controller as it starts, until the supervisor marks one as degraded.
      if (event.type === 'degraded') wearing = false
      else if (wearing && event.type === 'starting' && event.name.endsWith('-controller')) cluster.kill(event.name).catch(() => {})
      if (event.type === 'recovered') return event.name
    }
    return undefined
  })()
  const controllers = (await cluster.actors()).filter(({ role }) => role === 'controller').map(({ name }) => name)
  await Promise.all(controllers.map((name) => cluster.kill(name)))
  const victim = await until('somebody is degraded', () => events.find(({ type }) => type === 'degraded')?.name)
  t.equal(cluster.state, 'degraded')
  t.match(await status(), { state: 'degraded' })
  const shown = (await cluster.actors()).find(({ name }) => name === victim)
  t.ok(shown?.degraded && shown.degraded.reason !== '', "the actor's status shows why it is degraded")
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  t.match(await api.request('POST', configMaps, { metadata: { name: 'meanwhile' } }), { status: 201 }, 'the other actors keep working')

  await cluster.restart(victim)
  t.equal(await watching, victim, 'the actor recovers')
  await until('the cluster is whole', () => cluster.state === 'running')
  t.match(await status(), { state: 'running' })
  await until('all run', async () => (await cluster.actors()).every(({ state }) => isUp(state)))
})

t.test('actors in child processes support the same faults as actors on threads', async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', processes: ['store-3', 'job-controller'] })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  const actor = async (name: string) => (await cluster.actors()).find((one) => one.name === name)
  let written = 0
  const write = async () => (await api.request('POST', configMaps, { metadata: { name: `written-${++written}` } })).status === 201
  t.ok(await until('a write', write))

  for (const [fault, why] of [
    [{ type: 'kill' }, /^killed/],
    [{ type: 'hang' }, /^hung/],
    [{ type: 'out-of-memory' }, /^(out-of-memory|crashed|killed)/],
  ] as const) {
    const before = (await actor('job-controller'))?.incarnation ?? 0
    await cluster.chaos.inject({ ...fault, actors: 'job-controller' })
    const after = await until(`it is back after ${fault.type}`, async () => {
      const now = await actor('job-controller')
      return isUp(now?.state) && now.incarnation > before && now
    })
    t.match(after.lastExit ?? '', why, fault.type)
  }
  const lasting: readonly ({ readonly type: string } & Record<string, unknown>)[] = [
    { type: 'pause', actors: 'store-3' },
    { type: 'slow', actors: 'store-3', perMessageMs: 5 },
    { type: 'delay', from: 'store-3', to: 'store-replica', delayMs: 20 },
    { type: 'drop', from: 'store-3', to: 'store-replica', probability: 0.5 },
    { type: 'partition', a: 'store-3', b: ['store-1', 'store-2'] },
    { type: 'disk-slow', actors: 'store-3', delayMs: 5 },
    { type: 'clock-skew', actors: 'store-3', offsetMs: '1h' },
  ]
  for (const fault of lasting) {
    await until(`writes are acknowledged under it, and it acts: ${JSON.stringify(fault)}`, async () => {
      const { id } = await cluster.chaos.inject(fault)
      await until('a write is acknowledged meanwhile', write)
      await write()
      const hits = await cluster.chaos.heal(id)
      // A paused actor counts no hits.
      return hits > 0 || fault.type === 'pause'
    })
  }
  const { body } = await api.request('GET', configMaps)
  t.ok((body.items as unknown[]).length > lasting.length, 'the writes are stored')
  const before = (await actor('store-3'))?.incarnation ?? 0
  await cluster.kill('store-3')
  await until('it runs again', async () => {
    const now = await actor('store-3')
    return isUp(now?.state) && now.incarnation > before
  })
  t.equal(cluster.state, 'running')
})
