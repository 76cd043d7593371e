/**
 * Bugs on purpose in what the store puts around Raft, switched on by name so that tests can show that they would be found
 * (docs/internals/mutants.md). A replica has them only if its settings list them. Raft's own: raft/mutants.ts. Next: config.ts.
 */
import { type RaftMutant, raftMutants } from '../raft/mutants.js'
import type { RangeParams, StoreEvent, WatchItem } from './protocol.js'

/** The mutants by name, with what each does wrong. */
export const storeMutants = {
  'read-without-barrier': 'a linearizable read is served from local state without a read index',
  'past-read-is-newest': 'a read at an old revision returns the latest state',
  'old-terms-passed-over': 'a replica skips entries from earlier terms',
  'hard-state-forgotten': 'the persisted term and vote are not loaded on startup',
  'entries-share-a-buffer': 'all entries in a received message get the data of the last one',
  'applies-before-commit': 'entries are applied when they are received, committed or not',
  'applied-falls-to-snapshot': "taking a snapshot resets the applied index to the snapshot's index",
  'watch-end-included': 'a range watch includes its exclusive end key',
  'watch-backlog-reversed': 'a watch that catches up sends the newest revision first',
  'watch-starts-early': 'a watch starts one revision too early',
  'watch-starts-late': 'a watch starts one revision too late',
  'woken-watch-repeats': 'an idle watch repeats its last revision when it resumes',
  'watch-splits-revisions': 'the events of a revision are sent one by one',
  'watch-skips-on-catch-up': 'a watch that is more than one revision behind skips the first',
  'progress-ahead-of-events': 'a progress notification reports the next revision',
  'event-version-one': 'every event reports its key as newly created',
  'event-shows-other-value': 'an update event carries the old value',
  'previous-value-missing': 'a watch omits previous values that were requested',
  'compacted-not-told': 'a watch from a compacted revision continues instead of failing',
} as const

export type StoreMutant = keyof typeof storeMutants

/** Whether this bug is switched on. */
export function mutated(mutants: readonly string[], name: StoreMutant): boolean {
  return mutants.length > 0 && mutants.includes(name)
}

/** Those of them that are Raft's. */
export function raftMutantsOf(mutants: readonly (RaftMutant | StoreMutant)[]): readonly RaftMutant[] {
  return mutants.filter((name): name is RaftMutant => Object.hasOwn(raftMutants, name))
}

/** An event as a watch with these bugs tells it. `full` is the same event with the value before the change. */
export function mutatedEvent(mutants: readonly string[], { event, full, told }: Readonly<Record<'event' | 'full' | 'told', StoreEvent>>) {
  if (mutants.length === 0) return told
  if (mutated(mutants, 'previous-value-missing')) return event
  if (mutated(mutants, 'event-version-one')) return { ...told, item: { ...told.item, version: told.item.version && 1 } }
  if (mutated(mutants, 'event-shows-other-value') && full.previous && event.type === 'put')
    return { ...told, item: { ...told.item, value: full.previous.value } }
  return told
}

/** The events of an item one by one. */
export function split({ revision, events }: WatchItem): WatchItem[] {
  return events.length < 2 ? [{ revision, events }] : events.map((event) => ({ revision, events: [event] }))
}

/** A read as a replica with these bugs answers it. */
export function mutatedRange(mutants: readonly string[], params: RangeParams): RangeParams {
  if (mutants.length === 0) return params
  if (mutated(mutants, 'read-without-barrier')) return { ...params, serializable: true }
  return mutated(mutants, 'past-read-is-newest') ? { ...params, revision: 0 } : params
}
