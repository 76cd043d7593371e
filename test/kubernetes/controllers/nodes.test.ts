/** Tests the node lifecycle and taint eviction controllers, including a node that stops sending heartbeats and recovers. */

import t from 'tap'
import { formatMicroTime, formatTime } from '../../../src/kubernetes/api/meta/time.js'
import type { Node, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { disruptionController } from '../../../src/kubernetes/controllers/disruption/controller.js'
import { nodeLifecycleController } from '../../../src/kubernetes/controllers/node-lifecycle/controller.js'
import { outdatedLabels, unknownConditions, wantedTaints } from '../../../src/kubernetes/controllers/node-lifecycle/reconcile.js'
import { Zones } from '../../../src/kubernetes/controllers/node-lifecycle/zones.js'
import { taintEvictionController } from '../../../src/kubernetes/controllers/taint-eviction/controller.js'
import { evictionTime } from '../../../src/kubernetes/controllers/taint-eviction/reconcile.js'
import { type ControllerHarness, createControllerHarness, readyPod, writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

const now = 1_767_225_600_000
const node = (name: string, conditions: Record<string, string> = { Ready: 'True' }, more: Loose = {}): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, uid: name, creationTimestamp: formatTime(now - 1000_000), ...more.metadata },
  spec: { ...more.spec },
  status: {
    conditions: Object.entries(conditions).map(([type, status]) => ({
      type,
      status,
      reason: 'KubeletReady',
      message: '',
      lastHeartbeatTime: formatTime(now),
      lastTransitionTime: formatTime(now - 5000),
    })),
  },
})

t.test('node conditions become taints', (t) => {
  const keys = (one: Node, mayEvict = true) =>
    wantedTaints(one, mayEvict, now).map(({ key, effect }) => `${key.replace('node.kubernetes.io/', '')}:${effect}`)
  t.strictSame(keys(node('a')), [])
  t.strictSame(keys(node('a', { Ready: 'Unknown' })), ['unreachable:NoSchedule', 'unreachable:NoExecute'])
  t.strictSame(keys(node('a', { Ready: 'False' }), false), ['not-ready:NoSchedule'])
  t.strictSame(
    keys(node('a', { Ready: 'True', MemoryPressure: 'True', DiskPressure: 'True', PIDPressure: 'True', NetworkUnavailable: 'True' })),
    ['memory-pressure:NoSchedule', 'disk-pressure:NoSchedule', 'network-unavailable:NoSchedule', 'pid-pressure:NoSchedule'],
  )
  t.strictSame(keys(node('a', { Ready: 'True' }, { spec: { unschedulable: true, taints: [{ key: 'mine', effect: 'NoSchedule' }] } })), [
    'mine:NoSchedule',
    'unschedulable:NoSchedule',
  ])
  const turned = node(
    'a',
    { Ready: 'Unknown' },
    { spec: { taints: [{ key: 'node.kubernetes.io/not-ready', effect: 'NoExecute', timeAdded: 'x' }] } },
  )
  t.ok(keys(turned, false).includes('unreachable:NoExecute'), 'a NoExecute taint is swapped without waiting for the rate limit')
  t.end()
})

t.test('the conditions of an unresponsive node become Unknown, once', (t) => {
  const silent = unknownConditions(node('a', { Ready: 'True', DiskPressure: 'False' }), now) ?? []
  t.strictSame(
    silent.map(({ type, status, reason }) => [type, status, reason]),
    [
      ['Ready', 'Unknown', 'NodeStatusUnknown'],
      ['DiskPressure', 'Unknown', 'NodeStatusUnknown'],
      ['MemoryPressure', 'Unknown', 'NodeStatusNeverUpdated'],
      ['PIDPressure', 'Unknown', 'NodeStatusNeverUpdated'],
    ],
  )
  t.equal(unknownConditions({ ...node('a'), status: { conditions: silent } }, now), undefined)
  t.end()
})

