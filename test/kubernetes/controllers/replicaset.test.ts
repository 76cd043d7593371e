/** Tests the ReplicaSet controller's pure functions, and the controller against an API that delays events and loses responses. */
import t from 'tap'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import type { ReplicaSet } from '../../../src/kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { blindTrust } from '../../../src/kubernetes/client/consistency.js'
import { planReplicas, rankForDeletion, replicaSetStatus } from '../../../src/kubernetes/controllers/framework/replicas.js'
import { replicaSetController } from '../../../src/kubernetes/controllers/replicaset/controller.js'
import { type ControllerHarness, createControllerHarness, simulateNodes, writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

const now = 1_767_225_600_000
const replicaSet = (replicas: number, more: Loose = {}): ReplicaSet => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name: 'web', namespace: 'default', ...more.metadata },
  spec: {
    replicas,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'c', image: 'i' }] } },
    ...more.spec,
  },
})
let uids = 0
const pod = (name: string, { phase = 'Running', node = 'n1', ready = true, ageS = 1000, readyS = 500, ...more }: Loose = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name,
    namespace: 'default',
    uid: `u${uids++}`,
    labels: { app: 'web' },
    creationTimestamp: formatTime(now - ageS * 1000),
    ...more.metadata,
  },
  spec: { containers: [{ name: 'c', image: 'i' }], ...(node ? { nodeName: node } : {}) },
  status: {
    phase,
    conditions: ready ? [{ type: 'Ready', status: 'True', lastTransitionTime: formatTime(now - readyS * 1000) }] : [],
    ...more.status,
  },
})

t.test('the least valuable pod is deleted first', (t) => {
  const cost = (value: string) => ({ metadata: { annotations: { 'controller.kubernetes.io/pod-deletion-cost': value } } })
  const restarts = (count: number) => ({
    status: { containerStatuses: [{ name: 'c', restartCount: count, ready: true, image: '', imageID: '' }] },
  })
  const table: [string, Pod, Pod][] = [
    ['unassigned before assigned', pod('a', { node: '', ready: false }), pod('b', { ready: false })],
    ['pending before unknown', pod('a', { phase: 'Pending', ready: false }), pod('b', { phase: 'Unknown', ready: false })],
    ['unknown before running', pod('a', { phase: 'Unknown', ready: false }), pod('b', { ready: false })],
    ['not ready before ready', pod('a', { ready: false }), pod('b')],
    ['lower deletion cost first', pod('a', cost('-5')), pod('b', cost('3'))],
    ['a cost that is no number counts as 0', pod('a', cost('+9')), pod('b', cost('1'))],
    ['just ready before long ready', pod('a', { readyS: 1 }), pod('b', { readyS: 900 })],
    ['many restarts before few', pod('a', restarts(4)), pod('b', restarts(1))],
    ['young before old', pod('a', { ageS: 600 }), pod('b', { ageS: 60_000 })],
  ]
  for (const [what, first, second] of table) {
    t.strictSame(
      rankForDeletion([second, first], [], now).map(({ metadata }) => metadata.name),
      ['a', 'b'],
      what,
    )
    t.strictSame(
      rankForDeletion([first, second], [], now).map(({ metadata }) => metadata.name),
      ['a', 'b'],
      `${what}, in reverse input order`,
    )
  }
  const crowded = [pod('alone', { node: 'n2' }), pod('x', { node: 'n1' }), pod('y', { node: 'n1' })]
  t.equal(rankForDeletion(crowded, crowded, now)[2]?.metadata.name, 'alone', 'the pod that is alone on its node is deleted last')
  t.end()
})

t.test('plans to create missing pods and delete excess ones', (t) => {
  const active = [pod('a'), pod('b')]
  const ended = [pod('c', { phase: 'Failed' }), pod('d', { metadata: { deletionTimestamp: formatTime(now) } })]
  t.strictSame(planReplicas(replicaSet(5), [...active, ...ended], [], now), { create: 3, remove: [] })
  t.equal(planReplicas(replicaSet(2000), [], [], now).create, 500, 'limited to the burst size')
  t.equal(planReplicas(replicaSet(1), active, [], now).remove.length, 1)
  t.strictSame(
    planReplicas(replicaSet(0), active, [], now).remove.map(({ metadata }) => metadata.name),
    ['a', 'b'],
  )
  t.end()
})

t.test("the status counts the observed pods and keeps a failure's transition time", (t) => {
  const set = replicaSet(3, { metadata: { generation: 4 }, spec: { minReadySeconds: 60 } })
  const pods = [
    pod('a', { readyS: 100 }),
    pod('b', { readyS: 10 }),
    pod('c', { ready: false, metadata: { labels: {} } }),
    pod('d', { metadata: { deletionTimestamp: formatTime(now) } }),
  ]
  const status = replicaSetStatus(set, pods, undefined, now)
  t.strictSame(status, {
    replicas: 3,
    fullyLabeledReplicas: 2,
    readyReplicas: 2,
    availableReplicas: 1,
    terminatingReplicas: 1,
    observedGeneration: 4,
  })
  const failed = replicaSetStatus(replicaSet(3), [], { message: 'quota' }, now)
  t.match(failed.conditions, [
    { type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: 'quota', lastTransitionTime: formatTime(now) },
  ])
  t.strictSame(replicaSetStatus({ ...replicaSet(3), status: failed }, [], { message: 'again' }, now + 5000).conditions, failed.conditions)
  t.equal(replicaSetStatus({ ...replicaSet(3), status: failed }, [], undefined, now).conditions, undefined)
  t.end()
})

