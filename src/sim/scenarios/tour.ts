/**
 * A tour of all that is promised of a cluster: a Deployment is rolled and scaled, a Job runs, a Service has endpoints, pods ask for more
 * than there is, are evicted and bound again, owners and a namespace go, finalizers hold, leases pass on. A kubelet and a controller
 * crash on the way. It is there so that every checker has something to see (docs/internals/mutants.md): a bug that one of them would
 * find shows in one run. Plans add faults.
 */
import { sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import { kubernetesInvariants } from '../../chaos/invariants/kubernetes/catalogue.js'
import { defaultMask, sameEndState } from '../../chaos/invariants/kubernetes/same-end-state.js'
import { createMonitor } from '../../chaos/invariants/monitor.js'
import type { Observed } from '../../chaos/invariants/observed.js'
import { describeViolation } from '../../chaos/invariants/violation.js'
import { runPlan } from '../../chaos/nemesis.js'
import { type ApiObject, configMaps, deployments, jobs, namespaces, pods, serviceAccounts, services } from '../../client/resources.js'
import { isConflict, reasonOf } from '../../client/status-error.js'
import type { Stagehand } from '../stagehand.js'
import type { ScenarioMutant } from './mutants.js'
import { observeObjects } from './observer.js'
import { mustHold, mustPass, type Scenario } from './scenario.js'
import { configMap, deployment, job, namespace, neverReady, pod, service, shortLived, subresource } from './tour/objects.js'
import { playBudget, playDaemonSet, playLease, playStatefulSet } from './tour/played.js'
import { callWitnesses } from './tour/witnesses.js'

/** Shorter than the checkers' own, so that a run need not last long. */
const bounds = { reactionMs: 8_000, convergenceMs: 30_000 }
const nodeNames = ['node-1', 'node-2']
/** What clients write by chance, and what a user plays, is not what faults may change. */
const mask = { ...defaultMask, kinds: new Set([...defaultMask.kinds, 'ConfigMap']) }
/** Longer than anything takes to be overdue. */
const overdueMs = 12_000
const quietMs = 5_000

export const tour: Scenario = {
  name: 'tour',
  description: 'exercises every Kubernetes invariant while a kubelet and a controller crash',
  cast: 'cluster',
  // One replica: the store is not what this is about.
  world: () => ({ nodes: nodeNames.length, replicas: 1 }),
  async play(hand, { mutants = [], plan, reference, onPlan, onResult, onEnd }) {
    const { context, stage } = hand
    const over = new AbortController()
    const invariants = reference ? [...kubernetesInvariants, sameEndState(reference, mask)] : kubernetesInvariants
    const monitor = createMonitor({ bounds, invariants })
    let fail: (error: CodedError) => void = () => {}
    const broken = new Promise<never>((_, reject) => {
      fail = reject
    })
    let hasFailed = false
    // A run that has failed need not go on.
    const observe = (event: Observed): void => {
      const [first] = monitor.observe(event)
      if (!first || hasFailed) return
      hasFailed = true
      // A broken watch is often the cause of the violation, so it is reported with it.
      const violations = [first, ...witnesses.judge().slice(0, 2)]
      fail(new CodedError('Violated', violations.map(describeViolation).join('\n'), { details: { violations } }))
    }
    const witnesses = callWitnesses(hand, over.signal)
    observeObjects(hand, (event) => {
      witnesses.changed(event)
      observe(event)
    })
    const played = async (): Promise<void> => {
      if (plan) onPlan?.(plan)
      const faults = plan && runPlan(stage, plan, { workload: false })
      // A plan without steps asks for a run without faults.
      await walk(hand, observe, { mutants: mutants as readonly ScenarioMutant[], crashes: plan?.steps.length !== 0 })
      const result = await faults
      if (result) {
        onResult?.(result)
        mustPass(result)
      }
      await witnesses.written
      await rest(hand, observe)
    }
    await Promise.race([played(), broken]).finally(() => over.abort())
    // What is under way when the watches are closed belongs to nobody.
    await sleep(context.clock, 100)
    mustHold([...monitor.violations, ...witnesses.judge(), ...monitor.finish()])
    onEnd?.(monitor.world.everything())
  },
}

interface Walk {
  readonly mutants: readonly ScenarioMutant[]
  readonly crashes: boolean
}

type Observe = (event: Observed) => void

async function walk(hand: Stagehand, observe: Observe, { mutants, crashes }: Walk): Promise<void> {
  const { client, until, kill, context } = hand
  const crash = (actor: string): void => {
    if (!crashes) return
    const timeMs = context.clock.monotonic()
    observe({ type: 'FAULT', id: actor, phase: 'begin', timeMs })
    kill(actor)
    observe({ type: 'FAULT', id: actor, phase: 'end', timeMs })
  }
  // Whoever makes a Pod by hand has to wait for the account that it runs as.
  await until('the service account exists', async () => (await client.get(serviceAccounts, 'default', { namespace })) !== undefined)
  await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: shortLived } })
  await until('the Deployments are created', async () => {
    for (const one of [deployment('web', namespace, 3, 'busybox:1'), deployment('gone', shortLived, 1, 'busybox:1')])
      await client
        .get(deployments, one.metadata.name, { namespace: one.metadata.namespace ?? '' })
        .catch(() => client.create(deployments, one))
    return true
  })
  await client.create(services, service)
  await client.create(jobs, job)
  await client.create(pods, neverReady)
  const aside = Promise.all([
    playStatefulSet(hand),
    playDaemonSet(hand, nodeNames.length),
    playLease(hand, mutants),
    holdByFinalizer(hand),
    cascade(hand),
    crowd(hand),
  ])
  aside.catch(() => {})
  await available(hand, 3, 'busybox:1')
  await playBudget(hand)
  await rebind(hand)
  await evict(hand)
  await available(hand, 3, 'busybox:1')
  await patch(hand, { template: { spec: { containers: [{ name: 'main', image: 'busybox:2' }] } } })
  await available(hand, 3, 'busybox:2')
  crash('kubelet-node-1')
  await client.delete(namespaces, shortLived)
  await patch(hand, { replicas: 12 })
  await available(hand, 12, 'busybox:2')
  await patch(hand, { replicas: 2 })
  await available(hand, 2, 'busybox:2')
  await aside
}

