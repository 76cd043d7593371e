/** Tests the generated workloads of the scenario `everything`, and the bugs that they have found. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createRandom } from '../../../src/base/random.js'
import { executeRun, type RunSpec } from '../../../src/cluster/sim/run.js'
import { template, User } from '../../../src/cluster/sim/scenarios/controllers/user.js'
import { CommitLog } from '../../../src/cluster/sim/scenarios/everything/commit-log.js'
import { drawWorkload } from '../../../src/cluster/sim/scenarios/everything/generated/draw.js'
import { schemaOf } from '../../../src/cluster/sim/scenarios/everything/generated/edits.js'
import { features } from '../../../src/cluster/sim/scenarios/everything/generated/pod-specs.js'
import { describeRequest } from '../../../src/cluster/sim/scenarios/everything/generated/request.js'
import { DesiredState, invariantsBesideGenerated } from '../../../src/cluster/sim/scenarios/everything/generated/run.js'
import { kindsOf, themeNames } from '../../../src/cluster/sim/scenarios/everything/generated/themes.js'
import { RequestClient } from '../../../src/cluster/sim/scenarios/everything/requests/client.js'
import { shapeOf } from '../../../src/cluster/sim/scenarios/everything/shape.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { checkRest } from '../../../src/faults/rest/check.js'
import { minimize } from '../../../src/finders/minimize.js'
import { applyStrategicMerge } from '../../../src/kubernetes/api/patch/strategic-merge.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { reasonOf } from '../../../src/kubernetes/client/status-error.js'
import { createStatusSync } from '../../../src/kubernetes/node/kubelet/status-sync.js'
import { checkScript, Script } from '../../faults/verdicts/invariants/script.js'
import { firstSeed } from '../../support/seeds.js'

setMaxListeners(0)
const timeout = 600_000
t.setTimeout(timeout)
const seeds = Array.from({ length: 10 }, (_, i) => String(i + 1))

/** Resolves with the message of the run, which is empty if it passed. */
async function withUser(work: (user: User) => Promise<void>, nodes = 1, mutants: string[] = []): Promise<string> {
  const { message } = await simulate({ seed: '1', turn: nextTurn, nodes, replicas: 1, prefills: true, mutants }, async (sim) => {
    await sim.settled()
    await work(new User(sim, Promise.resolve()))
  })
  return message
}

t.test('a workload is plain data that follows from the seed, and draws each kind of its theme', async (t) => {
  for (const theme of themeNames) {
    const requests = seeds.flatMap((seed) => drawWorkload(seed, [theme]))
    t.same(
      JSON.parse(JSON.stringify(requests)),
      seeds.flatMap((seed) => drawWorkload(seed, [theme])),
      theme,
    )
    t.same(new Set(requests.map(({ resource }) => resource.kind)), new Set(kindsOf([theme]).map(({ kind }) => kind)))
  }
})

t.test('most new objects of each kind are valid', { timeout }, async (t) => {
  const creates = themeNames
    .flatMap((theme) => seeds.flatMap((seed) => drawWorkload(seed, [theme])))
    .filter(({ verb }) => verb === 'create')
  const invalid: typeof creates = []
  const message = await withUser(async ({ sim }) => {
    for (const request of creates) {
      const { resource, name, body } = request
      const object = { ...body, metadata: { ...body.metadata, name } }
      await sim.client.create(resource, object, { namespace: resource.namespaced ? 'default' : '', dryRun: true }).catch((error) => {
        if (reasonOf(error) !== 'Forbidden') invalid.push(request)
      })
    }
  })
  t.equal(message, '')
  for (const resource of new Set(creates.map((request) => request.resource))) {
    const [all, refused] = [creates, invalid].map((list) => list.filter((request) => request.resource === resource))
    t.ok(refused.length < 0.3 * all.length, `${resource.kind}: ${refused.length} of ${all.length} are invalid`, {
      first: refused.slice(0, 3).map(describeRequest),
    })
  }
})

