/** Builds the CEL variables for webhook match conditions and admission policies, including `authorizer` (src/kubernetes/api/cel/admission.ts). */
import { type AdmissionInput, condition } from '../../api/cel/admission.js'
import type { Decide } from '../../api/cel/functions/authorizer.js'
import { toWire } from '../../api/codec/encode.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { notFound } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { Authorizer } from '../authz/authorizer.js'
import type { User } from '../pipeline/request.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Attributes } from './attributes.js'
import { conditionResults } from './policy/conditions.js'
import type { EvaluateConditions } from './webhook/match-conditions.js'
import { requestOf } from './webhook/review.js'
import { isOwnBody } from './webhook/subject.js'

export interface ExpressionPorts {
  readonly registry: Registry
  readonly decide: Authorizer['authorize'] | undefined
  /** Returns a copy of the object, converted to another version of the same resource. Throws ApiError. */
  readonly convert: (object: KubeObject, from: Kind, to: Kind) => Promise<KubeObject>
}

/** A request with its objects converted to the version that a webhook or policy matched. */
export interface View {
  readonly attributes: Attributes
  readonly kind: Kind
  readonly object: KubeObject | undefined
  readonly old: KubeObject | undefined
}

export function subjectOf(
  { attributes, kind, object, old }: View,
  { registry, decide }: ExpressionPorts,
  namespace?: KubeObject | undefined,
): AdmissionInput {
  const { object: shown, oldObject, uid: _none, ...request } = requestOf({ attributes, kind, uid: '', object, old }, registry)
  const { kind: requestKind, subresource, namespace: within, name, user } = attributes
  return {
    object: shown,
    oldObject,
    request,
    namespace: namespace && wireOf(namespace, registry),
    ...(decide ? { decide: celAuthorizer(decide, user) } : {}),
    resource: { group: requestKind.group, resource: requestKind.plural, subresource, namespace: within, name },
  }
}

/** Returns the object in its JSON form. */
export function wireOf(object: KubeObject, registry: Registry): unknown {
  const [version = '', group = ''] = (object.apiVersion ?? '').split('/').reverse()
  const schema = registry.schemaOf({ group, version, kind: object.kind ?? '' })
  return schema ? { kind: object.kind, apiVersion: object.apiVersion, ...toWire(object, schema) } : object
}

const celAuthorizer =
  (decide: Authorizer['authorize'], user: User): Decide =>
  ({ asker, verb, path, group = '', resource, subresource = '', namespace = '', name = '', fieldSelector }) =>
    decide({
      user: asker === 'user' ? user : accountOf(asker),
      verb,
      ...(resource === undefined ? { path: path ?? '' } : { resource: { group, version: '*', resource, subresource, namespace, name } }),
      ...(fieldSelector ? { fieldSelector } : {}),
    })

const accountOf = ({ namespace, name }: { readonly namespace: string; readonly name: string }): User => ({
  name: `system:serviceaccount:${namespace}:${name}`,
  groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
})

export const createConditionEvaluator =
  (ports: ExpressionPorts): EvaluateConditions =>
  ({ conditions, ...view }) =>
    conditionResults(
      conditions.map(({ expression }) => condition(expression)),
      subjectOf(view, ports),
    )

/** Converts the request's objects to the version of `kind`. */
export async function viewOf(attributes: Attributes, kind: Kind, { convert }: Pick<ExpressionPorts, 'convert'>): Promise<View> {
  const view = async (object: KubeObject | undefined): Promise<KubeObject | undefined> =>
    object && kind !== attributes.kind && isOwnBody(kind, attributes.subresource) ? convert(object, attributes.kind, kind) : object
  return { attributes, kind, object: await view(attributes.object), old: await view(attributes.old) }
}

const namespaces = { group: '', resource: 'namespaces' }

/** Returns the request's Namespace object, or undefined for a cluster-scoped request, including one for a Namespace. */
export async function namespaceFor({ kind, namespace }: Attributes, lookup: Lookup): Promise<KubeObject | undefined> {
  if (namespace === '' || (kind.group === '' && kind.plural === 'namespaces')) return undefined
  const known = lookup.get(namespaces, '', namespace)
  if (known) return known
  await lookup.refresh()
  const found = lookup.get(namespaces, '', namespace)
  if (!found) throw notFound(namespaces, namespace)
  return found
}
