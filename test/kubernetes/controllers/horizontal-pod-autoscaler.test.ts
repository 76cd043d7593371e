/** Tests the HorizontalPodAutoscaler's arithmetic, and scaling against a mock metrics API. */
import t from 'tap'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import type { HorizontalPodAutoscaler, HorizontalPodAutoscalerSpec, MetricSpec } from '../../../src/kubernetes/api/types/autoscaling-v2.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { events, horizontalPodAutoscalers, pods, replicaSets } from '../../../src/kubernetes/client/resources.js'
import {
  normalizeReplicas,
  type ScaleHistory,
  withScaleEvent,
} from '../../../src/kubernetes/controllers/horizontal-pod-autoscaler/behavior.js'
import { meanOf, propose } from '../../../src/kubernetes/controllers/horizontal-pod-autoscaler/calculator.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'

const namespace = 'default'
const labels = { app: 'web' }
const now = 1_767_225_600_000

t.test('pods without metrics dampen a change and never reverse it', async (t) => {
  const pod = (name: string, phase = 'Running'): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    status: {
      phase,
      startTime: formatTime(now - 3_600_000),
      conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: formatTime(now - 3_500_000) }],
    },
  })
  const proposal = (uses: Record<string, number>, found: readonly Pod[]) => {
    const usages = new Map(Object.entries(uses).map(([name, value]) => [name, { value, at: now, windowMs: 60_000 }]))
    const tolerance = { down: 0.1, up: 0.1 }
    const ratioOf = (some: typeof usages) => meanOf(some) / 100
    return propose(usages, { current: found.length, pods: found, resource: 'cpu', tolerance, now, ratioOf, assumed: () => 100 }).replicas
  }
  const three = ['a', 'b', 'c'].map((name) => pod(name))
  t.equal(proposal({ a: 200, b: 200, c: 200 }, three), 6)
  t.equal(proposal({ a: 105, b: 105, c: 105 }, three), 3, 'within tolerance')
  t.equal(proposal({ a: 30, b: 30, c: 30 }, three), 1)
  t.equal(proposal({ a: 300, b: 300 }, three), 6, 'a pod without metrics counts as idle in a scale-up')
  t.equal(proposal({ a: 10, b: 10 }, three), 2, 'a pod without metrics counts as busy in a scale-down')
  t.equal(proposal({ a: 120, b: 120 }, three), 3, 'a pod without metrics does not turn a scale-up into a scale-down')
  t.equal(proposal({ a: 300, b: 300 }, [pod('a'), pod('b'), pod('c', 'Pending')]), 6, 'a pending pod counts as idle in a scale-up')
  t.throws(() => proposal({}, three), /did not receive metrics/)
})

t.test('replica counts are stabilized and limited by the scaling policies', async (t) => {
  const history = (proposals: [number, number][], changes: [number, number][] = []): ScaleHistory => ({
    proposals: proposals.map(([ago, replicas]) => ({ at: now - ago * 1000, replicas })),
    changes: changes.map(([ago, by]) => ({ at: now - ago * 1000, by })),
  })
  const size = (behavior: HorizontalPodAutoscalerSpec['behavior'], past: ScaleHistory, current: number, proposed: number) => {
    const spec = { maxReplicas: 20, minReplicas: 2, scaleTargetRef: { kind: 'Deployment', name: 'web' }, ...(behavior ? { behavior } : {}) }
    const { replicas, able, limited } = normalizeReplicas(spec, past, current, proposed, now)
    return [replicas, able.reason, limited.reason]
  }
  const none = history([])
  t.equal(size(undefined, history([[-3_600, 9]]), 9, 3)[0], 3, 'a proposal from before the clock was set back')
  t.same(size(undefined, none, 3, 5), [5, 'ReadyForNewScale', 'DesiredWithinRange'])
  t.same(size(undefined, none, 3, 9), [6, 'ReadyForNewScale', 'ScaleUpLimit'], 'at most doubles')
  t.same(size(undefined, none, 15, 30), [20, 'ReadyForNewScale', 'TooManyReplicas'])
  t.same(size(undefined, none, 3, 1), [2, 'ReadyForNewScale', 'TooFewReplicas'])
  t.same(size(undefined, history([[200, 8]]), 8, 3), [8, 'ScaleDownStabilized', 'DesiredWithinRange'])
  t.same(
    size(undefined, history([[400, 8]]), 8, 3),
    [3, 'ReadyForNewScale', 'DesiredWithinRange'],
    'a proposal outside the window is ignored',
  )
  const rule = (type: string, value: number) => ({ policies: [{ type, value, periodSeconds: 60 }], stabilizationWindowSeconds: 0 })
  const up = { scaleUp: rule('Pods', 4), scaleDown: rule('Percent', 10) }
  t.same(size(up, none, 4, 20), [8, 'ReadyForNewScale', 'ScaleUpLimit'])
  t.same(
    size(up, history([], [[30, 4]]), 8, 20),
    [8, 'ReadyForNewScale', 'ScaleUpLimit'],
    "a recent scale-up has used up the policy's limit",
  )
  t.same(size(up, none, 20, 2), [18, 'ReadyForNewScale', 'ScaleDownLimit'])
  t.same(size({ ...up, scaleDown: { ...rule('Pods', 4), selectPolicy: 'Disabled' } }, none, 20, 2), [
    20,
    'ReadyForNewScale',
    'ScaleDownLimit',
  ])
  const slow = { scaleUp: { ...rule('Pods', 9), stabilizationWindowSeconds: 60 }, scaleDown: rule('Pods', 9) }
  t.same(size(slow, history([[30, 4]]), 4, 9), [4, 'ScaleUpStabilized', 'DesiredWithinRange'])
})

