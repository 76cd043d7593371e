/** How a workload differs from what it wants. */
import { conditionIs } from '../../api/meta/conditions.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Job } from '../../api/types/batch-v1.js'
import { type ClusterState, uidOf } from '../../checks/invariants/cluster-state.js'
import { ofKind } from '../../checks/invariants/kinds.js'
import { unconverged } from '../../checks/invariants/kubernetes/convergence.js'
import { isBatch, isKind, replicasOf } from './objects.js'
import type { TrackedPod } from './pod-tracker.js'

/** The stop of a node ends containers with the reason Unknown, and its init containers run again afterwards. */
export function isCrashing({ pod: { status } }: TrackedPod): boolean {
  const failedInit = status?.initContainerStatuses?.filter(({ lastState }) => lastState?.terminated?.exitCode) ?? []
  return [...failedInit, ...(status?.containerStatuses ?? [])].some(
    ({ lastState }) => lastState?.terminated && lastState.terminated.reason !== 'Unknown',
  )
}

/** Continues a sentence that begins with "it". Undefined if the workload has converged. */
export function shortfallOf(workload: KubeObject, pods: readonly TrackedPod[], cluster: ClusterState): string | undefined {
  if (isBatch(workload)) {
    const job = ofKind('batch/Job', workload) ?? cluster.dependents<Job>(uidOf(workload), 'batch/Job').at(-1)
    if (!job || !isMeantToRun(job) || conditionIs(job.status?.conditions, 'Complete', 'True')) return undefined
    return conditionIs(job.status?.conditions, 'Failed', 'True') ? 'has failed' : 'has not completed'
  }
  if (pods.some(isCrashing)) return 'has a container that keeps exiting'
  // A pod that fails after it was ready has stopped with its node.
  const hasWorked = ({ pod, states }: TrackedPod): boolean =>
    pod.status?.phase === 'Succeeded' || states.some(({ state }) => state === 'ready')
  if (isKind(workload, 'Pod') && !pods.every(hasWorked)) return 'is not ready'
  const ready = pods.filter(({ state }) => state === 'ready').length
  if (isKind(workload, 'ReplicationController') && ready !== replicasOf(workload))
    return `wants ${replicasOf(workload)}, has ${ready} ready`
  const unsettled = pods.find(({ state }) => state !== 'ready' && state !== 'finished')
  return unconverged(workload) ?? (unsettled && `has a pod that is ${unsettled.state}`)
}

const isMeantToRun = ({ spec }: Job): boolean =>
  !spec?.suspend && spec?.parallelism !== 0 && (spec?.managedBy ?? 'kubernetes.io/job-controller') === 'kubernetes.io/job-controller'
