/** Computes the writes that take the store from its current state back to a checkpoint. */

import { latin1 } from '../../../../base/bytes.js'
import { semanticallyEqual } from '../../../../kubernetes/api/meta/equality.js'
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import { isReady } from '../is-ready.js'
import { decode, deletions, encode, isSameValue, prefixes, type Snapshot, type Write } from '../keyspace.js'
import type { Unstructured } from '../kinds.js'
import { liveKeys } from './live-keys.js'

export type PodsByKey = ReadonlyMap<string, Unstructured>

export interface RestorePlan {
  readonly writes: readonly Write[]
  /** The checkpoint, with the new UIDs of the pods that run again. */
  readonly saved: Snapshot
  /** The pods that get new containers in this reset, as the checkpoint has them. */
  readonly rerun: PodsByKey
}

/** What the store does not show about a pod of the checkpoint. */
export interface PodFacts {
  /** Without a kubelet, a pod is restored like any other object. */
  hasKubelet(pod: Unstructured): boolean
  /** Its containers were lost or changed. */
  isLost(pod: Unstructured): boolean
  /** Its node can recreate running containers, so that the pod keeps its status and address. */
  canResume(pod: Unstructured): boolean
  newUid(): string
}

const uidPattern = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g

/** `started` has the pods that this reset has already run again. */
export function planRestore(checkpoint: Snapshot, current: Snapshot, facts: PodFacts, started: PodsByKey): RestorePlan {
  const uids = new Map<string, string>()
  const rerun = new Map<string, Unstructured>()
  /** The pods that do not get the checkpoint's status. */
  const statuses = new Map<string, object>()
  for (const [key, item] of checkpoint) {
    const pod = key.startsWith(prefixes.pods) ? decode(item) : undefined
    if (!pod || isPodTerminal(pod) || !facts.hasKubelet(pod)) continue
    const now = current.get(key)
    const live = now && isSameValue(now.value, item.value) ? pod : decode(now)
    if (live && started.has(key) && isSameRun({ ...pod, status: live.status }, live)) {
      rerun.set(key, pod)
      statuses.set(key, live.status)
      continue
    }
    if (live && !facts.isLost(pod) && isSameRun(pod, live)) {
      if (!hasSameContainers(pod, live)) statuses.set(key, live.status)
      continue
    }
    // A kubelet cannot take a pod back to an earlier state. Such a pod gets a new UID and runs again.
    uids.set(pod.metadata.uid ?? '', facts.newUid())
    if (!pod.spec.nodeName || (isSteady(pod) && facts.canResume(pod))) continue
    rerun.set(key, pod)
    statuses.set(key, pendingStatus(pod))
  }
  const saved = uids.size === 0 ? checkpoint : withUids(checkpoint, uids)
  const isLive = liveKeys(saved, current)
  const writes = deletions(current, saved, ({ key }) => !isLive(key))
  for (const [key, item] of saved) {
    const live = current.get(key)
    const status = statuses.get(key)
    const value = status ? encode({ ...(decode(item) as Unstructured), status }) : item.value
    if ((live && isSameValue(live.value, value)) || isLive(key)) continue
    writes.push({ operation: { type: 'put', key, value }, bytes: value.length + (live?.value.length ?? 0) })
  }
  // Pods go last, so that an operator sees its own object disappear before it misses the pods.
  const rank = ({ operation }: Write): number => Number(operation.key.startsWith(prefixes.pods))
  return { writes: writes.sort((a, b) => rank(a) - rank(b)), saved, rerun }
}

/** Whether the pod would stay as it is, if it were left alone. */
export const isSteady = (pod: Unstructured): boolean =>
  isReady(pod) && pod.spec.restartPolicy === 'Always' && !pod.spec.activeDeadlineSeconds && !pod.metadata.deletionTimestamp

const hasSameContainers = ({ status: a }: Unstructured, { status: b }: Unstructured): boolean =>
  a === b || semanticallyEqual([a?.initContainerStatuses, a?.containerStatuses], [b?.initContainerStatuses, b?.containerStatuses])

/** A pod that was still starting at the checkpoint is expected to have moved on. One that was Ready is not. */
function isSameRun(pod: Unstructured, live: Unstructured): boolean {
  if (isPodTerminal(live) || (isReady(pod) && !hasSameContainers(pod, live))) return false
  const { uid, deletionTimestamp } = live.metadata
  return uid === pod.metadata.uid && deletionTimestamp === pod.metadata.deletionTimestamp && semanticallyEqual(live.spec, pod.spec)
}

/** Keeps what others than the kubelet have written. */
function pendingStatus({ spec, status: { qosClass, resourceClaimStatuses, conditions = [] } = {} }: Unstructured): object {
  const types = ['PodScheduled', ...(spec.readinessGates ?? []).map(({ conditionType }: { conditionType: string }) => conditionType)]
  const kept = conditions.filter(({ type }: { type: string }) => types.includes(type))
  return {
    phase: 'Pending',
    ...(kept.length > 0 && { conditions: kept }),
    qosClass,
    ...(resourceClaimStatuses && { resourceClaimStatuses }),
  }
}

/** Also rewrites owner references and endpoints. Latin-1 preserves every other byte. */
function withUids(snapshot: Snapshot, uids: ReadonlyMap<string, string>): Snapshot {
  const rewrite = (value: Uint8Array): Uint8Array => {
    const text = latin1(value)
    const rewritten = text.replace(uidPattern, (uid) => uids.get(uid) ?? uid)
    return rewritten === text ? value : Uint8Array.from(rewritten, (character) => character.charCodeAt(0))
  }
  return new Map([...snapshot].map(([key, item]) => [key, { ...item, value: rewrite(item.value) }]))
}
