/**
 * serviceaccounts/token: responds to a TokenRequest with a signed token that is bound to the service account and, optionally, to a Pod,
 * Secret or Node (registry/core/serviceaccount/storage/token.go).
 */

import { getOwn } from '../../../base/records.js'
import type { KubeObject } from '../../api/meta/object.js'
import { badRequest, conflict, notFound } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { TokenRequest } from '../../api/types/authentication-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { type FieldError, field, invalid, invalidObject } from '../../api/validation/field-path.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { readBody } from '../resource/body.js'
import type { TokenClaims } from '../resource/options.js'
import { present } from '../resource/present.js'
import type { RequestScope } from '../resource/request-scope.js'
import { parseWriteOptions } from '../resource/write-options.js'
import { serve } from '../watch-cache/stored-item.js'
import { admitSubresource, schemaOf } from './common.js'

const gvk = { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest' }
const expirationSecondsDefault = 3600
const expirationSecondsMin = 600
const expirationSecondsMax = 2 ** 32

export async function token(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  const { signToken } = scope
  if (!signToken) throw notFound({ group: '', resource: 'serviceaccounts/token' }, target.name)
  const options = parseWriteOptions('CreateOptions', call)
  const schema = schemaOf(scope, gvk)
  const object = readBody<TokenRequest>(call, { gvk, schema }, scope.registry, options.fieldValidation)
  const { metadata } = object
  if (metadata.name && metadata.name !== target.name) throw badRequest(`name in URL does not match name in TokenRequest object`)
  if (metadata.namespace && metadata.namespace !== target.namespace)
    throw badRequest('namespace in URL does not match namespace in TokenRequest object')
  const spec: TokenSpec = { ...object.spec, audiences: object.spec?.audiences ?? [] }
  spec.expirationSeconds ??= expirationSecondsDefault
  // As upstream while APIServerWebhookAuthenticationToken is off.
  delete spec.attestations
  object.spec = spec
  metadata.namespace = target.namespace
  const account = present(target.kind, await scope.reader.get(target, new URLSearchParams(), call)).object
  await admitSubresource(scope, { call, target, object, dryRun: options.dryRun })
  const errors = errorsOf(spec)
  if (errors.length > 0) throw invalidObject({ group: gvk.group, kind: gvk.kind }, '', errors)
  const claims = claimsOf(scope, target, account, spec)
  const { tokenSecondsMax = Number.POSITIVE_INFINITY } = scope
  if (spec.expirationSeconds > tokenSecondsMax) {
    call.warnings.add(`requested expiration of ${spec.expirationSeconds} seconds shortened to ${tokenSecondsMax} seconds`)
    spec.expirationSeconds = tokenSecondsMax
  }
  const { token: text, expirationMs } = await signToken({ ...claims, expirationSeconds: spec.expirationSeconds })
  const now = scope.context.clock.now()
  const issued: KubeObject = {
    ...object,
    metadata: { name: target.name, namespace: target.namespace, uid: account.metadata.uid, creationTimestamp: formatTime(now) },
    status: { token: text, expirationTimestamp: formatTime(expirationMs) },
  }
  return { type: 'object', code: 201, served: serve(issued, schema) }
}

type TokenSpec = NonNullable<TokenRequest['spec']>

function errorsOf({ expirationSeconds: seconds = 0 }: TokenSpec): FieldError[] {
  const at = field('spec', 'expirationSeconds')
  if (seconds < expirationSecondsMin) return [invalid(at, seconds, 'may not specify a duration less than 10 minutes')]
  return seconds > expirationSecondsMax ? [invalid(at, seconds, 'may not specify a duration larger than 2^32 seconds')] : []
}

function claimsOf(scope: RequestScope, { namespace }: ResourceTarget, account: KubeObject, spec: TokenSpec): TokenClaims {
  const { name, uid = '' } = account.metadata
  const claims = {
    namespace,
    serviceAccount: { name, uid },
    audiences: spec.audiences ?? [],
    expirationSeconds: spec.expirationSeconds ?? expirationSecondsDefault,
  }
  const reference = spec.boundObjectRef
  if (!reference) return claims
  const { kind = '', name: boundName = '' } = reference
  const resource = getOwn({ Pod: 'pods', Secret: 'secrets', Node: 'nodes' }, kind)
  if (!resource) throw badRequest(`cannot bind token for serviceaccount ${JSON.stringify(name)} to kind ${JSON.stringify(kind)}`)
  const bound = scope.lookup.get({ group: '', resource }, kind === 'Node' ? '' : namespace, boundName)
  if (!bound) throw notFound({ group: '', resource }, boundName)
  const boundUid = bound.metadata.uid ?? ''
  if (reference.uid && reference.uid !== boundUid)
    throw conflict(
      { group: '', resource },
      boundName,
      `the UID in the bound object reference (${reference.uid}) does not match the UID in record. The object might have been deleted and then recreated`,
    )
  if (kind !== 'Pod') return { ...claims, boundObject: { kind, name: boundName, uid: boundUid } }
  const { serviceAccountName = '', nodeName } = (bound as Pod).spec ?? {}
  if (serviceAccountName !== name)
    throw badRequest(`cannot bind token for serviceaccount ${JSON.stringify(name)} to pod running with different serviceaccount name.`)
  const node = nodeName ? scope.lookup.get({ group: '', resource: 'nodes' }, '', nodeName) : undefined
  return {
    ...claims,
    boundObject: { kind, name: boundName, uid: boundUid },
    ...(nodeName ? { node: { name: nodeName, uid: node?.metadata.uid ?? '' } } : {}),
  }
}