t.test('eviction slows or stops in a zone in which most nodes are not ready', (t) => {
  const nodes = (ready: number, unready: number) => [
    ...Array.from({ length: ready }, (_, i) => node(`r${i}`)),
    ...Array.from({ length: unready }, (_, i) => node(`u${i}`, { Ready: 'Unknown' })),
  ]
  const evictionRateOf = (zone, members) => {
    const zones = new Zones()
    for (const member of members) zones.count(member, 1)
    return zones.evictionRate(zone)
  }
  const labelled = (labels) => node('other', { Ready: 'True' }, { metadata: { labels } })
  t.equal(evictionRateOf('/', [...nodes(0, 3), labelled({ 'topology.kubernetes.io/zone': 'b' })]), 0.1, 'one whole zone is down')
  t.equal(evictionRateOf('/', [...nodes(0, 1), labelled({ 'node.kubernetes.io/exclude-disruption': '' })]), 0)
  t.strictSame(outdatedLabels(labelled({ 'kubernetes.io/os': 'linux' })), { 'beta.kubernetes.io/os': 'linux' })
  t.equal(evictionRateOf('/', nodes(5, 1)), 0.1)
  t.equal(evictionRateOf('/', nodes(2, 3)), 0)
  t.equal(evictionRateOf('/', nodes(20, 40)), 0.01)
  t.equal(evictionRateOf('/', nodes(0, 3)), 0, 'eviction stops when every node is unreachable')
  t.end()
})

t.test('a pod is evicted when it has no toleration or its toleration expires', (t) => {
  const taint = { key: 'k', effect: 'NoExecute', timeAdded: formatTime(now) }
  const pod = (tolerations: Loose[], created = now - 1000_000): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', creationTimestamp: formatTime(created) },
    spec: { containers: [], tolerations },
  })
  t.equal(evictionTime(pod([]), []), undefined)
  t.equal(evictionTime(pod([]), [{ key: 'k', effect: 'NoSchedule' }]), undefined)
  t.equal(evictionTime(pod([]), [taint]), 0)
  t.equal(evictionTime(pod([{ operator: 'Exists' }]), [taint]), undefined)
  t.equal(evictionTime(pod([{ key: 'k', operator: 'Exists', tolerationSeconds: 300 }]), [taint]), now + 300_000)
  t.equal(evictionTime(pod([{ key: 'k', operator: 'Exists', tolerationSeconds: 300 }], now + 50_000), [taint]), now + 350_000)
  t.equal(evictionTime(pod([{ key: 'k', operator: 'Exists', tolerationSeconds: -5 }]), [taint]), now)
  t.equal(
    evictionTime(pod([{ operator: 'Exists' }, { operator: 'Exists', tolerationSeconds: 1 }]), [taint]),
    undefined,
    'the first matching toleration counts',
  )
  const untimed = { key: 'k', effect: 'NoExecute' }
  t.equal(
    evictionTime(pod([{ key: 'k', operator: 'Exists', tolerationSeconds: 300 }]), [untimed], () => now + 7),
    now + 300_007,
  )
  t.equal(evictionTime(pod([{ key: 'k', operator: 'Exists', tolerationSeconds: 300 }]), [taint, { key: 'other', effect: 'NoExecute' }]), 0)
  t.end()
})

const beat = async (harness: ControllerHarness, name: string) => {
  const lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name, namespace: 'kube-node-lease' },
    spec: { renewTime: formatMicroTime(harness.clock.now()) },
  }
  await harness.api.put('leases.coordination.k8s.io', lease)
}

t.test('a node stops its heartbeats, its pods are evicted after their toleration, and it recovers', async (t) => {
  const harness = createControllerHarness('silent')
  harness.start(nodeLifecycleController)
  harness.start(taintEvictionController)
  const alive = new Set(['a', 'b', 'c'])
  for (const name of alive) await writeWithStatus(harness.api, 'nodes', node(name))
  const timer = harness.clock.every(10_000, async () => {
    for (const name of alive) await beat(harness, name)
  })
  const tolerations = [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 }]
  for (const [name, nodeName] of [
    ['on-a', 'a'],
    ['on-b', 'b'],
  ] as const) {
    await harness.api.put('pods', {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default' },
      spec: { containers: [{ name: 'c', image: 'i' }], nodeName, tolerations },
    })
    await harness.api.putStatus('pods', readyPod(harness.api.get('pods', `default/${name}`), harness.clock.now()))
  }
  await harness.run(200_000)
  t.notOk(
    harness.api.all('nodes').some(({ spec }: Loose) => spec.taints?.length),
    'healthy nodes have no taints',
  )
  const written = []
  harness.api.onChange(({ object }) => (object.kind === 'Pod' || object.spec?.taints) && written.push(object.kind))
  alive.delete('a')
  const from = harness.clock.monotonic()
  const ready = (name: string) => harness.api.get('nodes', name).status.conditions.find(({ type }: Loose) => type === 'Ready')
  await harness.until('it is Unknown', () => ready('a').status === 'Unknown')
  const took = harness.clock.monotonic() - from
  t.ok(took >= 40_000 && took <= 60_000, `after ${took} ms`)
  await harness.until('it is tainted', () => harness.api.get('nodes', 'a').spec.taints?.length === 2)
  await harness.until('its pod is not ready', () => harness.api.get('pods', 'default/on-a').status.conditions[0].status === 'False', 10_000)
  t.has(harness.api.get('pods', 'default/on-a').status, { podIP: '10.0.0.1' }, 'fields that the controller does not cache are kept')
  t.equal(written[0], 'Node', 'the node is tainted before its pod changes')
  await harness.run(290_000)
  t.notOk(harness.api.get('pods', 'default/on-a').metadata.deletionTimestamp, 'the taint is still tolerated')
  await harness.until('its pod is deleted', () => harness.api.get('pods', 'default/on-a')?.metadata.deletionTimestamp, 20_000)
  t.match(
    harness.api.get('pods', 'default/on-a').status.conditions.find(({ type }: Loose) => type === 'DisruptionTarget'),
    { reason: 'DeletionByTaintManager' },
  )
  t.notOk(harness.api.get('pods', 'default/on-b').metadata.deletionTimestamp)
  alive.add('a')
  await beat(harness, 'a')
  await harness.api.putStatus('nodes', node('a'))
  await harness.until('the taints are removed', () => !harness.api.get('nodes', 'a').spec.taints?.length)
  timer.cancel()
  harness.stop()
})

