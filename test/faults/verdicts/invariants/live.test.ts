/**
 * Every Kubernetes invariant fails a live run. Real controllers build the objects before the run. The failures are planted in the
 * store, because the API server would refuse many of them.
 */
import t from 'tap'
import { internals } from '../../../../src/cluster/threads/cluster.js'
import { kubernetesInvariants } from '../../../../src/faults/verdicts/invariants/kubernetes/catalog.js'
import { createStoreClient } from '../../../../src/store/client.js'
import { startCluster, until } from '../../../support/cluster.js'
import { pod, podSpec, runAround, workload } from '../../support.js'

const timeout = 300_000
t.setTimeout(2 * timeout)
const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim' })
const store = createStoreClient(internals.get(cluster).context, ['store-1'])
const object = (apiVersion, kind, name, spec, metadata = {}) => ({ apiVersion, kind, metadata: { name, ...metadata }, spec })
const microTime = (agoMs = 0) => new Date(Date.now() - agoMs).toISOString().replace('Z', '000Z')
const lease = (name, renewTime) =>
  object('coordination.k8s.io/v1', 'Lease', name, { holderIdentity: 'a', leaseDurationSeconds: 3600, renewTime })
const { cpu } = (await cluster.client.get('node/node-1')).status.allocatable
const wholeNode = { containers: [{ ...podSpec.containers[0], resources: { requests: { cpu } } }] }

await cluster.apply([
  workload('Deployment', 'web', 1),
  workload('StatefulSet', 'db', 1),
  workload('DaemonSet', 'agent'),
  pod('big', {}, wholeNode),
  pod('waiting', {}, { ...wholeNode, schedulerName: 'none' }),
  object('batch/v1', 'Job', 'sum', { suspend: true, template: { spec: { ...podSpec, restartPolicy: 'Never' } } }),
  object('v1', 'Service', 'web', { selector: { app: 'web' }, ports: [{ port: 80 }] }),
  object('policy/v1', 'PodDisruptionBudget', 'web', { minAvailable: 1, selector: { matchLabels: { app: 'web' } } }),
  object('v1', 'ConfigMap', 'held', undefined, { finalizers: ['example.com/hold'] }),
  lease('current', microTime()),
  lease('expired', microTime(7_200_000)),
])
await cluster.waitFor('pod/big', 'Ready', { timeoutMs: timeout })
await until('the cluster has converged', async () => {
  const monitor = await cluster.chaos.monitor()
  monitor.stop()
  return monitor.preexisting.length === 0 && (await find('endpointslices/default/web')).stored.endpoints[0].conditions.ready
})
// No controller can repair anything from here on.
await cluster.chaos.inject({ type: 'api-error', code: 503, requests: { verb: 'write' } })

/** The first object whose key has this prefix. */
async function find(prefix) {
  const [{ key, value }] = (await store.range({ key: `/registry/${prefix}`, end: `/registry/${prefix}~` })).items
  return { key, stored: JSON.parse(Buffer.from(value).toString()) }
}

const originals = new Map()
const write = (key, value) =>
  store.txn({ compare: [], success: [value ? { type: 'put', key, value } : { type: 'delete', key }], failure: [] })
async function plant(key, stored) {
  if (!originals.has(key)) originals.set(key, (await store.range({ key })).items[0]?.value)
  await write(key, stored && Buffer.from(JSON.stringify(stored)))
}
t.afterEach(async () => {
  for (const [key, value] of originals) await write(key, value)
  originals.clear()
})

