/**
 * Constrains the linearizability search with what watches observed. Responses alone do not show which writes with an unknown outcome took
 * effect, but a watch that covered a revision does. This leads the search to the real order, and makes it faster.
 */
import { isInRange, type KeyRange } from './key-range.js'
import { changesBetween, type StoreState } from './models/store.js'
import type { RecordedEvent } from './store-history.js'
import { firstRevisionOf, type StoreWatch } from './watch-guarantees.js'

interface Coverage {
  readonly range: KeyRange
  /** The watch delivered every event in the revisions (from, to]. */
  readonly from: number
  readonly to: number
}

export class WatchedFacts {
  /** By revision, then by key. */
  readonly #events = new Map<number, Map<string, RecordedEvent>>()
  readonly #coverage: Coverage[] = []

  constructor(watches: readonly StoreWatch[]) {
    for (const { request, batches } of watches) {
      const [opening] = batches
      const last = batches.at(-1)
      if (!opening || !last) continue
      for (const { events } of batches) for (const event of events) this.#see(event)
      this.#coverage.push({ range: request, from: firstRevisionOf(request.startRevision ?? 0, opening) - 1, to: last.revision })
    }
  }

  #see(event: RecordedEvent): void {
    const { modRevision, key } = event.item
    const known = this.#events.get(modRevision)
    if (known) known.set(key, event)
    else this.#events.set(modRevision, new Map([[key, event]]))
  }

  /** Reports whether a write from `before` to `after` is consistent with what the watches saw at that revision. */
  permits(before: StoreState, after: StoreState): boolean {
    if (after.revision === before.revision) return true
    const seen = this.#events.get(after.revision)
    const made = changesBetween(before, after)
    const agreesWithWatches = ({ type, item }: (typeof made)[number]): boolean => {
      const event = seen?.get(item.key)
      // A change may go unseen only where no watch was looking.
      if (!event) return !this.#isCovered(item.key, after.revision)
      return event.type === type && (type !== 'put' || event.item.value === item.value)
    }
    const wasMade = (key: string): boolean => made.some(({ item }) => item.key === key)
    return made.every(agreesWithWatches) && [...(seen?.keys() ?? [])].every(wasMade)
  }

  #isCovered(key: string, revision: number): boolean {
    return this.#coverage.some(({ range, from, to }) => revision > from && revision <= to && isInRange(key, range))
  }
}
