/**
 * Exercises every Kubernetes invariant in one run, so that each checker can find its planted bug (src/cluster/sim/mutants/README.md). The tour
 * covers rollouts, scaling, Jobs, endpoints, overcommitted nodes, eviction, rebinding, cascading and namespace deletion, finalizers and
 * Leases. A kubelet and a controller crash along the way, and a plan can add more faults.
 */
import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { runPlan } from '../../../faults/nemesis.js'
import { injectedCodes } from '../../../faults/plan/plan.js'
import { kubernetesInvariants } from '../../../faults/verdicts/invariants/kubernetes/catalog.js'
import { sameEndState } from '../../../faults/verdicts/invariants/kubernetes/same-end-state.js'
import { createMonitor } from '../../../faults/verdicts/invariants/monitor.js'
import type { Observed } from '../../../faults/verdicts/invariants/observed.js'
import { describeViolation } from '../../../faults/verdicts/invariants/violation.js'
import {
  type ApiObject,
  configMaps,
  deployments,
  jobs,
  namespaces,
  pods,
  serviceAccounts,
  services,
} from '../../../kubernetes/client/resources.js'
import { isConflict, reasonOf } from '../../../kubernetes/client/status-error.js'
import { loadComponents } from '../mutants/load.js'
import type { ScenarioContext } from '../scenario-context.js'
import { observeObjects } from './observer.js'
import { mustHold, mustPass, type Scenario } from './scenario.js'
import { startClients } from './tour/clients.js'
import { configMap, deployment, job, namespace, neverReady, pod, service, shortLived, subresource } from './tour/objects.js'
import { createBudget, runDaemonSet, runStatefulSet } from './tour/workloads.js'

/** Shorter than the checkers' defaults, to keep the run short. */
const bounds = { reactionMs: 8_000, convergenceMs: 30_000 }
const nodeNames = ['node-1', 'node-2']
/** The clients write ConfigMaps at random, so the comparison with the reference run ignores them. */
const mask = { kinds: ['ConfigMap'] }
/** Longer than `bounds.reactionMs`, so that any missing reaction is overdue. */
const overdueMs = 12_000
const quietMs = 5_000

export const tour: Scenario = {
  name: 'tour',
  description: 'exercises every Kubernetes invariant while a kubelet and a controller crash',
  topology: 'cluster',
  // One replica is enough, because the tour does not test the store.
  settings: () => ({ nodes: nodeNames.length, replicas: 1 }),
  async run(sim, { mutants = [], plan, reference, isReference, reporter }) {
    const { context, faultTarget } = sim
    const over = new AbortController()
    const invariants = reference ? [...kubernetesInvariants, sameEndState(reference, mask)] : kubernetesInvariants
    const monitor = createMonitor({ bounds, invariants })
    let fail: (error: CodedError) => void = () => {}
    const broken = new Promise<never>((_, reject) => {
      fail = reject
    })
    let hasFailed = false
    // End the run at the first violation.
    const observe = (event: Observed): void => {
      const [first] = monitor.observe(event)
      if (!first || hasFailed) return
      hasFailed = true
      // A broken watch is often the cause of the violation, so it is reported with it.
      const violations = [first, ...clients.violations().slice(0, 2)]
      fail(new CodedError('Violated', violations.map(describeViolation).join('\n'), { details: { violations } }))
    }
    const clients = startClients(sim, plan ? injectedCodes(plan) : [], over.signal)
    observeObjects(sim, (event) => {
      clients.changed(event)
      observe(event)
    })
    const steps = async (): Promise<void> => {
      if (plan) reporter.planStarted(plan)
      const faults = plan && runPlan(faultTarget, plan, { workload: false })
      // A plan without steps selects a run without any faults.
      await exercise(sim, observe, { mutants, crashes: plan?.steps.length !== 0 })
      const result = await faults
      if (result) {
        reporter.planFinished(result)
        mustPass(result)
      }
      await clients.written
      await checkIdempotence(sim, observe)
    }
    await Promise.race([steps(), broken]).finally(() => over.abort())
    // Let the closed watches finish before the final checks.
    await sleep(context.clock, 100)
    mustHold([...monitor.violations, ...clients.violations(reporter.measured), ...monitor.finish()])
    if (isReference) reporter.finalObjects(monitor.cluster.everything())
  },
}

interface TourOptions {
  readonly mutants: readonly string[]
  readonly crashes: boolean
}

type Observe = (event: Observed) => void

