/**
 * Handlers for the review kinds: TokenReview, SelfSubjectReview and the access and rules reviews. Creating one returns the object with its
 * status filled in. Nothing is stored.
 */

import type { Clock } from '../../../base/clock.js'
import { omitEmpty } from '../../api/codec/omit-empty.js'
import type { KubeObject } from '../../api/meta/object.js'
import { badRequest } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { Registry } from '../../api/registry.js'
import { metaForm } from '../../api/schema/internal.js'
import type { FieldSelectorAttributes, LabelSelectorAttributes } from '../../api/types/authorization-v1.js'
import { type FieldError, field, invalid, invalidObject } from '../../api/validation/field-path.js'
import { validateAs } from '../../api/validation/older-releases.js'
import type { UnstoredAdmission } from '../admission/unstored.js'
import type { Authenticator } from '../authn/chain.js'
import type { ApiCall, Handler, HandlerResult, ResourceTarget, User } from '../pipeline/request.js'
import { readBody } from '../resource/body.js'
import { dedupOwnerReferences, ensureNamespace, wipeSystemFields } from '../resource/prepare.js'
import { warnTo } from '../resource/request-attributes.js'
import { trackWrite } from '../resource/tracking.js'
import { parseWriteOptions } from '../resource/write-options.js'
import { served } from '../response/served.js'
import { fieldSelectorErrors, fieldSelectorText, ignoredSelectors, labelSelectorErrors, labelSelectorText } from './access-selectors.js'
import type { Attributes, Authorizer } from './authorizer.js'
import { nodeOf } from './node-authorizer.js'
import { retryWhenResolved } from './pending-decision.js'

export interface ReviewsOptions {
  readonly clock: Clock
  readonly registry: Registry
  readonly authenticator: Authenticator
  readonly authorizer: Authorizer
  readonly admission: Pick<UnstoredAdmission, 'review'>
}

type Review = (object: KubeObject, call: ApiCall, target: ResourceTarget) => Promise<object> | object

/** Returns a function that gives the handler of a review kind, or undefined for any other kind. */
export function createReviews({
  clock,
  registry,
  authenticator,
  authorizer,
  admission,
}: ReviewsOptions): (target: ResourceTarget) => Handler | undefined {
  const handler =
    (review: Review): Handler =>
    async (call) => {
      const target = call.target as ResourceTarget
      const { fieldManager: manager, fieldValidation } = parseWriteOptions('CreateOptions', call)
      const requested = readBody(call, { gvk: target.kind, schema: target.kind.schema }, registry, fieldValidation)
      wipeSystemFields(requested)
      ensureNamespace(requested, target)
      dedupOwnerReferences(requested, warnTo(call))
      const tracked = { registry, kind: target.kind, subresource: '', manager, now: clock.now() }
      const object = omitEmpty(trackWrite(tracked, requested, undefined), target.kind.schema)
      await admission.review(call, target, object)
      const { apiVersion, kind, metadata, spec } = object
      const status = await retryWhenResolved(() => review(object, call, target))
      const echoed = responseOverrides[kind]?.(clock.now()) ?? { metadata, ...(spec === undefined ? {} : { spec }) }
      const reviewed = { kind, apiVersion, ...echoed, status } as KubeObject
      return { type: 'object', code: 201, served: served(reviewed) } satisfies HandlerResult
    }
  const handlers: Readonly<Record<string, Handler>> = {
    TokenReview: handler((object) => reviewToken(object, authenticator)),
    SelfSubjectReview: handler((_object, { user }) => ({ userInfo: userInfo(user) })),
    SubjectAccessReview: handler((object, _call, target) => reviewAccess(object, target, { authorizer, registry })),
    LocalSubjectAccessReview: handler((object, _call, target) => reviewAccess(object, target, { authorizer, registry })),
    SelfSubjectAccessReview: handler((object, { user }, target) => reviewAccess(object, target, { authorizer, registry }, user)),
    SelfSubjectRulesReview: handler((object, { user }) => reviewRules(object, user, authorizer)),
  }
  return ({ kind }) => (kind.group === 'authentication.k8s.io' || kind.group === 'authorization.k8s.io' ? handlers[kind.kind] : undefined)
}

