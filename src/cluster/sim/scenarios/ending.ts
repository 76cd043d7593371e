/** Keeps a run going after its workload and faults, until every pending rule and timer is decided. See docs/reference/scenarios.md. */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import type { Monitor } from '../../../faults/verdicts/invariants/monitor.js'
import type { Job } from '../../../kubernetes/api/types/batch-v1.js'
import { type BusyActor, barrier, describeBusy, everyTask, participants } from '../../../kubernetes/client/barrier.js'
import type { ScenarioContext } from '../scenario-context.js'
import type { ChangeHistory } from './change-history.js'
import { TimerWatch, type WatchedTimer } from './timer-watch.js'

/** A user's code cannot say that it has finished, so it is observed for this long after the last change. */
const horizonMs = 3_000
const endingMsMax = 20 * 60_000
/** A minute before the simulator gives up on a run. */
const lastMomentMs = 29 * 60_000
/** How long the cluster may work without a pause, unless a rule is pending or a Job is running. */
const restlessMsMax = 120_000
/** A user's controller that is busy for this long without a change is no longer awaited. */
const blockedMs = 15_000
const stepMs = 1_000
/** The returns to an earlier state that fail a run at once, and those that do when its time is up. */
const cycleReturns = { early: 10, atLimit: 2 }
const listedMax = 5

const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`

const notIdle = (why: string): CodedError =>
  new CodedError('Violated', `the cluster did not become idle: ${why}`, { details: { symptom: 'not idle' } })

/** The caller passes time and changes to the monitor, and ends the run at a violation. */
export class Ending {
  readonly #sim: ScenarioContext
  readonly #monitor: Monitor
  readonly #history: ChangeHistory
  readonly #beganAt: number
  readonly #limit: number

  constructor(sim: ScenarioContext, monitor: Monitor, history: ChangeHistory) {
    this.#sim = sim
    this.#monitor = monitor
    this.#history = history
    this.#beganAt = this.#now
    this.#limit = Math.min(this.#now + endingMsMax, lastMomentMs)
    history.beginEnding()
  }

  get #now(): number {
    return this.#sim.context.clock.monotonic()
  }

  get #hasPendingRule(): boolean {
    return this.#monitor.pending().length > 0
  }

  /** Waits for the pending rules only. */
  async awaitRules(): Promise<void> {
    while (this.#hasPendingRule && this.#now < this.#limit) await sleep(this.#sim.context.clock, stepMs)
  }

  /** Waits for rules, actors and timers, and returns what stays undecided. Rejects with 'Violated' if the cluster cannot come to rest. */
  async awaitRest(hasUserCode: boolean): Promise<Obligation[]> {
    const { context, supervisor } = this.#sim
    const watch = new TimerWatch()
    let idleAt = this.#now
    let restedAt = this.#now
    for (;;) {
      const { busy, timers } = await barrier({ context, clock: context.clock, supervisor }, { kinds: everyTask, patienceMs: horizonMs })
      const now = this.#now
      const changedAt = this.#history.last.atMs
      const watched = watch.update(timers, now, changedAt)
      const isBusy = busy.length > 0 && !(now - Math.max(idleAt, changedAt) > blockedMs && this.#areOwn(busy))
      const isQuiet = now >= changedAt + horizonMs
      const wakeUps = [
        ...watched.filter(({ isOpen, dueAt }) => isOpen && dueAt < this.#limit).map(({ dueAt }) => this.#afterTimer(dueAt)),
        ...(this.#hasPendingRule ? [this.#limit] : []),
        ...(isBusy ? [now + horizonMs] : []),
      ]
      if (!isQuiet && (hasUserCode || wakeUps.length > 0)) wakeUps.push(changedAt + horizonMs)
      this.#mustNotCycle(cycleReturns.early)
      if (wakeUps.length === 0 || now >= this.#limit) return this.#undecided(watched, busy, hasUserCode && !isQuiet)
      const isExcused = (isQuiet && !isBusy) || this.#hasPendingRule || this.#hasRunningJob()
      if (!isExcused && now - restedAt > restlessMsMax) throw this.#restless(busy, isQuiet)
      await this.#sleepUntil(Math.min(this.#limit, ...wakeUps))
      if (isExcused) restedAt = this.#now
      if (busy.length === 0) idleAt = this.#now
    }
  }

  /** Barriers are costly, so they become rarer while nothing changes. */
  #afterTimer(dueAt: number): number {
    return Math.max(dueAt + 1, this.#now + (this.#now - Math.max(this.#beganAt, this.#history.last.atMs)) / 4)
  }

  /** Returns early after a change, or when the last rule is decided. */
  async #sleepUntil(at: number): Promise<void> {
    const { last } = this.#history
    const hadPendingRule = this.#hasPendingRule
    do await sleep(this.#sim.context.clock, Math.min(stepMs, Math.ceil(at - this.#now)))
    while (this.#now < at && this.#history.last === last && this.#hasPendingRule === hadPendingRule)
  }

  #areOwn(busy: readonly BusyActor[]): boolean {
    const own = participants(this.#sim.supervisor, (role) => role === 'cluster').map(({ spec }) => spec.start.name)
    return busy.every(({ actor }) => own.includes(actor))
  }

  #hasRunningJob(): boolean {
    return this.#monitor.cluster.all<Job>('batch/Job').some(({ status }) => status?.active)
  }

  #restless(busy: readonly BusyActor[], isQuiet: boolean): CodedError {
    const who = isQuiet ? describeBusy(busy) : this.#history.last.object
    return notIdle(`it is still ${isQuiet ? 'busy' : 'writing'} ${seconds(this.#now - this.#beganAt)} after the faults ended (${who})`)
  }

  #mustNotCycle(returns: number): void {
    const { cycle } = this.#history
    if (!cycle || cycle.returns < returns) return
    const period = `the ${seconds(this.#now - this.#beganAt)} after the workload and the faults ended`
    throw notIdle(`${cycle.object} keeps changing, and came back to the same state ${cycle.returns} times in ${period}`)
  }

  #undecided(timers: readonly WatchedTimer[], busy: readonly BusyActor[], hasJustChanged: boolean): Obligation[] {
    const { object, atMs } = this.#history.last
    const isChanging =
      atMs > this.#beganAt + horizonMs &&
      (hasJustChanged || timers.some(({ followsChange, dueAt }) => followsChange && dueAt - atMs < endingMsMax))
    if (isChanging) this.#mustNotCycle(cycleReturns.atLimit)
    const lines = timers.map(({ name, isOpen }) =>
      isOpen ? `a timer that is due after the run's time limit (${name})` : `later rounds of periodic work (${name})`,
    )
    return [
      ...(isChanging ? [unmeasured(`The cluster was still changing when the run's time was up (${object})`)] : []),
      ...(busy.length > 0 ? [unmeasured(`Work was unfinished at the end (${describeBusy(busy)})`)] : []),
      ...lines.slice(0, listedMax).map(outOfScope),
      ...(lines.length > listedMax ? [outOfScope(`${lines.length - listedMax} more timers`)] : []),
    ]
  }
}
