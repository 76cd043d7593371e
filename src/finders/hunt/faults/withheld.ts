/** Measures what a frozen view keeps from the operator. */
import type { RequestSelector } from '../../../faults/types/api.js'
import { isOfResource, type StoredEvent } from '../observer.js'
import type { Recording } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { RunControl } from './fault.js'

export const allWatches = ({ requests }: Recording): ClientRequest[] =>
  requests.map(({ request }) => request).filter(({ verb }) => verb === 'watch')

/** Counts the events that these reads cover. It does not apply their selectors. */
export function countVisible(events: readonly StoredEvent[], reads: readonly ClientRequest[]): number {
  return events.filter((event) => {
    const { name, namespace } = event.object.metadata
    return reads.some(
      (read) =>
        isOfResource(read, event) && (!read.name || read.name === name) && (!read.namespace || !namespace || read.namespace === namespace),
    )
  }).length
}

/** Stalls the operator's watches. The returned function resumes them, and resolves with the number of events withheld. */
export async function freezeWatches(run: RunControl, requests: RequestSelector): Promise<() => Promise<number>> {
  const heal = await run.inject({ type: 'view-frozen' }, requests)
  const offset = run.events.length
  return async () => {
    run.detour('lag')
    const watches = allWatches(run).filter(({ qualified }) => requests.resource?.includes(qualified) ?? true)
    const events = countVisible(run.events.slice(offset), watches)
    // The API server applies selectors, but its hits include bookmarks and leases. So both must have seen an effect.
    return (await heal()) > 0 ? events : 0
  }
}
