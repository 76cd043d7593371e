/**
 * One simulated run that stands still between two happenings: what a stepper holds. It can only go forward; to go back is to
 * play the run again from its start, up to an earlier happening (stepper.ts).
 */
import type { StageEvent } from '../../kernel/recording.js'
import type { TracePresentation, TraceRecord } from '../../trace/event.js'
import { createTraceRecorder, type TraceRecorder } from '../../trace/recorder.js'
import { formatDeviations } from '../schedule/script.js'
import type { Deviation } from '../schedule/strategy.js'
import type { Upcoming } from '../timeline.js'
import type { DrivenWorld } from '../world.js'

/** A run that can be played from its start under any schedule, always in the same way: a scenario or a lesson under a seed. */
export interface Steppable {
  readonly seed: string
  readonly presentation?: TracePresentation | undefined
  /** Plays it, as far as `drive` lets it. Rejects with code 'InvalidOption' for what cannot be played. */
  play(schedule: string, around: { readonly drive: (world: DrivenWorld) => Promise<void>; readonly trace: TraceRecorder }): Promise<unknown>
  /** The command that plays it to its end under this schedule. */
  replay(schedule: string): string
}

export interface Session {
  readonly world: DrivenWorld
  /** Happenings so far. */
  readonly events: number
  /** Virtual milliseconds. */
  readonly at: number
  /** The trace so far. */
  readonly records: readonly TraceRecord[]
  /** For each record, the number of events that had run when it was made. */
  readonly recordedAt: readonly number[]
  upcoming(): Upcoming
  /** Lets one thing happen; `choice` is an index of upcoming().candidates, by default the script's. False when the run is over. */
  step(choice?: number): Promise<boolean>
  /** Lets things happen until `stop` holds, looked at after each, or the run is over: then false. `label` is what happened last. */
  run(stop: (label: string) => boolean): Promise<boolean>
  /** Ends the world. The session is of no use any more. */
  close(): Promise<void>
}

/** Opens the run under this script and plays it up to `events` happenings. */
export async function openSession(run: Steppable, script: readonly Deviation[], events = 0): Promise<Session> {
  const session = await begin(run, formatDeviations(script))
  if (events > 0) await session.run(() => session.events >= events)
  return session
}

function begin(run: Steppable, schedule: string): Promise<Session> {
  const records: TraceRecord[] = []
  const recordedAt: number[] = []
  let driven: DrivenWorld | undefined
  const recorder = createTraceRecorder((record) => {
    records.push(record)
    recordedAt.push(driven?.timeline.events ?? 0)
  })
  let closed = false
  // What an abandoned world does at its end is no part of the run.
  const trace: TraceRecorder = {
    stage: (event: StageEvent) => (closed ? undefined : recorder.stage(event)),
    mark: (...mark) => (closed ? undefined : recorder.mark(...mark)),
  }
  return new Promise((resolve, reject) => {
    const playing = run.play(schedule, {
      trace,
      drive: (world) =>
        new Promise<void>((release) => {
          driven = world
          const close = async () => {
            closed = true
            release()
            await playing
          }
          settle(world).then(() => resolve(sessionOf(world, { records, recordedAt }, recorder, close)), reject)
        }),
    })
    playing.catch(reject)
  })
}

/** Promise callbacks that can run do; nothing happens yet. */
async function settle({ timeline }: DrivenWorld): Promise<void> {
  await timeline.run(() => true, { virtualMs: 0 })
}

function sessionOf(
  world: DrivenWorld,
  trace: Pick<Session, 'records' | 'recordedAt'>,
  recorder: TraceRecorder,
  close: () => Promise<void>,
): Session {
  const { timeline } = world
  const virtualMs = Number.POSITIVE_INFINITY
  let judged = false
  /** The verdict stands in the trace as soon as there is one. */
  const judge = (): void => {
    const over = world.over()
    if (!over || judged) return
    judged = true
    if (!over.ok) recorder.mark('violation', timeline.clock.monotonic(), 'cluster', over.message)
  }
  const isOver = () => world.over() !== undefined
  return {
    world,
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
      judge()
      return timeline.events > before
    },
    async run(stop) {
      let label = ''
      let seen = timeline.events
      let stopped = false
      timeline.onNote = (_, noted, bytes) => {
        // A frame's arrival is noted twice, once with its bytes.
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
      judge()
      return stopped
    },
    close,
  }
}