t.test('a failure is shrunk to a few requests, and the smaller run replays', { timeout }, async (t) => {
  const run = (spec: RunSpec) => executeRun(spec, { turn: nextTurn })
  const specOf = (seed: string): RunSpec => ({
    seed,
    scenario: 'everything',
    mutants: ['endpoints-unready'],
    plan: parsePlan({ name: 'none', duration: '1s' }),
  })
  const runServices = async (seed: string) => (shapeOf(seed).slice?.themes.includes('services') ? run(specOf(seed)) : { message: '' })
  const failed = await firstSeed('a failure', runServices, ({ message }) => message !== '', 500)
  const { spec, result } = await minimize(specOf(failed.seed), failed, run)
  const kept = result.requests.filter((number) => !spec.skip.includes(number))
  t.ok(failed.requests.length > 20 && kept.length <= 5, `${kept.length} of ${failed.requests.length} requests`)
  t.match(kept.map((number) => result.injected[number - 1]).join('\n'), /create Service gen-/)
  t.equal((await run(spec)).hash, result.hash)
})

t.test('a claim takes back a volume whose claimRef has been given another name', async (t) => {
  const common = { storageClassName: 'manual', accessModes: ['ReadWriteOnce'] }
  const size = { storage: '1Gi' }
  const message = await withUser(async (user) => {
    const expectBound = () =>
      user.expect(api.persistentVolumes, 'v', 'is bound', ({ spec, status }) => status?.phase === 'Bound' && spec?.claimRef?.name === 'c')
    await user.create(api.persistentVolumes, 'v', { spec: { ...common, capacity: size, hostPath: { path: '/data' } } })
    await user.create(api.persistentVolumeClaims, 'c', { spec: { ...common, resources: { requests: size } } })
    await expectBound()
    await user.sim.settled()
    await user.patch(api.persistentVolumes, 'v', { spec: { claimRef: { name: 'other' } } })
    await expectBound()
  })
  t.equal(message, '')
})

t.test('a claim stops waiting for its consumer when its class is deleted', async (t) => {
  const common = { storageClassName: 'late', accessModes: ['ReadWriteOnce'] }
  const size = { storage: '1Gi' }
  const message = await withUser(async (user) => {
    const { client } = user.sim
    await user.create(api.storageClasses, 'late', { provisioner: 'disks.example.com', volumeBindingMode: 'WaitForFirstConsumer' })
    await user.create(api.persistentVolumes, 'v', { spec: { ...common, capacity: size, hostPath: { path: '/data' } } })
    await user.sim.settled()
    const annotations = { 'volume.kubernetes.io/selected-node': 'node-1' }
    await user.create(api.persistentVolumeClaims, 'c', { spec: { ...common, resources: { requests: size } } }, { annotations })
    await user.sim.settled()
    await user.delete(api.storageClasses, 'late')
    await user.sim.settled()
    t.equal((await client.get(api.persistentVolumeClaims, 'c', { namespace: 'default' })).status?.phase, 'Bound')
  })
  t.equal(message, '')
})

t.test('a restarted kubelet leaves the status of an ended pod as it is', async (t) => {
  const message = await withUser(async (user) => {
    const { sim } = user
    const statuses = async () => (await sim.client.list(api.pods, { namespace: 'default' })).items.map(({ status }) => status)
    const blocked = { containers: [{ name: 'main', image: 'busybox:1', envFrom: [{ configMapRef: { name: 'missing' } }] }] }
    const requesting = (memory: string) => ({ name: 'main', resources: { requests: { memory } } })
    const ending = { restartPolicy: 'Never', containers: [{ ...requesting('1Gi'), image: 'busybox:1', command: ['true'] }] }
    await user.create(api.pods, 'ended', { spec: template('ended', ending).spec })
    await user.expect(api.pods, 'ended', 'has ended', ({ status }) => status?.phase === 'Succeeded')
    const lateChanges = {
      resize: { containers: [requesting('2Gi')] },
      ephemeralcontainers: { ephemeralContainers: [{ name: 'late', image: 'busybox:1' }] },
    }
    for (const [subresource, spec] of Object.entries(lateChanges))
      await sim.client.patch(api.pods, 'ended', 'strategic', { spec }, { namespace: 'default', subresource })
    for (const [name, more] of Object.entries({ ran: {}, blocked })) {
      await user.create(api.pods, name, { spec: template(name, more).spec }, { finalizers: ['example.com/hold'] })
      await user.expect(
        api.pods,
        name,
        'is on its node',
        ({ status }) => status?.containerStatuses?.[0]?.state?.running ?? (name === 'blocked' && status?.hostIP),
      )
      await user.delete(api.pods, name)
      await user.expect(api.pods, name, 'is stopped', ({ metadata }) => metadata.deletionGracePeriodSeconds === 0)
      await sim.client.patch(api.pods, name, 'json', [{ op: 'replace', path: '/spec/containers/0/image', value: 'busybox:2' }], {
        namespace: 'default',
      })
    }
    await sim.settled()
    const before = await statuses()
    await sim.supervisor.restart('kubelet-node-1')
    await sim.settled()
    t.same(await statuses(), before)
  })
  t.equal(message, '')
})

