/** A deleted namespace is eventually removed, together with all its objects. */

import { describeObject, groupKindOf, uidOf } from '../cluster-state.js'
import { type Invariant, Overdue } from '../invariant.js'

export const namespaceEnds: Invariant = {
  name: 'NamespaceEnds',
  description: 'A terminating namespace and all its objects are removed within the time limit.',
  source: 'Kubernetes docs, "Namespaces"; pkg/controller/namespace/deletion',
  begin({ convergenceMs }) {
    const overdue = new Overdue(convergenceMs)
    const gone = new Set<string>()
    return {
      observe({ type, object }, cluster) {
        if (groupKindOf(object) !== 'Namespace') {
          const { namespace } = object.metadata
          // A namespace is known to be gone only if its deletion was observed.
          return type === 'ADDED' && namespace && gone.has(namespace) && !cluster.get('Namespace', undefined, namespace)
            ? [{ objects: [describeObject(object)], message: `created in deleted namespace ${namespace}` }]
            : undefined
        }
        const { name, deletionTimestamp } = object.metadata
        const key = uidOf(object)
        if (type !== 'DELETED') {
          gone.delete(name)
          overdue.mark(
            key,
            cluster,
            deletionTimestamp ? { objects: [describeObject(object)], message: 'deletion has not finished' } : undefined,
          )
          return undefined
        }
        gone.add(name)
        overdue.restart(key)
        const left = cluster.everything().filter(({ metadata }) => metadata.namespace === name)
        if (left.length === 0) return undefined
        return [
          {
            objects: [describeObject(object)],
            message: `was removed, but ${left.slice(0, 3).map(describeObject).join(', ')} ${left.length === 1 ? 'is' : 'are'} still present`,
          },
        ]
      },
      tick: (cluster) => overdue.due(cluster),
      pending: () => overdue.pending(),
    }
  },
}
