/** What a search remembers of the states that it has reached. States are numbered by their fingerprints. */
import { FingerprintTable } from './fingerprint-table.js'
import type { Part } from './parts.js'

export const none: readonly never[] = []

export class Visited {
  readonly numbers = new FingerprintTable()
  /** The depth of each state's first visit. */
  readonly depths: number[] = []
  /** The state that each state's default choice leads to. These edges can form a cycle only if the search merges equal local states. */
  readonly defaults = new Map<number, number>()
  /** For each state, the deliveries that sleep sets have skipped in every visit so far. */
  readonly #asleep: (readonly Part[])[] = []

  /**
   * Records a visit in which the deliveries `asleep` are skipped. Returns undefined for a first visit. Otherwise it returns the deliveries
   * that all earlier visits skipped but this visit does not, which the search must now take.
   */
  record(state: number, depth: number, asleep: readonly Part[]): readonly Part[] | undefined {
    if (state === this.depths.length) {
      this.depths.push(depth)
      this.#asleep.push(asleep)
      return undefined
    }
    const before = this.asleepIn(state)
    if (before.every((one) => asleep.includes(one))) return none
    this.#asleep[state] = before.filter((one) => asleep.includes(one))
    return before.filter((one) => !asleep.includes(one))
  }

  asleepIn(state: number): readonly Part[] {
    return this.#asleep[state] ?? none
  }

  hasDefaultCycle(): boolean {
    const walks = new Map<number, number>()
    for (const start of this.defaults.keys()) {
      let state: number | undefined = start
      for (; state !== undefined && !walks.has(state); state = this.defaults.get(state)) walks.set(state, start)
      if (state !== undefined && walks.get(state) === start) return true
    }
    return false
  }
}