t.test('a restarted kubelet writes no status of a pod that is blocked, has failed early or was rejected', async (t) => {
  const main = { name: 'main', image: 'busybox:1', command: ['sleep', 'infinity'] }
  const needing = (name: string) => ({ containers: [{ ...main, envFrom: [{ configMapRef: { name } }] }] })
  const specs = {
    blocked: needing('missing'),
    replaced: needing('deleted'),
    initializing: { initContainers: [{ ...main, name: 'first' }], activeDeadlineSeconds: 2 },
    crashing: { initContainers: [{ ...main, name: 'first', command: ['true'], restartPolicy: 'Always' }], activeDeadlineSeconds: 5 },
    rejected: { nodeName: 'node-1', nodeSelector: { app: 'none' } },
  }
  const message = await withUser(async (user) => {
    const { client, context, supervisor } = user.sim
    const versions = async () => {
      await sleep(context.clock, 10_000)
      const { items } = await client.list(api.pods, { namespace: 'default' })
      return items.map(({ metadata, status }) => [metadata.name, metadata.resourceVersion, status])
    }
    await user.create(api.configMaps, 'deleted')
    for (const [name, spec] of Object.entries(specs)) await user.create(api.pods, name, { spec: template(name, spec).spec })
    await user.expect(api.pods, 'replaced', 'runs', ({ status }) => status?.phase === 'Running')
    await user.delete(api.configMaps, 'deleted')
    await sleep(context.clock, 5_000)
    await client.patch(
      api.pods,
      'replaced',
      'strategic',
      { spec: { containers: [{ ...main, image: 'busybox:2' }] } },
      { namespace: 'default' },
    )
    const before = await versions()
    await supervisor.restart('kubelet-node-1')
    for (const [i, after] of (await versions()).entries()) t.same(after, before[i], after[0])

    await user.create(api.configMaps, 'deleted')
    await user.expect(api.pods, 'replaced', 'runs again', ({ status }) => status?.containerStatuses?.[0]?.ready)
    t.equal((await client.get(api.pods, 'replaced', { namespace: 'default' })).status?.containerStatuses?.[0]?.restartCount, 1)
  })
  t.equal(message, '')
})

t.test('a restarted kubelet keeps the admitted resize of a container that has exited', async (t) => {
  const message = await withUser(async (user) => {
    const { sim } = user
    const requesting = (memory: string) => ({ name: 'done', resources: { requests: { memory } } })
    const containers = [{ ...requesting('1Gi'), image: 'busybox:1', command: ['true'] }, ...template('a').spec.containers]
    await user.create(api.pods, 'a', { spec: template('a', { restartPolicy: 'Never', containers }).spec })
    await sim.settled()
    await sim.client.patch(
      api.pods,
      'a',
      'strategic',
      { spec: { containers: [requesting('2Gi')] } },
      { namespace: 'default', subresource: 'resize' },
    )
    await sim.settled()
    const before = await sim.client.get(api.pods, 'a', { namespace: 'default' })
    await sim.supervisor.restart('kubelet-node-1')
    await sim.settled()
    t.same(before.status?.containerStatuses?.[0]?.allocatedResources, { memory: '2Gi' })
    t.same(await sim.client.get(api.pods, 'a', { namespace: 'default' }), before)
  })
  t.equal(message, '')
})

t.test('a container that the kubelet restarts after a clean exit is reported as running again under OnFailure', async (t) => {
  const message = await withUser(async (user) => {
    const { sim } = user
    const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }]
    const requesting = (memory: string) => ({
      containers: [{ ...template('a').spec.containers[0], resizePolicy, resources: { requests: { memory } } }],
    })
    await user.create(api.pods, 'a', { spec: template('a', { restartPolicy: 'OnFailure', ...requesting('1Gi') }).spec })
    await sim.settled()
    await sim.client.patch(api.pods, 'a', 'strategic', { spec: requesting('2Gi') }, { namespace: 'default', subresource: 'resize' })
    await sim.settled()
    const { status } = await sim.client.get(api.pods, 'a', { namespace: 'default' })
    t.match(status?.containerStatuses, [{ ready: true, restartCount: 1, lastState: { terminated: { exitCode: 0 } } }])
  })
  t.equal(message, '')
})

