/** The results of the competing clients (see contention.ts), and the obligations that those results must meet for a run to pass. */

import { matchesGlob } from '../../base/glob.js'
import { grouped } from '../../base/lists.js'
import { type Obligation, type Problem, unmeasured } from '../../base/obligations.js'
import { describeViolation, type Violation } from '../verdicts/invariants/violation.js'
import { count } from '../verdicts/report/parts.js'

export interface ContestResult {
  /** What the clients competed for, such as 'counters' or 'node ports'. */
  readonly name: string
  /** The number of rounds in which a client got what the clients competed for. */
  readonly rounds: number
  /** The number of requests in the checked histories. */
  readonly operations: number
  /** The number of those requests whose outcome the client did not learn. */
  readonly unknown: number
  /** The last error, if no client succeeded in any round. */
  readonly lastError?: string
}

export interface ContentionResult {
  /** One entry for each contest. */
  readonly contests: readonly ContestResult[]
  /** The number of events that watches delivered after they had resumed. */
  readonly resumedEvents: number
  /** The first ten violations: request histories or watch events that the Kubernetes API does not allow. */
  readonly violations: readonly Violation[]
  /** The contests, writes and watches that worked before the faults, but not after the recovery. */
  readonly stalls: readonly Problem[]
  /** Descriptions of the checks that could not be completed. */
  readonly doubts: readonly string[]
}

/** The first violation of each invariant, with the first line of its message. */
export function failuresOf({ violations }: ContentionResult): Problem[] {
  return violations
    .filter((one) => one === violations.find(({ invariant }) => invariant === one.invariant))
    .map(({ invariant, objects, message }) => ({
      kind: 'invariant',
      subject: invariant,
      symptom: `invariant violated: ${invariant}`,
      message: `invariant violated: ${invariant}: ${objects.join(', ')}: ${message.split('\n')[0]}`,
    }))
}

/** The full description of the first violation, as lines for a report. */
export function violationLines(result: ContentionResult | undefined): string[] {
  return (result?.violations ?? []).slice(0, 1).flatMap((first) => describeViolation(first).split('\n'))
}

/** The obligations of one run. A resumed watch is optional here, because a single run may be too short for a watch to resume. */
export function obligationsOfContention(result: ContentionResult, optional?: readonly string[]): Obligation[] {
  const doubts = result.doubts.map((doubt) => unmeasured(doubt))
  return [...doubts, summaryOf([result]), ...winnersOf([result], optional), { ...resumptionOf([result]), optional: true }]
}

export function summaryOf(results: readonly ContentionResult[]): Obligation {
  const won = results.flatMap(({ contests }) => contests).filter(({ rounds }) => rounds > 0)
  const measured = won.reduce((sum, { operations }) => sum + operations, 0)
  const names = new Set(won.map(({ name }) => name))
  return {
    measured,
    met: `${count(measured, 'request')} of competing clients in ${count(names.size, 'contest')}, against a model of the Kubernetes API`,
    unmet: 'no write of the competing clients succeeded',
  }
}

/** Each contest must have had a winner in one of the runs, unless a glob in `optional` matches it. */
export function winnersOf(results: readonly ContentionResult[], optional: readonly string[] = []): Obligation[] {
  return [
    ...grouped(
      results.flatMap(({ contests }) => contests),
      ({ name }) => name,
    ),
  ].map(([name, runs]) => {
    const lastError = runs.at(-1)?.lastError
    const isOptional = optional.some((glob) => matchesGlob(glob, name))
    const advice = isOptional ? '' : `. Allow its requests, or add "${name}" to the plan's optionalContests`
    return {
      measured: runs.filter(({ rounds }) => rounds > 0).length,
      unmet: `contention for ${name}: no client succeeded${lastError ? ` (${lastError})` : ''}${advice}`,
      optional: isOptional,
    }
  })
}

export function resumptionOf(results: readonly ContentionResult[]): Obligation {
  const events = results.reduce((sum, { resumedEvents }) => sum + resumedEvents, 0)
  return { measured: events, met: `${count(events, 'event')} of watches that resumed`, unmet: 'watches that resume: none got an event' }
}