t.test('the pods of a node that falls silent after it has reported NotReady stay Ready', async (t) => {
  const harness = createControllerHarness('sick')
  harness.start(nodeLifecycleController)
  for (const name of ['a', 'b']) await writeWithStatus(harness.api, 'nodes', node(name))
  const timer = harness.clock.every(10_000, () => beat(harness, 'b'))
  await harness.api.put('pods', {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', namespace: 'default' },
    spec: { containers: [{ name: 'c', image: 'i' }], nodeName: 'a' },
  })
  await harness.api.putStatus('pods', readyPod(harness.api.get('pods', 'default/p'), harness.clock.now()))
  await harness.run(10_000)
  await harness.api.putStatus('nodes', node('a', { Ready: 'False' }))
  await harness.until('it is Unknown', () => harness.api.get('nodes', 'a').status.conditions[0].status === 'Unknown')
  await harness.run(20_000)
  t.equal(harness.api.get('pods', 'default/p').status.conditions[0].status, 'True')
  timer.cancel()
  harness.stop()
})

t.test('NoExecute taints are lifted while every node is unreachable', async (t) => {
  const harness = createControllerHarness('blackout')
  harness.start(nodeLifecycleController)
  const evicting = () =>
    harness.api
      .all('nodes')
      .filter(({ spec }) => spec.taints?.some(({ effect }) => effect === 'NoExecute'))
      .map(({ metadata }) => metadata.name)
  for (const name of ['a', 'b']) await writeWithStatus(harness.api, 'nodes', node(name))
  for (const [name, Ready, expected] of [
    ['a', 'Unknown', ['a']],
    ['b', 'Unknown', []],
    ['a', 'True', ['b']],
  ]) {
    await harness.api.putStatus('nodes', node(name, { Ready }))
    await harness.run(12_000)
    t.strictSame(evicting(), expected, `after ${name} became ${Ready}`)
  }
  harness.stop()
})