const remove = (prefix) => async () => plant((await find(prefix)).key)
const edit = (prefix, part, fields) => async () => {
  const { key, stored } = await find(prefix)
  await plant(key, { ...stored, [part]: { ...stored[part], ...fields } })
}
/** Without a suffix, the copy replaces the original. */
const copy = (prefix, suffix) => async () => {
  const { key, stored } = await find(prefix)
  await plant(key + suffix)
  await plant(key + suffix, { ...stored, metadata: { ...stored.metadata, name: stored.metadata.name + suffix, uid: 'copy' } })
}
const repeat = (times, action) => () => Promise.all(Array.from({ length: times }, action))
const takeOver = (name) => edit(`leases/default/${name}`, 'spec', { holderIdentity: 'b', renewTime: microTime() })
const evicted = { conditions: [{ type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' }] }

async function rejectPods() {
  const { key, stored } = await find('pods/default/web')
  for (let i = 0; i < 8; i++) {
    const metadata = { ...stored.metadata, name: stored.metadata.name + i, uid: `rejected-${i}` }
    await plant(key + i, { ...stored, metadata, status: { phase: 'Failed', reason: 'OutOfcpu' } })
  }
}

const planted = [
  ['ObjectVersionsRise', edit('configmaps/default/held', 'metadata', { uid: 'other' }), 'uid changed'],
  ['GenerationCountsSpec', edit('deployments/default/web', 'spec', { minReadySeconds: 1 }), 'generation is still'],
  ['FinalizersAwaited', remove('configmaps/default/held'), 'removed with finalizers'],
  ['PodBoundOnce', edit('pods/default/big', 'spec', { nodeName: 'node-2' }), 'then to node node-2'],
  ['PodIpUnique', copy('pods/default/big', '-2'), 'share the address'],
  ['NodeNotOverCapacity', edit('pods/default/waiting', 'spec', { nodeName: 'node-1' }), 'of cpu requested'],
  ['DeploymentWithinBounds', edit('replicasets/default/web', 'spec', { replicas: 3 }), 'the maximum is 2'],
  ['ReplicaSetNotOver', copy('pods/default/web', '-2'), '2 active pods for 1 replicas'],
  ['StatefulSetAtMostOne', copy('pods/default/db-0', ''), '2 instances are running'],
  ['DaemonSetOnePerNode', copy('pods/default/agent', '-2'), '2 active pods on one node'],
  ['JobCompletesOnce', edit('jobs/default/sum', 'status', { succeeded: 2 }), 'completions is 1'],
  ['EndpointsOnlyReady', remove('pods/default/web'), 'refers to a deleted pod'],
  ['EvictionsWithinBudget', edit('pods/default/web', 'status', evicted), 'without decrementing'],
  ['NoOrphans', remove('deployments/default/web'), 'after its owner Deployment web was deleted'],
  ['NamespaceEnds', edit('namespaces/kube-public', 'metadata', { deletionTimestamp: '2026-01-01T00:00:00Z' }), 'has not finished'],
  ['LeaseOneHolder', takeOver('current'), 'acquired by b'],
  ['Converges', edit('statefulsets/default/db', 'status', { availableReplicas: 0 }), 'wants 1, has 0 available'],
  ['NoHotLoop', repeat(4, edit('configmaps/default/held', 'metadata', {})), 'with nothing changed'],
  ['NoPodChurn', rejectPods, 'replaces its pods without end'],
]

t.same(
  [...planted.map(([name]) => name), 'QuietMeansNoWrites'],
  kubernetesInvariants.map(({ name }) => name),
  'every invariant has a case',
)

for (const [name, action, message] of planted)
  t.test(name, { timeout }, async (t) => {
    const { verdict, preexisting } = await runAround(cluster, action)
    t.same([verdict.outcome, preexisting], ['failed', []])
    t.match(verdict.reasons.join('\n'), new RegExp(`violated: ${name}: .*${message}|did not recover: .*${message}.* \\(${name}\\)`))
  })

t.test('QuietMeansNoWrites', { timeout }, async (t) => {
  const monitor = await cluster.chaos.monitor()
  t.teardown(() => monitor.stop())
  await edit('pods/default/waiting', 'metadata', { labels: { early: 'yes' } })()
  await monitor.declareIdle()
  await edit('configmaps/default/held', 'data', { late: 'yes' })()
  await monitor.unconverged()
  t.same(
    monitor.violations().map(({ invariant, objects }) => [invariant, ...objects]),
    [['QuietMeansNoWrites', 'ConfigMap default/held']],
  )
})

t.test('a Lease that expired before the run can be acquired', { timeout }, async (t) => {
  const { verdict } = await runAround(cluster, takeOver('expired'))
  t.same([verdict.outcome, verdict.reasons], ['passed', []])
})

t.test('a node that was over capacity before the run can take a pod without requests', { timeout }, async (t) => {
  await edit('minions/node-1', 'status', { allocatable: { cpu: '1m', pods: '110' } })()
  const { verdict } = await runAround(cluster, edit('pods/default/waiting', 'spec', { ...podSpec, nodeName: 'node-1' }))
  t.same(verdict.reasons, [])
})

t.test('a Job that was wrong before the run is reported apart', { timeout }, async (t) => {
  await edit('jobs/default/sum', 'status', { succeeded: 2 })()
  t.match(await runAround(cluster, async () => {}), { verdict: { outcome: 'passed' }, preexisting: [/^JobCompletesOnce/] })
})