/** For these kinds the response does not echo the request's metadata and spec. It has these values instead. */
const responseOverrides: Readonly<Record<string, (now: number) => { metadata: object; spec?: object }>> = {
  SelfSubjectReview: (now) => ({ metadata: { creationTimestamp: formatTime(now) } }),
  SelfSubjectRulesReview: () => ({ metadata: {}, spec: {} }),
}

async function reviewToken({ spec }: KubeObject, authenticator: Authenticator): Promise<object> {
  const { token = '', audiences = [] } = (spec ?? {}) as { token?: string; audiences?: string[] }
  if (token === '') throw badRequest('token is required for TokenReview in authentication')
  const verdict = await authenticator.review(token, audiences)
  if (typeof verdict === 'string') return { user: {}, error: verdict }
  return { authenticated: true, user: userInfo(verdict.user), ...(audiences.length > 0 ? { audiences: verdict.audiences } : {}) }
}

interface AccessSpec {
  readonly user?: string
  readonly uid?: string
  readonly groups?: readonly string[]
  readonly extra?: Readonly<Record<string, readonly string[]>>
  readonly resourceAttributes?: {
    readonly namespace?: string
    readonly verb?: string
    readonly group?: string
    readonly version?: string
    readonly resource?: string
    readonly subresource?: string
    readonly name?: string
    readonly fieldSelector?: FieldSelectorAttributes
    readonly labelSelector?: LabelSelectorAttributes
  }
  readonly nonResourceAttributes?: { readonly path?: string; readonly verb?: string }
}

/** `self` is the requesting user of a SelfSubjectAccessReview. Otherwise the spec names the user. */
function reviewAccess(
  object: KubeObject,
  { kind, namespace }: ResourceTarget,
  { authorizer, registry }: Pick<ReviewsOptions, 'authorizer' | 'registry'>,
  self?: User,
): object {
  const spec = (object.spec ?? {}) as AccessSpec
  const errors = [
    ...validateAs(registry.kubernetesVersion, kind.kind, () => accessErrors(spec, self !== undefined)),
    ...metadataErrors(object, kind.namespaced),
    ...(kind.namespaced ? localErrors(spec, namespace) : []),
  ]
  // Upstream's error has an empty kind here.
  if (errors.length > 0) throw invalidObject({ group: kind.group, kind: '' }, '', errors)
  const user = self ?? {
    name: spec.user ?? '',
    groups: spec.groups ?? [],
    ...(spec.uid ? { uid: spec.uid } : {}),
    ...(spec.extra ? { extra: spec.extra } : {}),
  }
  const { allowed, denied, reason, error } = authorizer.authorize(attributesOf(spec, user))
  const evaluationError = [...(error ? [error] : []), ...ignoredSelectors(spec.resourceAttributes)].join('; ')
  return { allowed, ...(denied ? { denied } : {}), ...(reason ? { reason } : {}), ...(evaluationError ? { evaluationError } : {}) }
}

function accessErrors({ user, groups, resourceAttributes, nonResourceAttributes }: AccessSpec, self: boolean): FieldError[] {
  const errors: FieldError[] = []
  if (resourceAttributes && nonResourceAttributes)
    errors.push(invalidNonResourceAttributes(nonResourceAttributes, 'cannot be specified in combination with resourceAttributes'))
  if (!resourceAttributes && !nonResourceAttributes)
    errors.push(
      invalid(field('spec', 'resourceAttributes'), null, 'exactly one of nonResourceAttributes or resourceAttributes must be specified'),
    )
  if (!self && !user && !groups?.length)
    errors.push(invalid(field('spec', 'user'), user ?? '', 'at least one of user or group must be specified'))
  const at = field('spec', 'resourceAttributes')
  return [
    ...errors,
    ...fieldSelectorErrors(resourceAttributes?.fieldSelector, at.child('fieldSelector')),
    ...labelSelectorErrors(resourceAttributes?.labelSelector, at.child('labelSelector')),
  ]
}

