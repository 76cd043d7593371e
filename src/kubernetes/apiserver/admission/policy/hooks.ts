/** Finds the admission policies that match a request, with their bindings and parameters (policy/generic and policy/matching). */

import { messageOf } from '../../../../base/errors.js'
import type { Kind } from '../../../api/kind.js'
import { labelSelectorQuery, matchesLabels } from '../../../api/meta/labels.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { ApiError } from '../../../api/meta/status.js'
import type { MatchResources, ParamKind, ParamRef } from '../../../api/types/admissionregistration-v1.js'
import type { Attributes } from '../attributes.js'
import type { ExpressionPorts } from '../expressions.js'
import type { AdmissionContext, HookSource } from '../plugin.js'
import { isReview, matchesObject, matchingKind, namespaceVerdict } from '../webhook/match.js'

/** The total CEL cost budget of one binding's expressions. */
export const policyBudget = 10_000_000
const group = 'admissionregistration.k8s.io'
const own = new Set(['validating', 'mutating'].flatMap((kind) => [`${kind}admissionpolicies`, `${kind}admissionpolicybindings`]))

/** Policies and bindings are exempt from stored policies. Otherwise a bad policy could block its own repair. */
const isPolicy = ({ kind }: Attributes): boolean => kind.group === group && own.has(kind.plural)

interface PolicySpec {
  readonly matchConstraints?: MatchResources | undefined
  readonly paramKind?: ParamKind | undefined
  readonly failurePolicy?: string | undefined
}
interface BindingSpec {
  readonly policyName?: string | undefined
  readonly matchResources?: MatchResources | undefined
  readonly paramRef?: ParamRef | undefined
}
type Policy<Spec> = KubeObject & { readonly spec: Spec }

/** A matching policy and binding, to be evaluated once for each of `params`. */
export interface Invocation<P, B> {
  readonly policy: Policy<P>
  readonly binding: Policy<B>
  /** The kind, and so the API version, that the policy matched. */
  readonly kind: Kind
  readonly params: readonly (KubeObject | undefined)[]
}
/** A policy or binding that cannot be evaluated for this request. The policy's failurePolicy decides the outcome. */
export interface Misconfigured<P, B> {
  readonly policy: Policy<P>
  readonly binding?: Policy<B>
  readonly problem: string
}

export const isMisconfigured = <P, B>(one: Invocation<P, B> | Misconfigured<P, B>): one is Misconfigured<P, B> => 'problem' in one

/** Returns the policies that have bindings in the same source. */
function boundPolicies<P, B extends BindingSpec>(source: HookSource | undefined, plural: string): [Policy<P>, Policy<B>[]][] {
  const policies = source?.list<Policy<P>>({ group, resource: `${plural}admissionpolicies` })
  if (!source || !policies?.length) return []
  const bindings = source.list<Policy<B>>({ group, resource: `${plural}admissionpolicybindings` })
  return policies.flatMap((policy) => {
    const bound = bindings.filter(({ spec }) => spec.policyName === policy.metadata.name)
    return bound.length > 0 ? [[policy, bound]] : []
  })
}

/** Returns the matches: static manifests first, then ordered by policy name and binding name. */
export async function hooksFor<P extends PolicySpec, B extends BindingSpec>(
  plural: 'validating' | 'mutating',
  attributes: Attributes,
  context: AdmissionContext,
  ports: ExpressionPorts,
): Promise<(Invocation<P, B> | Misconfigured<P, B>)[]> {
  // A policy must not be able to break authentication and authorization.
  if (isReview(attributes)) return []
  const stored = isPolicy(attributes) ? [] : boundPolicies<P, B>(context.lookup, plural)
  const found: (Invocation<P, B> | Misconfigured<P, B>)[] = []
  for (const [policy, bound] of [...boundPolicies<P, B>(context.manifests, plural), ...stored]) {
    const kind = await matches(policy.spec.matchConstraints, attributes, context, ports)
    if (typeof kind === 'string') found.push({ policy, problem: `failed to configure policy: ${kind}` })
    if (!kind || typeof kind === 'string') continue
    const source = paramSource(policy.spec.paramKind, ports)
    if (typeof source === 'string') {
      found.push({ policy, problem: `failed to configure policy: ${source}` })
      continue
    }
    for (const binding of bound) {
      const isMatch = await matches(binding.spec.matchResources, attributes, context, ports)
      const params = isMatch && typeof isMatch !== 'string' ? paramsOf(source, binding.spec.paramRef, attributes, context) : isMatch
      if (typeof params === 'string') found.push({ policy, binding, problem: `failed to configure binding: ${params}` })
      else if (params) found.push({ policy, binding, kind, params })
    }
  }
  return found
}

/** Returns the matching kind, undefined if there is no match, or an error message. */
async function matches(
  resources: MatchResources | undefined,
  attributes: Attributes,
  { lookup }: AdmissionContext,
  { registry }: ExpressionPorts,
): Promise<Kind | string | undefined> {
  if (!resources) return attributes.kind
  const { namespaceSelector, objectSelector, resourceRules = [], excludeResourceRules = [], matchPolicy } = resources
  const inNamespace = await namespaceVerdict(attributes, labelSelectorQuery(namespaceSelector), lookup)
  if (inNamespace === false || !matchesObject(attributes, labelSelectorQuery(objectSelector))) return undefined
  const named = (rules: typeof resourceRules): typeof resourceRules =>
    rules.filter(({ resourceNames }) => !resourceNames?.length || resourceNames.includes(attributes.name))
  if (matchingKind(attributes, { rules: named(excludeResourceRules), matchPolicy }, registry)) return undefined
  const kind =
    resourceRules.length === 0 ? attributes.kind : matchingKind(attributes, { rules: named(resourceRules), matchPolicy }, registry)
  return kind && inNamespace instanceof ApiError ? messageOf(inNamespace) : kind
}

/** Resolves paramKind. Returns undefined if the policy has none, or an error message if the kind is unknown. */
function paramSource(paramKind: ParamKind | undefined, { registry }: ExpressionPorts): Kind | string | undefined {
  if (!paramKind) return undefined
  const { apiVersion = '', kind = '' } = paramKind
  const [version = '', within = ''] = apiVersion.split('/').reverse()
  const found = registry.findKind({ group: within, version, kind })
  return found ?? `failed to find resource referenced by paramKind: '${apiVersion}, Kind=${kind}'`
}

/** Returns the parameter objects that a binding selects, which may be none, or an error message. */
function paramsOf(
  source: Kind | undefined,
  ref: ParamRef | undefined,
  { namespace: requestNamespace }: Attributes,
  { lookup }: AdmissionContext,
): readonly (KubeObject | undefined)[] | string {
  if (!source || !ref) return [undefined]
  const resource = { group: source.group, resource: source.plural }
  const namespace = source.namespaced ? ref.namespace || requestNamespace : ''
  if (source.namespaced && namespace === '') return 'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources'
  if (!source.namespaced && ref.namespace) return 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`'
  const one = ref.name ? lookup.get(resource, namespace, ref.name) : undefined
  const query = labelSelectorQuery(ref.selector)
  const all = ref.name
    ? one
      ? [one]
      : []
    : lookup.list(resource, namespace).filter(({ metadata }) => matchesLabels(query, metadata.labels))
  if (all.length === 0 && ref.parameterNotFoundAction === 'Deny')
    return 'no params found for policy binding with `Deny` parameterNotFoundAction'
  const type = { apiVersion: source.group ? `${source.group}/${source.version}` : source.version, kind: source.kind }
  return all.map((object) => ({ ...object, ...type }))
}
