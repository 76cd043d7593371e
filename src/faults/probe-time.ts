/** Adds up for how long a probe failed while faults were injected. Times leave out the stalls of this process. */

import type { LoadMeter } from './load.js'
import type { Probe } from './plan/plan.js'
import { type CheckResult, isInconclusive } from './probes.js'
import { formatDuration } from './verdicts/duration.js'

/** The time in which faults are injected. */
export interface FaultPhase {
  readonly durationMs: number
  /** Its greatest length. An operation can prolong it beyond `durationMs`. */
  readonly limitMs: number
  /** Aborted at its end. */
  readonly signal: AbortSignal
  /** Sleeps, but not past its end. */
  rest(ms: number): Promise<void>
  /** Ends it early. */
  abort(): void
}

/** Of the fault phase. A process that was stalled for longer may have missed a failure. */
const stalledShareMax = 0.1

interface Span {
  readonly fromMs: number
  /** Where the next check takes over, as far as is known. */
  toMs: number
  result?: CheckResult
}

export class ProbeTime {
  failedMs = 0
  readonly #probe: Probe
  readonly #phase: FaultPhase
  readonly #meter: LoadMeter
  readonly #began: { readonly awakeMs: number; readonly stalledMs: number }
  #end: { readonly elapsedMs: number; readonly stalledMs: number } | undefined
  #last: Span | undefined
  #hasFailed = false
  #unknownMs = 0
  #unknown: CheckResult | undefined

  constructor(probe: Probe, phase: FaultPhase, meter: LoadMeter) {
    this.#probe = probe
    this.#phase = phase
    this.#meter = meter
    this.#began = { awakeMs: meter.awakeMs(), stalledMs: meter.stalledMs() }
    phase.signal.addEventListener('abort', () => (this.#end = { elapsedMs: this.elapsedMs(), stalledMs: this.#stalledMs() }), {
      once: true,
    })
  }

  elapsedMs(): number {
    return this.#end?.elapsedMs ?? Math.min(this.#phase.limitMs, this.#meter.awakeMs() - this.#began.awakeMs)
  }

  /** Returns the function that records the check's result. */
  start(dueMs: number): (result: CheckResult) => void {
    this.#extendLast(dueMs)
    // The check before it may have run into this one's turn.
    const fromMs = this.#last?.toMs ?? 0
    const span: Span = { fromMs, toMs: Math.max(fromMs, Math.min(this.#phase.limitMs, dueMs + this.#probe.everyMs)) }
    this.#last = span
    return (result) => {
      span.result = result
      this.#hasFailed ||= result.outcome === 'failed'
      this.#add(result, span.toMs - span.fromMs)
      if (span === this.#last) this.#extendLast(this.elapsedMs())
    }
  }

  finish(): void {
    this.#extendLast(this.elapsedMs())
  }

  /** Whether the probe fails even if all its remaining checks pass. */
  exceedsTolerance(): boolean {
    return this.failedMs > this.#allowedMs() || (this.#hasFailed && this.#probe.tolerance === 0)
  }

  /** Why the probe may have failed unnoticed. */
  doubt(): string | undefined {
    if (this.#unknown?.outcome === 'unusable') return this.#unknown.found
    if (this.#unknown && this.failedMs + this.#unknownMs > this.#allowedMs()) return this.#unknown.found
    const stalledMs = this.#stalledMs()
    const { durationMs } = this.#phase
    const isBlind = stalledMs > Math.max(stalledShareMax * durationMs, this.#allowedMs() - this.failedMs, this.#probe.everyMs)
    return isBlind && this.#probe.tolerance < 1
      ? `the cluster's process was stalled for ${formatDuration(Math.round(stalledMs))}`
      : undefined
  }

  #allowedMs(): number {
    // A microsecond more, so that rounding cannot fail a probe that is exactly at its tolerance.
    return this.#probe.tolerance * this.#phase.durationMs + 0.001
  }

  #stalledMs(): number {
    return this.#end?.stalledMs ?? this.#meter.stalledMs() - this.#began.stalledMs
  }

  #extendLast(toMs: number): void {
    const span = this.#last
    if (!span || toMs <= span.toMs) return
    if (span.result) this.#add(span.result, toMs - span.toMs)
    span.toMs = toMs
  }

  #add(result: CheckResult, ms: number): void {
    if (result.outcome === 'failed') this.failedMs += ms
    if (!isInconclusive(result)) return
    this.#unknownMs += ms
    this.#unknown = result
  }
}
