/**
 * An object with finalizers gets a deletionTimestamp before it is removed, and gains no finalizer after that. The write that removes the
 * last finalizer also removes the object, so its last observed version may still have one.
 */

import { describeObject } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'

/** A repeated delete can change the propagation policy, which these finalizers record. */
const ofPropagation = ['orphan', 'foregroundDeletion']

export const finalizers: Invariant = {
  name: 'FinalizersAwaited',
  description:
    'An object with finalizers is not removed before it is marked for deletion, and gains no finalizer afterwards, except by another delete.',
  source: 'Kubernetes docs, "Finalizers"; apimachinery ValidateObjectMetaAccessorUpdate',
  begin: () => ({
    observe({ type, object, previous }) {
      if (!previous) return undefined
      const before = previous.metadata
      const objects = [describeObject(object)]
      const waiting = before.finalizers ?? []
      if (type === 'DELETED')
        return waiting.length > 0 && !before.deletionTimestamp
          ? [{ objects, message: `removed with finalizers ${waiting.join(', ')} without being marked for deletion` }]
          : undefined
      if (!before.deletionTimestamp) return undefined
      const added = (object.metadata.finalizers ?? []).filter((one) => !waiting.includes(one) && !ofPropagation.includes(one))
      return added.length > 0 ? [{ objects, message: `finalizer ${added.join(', ')} was added after deletion began` }] : undefined
    },
  }),
}
