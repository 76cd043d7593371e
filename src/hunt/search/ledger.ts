/** The points and findings of a hunt so far, including those of the hunt that it resumes. */
import type { AcceptedFinding, Finding, HuntResult, PointResult } from '../types.js'
import { classOfFault, classOfId, findingId } from './finding-id.js'
import { type AnyPlan, titleOf } from './plans.js'
import type { Tested } from './tester.js'

export const isSettled = ({ outcome }: PointResult): boolean => outcome === 'passed' || outcome === 'failed'

export class Ledger {
  readonly findings: Finding[]
  readonly notes = new Set<string>()
  /** The candidates that turned out to be no points. */
  readonly idle: PointResult[] = []
  readonly #points = new Map<string | undefined, PointResult>()
  readonly #accepted: readonly AcceptedFinding[]

  constructor(earlier: HuntResult | undefined, accepted: readonly AcceptedFinding[] = []) {
    this.#accepted = accepted
    this.findings = (earlier?.findings ?? []).map((finding) => this.#identified(finding))
    for (const point of earlier?.points.filter(isSettled) ?? []) if (!this.#isWronglyAccepted(point)) this.#points.set(point.id, point)
    if (earlier) this.notes.add(`Resumed: ${this.#points.size} points were tested by an earlier hunt.`)
  }

  /** Only this hunt's list decides what is accepted. */
  #identified({ accepted: _, ...finding }: Finding): Finding {
    const id = finding.id ?? findingId(finding.plan as AnyPlan, finding.symptoms ?? [])
    const entry = this.#accepted.find((one) => one.id === id)
    return { id, ...(entry && { accepted: entry.reason }), ...finding }
  }

  /** An earlier release put points of any fault into one finding. */
  #isWronglyAccepted({ fault, finding = 0 }: PointResult): boolean {
    const { id = '', accepted } = this.findings[finding - 1] ?? {}
    return accepted !== undefined && classOfId(id) !== classOfFault(fault)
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

  /** The number of the finding that this plan joins if it shows these symptoms, or 0. */
  findingOf(plan: AnyPlan, symptoms: readonly string[]): number {
    const id = findingId(plan, symptoms)
    return 1 + this.findings.findIndex((finding) => finding.id === id)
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
    if (evidence && !this.findingOf(plan, symptoms ?? []))
      this.findings.push(this.#identified({ ...title, ...evidence, symptoms: symptoms ?? [], plan }))
    this.#points.set(id, { id, ...title, outcome, finding: this.findingOf(plan, symptoms ?? []) })
  }
}
