/** A DaemonSet has one pod per node. It may have two briefly, or if it allows a surge. */
import { controllerOf } from '../../../../kubernetes/api/meta/owner-references.js'
import type { DaemonSet } from '../../../../kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../../kubernetes/api/types/core-v1.js'
import { type ClusterState, describeObject, groupKindOf, uidOf } from '../cluster-state.js'
import { type Invariant, Overdue } from '../invariant.js'
import { isActive } from './pods.js'

export const daemonSetPerNode: Invariant = {
  name: 'DaemonSetOnePerNode',
  description: 'A DaemonSet does not have more than one active pod per node (two during a surge) for longer than the time limit.',
  source: 'Kubernetes docs, "DaemonSet"; pkg/controller/daemon (podsShouldBeOnNode)',
  begin({ reactionMs }) {
    const overdue = new Overdue(reactionMs)
    const check = (uid: string, node: string, cluster: ClusterState): void => {
      const set = cluster.byUid<DaemonSet>(uid)
      const key = `${uid} ${node}`
      if (!set || set.metadata.deletionTimestamp) return overdue.restart(key)
      const pods = cluster.controlledBy<Pod>(uid, 'Pod').filter((pod) => isActive(pod) && nodeOf(pod) === node)
      const objects = [describeObject(set), `Node ${node}`]
      overdue.mark(
        key,
        cluster,
        pods.length > podsPerNodeOf(set) ? { objects, message: `${pods.length} active pods on one node` } : undefined,
      )
    }
    return {
      observe({ object, previous }, cluster) {
        if (groupKindOf(object) === 'apps/DaemonSet')
          for (const pod of cluster.controlledBy<Pod>(uidOf(object), 'Pod')) check(uidOf(object), nodeOf(pod) ?? '', cluster)
        if (groupKindOf(object) !== 'Pod') return undefined
        for (const version of [previous, object] as (Pod | undefined)[]) {
          const owner = version && controllerOf(version)
          const node = version && nodeOf(version)
          if (owner?.kind === 'DaemonSet' && node) check(owner.uid, node, cluster)
        }
        return undefined
      },
      tick: (cluster) => overdue.due(cluster),
      pending: () => overdue.pending(),
    }
  },
}

export const podsPerNodeOf = ({ spec }: DaemonSet): number =>
  [undefined, 0, '0', '0%'].includes(spec?.updateStrategy?.rollingUpdate?.maxSurge) ? 1 : 2

/** Returns the node that a pod is bound to, or else the node in the affinity that the DaemonSet controller sets. */
export function nodeOf({ spec }: Pod): string | undefined {
  if (spec?.nodeName) return spec.nodeName
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  return terms[0]?.matchFields?.find(({ key }) => key === 'metadata.name')?.values?.[0]
}
