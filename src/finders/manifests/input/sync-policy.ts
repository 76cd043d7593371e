/** How Flux or Argo CD treats one of the objects that it applies. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'

/** 'client-apply' is `kubectl apply` without --server-side, and 'replace' is `kubectl replace`. Both create a missing object. */
type WriteVerb = 'apply' | 'client-apply' | 'replace'

export interface WriteMode {
  /** Default: 'apply', on the server side. */
  readonly verb?: WriteVerb
  /** Whether Argo CD compares it by a dry run of server-side apply, which must then succeed too. */
  readonly isDiffedOnServer?: boolean
  /** It is deleted and created again if the API server refuses a change to it. */
  readonly isRecreated?: boolean
}

export interface SyncPolicy extends WriteMode {
  /** Pruning does not delete it. This is read from the object as the base revision has it. */
  readonly isKept?: boolean
  /** Argo CD prunes it after the last wave. */
  readonly isPrunedLast?: boolean
  /** Some changes to it are not sent, and the check cannot tell which. */
  readonly mayIgnoreChanges?: boolean
  /** It is created if it is missing, and never updated. */
  readonly isCreatedOnce?: boolean
  /** Its annotations and labels that the check does not model. */
  readonly unsupported?: readonly string[]
}

export type PolicyOf = (object: KubeObject) => SyncPolicy

/** How one revision of an application is synced. */
export interface Sync {
  readonly policyOf: PolicyOf
  /** Whether the order is Argo CD's, although no object has its annotations. */
  readonly isArgo: boolean
  /** Whether the sync fails unless every claim is bound. */
  readonly waitsForClaims?: boolean | undefined
}
