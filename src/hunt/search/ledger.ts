/** The points and findings of a hunt so far, including those of the hunt that it resumes. */
import type { Finding, HuntResult, PointResult } from '../types.js'
import { type AnyPlan, titleOf } from './plans.js'
import type { Tested } from './tester.js'

export const isSettled = ({ outcome }: PointResult): boolean => outcome === 'passed' || outcome === 'failed'

export class Ledger {
  readonly findings: Finding[]
  readonly notes = new Set<string>()
  /** The candidates that turned out to be no points. */
  readonly idle: PointResult[] = []
  readonly #points = new Map<string | undefined, PointResult>()

  constructor(earlier: HuntResult | undefined) {
    this.findings = [...(earlier?.findings ?? [])]
    for (const point of earlier?.points.filter(isSettled) ?? []) this.#points.set(point.id, point)
    if (earlier) this.notes.add(`Resumed: ${this.#points.size} points were tested by an earlier hunt.`)
  }

  get points(): PointResult[] {
    return [...this.#points.values()]
  }

  /** Lists the plans that have no outcome yet as skipped, and returns them. */
  open(plans: readonly AnyPlan[]): AnyPlan[] {
    return plans.filter((plan) => {
      const title = titleOf(plan)
      return !this.#points.has(title.id) && this.#points.set(title.id, { ...title, outcome: 'skipped' })
    })
  }

  /** The number of the finding with these symptoms, or 0. */
  findingOf(symptoms: readonly string[]): number {
    return 1 + this.findings.findIndex((finding) => JSON.stringify(finding.symptoms) === JSON.stringify(symptoms))
  }

  /** Removes a derived point that has nothing to act on, which fault-free runs cannot always show. */
  drop(plan: AnyPlan, { outcome, symptoms = [] }: Tested): void {
    const title = titleOf(plan)
    this.#points.delete(title.id)
    this.idle.push({ ...title, outcome, symptoms })
  }

  add(plan: AnyPlan, { outcome, symptoms, effects, isShort, evidence, notes = [] }: Tested): void {
    const { id, ...title } = titleOf(plan)
    for (const note of notes) this.notes.add(note)
    if (outcome !== 'failed')
      return void this.#points.set(id, {
        id,
        ...title,
        outcome,
        ...(symptoms && { symptoms }),
        ...(effects && { effects }),
        ...(isShort && { isShort }),
      })
    if (evidence && !this.findingOf(symptoms ?? [])) this.findings.push({ ...title, ...evidence, symptoms: symptoms ?? [], plan })
    this.#points.set(id, { id, ...title, outcome, finding: this.findingOf(symptoms ?? []) })
  }
}
