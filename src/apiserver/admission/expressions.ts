/** What expressions of webhooks and policies see of a request, and whom its authorizer asks (src/api/cel/admission.ts). */
import { condition, type Subject } from '../../api/cel/admission.js'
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
  /** A copy of the object in the version of another kind over the same storage. Throws ApiError. */
  readonly convert: (object: KubeObject, from: Kind, to: Kind) => Promise<KubeObject>
}

/** A request in the version in which expressions are to see it. */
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
): Subject {
  const { object: shown, oldObject, uid: _none, ...request } = requestOf({ attributes, kind, uid: '', object, old }, registry)
  const { kind: asked, subresource, namespace: within, name, user } = attributes
  return {
    object: shown,
    oldObject,
    request,
    namespace: namespace && wireOf(namespace, registry),
    ...(decide ? { decide: deciding(decide, user) } : {}),
    resource: { group: asked.group, resource: asked.plural, subresource, namespace: within, name },
  }
}

/** An object as JSON shows it. */
export function wireOf(object: KubeObject, registry: Registry): unknown {
  const [version = '', group = ''] = (object.apiVersion ?? '').split('/').reverse()
  const schema = registry.schemaOf({ group, version, kind: object.kind ?? '' })
  return schema ? { kind: object.kind, apiVersion: object.apiVersion, ...toWire(object, schema) } : object
}

const deciding =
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

/** The request in the version of another kind over the same storage. */
export async function viewOf(attributes: Attributes, kind: Kind, { convert }: Pick<ExpressionPorts, 'convert'>): Promise<View> {
  const view = async (object: KubeObject | undefined): Promise<KubeObject | undefined> =>
    object && kind !== attributes.kind && isOwnBody(kind, attributes.subresource) ? convert(object, attributes.kind, kind) : object
  return { attributes, kind, object: await view(attributes.object), old: await view(attributes.old) }
}

const namespaces = { group: '', resource: 'namespaces' }

/** The namespace that the request is in; undefined for what is in none, a Namespace itself among it. */
export async function namespaceFor({ kind, namespace }: Attributes, lookup: Lookup): Promise<KubeObject | undefined> {
  if (namespace === '' || (kind.group === '' && kind.plural === 'namespaces')) return undefined
  const known = lookup.get(namespaces, '', namespace)
  if (known) return known
  await lookup.refresh()
  const found = lookup.get(namespaces, '', namespace)
  if (!found) throw notFound(namespaces, namespace)
  return found
}
