/**
 * Virtual time and the simulator's event loop. Events run in time order, with ties broken by the seed (event-queue.ts), unless a schedule
 * reorders them (schedule/strategy.ts). All promise callbacks run between two events, so the seed and the schedule fully determine a run.
 *
 * The timeline hashes every event in order, with its time and any frame. Equal hashes mean equal runs.
 */
import { type Clock, effectiveDelayMs, type Timer } from '../../base/clock.js'
import { createRandom, type Random } from '../../base/random.js'
import { createEventQueue, type ScheduledEvent } from './event-queue.js'
import type { Candidate, Schedule } from './schedule/strategy.js'

/** Attributes an event to an actor and a lane. */
interface EventOwner {
  /** The actor that the event belongs to. */
  readonly actor: string
  /** Events in the same lane run in order under every schedule. */
  readonly lane: string
  /** The frame, if the event delivers a message. */
  readonly frame?: Uint8Array | undefined
}

/** The events that can run next. */
interface Upcoming {
  /** The candidates as a strategy would see them, earliest first. */
  readonly candidates: readonly Candidate[]
  /** The number of the next decision, from 0. It is the `step` of a Deviation. */
  readonly decision: number
}

export interface Timeline {
  readonly clock: Clock
  /** Returns a clock with the same time, whose timers belong to this actor. */
  clockOf(actor: string): Clock
  readonly random: Random
  /** Schedules an event `delayMs` from now. `label` names it in the trace. */
  after(delayMs: number, label: string, run: () => void, owner?: EventOwner): Timer
  /** Adds an entry to the hash and reports it to `onNote`. */
  note(label: string, bytes?: Uint8Array): void
  /**
   * Runs events until `done` returns true. Resolves to false if `virtualMs` passes, `events` have run, or the queue is empty first.
   * `choice`, an index into upcoming().candidates, overrides the schedule's first decision.
   */
  run(
    done: () => boolean,
    bounds: { readonly virtualMs: number; readonly events?: number; readonly choice?: number | undefined },
  ): Promise<boolean>
  /** Makes run() wait before its next event, until the returned function is called. Holds add up. */
  hold(): () => void
  /** For the stepper. Without a schedule there are no decisions, and the earliest event is the only candidate. */
  upcoming(): Upcoming
  /** 16 hexadecimal digits. */
  hash(): string
  readonly events: number
  /** Called after each event and its promise callbacks, possibly more than once. */
  onSettled?: () => void
  /** Called with every note. */
  onNote?: (at: number, label: string, bytes?: Uint8Array) => void
}

/** The start time of every simulation: 2026-01-01T00:00:00Z. */
export const epochMs = 1_767_225_600_000

/** Calls `run` after all pending promise callbacks have run. The caller supplies it, because it depends on the platform's event loop. */
export type Turn = (run: () => void) => void

export interface TimelineOptions {
  readonly seed: number | string
  readonly turn: Turn
  readonly schedule?: Schedule | undefined
}