/** Runs taint eviction for one pod that tolerates the taints `first` and `second` for 300 s. */
async function withTolerantPod(t) {
  const harness = createControllerHarness('tolerant')
  t.teardown(() => harness.stop())
  harness.start(taintEvictionController)
  const tolerations = ['first', 'second'].map((key) => ({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 }))
  const metadata = { name: 'p', namespace: 'default' }
  await harness.api.put('pods', {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: { containers: [{ name: 'c', image: 'i' }], nodeName: 'a', tolerations },
  })
  return {
    harness,
    pod: () => harness.api.get('pods', 'default/p'),
    events: () => harness.api.all('events').map(({ message, count }) => `${message.split(' ')[0]} ${count}`),
    async taint(key, ms = 5_000) {
      await harness.api.put('nodes', node('a', {}, { spec: { taints: [{ key, effect: 'NoExecute' }] } }))
      return harness.run(ms)
    },
    remove(gracePeriodSeconds) {
      const body = new TextEncoder().encode(JSON.stringify({ gracePeriodSeconds }))
      void harness.api.transport.request({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/p', body })
      return harness.run(5_000)
    },
  }
}

t.test('a terminating pod is marked once for each change of the taints', async (t) => {
  const { harness, pod, events, taint, remove } = await withTolerantPod(t)
  await remove(30)
  await taint('untolerated')
  t.match(pod().status?.conditions, [{ type: 'DisruptionTarget', reason: 'DeletionByTaintManager' }])
  const other = { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI', lastTransitionTime: formatTime(0) }
  await harness.api.putStatus('pods', { ...pod(), status: { conditions: [other] } })
  await harness.run(5_000)
  t.strictSame(pod().status.conditions, [{ ...other, observedGeneration: 2 }], "another writer's reason stays")
  await taint('another')
  t.match(pod().status.conditions, [{ ...other, reason: 'DeletionByTaintManager' }])
  t.strictSame(events(), ['Marking 2'])
})

t.test('a second eviction keeps the observedGeneration of the first', async (t) => {
  const { harness, pod, events, taint } = await withTolerantPod(t)
  await taint('untolerated')
  await harness.api.put('pods', { ...pod(), spec: { ...pod().spec, activeDeadlineSeconds: 900 } })
  await taint('another')
  // Both the deletion and the update raise the generation.
  t.strictSame([events(), pod().metadata.generation, pod().status.conditions[0].observedGeneration], [['Marking 2'], 3, 1])
})

t.test('a stale DisruptionTarget is cleared with the current generation', async (t) => {
  const { harness, pod } = await withTolerantPod(t)
  harness.start(disruptionController)
  const conditions = [{ type: 'DisruptionTarget', status: 'True', lastTransitionTime: formatTime(0) }]
  await harness.api.putStatus('pods', { ...pod(), status: { conditions } })
  await harness.run(5_000)
  t.has(pod().status.conditions[0], { status: 'False', observedGeneration: 1 })
})

t.test('a taint that replaces another does not extend the toleration', async (t) => {
  const { pod, events, taint, harness } = await withTolerantPod(t)
  await taint('first', 200_000)
  await taint('second', 90_000)
  t.notOk(pod().metadata.deletionTimestamp)
  await harness.run(20_000)
  t.ok(pod().metadata.deletionTimestamp)
  t.strictSame(events(), ['Marking 1'])
})

t.test('a pending eviction is cancelled by a deletion, and by an eviction at once', async (t) => {
  const deleted = await withTolerantPod(t)
  await deleted.taint('first')
  await deleted.remove(0)
  t.strictSame(deleted.events(), ['Cancelling 1'])
  const evicted = await withTolerantPod(t)
  await evicted.taint('first')
  await evicted.taint('untolerated')
  t.strictSame(evicted.events(), ['Cancelling 1', 'Marking 1'])
})

for (const [settings, whileStalled] of [
  [{ kubernetesVersion: '1.37' }, 'True'],
  [{ kubernetesVersion: '1.37', gatesOff: ['NodeControllerLeaseCircuitBreaker'] }, 'Unknown'],
  [{ kubernetesVersion: '1.36' }, 'Unknown'],
])
  t.test(`a stalled watch of Leases leaves nodes ${whileStalled} with ${JSON.stringify(settings)}`, async (t) => {
    const harness = createControllerHarness('stalled')
    const { api } = harness
    let resume = () => {}
    const resumed = new Promise<void>((resolve) => (resume = resolve))
    const open = async (request, options) => {
      if (/leases.*watch=/.test(request.path)) await resumed
      return api.transport.open(request, options)
    }
    harness.start(nodeLifecycleController, { settings, transport: { ...api.transport, open } })
    await writeWithStatus(api, 'nodes', node('alive'))
    harness.clock.every(10_000, () => beat(harness, 'alive'))
    await harness.run(20_000)
    for (const name of ['dead', 'without-lease']) await writeWithStatus(api, 'nodes', node(name))
    await beat(harness, 'dead')
    const readiness = () => ['alive', 'dead', 'without-lease'].map((name) => api.get('nodes', name).status.conditions[0].status)
    await harness.run(120_000)
    t.same(readiness(), [whileStalled, whileStalled, whileStalled])
    await api.put('nodes', { ...api.get('nodes', 'alive'), spec: { unschedulable: true } })
    await harness.until('a cordoned node is tainted', () => api.get('nodes', 'alive').spec.taints?.length, 5_000)
    resume()
    await harness.run(70_000)
    t.same(readiness(), [whileStalled, 'Unknown', 'Unknown'])
    harness.stop()
  })
