/**
 * The garbage collector must delete an object whose owners are all gone, within `reactionMs`. An orphaning delete removes the
 * ownerReference before the owner goes, so it does not trigger this check.
 */
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { type ClusterState, describeObject, uidOf } from '../cluster-state.js'
import { type Invariant, Overdue } from '../invariant.js'

export const noOrphans: Invariant = {
  name: 'NoOrphans',
  description: 'An object whose owners have all been deleted is deleted within the time limit.',
  source: 'Kubernetes docs, "Garbage Collection"; pkg/controller/garbagecollector',
  begin({ reactionMs }) {
    const overdue = new Overdue(reactionMs)
    const check = (object: KubeObject, cluster: ClusterState): void => {
      const owners = object.metadata.ownerReferences ?? []
      const isOrphan = owners.length > 0 && owners.every(({ uid }) => cluster.goneAtMs(uid) !== undefined && !cluster.byUid(uid))
      const names = owners.map(({ kind, name }) => `${kind} ${name}`).join(' and ')
      // An object that is waiting for its own finalizers has already been deleted.
      const isLeft = isOrphan && object.metadata.deletionTimestamp === undefined
      overdue.mark(
        uidOf(object),
        cluster,
        isLeft ? { objects: [describeObject(object)], message: `still exists after its owner ${names} was deleted` } : undefined,
      )
    }
    return {
      observe({ type, object }, cluster) {
        if (type === 'DELETED') {
          overdue.restart(uidOf(object))
          for (const dependent of cluster.dependents(uidOf(object))) check(dependent, cluster)
        } else check(object, cluster)
        return undefined
      },
      tick: (cluster) => overdue.due(cluster),
      pending: () => overdue.pending(),
    }
  },
}
