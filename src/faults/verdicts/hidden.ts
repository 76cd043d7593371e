/** Counts what the filters have hidden, for a result. */
import { type HiddenCount, type Obligation, outOfScope } from '../../base/obligations.js'
import { type FilterName, filters } from './filters.js'

const examplesMax = 5
/** The filters that mask fields. They keep more examples, so that a user can look up a field. */
const masks: readonly FilterName[] = ['generated-value', 'assigned-field', 'condition-text']
const maskExamplesMax = 500

export class Hidden {
  readonly #subjects = new Map<FilterName, Set<string>>()

  /** Counts a subject, such as an object, a field or a fault, as hidden by the filter. Repeats of a subject count once. */
  add(filter: FilterName, subject: string): void {
    this.#subjects.set(filter, (this.#subjects.get(filter) ?? new Set<string>()).add(subject))
  }

  /** Counts the subject if the filter applies, and returns whether it does. */
  hides(filter: FilterName, subject: string, applies: boolean): boolean {
    if (applies) this.add(filter, subject)
    return applies
  }

  include(other: Hidden): this {
    for (const [filter, subjects] of other.#subjects) for (const subject of subjects) this.add(filter, subject)
    return this
  }

  counts(): HiddenCount[] {
    return [...this.#subjects].map(([filter, subjects]) => ({
      filter,
      description: filters[filter].hides,
      count: subjects.size,
      examples: [...subjects].slice(0, masks.includes(filter) ? maskExamplesMax : examplesMax),
    }))
  }
}

/**
 * Combines the counts of several results. They may have hidden the same subjects, so each filter gets its highest count and not the sum.
 */
export function highestCounts(counts: readonly HiddenCount[]): HiddenCount[] {
  return [...new Map(counts.toSorted((a, b) => a.count - b.count).map((one) => [one.filter, one])).values()].reverse()
}

/** Returns the line for a result's `notChecked` that lists what the filters hid. Empty if they hid nothing. */
export function hiddenLine(counts: readonly HiddenCount[]): Obligation[] {
  const parts = counts.map(({ description, count }) => `${description} (${count})`)
  return parts.length > 0 ? [outOfScope(`what filters hid: ${parts.join(', ')}`)] : []
}
