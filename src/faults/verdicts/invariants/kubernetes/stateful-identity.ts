/**
 * At most one pod with a given StatefulSet identity runs at a time. Names are unique in the API, but a pod object can be removed while its
 * containers still run, and its replacement can then start.
 */

import { controllerOf } from '../../../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import type { Node } from '../../../../kubernetes/api/types/core-v1.js'
import { type ClusterState, describeObject, uidOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { hasRunningContainer } from './pods.js'

export const statefulIdentity: Invariant = {
  name: 'StatefulSetAtMostOne',
  description: 'At most one pod per StatefulSet ordinal has running containers.',
  source: 'Kubernetes docs, "Force Delete StatefulSet Pods" (at most one semantics)',
  begin() {
    /** For each identity, the uid and node of every pod whose containers may be running. */
    const running = new Map<string, Map<string, string>>()
    return {
      observe({ type, object }, cluster) {
        const pod = ofKind('Pod', object)
        if (!pod) return undefined
        const identity = describeObject(object)
        // A pod that its StatefulSet has released is followed until it stops.
        if (controllerOf(object)?.kind !== 'StatefulSet' && !running.get(identity)?.has(uidOf(object))) return undefined
        const own = running.get(identity) ?? new Map<string, string>()
        running.set(identity, own)
        const uid = uidOf(object)
        if (isPodTerminal(pod) || !hasRunningContainer(pod)) {
          // Only this branch forgets a pod. One that is deleted without reporting its containers' exit may still be running.
          own.delete(uid)
          return undefined
        }
        own.set(uid, pod.spec?.nodeName ?? '')
        if (type === 'DELETED') return undefined
        forgetNodes(own, uid, cluster)
        if (own.size < 2) return undefined
        return [{ objects: [identity], message: `${own.size} instances are running, with uids ${[...own.keys()].join(' and ')}` }]
      },
    }
  },
}

/** Pods on a deleted node are assumed to have stopped. */
function forgetNodes(own: Map<string, string>, uid: string, cluster: ClusterState): void {
  const nodes = cluster.all<Node>('Node')
  if (nodes.length === 0) return
  for (const [other, node] of own) if (other !== uid && !nodes.some(({ metadata }) => metadata.name === node)) own.delete(other)
}
