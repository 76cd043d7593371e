/** Finds the objects that were not at rest in a checkpoint. Their controllers rightly carry on with them after a reset. */
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import { isReady } from '../is-ready.js'
import { decode, type Snapshot } from '../keyspace.js'
import type { Unstructured } from '../kinds.js'
import { isSteady } from './restore-plan.js'

/** Their state follows the pods of their namespace, or of the cluster, without an owner reference. */
const followerKinds = [
  'PersistentVolumeClaim',
  'PersistentVolume',
  'VolumeAttachment',
  'ResourceClaim',
  'PodCertificateRequest',
  'PodDisruptionBudget',
  'ResourceQuota',
]
const replicatedKinds = ['Deployment', 'ReplicaSet', 'StatefulSet', 'ReplicationController']

const byUid = (snapshot: Snapshot): Map<string | undefined, Unstructured> =>
  new Map([...snapshot.values()].flatMap((item) => decode(item) ?? []).map((object) => [object.metadata.uid, object]))

/** The result tells whether an object belongs to an unfinished workload: it has the same top-level owner, or follows its pods. */
export function unfinishedWork(saved: Snapshot, current: Snapshot): (object: Unstructured | undefined) => boolean {
  const before = byUid(saved)
  const after = byUid(current)
  function rootOf(object: Unstructured): string | undefined {
    const seen = new Set<string | undefined>()
    for (let uid = object.metadata.uid; ;) {
      const owners = (before.get(uid) ?? after.get(uid))?.metadata.ownerReferences
      const owner = owners?.find(({ controller }) => controller) ?? owners?.[0]
      if (!owner || seen.has(uid)) return uid
      seen.add(uid)
      uid = owner.uid
    }
  }
  const objects = [...before.values()]
  const autoscaled = new Set(
    objects
      .filter(({ kind }) => kind === 'HorizontalPodAutoscaler')
      .map(({ metadata, spec }) => `${spec?.scaleTargetRef?.kind} ${metadata.namespace}/${spec?.scaleTargetRef?.name}`),
  )
  const unfinished = objects.filter(
    (one) => autoscaled.has(`${one.kind} ${one.metadata.namespace}/${one.metadata.name}`) || isUnfinished(one, after.get(one.metadata.uid)),
  )
  const roots = new Set(unfinished.map(rootOf))
  const namespaces = new Set(unfinished.flatMap(({ metadata }) => [metadata.namespace, undefined]))
  const ending = new Set(unfinished.filter(({ kind }) => kind === 'Namespace').map(({ metadata }) => metadata.name))
  return (object) => {
    if (!object) return false
    const { namespace } = object.metadata
    return roots.has(rootOf(object)) || ending.has(namespace ?? '') || (followerKinds.includes(object.kind) && namespaces.has(namespace))
  }
}

/** `now` is the object after the reset. */
function isUnfinished(object: Unstructured, now: Unstructured | undefined): boolean {
  const { kind, metadata, spec, status } = object
  if (metadata.deletionTimestamp) return true
  if (kind === 'Pod') {
    if (!isReady(object)) return !isPodTerminal(object)
    // Its containers have ended or failed a probe by themselves, or it is still starting again.
    return now !== undefined && !now.metadata.deletionTimestamp && !isReady(now) && !(isSteady(object) && isPodTerminal(now))
  }
  if (kind === 'Node') return !isReady(object)
  if (kind === 'PersistentVolumeClaim') return status?.phase === 'Pending'
  if (kind === 'Job') {
    const hasEnded = status?.conditions?.some(({ type }: { type: string }) => type === 'Complete' || type === 'Failed')
    return !hasEnded && !spec?.suspend && (status?.active ?? 0) < Math.min(spec?.parallelism ?? 1, spec?.completions ?? Infinity)
  }
  // A pod that runs again must stay Ready for minReadySeconds again.
  const counted = spec?.minReadySeconds ? [status, now?.status] : [status]
  if (kind === 'DaemonSet') return counted.some((one) => (one?.numberAvailable ?? 0) !== one?.desiredNumberScheduled)
  return replicatedKinds.includes(kind) && counted.some((one) => (one?.availableReplicas ?? 0) !== spec?.replicas)
}
