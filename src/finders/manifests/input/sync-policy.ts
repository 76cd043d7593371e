/** How Flux or Argo CD treats one of the objects that it applies. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'

/** 'client-apply' is `kubectl apply` without --server-side, and 'replace' is `kubectl replace`. Both create a missing object. */
export type WriteVerb = 'apply' | 'client-apply' | 'replace'

export interface SyncPolicy {
  /** Default: 'apply', on the server side. */
  readonly verb?: WriteVerb
  /** Pruning does not delete it. This is read from the object as the base revision has it. */
  readonly isKept?: boolean
  /** It is created if it is missing, and never updated. */
  readonly isCreatedOnce?: boolean
  /** It is deleted and created again if the API server refuses a change to it. */
  readonly isRecreated?: boolean
  /** Its annotations and labels that the check does not model. */
  readonly unsupported?: readonly string[]
}

export type PolicyOf = (object: KubeObject) => SyncPolicy

/** How one revision of an application is synced. */
export interface Sync {
  readonly policyOf: PolicyOf
  /** Whether the order is Argo CD's, although no object has its annotations. */
  readonly isArgo: boolean
}
