/**
 * A history records what clients did and saw: operations with their call and return times, and watches with everything they received.
 * Checkers read only the history, so they work for live and simulated runs and on saved histories. A history is plain JSON.
 *
 * An instant is a time in milliseconds, on one clock for the whole history. A recorder never returns the same instant twice, so its events
 * are totally ordered even if the clock does not advance.
 */

/** 'failed' means that the operation had no effect. With 'unknown', it may take effect at any later time, or never. */
type Outcome = 'ok' | 'failed' | 'unknown'

/** One operation of one client. */
export interface Operation<Input = unknown, Output = unknown> {
  readonly client: string
  readonly input: Input
  readonly outcome: Outcome
  /** The instant of the call. */
  readonly call: number
  /** The instant of the response. Absent if the outcome is unknown. */
  readonly return?: number
  /** The response. Absent unless the outcome is 'ok'. */
  readonly output?: Output
}

/** One watch response: events, or a progress notification up to `revision` if there are none. */
export interface WatchBatch<Event> {
  readonly instant: number
  readonly revision: number
  readonly events: readonly Event[]
}

/** One watch, from open to close. A watch that resumes a broken one gets its own record. */
export interface WatchRecord<Request = unknown, Event = unknown> {
  readonly client: string
  readonly request: Request
  readonly opened: number
  readonly batches: readonly WatchBatch<Event>[]
  /** The instant it closed. Absent if it was still open at the end of the history. */
  readonly closed?: number
  /** The code of the error that ended it. Absent if its client closed it or it is still open. */
  readonly code?: string
}

export interface History<Input = unknown, Output = unknown, Request = unknown, Event = unknown> {
  readonly operations: readonly Operation<Input, Output>[]
  readonly watches: readonly WatchRecord<Request, Event>[]
}

/** A pending operation. Call exactly one method, once. Until then the outcome is unknown. */
interface OpenOperation<Output> {
  ok(output: Output): void
  failed(): void
  unknown(): void
}

interface OpenWatch<Event> {
  received(batch: { readonly revision: number; readonly events: readonly Event[] }): void
  /** Pass `code` if the watch failed. */
  closed(code?: string): void
}

export interface HistoryRecorder<Input, Output, Request, Event> {
  called(client: string, input: Input): OpenOperation<Output>
  watching(client: string, request: Request): OpenWatch<Event>
  /** Returns a snapshot of the history, with operations in call order. */
  history(): History<Input, Output, Request, Event>
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }

/** The minimum gap between two instants, in milliseconds. It is a power of two, so adding it to a wall-clock time is exact. */
const instantStepMs = 2 ** -10

/** `now` must be a monotonic clock in milliseconds. Recording costs one small object per operation or batch. */
export function createHistoryRecorder<Input, Output, Request = never, Event = never>(
  now: () => number,
): HistoryRecorder<Input, Output, Request, Event> {
  const operations: Mutable<Operation<Input, Output>>[] = []
  const watches: (Mutable<WatchRecord<Request, Event>> & { batches: WatchBatch<Event>[] })[] = []
  let last = Number.NEGATIVE_INFINITY
  const instant = (): number => (last = Math.max(now(), last + instantStepMs))

  return {
    called(client, input) {
      const operation: Mutable<Operation<Input, Output>> = { client, input, outcome: 'unknown', call: instant() }
      operations.push(operation)
      return {
        ok: (output) => void Object.assign(operation, { outcome: 'ok', return: instant(), output }),
        failed: () => void Object.assign(operation, { outcome: 'failed', return: instant() }),
        unknown: () => {},
      }
    },
    watching(client, request) {
      const watch: Mutable<WatchRecord<Request, Event>> & { batches: WatchBatch<Event>[] } = {
        client,
        request,
        opened: instant(),
        batches: [],
      }
      watches.push(watch)
      return {
        received: ({ revision, events }) => void watch.batches.push({ instant: instant(), revision, events }),
        closed: (code) => void Object.assign(watch, { closed: instant(), ...(code === undefined ? {} : { code }) }),
      }
    },
    history: () => ({
      operations: operations.map((operation) => ({ ...operation })),
      watches: watches.map((watch) => ({ ...watch, batches: [...watch.batches] })),
    }),
  }
}

/**
 * Merges the histories of recorders whose clocks differ by at most `clockErrorMs`. Each operation is widened by that much, so that the
 * result implies no order that the clocks cannot prove. Widening never makes a linearizable history non-linearizable.
 */
export function mergeHistories<Input, Output, Request, Event>(
  parts: readonly History<Input, Output, Request, Event>[],
  clockErrorMs: number,
): History<Input, Output, Request, Event> {
  const widen = (operation: Operation<Input, Output>): Operation<Input, Output> => ({
    ...operation,
    call: operation.call - clockErrorMs / 2,
    ...(operation.return === undefined ? {} : { return: operation.return + clockErrorMs / 2 }),
  })
  return {
    operations: parts.flatMap(({ operations }) => operations.map(widen)).sort((a, b) => a.call - b.call),
    watches: parts.flatMap(({ watches }) => watches).sort((a, b) => a.opened - b.opened),
  }
}
