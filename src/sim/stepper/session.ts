/**
 * A simulated run that is paused between two events. A session only moves forward. To go back, the stepper replays the run from the start
 * in a new session.
 */
import type { HostTraceEvent } from '../../kernel/recording.js'
import type { TracePresentation, TraceRecord } from '../../trace/event.js'
import { createTraceRecorder, type TraceRecorder } from '../../trace/recorder.js'
import { formatDeviations } from '../schedule/script.js'
import type { Deviation } from '../schedule/strategy.js'
import type { DrivenSimulation } from '../simulation.js'
import type { Upcoming } from '../timeline.js'

/** A deterministic run that can be replayed under any schedule: a scenario or a lesson, with a seed. */
export interface Steppable {
  readonly seed: string
  readonly presentation?: TracePresentation | undefined
  /** Starts the run, which `drive` then advances. Rejects with code 'InvalidOption' if the run is invalid. */
  run(
    schedule: string,
    environment: { readonly drive: (simulation: DrivenSimulation) => Promise<void>; readonly trace: TraceRecorder },
  ): Promise<unknown>
  /** Returns the command line that replays the whole run under this schedule. */
  replay(schedule: string): string
}

export interface Session {
  readonly simulation: DrivenSimulation
  /** The number of events run so far. */
  readonly events: number
  /** Virtual milliseconds. */
  readonly at: number
  /** The trace so far. */
  readonly records: readonly TraceRecord[]
  /** For each record, the number of events that had run when it was made. */
  readonly recordedAt: readonly number[]
  upcoming(): Upcoming
  /**
   * Runs one event. `choice` is an index into upcoming().candidates, and defaults to the script's choice. Returns false if the run is over.
   */
  step(choice?: number): Promise<boolean>
  /** Runs events until `stop` returns true. `stop` is called after each event, with its label. Returns false if the run ends first. */
  run(stop: (label: string) => boolean): Promise<boolean>
  /** Ends the simulation. The session cannot be used afterwards. */
  close(): Promise<void>
}

/** Starts the run under this script and advances it by `events` events. */
export async function openSession(steppable: Steppable, script: readonly Deviation[], events = 0): Promise<Session> {
  const session = await begin(steppable, formatDeviations(script))
  if (events > 0) await session.run(() => session.events >= events)
  return session
}

function begin(steppable: Steppable, schedule: string): Promise<Session> {
  const records: TraceRecord[] = []
  const recordedAt: number[] = []
  let driven: DrivenSimulation | undefined
  const recorder = createTraceRecorder((record) => {
    records.push(record)
    recordedAt.push(driven?.timeline.events ?? 0)
  })
  let closed = false
  // The teardown of a closed session is not part of the trace.
  const trace: TraceRecorder = {
    stage: (event: HostTraceEvent) => (closed ? undefined : recorder.stage(event)),
    mark: (...mark) => (closed ? undefined : recorder.mark(...mark)),
  }
  return new Promise((resolve, reject) => {
    const running = steppable.run(schedule, {
      trace,
      drive: (simulation) =>
        new Promise<void>((release) => {
          driven = simulation
          const close = async () => {
            closed = true
            release()
            await running
          }
          settle(simulation).then(() => resolve(sessionOf(simulation, { records, recordedAt }, recorder, close)), reject)
        }),
    })
    running.catch(reject)
  })
}

/** Drains the pending promise callbacks without running an event. */
async function settle({ timeline }: DrivenSimulation): Promise<void> {
  await timeline.run(() => true, { virtualMs: 0 })
}

function sessionOf(
  simulation: DrivenSimulation,
  trace: Pick<Session, 'records' | 'recordedAt'>,
  recorder: TraceRecorder,
  close: () => Promise<void>,
): Session {
  const { timeline } = simulation
  const virtualMs = Number.POSITIVE_INFINITY
  let isRecorded = false
  /** Records a failure in the trace as soon as the run ends. */
  const recordOutcome = (): void => {
    const over = simulation.over()
    if (!over || isRecorded) return
    isRecorded = true
    if (!over.ok) recorder.mark('violation', timeline.clock.monotonic(), 'cluster', over.message)
  }
  const isOver = () => simulation.over() !== undefined
  return {
    simulation,
    ...trace,
    get events() {
      return timeline.events
    },
    get at() {
      return timeline.clock.monotonic()
    },
    upcoming: () => (isOver() ? { candidates: [], decision: timeline.upcoming().decision } : timeline.upcoming()),
    async step(choice) {
      const before = timeline.events
      await timeline.run(isOver, { virtualMs, events: 1, choice })
      recordOutcome()
      return timeline.events > before
    },
    async run(stop) {
      let label = ''
      let seen = timeline.events
      let stopped = false
      timeline.onNote = (_, noted, bytes) => {
        // A delivery is noted twice, the second time with its frame.
        if (!bytes) label = noted
      }
      const enough = () => {
        if (isOver()) return true
        if (timeline.events === seen) return false
        seen = timeline.events
        stopped = stop(label)
        return stopped
      }
      await timeline.run(enough, { virtualMs })
      delete timeline.onNote
      recordOutcome()
      return stopped
    },
    close,
  }
}