t.test('a budget reports the same pod without a scale after a restart', async (t) => {
  const message = await withUser(async (user) => {
    const { sim } = user
    await user.create(api.podDisruptionBudgets, 'a', { spec: { selector: { matchLabels: { app: 'a' } }, maxUnavailable: 1 } })
    for (const name of ['z', 'a']) {
      const ownerReferences = [{ apiVersion: 'example.com/v1', kind: name.toUpperCase(), name, uid: name, controller: true }]
      await user.create(api.pods, name, { spec: template('a').spec }, { labels: { app: 'a' }, ownerReferences })
      await sim.settled()
    }
    const statusOf = async () => (await sim.client.get(api.podDisruptionBudgets, 'a', { namespace: 'default' })).status
    const before = await statusOf()
    await sim.supervisor.restart('disruption-controller')
    await sim.settled()
    t.equal(before?.conditions?.[0]?.reason, 'SyncFailed')
    t.same(await statusOf(), before)
  })
  t.equal(message, '')
})

t.test('a status write removes what an earlier one may have stored before its response was lost', async (t) => {
  const message = await withUser(async (user) => {
    const { client, context } = user.sim
    await user.create(api.pods, 'a', { spec: template('a', { schedulerName: 'none' }).spec })
    const pod = await client.get(api.pods, 'a', { namespace: 'default' })
    let writes = 0
    async function patch(...parameters: Parameters<typeof client.patch>) {
      const updated = await client.patch(...parameters)
      if (++writes === 1) throw new Error('the response was lost')
      return updated
    }
    const sync = createStatusSync({ context, client: { patch }, config: {} }, () => pod, context.signal)
    const resizing = { type: 'PodResizeInProgress', status: 'True' }
    sync.push({ phase: 'Running', conditions: [{ type: 'Ready', status: 'False', reason: 'ContainersNotReady' }, resizing] })
    sync.push({ phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] })
    await sync.flushed()
    const { status } = await client.get(api.pods, 'a', { namespace: 'default' })
    t.same(
      status?.conditions?.map(({ type, reason }) => [type, reason]),
      [['Ready', undefined]],
    )
  })
  t.equal(message, '')
})

t.test('a restarted kubelet still defers a resize that does not fit beside a later pod', async (t) => {
  const message = await withUser(async (user) => {
    const { sim } = user
    const requesting = (memory: string) => ({ containers: [{ ...template('a').spec.containers[0], resources: { requests: { memory } } }] })
    for (const name of ['a', 'b']) await user.create(api.pods, name, { spec: template(name, requesting('3Gi')).spec })
    await sim.settled()
    await sim.client.patch(api.pods, 'a', 'strategic', { spec: requesting('31Gi') }, { namespace: 'default', subresource: 'resize' })
    await sim.settled()
    const before = await sim.client.get(api.pods, 'a', { namespace: 'default' })
    await sim.supervisor.restart('kubelet-node-1')
    await sleep(sim.context.clock, 3_000)
    t.equal(before.status?.conditions?.find(({ type }) => type === 'PodResizePending')?.reason, 'Deferred')
    t.same(await sim.client.get(api.pods, 'a', { namespace: 'default' }), before)
  })
  t.equal(message, '')
})