t.test('the scale events that count against a policy', async (t) => {
  const rule = (periodSeconds) => ({ policies: [{ type: 'Pods', value: 1, periodSeconds }] })
  const behavior = { scaleUp: rule(15), scaleDown: rule(1800) }
  const kept = (behavior, ...events) =>
    events
      .reduce((history, [seconds, by]) => withScaleEvent(history, behavior, seconds * 1000, by), { proposals: [], changes: [] })
      .changes.map(({ by }) => by)
  t.strictSame(kept(undefined, [0, 2]), [], 'none from before spec.behavior was set')
  t.strictSame(kept(behavior, [0, 1], [10, 2], [20, -1], [60, -2]), [1, 2, -1, -2])
  t.strictSame(kept(behavior, [0, 1], [10, 2], [20, -1], [60, 3]), [1, 3, -1], 'an event replaces one outdated event of its direction')
})

const autoscaler = (...metrics: MetricSpec[]): HorizontalPodAutoscaler => ({
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'web', namespace },
  spec: { minReplicas: 1, maxReplicas: 8, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web' }, metrics },
})
const byCpu: MetricSpec = { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } }

async function createTarget({ client, until }: WorkloadHarness): Promise<void> {
  const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '200m' } } }]
  await client.create(replicaSets, {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'web', namespace },
    spec: { replicas: 2, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  })
  await until('two pods are ready', async () => (await client.get(replicaSets, 'web', { namespace })).status?.readyReplicas === 2)
}
const conditions = async ({ client }: WorkloadHarness) =>
  Object.fromEntries(
    ((await client.get(horizontalPodAutoscalers, 'web', { namespace })).status?.conditions ?? []).map(({ type, reason }) => [type, reason]),
  )

t.test('a target scales up and down with its load', async (t) => {
  let load = 0
  let names: string[] = []
  const elsewhere = (path: string) => {
    if (!path.startsWith('/apis/metrics.k8s.io/v1beta1/namespaces/default/pods?')) return undefined
    const items = names.map((name) => ({
      metadata: { name },
      timestamp: '2036-01-01T00:00:00Z',
      window: '30s',
      containers: [{ name: 'c', usage: { cpu: `${Math.round(load / names.length)}m` } }],
    }))
    return { kind: 'PodMetricsList', items }
  }
  const controllers = ['horizontal-pod-autoscaler-controller', 'replicaset-controller'] as const
  await withWorkload({ controllers, elsewhere }, async (workload) => {
    const { client, until } = workload
    await createTarget(workload)
    const size = (replicas: number) =>
      until(`there are ${replicas}`, async () => {
        names = (await client.list(pods, { namespace })).items.map(({ metadata }) => metadata.name)
        return (await client.get(replicaSets, 'web', { namespace })).spec?.replicas === replicas
      })
    load = 500
    await client.create(horizontalPodAutoscalers, autoscaler(byCpu))
    await size(5)
    await workload.pause(20_000)
    const { status } = await client.get(horizontalPodAutoscalers, 'web', { namespace })
    t.match(status, { currentMetrics: [{ type: 'Resource', resource: { name: 'cpu' } }] })
    t.ok(status?.lastScaleTime)
    load = 100
    await workload.pause(120_000)
    t.match(await conditions(workload), { AbleToScale: 'ScaleDownStabilized', ScalingActive: 'ValidMetricFound' })
    await size(1)
    const rescales = (await client.list(events, { namespace })).items.filter(({ reason }) => reason === 'SuccessfulRescale')
    t.ok(rescales.some(({ message }) => message === 'New size: 5; reason: cpu resource utilization (percentage of request) above target'))
    t.ok(rescales.some(({ message }) => message === 'New size: 1; reason: All metrics below target'))
  })
})

