/** Compares the order of those lists in the check's output in which it can be a setting, as it is for firewall rules. */
import { grouped } from '../../../base/lists.js'
import { orderKey } from '../fields.js'
import type { Difference } from '../types.js'

/** The order of the items in one list of the output. */
export interface Sequence {
  /** Such as 'firewalls.rules'. Empty at the top of the output. */
  readonly list: string
  /** The name of the slot (see resources.ts) of the resource that holds the list. Empty if no resource holds it. */
  readonly owner: string
  /** An item has the same `key` in every run. `label` is for the report. */
  readonly items: readonly { readonly key: string; readonly label: string }[]
}

/** Whether the list's name says that its order matters, even if its items have ids or names. */
export function isNamedAsOrdered(list: string): boolean {
  const lastWord = list.split(/[._\s-]|(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/).at(-1) ?? ''
  return /^((rule|route|acl|chain|filter|step|statement|middleware)s?|order)$/i.test(lastWord)
}

export const orderPathOf = (list: string): string => (list ? `${list}.${orderKey}` : orderKey)

/** Encodes the orders as fields that can be compared. Each list path gets one field, which covers all lists at that path. */
export function orderFields(sequences: readonly Sequence[]): [string, string][] {
  return [...grouped(sequences, ({ list }) => list)].map(([list, all]) => {
    const orders = all.map(({ owner, items }) => JSON.stringify([owner, ...items.map(({ key }) => key)]))
    return [orderPathOf(list), orders.sort().join()]
  })
}

/** The keys and labels of the items that `other` has too, in order. Missing and extra items are reported separately. */
function sharedLabels({ items }: Sequence, other: Sequence): { keys: string; labels: string[] } {
  const left = other.items.map(({ key }) => key)
  const shared = items.filter(({ key }) => left.includes(key) && left.splice(left.indexOf(key), 1))
  return { keys: JSON.stringify(shared.map(({ key }) => key)), labels: shared.map(({ label }) => label) }
}

const isSorted = (labels: readonly string[]): boolean => labels.every((label, i) => (labels[i - 1] ?? '') <= label)

/**
 * Finds the first list in `own` whose items are ordered differently than in `usual`, which comes from a run without faults. Returns both
 * orders as text. All the given lists must have the same path.
 */
export function reordering(usual: readonly Sequence[], own: readonly Sequence[]): Omit<Difference['fields'][number], 'path'> | undefined {
  for (const sequence of own) {
    const model = usual.find(({ owner }) => owner === sequence.owner)
    if (!model) continue
    const expected = sharedLabels(model, sequence)
    const actual = sharedLabels(sequence, model)
    // If both lists are sorted, assume that the check command sorted them. Lines of text are always sorted.
    if (expected.keys === actual.keys || (isSorted(expected.labels) && isSorted(actual.labels))) continue
    return { expected: JSON.stringify(expected.labels), actual: JSON.stringify(actual.labels) }
  }
  return undefined
}
