/** Computes the writes that take the store from its current state back to a checkpoint. */
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { KeyValue } from '../../store/protocol.js'
import { decode, deletions, encode, prefixes, type Snapshot, type Write } from './keyspace.js'
import type { Unstructured } from './kinds.js'
import { liveKeys } from './live-keys.js'

export interface RestorePlan {
  readonly writes: readonly Write[]
  /** The checkpoint, with the new UIDs of the pods that run again. */
  readonly saved: Snapshot
  /** Those that do not resume, as the checkpoint has them. */
  readonly rerun: readonly Unstructured[]
  /** Whether a deleted object returns with its old UID. */
  readonly revives: boolean
  /** Whether a namespace that is being deleted becomes active again. */
  readonly reopensNamespace: boolean
}

const uidPattern = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g
const isTerminal = ({ status }: Unstructured): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed'

/** `isLost` tells whether a pod's containers were lost or changed, which the store may not show. A pod that `resumes` keeps its status. */
export function planRestore(
  checkpoint: Snapshot,
  current: Snapshot,
  isLost: (pod: Unstructured) => boolean,
  newUid: () => string,
  resumes: (pod: Unstructured) => boolean = () => false,
): RestorePlan {
  // A kubelet cannot take a pod back to an earlier state. Such a pod gets a new UID and runs again.
  const uids = new Map<string, string>()
  for (const [key, item] of checkpoint) {
    const pod = key.startsWith(prefixes.pods) ? decode(item) : undefined
    if (pod && !isTerminal(pod) && (isLost(pod) || !isSameRun(pod, decode(current.get(key))))) uids.set(pod.metadata.uid ?? '', newUid())
  }
  const saved = uids.size === 0 ? checkpoint : withUids(checkpoint, uids)
  const isLive = liveKeys(saved, current)
  const writes = deletions(current, saved, ({ key }) => !isLive(key))
  const rerun: Unstructured[] = []
  let [revives, reopensNamespace] = [false, false]
  for (const [key, item] of saved) {
    const live = current.get(key)
    if (isLive(key) || (live && Buffer.compare(live.value, item.value) === 0)) continue
    const [object, liveObject] = [decode(item), decode(live)]
    const isSameObject = live && object?.metadata.uid === liveObject?.metadata.uid
    reopensNamespace ||= key.startsWith(prefixes.namespaces) && liveObject?.metadata.deletionTimestamp !== undefined
    let { value } = item
    let previous = false
    if (object && key.startsWith(prefixes.pods) && !isTerminal(object)) {
      if (isSameObject) previous = true
      else if (!resumes(object)) rerun.push(object)
      if (isSameObject || !resumes(object)) value = encode({ ...object, status: isSameObject ? liveObject?.status : pendingStatus(object) })
    } else if (!isSameObject && !key.startsWith(prefixes.events)) revives = true
    if (!live || Buffer.compare(live.value, value) !== 0)
      writes.push({ operation: { type: 'put', key, value, previous }, bytes: value.length + (live?.value.length ?? 0) })
  }
  // Pods go last, so that a controller sees its own object disappear before it misses the pods.
  const rank = ({ operation }: Write) => Number(operation.key.startsWith(prefixes.pods))
  return { writes: writes.sort((a, b) => rank(a) - rank(b)), saved, rerun, revives, reopensNamespace }
}

/** Deletes the pods that a restore kept, but whose run ended between its read and its write. The next restore runs them again. */
export function planLostPods({ writes, saved }: RestorePlan, replaced: Snapshot): Write[] {
  return writes.flatMap(({ operation, bytes }): Write[] => {
    const { key } = operation
    const pod = operation.type === 'put' && operation.previous ? decode(saved.get(key)) : undefined
    return pod && !isSameRun(pod, decode(replaced.get(key))) ? [{ operation: { type: 'delete', key }, bytes }] : []
  })
}

function isSameRun(pod: Unstructured, live: Unstructured | undefined): boolean {
  if (!live || isTerminal(live)) return false
  const { uid, deletionTimestamp } = live.metadata
  return uid === pod.metadata.uid && deletionTimestamp === pod.metadata.deletionTimestamp && semanticallyEqual(live.spec, pod.spec)
}

