/**
 * Synchronous reads from the watch cache, like client-go's listers. Authentication, authorization and admission use them. The returned
 * objects are shared and must not be mutated.
 */
import type { ApiObject, KubeObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'

export interface Change {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: KubeObject
  /** Decodes the object as it was before the change. */
  readonly previous?: () => KubeObject | undefined
}

/** The type parameter of get() and list() names the resource's generated type, such as Pod. It is not checked at run time. */
export interface Lookup {
  /** Returns the cached object in its storage version. `namespace` is '' for a cluster-scoped kind. */
  get<T extends ApiObject = KubeObject>(resource: GroupResource, namespace: string, name: string): NoInfer<T> | undefined
  /** Returns the objects of a resource in key order, optionally only those in one namespace. */
  list<T extends ApiObject = KubeObject>(resource: GroupResource, namespace?: string): readonly NoInfer<T>[]
  /** The store revision that the watch cache has reached. */
  readonly revision: number
  /** The resource has not changed after this revision. */
  changedAt(resource: GroupResource): number
  /** Waits until the watch cache has every write that was acknowledged before the call. Rejects with ApiError 504 after a minute. */
  refresh(): Promise<void>
  /** Calls `listener` after each change to the resource, in order. After a rebuild of the cache, it receives the differences. */
  subscribe(resource: GroupResource, listener: (change: Change) => void): { cancel(): void }
}
