/**
 * Builds AdmissionReview requests and validates their responses (admission.k8s.io/v1 and v1beta1;
 * apiserver/pkg/admission/plugin/webhook/request).
 */

import { textOfBase64 } from '../../../../base/bytes.js'
import { toWire } from '../../../api/codec/encode.js'
import type { Kind } from '../../../api/kind.js'
import type { KubeObject } from '../../../api/meta/object.js'
import type { Status } from '../../../api/meta/status.js'
import type { Registry } from '../../../api/registry.js'
import type { Review } from '../../egress/webhook-client.js'
import type { Attributes } from '../attributes.js'
import { bodyKind, nameOf, namespaceOf, resourceOfKind } from './subject.js'

/** The supported AdmissionReview versions. */
const versions = ['v1', 'v1beta1']

export interface ReviewInput {
  readonly attributes: Attributes
  /** The kind, and so the API version, that the webhook matched. */
  readonly kind: Kind
  readonly uid: string
  /** `object` and `old` are in that version. */
  readonly object: KubeObject | undefined
  readonly old: KubeObject | undefined
}

/** Builds the review in the first of the webhook's versions that the server supports. Returns undefined if there is none. */
export function reviewOf(input: ReviewInput, accepted: readonly string[], registry: Registry): Review | undefined {
  const version = accepted.find((one) => versions.includes(one))
  if (version === undefined) return undefined
  return { kind: 'AdmissionReview', apiVersion: `admission.k8s.io/${version}`, request: requestOf(input, registry) }
}

/** Builds an AdmissionRequest, omitting empty fields. */
export function requestOf(input: ReviewInput, registry: Registry): Readonly<Record<string, unknown>> {
  const { attributes, kind, uid, object, old } = input
  const { subresource, operation, user, dryRun, options } = attributes
  const name = nameOf(attributes)
  const namespace = namespaceOf(attributes)
  const body = bodyKind(kind, subresource)
  const schema = registry.schemaOf(body)
  const wire = (one: KubeObject | undefined): unknown =>
    one && schema ? { kind: one.kind, apiVersion: one.apiVersion, ...toWire(one, schema) } : (one ?? null)
  const { name: username, uid: userUid, groups, extra } = user
  return {
    uid,
    kind: body,
    resource: resourceOfKind(kind),
    ...(subresource ? { subResource: subresource } : {}),
    requestKind: bodyKind(attributes.kind, subresource),
    requestResource: resourceOfKind(attributes.kind),
    ...(subresource ? { requestSubResource: subresource } : {}),
    ...(name ? { name } : {}),
    ...(namespace ? { namespace } : {}),
    operation,
    userInfo: { username, ...(userUid ? { uid: userUid } : {}), groups, ...(extra ? { extra } : {}) },
    object: wire(object),
    oldObject: wire(old),
    dryRun,
    options: options?.() ?? null,
  }
}

export interface Verdict {
  readonly allowed: boolean
  readonly status: Partial<Status> | undefined
  /** The text of a JSON patch, or '' if there is none. */
  readonly patch: string
  readonly warnings: readonly string[]
  readonly auditAnnotations: Readonly<Record<string, string>>
}

interface Response {
  readonly uid?: string
  readonly allowed?: boolean
  readonly status?: Partial<Status>
  readonly patch?: string
  readonly patchType?: string
  readonly warnings?: readonly string[]
  readonly auditAnnotations?: Readonly<Record<string, string>>
}

/** Parses the webhook's response. Throws an Error if it is invalid. Most checks apply only to v1. */
export function verdictOf(received: Review, uid: string, sent: Review, mutating: boolean): Verdict {
  const response = received['response'] as Response | null | undefined
  if (!response) throw new Error('webhook response was absent')
  if (sent.apiVersion === 'admission.k8s.io/v1') checkStrictly(response, received, uid, mutating)
  const { allowed = false, status, patch, warnings, auditAnnotations } = response
  return {
    allowed,
    status,
    patch: patch && mutating ? textOfBase64(patch) : '',
    warnings: warnings ?? [],
    auditAnnotations: auditAnnotations ?? {},
  }
}

function checkStrictly(response: Response, { kind, apiVersion }: Review, uid: string, mutating: boolean): void {
  const { patch, patchType } = response
  if (response.uid !== uid) throw new Error(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(response.uid ?? '')}`)
  if (!kind || !apiVersion)
    throw new Error(`expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ${apiVersion || '/'}, Kind=${kind}`)
  if (!mutating) {
    if (patch) throw new Error('validating webhook may not return response.patch')
    if (patchType !== undefined) throw new Error('validating webhook may not return response.patchType')
    return
  }
  if (patch && patchType === undefined) throw new Error('webhook returned response.patch but not response.patchType')
  if (!patch && patchType !== undefined) throw new Error('webhook returned response.patchType but not response.patch')
  if (patchType === '') throw new Error('webhook returned invalid response.patchType of ""')
  if (patchType !== undefined && patchType !== 'JSONPatch') throw new Error(`unsupported patch type ${JSON.stringify(patchType)}`)
}