t.test('an unschedulable pod is retried when a change lets it preempt or spread', async (t) => {
  const hostname = 'kubernetes.io/hostname'
  const container = template('a').spec.containers[0]
  const isBoundSoon = async ({ sim }: User, change: () => Promise<void>): Promise<boolean[]> => {
    const isBound = async (): Promise<boolean> => {
      await sleep(sim.context.clock, 15_000)
      return (await sim.client.get(api.pods, 'waiting', { namespace: 'default' })).spec?.nodeName !== undefined
    }
    const before = await isBound()
    await change()
    return [before, await isBound()]
  }
  const preempting = await withUser(async (user) => {
    const [port, cpu] = [{ ports: [{ containerPort: 80, hostPort: 80 }] }, { resources: { requests: { cpu: '5' } } }]
    const create = (name: string, more: object, priorityClassName?: string) =>
      user.create(api.pods, name, { spec: template(name, { priorityClassName, containers: [{ ...container, ...more }] }).spec })
    await create('victim', port)
    await create('large', cpu, 'system-cluster-critical')
    await user.sim.settled()
    await create('waiting', { ...port, ...cpu }, 'system-cluster-critical')
    t.same(await isBoundSoon(user, () => user.delete(api.pods, 'large')), [false, true], 'what blocked its preemption is gone')
  })
  const spreading = (what: string, change: (user: User) => Promise<void>) =>
    withUser(async (user) => {
      const metadata = { labels: { app: 'a' }, finalizers: ['example.com/hold'] }
      await user.patch(api.nodes, 'node-2', { spec: { unschedulable: true } })
      const stuck = { lifecycle: { preStop: { sleep: { seconds: 100 } } } }
      await user.create(
        api.pods,
        'first',
        { spec: { terminationGracePeriodSeconds: 100, containers: [{ ...container, ...stuck }] } },
        metadata,
      )
      await user.sim.settled()
      const constraint = {
        maxSkew: 1,
        topologyKey: hostname,
        whenUnsatisfiable: 'DoNotSchedule',
        labelSelector: { matchLabels: metadata.labels },
      }
      const nodeSelectorTerms = [{ matchExpressions: [{ key: 'retired', operator: 'DoesNotExist' }] }]
      const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } }
      await user.create(api.pods, 'waiting', { spec: template('a', { affinity, topologySpreadConstraints: [constraint] }).spec }, metadata)
      t.same(await isBoundSoon(user, () => change(user)), [false, true], what)
    }, 2)
  const terminating = await spreading('a counted pod terminates', (user) => user.delete(api.pods, 'first'))
  const retired = await spreading('the empty node no longer counts', (user) =>
    user.patch(api.nodes, 'node-2', { metadata: { labels: { retired: 'yes' } } }),
  )
  t.same([preempting, terminating, retired], ['', '', ''])
})

t.test('a killed kubelet restarts no container', async (t) => {
  const message = await withUser(async (user) => {
    const { client, context, supervisor } = user.sim
    await user.create(api.pods, 'p', { spec: template('p').spec }, { annotations: { 'troupe.dev/run-seconds': '5' } })
    await user.expect(api.pods, 'p', 'runs', ({ status }) => status?.phase === 'Running')
    await supervisor.kill('kubelet-node-1', 'test')
    await supervisor.stop('kubelet-node-1')
    await sleep(context.clock, 15_000)
    await supervisor.restart('kubelet-node-1')
    await sleep(context.clock, 3_000)
    t.equal((await client.get(api.pods, 'p', { namespace: 'default' })).status?.containerStatuses?.[0]?.restartCount, 1)
  })
  t.equal(message, '')
})

t.test('a start that a killed kubelet had begun does not outlast the sandbox', async (t) => {
  const message = await withUser(async (user) => {
    const { client, context, supervisor } = user.sim
    const metadata = { finalizers: ['example.com/hold'], annotations: { 'troupe.dev/start-seconds': '5' } }
    await user.create(api.pods, 'p', { spec: template('p').spec }, metadata)
    await sleep(context.clock, 1_000)
    await user.delete(api.pods, 'p')
    await supervisor.kill('kubelet-node-1', 'test')
    await sleep(context.clock, 10_000)
    const before = await client.get(api.pods, 'p', { namespace: 'default' })
    await supervisor.restart('kubelet-node-1')
    await sleep(context.clock, 3_000)
    t.same(await client.get(api.pods, 'p', { namespace: 'default' }), before)
  })
  t.equal(message, '')
})

t.test('a terminating StatefulSet gets no new revision', async (t) => {
  const message = await withUser(async (user) => {
    const spec = { replicas: 0, selector: { matchLabels: { app: 's' } }, template: template('s') }
    await user.create(api.statefulSets, 's', { spec }, { finalizers: ['example.com/hold'] })
    await user.sim.settled()
    await user.delete(api.statefulSets, 's')
    await user.patch(api.statefulSets, 's', { spec: { template: { metadata: { labels: { tier: 'front' } } } } })
    await user.expect(api.statefulSets, 's', 'is observed', ({ metadata, status }) => status?.observedGeneration === metadata.generation)
    t.equal((await user.sim.client.list(api.controllerRevisions, { namespace: 'default' })).items.length, 1)
  })
  t.equal(message, '')
})

