/**
 * The general check of liveness, on threads and in the simulator. A cluster is at rest when the barrier returns. An actor that is restarted
 * then lists everything and reconciles every key, so any write shows that it had dropped an event. See docs/reference/invariants.md.
 *
 * It works in rounds. The first restarts every actor that owes no poll or retry, before any resync can repair what it has missed. Later
 * rounds restart the others, once their timers have fired.
 */
import { sleep } from '../../base/clock.js'
import { type BarrierParts, type BusyActor, barrier, everyTaskAndCheck } from '../../kubernetes/client/barrier.js'
import { Hidden } from '../verdicts/hidden.js'
import { describeObject } from '../verdicts/invariants/cluster-state.js'
import { changedPathsOf, idempotence, isHeartbeat, pastTenseOf, type Write } from '../verdicts/invariants/kubernetes/idempotence.js'
import type { Violation } from '../verdicts/invariants/violation.js'
import { some } from '../verdicts/report/parts.js'
import { tasksOfActors } from './tasks.js'
import { type RestTimer, RestTimers } from './timers.js'
import { leakedWatches } from './watches.js'

export interface RestTarget extends BarrierParts {
  /** The writes after one revision of the store, up to and including another. */
  writes(after: number, through: number): Promise<readonly Write[]>
}

export interface RestOptions {
  /** The roles of the actors to restart. */
  readonly roles: readonly string[]
  /** How long each barrier may take. */
  readonly patienceMs: number
  /** How long the check waits for polls and retries. */
  readonly timersMs: number
  /** About how long the restarts take. A timer that is due sooner gets to fire first. */
  readonly restartMs: number
  /** How far earlier faults may have left an actor's clock ahead. A restart sets it back. Default: 0. */
  readonly clockLeadMs?: number
  readonly signal: AbortSignal
}

export interface RestResult {
  readonly violations: readonly Violation[]
  /** The actors that kept a barrier from returning. The check ended there. */
  readonly busy: readonly BusyActor[]
  /** The actors whose restart changed nothing. */
  readonly confirmed: readonly string[]
  /** The actors that were not checked, and the writes that were excused. */
  readonly hidden: Hidden
}

/** The caller must have healed all faults, and must not write meanwhile. Rejects if the signal is aborted or an actor does not start. */
export function checkRest(target: RestTarget, options: RestOptions): Promise<RestResult> {
  return new RestCheck(target, options).run()
}

export const violationsOfBusy = (busy: readonly BusyActor[]): Violation[] =>
  busy.map(({ actor, what }) => ({ invariant: 'Converges', objects: [actor], message: `is still busy with ${what}` }))

/** A cluster that keeps writing, as one with a CronJob does, has timers without end. */
const roundsMax = 8

class RestCheck {
  readonly #target: RestTarget
  readonly #options: RestOptions
  readonly #timers = new RestTimers()
  readonly #hidden = new Hidden()
  readonly #confirmed: string[] = []
  readonly #violations: Violation[] = []
  #busy: readonly BusyActor[] = []
  /** The revision at which the last barrier returned. */
  #revision: number | undefined
  /** The timers that the last barrier saw. One that has fired since is no longer reported, but its writes follow that revision. */
  #timersAtBarrier: readonly RestTimer[] = []
  /** Whether there has been a write since the last wait for the clock's lead. */
  #mayBeEarly = true
  /** The actors that have not been restarted yet. */
  #left: readonly string[]

  constructor(target: RestTarget, options: RestOptions) {
    this.#target = target
    this.#options = options
    const chosen = target.supervisor.workers().filter(({ state, spec }) => state !== 'stopped' && options.roles.includes(spec.start.role))
    this.#left = chosen.map(({ spec }) => spec.start.name)
  }

