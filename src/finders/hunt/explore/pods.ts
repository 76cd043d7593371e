/** What --explore needs to know about pods: whether they are still on their way, or will never start. */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'

type Condition = { readonly type: string; readonly status: string }

export const ofKind = (objects: readonly KubeObject[], kind: string): Unstructured[] =>
  objects.filter((one) => one.kind === kind) as Unstructured[]
const isReadyOrDone = ({ status }: Unstructured): boolean =>
  status?.phase === 'Succeeded' || status?.conditions?.some(({ type, status }: Condition) => type === 'Ready' && status === 'True')
const isRunningJob = ({ metadata, status }: Unstructured): boolean =>
  status?.phase === 'Running' && metadata.ownerReferences?.[0]?.kind === 'Job'
/** Whether a pod has crashed, or has a readiness gate, whose controller may be absent. */
const mayNeverBeReady = ({ spec, status }: Unstructured): boolean =>
  spec.readinessGates?.length > 0 || status?.containerStatuses?.some(({ restartCount }: { restartCount: number }) => restartCount > 0)
/** Warnings that a pod gets on a normal start. */
const harmlessWarnings = ['Unhealthy', 'FailedScheduling']

export const unreadyPods = (objects: readonly KubeObject[]): Unstructured[] => ofKind(objects, 'Pod').filter((pod) => !isReadyOrDone(pod))

/** The objects with a warning, such as a pod whose volume or image is missing. */
export function warnedUids(objects: readonly KubeObject[]): Set<string | undefined> {
  return new Set(
    ofKind(objects, 'Event').flatMap(({ type, reason, involvedObject }) =>
      type === 'Warning' && !harmlessWarnings.includes(reason) ? involvedObject?.uid : [],
    ),
  )
}

/** Whether a pod is starting, stopping or running a Job. It can write nothing for seconds, so that the cluster only looks idle. */
export function hasPodInTransit(objects: readonly KubeObject[]): boolean {
  const warned = warnedUids(objects)
  const isMoving = (pod: Unstructured): boolean => {
    if (pod.metadata.deletionTimestamp) return !pod.metadata.finalizers?.length
    const isStuck = !pod.spec.nodeName || warned.has(pod.metadata.uid) || pod.status?.phase === 'Failed' || mayNeverBeReady(pod)
    return !isStuck && (!isReadyOrDone(pod) || isRunningJob(pod))
  }
  const isWaitingForMinReady = ({ spec, status }: Unstructured): boolean =>
    spec.minReadySeconds > 0 && status?.readyReplicas > (status?.availableReplicas ?? 0)
  return (
    ofKind(objects, 'Pod').some(isMoving) ||
    [...ofKind(objects, 'Deployment'), ...ofKind(objects, 'StatefulSet')].some(isWaitingForMinReady)
  )
}

/**
 * A StatefulSet's rolling update does not replace a pod that never became ready, even after its template is reverted. Kubernetes leaves
 * that to the user ("Forced rollback" in its documentation), so it is not the operator's bug.
 */
export function podsBlockingRollback(objects: readonly KubeObject[]): Unstructured[] {
  const sets = ofKind(objects, 'StatefulSet').filter(({ spec }) => spec.updateStrategy?.type !== 'OnDelete')
  return unreadyPods(objects).filter(({ metadata: { ownerReferences, labels, deletionTimestamp } }) => {
    const owner = sets.find(({ metadata }) => metadata.uid === ownerReferences?.[0]?.uid)
    return owner && !deletionTimestamp && labels?.['controller-revision-hash'] !== owner.status?.updateRevision
  })
}
