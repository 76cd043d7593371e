/**
 * Authorization as a question: may this user do this. The answer is given by rbac.ts and whoever else is configured
 * (chain.ts); escalation.ts and the review kinds ask it too. Who has to ask somebody outside throws Unanswered (unanswered.ts).
 */
import type { User } from '../pipeline/request.js'

/** A request in the authorizer's terms (apiserver/pkg/authorization/authorizer Attributes). */
export interface Attributes {
  readonly user: User
  readonly verb: string
  /** Absent for a path that is no resource's. */
  readonly resource?: {
    readonly group: string
    readonly version: string
    readonly resource: string
    readonly subresource: string
    readonly namespace: string
    readonly name: string
  }
  /** Of a list, a watch or a deletion of a collection, as it came: `spec.nodeName=n1`. */
  readonly fieldSelector?: string
  readonly labelSelector?: string
  /** Judged against nonResourceURLs when `resource` is absent. */
  readonly path?: string
}

export interface Decision {
  readonly allowed: boolean
  /** Set when nobody else is to be asked, rather than that there is no opinion. */
  readonly denied?: boolean
  /** Why the question could not be judged. */
  readonly error?: string
  /** Why, for SubjectAccessReview's status.reason; '' when nobody has an opinion. */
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
  /** All rules that hold for a user in a namespace, cluster-wide ones first; '' for the cluster-wide ones alone. */
  rulesFor(user: User, namespace: string): readonly PolicyRule[]
  /** What keeps rulesFor() from telling everything. */
  readonly unresolved?: readonly string[]
}
