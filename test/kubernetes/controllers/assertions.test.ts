/** The controllers' assertions fail for a mistake in a controller, and never for what a user has written. */
import t from 'tap'
import { InvariantError } from '../../../src/base/assert.js'
import { createRandom, type Random } from '../../../src/base/random.js'
import { configMaps } from '../../../src/kubernetes/client/resources.js'
import { planDaemonSet } from '../../../src/kubernetes/controllers/daemonset/reconcile.js'
import { planDeployment } from '../../../src/kubernetes/controllers/deployment/reconcile.js'
import { planEndpoints } from '../../../src/kubernetes/controllers/endpoints/reconcile.js'
import { planSlices } from '../../../src/kubernetes/controllers/endpointslice/reconcile.js'
import { slowStart } from '../../../src/kubernetes/controllers/framework/dependents.js'
import { planReplicas, replicaSetStatus } from '../../../src/kubernetes/controllers/framework/replicas.js'
import { sortRevisions } from '../../../src/kubernetes/controllers/framework/revisions.js'
import { planJob } from '../../../src/kubernetes/controllers/job/reconcile.js'
import { planStatefulSet } from '../../../src/kubernetes/controllers/statefulset/reconcile.js'
import { createControllerHarness } from '../../support/controller-harness.js'
import { configMap } from '../../support/manifests.js'

t.test('a reconcile that does not await its write crashes the controller', async (t) => {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const start = ({ queue }) => {
    queue.add('key')
    return async (_key, { client }) => void client.create(configMaps, configMap('a', {}, { namespace: 'default' }))
  }
  harness.start({ name: 'hasty', start })
  await t.rejects(harness.run(1000), /a reconcile awaits its writes/)
})

t.test('another error of its batch does not hide a failed assertion', async (t) => {
  const errors = [undefined, new Error('refused'), new InvariantError('broken')]
  await t.rejects(
    slowStart(3, async (at) => errors[at] && Promise.reject(errors[at])),
    errors[2],
  )
})

const now = Date.UTC(2026, 0, 1)

/** Draws objects that pass validation, but whose statuses, labels and annotations need not agree with anything. */
function drawing(random: Random) {
  const one = (...choices) => random.pick(choices)
  const some = (make, most = 5) => Array.from({ length: random.between(0, most) }, (_, at) => make(at))
  const maybe = (value) => one(value, undefined, undefined)
  const time = () => new Date(now + one(-9e8, -5e3, 0, 5e3)).toISOString()
  const count = () => random.between(0, 4)
  const number = () => one('0', '1', '2', '3', '01', '-5', '0.5', '1e-320', 'Infinity', 'x', '', '9'.repeat(30))
  const amount = () => one(0, 1, 3, '0%', '30%', '100%')
  const conditions = (...types) => some(() => ({ type: one(...types), status: one('True', 'False'), lastTransitionTime: maybe(time()) }), 2)
  const metadata = (name, more = {}) => ({
    name,
    uid: name,
    creationTimestamp: time(),
    deletionTimestamp: one(maybe(time()), undefined),
    ...more,
  })
  const template = () => ({ spec: { containers: [{ name: 'c', image: one('a', 'b') }] } })
  const pod = (at) => ({
    metadata: metadata(`s-${'0'.repeat(at)}${count()}`, {
      uid: `u${at}`,
      labels: { 'controller-revision-hash': one('old', 'new') },
      annotations: { 'batch.kubernetes.io/job-completion-index': number(), 'batch.kubernetes.io/job-index-failure-count': number() },
      finalizers: one([], ['batch.kubernetes.io/job-tracking'], ['batch.kubernetes.io/job-tracking']),
    }),
    spec: { containers: [], nodeName: one('n0', 'n1', 'gone', undefined) },
    status: {
      phase: one('Running', 'Running', 'Pending', 'Succeeded', 'Failed', 'Unknown', undefined),
      conditions: one([{ type: 'Ready', status: 'True', lastTransitionTime: time() }], conditions('Ready')),
      podIPs: some(() => ({ ip: one('10.0.0.1', '10.0.0.2', 'fd00::1') }), 2),
    },
  })
  const owner = (spec, status = {}) => ({
    metadata: metadata('s', { generation: 1 }),
    spec: { replicas: count(), minReadySeconds: one(0, 9), selector: { matchLabels: { a: 'b' } }, template: template(), ...spec },
    status,
  })
  return { one, some, maybe, time, count, number, amount, conditions, metadata, template, owner, pods: some(pod) }
}

