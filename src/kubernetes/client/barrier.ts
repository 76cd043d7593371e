/**
 * The barrier: waits until Troupe's actors have finished reacting to the store. It is the same on threads and in the simulator.
 *
 * Actors give each other work only by writing to the store, or by starting a dormant actor. So one pass does this:
 * 1. The API servers name a revision N, and each resource's last change up to it.
 * 2. Each actor is asked until it reports that its caches have those changes and that it has no work.
 * 3. If no actor wrote after N, apart from heartbeats, and none started or exited, they have all finished. Otherwise a new pass begins.
 *
 * The actors need not be idle at the same moment, so the heartbeats of many nodes cannot keep a pass from ending.
 */

import { assert } from '../../base/assert.js'
import { type Clock, sleep, type TaskKind } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import type { CacheGoals, Task } from '../../kernel/activity.js'
import type { Context } from '../../kernel/context.js'
import type { ResetState } from '../../kernel/resets.js'
import type { SupervisedWorker, Supervisor } from '../../kernel/supervision/supervisor.js'
import type { ApiServerProtocol, WriteProgress } from '../apiserver/protocol.js'

/** Something that one of Troupe's actors is doing. */
export interface BusyActor {
  /** The actor's name. */
  readonly actor: string
  /** A description for people. Its wording can change. */
  readonly what: string
}

/** Something that one of Troupe's actors will do when a timer fires. */
export interface PendingTimer extends BusyActor {
  /** The time until the timer fires. */
  readonly inMs: number
}

export interface Settled {
  /** Every actor has seen the store up to this version. */
  readonly resourceVersion: string
  /** The earliest first. Until then, and until `eventsExpireInMs`, Troupe writes nothing but heartbeats. */
  readonly timers: readonly PendingTimer[]
  /** No Event expires before this much time has passed. Absent if there are none. It is not in `timers`, because most clusters have Events. */
  readonly eventsExpireInMs?: number
}

export interface BarrierParts {
  readonly context: Context
  readonly clock: Clock
  readonly supervisor: Supervisor
  /** What the supervisor's own thread still has to do in order to reach the goals. */
  readonly ownWork?: ((goals: CacheGoals) => BusyActor[]) | undefined
}

export interface BarrierOptions {
  /** What to wait for. 'timer', 'check' and 'expiry' are never awaited, but are reported in the result. */
  readonly kinds: readonly TaskKind[]
  /** The revision that the actors must have seen. Default: the store's latest. */
  readonly revision?: number | undefined
  /** Default: every actor that uses the API. */
  readonly includes?: (role: string) => boolean
  /** The state into which each actor is put, also one that starts meanwhile. */
  readonly reset?: ResetState
  /**
   * After this time the barrier waits only for 'removal' tasks, and returns with the rest in `busy`. If it is set, even to Infinity, the
   * barrier does not wait for actors that are paused or degraded.
   */
  readonly patienceMs?: number
  readonly signal?: AbortSignal | undefined
  /** Receives what the barrier is waiting for, for the caller's time-out. */
  readonly onBusy?: ((busy: readonly BusyActor[]) => void) | undefined
}

export interface BarrierResult extends Settled, Pick<WriteProgress, 'watchedRevision'> {
  /** Empty if every actor has finished. */
  readonly busy: readonly BusyActor[]
}

export const everyTask: readonly TaskKind[] = ['cache', 'work', 'container', 'removal', 'timer']
/** What settled() asks for. */
export const everyTaskAndCheck: readonly TaskKind[] = [...everyTask, 'check', 'expiry']

const isTimer = (kind: TaskKind): boolean => kind === 'timer' || kind === 'check' || kind === 'expiry'

const pollMsMax = 25
/** A watch that reconnects needs another bookmark. */
const pollsPerBookmark = 8
const progressTimeoutMsMax = 10_000
const describedMax = 10

/** The store has no work of its own, and an `external` actor only relays an outside program's requests. */
export function participants(supervisor: Supervisor, includes: (role: string) => boolean = () => true): SupervisedWorker[] {
  return supervisor.workers().filter((worker) => {
    const { role } = worker.spec.start
    return !isOff(worker) && !role.startsWith('store-') && role !== 'external' && includes(role)
  })
}

/** Whether the actor is dormant, or down with no restart to come. */
const isOff = ({ state, incarnation }: SupervisedWorker): boolean =>
  state === 'stopped' || state === 'failed' || (state === 'running' && !incarnation)

