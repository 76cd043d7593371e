/**
 * The admission attributes of one request (admission.k8s.io AdmissionRequest). Mutating plugins change `object` in place. A plugin adds to
 * `companions` anything that must be atomic with the write.
 */

import type { Compare, Operation } from '../../../store/protocol.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Annotate, ApiCall, User } from '../pipeline/request.js'

/** The request's options object. */
export interface OperationOptions {
  readonly kind: 'CreateOptions' | 'UpdateOptions' | 'DeleteOptions'
  readonly apiVersion: 'meta.k8s.io/v1'
  readonly [field: string]: unknown
}

export interface Attributes {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'
  readonly kind: Kind
  readonly subresource: string
  readonly namespace: string
  /** '' for a create with generateName. */
  readonly name: string
  /** The new object, which the request owns. For binding, eviction and token it is of the subresource's kind. Undefined for a delete. */
  readonly object: KubeObject | undefined
  /** The existing object. It is shared and must not be mutated. */
  readonly old: KubeObject | undefined
  readonly user: User
  readonly dryRun: boolean
  /** Adds a Warning header. */
  readonly warn: (text: string) => void
  /** meta.k8s.io/v1 CreateOptions, UpdateOptions or DeleteOptions; absent for CONNECT. */
  readonly options?: () => OperationOptions
  /** Adds an annotation to the request's audit event. */
  readonly annotate?: Annotate | undefined
  /** Its signal is aborted when the client disconnects or the deadline passes. */
  readonly caller?: Pick<ApiCall, 'signal' | 'waits'>
  /** True if this write implements another request that has already passed admission. Webhooks and policies skip it. */
  readonly isInternal?: boolean
  /** True for each object of a deletecollection. */
  readonly ofCollection?: boolean
  /** Additions to the write's store transaction. If a compare fails, the whole request is retried, including admission. */
  readonly companions: { readonly compare: Compare[]; readonly operations: Operation[] }
}