export function createTimeline({ seed, turn, schedule }: TimelineOptions): Timeline {
  const random = createRandom(`timeline/${seed}`)
  const order = random.fork('order')
  const queue = createEventQueue(schedule)
  const hash = createTraceHash()
  let now = 0
  let sequence = 0
  let events = 0
  let holds = 0
  let resume: (() => void) | undefined

  const after = (delayMs: number, label: string, run: () => void, owner?: EventOwner): Timer => {
    const event: ScheduledEvent = {
      at: now + effectiveDelayMs(delayMs),
      tie: order.uint32(),
      sequence: sequence++,
      label,
      actor: owner?.actor ?? '',
      lane: owner?.lane,
      frame: owner?.frame,
      run,
    }
    queue.push(event)
    return {
      cancel() {
        event.run = undefined
      },
    }
  }
  /** Runs the next event and returns undefined. Returns true if `done` holds, and false if a bound is reached or the queue is empty. */
  const runNext = (done: () => boolean, until: number, stopAt: number): boolean | undefined => {
    while (!done()) {
      const first = queue.peek()
      if (!first || first.at > until || events >= stopAt) return false
      const event = queue.take()
      if (!event?.run) continue
      // Time never goes back, so an event that the schedule postponed runs late.
      now = Math.max(now, event.at)
      events++
      timeline.note(event.label)
      event.run()
      return undefined
    }
    return true
  }
  const clockFor = (label: string, owner?: EventOwner): Clock =>
    createClock(
      () => now,
      (delayMs, run) => after(delayMs, label, run, owner),
    )
  const timeline: Timeline = {
    random,
    after,
    clock: clockFor('timer'),
    clockOf: (actor) => clockFor(`${actor} timer`, { actor, lane: `${actor} timers` }),
    note(label, bytes) {
      hash.add(now, label, bytes)
      timeline.onNote?.(now, label, bytes)
    },
    hold() {
      holds++
      return () => {
        if (--holds > 0 || !resume) return
        turn(resume)
        resume = undefined
      }
    },
    upcoming: () => ({ candidates: queue.candidates(), decision: queue.decisions() }),
    async run(done, { virtualMs, events: eventsMax = Number.POSITIVE_INFINITY, choice }) {
      const until = now + virtualMs
      const stopAt = events + eventsMax
      await new Promise<void>(turn)
      queue.force(choice)
      // Use callbacks instead of await: a promise per event would cost as much as the rest of this loop.
      return new Promise((resolve, reject) => {
        const next = (): void => {
          try {
            timeline.onSettled?.()
            if (holds > 0 && !done()) {
              resume = next
              return
            }
            const outcome = runNext(done, until, stopAt)
            if (outcome === undefined) turn(next)
            else resolve(outcome)
          } catch (error) {
            reject(error)
          }
        }
        next()
      })
    },
    hash: () => hash.text(),
    get events() {
      return events
    },
  }
  return timeline
}

/** Builds a Clock on virtual time and a function that schedules one event. */
function createClock(monotonic: () => number, after: Clock['after']): Clock {
  return {
    now: () => epochMs + Math.floor(monotonic()),
    monotonic,
    after,
    every(periodMs, run) {
      let timer: Timer
      const tick = () => {
        timer = after(periodMs, tick)
        run()
      }
      timer = after(periodMs, tick)
      return { cancel: () => timer.cancel() }
    },
  }
}

/** A non-cryptographic hash for comparing runs: FNV-1a in two 32-bit lanes. */
export function createTraceHash(): { add(at: number, label: string, bytes?: Uint8Array): void; text(): string } {
  let a = 0x811c9dc5
  let b = 0x01000193
  const mix = (word: number): void => {
    a = Math.imul(a ^ word, 0x01000193)
    a ^= a >>> 15
    b = Math.imul(b ^ (word + 0x9e3779b9), 0x85ebca6b)
    b ^= b >>> 13
  }
  // Mix four bytes at a time, because frames are most of the input.
  const addBytes = (bytes: Uint8Array): void => {
    const whole = bytes.length & ~3
    for (let i = 0; i < whole; i += 4)
      mix((bytes[i] as number) | ((bytes[i + 1] as number) << 8) | ((bytes[i + 2] as number) << 16) | ((bytes[i + 3] as number) << 24))
    for (let i = whole; i < bytes.length; i++) mix(bytes[i] as number)
  }
  // Cache the hashes of labels: a run has few distinct labels and repeats them very often.
  const labels = new Map<string, number>()
  const wordOf = (label: string): number => {
    let word = 0x811c9dc5
    for (let i = 0; i < label.length; i++) word = Math.imul(word ^ label.charCodeAt(i), 0x01000193)
    labels.set(label, word)
    return word
  }
  return {
    add(at, label, bytes) {
      const micros = Math.round(at * 1000)
      mix(micros | 0)
      mix(Math.floor(micros / 2 ** 32))
      mix(labels.get(label) ?? wordOf(label))
      if (bytes) addBytes(bytes)
    },
    text: () => (a >>> 0).toString(16).padStart(8, '0') + (b >>> 0).toString(16).padStart(8, '0'),
  }
}