export function describeBusy(busy: readonly BusyActor[]): string {
  const more = busy.length > describedMax ? [`and ${busy.length - describedMax} more`] : []
  return [...busy.slice(0, describedMax).map(({ actor, what }) => `${actor}: ${what}`), ...more].join('; ')
}

/** Rejects only when the signal is aborted. */
export function barrier(parts: BarrierParts, options: BarrierOptions): Promise<BarrierResult> {
  return new Barrier(parts, options).run()
}

/** The part of a result that settled() returns. */
export function settledOf({ resourceVersion, timers, eventsExpireInMs }: BarrierResult): Settled {
  return { resourceVersion, timers, ...(eventsExpireInMs !== undefined && { eventsExpireInMs }) }
}

/** The actors whose caches do not reach the store's current revision within `patienceMs`. Later writes do not prolong the wait. */
export function laggingActors(parts: BarrierParts, patienceMs: number): Promise<BusyActor[]> {
  return new Barrier(parts, { kinds: ['cache'], patienceMs }).runOnce()
}

interface Answer {
  readonly worker: SupervisedWorker
  readonly tasks: readonly Task[]
  /** The actor cannot make progress by itself. */
  readonly isStuck: boolean
  /** When the actor's report arrived. */
  readonly at?: number
}

const busyIn = (answers: Iterable<Answer>): BusyActor[] =>
  [...answers].flatMap(({ worker, tasks }) =>
    tasks.flatMap(({ kind, what }) => (isTimer(kind) ? [] : { actor: worker.spec.start.name, what })),
  )

/** An actor may have answered long before the last one did. */
function timersIn(answers: readonly Answer[], kinds: readonly TaskKind[], now: number): PendingTimer[] {
  return answers
    .flatMap(({ worker, tasks, at = now }) =>
      tasks
        .filter(({ kind }) => kinds.includes(kind))
        .map(({ what, inMs = 0 }) => ({ actor: worker.spec.start.name, what, inMs: Math.max(0, inMs - Math.floor(now - at)) })),
    )
    .sort((a, b) => a.inMs - b.inMs)
}

class Barrier {
  readonly #parts: BarrierParts
  readonly #options: BarrierOptions
  readonly #deadline: number
  /** The API servers that did not respond to the last request for their progress. */
  #silent: BusyActor[] = []

  constructor(parts: BarrierParts, options: BarrierOptions) {
    this.#parts = parts
    this.#options = options
    this.#deadline = parts.clock.monotonic() + (options.patienceMs ?? Number.POSITIVE_INFINITY)
  }