/** A review's metadata must be empty, apart from the fields that the server sets. */
function metadataErrors({ metadata }: KubeObject, namespaced: boolean): FieldError[] {
  const { managedFields: _tracked, namespace: _namespace, ...own } = metadata
  if (Object.keys(own).length === 0) return []
  return [invalid(field('metadata'), metaForm(metadata), namespaced ? 'must be empty except for namespace' : 'must be empty')]
}

function localErrors({ resourceAttributes, nonResourceAttributes }: AccessSpec, namespace: string): FieldError[] {
  const requested = resourceAttributes?.namespace ?? ''
  return [
    ...(resourceAttributes && requested !== namespace
      ? [invalid(field('spec', 'resourceAttributes', 'namespace'), requested, 'must match metadata.namespace')]
      : []),
    ...(nonResourceAttributes ? [invalidNonResourceAttributes(nonResourceAttributes, 'disallowed on this kind of request')] : []),
  ]
}

/** The value is shown as upstream's internal type, whose fields have no JSON names. */
function invalidNonResourceAttributes({ path = '', verb = '' }: NonNullable<AccessSpec['nonResourceAttributes']>, why: string): FieldError {
  return invalid(field('spec', 'nonResourceAttributes'), { Path: path, Verb: verb }, why)
}

function attributesOf({ resourceAttributes, nonResourceAttributes }: AccessSpec, user: User): Attributes {
  if (!resourceAttributes) return { user, verb: nonResourceAttributes?.verb ?? '', path: nonResourceAttributes?.path ?? '' }
  const { verb = '', group = '', version = '', resource = '', subresource = '', namespace = '', name = '' } = resourceAttributes
  const fieldSelector = fieldSelectorText(resourceAttributes.fieldSelector)
  const labelSelector = labelSelectorText(resourceAttributes.labelSelector)
  return {
    user,
    verb,
    resource: { group, version, resource, subresource, namespace, name },
    ...(fieldSelector ? { fieldSelector } : {}),
    ...(labelSelector ? { labelSelector } : {}),
  }
}

function reviewRules({ spec }: KubeObject, user: User, authorizer: Authorizer): object {
  const { namespace = '' } = (spec ?? {}) as { namespace?: string }
  if (namespace === '') throw badRequest('no namespace on request')
  const rules = authorizer.rulesFor(user, namespace)
  const unresolved = [
    ...(nodeOf(user) === undefined ? [] : ['node authorizer does not support user rule resolution']),
    ...(authorizer.unresolved ?? []),
  ]
  const part = (name: string, values: readonly string[] | undefined): object => (values && values.length > 0 ? { [name]: values } : {})
  return {
    resourceRules: rules
      .filter(({ resources }) => resources && resources.length > 0)
      .map(({ verbs, apiGroups, resources, resourceNames }) => ({
        verbs,
        ...part('apiGroups', apiGroups),
        ...part('resources', resources),
        ...part('resourceNames', resourceNames),
      })),
    nonResourceRules: rules
      .filter(({ nonResourceURLs }) => nonResourceURLs && nonResourceURLs.length > 0)
      .map(({ verbs, nonResourceURLs }) => ({ verbs, ...part('nonResourceURLs', nonResourceURLs) })),
    incomplete: unresolved.length > 0,
    ...(unresolved.length > 0 ? { evaluationError: unresolved.length === 1 ? unresolved[0] : `[${unresolved.join(', ')}]` } : {}),
  }
}

/** authentication.k8s.io/v1 UserInfo. */
function userInfo({ name, uid, groups, extra }: User): object {
  return {
    username: name,
    ...(uid ? { uid } : {}),
    ...(groups.length > 0 ? { groups } : {}),
    ...(extra && Object.keys(extra).length > 0 ? { extra } : {}),
  }
}
