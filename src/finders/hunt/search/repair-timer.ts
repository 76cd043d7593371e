/**
 * Learns how long an operator's timer, such as RequeueAfter, takes to repair a wrong state. It is measured at real repairs: a reconcile
 * that reads only its caches is invisible in a run without faults, and so is the delay before a retry.
 */
import { formatDuration } from '../../../faults/verdicts/duration.js'
import { hasDefaultPatience, type Settings } from '../options.js'
import type { Failure } from '../types.js'

/** Covers the usual periods of 30 and 60 seconds, with jitter. */
const defaultTimeoutMs = 75_000
/** Covers a period of five minutes. An operator's timers cannot be seen before they fire, so none can be ruled out sooner. */
const slowTimeoutMs = 330_000
const recoveryFactorMax = 30
const margin = 1.25

/** How long a wrong state may last after the recovery time before it is a symptom. */
export function repairTimeoutOf({ repairTimeoutMs, recoveryMs }: Settings): number {
  return repairTimeoutMs ?? Math.max(2 * recoveryMs, Math.min(defaultTimeoutMs, recoveryFactorMax * recoveryMs))
}

export const noRetry = 'NoRetry'

/** Unlike a repair of drift, a retry after an error is not expected to wait for a slow timer. */
export function noRetryFailure(request: string, settings: Settings): Failure {
  const limit = formatDuration(repairTimeoutOf(settings))
  const advice = 'A restart repaired the state. If the operator retries later than that, raise --repair-timeout'
  return { check: noRetry, message: `After "${request}" failed, the operator made no new attempt within ${limit}. ${advice}` }
}

export class RepairTimer {
  /** Replaces the repair timeout for a wrong state that a restart repairs. 0 if the user has chosen how long to wait. */
  readonly slowTimeoutMs: number
  readonly #settings: Settings
  /** Of the repairs within the repair timeout. */
  #periodMs = 0
  #longestMs = 0

  constructor(settings: Settings) {
    this.#settings = settings
    this.slowTimeoutMs = hasDefaultPatience(settings) ? slowTimeoutMs : 0
  }

  /** `lateMs` is how long after the recovery time a repair came. */
  observe(lateMs: number | undefined): void {
    if (lateMs === undefined) return
    const periodMs = this.#settings.recoveryMs + lateMs
    this.#longestMs = Math.max(this.#longestMs, periodMs)
    if (lateMs <= margin * repairTimeoutOf(this.#settings)) this.#periodMs = Math.max(this.#periodMs, periodMs)
  }

  /** The wait for symptoms that have outlasted the whole repair timeout in another run. 0 if no timer is known. */
  get waitMs(): number {
    return Math.min(margin * this.#periodMs, repairTimeoutOf(this.#settings))
  }

  notes(): string[] {
    if (this.#longestMs === 0) return []
    const period = formatDuration(Math.ceil(this.#longestMs / 1000) * 1000)
    return [`The operator repairs some faults on a timer, after up to ${period}. Such a repair counts as correct.`]
  }
}
