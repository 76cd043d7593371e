/** Tests that the controllers' work follows an object's size, and never a count in it or the product of two of its lists. */
import t from 'tap'
import { aggregatedRules } from '../../../src/kubernetes/api/meta/aggregated-rules.js'
import { deliver, ranks } from '../../../src/kubernetes/client/causes.js'
import { nodes } from '../../../src/kubernetes/client/resources.js'
import { createWorkQueue } from '../../../src/kubernetes/client/workqueue.js'
import { nodeShouldRunPod } from '../../../src/kubernetes/controllers/daemonset/placement.js'
import { planDeployment } from '../../../src/kubernetes/controllers/deployment/reconcile.js'
import { planEndpoints } from '../../../src/kubernetes/controllers/endpoints/reconcile.js'
import { planSlices } from '../../../src/kubernetes/controllers/endpointslice/reconcile.js'
import { planMirror } from '../../../src/kubernetes/controllers/endpointslice-mirroring/reconcile.js'
import { planReplicas } from '../../../src/kubernetes/controllers/framework/replicas.js'
import { createGraph } from '../../../src/kubernetes/controllers/garbage-collector/graph.js'
import { normalizeReplicas } from '../../../src/kubernetes/controllers/horizontal-pod-autoscaler/behavior.js'
import { planJob } from '../../../src/kubernetes/controllers/job/reconcile.js'
import { attachDetachController } from '../../../src/kubernetes/controllers/persistentvolume-attach-detach/controller.js'
import { resourceQuotaController } from '../../../src/kubernetes/controllers/resourcequota/controller.js'
import { planStatefulSet } from '../../../src/kubernetes/controllers/statefulset/reconcile.js'
import { evictingTaint, evictionTime } from '../../../src/kubernetes/controllers/taint-eviction/reconcile.js'
import { policyStatusController } from '../../../src/kubernetes/controllers/validatingadmissionpolicy-status/controller.js'
import { createControllerHarness, writeWithStatus } from '../../support/controller-harness.js'
import { addressAt, many, readAtMost } from '../../support/many.js'
import type { Loose } from '../../support/resource-harness.js'

const billions = 2_000_000_000
const namespace = 'default'
const selector = { matchLabels: { app: 'db' } }
const template = { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'c', image: 'db' }] } }
const readyStatus = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
const object = (apiVersion: string, kind: string, rest: Loose): Loose => ({
  apiVersion,
  kind,
  metadata: { name: 'db', namespace, uid: 'owner' },
  ...rest,
})

const revision = (name: string): Loose => ({ metadata: { name }, data: { spec: { template } } })
const member = (ordinal: number, hash = 'new'): Loose => ({
  metadata: { name: `db-${ordinal}`, labels: { 'statefulset.kubernetes.io/pod-name': `db-${ordinal}`, 'controller-revision-hash': hash } },
  status: readyStatus,
})

/** Returns the steps of a StatefulSet's plan as 'create db-0'. */
function stepsOf(spec: Loose, pods: Loose[] = []): string[] {
  const set = object('apps/v1', 'StatefulSet', { spec: { replicas: billions, selector, template, ...spec } })
  const { stages } = planStatefulSet({ set, pods, current: revision('old'), update: revision('new'), claimOf: () => undefined, now: 0 })
  return stages.flat().flatMap((step) => (step.type === 'keep' ? [] : `${step.type} ${step.pod.metadata.name}`))
}

t.test('a StatefulSet with two billion replicas is planned a burst at a time', async (t) => {
  const parallel = { podManagementPolicy: 'Parallel' }
  t.strictSame(stepsOf({ ordinals: { start: 7 } }, [member(7)]), ['create db-8'])
  t.strictSame(
    stepsOf({ ...parallel, ordinals: { start: 7 } }, [member(8)]),
    [7, ...many(499, (i) => 9 + i)].map((ordinal) => `create db-${ordinal}`),
  )
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 1, maxUnavailable: '100%' } }
  const duringUpdate = stepsOf({ ...parallel, updateStrategy }, [member(0, 'old'), member(1, 'old')])
  t.strictSame(
    duringUpdate,
    many(500, (i) => `create db-${i + 2}`),
    'the update waits for the scaling',
  )
  t.strictSame(
    stepsOf({ ...parallel, replicas: 1 }, many(600, member)),
    many(500, (i) => `delete db-${599 - i}`),
  )
})

t.test('a burst of large pods is limited by their size', async (t) => {
  const spec = { containers: [{ name: 'c', image: 'db', args: ['x'.repeat(2 ** 20)] }] }
  const replicaSet = object('apps/v1', 'ReplicaSet', { spec: { replicas: billions, template: { spec } } })
  t.equal(planReplicas(replicaSet, [], [], 0).create, 8)
})