  get #now(): number {
    return this.#target.clock.monotonic()
  }

  get #hasEnded(): boolean {
    return this.#violations.length + this.#busy.length > 0
  }

  async run(): Promise<RestResult> {
    await this.#settle()
    // A restart ends the watches that a client has forgotten to stop, and shows those that a server keeps for a dead client.
    await this.#checkWatches()
    await this.#restartInRounds()
    await this.#checkWatches()
    return { violations: this.#violations, busy: this.#busy, confirmed: this.#confirmed, hidden: this.#hidden }
  }

  async #checkWatches(): Promise<void> {
    if (!this.#hasEnded) this.#violations.push(...(await leakedWatches(this.#target, this.#options.signal)))
  }

  async #restartInRounds(): Promise<void> {
    const { timersMs, restartMs, signal } = this.#options
    const deadline = this.#now + timersMs
    for (let round = 1, hasYielded = false; round <= roundsMax && this.#left.length > 0 && !this.#hasEnded; round++) {
      await this.#outlastClockLead()
      if (this.#hasEnded) return
      const pending = this.#timers.update(await tasksOfActors(this.#target.supervisor, ['timer', 'check']), this.#now)
      const timers = [...pending, ...this.#timersAtBarrier]
      const owed = timers.filter(({ isOwed, actor }) => isOwed && this.#left.includes(actor))
      const imminent = timers.filter(({ dueAt }) => dueAt < this.#now + restartMs)
      const free = this.#left.filter((name) => !owed.some(({ actor }) => actor === name))
      hasYielded = !hasYielded && imminent.length > 0
      if (free.length > 0 && !hasYielded) {
        await this.#restart(free, timers)
        continue
      }
      const awaited = free.length > 0 ? imminent : owed.filter(({ dueAt }) => dueAt < deadline)
      if (awaited.length === 0) break
      await sleep(this.#target.clock, Math.max(0, ...awaited.map(({ dueAt }) => dueAt - this.#now)) + 1, signal)
      await this.#settle()
    }
    if (!this.#hasEnded) for (const name of this.#left) this.#hidden.add('owed-timer', name)
  }

  /** An actor whose clock is ahead counts a pod as available too early. Its successor would undo that, until the true time has caught up. */
  async #outlastClockLead(): Promise<void> {
    const { clockLeadMs = 0, signal } = this.#options
    for (let waits = 0; waits < roundsMax && clockLeadMs > 0 && this.#mayBeEarly; waits++) {
      this.#mayBeEarly = false
      await sleep(this.#target.clock, clockLeadMs, signal)
      await this.#settle()
    }
  }

  async #restart(names: readonly string[], timers: readonly RestTimer[]): Promise<void> {
    this.#left = this.#left.filter((name) => !names.includes(name))
    await Promise.all(names.map((name) => this.#target.supervisor.restart(name)))
    const all = await this.#settle()
    if (this.#hasEnded) return
    const writes: Write[] = []
    for (const write of all) {
      const filter = excuseOf(write)
      if (filter) this.#hidden.add(filter, describeObject(write.object))
      else writes.push(write)
    }
    const due = timers.find(({ dueAt }) => dueAt <= this.#now)
    if (writes.length === 0) this.#confirmed.push(...names)
    else if (due) this.#hidden.add('due-timer', `${due.actor}: ${due.what}`)
    else this.#violations.push(...writes.map(violationOf))
  }

  /** Waits for the barrier. Resolves with the writes since the last one, without heartbeats. */
  async #settle(): Promise<Write[]> {
    const { patienceMs, signal } = this.#options
    const { resourceVersion, busy, timers } = await barrier(this.#target, { kinds: everyTaskAndCheck, patienceMs, signal })
    this.#busy = busy
    this.#timersAtBarrier = timers.map(({ actor, what, inMs }) => ({ actor, what, dueAt: this.#now + inMs, isOwed: false }))
    const after = this.#revision
    this.#revision = Number(resourceVersion)
    if (after === undefined || busy.length > 0) return []
    const writes = (await this.#target.writes(after, this.#revision)).filter((write) => !isHeartbeat(write))
    if (writes.length > 0) this.#timers.forget()
    this.#mayBeEarly ||= writes.length > 0
    return writes
  }
}

function excuseOf(write: Write): 'scheduling-message' | 'disruption-reason' | undefined {
  if (isNewSchedulingMessage(write)) return 'scheduling-message'
  return isNewDisruptionReason(write) ? 'disruption-reason' : undefined
}

function isNewDisruptionReason(write: Write): boolean {
  const paths = changedPathsOf(write)
  const isDetail = (path: string): boolean => /^status\.conditions\[DisruptionTarget\]\.(reason|message|observedGeneration)$/.test(path)
  return write.object.metadata.deletionTimestamp !== undefined && paths.length > 0 && paths.every(isDetail)
}

/** The scheduler writes the pod's current generation together with a new message. */
function isNewSchedulingMessage(write: Write): boolean {
  const paths = changedPathsOf(write).filter((path) => path !== 'status.conditions[PodScheduled].observedGeneration')
  return paths.length === 1 && paths[0] === 'status.conditions[PodScheduled].message'
}

function violationOf(write: Write): Violation {
  const { resourceVersion } = write.object.metadata
  const paths = changedPathsOf(write)
  const fields = paths.length > 0 ? ` in ${some(paths)}` : ''
  return {
    invariant: idempotence.name,
    objects: [describeObject(write.object)],
    message: `was ${pastTenseOf(write)}${fields} when the actors were restarted at rest`,
    ...(resourceVersion && { resourceVersion }),
  }
}
