/** Authorizer settings, as plain data built from kube-apiserver's flags. */
import type { RemoteEndpoint } from '../authn/protocol.js'

/** One mode of --authorization-mode. */
export type AuthorizerSettings = { readonly type: 'Node' | 'RBAC' | 'AlwaysAllow' | 'AlwaysDeny' } | AccessWebhookSettings

/** A remote authorizer that receives SubjectAccessReviews. */
export interface AccessWebhookSettings {
  readonly type: 'Webhook'
  /** Identifies the webhook in logs. */
  readonly name: string
  readonly endpoint: RemoteEndpoint
  /** The API version of the SubjectAccessReviews. */
  readonly version: 'v1' | 'v1beta1'
  readonly timeoutMs: number
  /** Cache TTLs for responses that allow the request, and for all other responses. */
  readonly authorizedMs: number
  readonly unauthorizedMs: number
  /** The decision when the webhook fails. */
  readonly onError: 'NoOpinion' | 'Deny'
  /** CEL match conditions, with the review's spec as `request`. The webhook is called only if all are true. */
  readonly conditions: readonly string[]
}