t.test("a Deployment's unavailable replicas fit an int32 during a surge", async (t) => {
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: 0 } }
  const deployment = object('apps/v1', 'Deployment', { spec: { replicas: billions, selector, template, strategy } })
  const old = object('apps/v1', 'ReplicaSet', { spec: { replicas: billions, selector, template: { spec: { containers: [] } } } })
  t.equal(planDeployment({ deployment, replicaSets: [old], hasRunningPods: () => false, now: 0 }).status.unavailableReplicas, 2 ** 31 - 1)
})

t.test("a Job's ranges of indexes are never expanded", async (t) => {
  const plan = (spec: Loose, status: Loose) => {
    const indexed = { completionMode: 'Indexed', completions: billions, parallelism: 2, template, ...spec }
    return planJob({ job: object('batch/v1', 'Job', { spec: indexed, status }), pods: [], record: undefined, now: 0 })
  }
  const status = { completedIndexes: '0-999999999,1500000001-1999999998', failedIndexes: '1000000000-1499999999' }
  const { create, status: next } = plan({ backoffLimitPerIndex: 0 }, status)
  t.strictSame(
    create.map(({ index }) => index),
    [1_500_000_000, 1_999_999_999],
  )
  t.match(next, { ...status, succeeded: 1_499_999_998 })
  const outcome = (succeededCount: number) => {
    const successPolicy = { rules: [{ succeededIndexes: '999999999-1999999999', succeededCount }] }
    return plan({ successPolicy }, status).status.conditions?.[0]?.reason
  }
  t.equal(outcome(499_999_999), 'SuccessPolicy')
  t.equal(outcome(500_000_000), undefined)
})

t.test('an autoscaler can have more policies than a call can have arguments', async (t) => {
  const behavior = { scaleUp: { policies: many(200_000, (i) => ({ type: 'Pods', value: i + 1, periodSeconds: 15 })) } }
  const spec: Loose = { maxReplicas: billions, behavior }
  t.equal(normalizeReplicas(spec, { proposals: [], changes: [] }, 1, billions, 0).replicas, 200_001)
})

t.test('tolerations are not searched for each taint', async (t) => {
  const taints = many(500, (i) => ({ key: `k${i}`, effect: 'NoExecute' }))
  const tolerations = many(500, (i) => ({ key: `k${i}`, operator: 'Exists', tolerationSeconds: i === 300 ? 5 : 60 }))
  const pod: Loose = { metadata: {}, spec: { tolerations: readAtMost(10, [...tolerations, { operator: 'Exists', tolerationSeconds: 1 }]) } }
  t.equal(evictionTime(pod, taints), 5000, 'the first match counts')
  t.equal(evictingTaint(pod, taints, () => 0)?.key, 'k300')
  const set = object('apps/v1', 'DaemonSet', { spec: { template: { spec: { tolerations: readAtMost(2, tolerations) } } } })
  for (const name of ['a', 'b', 'c'])
    t.strictSame(nodeShouldRunPod(set, { metadata: { name }, spec: { taints } } as Loose), { start: true, stay: true })
})

t.test('the garbage collector compares the owners of an object in one pass', async (t) => {
  const graph = createGraph()
  const owned = (from: number): Loose => {
    const owners = many(500, (i) => ({ apiVersion: 'v1', kind: 'Secret', name: 's', uid: `u${from + i}`, blockOwnerDeletion: true }))
    return object('v1', 'ConfigMap', { metadata: { name: 'a', uid: 'a', ownerReferences: readAtMost(10, owners) } })
  }
  graph.observe(owned(0))
  t.strictSame(graph.observe(owned(1)), [{ type: 'delete', uid: 'u500' }])
  t.equal(graph.get('u0'), undefined)
})

t.test('a ClusterRole that many selectors match is read once', async (t) => {
  const rules = many(100, (i) => ({ verbs: [`v${i}`] }))
  const aggregate: Loose = { metadata: { name: 'all' }, aggregationRule: { clusterRoleSelectors: many(100, () => ({})) } }
  t.strictSame(aggregatedRules(aggregate, [{ metadata: { name: 'part' }, rules: readAtMost(1, rules) } as Loose]), rules)
})

t.test("a Service's ports are resolved once for all replicas", async (t) => {
  const ports = many(200, (i) => ({ name: `p${i}`, port: i + 1, targetPort: `p${i}` }))
  const declared = many(200, (i) => ({ name: `p${i}`, containerPort: 1000 + i }))
  const pods = many(
    20,
    (i): Loose => ({
      metadata: { name: `db-${i}`, uid: `u${i}` },
      spec: { nodeName: 'n', containers: [{ ports: readAtMost(2, declared) }] },
      status: { ...readyStatus, podIP: addressAt(i) },
    }),
  )
  const service = object('v1', 'Service', { spec: { ports: readAtMost(2, ports) } })
  const { subsets } = planEndpoints(service, pods)
  const { create } = planSlices({ service, pods, nodeOf: () => ({ metadata: {} }) as Loose, slices: [] })
  t.strictSame(
    subsets.map(({ addresses, ports }) => [addresses?.length, ports?.length]),
    [[20, 200]],
  )
  t.strictSame(
    create.map(({ endpoints, ports }) => [endpoints?.length, ports?.at(-1)?.port]),
    [[20, 1199]],
  )
})