t.test('a generated object may be written more often than another, but not without end', async (t) => {
  const violationsOf = (namespace: string, writes: number): string => {
    const script = new Script()
    for (let count = 0; count < writes; count++) script.put('v1', 'ConfigMap', { namespace, name: 'a' }, { data: { count } })
    return checkScript(script, invariantsBesideGenerated).join()
  }
  t.equal(violationsOf('gen-a', 200), '')
  t.match(violationsOf('default', 200), /NoHotLoop/)
  t.match(violationsOf('gen-a', 500), /NoHotLoop/)
})

t.test('no workload has a sidecar that exits, whichever edits are merged', async (t) => {
  const schema = schemaOf(api.pods)
  const random = createRandom('sidecars')
  const edits = features.flatMap((edit) => seeds.map(() => ({ spec: edit(random) }))).filter(({ spec }) => spec.initContainers)
  const merged = edits.flatMap((first) => edits.map((second) => applyStrategicMerge(first, second, schema).spec.initContainers)).flat()
  const sidecars = merged.filter(({ restartPolicy }) => restartPolicy === 'Always')
  t.same(new Set(sidecars.map(({ command }) => command.join(' '))), new Set(['sleep infinity']))
})

t.test('a pod becomes available although its controller is in a long back-off', async (t) => {
  const message = await withUser(async (user) => {
    const { client, context } = user.sim
    const kinds = { replicas: api.replicaSets, members: api.statefulSets }
    for (const [name, resource] of Object.entries(kinds)) {
      await user.create(api.namespaces, name)
      await user.create(api.resourceQuotas, `${name}/one`, { spec: { hard: { pods: '1' } } })
      await user.sim.settled()
      const policy = resource === api.statefulSets && { podManagementPolicy: 'Parallel' }
      const spec = { replicas: 2, minReadySeconds: 100, selector: { matchLabels: { app: name } }, template: template(name), ...policy }
      await user.create(resource, `${name}/a`, { spec })
      // Each failure doubles the back-off.
      for (let i = 0; i < 20; i++) {
        await user.patch(resource, `${name}/a`, { metadata: { annotations: { touched: String(i) } } })
        await sleep(context.clock, 200)
      }
    }
    await sleep(context.clock, 105_000)
    for (const [namespace, resource] of Object.entries(kinds))
      t.match((await client.get(resource, 'a', { namespace })).status, { replicas: 1, availableReplicas: 1 }, resource.kind)
  })
  t.equal(message, '')
})

t.test('a Job whose pods are refused meets its deadline, and is retried at least once a minute', async (t) => {
  const message = await withUser(async (user) => {
    const { client, context } = user.sim
    const statusOf = async (name: string) => (await client.get(api.jobs, name, { namespace: 'default' })).status
    await user.create(api.resourceQuotas, 'none', { spec: { hard: { pods: '0' } } })
    await user.sim.settled()
    for (const [name, activeDeadlineSeconds] of Object.entries({ brief: 100, patient: undefined }))
      await user.create(api.jobs, name, { spec: { activeDeadlineSeconds, template: template(name, { restartPolicy: 'Never' }) } })
    await sleep(context.clock, 102_000)
    t.match((await statusOf('brief')).conditions, [{ reason: 'DeadlineExceeded' }])
    // Each failure doubles the back-off.
    for (let i = 0; i < 5; i++) {
      await user.patch(api.jobs, 'patient', { metadata: { annotations: { touched: String(i) } } })
      await user.sim.settled()
    }
    const { timers } = await user.sim.settled()
    await sleep(context.clock, timers.find(({ what }) => what === 'retrying default/patient').inMs + 1_000)
    await user.delete(api.resourceQuotas, 'none')
    await sleep(context.clock, 61_000)
    t.equal((await statusOf('patient')).active, 1)
  })
  t.equal(message, '')
})

