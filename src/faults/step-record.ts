/** Records a step's injections, hits and time in force, and reports where they fall short of the plan. */
import { type Obligation, outOfScope } from '../base/obligations.js'
import { faultCatalog } from './catalog.js'
import type { Injection } from './injection.js'
import type { Step } from './plan/plan.js'
import { describeHits } from './report/steps.js'
import type { StepResult } from './result.js'
import { stopsNode } from './types/nodes.js'
import { formatDuration } from './verdicts/duration.js'
import { some } from './verdicts/report/parts.js'

export interface RoundTimes {
  readonly plannedMs: number
  /** From injection to healing, without the stalls of this process. */
  readonly activeMs: number
  /** When the injection was complete, by the cluster's monotonic clock. */
  readonly injectedAtMs: number
}

interface Round {
  readonly hits: number
  readonly plannedMs: number
  /** The mean over the targets. */
  readonly inForceMs: number
  readonly isCutShort: boolean
  /** The targets on which the fault ended before its work was done, and why. */
  readonly lapses: readonly string[]
}

const negligibleMs = 1_000

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)

export class StepRecord {
  readonly #step: Step
  readonly #rounds: Round[] = []

  constructor(step: Step) {
    this.#step = step
  }

  /** Records an injection that has been healed. Returns its time in force, if it is a lasting fault. */
  add(injection: Injection, hits: number, { plannedMs, activeMs, injectedAtMs }: RoundTimes): { inForceMs?: number } {
    const { type } = this.#step.fault
    const { lasts } = faultCatalog[type]
    const targets = injection.actors.length
    const timeDespite = (lapses: readonly { readonly atMs: number }[]): number =>
      targets && activeMs - sum(lapses.map(({ atMs }) => Math.max(0, activeMs - Math.max(0, atMs - injectedAtMs)))) / targets
    const early = injection.lapses().filter(({ isComplete }) => !isComplete)
    const missingMs = plannedMs - timeDespite(early)
    // A node has lost its containers however soon it is back.
    const isCutShort = lasts && !stopsNode(type) && missingMs > Math.max(plannedMs / 2, negligibleMs)
    const inForceMs = Math.round(timeDespite(injection.lapses()))
    this.#rounds.push({ hits, plannedMs, inForceMs, isCutShort, lapses: early.map(({ target, reason }) => `${target}: ${reason}`) })
    return lasts ? { inForceMs } : {}
  }

  addOperation(hits: number): void {
    this.#rounds.push({ hits, plannedMs: 0, inForceMs: 0, isCutShort: false, lapses: [] })
  }

  result(): StepResult {
    const { name, fault, optional } = this.#step
    const total = (field: 'hits' | 'inForceMs' | 'plannedMs'): number => Math.round(sum(this.#rounds.map((round) => round[field])))
    const times = faultCatalog[fault.type].lasts && { inForceMs: total('inForceMs'), plannedMs: total('plannedMs') }
    return { name, injections: this.#rounds.length, hits: total('hits'), ...times, ...(optional && { optional }) }
  }

  /** The injections that had a hit and were in force for long enough. */
  effectiveRounds(): number {
    return this.#rounds.filter(({ hits, isCutShort }) => hits > 0 && !isCutShort).length
  }

  obligations(mayIdle: boolean): Obligation[] {
    const { name, fault, optional = false } = this.#step
    const { lasts, notChecked } = faultCatalog[fault.type]
    const { hits } = this.result()
    const cause = this.#describeLapses() ?? 'the machine or the injection was too slow'
    const effect: Obligation = {
      kind: 'step',
      subject: name,
      measured: this.effectiveRounds(),
      met: `step "${name}": ${describeHits(fault.type, hits)}${lasts ? `, in force for ${this.#describeTime()}` : ''}`,
      unmet: `step "${name}" ${hits === 0 ? 'never took effect' : `was active for only ${this.#describeTime()}, because ${cause}`}`,
      optional: optional || mayIdle,
    }
    return notChecked ? [effect, outOfScope(notChecked)] : [effect]
  }

  warnings(): string[] {
    const lapses = this.effectiveRounds() > 0 && this.#describeLapses()
    const problems = [this.#shortfall(), lapses && `was in force for ${this.#describeTime()}, because ${lapses}`]
    return problems.flatMap((problem) => (problem ? `step "${this.#step.name}" ${problem}` : []))
  }

  #shortfall(): string | undefined {
    const { fault, times } = this.#step
    const acted = this.#rounds.filter(({ hits }) => hits > 0).length
    const requested = times ?? Math.max(1, this.#rounds.length)
    if (acted < requested) return `took effect ${acted} of ${requested} times`
    const each = fault.type === 'restart-storm' ? fault.kills : 'times' in fault ? (fault.times ?? 0) : 0
    const { hits } = this.result()
    return hits < each * requested ? `had ${hits} of ${each * requested} hits` : undefined
  }

  #describeTime(): string {
    const { inForceMs = 0, plannedMs = 0 } = this.result()
    return `${formatDuration(inForceMs)} of ${formatDuration(plannedMs)}`
  }

  #describeLapses(): string | undefined {
    const lapses = [...new Set(this.#rounds.flatMap((round) => round.lapses))]
    return lapses.length > 0 ? `it ended early (${some(lapses)})` : undefined
  }
}