t.test('Endpoints are mirrored without pairing each address with each port', async (t) => {
  const addresses = many(2000, (i) => ({ ip: addressAt(i) }))
  const ports = many(200, (i) => ({ name: `p${i}`, port: i + 1 }))
  const mirror = (subsets: Loose[]) => planMirror(object('v1', 'Endpoints', { subsets }), [])
  const { create, skipped } = mirror([{ addresses: readAtMost(10, addresses), ports }])
  t.strictSame(
    create.map(({ endpoints, ports }) => [endpoints?.length, ports?.length]),
    [[1000, 200]],
  )
  t.equal(skipped, 1000)
  const sharing = mirror([{ addresses, ports }, ...ports.map((port, i) => ({ addresses: [{ ip: addressAt(5000 + i) }], ports: [port] }))])
  t.strictSame([sharing.isTooLarge, sharing.create.length], [true, 0], 'subsets that would repeat 400,000 addresses are refused')
})

t.test('a quota and an admission policy that name thousands of resources need few requests', async (t) => {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  let requests = 0
  const { transport } = harness.api
  const request: typeof transport.request = (...parameters) => {
    requests++
    return transport.request(...parameters)
  }
  const hard = Object.fromEntries(many(200, (i) => [`count/r${i}.example.com`, '1']))
  await harness.api.put('resourcequotas', object('v1', 'ResourceQuota', { metadata: { name: 'q', namespace }, spec: { hard } }))
  const rule = { apiGroups: many(20, (i) => `g${i}`), apiVersions: many(20, (i) => `v${i}`), resources: ['r'], operations: ['CREATE'] }
  const spec = { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: 'true' }] }
  const policies = 'validatingadmissionpolicies.admissionregistration.k8s.io'
  await harness.api.put(policies, object('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicy', { metadata: { name: 'p' }, spec }))
  for (const controller of [resourceQuotaController, policyStatusController])
    harness.start(controller, { transport: { ...transport, request } })
  const hasStatus = (collection: string, field: string): boolean => (harness.api.all(collection)[0] as Loose).status?.[field] !== undefined
  await harness.until('both have a status', () => hasStatus('resourcequotas', 'hard') && hasStatus(policies, 'observedGeneration'))
  t.ok(requests < 100, `${requests} requests`)
})

t.test('a long queue of reconciles that wait for nothing lets timers run', async (t) => {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  let reconciles = 0
  let beforeTimer = 0
  harness.start({
    name: 'busy',
    start({ queue }) {
      for (const key of many(1000, String)) queue.add(key)
      return async () => {
        if (++reconciles === 1) harness.clock.after(0, () => (beforeTimer = reconciles))
        return undefined
      }
    },
  })
  await harness.until('all are done', () => reconciles === 1000 && beforeTimer > 0)
  t.ok(beforeTimer < 300, `${beforeTimer} reconciles came first`)
})

t.test('the volumes that a Node lists by mistake are removed in one write', async (t) => {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const volumesAttached = many(50, (i) => ({ name: `kubernetes.io/csi/disks^v${i}`, devicePath: '' }))
  const status = { volumesAttached, volumesInUse: ['kubernetes.io/csi/disks^v7'] }
  await writeWithStatus(harness.api, 'nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n' }, status })
  const writes: unknown[] = []
  harness.api.onChange(({ collection, object }) => void (collection === 'nodes' && writes.push((object as Loose).status.volumesAttached)))
  harness.start(attachDetachController)
  await harness.run(10_000)
  t.strictSame(writes, [[volumesAttached[7]]])
})

t.test('a relabelled object that queues many keys is compared with its old version once', async (t) => {
  const queue = createWorkQueue(createControllerHarness(1).clock)
  const keys = many(200, String)
  const node = (labels: Loose): Loose => ({ metadata: { name: 'n', labels }, status: { volumesInUse: readAtMost(2, keys) } })
  const event = { resource: nodes, change: 'modified', old: node({ a: '1' }), object: node({ a: '2' }), list: undefined } as const
  deliver(event, () => {
    for (const key of keys) queue.add(key)
  })
  const first = await queue.next()
  t.strictSame([first, queue.triggerOf(first)?.rank, queue.size], ['0', ranks.otherLabels, 199])
})