t.test('the check at rest excuses only a new reason for a disruption that a terminating pod had [filter: disruption-reason]', async (t) => {
  const message = await withUser(async (user) => {
    const { context, supervisor } = user.sim
    const { clock, signal } = context
    const log = new CommitLog(user.sim)
    await user.create(api.pods, 'held', { spec: template('held').spec }, { finalizers: ['example.com/hold'] })
    await user.sim.settled()
    await user.patch(api.nodes, 'node-1', { spec: { taints: [{ key: 'x', effect: 'NoExecute' }] } })
    const checkAfter = async (condition: object) => {
      await user.sim.settled()
      const patch = { status: { conditions: [{ type: 'DisruptionTarget', ...condition }] } }
      await user.sim.client.patch(api.pods, 'held', 'strategic', patch, { namespace: 'default', subresource: 'status' })
      const writes = async (after: number) => log.changesOf('Pod', after)
      const options = { roles: ['controller'], patienceMs: 10_000, timersMs: 90_000, restartMs: 500, signal }
      return checkRest({ context, clock, supervisor, writes }, options)
    }
    const excused = await checkAfter({ reason: 'EvictionByEvictionAPI' })
    t.same([excused.violations, excused.hidden.counts().map(({ filter }) => filter)], [[], ['disruption-reason']])
    t.match((await checkAfter({ status: 'False', reason: 'Other' })).violations, [{ message: /DisruptionTarget\]\.status/ }])
  })
  t.equal(message, '')
})

t.test('the check at rest excuses only a new message of an unschedulable pod [filter: scheduling-message]', async (t) => {
  const message = await withUser(async (user) => {
    const { context, supervisor } = user.sim
    const { clock, signal } = context
    const containers = [{ name: 'main', image: 'busybox:1', resources: { requests: { cpu: '100' } } }]
    await user.create(api.pods, 'huge', { spec: { containers } })
    await user.sim.settled()
    await user.patch(api.nodes, 'node-1', { spec: { unschedulable: true } })
    await user.patch(api.pods, 'huge', { spec: { activeDeadlineSeconds: 600 } })
    await user.sim.settled()
    const previous = await user.sim.client.get(api.pods, 'huge', { namespace: 'default' })
    const checkWith = (edit: (pod: typeof previous) => object) => {
      const writes = async () => [
        { type: 'MODIFIED', previous, object: edit(await user.sim.client.get(api.pods, 'huge', { namespace: 'default' })) },
      ]
      return checkRest(
        { context, clock, supervisor, writes },
        { roles: ['scheduler'], patienceMs: 10_000, timersMs: 90_000, restartMs: 500, signal },
      )
    }
    const excused = await checkWith((pod) => pod)
    t.same([excused.violations, excused.hidden.counts().map(({ filter }) => filter)], [[], ['scheduling-message']])
    const withReason = (condition: object) => ({ ...condition, reason: 'SchedulerError' })
    const failed = await checkWith((pod) => ({ ...pod, status: { ...pod.status, conditions: pod.status.conditions.map(withReason) } }))
    t.match(failed.violations, [{ message: /PodScheduled\]\.observedGeneration/ }])
    const bound = await checkWith((pod) => ({ ...pod, spec: { ...pod.spec, nodeName: 'node-1' } }))
    t.match(bound.violations, [{ message: /spec\.nodeName/ }])
  })
  t.equal(message, '')
})

t.test('the desired state waits for the back-off of a refused create, but not for a late status', async (t) => {
  const afterBackOff = (change: (user: User, log: CommitLog) => unknown, hasRecovered = true) =>
    withUser(async (user) => {
      const { sim } = user
      const log = new CommitLog(sim)
      await user.create(api.namespaces, 'gen-a')
      await user.create(api.resourceQuotas, 'gen-a/none', { spec: { hard: { pods: '0' } } })
      await sim.settled()
      const containers = [{ name: 'main', image: 'busybox:1', command: ['sleep', 'infinity'] }]
      const spec = { selector: { matchLabels: { app: 'a' } }, template: template('a', { containers }) }
      await user.create(api.replicaSets, 'gen-a/a', { spec })
      // Each failure doubles the back-off.
      for (let i = 0; (await sim.settled()).timers.every(({ what, inMs }) => what !== 'retrying gen-a/a' || inMs < 130_000); i++)
        await user.patch(api.replicaSets, 'gen-a/a', { metadata: { annotations: { touched: String(i) } } })
      const desired = new DesiredState({ sim, log }, { durationMs: 0, steps: [] })
      if (hasRecovered) await desired.untilMet()
      await change(user, log)
      await desired.untilMet()
    })
  t.equal(await afterBackOff((user) => user.delete(api.resourceQuotas, 'gen-a/none')), '')
  function delayStatus({ sim }: User, log: CommitLog): void {
    const last = log.changesOf('ReplicaSet', 0).at(-1)
    log.objects.push({ ...last, object: { ...last.object, status: { ...last.object.status, readyReplicas: 1 } } })
    sim.context.clock.after(150_000, () => log.objects.push(last))
  }
  t.match(await afterBackOff(delayStatus), /ReplicaSet gen-a\/a: readyReplicas is 1/)
  t.equal(await afterBackOff(delayStatus, false), '', 'a fault may have failed the write')
})

