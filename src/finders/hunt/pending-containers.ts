/** Recognizes pods whose programs may be about to start or exit. No actor knows when a program will do that. */
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { warnedUids } from './explore/pods.js'
import type { StoredEvent } from './observer.js'

const startWaitMs = 10_000
/** A container may never exit. */
const exitWaitMs = 2_000

/** `events` holds each object's last event in one run. Each wait counts from the pod's last write. */
export function hasPendingContainer(events: readonly StoredEvent[], nowMs: number): boolean {
  const latest = events.filter(({ type }) => type !== 'DELETED')
  const warned = warnedUids(latest.map(({ object }) => object))
  return latest.some(
    ({ object, timeMs }) =>
      object.apiVersion === 'v1' &&
      object.kind === 'Pod' &&
      !warned.has(object.metadata.uid) &&
      nowMs - timeMs < waitMsOf(object as Unstructured),
  )
}

function waitMsOf({ metadata, spec, status }: Unstructured): number {
  if (!spec.nodeName) return 0
  const isInitializing = status?.initContainerStatuses?.some(({ state }: { state?: { running?: object } }) => state?.running)
  if (metadata.deletionTimestamp) return exitWaitMs
  if (status?.phase === 'Pending') return isInitializing ? exitWaitMs : startWaitMs
  return status?.phase === 'Running' && metadata.ownerReferences?.[0]?.kind === 'Job' ? exitWaitMs : 0
}
