/**
 * Runs controllers as actors in the simulator, with requests as messages. The API server and the controllers are killed mid-work, and the
 * cluster must still converge, identically for the same seed.
 */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createRandom } from '../../../src/base/random.js'
import { type ActorBinding, createSimHost } from '../../../src/cluster/sim/host.js'
import { createWire } from '../../../src/cluster/sim/link.js'
import { createTimeline, type Timeline } from '../../../src/cluster/sim/timeline.js'
import type { Behaviour } from '../../../src/kernel/behaviour.js'
import type { StartSpec } from '../../../src/kernel/host.js'
import { createSupervisor } from '../../../src/kernel/supervision/supervisor.js'
import type { ApiServerProtocol } from '../../../src/kubernetes/apiserver/protocol.js'
import { controllerActor } from '../../../src/kubernetes/controllers/actor.js'
import { type ControllerName, controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import { loadController } from '../../../src/kubernetes/controllers/loader.js'
import { ApiFixture } from '../../support/api-fixture.js'
import { simulateNodes } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

/** The API as an actor. Its data survives a restart, as the store's would. */
const apiActor: Behaviour<ApiServerProtocol, unknown, ApiFixture> = {
  role: 'apiserver',
  init: (_context, _config, api) => ({
    calls: { request: (request) => api.transport.request(request) },
    casts: { leave() {} },
    streams: {
      async open(request, stream, { signal }) {
        const { status, headers, chunks } = await api.transport.open(request, { signal })
        await stream.send({ head: { status, headers } })
        for await (const bytes of chunks) await stream.send({ bytes })
      },
    },
  }),
}

const names: readonly ControllerName[] = ['deployment-controller', 'replicaset-controller', 'garbage-collector-controller']

function createTree(timeline: Timeline, api: ApiFixture) {
  const host = createSimHost({
    timeline,
    wire: createWire(timeline),
    bind: ({ role }: StartSpec) =>
      (role === 'apiserver' ? { behaviour: apiActor, ports: api } : { behaviour: controllerActor, ports: {} }) as unknown as ActorBinding,
  })
  const child = (role: string, name: string, config: unknown) => ({
    type: 'worker' as const,
    start: { role, name, entry: role, config },
    restart: 'permanent' as const,
    shutdownMs: 1000,
    startMs: 5000,
  })
  return createSupervisor(
    {
      type: 'supervisor',
      name: 'root',
      strategy: 'one-for-one',
      intensity: 100,
      periodMs: 5000,
      backoff: { minMs: 0, maxMs: 200, jitter: 0.2, resetAfterMs: 1000 },
      order: 'parallel',
      children: [child('apiserver', 'apiserver', {}), ...names.map((name) => child('controller', name, { controller: name }))],
    },
    { host, clock: timeline.clock, random: createRandom('supervisor') },
  )
}

const deployment = (image: string): Loose => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    replicas: 4,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'c', image }] } },
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
    progressDeadlineSeconds: 600,
  },
})

async function run(seed: string, kills: number): Promise<{ converged: boolean; excess: number; hash: string; replicaCounts: string }> {
  const timeline = createTimeline({ seed, turn: nextTurn })
  const api = new ApiFixture(timeline.clock, timeline.random.fork('api'))
  simulateNodes({ api, clock: timeline.clock, random: timeline.random }, { startMs: 30, stopMs: 30, nodes: 1 })
  // A ReplicaSet may be slow to shrink, so compare its pods with the largest size that it ever had.
  const sizes = new Map<string, number>()
  let excess = 0
  api.onChange(({ collection, object }) => {
    const { uid = '' } = object.metadata
    if (collection === 'replicasets.apps') sizes.set(uid, Math.max(sizes.get(uid) ?? 0, (object as Loose).spec.replicas))
    const live = api.all('pods').filter(({ metadata }: Loose) => !metadata.deletionTimestamp)
    for (const [owner, size] of sizes)
      excess = Math.max(excess, live.filter(({ metadata }: Loose) => metadata.ownerReferences?.[0]?.uid === owner).length - size)
  })
  const supervisor = createTree(timeline, api)
  const killRandom = timeline.random.fork('kills')
  const complete = (image: string) => () => {
    const pods = api.all('pods')
    return pods.length === 4 && pods.every(({ spec, status }: Loose) => spec.containers[0].image === image && status.phase === 'Running')
  }
  void supervisor.start()
  await api.put('deployments.apps', deployment('v1'))
  let converged = await timeline.run(complete('v1'), { virtualMs: 60_000 })
  const current = api.get('deployments.apps', 'default/web')
  await api.put('deployments.apps', { ...current, spec: deployment('v2').spec })
  for (let i = 0; i < kills; i++) {
    await timeline.run(() => false, { virtualMs: killRandom.below(60) })
    supervisor.incarnation(killRandom.pick(['apiserver', ...names]))?.kill('killed', 'test')
  }
  converged &&= await timeline.run(complete('v2'), { virtualMs: 300_000 })
  await api.put('pods', {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'stray',
      namespace: 'default',
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'nobody', uid: 'x' }],
    },
    spec: { containers: [{ name: 'c', image: 'v2' }], nodeName: 'n1' },
  })
  converged &&= await timeline.run(() => !api.get('pods', 'default/stray'), { virtualMs: 60_000 })
  const hash = timeline.hash()
  const replicaCounts = api
    .all('replicasets.apps')
    .map(({ spec }: Loose) => spec.replicas)
    .sort()
    .join()
  const stopping = supervisor.stop()
  let stopped = false
  stopping.then(() => {
    stopped = true
  })
  await timeline.run(() => stopped, { virtualMs: 20_000 })
  api.stop()
  return { converged, excess, hash, replicaCounts }
}

t.test('a rollout survives kills of the API server and the controllers', async (t) => {
  for (const name of controllerNames) await loadController(name)
  for (let seed = 0; seed < 6; seed++) {
    const { converged, excess, replicaCounts } = await run(`kills ${seed}`, 8)
    t.ok(converged, `seed ${seed}: the rollout completed`)
    t.equal(excess, 0, `seed ${seed}: no ReplicaSet ever had too many pods`)
    t.equal(replicaCounts, '0,4', `seed ${seed}: the new ReplicaSet has all replicas and the old one none`)
  }
})

t.test('the seed determines the whole run', async (t) => {
  const [a, b, c] = [await run('same', 3), await run('same', 3), await run('other', 3)]
  t.equal(a.hash, b.hash)
  t.not(a.hash, c.hash)
})
