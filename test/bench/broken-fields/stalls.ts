/** Decides whether the workloads of an installed application come up and stay up. The cluster's clock skips delays and back-offs. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../src/library/index.js'
import { containersOf, isWorkload, type Manifest, namespaceOf, probesOf, refOf } from './applications.js'

export interface Stall {
  readonly workload: Manifest
  readonly evidence: string
}

const statusesOf = ({ status }: Manifest): Manifest[] => [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]

/** Whether the pod belongs to the workload, going by the names that controllers give their dependents. */
export function isPodOf(workload: Manifest, pod: Manifest): boolean {
  const { kind, name = '' } = pod.metadata.ownerReferences?.[0] ?? {}
  const middle = { Deployment: 'ReplicaSet', CronJob: 'Job' }[workload.kind as string]
  const owner = middle ? name.replace(/-[^-]+$/, '') : name
  return namespaceOf(pod) === namespaceOf(workload) && kind === (middle ?? workload.kind) && owner === workload.metadata.name
}

function isUp({ kind, spec, status = {} }: Manifest): boolean {
  if (kind === 'CronJob') return Boolean(status.lastSuccessfulTime || !status.lastScheduleTime)
  if (kind === 'Job') return status.succeeded >= (spec.completions ?? 1)
  if (kind === 'DaemonSet') return status.observedGeneration > 0 && (status.numberAvailable ?? 0) >= status.desiredNumberScheduled
  return (status.availableReplicas ?? 0) >= spec.replicas
}

export const podsIn = (cluster: Cluster): Promise<Manifest[]> => cluster.client.list('pods', { allNamespaces: true })

/** Returns the pods once the components have no work, and no pod has changed between two polls. */
async function podsAtRest(cluster: Cluster): Promise<Manifest[]> {
  let before = ''
  for (let looks = 0; looks < 200; looks++) {
    await cluster.settled({ timeoutMs: 120_000 })
    const pods = await podsIn(cluster)
    const now = pods.map(({ metadata }) => metadata.resourceVersion).join()
    if (now === before) return pods
    before = now
    await sleep(pods.flatMap(statusesOf).some(({ state }) => state.waiting) ? 250 : 40)
  }
  throw new Error('The pods did not come to rest')
}

/** Runs a new pod to its end. That shows that the nodes have had the time to start the application's pods too. */
async function runControlPod(cluster: Cluster): Promise<void> {
  const spec = { restartPolicy: 'Never', containers: [{ name: 'control', image: 'control:1' }] }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'control', namespace: 'kube-public' }, spec }
  await cluster.apply(pod)
  await cluster.waitFor('pod/control', 'jsonpath={.status.phase}=Succeeded', { namespace: 'kube-public', timeoutMs: 120_000 })
  await cluster.delete(pod)
}

/** How far to advance the clock in one step. A step is longer than every delay and period in the manifests. */
function stepSecondsOf(objects: readonly Manifest[]): number {
  const probes = containersOf(objects).flatMap(probesOf)
  const delays = probes.flatMap(({ initialDelaySeconds = 0, periodSeconds = 10 }) => [initialDelaySeconds, periodSeconds])
  return 1 + Math.max(30, ...delays, ...objects.map(({ kind, spec }) => (kind === 'CronJob' ? 60 : (spec?.minReadySeconds ?? 0))))
}

function evidenceOf(pods: readonly Manifest[]): string {
  const describe = ({ name, state, ready, restartCount }: Manifest) =>
    `${name} ${state.waiting?.reason ?? state.terminated?.reason ?? (ready ? 'ready' : 'not ready')}, ${restartCount} restarts`
  return [...new Set(pods.map((pod) => statusesOf(pod).map(describe).join('; ') || pod.status.phase))].join(' | ') || 'no pod'
}

/**
 * Advances the clock step by step. Returns undefined once the application is up, or else the workload that stalls.
 * - The application is up when all workloads have been available, without a restart, for `needed` steps. That is long enough for a failing
 *   liveness probe of the original to cause a restart.
 * - A workload stalls if it is down or keeps restarting after `patience` steps without progress. Shortly before that, a control pod runs,
 *   to show that the nodes are not just slow.
 */
export async function findStall(cluster: Cluster, objects: readonly Manifest[], original: readonly Manifest[]): Promise<Stall | undefined> {
  const thresholds = containersOf(original).map(({ livenessProbe }) => (livenessProbe ? (livenessProbe.failureThreshold ?? 3) : 0))
  const needed = Math.max(...thresholds) + 2
  const patience = Math.max(6, 2 * needed)
  const workloads = objects.filter(isWorkload)
  const started = new Set<string>()
  let [stable, idle, restarts] = [0, 0, 0]
  for (let step = 0; step < 300; step++) {
    const pods = await podsAtRest(cluster)
    const live = await Promise.all(workloads.map((one) => cluster.client.get(refOf(one), { namespace: namespaceOf(one) })))
    const down = workloads.find((_, i) => !isUp(live[i] as Manifest))
    const restartsNow = pods.flatMap(statusesOf).reduce((sum, { restartCount }) => sum + restartCount, 0)
    stable = down || restartsNow > restarts ? 0 : stable + 1
    restarts = restartsNow
    if (stable >= needed) return undefined
    const known = started.size
    for (const pod of pods.filter(({ metadata }) => metadata.ownerReferences?.[0].kind !== 'Job'))
      for (const { name, ready } of statusesOf(pod)) started.add(`${pod.metadata.uid} ${name} ${ready}`)
    idle = started.size > known ? 0 : idle + 1
    if (idle === patience - 2) await runControlPod(cluster)
    const restarting = workloads.find((one) => pods.some((pod) => isPodOf(one, pod) && statusesOf(pod).some((it) => it.restartCount > 2)))
    const workload = down ?? restarting
    if (workload && idle >= patience) return { workload, evidence: evidenceOf(pods.filter((pod) => isPodOf(workload, pod))) }
    await cluster.clock.advance(1000 * stepSecondsOf(objects))
  }
  throw new Error('The application neither came up nor stalled in 300 steps')
}
