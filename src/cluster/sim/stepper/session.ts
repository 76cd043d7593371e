/** A run that is paused between two events. A session only moves forward. To go back, the stepper replays the run in a new session. */

import type { TracePresentation, TraceRecord } from '../../../kernel/trace/event.js'
import type { Deviation } from '../schedule/strategy.js'
import type { RunEnd } from '../tally.js'
import type { EventSummary } from './event-summary.js'
import type { ActorState, Query } from './inspect.js'

/** A deterministic run that can be replayed under any schedule: a scenario or a lesson, with a seed. */
export interface Steppable {
  readonly seed: string
  readonly presentation?: TracePresentation | undefined
  /** Reads a `--schedule`. Rejects with code 'InvalidOption'. */
  parse(schedule: string): Promise<Deviation[]>
  /** Starts the run, paused before its first event. Rejects with code 'InvalidOption' if the run is invalid. */
  begin(script: readonly Deviation[]): Promise<Session>
  /** Returns the command line that replays the whole run under this schedule. */
  replay(schedule: string): string
}

export interface Session {
  /** The number of events run so far. */
  readonly events: number
  /** The number of the next decision, from 0. It is the `step` of a Deviation. */
  readonly decision: number
  /** Virtual milliseconds. */
  readonly at: number
  /** The trace so far. */
  readonly records: readonly TraceRecord[]
  /** For each record, the number of events that had run when it was made. */
  readonly recordedAt: readonly number[]
  /** The events that can run next. Empty if the run is over. */
  list(): readonly EventSummary[]
  over(): RunEnd | undefined
  /** The `--schedule` that leads here. `made` has the deviations so far. */
  schedule(made: readonly Deviation[]): string
  /** Runs one event. `choice` is an index into list(), and defaults to the script's choice. Returns false if the run is over. */
  step(choice?: number): Promise<boolean>
  /** Runs events until `stop` returns true. `stop` is called after each event, with its label. Returns false if the run ends first. */
  run(stop: (label: string) => boolean): Promise<boolean>
  /** The names of the running actors. */
  actors(): readonly string[]
  /** Throws 'NoSuchActor'. */
  state(name: string): Promise<ActorState>
  /** Asks the API server, which advances the run. Throws 'NoSuchObject'. */
  query<T>(query: Query<T>): Promise<T>
  /** Ends the run. The session cannot be used afterwards. */
  close(): Promise<void>
}

/** Starts the run under this script and advances it by `events` events. */
export async function openSession(steppable: Steppable, script: readonly Deviation[], events = 0): Promise<Session> {
  const session = await steppable.begin(script)
  if (events > 0) await session.run(() => session.events >= events)
  return session
}