function pendingStatus({ status: { qosClass, resourceClaimStatuses, conditions = [] } = {} }: Unstructured): object {
  const scheduled = conditions.filter(({ type }: { type: string }) => type === 'PodScheduled')
  return {
    phase: 'Pending',
    ...(scheduled.length > 0 && { conditions: scheduled }),
    qosClass,
    ...(resourceClaimStatuses && { resourceClaimStatuses }),
  }
}

/** Also rewrites owner references and endpoints. Latin-1 preserves every other byte. */
function withUids(snapshot: Snapshot, uids: ReadonlyMap<string, string>): Snapshot {
  const rewrite = (value: Uint8Array) =>
    Buffer.from(
      Buffer.from(value)
        .toString('latin1')
        .replace(uidPattern, (uid) => uids.get(uid) ?? uid),
      'latin1',
    )
  return new Map([...snapshot].map(([key, item]) => [key, { ...item, value: rewrite(item.value) }]))
}

/**
 * Deletes what controllers wrote from stale caches just after a restore: events, the contents of removed namespaces, dependents of removed
 * owners, removed objects that were created again, surplus replicas, and new objects that are already terminating. `before` is the state
 * that the restore replaced.
 */
export function planSweep(saved: Snapshot, before: Snapshot, current: Snapshot): Write[] {
  const isLive = liveKeys(saved, current)
  let uids: Set<string | undefined> | undefined
  const exists = ({ uid }: { readonly uid: string }): boolean => {
    uids ??= new Set([...current.values()].map((item) => decode(item)?.metadata.uid))
    return uids.has(uid)
  }
  return deletions(current, saved, (item: KeyValue) => {
    const { key } = item
    if (isLive(key)) return false
    const { namespace, deletionTimestamp, ownerReferences: owners = [] } = decode(item)?.metadata ?? {}
    if (deletionTimestamp || (namespace && !current.has(prefixes.namespaces + namespace))) return true
    if (
      key.startsWith(prefixes.pods) &&
      owners.some(({ kind, name }) => kind === 'ReplicaSet' && isComplete(saved, current, `${namespace}/${name}`))
    )
      return true
    return owners.length > 0 ? !owners.some(exists) : key.startsWith(prefixes.events) || before.has(key)
  })
}

/** Whether the checkpoint's own pods give a ReplicaSet, named NAMESPACE/NAME, all its replicas. */
function isComplete(saved: Snapshot, current: Snapshot, name: string): boolean {
  const owner = decode(current.get(prefixes.replicaSets + name))
  const isReplica = (key: string): boolean => {
    const pod = key.startsWith(prefixes.pods + name) ? decode(current.get(key)) : undefined
    if (!pod || isTerminal(pod) || pod.metadata.deletionTimestamp) return false
    return pod.metadata.ownerReferences?.some(({ uid }) => uid === owner?.metadata.uid) ?? false
  }
  return owner !== undefined && [...saved.keys()].filter(isReplica).length >= owner.spec.replicas
}

/** These follow the addresses of pods, which a reset does not restore. */
export const isEndpointsKey = (key: string): boolean => key.startsWith(prefixes.endpoints) || key.startsWith(prefixes.endpointSlices)

/** The keys of the checkpoint's objects that have been deleted, replaced, orphaned or given another spec since they were restored. */
export function disturbedKeys(saved: Snapshot, current: Snapshot): string[] {
  const isLive = liveKeys(saved, current)
  const identityOf = (item: KeyValue): object => {
    const { uid, generation, deletionTimestamp, ownerReferences } = decode(item)?.metadata ?? {}
    return { uid, generation, deletionTimestamp, ownerReferences }
  }
  const isDisturbed = (item: KeyValue): boolean => {
    const live = current.get(item.key)
    if (live && (Buffer.compare(live.value, item.value) === 0 || isEndpointsKey(item.key))) return false
    if (isLive(item.key) || item.key.startsWith(prefixes.events) || decode(item)?.metadata.deletionTimestamp) return false
    return !live || !semanticallyEqual(identityOf(item), identityOf(live))
  }
  return [...saved.values()].filter(isDisturbed).map(({ key }) => key)
}
