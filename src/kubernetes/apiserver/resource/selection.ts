/** Combines the label and field selectors of a list or watch into one predicate. */
import type { Kind } from '../../api/kind.js'
import { type FieldSelector, parseFieldSelector, requiredFieldValue, SelectorError } from '../../api/meta/fields.js'
import { interestHeader } from '../../api/meta/headers.js'
import { covers, type Interest } from '../../api/meta/interest.js'
import { type LabelRequirement, matchesLabels, parseLabelSelector } from '../../api/meta/labels.js'
import { badRequest } from '../../api/meta/status.js'
import type { ApiCall } from '../pipeline/request.js'
import type { StoredItem } from '../watch-cache/stored-item.js'
import { presentObject } from './present.js'

export interface Selection {
  /** True if there are no selectors. */
  readonly everything: boolean
  /** Set if the field selector requires one metadata.name. */
  readonly name: string | undefined
  /** Set if a Pod field selector requires one spec.nodeName. */
  readonly nodeName: string | undefined
  /** Whether `matches` needs the object converted to the served version. */
  readonly readsObject: boolean
  readonly matches: (item: StoredItem) => boolean
}

/** Throws 400 if a selector is malformed or names an unsupported field. */
export function selectionOf(kind: Kind, labelSelector: string, fieldSelector: string): Selection {
  const { terms, labels } = parsed(labelSelector, fieldSelector)
  const fieldTerms = terms.map((term) => ({ term, read: fieldReader(kind, term.field) }))
  return {
    everything: fieldTerms.length === 0 && labels.length === 0,
    readsObject: terms.some((term) => term.field !== 'metadata.name' && term.field !== 'metadata.namespace'),
    nodeName: isPod(kind) ? requiredFieldValue(terms, 'spec.nodeName') : undefined,
    name: requiredFieldValue(terms, 'metadata.name'),
    matches: (item) =>
      fieldTerms.every(({ term, read }) => (read(item) === term.value) === term.equal) &&
      (labels.length === 0 || matchesLabels(labels, item.labels)),
  }
}

/** The interest of an informer in one of Troupe's actors, as a predicate. */
export function interestOf({ sender, headers }: ApiCall): ((item: StoredItem) => boolean) | undefined {
  const text = headers[interestHeader]
  if (sender === undefined || text === undefined) return undefined
  const interest: Interest = JSON.parse(text)
  return (item) => interest.length > 0 && covers(interest, item.term)
}

/** Narrows a selection to the items that pass `filter` too. */
export function narrowed(selection: Selection, filter: ((item: StoredItem) => boolean) | undefined): Selection {
  return filter ? { ...selection, everything: false, matches: (item) => filter(item) && selection.matches(item) } : selection
}

const isPod = ({ group, kind }: Kind): boolean => group === '' && kind === 'Pod'

function parsed(labelSelector: string, fieldSelector: string): { terms: FieldSelector; labels: LabelRequirement[] } {
  try {
    return {
      labels: labelSelector === '' ? [] : parseLabelSelector(labelSelector),
      terms: fieldSelector === '' ? [] : parseFieldSelector(fieldSelector),
    }
  } catch (error) {
    throw error instanceof SelectorError ? badRequest(error.message) : error
  }
}

/** Returns an accessor for a field. Name and namespace come from the key, so the object need not be parsed. */
function fieldReader(kind: Kind, name: string): (item: StoredItem) => string {
  const selectable = kind.strategy.selectableFields
  if (name === 'metadata.name') return (item) => item.name
  if (name === 'spec.nodeName' && isPod(kind)) return (item) => item.nodeName
  // A kind without its own selectable fields accepts metadata.namespace even if it is cluster-scoped.
  if (name === 'metadata.namespace' && (kind.namespaced || !selectable)) return (item) => item.namespace
  if (!selectable) throw badRequest(`"${name}" is not a known field selector: only "metadata.name", "metadata.namespace"`)
  const read = Object.hasOwn(selectable, name) ? selectable[name] : undefined
  if (!read) throw badRequest(unselectable(kind, name))
  return (item) => read(presentObject(kind, item))
}

/** The error text of the kind's field label conversion (pkg/apis/…/conversion.go). Job and resource.k8s.io have their own. */
function unselectable({ group, version, kind }: Kind, name: string): string {
  if (group === 'batch' && kind === 'Job') return `field label "${name}" not supported for Job`
  if (group === 'resource.k8s.io') return `field label not supported for ${group}/${version}, Kind=${kind}: ${name}`
  return `field label not supported: ${name}`
}
