/**
 * The invariant that a controller creates no pod that the pod's owner does not need. Invariants that allow time to converge miss such a
 * pod, because the controller soon deletes it again.
 */
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../kubernetes/api/meta/owner-references.js'
import type { DaemonSet } from '../../../../kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../../kubernetes/api/types/core-v1.js'
import { type ClusterState, describeObject, downtimeOf, groupKindOf, uidOf } from '../cluster-state.js'
import { type Invariant, requestMsMax } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { nodeOf, podsPerNodeOf } from './daemon-set-per-node.js'
import { isActive } from './pods.js'

interface Owner extends KubeObject {
  readonly spec?: { readonly replicas?: number; readonly parallelism?: number }
  readonly status?: { readonly observedGeneration?: number }
}

/** For each kind of owner: its controller, and the most active pods that an owner allows. For a DaemonSet the limit is per node. */
const ownerKinds: Readonly<Record<string, { readonly controller: string; limitOf(owner: Owner): number }>> = {
  'apps/ReplicaSet': { controller: 'replicaset-controller', limitOf: ({ spec }) => spec?.replicas ?? 1 },
  ReplicationController: { controller: 'replicationcontroller-controller', limitOf: ({ spec }) => spec?.replicas ?? 1 },
  'batch/Job': { controller: 'job-controller', limitOf: ({ spec }) => spec?.parallelism ?? 1 },
  'apps/DaemonSet': { controller: 'daemonset-controller', limitOf: (owner) => podsPerNodeOf(owner as KubeObject as DaemonSet) },
}

/** A fault of at least this length can make a request time out. */
const longFaultMs = 10_000

export const createsOnce: Invariant = {
  name: 'NoSurplusPodCreated',
  description:
    'A ReplicaSet, ReplicationController, Job or DaemonSet gets no new pod while it has enough, unless a crash or a timeout has left the outcome of a create unknown.',
  source: 'pkg/controller/controller_utils.go (ControllerExpectations); KEP-5647',
  begin() {
    /** By the owner's uid and then by generation: the pod limit of each generation that the controller may still act on. */
    const limits = new Map<string, Map<number, number>>()
    /** The uids of pods that were adopted before they had a node. A DaemonSet's controller may not have seen where they went. */
    const adoptedUnplaced = new Set<string>()
    return {
      observe({ type, object, isInitial }, cluster) {
        if (type === 'DELETED') adoptedUnplaced.delete(uidOf(object))
        else if (isUnplacedDaemon(ofKind('Pod', object))) adoptedUnplaced.add(uidOf(object))
        if (groupKindOf(object) in ownerKinds) {
          if (type === 'DELETED') limits.delete(uidOf(object))
          else limits.set(uidOf(object), limitsAfter(limits.get(uidOf(object)), object as Owner))
        }
        const pod = type === 'ADDED' && !isInitial ? ofKind('Pod', object) : undefined
        const owner = pod && cluster.byUid(controllerOf(pod)?.uid ?? '')
        const known = owner && limits.get(uidOf(owner))
        if (!pod || !owner || !known) return undefined
        const isRival = (other: Pod): boolean =>
          isActive(other) && (owner.kind !== 'DaemonSet' || (nodeOf(other) === nodeOf(pod) && !adoptedUnplaced.has(uidOf(other))))
        const count = cluster.controlledBy<Pod>(uidOf(owner), 'Pod').filter(isRival).length
        const limit = Math.max(...known.values())
        if (count <= limit || mayHaveLateCreate(cluster, owner)) return undefined
        const message = `got the new pod ${pod.metadata.name} although it had ${count - 1} active pods and needs ${limit}`
        return [{ objects: [describeObject(owner)], message }]
      },
    }
  },
}

const isUnplacedDaemon = (pod: Pod | undefined): boolean => pod !== undefined && controllerOf(pod)?.kind === 'DaemonSet' && !nodeOf(pod)

/** Adds the limit of the owner's current generation, and drops the generations before its `observedGeneration`. */
function limitsAfter(before: ReadonlyMap<number, number> = new Map(), owner: Owner): Map<number, number> {
  const current = [...before].filter(([generation]) => generation >= (owner.status?.observedGeneration ?? 0))
  return new Map([...current, [owner.metadata.generation ?? 0, ownerKinds[groupKindOf(owner)]?.limitOf(owner) ?? 0]])
}

/** Whether a create may have been stored after its controller had given up on it, listed the pods again and created another. */
function mayHaveLateCreate(cluster: ClusterState, owner: KubeObject): boolean {
  const ofController = downtimeOf(ownerKinds[groupKindOf(owner)]?.controller ?? '')
  return cluster
    .faultPeriods()
    .filter(({ endedMs }) => cluster.timeMs - endedMs < requestMsMax)
    .some(({ id, beganMs, endedMs }) => id === ofController || id.startsWith(downtimeOf('apiserver')) || endedMs - beganMs >= longFaultMs)
}
