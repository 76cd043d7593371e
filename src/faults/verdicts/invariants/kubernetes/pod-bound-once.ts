/** A pod's node never changes once it is bound. */

import { describeObject } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'

export const podBoundOnce: Invariant = {
  name: 'PodBoundOnce',
  description: 'Once a pod is bound to a node, its node never changes.',
  source: 'core/v1 Binding; pkg/registry/core/pod/storage (assignPod refuses a pod that is assigned)',
  begin: () => ({
    observe({ type, object, previous }) {
      if (type !== 'MODIFIED' || previous?.metadata.uid !== object.metadata.uid) return undefined
      const before = ofKind('Pod', previous)?.spec?.nodeName
      const now = ofKind('Pod', object)?.spec?.nodeName
      if (!before || before === now) return undefined
      return [{ objects: [describeObject(object)], message: `bound to node ${before}, then ${now ? `to node ${now}` : 'unbound'}` }]
    },
  }),
}