t.test("the desired state waits for a Job's back-off, but not for a controller that is slower", async (t) => {
  const afterFailures = (rate: number) =>
    withUser(async (user) => {
      const { sim } = user
      const desired = new DesiredState({ sim, log: new CommitLog(sim) }, { durationMs: 0, steps: [] })
      await user.create(api.namespaces, 'gen-a')
      await sim.settled()
      const containers = [{ name: 'main', image: 'busybox:1', command: ['sh', '-c', 'exit 1'] }]
      await user.create(api.jobs, 'gen-a/a', { spec: { backoffLimit: 6, template: template('a', { containers, restartPolicy: 'Never' }) } })
      await sim.settled()
      const drift = { type: 'clock-drift', actors: ['job-controller'], pick: 'all', rate } as const
      await inject(sim.faultTarget, drift, { id: 'drift', random: sim.context.random })
      await desired.untilMet()
    })
  t.equal(await afterFailures(1.01), '')
  for (const rate of [0.1, 0.5]) t.match(await afterFailures(rate), /Job gen-a\/a: the number of active pods is 0/)
})

t.test('a relabelled pod excuses a stale budget only until the next rest', async (t) => {
  async function relabelAndRemove(user: User): Promise<void> {
    const { sim } = user
    const desired = new DesiredState({ sim, log: new CommitLog(sim) }, { durationMs: 0, steps: [] })
    await user.create(api.namespaces, 'gen-a')
    await user.create(api.podDisruptionBudgets, 'gen-a/a', { spec: { minAvailable: 1, selector: { matchLabels: { app: 'a' } } } })
    const spec = template('a', { schedulerName: 'none' }).spec
    for (const name of ['relabelled', 'removed']) await user.create(api.pods, `gen-a/${name}`, { spec }, { labels: { app: 'a' } })
    await sim.settled()
    await user.patch(api.pods, 'gen-a/relabelled', { metadata: { labels: { app: 'b' } } })
    await desired.untilMet()
    await sim.settled()
    await user.delete(api.pods, 'gen-a/removed')
    await desired.untilMet()
  }
  t.equal(await withUser(relabelAndRemove, 2), '')
  t.match(await withUser(relabelAndRemove, 2, ['budget-ignores-deletion']), /gen-a\/a: expectedPods is 1, but should be 0/)
})

t.test('a read that a write has overtaken may return the new object, but not one that was deleted before', async (t) => {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'n', name: 'b', uid: 'u', resourceVersion: '2' } }
  const read = (name: string, overlaps: boolean) => ({
    pauseMs: 0,
    turn: 0,
    overlaps,
    action: { verb: 'get', subject: 'ConfigMap', version: 'v1', name, fields: {} },
  })
  const notFound = { code: 404, reason: 'NotFound', details: { name: 'a', kind: 'configmaps' } }
  const readDuring = (states: readonly object[][]) =>
    withUser((user) => {
      async function request({ path }: { path: string }) {
        await sleep(user.sim.context.clock, 10)
        const [status, body] = path.includes('/configmaps/b') ? [200, object] : [404, notFound]
        return { status, headers: { 'content-type': 'application/json' }, body: new TextEncoder().encode(JSON.stringify(body)) }
      }
      const observe = async () => ({ state: states[0], statesSince: async () => states })
      const stage = { user, servers: [{ name: 'server', transport: { request } }], observe }
      const steps = [read('b', true), read('a', false)]
      return new RequestClient(stage, { namespace: 'n' }, steps).run(steps)
    })
  t.equal(await readDuring([[], [object]]), '')
  t.match(await readDuring([[]]), /had to refuse it with 404/)
})