  get #isOverdue(): boolean {
    return this.#parts.clock.monotonic() >= this.#deadline
  }

  async run(): Promise<BarrierResult> {
    const { supervisor } = this.#parts
    const { includes, onBusy } = this.#options
    for (let before = await this.#progress(this.#options.revision); ;) {
      const asked = new Map(participants(supervisor, includes).map((worker) => [worker, worker.incarnation]))
      const answers = await this.#pass([...asked.keys()], before.goals)
      assert(answers.length === asked.size, 'every actor has answered')
      const after = this.#silent.length > 0 ? before : await this.#progress(Math.max(before.revision, before.lastOwnWrite?.revision ?? 0))
      const write = after.lastOwnWrite
      const news = [
        ...(this.#parts.ownWork?.(before.goals) ?? []),
        ...(write && write.revision > before.revision ? [{ actor: write.writer, what: write.what }] : []),
        ...participants(supervisor, includes)
          .filter((worker) => asked.get(worker) !== worker.incarnation || (worker.state !== 'degraded' && !worker.incarnation?.isReady))
          .map(({ spec }) => ({ actor: spec.start.name, what: 'starting' })),
      ]
      if (news.length === 0 || this.#isOverdue) {
        const busy = [...this.#silent, ...busyIn(answers), ...news]
        assert(busy.length === 0 || this.#options.patienceMs !== undefined, 'only a limit on its patience ends the barrier early')
        const now = this.#parts.clock.monotonic()
        const [expiry] = timersIn(answers, ['expiry'], now)
        const pending = { timers: timersIn(answers, ['timer', 'check'], now), ...(expiry && { eventsExpireInMs: expiry.inMs }) }
        return { resourceVersion: String(before.revision), ...pending, busy, watchedRevision: after.watchedRevision }
      }
      onBusy?.(news)
      before = after
    }
  }

  async runOnce(): Promise<BusyActor[]> {
    const { goals } = await this.#progress()
    return [...this.#silent, ...busyIn(await this.#pass(participants(this.#parts.supervisor), goals))]
  }

  /** Asks each actor until it has finished, and returns the last answers. */
  async #pass(workers: readonly SupervisedWorker[], firstGoals: CacheGoals): Promise<Answer[]> {
    const { signal, onBusy, patienceMs } = this.#options
    const isAwaited = ({ tasks, isStuck }: Answer): boolean =>
      !(isStuck && patienceMs !== undefined) && tasks.some(({ kind }) => (this.#isOverdue ? kind === 'removal' : !isTimer(kind)))
    const last = new Map<SupervisedWorker, Answer>()
    for (let polls = 1, left = workers, goals = firstGoals; ; polls++) {
      signal?.throwIfAborted()
      const answers = await Promise.all(left.map((worker) => this.#ask(worker, goals)))
      for (const answer of answers) last.set(answer.worker, answer)
      const awaited = answers.filter(isAwaited)
      const own = this.#parts.ownWork?.(goals) ?? []
      if (awaited.length === 0 && (own.length === 0 || this.#isOverdue)) return [...last.values()]
      left = awaited.map(({ worker }) => worker)
      onBusy?.([...busyIn(awaited), ...own])
      await sleep(this.#parts.clock, Math.min(Math.ceil(polls / 4), pollMsMax), signal)
      const mayNeedBookmark = own.length > 0 || awaited.some(({ tasks }) => tasks.some(({ kind }) => kind === 'cache'))
      if (polls % pollsPerBookmark === 0 && mayNeedBookmark) {
        // A cache cannot reach the goal of a resource that is no longer served.
        const served = (await this.#progress()).goals
        goals = Object.fromEntries(Object.entries(goals).filter(([key]) => key in served))
      }
    }
  }

  async #ask(worker: SupervisedWorker, goals: CacheGoals): Promise<Answer> {
    const { kinds, reset } = this.#options
    const { incarnation, state } = worker
    const busy = (what: string, isStuck = false): Answer => ({ worker, tasks: [{ kind: 'work', what }], isStuck })
    if (isOff(worker)) return { worker, tasks: [], isStuck: false }
    if (!incarnation?.isReady) return busy(state === 'running' ? 'starting' : state, state === 'degraded')
    try {
      const { tasks, isPaused } = await incarnation.activity({ kinds, goals, reset })
      return isPaused ? busy('paused by an injected fault', true) : { worker, tasks, isStuck: false, at: this.#parts.clock.monotonic() }
    } catch (error) {
      return busy(messageOf(error))
    }
  }

  /** Combines the progress of all API servers, and has them send bookmarks. */
  async #progress(atLeast?: number): Promise<WriteProgress> {
    const { context, clock, supervisor } = this.#parts
    const { signal, onBusy, patienceMs = progressTimeoutMsMax } = this.#options
    const options = { timeoutMs: Math.min(patienceMs, progressTimeoutMsMax), ...(signal && { signal }) }
    for (;;) {
      const names = participants(supervisor, (role) => role === 'apiserver').map(({ spec }) => spec.start.name)
      this.#silent = names.length > 0 ? [] : [{ actor: 'apiserver', what: 'stopped' }]
      const slow = clock.after(pollMsMax, () => onBusy?.(names.map((actor) => ({ actor, what: "reading the store's revision" }))))
      const responses = await Promise.all(
        names.map((actor) =>
          context
            .actor<ApiServerProtocol>(actor)
            .call('progress', atLeast === undefined ? {} : { atLeast }, options)
            .catch((error: unknown) => void this.#silent.push({ actor, what: messageOf(error) })),
        ),
      )
      slow.cancel()
      signal?.throwIfAborted()
      if (this.#silent.length === 0 || this.#isOverdue) return combine(responses.filter((one) => one !== undefined))
      onBusy?.(this.#silent)
      await sleep(clock, pollMsMax, signal)
    }
  }
}

/** Each server has every change that preceded the calls, so the lowest goal is enough. A higher one might never get its bookmark. */
function combine([first = { revision: 0, goals: {}, watchedRevision: 0 }, ...others]: readonly WriteProgress[]): WriteProgress {
  return others.reduce(
    (a, b) => ({
      ...((a.lastOwnWrite?.revision ?? 0) > (b.lastOwnWrite?.revision ?? 0) ? a : b),
      revision: Math.min(a.revision, b.revision),
      goals: Object.fromEntries(Object.entries(a.goals).map(([key, goal]) => [key, Math.min(goal, b.goals[key] ?? goal)])),
      watchedRevision: Math.max(a.watchedRevision, b.watchedRevision),
    }),
    first,
  )
}
