/** Collects what a manifest check assumes. An assumption can hide a bug, so each is counted under a filter of src/faults/verdicts/filters.ts. */
import type { HiddenCount } from '../../../base/obligations.js'
import type { FilterName } from '../../../faults/verdicts/filters.js'
import { Hidden } from '../../../faults/verdicts/hidden.js'

const namedMax = 8

export interface Assumption {
  readonly filter: FilterName
  readonly sentence: string
  readonly subject?: string | undefined
}

export class Assumptions {
  readonly all: Assumption[] = []
  readonly #subjects = new Map<string, Set<string>>()

  /**
   * Records an assumption, and optionally the object that it is about. Subjects with the same sentence are reported on one line, as in
   * "These are made elsewhere: Secret shop/db, Secret shop/tls."
   */
  assume(filter: FilterName, sentence: string, subject?: string): void {
    const known = this.#subjects.get(sentence)
    if (known && (subject === undefined || known.has(subject))) return
    this.all.push({ filter, sentence, subject })
    const subjects = known ?? new Set()
    this.#subjects.set(sentence, subject === undefined ? subjects : subjects.add(subject))
  }

  lines(): string[] {
    return [...this.#subjects].map(([sentence, subjects]) => {
      const more = subjects.size > namedMax ? ` and ${subjects.size - namedMax} more` : ''
      return subjects.size === 0 ? `${sentence}.` : `${sentence}: ${[...subjects].slice(0, namedMax).join(', ')}${more}.`
    })
  }

  /** Counts the subjects for each filter. An assumption without a subject counts as one. */
  counts(): HiddenCount[] {
    const hidden = new Hidden()
    for (const { filter, sentence, subject } of this.all) hidden.add(filter, subject ?? sentence)
    return hidden.counts()
  }
}