/** Everything comes to rest; then a controller starts again, looks at everything, and finds nothing to do. */
async function rest({ client, until, kill, context }: Stagehand, observe: Observe): Promise<void> {
  await until('the Job is complete', async () => {
    const { status } = await client.get(jobs, 'batch', { namespace })
    return (status?.conditions ?? []).some(({ type, status: is }) => type === 'Complete' && is === 'True')
  })
  await until('the namespace is gone', () =>
    client.get(namespaces, shortLived).then(
      () => false,
      (error) => reasonOf(error) === 'NotFound',
    ),
  )
  for (let waited = 0; waited < overdueMs + quietMs; waited += 1_000) {
    if (waited === overdueMs) {
      observe({ type: 'QUIET', timeMs: context.clock.monotonic() })
      kill('replicaset-controller')
    }
    observe({ type: 'TIME', timeMs: context.clock.monotonic() })
    await sleep(context.clock, 1_000)
  }
}

async function available({ client, until }: Stagehand, replicas: number, image: string): Promise<void> {
  await until(`${replicas} pods of ${image} are available`, async () => {
    const { status, metadata, spec } = await client.get(deployments, 'web', { namespace })
    return (
      spec?.template.spec?.containers[0]?.image === image &&
      status?.observedGeneration === metadata.generation &&
      status?.replicas === replicas &&
      status.updatedReplicas === replicas &&
      status.availableReplicas === replicas
    )
  })
}

async function patch({ client, until }: Stagehand, spec: object): Promise<void> {
  await until('the Deployment is changed', async () => {
    await client.patch(deployments, 'web', 'strategic', { spec }, { namespace })
    return true
  })
}

async function readyPod({ client }: Stagehand): Promise<string> {
  const { items } = await client.list(pods, { namespace, labelSelector: 'app=web' })
  const ready = items.find(
    ({ metadata, status }) =>
      !metadata.deletionTimestamp && (status?.conditions ?? []).some(({ type, status: is }) => type === 'Ready' && is === 'True'),
  )
  if (!ready) throw new CodedError('NotYet', 'no pod is ready')
  return ready.metadata.name
}

/** A pod that runs is bound once more, to the other node: that must be refused. */
async function rebind(hand: Stagehand): Promise<void> {
  const { client } = hand
  const name = await readyPod(hand)
  const { spec } = await client.get(pods, name, { namespace })
  const other = nodeNames.find((node) => node !== spec?.nodeName) ?? ''
  const binding = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name, namespace },
    target: { apiVersion: 'v1', kind: 'Node', name: other },
  }
  try {
    await client.create(subresource('v1', 'Binding'), binding as ApiObject, { name, subresource: 'binding' })
  } catch (error) {
    if (!isConflict(error)) throw error
  }
}

async function evict(hand: Stagehand): Promise<void> {
  const name = await readyPod(hand)
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } }
  await hand.client.create(subresource('v1', 'Eviction'), eviction as ApiObject, { name, subresource: 'eviction' })
}

/** A ConfigMap that waits for its finalizer is written to meanwhile, and goes when the finalizer does. */
async function holdByFinalizer({ client, context }: Stagehand): Promise<void> {
  const name = 'held'
  await client.create(configMaps, configMap(name, { finalizers: ['example.com/hold'] }))
  await client.delete(configMaps, name, { namespace })
  await sleep(context.clock, 300)
  await client.patch(configMaps, name, 'merge', { data: { seen: 'yes' } }, { namespace })
  await sleep(context.clock, 300)
  await client.patch(configMaps, name, 'merge', { metadata: { finalizers: null } }, { namespace })
}

/** An owner goes, and what it owned goes after it. */
async function cascade({ client, context }: Stagehand): Promise<void> {
  const owner = await client.create(configMaps, configMap('owner'))
  const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner.metadata.uid ?? '' }
  await client.create(configMaps, configMap('owned', { ownerReferences: [reference] }))
  await sleep(context.clock, 1_000)
  await client.delete(configMaps, 'owner', { namespace, propagationPolicy: 'Background' })
}

/** More pods than there is room for: each takes most of a node. */
async function crowd({ client, context }: Stagehand): Promise<void> {
  const names = Array.from({ length: nodeNames.length + 1 }, (_, i) => `big-${i + 1}`)
  for (const name of names) await client.create(pods, pod(name, { cpu: '5' }))
  await sleep(context.clock, 4_000)
  for (const name of names) await client.delete(pods, name, { namespace })
}
