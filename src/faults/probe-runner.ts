/** Schedules a probe's checks in each phase, counts them, and decides whether the probe passed. */

import { sleep } from '../base/clock.js'
import { type Problem, problemWith, type Topic } from '../base/obligations.js'
import type { FaultTarget } from './fault-target.js'
import type { Findings } from './findings.js'
import { Deadline, type LoadMeter } from './load.js'
import type { Probe, ProbePhase } from './plan/plan.js'
import { type FaultPhase, ProbeTime } from './probe-time.js'
import { type CheckResult, isInconclusive, runCheck } from './probes.js'
import type { ChaosEvent, ProbeResult } from './result.js'
import { formatDuration } from './verdicts/duration.js'

export interface ProbeContext {
  readonly cluster: FaultTarget
  readonly meter: LoadMeter
  readonly findings: Findings
  /** Aborted when the run is cancelled. */
  readonly signal: AbortSignal
  emit(event: Omit<Extract<ChaosEvent, { type: 'probe' }>, 'atMs'>): void
}

type Counts = { -readonly [Key in keyof ProbeResult]: ProbeResult[Key] }

const firstRetryMs = 100
const overlappingChecksMax = 100
/** Of one probe's events together, in characters. */
const outputsMax = 4_000_000

export class ProbeRunner {
  readonly probe: Probe
  readonly #topic: Topic
  readonly #context: ProbeContext
  readonly #counts = new Map<ProbePhase, Counts>()
  #usualMs: number | undefined
  #outputs = 0

  constructor(probe: Probe, context: ProbeContext) {
    this.probe = probe
    this.#topic = { kind: 'probe', subject: probe.name }
    this.#context = context
  }

  result(phase: ProbePhase): ProbeResult | undefined {
    return this.#counts.get(phase)
  }

  /** Checks until the probe passes, retrying for `limitMs`. Resolves with the reason if it failed. */
  async mustPass(phase: 'before' | 'after', limitMs: number): Promise<Problem | undefined> {
    const { cluster, meter, findings, signal } = this.#context
    const { name, everyMs, strict, successThreshold = 1 } = this.probe
    const deadline = new Deadline(meter, limitMs)
    let isExtended = false
    for (let passes = 0, retryMs = firstRetryMs; ;) {
      const result = await this.#check(phase, signal)
      const { outcome, found } = result
      if (outcome === 'cancelled') return undefined
      passes = outcome === 'passed' ? passes + 1 : 0
      if (passes === successThreshold) break
      if (outcome === 'failed' && (strict || deadline.isOver()))
        return problemWith(this.#topic, `probe "${name}" failed ${phase} the plan`, found)
      if (outcome === 'unusable' || (isInconclusive(result) && deadline.isOver())) {
        findings.doubt(this.#topic, `probe "${name}" could not be checked ${phase} the plan: ${found}`)
        return undefined
      }
      isExtended ||= outcome === 'failed' && deadline.isLate()
      const pauseMs = passes > 0 ? everyMs : Math.min(retryMs, everyMs, Math.max(firstRetryMs, deadline.leftMs()))
      await sleep(cluster.clock, pauseMs, signal).catch(() => {})
      retryMs *= 2
    }
    const { looks, failures, lastFound } = this.#countsOf(phase)
    if (failures > 0)
      findings.warnings.push(`probe "${name}" failed ${failures} of ${looks} checks ${phase} the plan, then passed: ${lastFound}`)
    if (isExtended && phase === 'after')
      findings.doubt(this.#topic, `probe "${name}" passed only after its time limit, on an overloaded machine`)
    return undefined
  }

  /**
   * Starts a check every `everyMs`, and counts its outcome for the time until the next one starts. A check does not wait for the one
   * before it, except a command, which may not be safe to run twice at once.
   */
  async keepChecking(phase: FaultPhase): Promise<void> {
    const { meter, signal } = this.#context
    const { everyMs, check, abort } = this.probe
    const time = new ProbeTime(this.probe, phase, meter)
    const stop = new AbortController()
    const ended = AbortSignal.any([signal, stop.signal])
    const pending = new Set<Promise<void>>()
    for (let slot = 0; !phase.signal.aborted && slot * everyMs < phase.limitMs;) {
      const record = time.start(slot * everyMs)
      const checking = this.#check('during', ended).then((result) => {
        pending.delete(checking)
        record(result)
        if (result.outcome === 'unusable') stop.abort()
        if (!abort || !time.exceedsTolerance()) return
        stop.abort()
        phase.abort()
      })
      pending.add(checking)
      await phase.rest(Math.max(0, (slot + 1) * everyMs - time.elapsedMs()))
      if (pending.size >= ('command' in check ? 1 : overlappingChecksMax)) await Promise.race(pending)
      if (ended.aborted) break
      slot = Math.max(slot + 1, Math.floor(time.elapsedMs() / everyMs))
    }
    await Promise.all([...pending, phase.rest(Number.POSITIVE_INFINITY)])
    time.finish()
    this.#conclude(time, stop.signal.aborted)
  }

  #conclude(time: ProbeTime, wasStopped: boolean): void {
    const { findings } = this.#context
    const counts = this.#counts.get('during')
    const probe = `probe "${this.probe.name}"`
    if (!counts) return
    Object.assign(counts, { failedMs: Math.round(time.failedMs), observedMs: Math.round(time.elapsedMs()) })
    const share = `${formatDuration(Math.round(time.failedMs))} of ${formatDuration(Math.round(time.elapsedMs()))}`
    const doubt = time.doubt()
    const symptom = `${probe} failed`
    const extent = wasStopped ? '' : ` ${counts.failures} of ${counts.looks} checks, for ${share} (tolerance ${this.probe.tolerance})`
    if (time.exceedsTolerance()) findings.failures.push({ ...this.#topic, symptom, message: `${symptom}${extent}: ${counts.lastFound}` })
    else if (doubt) findings.doubt(this.#topic, `${probe} could not be checked during the plan: ${doubt}`)
  }

  async #check(phase: ProbePhase, signal: AbortSignal): Promise<CheckResult> {
    const { cluster, meter, emit } = this.#context
    // A signal of its own, because many checks can listen at once.
    const result = await runCheck(cluster, this.probe, { meter, signal: AbortSignal.any([signal]), usualMs: this.#usualMs })
    const { outcome, output, ...details } = result
    if (outcome === 'cancelled') return result
    const counts = this.#countsOf(phase)
    const inconclusive = isInconclusive(result)
    counts.looks++
    if (inconclusive) counts.inconclusive = (counts.inconclusive ?? 0) + 1
    if (outcome === 'passed' || outcome === 'overloaded') this.#usualMs = result.ms
    if (outcome === 'failed') {
      counts.failures++
      counts.lastFound = result.found ?? ''
      if (output) counts.lastOutput = output
      else delete counts.lastOutput
    }
    this.#outputs += output?.length ?? 0
    const more = { ...(output && this.#outputs <= outputsMax ? { output } : {}), ...(inconclusive ? { inconclusive } : {}) }
    emit({ type: 'probe', probe: this.probe.name, phase, ok: outcome === 'passed', ...details, ...more })
    return result
  }

  #countsOf(phase: ProbePhase): Counts {
    const counts = this.#counts.get(phase) ?? { name: this.probe.name, phase, looks: 0, failures: 0 }
    this.#counts.set(phase, counts)
    return counts
  }
}
