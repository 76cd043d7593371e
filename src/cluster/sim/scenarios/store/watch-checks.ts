/**
 * Checks a watch while it runs, so that a trace shows a violation at the time it happens. Only the guarantees that need no knowledge of the
 * writes are checked here: order, duplicates and progress. The final check of the whole history (store.ts) finds the same violations again.
 */
import { recorded, type StoreWatchRequest } from '../../../../faults/verdicts/invariants/store-history.js'
import { checkWatches, type StoreWatch } from '../../../../faults/verdicts/invariants/watch-guarantees.js'
import type { WatchItem } from '../../../../store/protocol.js'
import type { ScenarioContext } from '../../scenario-context.js'

/** An empty write history. */
const nothing = { from: 0, to: 0, events: [] }

/** Returns a function to call with each item of one watch. It does nothing unless the run is traced. */
export function checkWatchLive(
  { context, traced, violated }: ScenarioContext,
  client: string,
  request: StoreWatchRequest,
): (item: WatchItem) => void {
  if (!traced) return () => {}
  const now = () => context.clock.monotonic()
  const batches: StoreWatch['batches'][number][] = []
  const watch: StoreWatch = { client, request, opened: now(), batches }
  const reported = new Set<string>()
  return ({ revision, events }) => {
    batches.push({ instant: now(), revision, events: events.map(recorded) })
    for (const violation of checkWatches([watch], nothing)) {
      if (reported.has(violation.invariant)) continue
      reported.add(violation.invariant)
      violated(violation)
    }
  }
}
