/** A ReplicaSet may have surplus pods briefly, after a scale-down or an adoption, but not for longer than `reactionMs`. */
import { controllerOf } from '../../../../kubernetes/api/meta/owner-references.js'
import type { ReplicaSet } from '../../../../kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../../kubernetes/api/types/core-v1.js'
import { type ClusterState, describeObject, groupKindOf } from '../cluster-state.js'
import { type Invariant, Overdue } from '../invariant.js'
import { isActive } from './pods.js'

export const replicaSetSurplus: Invariant = {
  name: 'ReplicaSetNotOver',
  description: 'A ReplicaSet does not have more active pods than replicas for longer than the time limit.',
  source: 'Kubernetes docs, "ReplicaSet"; pkg/controller/replicaset (manageReplicas)',
  begin({ reactionMs }) {
    const overdue = new Overdue(reactionMs)
    const check = (uid: string, cluster: ClusterState): void => {
      const set = cluster.byUid<ReplicaSet>(uid)
      if (!set || set.metadata.deletionTimestamp) return overdue.restart(uid)
      const active = cluster.controlledBy<Pod>(uid, 'Pod').filter(isActive).length
      const replicas = set.spec?.replicas ?? 1
      const finding = { objects: [describeObject(set)], message: `${active} active pods for ${replicas} replicas` }
      overdue.mark(uid, cluster, active > replicas ? finding : undefined)
    }
    return {
      observe({ object, previous }, cluster) {
        const groupKind = groupKindOf(object)
        if (groupKind === 'apps/ReplicaSet') check(object.metadata.uid ?? '', cluster)
        if (groupKind !== 'Pod') return undefined
        for (const version of [previous, object]) {
          const owner = version && controllerOf(version)
          if (owner?.kind === 'ReplicaSet') check(owner.uid, cluster)
        }
        return undefined
      },
      tick: (cluster) => overdue.due(cluster),
      pending: () => overdue.pending(),
    }
  },
}
