/** An object's resourceVersion increases with every change, its identity never changes, and its deletion is never undone. */

import { describeObject } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'

export const objectVersions: Invariant = {
  name: 'ObjectVersionsRise',
  description:
    "Every change increases an object's resourceVersion. uid and creationTimestamp never change, and deletionTimestamp is never cleared.",
  source: 'Kubernetes API conventions, "Concurrency Control and Consistency" and "Metadata"',
  begin: () => ({
    observe({ type, object, previous }) {
      const { metadata } = object
      const before = previous?.metadata
      const found: string[] = []
      if (!metadata.resourceVersion) found.push('has no resourceVersion')
      if (!before && type !== 'ADDED') found.push(`was ${type === 'DELETED' ? 'deleted' : 'changed'}, but did not exist`)
      if (before && type === 'ADDED') found.push('was created, but already existed')
      if (before && Number(metadata.resourceVersion) <= Number(before.resourceVersion))
        found.push(`resourceVersion ${metadata.resourceVersion} after ${before.resourceVersion}`)
      if (before && type !== 'ADDED') {
        if (metadata.uid !== before.uid) found.push(`uid changed from ${before.uid} to ${metadata.uid}`)
        if (metadata.creationTimestamp !== before.creationTimestamp) found.push('creationTimestamp changed')
        if (before.deletionTimestamp && !metadata.deletionTimestamp) found.push('deletionTimestamp was cleared')
      }
      return found.map((message) => ({ objects: [describeObject(object)], message }))
    },
  }),
}
