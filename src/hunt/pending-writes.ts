/** Recognizes objects that Kubernetes itself is about to change. Until it does, the cluster only looks idle. */
import type { ContainerStatus } from '../api/types/core-v1.js'
import type { Unstructured } from '../cluster/handle/kinds.js'
import { warnedUids } from './explore/pods.js'
import type { StoredEvent } from './observer.js'

/** For a controller, the scheduler or a kubelet, which respond unless something is broken. */
const componentWaitMs = 10_000
/** For a container to exit, which it may never do. A simulated one takes less than a second by default. */
const containerWaitMs = 2_000

/** `events` holds each object's last event in one run, and `actors` names the cluster's components. Each wait counts from the object's last write. */
export function hasPendingWrite(events: readonly StoredEvent[], actors: readonly string[], nowMs: number, isSimulated = false): boolean {
  const latest = events.filter(({ type }) => type !== 'DELETED')
  const warned = warnedUids(latest.map(({ object }) => object))
  return latest.some((event) => {
    const object = event.object as Unstructured
    const ageMs = nowMs - event.timeMs
    if (ageMs >= componentWaitMs || warned.has(object.metadata.uid)) return false
    if (object.apiVersion !== 'v1' || object.kind !== 'Pod')
      return isUnobserved(object) && actors.includes(`${object.kind.toLowerCase()}-controller`)
    if (!object.spec.nodeName) return isNewToScheduler(object) && actors.includes('scheduler')
    return (isSimulated && (awaitsProbe(object) || isLeaving(object))) || ageMs < kubeletWaitMs(object)
  })
}

function isUnobserved({ apiVersion, kind, metadata, spec, status }: Unstructured): boolean {
  if (metadata.deletionTimestamp) return false
  if (apiVersion === 'batch/v1' && kind === 'Job')
    return !spec.managedBy && !spec.suspend && !status?.startTime && !status?.conditions?.length
  return apiVersion === 'apps/v1' && (status?.observedGeneration ?? 0) < (metadata.generation ?? 0)
}

/** A pod that is gated or unschedulable has a condition that says so. */
function isNewToScheduler({ metadata, spec, status }: Unstructured): boolean {
  return spec.schedulerName === 'default-scheduler' && !metadata.deletionTimestamp && !status?.conditions?.length
}

/** A simulated container's probes succeed at once. A real one may never be ready, so that is left to the workload's wait steps. */
function awaitsProbe({ status }: Unstructured): boolean {
  const containers: ContainerStatus[] = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
  return status?.phase === 'Running' && containers.some(({ state, ready }) => state?.running && !ready)
}

const isLeaving = ({ metadata }: Unstructured): boolean => Boolean(metadata.deletionTimestamp && !metadata.finalizers?.length)

function kubeletWaitMs({ metadata, status }: Unstructured): number {
  const isInitializing = status?.initContainerStatuses?.some(({ state }: { state?: { running?: object } }) => state?.running)
  if (metadata.deletionTimestamp) return containerWaitMs
  if (status?.phase === 'Pending') return isInitializing ? containerWaitMs : componentWaitMs
  return status?.phase === 'Running' && metadata.ownerReferences?.[0]?.kind === 'Job' ? containerWaitMs : 0
}
