/**
 * What the rest of the API server may read of the cluster's state without waiting: the watch cache of the store, by kind.
 * Authorization, authentication and admission judge by it. What it gives is shared with every other reader: it must
 * never be changed. Next: watch-cache.ts, which is behind it.
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'

/** A change of one object as the watch cache saw it. */
export interface Change {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: KubeObject
  /** Decodes the object as it was before the change. */
  readonly previous?: () => KubeObject | undefined
}

export interface Lookup {
  /** The object as last seen, in its storage version; '' as namespace for cluster-scoped kinds. */
  get(resource: GroupResource, namespace: string, name: string): KubeObject | undefined
  /** All objects of the kind (of one namespace when given), in order of key. */
  list(resource: GroupResource, namespace?: string): readonly KubeObject[]
  /** The store's revision that the watch cache has reached. */
  readonly revision: number
  /** Waits until the watch cache shows every write that was acknowledged before the call. Rejects with an ApiError when it cannot within 3 s. */
  refresh(): Promise<void>
  /** Calls `listener` after each change of the kind, in order; also after the watch cache was rebuilt, with the differences. */
  subscribe(resource: GroupResource, listener: (change: Change) => void): { cancel(): void }
}