t.test('object and external metrics are fetched, and the highest proposal wins', async (t) => {
  const requested: string[] = []
  const value = (number: string) => ({ items: [{ describedObject: { name: 'x' }, timestamp: '2026-01-01T00:00:00Z', value: number }] })
  const elsewhere = (path: string) => {
    if (!/^\/apis\/(custom|external)\.metrics/.test(path)) return undefined
    requested.push(path)
    return path.includes('external') ? value('60') : value('30')
  }
  const metric = { name: 'requests', selector: { matchLabels: { verb: 'GET' } } }
  const controllers = ['horizontal-pod-autoscaler-controller', 'replicaset-controller'] as const
  await withWorkload({ controllers, elsewhere }, async (workload) => {
    await createTarget(workload)
    const describedObject = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web' }
    const metrics: MetricSpec[] = [
      { type: 'Object', object: { describedObject, metric, target: { type: 'Value', value: '20' } } },
      { type: 'External', external: { metric, target: { type: 'AverageValue', averageValue: '15' } } },
    ]
    await workload.client.create(horizontalPodAutoscalers, autoscaler(...metrics))
    await workload.until(
      'four replicas, from the external metric',
      async () => (await workload.client.get(replicaSets, 'web', { namespace })).spec?.replicas === 4,
    )
    t.same(requested.slice(0, 2), [
      '/apis/custom.metrics.k8s.io/v1beta2/namespaces/default/replicasets.apps/web/requests?metricLabelSelector=verb%3DGET',
      '/apis/external.metrics.k8s.io/v1beta1/namespaces/default/requests?labelSelector=verb%3DGET',
    ])
  })
})

t.test('without a metrics API the target is not scaled, and the conditions give the reason', async (t) => {
  const controllers = ['horizontal-pod-autoscaler-controller', 'replicaset-controller'] as const
  await withWorkload({ controllers }, async (workload) => {
    await createTarget(workload)
    await workload.client.create(horizontalPodAutoscalers, autoscaler(byCpu))
    await workload.until('the failure is reported', async () => (await conditions(workload))['ScalingActive'] === 'FailedGetResourceMetric')
    t.match(await conditions(workload), { AbleToScale: 'SucceededGetScale' })
    t.equal((await workload.client.get(replicaSets, 'web', { namespace })).spec?.replicas, 2)
    await workload.client.patch(horizontalPodAutoscalers, 'web', 'merge', { spec: { minReplicas: 3 } }, { namespace })
    await workload.until(
      'minReplicas still applies',
      async () => (await workload.client.get(replicaSets, 'web', { namespace })).spec?.replicas === 3,
    )
    await workload.client.patch(horizontalPodAutoscalers, 'web', 'merge', { spec: { scaleTargetRef: { name: 'none' } } }, { namespace })
    await workload.until('the missing target is reported', async () => (await conditions(workload))['AbleToScale'] === 'FailedGetScale')
  })
})

t.test('two autoscalers of the same pods stop scaling until one is deleted', async () => {
  await withWorkload({ controllers: ['horizontal-pod-autoscaler-controller', 'replicaset-controller'] }, async (workload) => {
    const reasonIs = (reason) => workload.until(reason, async () => (await conditions(workload))['ScalingActive'] === reason)
    await createTarget(workload)
    for (const name of ['other', 'web'])
      await workload.client.create(horizontalPodAutoscalers, { ...autoscaler(byCpu), metadata: { name, namespace } })
    await reasonIs('AmbiguousSelector')
    await workload.client.delete(horizontalPodAutoscalers, 'other', { namespace })
    await reasonIs('FailedGetResourceMetric')
  })
})
