/** The points and findings of a hunt so far, including those of the hunt that it resumes. */
import { keyOf } from '../symptoms.js'
import type { Finding, HuntResult, HuntShard, PointResult } from '../types.js'
import { type FindingRules, Findings } from './findings.js'
import { type AnyPlan, titleOf } from './plans.js'
import type { Tested } from './tested.js'

export const isSettled = ({ outcome }: Pick<PointResult, 'outcome'>): boolean => outcome === 'passed' || outcome === 'failed'

/** Only this many unconfirmed points keep the operator's output and the diagnostics, which can be large. */
const unconfirmedLogsMax = 10

export class Ledger {
  readonly found: Findings
  readonly notes = new Set<string>()
  /** The candidates that turned out to be no points. */
  readonly idle: PointResult[] = []
  /** See HuntShard. */
  readonly failures: HuntShard['failures'][number][]
  /** A finding's number changes when a worse one is found, so a point keeps its id. */
  readonly #points = new Map<string, PointResult & { readonly findingId?: string | undefined }>()
  /** By id, the unconfirmed points of the resumed hunt. Only this hunt's options decide whether they are tolerated. */
  readonly #earlierSuspects = new Map<string, PointResult>()

  constructor(earlier: HuntResult | undefined, rules: FindingRules) {
    this.found = new Findings(earlier?.findings ?? [], rules, earlier?.digests !== undefined)
    this.failures = [...(earlier?.shard?.failures ?? [])]
    for (const point of earlier?.points.filter(isSettled) ?? []) {
      const finding = earlier?.findings[(point.finding ?? 0) - 1]
      this.#points.set(point.id, { ...point, findingId: finding?.currentId ?? finding?.id })
    }
    for (const { isTolerated: _, ...point } of earlier?.points ?? [])
      if (point.outcome === 'unconfirmed') this.#earlierSuspects.set(point.id, point)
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

  /** The plans that are not listed yet, in the order in which to test them: first those that the resumed hunt left unconfirmed. */
  untested(plans: readonly AnyPlan[]): AnyPlan[] {
    const distinct = new Map(plans.map((plan) => [titleOf(plan).id, plan]))
    const open = [...distinct].filter(([id]) => !this.#points.has(id))
    const rank = (id: string): number => (this.#earlierSuspects.has(id) ? 0 : 1)
    return open.sort(([a], [b]) => rank(a) - rank(b)).map(([, plan]) => plan)
  }

  /** Lists the untested plans as skipped, and returns them. One that was unconfirmed stays so until it has a new result. */
  open(plans: readonly AnyPlan[]): AnyPlan[] {
    const untested = this.untested(plans)
    for (const title of untested.map(titleOf))
      this.#points.set(title.id, this.#earlierSuspects.get(title.id) ?? { ...title, outcome: 'skipped' })
    return untested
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

  add(plan: AnyPlan, tested: Tested): void {
    const { outcome, symptoms = [], reasons = [], effects, isShort, evidence, notes = [] } = tested
    const point = { ...titleOf(plan), outcome }
    for (const note of notes) this.notes.add(note)
    if (outcome === 'failed') {
      this.failures.push({ plan, symptoms })
      this.#points.set(point.id, { ...point, findingId: this.found.add(plan, symptoms, evidence) })
      return
    }
    const lines = [...new Set([...reasons, ...symptoms.map(keyOf)])]
    this.#points.set(point.id, {
      ...point,
      ...(outcome === 'unconfirmed' && this.#suspicionOf(plan, tested)),
      ...(lines.length > 0 && { symptoms: lines }),
      ...(effects && { effects }),
      ...(isShort && { isShort }),
    })
  }

  /** The fields of an unconfirmed point. Without new evidence, it keeps what the point has shown before. */
  #suspicionOf(plan: AnyPlan, { symptoms = [], evidence: latest, doubt = 'cut-short' }: Tested): Partial<PointResult> {
    const { id } = titleOf(plan)
    const evidence = latest ?? this.#points.get(id)?.evidence
    const withLogs = [...this.#points.values()].filter((one) => one.id !== id && (one.evidence?.diagnostics || one.evidence?.output.length))
    const hasRoom = withLogs.length < unconfirmedLogsMax
    const isTolerated = symptoms.length > 0 && this.found.tolerates(plan, symptoms)
    return {
      plan,
      doubt,
      ...(evidence && { evidence: hasRoom ? evidence : { ...evidence, output: [], diagnostics: undefined } }),
      ...(isTolerated && { isTolerated }),
    }
  }
}
