/**
 * Matches a request against the rules and selectors of a webhook or policy, and picks the API version to present
 * (apiserver/pkg/admission/plugin/webhook/predicates and generic/webhook.go ShouldCallHook).
 */
import { type Gates, isGateOn } from '../../../api/gates/history.js'
import type { Kind } from '../../../api/kind.js'
import { type LabelQuery, type Labels, matchesLabels } from '../../../api/meta/labels.js'
import { ApiError, notFound } from '../../../api/meta/status.js'
import type { Registry } from '../../../api/registry.js'
import type { RuleWithOperations } from '../../../api/types/admissionregistration-v1.js'
import type { Lookup } from '../../watch-cache/lookup.js'
import type { Attributes } from '../attributes.js'
import { namespaceOf } from './subject.js'

const namespaces = { group: '', resource: 'namespaces' }
const reviewGroups = ['authentication.k8s.io', 'authorization.k8s.io']

export const isReview = ({ kind }: Attributes): boolean => reviewGroups.includes(kind.group)

/** From 1.37 on, reviews are exempt from webhooks. */
export function isExempt(attributes: Attributes, gates: Gates): boolean {
  return isReview(attributes) && isGateOn('ExcludeAdmissionWebhookVirtualResources', gates)
}

export interface RuleSet {
  readonly rules: readonly RuleWithOperations[]
  /** With 'Equivalent', a rule also matches other versions and groups of the same resource. */
  readonly matchPolicy: string | undefined
}

/** Returns the kind, and so the version, that a rule matches, or undefined if none does. */
export function matchingKind(attributes: Attributes, { rules, matchPolicy }: RuleSet, registry: Registry): Kind | undefined {
  const { kind, subresource } = attributes
  if (rules.some((rule) => matchesRule(attributes, kind, rule))) return kind
  if (matchPolicy === 'Exact') return undefined
  const others = equivalentsOf(kind, subresource, registry)
  for (const rule of rules) {
    const found = others.find((other) => matchesRule(attributes, other, rule))
    if (found) return found
  }
  return undefined
}

/** Returns the other kinds that share this kind's storage and have the subresource. */
function equivalentsOf(kind: Kind, subresource: string, registry: Registry): Kind[] {
  const found: Kind[] = []
  for (const other of registry.kinds())
    if (
      other.storage === kind.storage &&
      other !== kind &&
      (subresource === '' || other.subresources.some(({ name }) => name === subresource))
    )
      found.push(other)
  return found
}

const includes = (list: readonly string[] | undefined, wanted: string): boolean =>
  list?.some((one) => one === '*' || one === wanted) ?? false

function matchesRule(
  attributes: Attributes,
  kind: Kind,
  { operations, apiGroups, apiVersions, resources = [], scope }: RuleWithOperations,
): boolean {
  const { operation, subresource } = attributes
  if (!includes(operations, operation) || !includes(apiGroups, kind.group) || !includes(apiVersions, kind.version)) return false
  if (scope && scope !== '*' && (scope === 'Namespaced') !== (kind.namespaced && attributes.namespace !== '')) return false
  return resources.some((resource) => {
    const slash = resource.indexOf('/')
    const [name, sub] = slash < 0 ? [resource, ''] : [resource.slice(0, slash), resource.slice(slash + 1)]
    return (name === '*' || name === kind.plural) && (sub === '*' || sub === subresource)
  })
}

/**
 * Evaluates namespaceSelector. Cluster-scoped resources always match, except that a Namespace is matched by its own labels, the new ones on
 * create and update. Throws 404 if the namespace does not exist.
 */
async function matchesNamespace(attributes: Attributes, query: LabelQuery, lookup: Lookup): Promise<boolean> {
  const namespace = namespaceOf(attributes)
  const { kind, operation, subresource, object } = attributes
  const isNamespace = kind.group === '' && kind.plural === 'namespaces'
  if ((namespace === '' && !isNamespace) || (query !== 'nothing' && query.length === 0)) return true
  if (isNamespace && subresource === '' && (operation === 'CREATE' || operation === 'UPDATE'))
    return matchesLabels(query, object?.metadata.labels)
  let found = lookup.get(namespaces, '', namespace)
  if (!found) {
    await lookup.refresh()
    found = lookup.get(namespaces, '', namespace)
  }
  if (!found) throw notFound(namespaces, namespace)
  return matchesLabels(query, found.metadata.labels)
}

/** Evaluates objectSelector, which may match the new or the old object. An object without metadata matches only an empty selector. */
export function matchesObject({ object, old }: Attributes, query: LabelQuery): boolean {
  if (query !== 'nothing' && query.length === 0) return true
  const matches = (one: { readonly metadata?: { readonly labels?: Labels | undefined } } | undefined): boolean =>
    one?.metadata !== undefined && matchesLabels(query, one.metadata.labels)
  return matches(object) || matches(old)
}

/** Returns a lookup error instead of throwing it, because it matters only if the rest of the hook matches. */
export async function namespaceVerdict(attributes: Attributes, query: LabelQuery, lookup: Lookup): Promise<boolean | ApiError> {
  try {
    return await matchesNamespace(attributes, query, lookup)
  } catch (error) {
    if (error instanceof ApiError) return error
    throw error
  }
}
