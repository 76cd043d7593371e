/**
 * Whether a request concerns a webhook or policy: its rules, its selectors, and in which version it wants to see the object
 * (apiserver/pkg/admission/plugin/webhook/predicates and generic/webhook.go ShouldCallHook).
 */
import type { Kind } from '../../../api/kind.js'
import { type LabelQuery, type Labels, matchesLabels } from '../../../api/meta/labels.js'
import { ApiError, notFound } from '../../../api/meta/status.js'
import type { Registry } from '../../../api/registry.js'
import type { RuleWithOperations } from '../../../api/types/admissionregistration-v1.js'
import type { Lookup } from '../../watch-cache/lookup.js'
import type { Attributes } from '../attributes.js'
import { namespaceOf } from './subject.js'

const namespaces = { group: '', resource: 'namespaces' }

/** Nobody is asked about the objects that say who is asked: a mistake there could not be mended. */
export function isExempt({ kind }: Attributes): boolean {
  return kind.group === 'admissionregistration.k8s.io'
}

export interface RuleSet {
  readonly rules: readonly RuleWithOperations[]
  /** 'Equivalent' when the same object in another version or group counts too. */
  readonly matchPolicy: string | undefined
}

/** The kind in whose version the request is to be seen; undefined when no rule is about it. */
export function matchingKind(attributes: Attributes, { rules, matchPolicy }: RuleSet, registry: Registry): Kind | undefined {
  const { kind, subresource } = attributes
  if (rules.some((rule) => meetsRule(attributes, kind, rule))) return kind
  if (matchPolicy === 'Exact') return undefined
  const others = equivalentsOf(kind, subresource, registry)
  for (const rule of rules) {
    const found = others.find((other) => meetsRule(attributes, other, rule))
    if (found) return found
  }
  return undefined
}

/** Other kinds that show the same stored objects, and have this subresource. */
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

function meetsRule(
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
 * Whether the selector takes the namespace that the request is in; all that is in none. A Namespace that is written is
 * judged by what it is to be. Throws the 404 of a namespace that is not there.
 */
async function meetsNamespaces(attributes: Attributes, query: LabelQuery, lookup: Lookup): Promise<boolean> {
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

/** Whether the selector takes the object, as it is or as it is to be. What has no labels meets only an empty selector. */
export function meetsObject({ object, old }: Attributes, query: LabelQuery): boolean {
  if (query !== 'nothing' && query.length === 0) return true
  const matches = (one: { readonly metadata?: { readonly labels?: Labels | undefined } } | undefined): boolean =>
    one?.metadata !== undefined && matchesLabels(query, one.metadata.labels)
  return matches(object) || matches(old)
}

/** A namespace that is missing matters only to a hook that the request concerns otherwise. */
export async function namespaceVerdict(attributes: Attributes, query: LabelQuery, lookup: Lookup): Promise<boolean | ApiError> {
  try {
    return await meetsNamespaces(attributes, query, lookup)
  } catch (error) {
    if (error instanceof ApiError) return error
    throw error
  }
}
