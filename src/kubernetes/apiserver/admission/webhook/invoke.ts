/** Invokes one admission webhook: matches the request, sends the AdmissionReview and interprets the response. */

import { messageOf } from '../../../../base/errors.js'
import type { Kind } from '../../../api/kind.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { ApiError, badRequest, forbidden } from '../../../api/meta/status.js'
import type { Registry } from '../../../api/registry.js'
import { retryWhenResolved } from '../../authz/pending-decision.js'
import { type CallWebhook, type Review, WebhookRefusal } from '../../egress/webhook-client.js'
import type { Attributes } from '../attributes.js'
import { viewOf } from '../expressions.js'
import type { AdmissionContext } from '../plugin.js'
import { CallFailure, Denial } from './failures.js'
import type { Hook } from './hooks.js'
import { matchesObject, matchingKind, namespaceVerdict } from './match.js'
import { type EvaluateConditions, verdictOfConditions } from './match-conditions.js'
import type { WebhookMetrics, WebhookType } from './metrics.js'
import { reviewOf, type Verdict, verdictOf } from './review.js'

export interface WebhookPorts {
  readonly call: CallWebhook
  readonly registry: Registry
  /** Returns a copy of the object, converted to another version of the same resource. Throws ApiError. */
  readonly convert: (object: KubeObject, from: Kind, to: Kind) => Promise<KubeObject>
  readonly evaluate: EvaluateConditions
  readonly metrics: WebhookMetrics
  readonly onFailure: (hook: Hook, attributes: Attributes, failure: CallFailure) => void
}

/** A matched webhook, with the request's objects in the version that it matched. */
export interface Invocation {
  readonly hook: Hook
  readonly kind: Kind
  readonly object: KubeObject | undefined
  readonly old: KubeObject | undefined
}

const timeoutSecondsDefault = 10

/** Returns undefined if the webhook does not match the request. Throws ApiError. */
export async function invocationOf(
  hook: Hook,
  attributes: Attributes,
  { lookup }: AdmissionContext,
  ports: WebhookPorts,
): Promise<Invocation | undefined> {
  const inNamespace = await namespaceVerdict(attributes, hook.namespaces, lookup)
  if (inNamespace === false || !matchesObject(attributes, hook.objects)) return undefined
  const { rules = [], matchPolicy, matchConditions = [], failurePolicy } = hook.webhook
  const kind = matchingKind(attributes, { rules, matchPolicy }, ports.registry)
  if (!kind) return undefined
  if (inNamespace instanceof ApiError) throw inNamespace
  const { object, old } = await viewOf(attributes, kind, ports)
  const invocation = { hook, kind, object, old }
  if (matchConditions.length === 0) return invocation
  const results = await retryWhenResolved(() => ports.evaluate({ conditions: matchConditions, attributes, kind, object, old }))
  const verdict = verdictOfConditions(results, failurePolicy === 'Ignore')
  if (typeof verdict === 'object')
    throw forbidden({ group: attributes.kind.group, resource: attributes.kind.plural }, attributes.name, verdict.error)
  return verdict ? invocation : undefined
}

/** Calls the webhook. Throws CallFailure, or Denial if it rejects the request. */
export async function invoke(
  { hook, kind, object, old }: Invocation,
  attributes: Attributes,
  { ids }: AdmissionContext,
  { call, registry, metrics }: WebhookPorts,
  type: WebhookType,
): Promise<Verdict> {
  const { name, admissionReviewVersions, clientConfig, timeoutSeconds = timeoutSecondsDefault, sideEffects } = hook.webhook
  if (attributes.dryRun && sideEffects !== 'None' && sideEffects !== 'NoneOnDryRun')
    throw badRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`)
  const uid = ids.uid()
  const review = reviewOf({ attributes, kind, uid, object, old }, admissionReviewVersions, registry)
  if (!review)
    throw new CallFailure(
      hook,
      'could not create admission objects: webhook does not accept known AdmissionReview versions (v1, v1beta1)',
      400,
    )
  const signal = attributes.caller?.signal
  let response: Review
  try {
    response = await metrics.timeCall(type, attributes, () =>
      call({
        client: clientConfig,
        review,
        timeoutMs: timeoutSeconds * 1000,
        sendsTimeout: true,
        userAgent: 'kube-apiserver-admission',
        signal,
      }),
    )
  } catch (error) {
    throw new CallFailure(
      hook,
      `failed to call webhook: ${messageOf(error)}`,
      error instanceof WebhookRefusal ? error.code : undefined,
      error,
    )
  }
  let verdict: Verdict
  try {
    verdict = verdictOf(response, uid, review, type === 'admit')
  } catch (error) {
    throw new CallFailure(hook, `received invalid webhook response: ${messageOf(error)}`)
  }
  for (const [key, value] of Object.entries(verdict.auditAnnotations)) attributes.annotate?.(`${name}/${key}`, value)
  for (const text of verdict.warnings) attributes.warn(text)
  if (!verdict.allowed) throw new Denial(name, verdict.status)
  return verdict
}