async function exercise(sim: ScenarioContext, observe: Observe, { mutants, crashes }: TourOptions): Promise<void> {
  const { client, until, kill, context } = sim
  const { contestLease } = await loadComponents(mutants)
  const crash = (actor: string): void => {
    if (!crashes) return
    const timeMs = context.clock.monotonic()
    observe({ type: 'FAULT', id: actor, phase: 'begin', timeMs })
    kill(actor)
    observe({ type: 'FAULT', id: actor, phase: 'end', timeMs })
  }
  // Creating a Pod fails until its service account exists.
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
  const sideWorkloads = Promise.all([
    runStatefulSet(sim),
    runDaemonSet(sim, nodeNames.length),
    contestLease(client, context.clock),
    holdByFinalizer(sim),
    cascade(sim),
    crowd(sim),
  ])
  sideWorkloads.catch(() => {})
  await available(sim, 3, 'busybox:1')
  await createBudget(sim)
  await rebind(sim)
  await evict(sim)
  await available(sim, 3, 'busybox:1')
  await patch(sim, { template: { spec: { containers: [{ name: 'main', image: 'busybox:2' }] } } })
  await available(sim, 3, 'busybox:2')
  crash('kubelet-node-1')
  await client.delete(namespaces, shortLived)
  await patch(sim, { replicas: 12 })
  await available(sim, 12, 'busybox:2')
  await patch(sim, { replicas: 2 })
  await available(sim, 2, 'busybox:2')
  await sideWorkloads
}

/** Waits until the cluster is idle, and then restarts a controller, which must find nothing to do. */
async function checkIdempotence({ client, until, kill, context }: ScenarioContext, observe: Observe): Promise<void> {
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

async function available({ client, until }: ScenarioContext, replicas: number, image: string): Promise<void> {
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

async function patch({ client, until }: ScenarioContext, spec: object): Promise<void> {
  await until('the Deployment is changed', async () => {
    await client.patch(deployments, 'web', 'strategic', { spec }, { namespace })
    return true
  })
}

async function readyPod({ client }: ScenarioContext): Promise<string> {
  const { items } = await client.list(pods, { namespace, labelSelector: 'app=web' })
  const ready = items.find(
    ({ metadata, status }) =>
      !metadata.deletionTimestamp && (status?.conditions ?? []).some(({ type, status: is }) => type === 'Ready' && is === 'True'),
  )
  if (!ready) throw new CodedError('NotYet', 'no pod is ready')
  return ready.metadata.name
}

/** Binds a running pod to the other node. The API server must reject this. */
async function rebind(sim: ScenarioContext): Promise<void> {
  const { client } = sim
  const name = await readyPod(sim)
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

async function evict(sim: ScenarioContext): Promise<void> {
  const name = await readyPod(sim)
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } }
  await sim.client.create(subresource('v1', 'Eviction'), eviction as ApiObject, { name, subresource: 'eviction' })
}

/** Deletes a ConfigMap that has a finalizer, updates it, and then removes the finalizer. */
async function holdByFinalizer({ client, context }: ScenarioContext): Promise<void> {
  const name = 'held'
  await client.create(configMaps, configMap(name, { finalizers: ['example.com/hold'] }))
  await client.delete(configMaps, name, { namespace })
  await sleep(context.clock, 300)
  await client.patch(configMaps, name, 'merge', { data: { seen: 'yes' } }, { namespace })
  await sleep(context.clock, 300)
  await client.patch(configMaps, name, 'merge', { metadata: { finalizers: null } }, { namespace })
}

/** Deletes an owner, so that the garbage collector deletes its dependent. */
async function cascade({ client, context }: ScenarioContext): Promise<void> {
  const owner = await client.create(configMaps, configMap('owner'))
  const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner.metadata.uid ?? '' }
  await client.create(configMaps, configMap('owned', { ownerReferences: [reference] }))
  await sleep(context.clock, 1_000)
  await client.delete(configMaps, 'owner', { namespace, propagationPolicy: 'Background' })
}

/** Creates more pods than fit. Each requests most of a node's CPU. */
async function crowd({ client, context }: ScenarioContext): Promise<void> {
  const names = Array.from({ length: nodeNames.length + 1 }, (_, i) => `big-${i + 1}`)
  for (const name of names) await client.create(pods, pod(name, { cpu: '5' }))
  await sleep(context.clock, 4_000)
  for (const name of names) await client.delete(pods, name, { namespace })
}