const livePods = ({ api }: ControllerHarness) => api.all('pods').filter((one: Loose) => !one.metadata.deletionTimestamp)
const settled = (harness: ControllerHarness, replicas: number) => () => {
  const set = harness.api.get('replicasets.apps', 'default/web')
  return (
    livePods(harness).length === replicas &&
    (set?.status?.readyReplicas ?? 0) === replicas &&
    set?.status?.observedGeneration === set?.metadata.generation
  )
}

t.test('a ReplicaSet scales up and down, and records events', async (t) => {
  const harness = createControllerHarness('scale')
  simulateNodes(harness)
  harness.start(replicaSetController)
  await harness.api.put('replicasets.apps', replicaSet(7))
  await harness.until('7 ready', settled(harness, 7))
  const [one] = livePods(harness)
  t.match(one.metadata.ownerReferences, [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', controller: true, blockOwnerDeletion: true },
  ])
  t.match(one.metadata.name, /^web-[bcdfghjklmnpqrstvwxz2456789]{5}$/)
  t.equal(one.metadata.generateName, 'web-')
  await harness.api.put('replicasets.apps', { ...harness.api.get('replicasets.apps', 'default/web'), spec: replicaSet(2).spec })
  await harness.until('2 left', settled(harness, 2))
  await harness.run(1000)
  const reasons = harness.api.all('events').map(({ reason, count }: Loose) => [reason, count])
  t.equal(reasons.filter(([reason]) => reason === 'SuccessfulCreate').length, 7)
  t.equal(reasons.filter(([reason]) => reason === 'SuccessfulDelete').length, 5)
  harness.stop()
})

t.test('matching orphans are adopted, and pods that stop matching are released and replaced', async (t) => {
  const harness = createControllerHarness('adopt')
  simulateNodes(harness)
  harness.start(replicaSetController)
  await writeWithStatus(harness.api, 'pods', pod('orphan'))
  const set = await harness.api.put('replicasets.apps', replicaSet(2))
  await harness.until('2 ready', settled(harness, 2))
  t.equal(harness.api.get('pods', 'default/orphan').metadata.ownerReferences[0].uid, set.metadata.uid)
  const orphan = harness.api.get('pods', 'default/orphan')
  await harness.api.put('pods', { ...orphan, metadata: { ...orphan.metadata, labels: { app: 'debug' } } })
  await harness.until('3 pods', () => livePods(harness).length === 3)
  t.notOk(harness.api.get('pods', 'default/orphan').metadata.ownerReferences?.length)
  harness.stop()
})

/** Runs a ReplicaSet of five pods with lagging caches and lost responses. Returns the most pods that ever existed. */
async function mostPods(seed: number, writes?: typeof blindTrust): Promise<number> {
  let harness: ControllerHarness | undefined
  const created: ControllerHarness = createControllerHarness(`stale ${seed}`, {
    watchDelayMs: () => (harness?.random.below(4) === 0 ? 400 : 5),
    fate: ({ method, path }) =>
      method === 'POST' && path.endsWith('/pods') && harness?.random.chance(0.15)
        ? harness.random.pick(['lose-answer', 'lose-request'] as const)
        : 'answer',
  })
  harness = created
  let most = 0
  created.api.onChange(() => {
    most = Math.max(most, created.api.all('pods').length)
  })
  created.start(replicaSetController, writes ? { writes } : {})
  await created.api.put('replicasets.apps', replicaSet(5))
  // Label changes trigger repeated reconciles, as in a busy cluster.
  for (let i = 0; i < 20; i++) {
    await created.run(30)
    const set = created.api.get('replicasets.apps', 'default/web')
    await created.api.put('replicasets.apps', { ...set, metadata: { ...set.metadata, labels: { poke: String(i) } } })
  }
  await created.until(`5 pods under seed ${seed}`, () => created.api.all('pods').length === 5)
  await created.run(3000)
  if (created.api.all('pods').length !== 5) throw new Error(`not at rest under seed ${seed}`)
  created.stop()
  return most
}

t.test('read-your-writes prevents the excess pods that occur without it', async (t) => {
  let without = 0
  for (let seed = 0; seed < 20; seed++) {
    t.equal(await mostPods(seed), 5, `with read-your-writes, seed ${seed}`)
    without = Math.max(without, await mostPods(seed, blindTrust))
  }
  t.ok(without > 5, `without read-your-writes there were up to ${without} pods`)
})

t.test('an exhausted quota causes few create requests and a ReplicaFailure condition', async (t) => {
  const harness = createControllerHarness('quota')
  harness.start(replicaSetController)
  const hard = { pods: '0' }
  await writeWithStatus(harness.api, 'resourcequotas', {
    metadata: { name: 'q', namespace: 'default' },
    spec: { hard },
    status: { hard, used: hard },
  })
  await harness.api.put('replicasets.apps', replicaSet(50))
  await harness.until('the failure is reported', () => harness.api.get('replicasets.apps', 'default/web').status?.conditions?.length === 1)
  const requests = harness.api.writes.filter((write) => write === 'POST /api/v1/namespaces/default/pods').length
  t.ok(requests <= 3, `${requests} create requests`)
  t.match(harness.api.get('replicasets.apps', 'default/web').status.conditions[0], { reason: 'FailedCreate', message: /exceeded quota/ })
  await harness.api.remove('resourcequotas', 'default/q')
  await harness.until('pods come when the quota allows', () => harness.api.all('pods').length === 50)
  await harness.until('the condition is removed', () => !harness.api.get('replicasets.apps', 'default/web').status?.conditions?.length)
  harness.stop()
})
