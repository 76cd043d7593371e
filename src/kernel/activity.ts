/**
 * What an actor is doing, for the barrier in client/barrier.ts. Its queued messages, outstanding calls and timers are reported without
 * its help. It declares only the rest: work that waits for a port, and how current its caches are.
 */
import { asTimer, asWork, type TaskKind } from '../base/clock.js'
import type { OffsetClock } from './offset-clock.js'
import type { ResetState } from './resets.js'

export interface Task {
  readonly kind: TaskKind
  readonly what: string
  /** For a timer: the time until it fires. */
  readonly inMs?: number
  /** For a timer: whether it ends the back-off of an attempt that failed. */
  readonly isRetry?: boolean | undefined
}

/** The revision that a cache of each collection must have reached. */
export type CacheGoals = Readonly<Record<string, number>>

export interface ActivityQuery {
  /** The kinds of task to report. */
  readonly kinds: readonly TaskKind[]
  readonly goals: CacheGoals
  /** The actor enters this state before it reports. It stays held while one of its caches is behind the goals. */
  readonly reset?: ResetState | undefined
}

export interface ActivityReport {
  readonly tasks: readonly Task[]
  /** An injected fault keeps the actor from doing anything. */
  readonly isPaused: boolean
}

type TaskSource = (goals: CacheGoals, kinds: readonly TaskKind[]) => readonly Task[]

export interface Activity {
  /** Adds the tasks of `source` to every report, until the signal is aborted. */
  declare(source: TaskSource, until: AbortSignal): void
  /** Reports the task until `promise` settles or the signal is aborted. */
  during(task: Task, promise: Promise<unknown>, until: AbortSignal): void
  /** For an actor that serves others: its messages, its calls and its timers without a purpose are their work, and are not reported. */
  reportOnlyDeclared(): void
}

export const startingReport: ActivityReport = { tasks: [{ kind: 'work', what: 'starting' }], isPaused: false }

/** A timer without a purpose counts as a pause in the middle of some work, up to this delay. */
const pauseMsMax = 250
const pause = asWork('a pause before its next attempt')
const longWait = asTimer('a retry or timeout')

export class ActivityTracker implements Activity {
  readonly #clock: OffsetClock
  readonly #sources = new Set<TaskSource>()
  #isOnlyDeclared = false

  constructor(clock: OffsetClock) {
    this.#clock = clock
  }

  /** Returns a function that removes the source early. */
  declare(source: TaskSource, until: AbortSignal): () => void {
    const remove = (): void => {
      this.#sources.delete(source)
      until.removeEventListener('abort', remove)
    }
    if (until.aborted) return remove
    this.#sources.add(source)
    until.addEventListener('abort', remove)
    return remove
  }

  during(task: Task, promise: Promise<unknown>, until: AbortSignal): void {
    const remove = this.declare(() => [task], until)
    promise.then(remove, remove)
  }

  reportOnlyDeclared(): void {
    this.#isOnlyDeclared = true
  }

  /** `messages` describes the actor's queued messages and outstanding calls. */
  tasks({ kinds, goals }: ActivityQuery, messages: () => readonly string[]): Task[] {
    if (kinds.length === 0) return []
    const tasks = [...this.#sources].flatMap((source) => source(goals, kinds))
    const now = this.#clock.monotonic()
    for (const timer of this.#clock.pending()) {
      if (!timer.purpose && this.#isOnlyDeclared) continue
      const { kind, what, dueAt = timer.dueAt } = timer.purpose ?? (timer.delayMs <= pauseMsMax ? pause : longWait)
      // After a clock advance, timers are due a moment before they fire. That includes heartbeats, which may then find work.
      if (timer.dueAt <= now && !this.#isOnlyDeclared) tasks.push({ kind: 'work', what: what || 'a periodic check' })
      else if (kind !== 'heartbeat') tasks.push({ kind, what, inMs: Math.max(0, Math.ceil(dueAt - now)) })
    }
    if (!this.#isOnlyDeclared) for (const what of messages()) tasks.push({ kind: 'work', what })
    return tasks.filter(({ kind }) => kinds.includes(kind))
  }
}
