/**
 * Learns how long an operator's timer, such as RequeueAfter, takes to repair a wrong state. It is measured at real repairs: a reconcile
 * that reads only its caches is invisible in a run without faults, and so is the delay before a retry.
 */
import { formatDuration } from '../../chaos/plan/duration.js'
import type { Settings } from '../options.js'

/** Covers the usual periods of 30 and 60 seconds, with jitter. */
const defaultTimeoutMs = 75_000
const recoveryFactorMax = 30
const margin = 1.25

/** How long a wrong state may last after the recovery time before it is a symptom. */
export function repairTimeoutOf({ repairTimeoutMs, recoveryMs }: Settings): number {
  return repairTimeoutMs ?? Math.max(2 * recoveryMs, Math.min(defaultTimeoutMs, recoveryFactorMax * recoveryMs))
}

export class RepairTimer {
  readonly #settings: Settings
  #periodMs = 0

  constructor(settings: Settings) {
    this.#settings = settings
  }

  /** `lateMs` is how long after the recovery time a repair came. */
  observe(lateMs: number | undefined): void {
    if (lateMs !== undefined) this.#periodMs = Math.max(this.#periodMs, this.#settings.recoveryMs + lateMs)
  }

  /** The wait for symptoms that have outlasted the whole repair timeout in another run. 0 if no timer is known. */
  get waitMs(): number {
    return Math.min(margin * this.#periodMs, repairTimeoutOf(this.#settings))
  }

  notes(): string[] {
    if (this.#periodMs === 0) return []
    const period = formatDuration(Math.ceil(this.#periodMs / 1000) * 1000)
    return [`The operator repairs some faults on a timer, after up to ${period}. Such a repair counts as correct.`]
  }
}
