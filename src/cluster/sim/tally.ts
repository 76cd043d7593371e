/** The obligations of one run, and of a search of many. */
import { type Assessment, decide, type HiddenCount, type Obligation, type Outcome, outOfScope, unmeasured } from '../../base/obligations.js'
import { hiddenLine } from '../../faults/verdicts/hidden.js'
import type { Crash } from './crash-watch.js'

interface Run {
  readonly outcome: Outcome
  readonly message: string
  readonly crashes?: readonly Crash[] | undefined
  readonly unchecked?: readonly string[] | undefined
}

/** How a stepped run ended. */
export interface RunEnd {
  readonly outcome: Outcome
  /** Why it did not pass. */
  readonly message: string
}

export interface RunAssessment extends Assessment {
  /** The part of `notChecked` that prevents a pass. */
  readonly unchecked?: readonly string[]
  /** @internal The part of `unchecked` that no other run of a search makes up for, such as a real timer or a blocked controller. */
  readonly escapes?: readonly string[]
  /** @internal Obligations that any run of a search can meet. The search adds up the measurements of those with the same `unmet`. */
  readonly goals?: readonly Obligation[]
}

/** `failure` is why the run failed, if it did. */
export function assessRun(failure: string | undefined, obligations: readonly Obligation[]): RunAssessment {
  const { reasons: _, ...assessment } = decide(failure === undefined ? [] : [failure], obligations)
  const unchecked = decide([], obligations).reasons
  const lasting = obligations.filter(({ kind, inEveryRun }) => inEveryRun || kind === 'escape')
  const escapes = [...new Set(lasting.map(({ unmet }) => unmet))]
  return {
    ...assessment,
    ...(unchecked.length > 0 && { unchecked }),
    ...(escapes.length > 0 && { escapes }),
  }
}

export const hasFailed = ({ outcome }: Pick<Run, 'outcome'>): boolean => outcome === 'failed'

/** Reports whether a run did not fail but had an undeclared crash. */
export const hasCrashed = ({ outcome, crashes = [] }: Run): boolean => outcome !== 'failed' && crashes.some(({ expected }) => !expected)

const isInconclusive = ({ outcome }: Run): boolean => outcome === 'inconclusive'

export const isNotable = (run: Run): boolean => hasFailed(run) || hasCrashed(run) || isInconclusive(run)

export function groupRuns<T extends Run>(runs: readonly T[]): { failed: T[]; crashed?: T[]; inconclusive?: T[] } {
  const crashed = runs.filter(hasCrashed)
  const inconclusive = runs.filter(isInconclusive)
  return { failed: runs.filter(hasFailed), ...(crashed.length > 0 && { crashed }), ...(inconclusive.length > 0 && { inconclusive }) }
}

/** The most reasons of inconclusive runs that a search keeps. */
const reasonsMax = 10

/** Counts the runs of a search. Runs are samples, and a fault need not act in each, so a search needs only one conclusive run. */
export class Tally {
  readonly groups = new Map<string, Record<Assessment['outcome'] | 'runs', number>>()
  readonly #failures: string[] = []
  readonly #reasons = new Set<string>()
  readonly #escapes = new Set<string>()
  readonly #goals = new Map<string, Obligation>()
  #neverChecked: readonly string[] | undefined

  /** `group` is a plural noun, such as 'seeds'. */
  add(group: string, run: Run & RunAssessment): void {
    for (const goal of run.goals ?? [])
      this.#goals.set(goal.unmet, { ...goal, measured: goal.measured + (this.#goals.get(goal.unmet)?.measured ?? 0) })
    const isOwn = (line: string): boolean => !this.#goals.has(line)
    const notChecked = run.notChecked.filter(isOwn)
    const unchecked = run.unchecked?.filter(isOwn) ?? []
    const outcome = run.goals && !hasFailed(run) && unchecked.length === 0 ? 'passed' : run.outcome
    const counts = this.groups.get(group) ?? { runs: 0, passed: 0, failed: 0, inconclusive: 0 }
    this.groups.set(group, counts)
    counts.runs++
    counts[outcome]++
    if (outcome === 'failed') {
      this.#failures.push(run.message)
      return
    }
    for (const reason of run.escapes ?? []) this.#escapes.add(reason)
    for (const reason of unchecked) if (this.#reasons.size < reasonsMax || this.#escapes.has(reason)) this.#reasons.add(reason)
    this.#neverChecked = this.#neverChecked?.filter((line) => notChecked.includes(line)) ?? notChecked
  }

  /** `bounds` are the obligations of the search itself. */
  assess(bounds: readonly Obligation[] = []): Assessment {
    const optional = [...this.groups.values()].some(({ passed, failed }) => passed + failed > 0)
    const always = this.#neverChecked ?? []
    const { reasons: _, ...assessment } = decide(this.#failures, [
      ...[...this.groups].flatMap(([group, { runs, passed, failed, inconclusive }]) => {
        const unmet = `${inconclusive} of ${runs} ${group} were inconclusive`
        const met = `${passed} of ${runs} ${group} passed`
        return [{ measured: passed + failed, met, unmet, optional }, ...(inconclusive > 0 ? [outOfScope(unmet)] : [])]
      }),
      ...bounds,
      ...this.#goals.values(),
      ...[...this.#reasons].map((reason) => ({
        measured: 0,
        unmet: always.includes(reason) ? reason : `in some runs: ${reason}`,
        optional: !this.#escapes.has(reason),
      })),
      ...always.map(outOfScope),
    ])
    return assessment
  }
}

/** What a directed search sets out to cover. */
export interface DirectedScope {
  readonly points: readonly { readonly actor: string; readonly pattern: string }[]
  readonly hidden: readonly HiddenCount[]
  /** The actors that each named target, or else each of the scenario's own actors, stands for. */
  readonly targets: readonly { readonly name: string; readonly actors: readonly string[]; readonly isNamed: boolean }[]
}

/** Counts the runs of a directed search, which come in the order of its points. */
export class DirectedTally extends Tally {
  readonly #scope: DirectedScope
  /** The actors that have a conclusive point. */
  readonly #tested = new Set<string | undefined>()
  #runs = 0

  constructor(scope: DirectedScope) {
    super()
    this.#scope = scope
  }

  override add(group: string, run: Run & RunAssessment): void {
    const point = this.#scope.points[this.#runs++]
    if (run.outcome !== 'inconclusive') this.#tested.add(point?.actor)
    super.add(`${point?.pattern} ${group}`, run)
  }

  override assess(bounds: readonly Obligation[] = []): Assessment {
    const { points, targets, hidden } = this.#scope
    const advice = `Run all with --points ${points.length}, or choose fewer actors with --target`
    const left =
      this.#runs < points.length ? [unmeasured(`${points.length - this.#runs} of ${points.length} points did not run. ${advice}`)] : []
    const untested = targets
      .filter(({ actors }) => !actors.some((actor) => this.#tested.has(actor)))
      .map(({ name, actors, isNamed }) => {
        if (isNamed) return unmeasured(`no fault was tested on the target "${name}". Raise --points, or leave it out of --target`)
        const hasPoints = points.some(({ actor }) => actors.includes(actor))
        return (hasPoints ? unmeasured : outOfScope)(`no fault was tested on "${name}"`)
      })
    const assessment = super.assess([...left, ...untested, ...bounds, ...hiddenLine(hidden)])
    const compared = assessment.checked.length > 0 ? ['that a run with one fault keeps the invariants, and ends like the run without'] : []
    return { ...assessment, checked: [...compared, ...assessment.checked], hidden }
  }
}
