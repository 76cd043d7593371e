/**
 * An interest is the part of a collection that an informer needs, as a list of alternative terms (api/meta/interest.ts). This tracks the
 * interest that a reflector has listed, and the callers that wait for a list that covers a further term.
 *
 * The interest only grows. So a term that is covered once stays covered, whichever list is in progress or follows.
 */

import { assert } from '../../base/assert.js'
import { covers, type Interest, type InterestTerm, interestIn, termOf } from '../api/meta/interest.js'
import type { ApiObject } from './resources.js'

export class ListedInterest {
  readonly #wanted: () => readonly InterestTerm[]
  #current: Interest = []
  #waiting: { readonly term: InterestTerm; readonly resolve: () => void }[] = []

  /** `wanted` returns terms to add to the next list, although no caller may have asked for them yet. */
  constructor(wanted: () => readonly InterestTerm[]) {
    this.#wanted = wanted
  }

  get current(): Interest {
    return this.#current
  }

  get isAwaited(): boolean {
    return this.#waiting.length > 0
  }

  includes({ metadata }: Pick<ApiObject, 'metadata'>): boolean {
    return covers(this.#current, termOf(metadata))
  }

  /** Resolves when an interest that covers the term has been listed. Returns undefined if the current interest already covers it. */
  covering(term: InterestTerm): Promise<void> | undefined {
    if (covers(this.#current, term)) return undefined
    return new Promise((resolve) => this.#waiting.push({ term, resolve }))
  }

  /** The interest to list next. It includes the current one. */
  next(): Interest {
    const awaited = this.#waiting.map(({ term }) => term)
    const interest = interestIn([...this.#wanted(), ...awaited, ...this.#current])
    const coversAwaited = awaited.every((term) => covers(interest, term))
    assert(coversAwaited, 'the next list has every term that a caller waits for')
    return interest
  }

  /**
   * Records that `interest` has been listed, and wakes the callers that it covers. They will read the cache, so the reflector must fill the
   * cache before its next await.
   */
  listed(interest: Interest): void {
    const keepsAllTerms = this.#current.every((term) => covers(interest, term))
    assert(keepsAllTerms, 'an interest only grows')
    this.#current = interest
    for (const { term, resolve } of this.#waiting) if (covers(interest, term)) resolve()
    this.#waiting = this.#waiting.filter(({ term }) => !covers(interest, term))
  }
}
