/** Records a step's injections and hits, and reports where they fall short of the plan. */
import { faultCatalog } from './catalog.js'
import { formatDuration } from './plan/duration.js'
import type { Step } from './plan/plan.js'
import type { StepResult } from './result.js'

interface Round {
  readonly hits: number
  /** How long the fault was meant to be active, and was. A slow injection or a stalled process makes the difference. */
  readonly plannedMs: number
  readonly activeMs: number
}

const negligibleMs = 1_000

const isCutShort = ({ plannedMs, activeMs }: Round): boolean => activeMs < plannedMs / 2 && plannedMs - activeMs > negligibleMs

export class StepRecord {
  readonly #step: Step
  readonly #rounds: Round[] = []

  constructor(step: Step) {
    this.#step = step
  }

  /** Records an injection that has ended. */
  add(round: Round): void {
    this.#rounds.push(round)
  }

  result(): StepResult {
    return { name: this.#step.name, injections: this.#rounds.length, hits: this.#rounds.reduce((sum, { hits }) => sum + hits, 0) }
  }

  /** Why the step tested nothing. */
  doubt(): string | undefined {
    const { name, fault } = this.#step
    const acted = this.#rounds.filter(({ hits }) => hits > 0)
    const [first] = acted
    if (!first) return `step "${name}" never took effect`
    // A node has lost its containers however soon it is back.
    if (!faultCatalog[fault.type].lasts || ['node-stop', 'power-loss'].includes(fault.type) || !acted.every(isCutShort)) return undefined
    const [active, planned] = [first.activeMs, first.plannedMs].map((ms) => formatDuration(Math.round(ms)))
    return `step "${name}" was active for only ${active} of ${planned}, because the machine or the injection was too slow`
  }

  shortfall(): string | undefined {
    const { name, fault, times } = this.#step
    const acted = this.#rounds.filter(({ hits }) => hits > 0).length
    const requested = times ?? Math.max(1, this.#rounds.length)
    if (acted < requested) return `step "${name}" took effect ${acted} of ${requested} times`
    const each = fault.type === 'restart-storm' ? fault.kills : 'times' in fault ? (fault.times ?? 0) : 0
    const { hits } = this.result()
    return hits < each * requested ? `step "${name}" had ${hits} of ${each * requested} hits` : undefined
  }
}
