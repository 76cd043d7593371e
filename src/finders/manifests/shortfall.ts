/** Decides whether a workload has converged to its spec, and describes what it lacks if not. */

import { type ClusterState, uidOf } from '../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../faults/verdicts/invariants/kinds.js'
import { unconverged } from '../../faults/verdicts/invariants/kubernetes/convergence.js'
import { conditionIs } from '../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Job } from '../../kubernetes/api/types/batch-v1.js'
import { isBatch, isKind, replicasOf } from './objects.js'
import type { TrackedPod } from './pod-tracker.js'

/**
 * Whether a container of the pod has exited and is being restarted. The effects of a stopped node do not count: its containers end with the
 * reason Unknown, and init containers that had succeeded run again.
 */
export function isCrashing({ pod: { status } }: TrackedPod): boolean {
  const failedInit = status?.initContainerStatuses?.filter(({ lastState }) => lastState?.terminated?.exitCode) ?? []
  return [...failedInit, ...(status?.containerStatuses ?? [])].some(
    ({ lastState }) => lastState?.terminated && lastState.terminated.reason !== 'Unknown',
  )
}

/** Describes what a workload lacks, such as 'has a pod that is pending'. Returns undefined if it has converged. */
export function shortfallOf(workload: KubeObject, pods: readonly TrackedPod[], cluster: ClusterState): string | undefined {
  if (isBatch(workload)) return jobShortfallOf(workload, cluster)
  if (pods.some(isCrashing)) return 'has a container that keeps exiting'
  // A Pod without a controller only has to have been ready once. It can fail later only because the check has stopped its node.
  const hasWorked = ({ pod, states }: TrackedPod): boolean =>
    pod.status?.phase === 'Succeeded' || states.some(({ state }) => state === 'ready')
  if (isKind(workload, 'Pod') && !pods.every(hasWorked)) return 'is not ready'
  const ready = pods.filter(({ state }) => state === 'ready').length
  if (isKind(workload, 'ReplicationController') && ready !== replicasOf(workload))
    return `wants ${replicasOf(workload)}, has ${ready} ready`
  const unsettled = pods.find(({ state }) => state !== 'ready' && state !== 'finished')
  return unconverged(workload) ?? (unsettled && `has a pod that is ${unsettled.state}`)
}

/** A Job has converged when it is complete, and a CronJob when its latest Job is. */
function jobShortfallOf(workload: KubeObject, cluster: ClusterState): string | undefined {
  const job = ofKind('batch/Job', workload) ?? cluster.dependents<Job>(uidOf(workload), 'batch/Job').at(-1)
  if (!job || !isMeantToRun(job) || conditionIs(job.status?.conditions, 'Complete', 'True')) return undefined
  return conditionIs(job.status?.conditions, 'Failed', 'True') ? 'has failed' : 'has not completed'
}

/** Whether a Job should make progress: it is neither suspended nor left to another controller. */
const isMeantToRun = ({ spec }: Job): boolean =>
  !spec?.suspend && spec?.parallelism !== 0 && (spec?.managedBy ?? 'kubernetes.io/job-controller') === 'kubernetes.io/job-controller'
