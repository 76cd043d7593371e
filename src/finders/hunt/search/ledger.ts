/** The points and findings of a hunt so far, including those of the hunt that it resumes. */
import { keyOf } from '../symptoms.js'
import type { Finding, HuntResult, HuntShard, PointResult } from '../types.js'
import { type FindingRules, Findings } from './findings.js'
import { type AnyPlan, titleOf } from './plans.js'
import type { Tested } from './tested.js'

export const isSettled = ({ outcome }: Pick<PointResult, 'outcome'>): boolean => outcome === 'passed' || outcome === 'failed'

/** Only this many unconfirmed points keep their evidence, which can be large. */
const unconfirmedEvidenceMax = 10

export class Ledger {
  readonly found: Findings
  readonly notes = new Set<string>()
  /** The candidates that turned out to be no points. */
  readonly idle: PointResult[] = []
  /** See HuntShard. */
  readonly failures: HuntShard['failures'][number][]
  /** A finding's number changes when a worse one is found, so a point keeps its id. */
  readonly #points = new Map<string, PointResult & { readonly findingId?: string | undefined }>()

  constructor(earlier: HuntResult | undefined, rules: FindingRules) {
    this.found = new Findings(earlier?.findings ?? [], rules, earlier?.digests !== undefined)
    this.failures = [...(earlier?.shard?.failures ?? [])]
    for (const point of earlier?.points.filter(isSettled) ?? []) {
      const finding = earlier?.findings[(point.finding ?? 0) - 1]
      this.#points.set(point.id, { ...point, findingId: finding?.currentId ?? finding?.id })
    }
    if (earlier) this.notes.add(`Resumed: ${this.#points.size} points were tested by an earlier hunt.`)
  }

  get findings(): Finding[] {
    return this.found.list()
  }

  get points(): PointResult[] {
    return [...this.#points.values()].map(({ findingId, ...point }) =>
      findingId ? { ...point, finding: this.found.numberOf(findingId) } : point,
    )
  }

  has(plan: AnyPlan): boolean {
    return this.#points.has(titleOf(plan).id)
  }

  /** Lists the plans that have no outcome yet as skipped, and returns them. */
  open(plans: readonly AnyPlan[]): AnyPlan[] {
    return plans.filter((plan) => {
      const title = titleOf(plan)
      return !this.#points.has(title.id) && this.#points.set(title.id, { ...title, outcome: 'skipped' })
    })
  }

  /** Lists a point that has no result yet as unconfirmed, so that a hunt which ends early cannot pass over its symptoms. */
  suspect(plan: AnyPlan, tested: Tested): void {
    const known = this.#points.get(titleOf(plan).id)
    if (known && !isSettled(known)) this.add(plan, { ...tested, outcome: 'unconfirmed' })
  }

  /** Removes a derived point that has nothing to act on, which fault-free runs cannot always show. */
  drop(plan: AnyPlan, { outcome, reasons = [] }: Tested): void {
    const title = titleOf(plan)
    this.#points.delete(title.id)
    this.idle.push({ ...title, outcome, symptoms: reasons })
  }

  add(plan: AnyPlan, { outcome, symptoms = [], reasons = [], effects, isShort, evidence, notes = [] }: Tested): void {
    const point = { ...titleOf(plan), outcome }
    for (const note of notes) this.notes.add(note)
    if (outcome === 'failed') this.failures.push({ plan, symptoms })
    if (outcome === 'failed') {
      this.#points.set(point.id, { ...point, findingId: this.found.add(plan, symptoms, evidence) })
      return
    }
    const lines = [...new Set([...reasons, ...symptoms.map(keyOf)])]
    const isTolerated = outcome === 'unconfirmed' && symptoms.length > 0 && this.found.tolerates(plan, symptoms)
    const kept = outcome === 'unconfirmed' && (evidence ?? this.#points.get(point.id)?.evidence)
    const hasRoom = this.points.filter((one) => one.evidence && one.id !== point.id).length < unconfirmedEvidenceMax
    this.#points.set(point.id, {
      ...point,
      ...(kept && hasRoom && { evidence: kept }),
      ...(lines.length > 0 && { symptoms: lines }),
      ...(effects && { effects }),
      ...(isShort && { isShort }),
      ...(isTolerated && { isTolerated }),
    })
  }
}
