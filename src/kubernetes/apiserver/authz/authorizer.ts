/**
 * The Authorizer interface. rbac.ts and webhook.ts implement it, and chain.ts combines them. authorize() is synchronous: an authorizer that
 * must wait for a webhook throws PendingDecision (pending-decision.ts).
 */
import type { User } from '../pipeline/request.js'

/** The request to authorize (apiserver/pkg/authorization/authorizer Attributes). */
export interface Attributes {
  readonly user: User
  readonly verb: string
  /** Absent for a non-resource request. */
  readonly resource?: {
    readonly group: string
    readonly version: string
    readonly resource: string
    readonly subresource: string
    readonly namespace: string
    readonly name: string
  }
  /** The raw selector of a list, watch or deletecollection request, such as `spec.nodeName=n1`. */
  readonly fieldSelector?: string
  readonly labelSelector?: string
  /** Matched against nonResourceURLs when `resource` is absent. */
  readonly path?: string
}

export interface Decision {
  readonly allowed: boolean
  /** An explicit denial, which ends the chain. If neither `allowed` nor `denied` is set, the authorizer has no opinion. */
  readonly denied?: boolean
  /** Set if the authorizer failed to evaluate the request. */
  readonly error?: string
  /** Becomes SubjectAccessReview's status.reason. May be empty. */
  readonly reason: string
}

/** rbac.authorization.k8s.io/v1 PolicyRule. */
export interface PolicyRule {
  readonly verbs: readonly string[]
  readonly apiGroups?: readonly string[]
  readonly resources?: readonly string[]
  readonly resourceNames?: readonly string[]
  readonly nonResourceURLs?: readonly string[]
}

export interface Authorizer {
  authorize(attributes: Attributes): Decision
  /** Returns the rules that apply to a user in a namespace, cluster-wide rules first. Namespace '' returns only those. */
  rulesFor(user: User, namespace: string): readonly PolicyRule[]
  /** Reasons why the result of rulesFor() is incomplete. */
  readonly unresolved?: readonly string[]
}
