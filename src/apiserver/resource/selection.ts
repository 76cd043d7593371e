/** Which objects a list or watch is about: namespace, labels and fields as one predicate. */
import type { Kind } from '../../api/kind.js'
import { type FieldSelector, parseFieldSelector, requiredFieldValue, SelectorError } from '../../api/meta/fields.js'
import { type LabelRequirement, matchesLabels, parseLabelSelector } from '../../api/meta/labels.js'
import { badRequest } from '../../api/meta/status.js'
import type { StoredItem } from '../watch-cache/stored-item.js'
import { presentObject } from './present.js'

export interface Selection {
  /** No selector at all: everything in the namespace. */
  readonly everything: boolean
  /** The one name that can match, when a field selector says so. */
  readonly name: string | undefined
  /** The one node whose Pods can match. */
  readonly nodeName: string | undefined
  /** Whether it reads the object as it is presented. */
  readonly readsObject: boolean
  readonly matches: (item: StoredItem) => boolean
}

/** Throws the 400 for selectors that cannot be parsed or name a field that is not selectable. */
export function selectionOf(kind: Kind, labelSelector: string, fieldSelector: string): Selection {
  const { terms, labels } = parsed(labelSelector, fieldSelector)
  const judged = terms.map((term) => ({ term, read: fieldReader(kind, term.field) }))
  return {
    everything: judged.length === 0 && labels.length === 0,
    readsObject: terms.some((term) => term.field !== 'metadata.name' && term.field !== 'metadata.namespace'),
    nodeName: isPod(kind) ? requiredFieldValue(terms, 'spec.nodeName') : undefined,
    name: requiredFieldValue(terms, 'metadata.name'),
    matches: (item) =>
      judged.every(({ term, read }) => (read(item) === term.value) === term.equal) &&
      (labels.length === 0 || matchesLabels(labels, item.labels)),
  }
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

/** How a field is read; names are judged by the key alone, without parsing the object. */
function fieldReader(kind: Kind, name: string): (item: StoredItem) => string {
  const selectable = kind.strategy.selectableFields
  if (name === 'metadata.name') return (item) => item.name
  if (name === 'spec.nodeName' && isPod(kind)) return (item) => item.nodeName
  // A kind that says nothing about fields takes both names, whatever its scope.
  if (name === 'metadata.namespace' && (kind.namespaced || !selectable)) return (item) => item.namespace
  if (!selectable) throw badRequest(`"${name}" is not a known field selector: only "metadata.name", "metadata.namespace"`)
  const read = Object.hasOwn(selectable, name) ? selectable[name] : undefined
  if (!read) throw badRequest(unselectable(kind, name))
  return (item) => read(presentObject(kind, item))
}

/** Each kind that chooses its fields has a function for it upstream (pkg/apis/…/conversion.go), and two have words of their own. */
function unselectable({ group, version, kind }: Kind, name: string): string {
  if (group === 'batch' && kind === 'Job') return `field label "${name}" not supported for Job`
  if (group === 'resource.k8s.io') return `field label not supported for ${group}/${version}, Kind=${kind}: ${name}`
  return `field label not supported: ${name}`
}
