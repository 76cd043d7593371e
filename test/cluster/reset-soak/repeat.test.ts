/** One test, repeated with a reset in between, sees the same objects, events and delays each time. TROUPE_RUNS sets how often. */
import t from 'tap'
import { startCluster } from '../../support/cluster.js'
import { service } from '../../support/manifests.js'
import { fieldDifferences } from './compare.js'
import { job, namespaceWithQuota, pod, statefulSet, workload } from './objects.js'
import { observe } from './observe.js'

const runs = Number(process.env.TROUPE_RUNS ?? 30)
const timeout = 120_000 + runs * 20_000
t.setTimeout(timeout)
// With one node, the scheduler has no ties to break at random.
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim' })
const { client } = cluster

// The objects that will back off are in the checkpoint, so an actor that remembers their UIDs or names would wait longer.
await cluster.apply([
  workload('Deployment', 'web'),
  service('web'),
  pod('crashing'),
  job('failing'),
  ...namespaceWithQuota('limited', 0, 0),
])
await cluster.waitFor('deployment/web', 'Available')
await cluster.waitFor('pod/crashing', 'Ready')
await cluster.waitFor('job/failing', ({ status }) => status.ready === 1)
await cluster.settled()
const checkpoint = await cluster.checkpoint()

async function changeWorkloads() {
  await client.patch('deployment/web', { spec: { replicas: 3 } })
  await cluster.apply([
    workload('Deployment', 'shop', { replicas: 2 }),
    ...statefulSet('db'),
    pod('unschedulable', { nodeSelector: { disk: 'none' } }),
  ])
  for (const ref of ['deployment/web', 'deployment/shop', 'statefulset/db'])
    await cluster.waitFor(ref, ({ spec, status }) => status.readyReplicas === spec.replicas)
  await cluster.waitFor('pod/unschedulable', ({ status }) => status.conditions?.[0].reason === 'Unschedulable')
}

const containerOf = ({ status }) => status.containerStatuses[0]

/** Returns the kubelet's back-off message. Its first restart has no delay. */
async function causeBackOffs() {
  await cluster.pods.crash('pod/crashing')
  await cluster.waitFor('pod/crashing', (one) => containerOf(one).restartCount > 0 && containerOf(one).ready)
  await cluster.pods.crash('pod/crashing')
  await cluster.pods.crash((await client.list('pods', { labelSelector: 'app=failing' }))[0])
  await client.patch('deployment/limited', { spec: { replicas: 1 } }, { namespace: 'limited' })
  await cluster.waitFor('job/failing', ({ status }) => status.failed > 0)
  await cluster.waitFor('deployment/limited', 'ReplicaFailure', { namespace: 'limited' })
  const crashed = await cluster.waitFor('pod/crashing', (one) => containerOf(one).state.waiting?.reason === 'CrashLoopBackOff')
  return containerOf(crashed).state.waiting.message
}

/** A timer reports the time that is left. Back-offs start at 10 s or less and double, so rounding up to 10 s shows one that has grown. */
function delaySeconds(timers, actor, name) {
  const left = timers.filter((timer) => timer.actor === actor && timer.what.includes(name)).map(({ inMs }) => inMs)
  return left.length > 0 ? Math.max(1, Math.ceil(Math.max(...left) / 10_000)) * 10 : 'no timer'
}

async function runOnce() {
  await changeWorkloads()
  const message = await causeBackOffs()
  const { timers } = await cluster.settled()
  const delays = {
    message: /back-off \S+/.exec(message)?.[0],
    container: delaySeconds(timers, 'kubelet-node-1', 'default/crashing'),
    job: delaySeconds(timers, 'job-controller', 'default/failing'),
    quota: delaySeconds(timers, 'replicaset-controller', 'limited/limited'),
  }
  return { ...(await observe(cluster)), delays }
}

t.test('repeated runs', { timeout }, async (t) => {
  const first = await runOnce()
  t.strictSame(first.delays, { message: 'back-off 10s', container: 10, job: 10, quota: 10 }, 'the first run sees the initial delays')
  for (const reason of ['ScalingReplicaSet', 'SuccessfulCreate', 'Scheduled', 'Started', 'BackOff', 'FailedScheduling', 'FailedCreate'])
    t.match(Object.keys(first.events).join('\n'), ` ${reason}: `, `the first run sees the event ${reason}`)

  for (let run = 2; run <= runs; run++) {
    await cluster.reset(checkpoint)
    t.strictSame(fieldDifferences(first, await runOnce()), [], `run ${run} sees the same as the first`)
  }
})