const plans = {
  ReplicaSet({ owner, pods, conditions, maybe, some, count, metadata }) {
    const set = owner({}, { conditions: conditions('ReplicaFailure') })
    planReplicas(set, pods, pods, now)
    replicaSetStatus(set, pods, maybe({ message: 'refused' }), now)
    sortRevisions(some((at) => ({ metadata: metadata(`r${at}`), revision: maybe(count()) })))
  },
  Deployment({ owner, one, some, maybe, count, number, amount, metadata, template }) {
    const annotations = () =>
      Object.fromEntries(some(() => [`deployment.kubernetes.io/${one('revision', 'max-replicas', 'desired-replicas')}`, number()], 2))
    const status = (replicas = count()) => ({ replicas, updatedReplicas: replicas, availableReplicas: replicas, observedGeneration: 1 })
    const replicaSets = some((at) => ({
      metadata: metadata(`r${at}`, { annotations: annotations() }),
      spec: { replicas: one(0, count()), template: template() },
      status: status(one(0, count())),
    }))
    const strategy = one({ type: 'Recreate' }, { rollingUpdate: { maxSurge: amount(), maxUnavailable: amount() } })
    const deployment = owner({ strategy, paused: maybe(true), revisionHistoryLimit: maybe(count()) }, status())
    const running = one('r0', '')
    planDeployment({ deployment, replicaSets, hasRunningPods: (uid) => uid === running, now })
  },
  StatefulSet({ owner, pods, one, maybe, count, amount }) {
    const rollingUpdate = { partition: maybe(count()), maxUnavailable: maybe(amount()) }
    const updateStrategy = one({ type: 'OnDelete' }, { type: 'RollingUpdate', rollingUpdate })
    const set = owner({ updateStrategy, podManagementPolicy: maybe('Parallel'), ordinals: maybe({ start: one(1, 2 ** 31 - 1) }) })
    const [current, update] = ['old', 'new'].map((name) => ({ metadata: { name } }))
    planStatefulSet({ set, pods, current, update, claimOf: () => undefined, now })
  },
  DaemonSet({ owner, pods, one, some, amount }) {
    const taints = () => some(() => ({ key: 'k', effect: one('NoSchedule', 'NoExecute') }), 1)
    const nodes = some((at) => ({ metadata: { name: `n${at}` }, spec: { taints: taints() } }), 3)
    const updateStrategy = one({ type: 'OnDelete' }, { rollingUpdate: { maxSurge: amount(), maxUnavailable: amount() } })
    planDaemonSet({ set: owner({ updateStrategy }), pods, nodes, hash: 'new', now, waitMs: () => one(0, 9) })
  },
  Job({ owner, pods, one, some, maybe, time, count, conditions }) {
    const uids = () => some(() => `u${count()}`, 2)
    const indexes = () => maybe(one('0', '1-2', '0,3-99', 'x'))
    const mode = one(
      { completions: maybe(count()) },
      { completionMode: 'Indexed', completions: count(), backoffLimitPerIndex: maybe(count()) },
    )
    const podFailurePolicy = maybe({ rules: [{ action: one('Ignore', 'FailJob', 'FailIndex'), onPodConditions: [{ type: 'Ready' }] }] })
    const spec = { ...mode, podFailurePolicy, parallelism: count(), suspend: maybe(true), activeDeadlineSeconds: maybe(9) }
    const job = owner(spec, {
      startTime: maybe(time()),
      succeeded: maybe(count()),
      failed: maybe(count()),
      completedIndexes: indexes(),
      failedIndexes: indexes(),
      uncountedTerminatedPods: maybe({ succeeded: uids(), failed: uids() }),
      conditions: maybe(conditions('Suspended', 'FailureTarget', 'SuccessCriteriaMet', 'Complete', 'Failed')),
    })
    planJob({ job, pods, record: undefined, now })
  },
  Service({ owner, pods, one, some, maybe, count, metadata }) {
    const ports = () => some(() => ({ port: 80, targetPort: one(80, 'named') }), 1)
    const ipFamilies = one(['IPv4'], ['IPv6'], ['IPv6', 'IPv4'], undefined)
    const service = owner({ ports: ports(), ipFamilies, clusterIP: maybe('None'), publishNotReadyAddresses: maybe(true) })
    const slices = some((at) => ({
      metadata: metadata(`e${at}`, { ownerReferences: [{ uid: one('s', 's', 'other') }] }),
      addressType: one('IPv4', 'IPv6', 'FQDN'),
      ports: maybe(ports()),
      endpoints: one(
        undefined,
        some(() => ({ addresses: ['10.0.0.1'], targetRef: one(undefined, { uid: `u${count()}` }) })),
      ),
    }))
    planEndpoints(service, pods)
    planSlices({ service, pods, slices, nodeOf: (name) => (name === 'gone' ? undefined : { metadata: {} }), endpointsMax: one(1, 2, 100) })
  },
}

for (const [kind, plan] of Object.entries(plans))
  t.test(`no ${kind} that a user can write trips an assertion`, async (t) => {
    const failures = []
    for (let seed = 0; seed < Number(process.env.SEEDS ?? 1500) && failures.length < 3; seed++)
      try {
        plan(drawing(createRandom(`${kind}/${seed}`)))
      } catch (error) {
        failures.push(`seed ${seed}: ${error.stack}`)
      }
    t.strictSame(failures, [])
  })
