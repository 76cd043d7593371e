/**
 * Decides a search's verdict from its obligations, which are the conditions for a pass (base/obligations.ts). A try is one run of a
 * generated plan. A strong fault is one that the search must try in order to pass, and its plan is marked `required`.
 */

import { type Decision, decide, type HiddenCount, type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import type { SearchPlans } from '../../../faults/candidates/candidate.js'
import { hasFault, namedFaults } from '../../../faults/candidates/fault-groups.js'
import { faultCatalog } from '../../../faults/catalog.js'
import { type ContentionResult, resumptionOf, summaryOf, winnersOf } from '../../../faults/contention/result.js'
import { noProgramRan } from '../../../faults/coverage.js'
import { describeFault } from '../../../faults/plan/describe-fault.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { formatDuration } from '../../../faults/verdicts/duration.js'
import { hiddenLine } from '../../../faults/verdicts/hidden.js'
import { count } from '../../../faults/verdicts/report/parts.js'
import { linesOfOtherShards } from '../../../faults/verdicts/search/shard.js'
import { describeSimulated, failureOf, obligationsOfSimulation, type SimulatedRuns } from './simulation.js'

/** The subject of the statements of a run that come from last-checks.ts. */
export const lastChecksSubject = 'last checks'

export interface Try {
  /** The try's number, counted from 1 in the order in which the tries began. */
  readonly number: number
  /** A short description of the try's faults. */
  readonly title: string
  /** The try's outcome. 'unconfirmed' is a failure that did not repeat, and 'no-effect' means that the faults had no effect. */
  readonly outcome: 'passed' | 'failed' | 'unconfirmed' | 'no-effect' | 'inconclusive'
  /** Why it did not pass. */
  readonly reasons: readonly string[]
  /** The generated plan. */
  readonly plan: Plan
  /** The names of its steps that had no effect. */
  readonly idleSteps: readonly string[]
  /** How long its run took. */
  readonly lengthMs: number
  /** The length of its observation period, if it had one. */
  readonly observedMs?: number
  /** For a failure: whether another run had the same symptom. */
  readonly repeated?: boolean
  /** For a failure: the symptom by which it is compared with other runs. */
  readonly symptom?: string
  /** For an inconclusive try: what had not recovered long after its faults were healed. */
  readonly unrecovered?: string
  /** What the check at rest and the reset have shown, in a try that tests Troupe alone. */
  readonly lastChecks?: readonly string[]
}

export interface SearchFacts {
  readonly base: Plan
  /** The plans of the first round. */
  readonly plans: SearchPlans
  readonly tries: readonly Try[]
  readonly contention: readonly ContentionResult[]
  readonly simulation: SimulatedRuns | undefined
  /** Why the search stopped early, if it did. */
  readonly stopped: string | undefined
  readonly hidden: readonly HiddenCount[]
  readonly faults?: readonly string[]
  readonly allowPartial: boolean
  /** The number of the first round's plans that belong to other shards. */
  readonly inOtherShards: number
}

export function assessSearch(facts: SearchFacts): Decision {
  const { base, plans, tries, contention, simulation, stopped, allowPartial, inOtherShards } = facts
  const open = plans.candidates.filter(({ title }) => !tries.some((one) => one.title === title && hasResult(one)))
  const typesOf = (all: readonly { readonly plan: Plan }[]): string[] =>
    all.flatMap(({ plan }) => plan.steps.map(({ fault }) => fault.type))
  const untried = [...new Set(typesOf(open))].filter((type) => !typesOf(tries).includes(type))
  const isBlind = !base.clients && !base.probes.some(({ phases }) => phases.includes('during'))
  const ofContention =
    contention.length > 0 ? [summaryOf(contention), ...winnersOf(contention, base.optionalContests), resumptionOf(contention)] : []
  const ofStrongFaults = open
    .filter(({ required }) => required)
    .map(({ title }) => unmeasured(`no result for a strong fault: ${title}. Raise --budget, or use --allow-partial`))
  const waivable = (one: Obligation): Obligation => ({ ...one, optional: one.optional || allowPartial })
  const simulatedFailure = failureOf(simulation)
  const failures = [
    ...(simulatedFailure ? [describeSimulated(simulatedFailure)] : []),
    ...tries.filter(({ outcome }) => outcome === 'failed').map(describeFailure),
  ]
  return decide(failures, [
    ...(stopped ? [unmeasured(stopped)] : []),
    ...(simulation ? obligationsOfSimulation(simulation, allowPartial) : []),
    // A try that had not recovered may have found a hang, so it prevents a pass unless a later try of the same plan has a result.
    ...tries
      .filter(
        (one) => one.unrecovered && !tries.some((other) => other.title === one.title && other.number > one.number && hasResult(other)),
      )
      .map(({ title, unrecovered }) => unmeasured(`a try had not recovered ${unrecovered} (${title}). Raise --budget to let it finish`)),
    ...ofFaults(facts),
    { measured: tries.filter(isEffective).length, unmet: 'no try passed' },
    // A watch or a final read that never completes may be a bug, so it prevents a pass whatever the other tries show.
    ...contention.flatMap(({ doubts }) => doubts.map((doubt) => unmeasured(doubt))),
    // The totals come before the tries, because the summary shows only the start of each list.
    ...ofContention.map(waivable),
    ...(contention.length > 0 ? ofLastChecks(tries) : []),
    ...(plans.isSimulated ? [noProgramRan] : []),
    // A plan that had no result at first is not listed as unchecked once a later try has one.
    ...tries.filter((one) => hasResult(one) || !tries.some((other) => other.title === one.title && hasResult(other))).flatMap(obligationOf),
    ...(isBlind ? [outOfScope(`your application under the faults: add a client, or a probe with the phase "during"`)] : []),
    ...(open.length > 0
      ? [outOfScope(`${open.length} of ${count(plans.candidates.length, 'plan')}, which the search did not get to finish`)]
      : []),
    ...linesOfOtherShards(inOtherShards, 'plan').map(outOfScope),
    ...(untried.length > 0 ? [outOfScope(`faults that were never tried: ${untried.join(', ')}`)] : []),
    ...hiddenLine(facts.hidden),
    ...plans.skipped.map((line) => outOfScope(`left out: ${line}`)),
    ...ofStrongFaults.map(waivable),
  ])
}

/** A try that should have made these checks, and could not, is inconclusive itself. */
function ofLastChecks(tries: readonly Try[]): Obligation[] {
  const lines = tries.flatMap(({ outcome, lastChecks = [] }) => (outcome === 'passed' ? lastChecks : []))
  if (lines.length === 0)
    return [outOfScope('the cluster at rest, and reset(): they are checked on a temporary cluster without an application')]
  return lines.map((line) => ({ measured: 1, met: line, unmet: line }))
}

export const isEffective = ({ outcome }: Try): boolean => outcome === 'passed' || outcome === 'failed'

/** The steps that had an effect in each try that passed, and all steps of each failure, which may have ended its run before their first hit. */
export const actedPartsOf = (tries: readonly Try[]): Pick<Plan, 'steps'>[] =>
  tries.flatMap((tried) => {
    if (isFailure(tried)) return tried.plan
    return tried.outcome === 'passed' ? { steps: tried.plan.steps.filter(({ name }) => !tried.idleSteps.includes(name)) } : []
  })

/**
 * Whether the try settles its plan, so that the plan need not run again. A network fault without effect is a result, because pods that
 * exchange no traffic cannot be partitioned. A kill or file damage that missed its target is not a result.
 */
export function hasResult({ outcome, plan, idleSteps }: Try): boolean {
  if (outcome === 'no-effect') return plan.steps.every(({ fault }) => faultCatalog[fault.type].needs === 'pod-network')
  const hasMissed = plan.steps.some(({ name, fault }) => {
    const { kills, group } = faultCatalog[fault.type]
    return idleSteps.includes(name) && (kills !== 'nothing' || group === 'file-damage')
  })
  return outcome === 'passed' ? !hasMissed : outcome !== 'inconclusive'
}

/** Returns the obligations that each strong fault can run, and that each fault named in --faults has also had an effect. */
function ofFaults({ plans: { candidates, missing }, tries, faults, allowPartial, inOtherShards }: SearchFacts): Obligation[] {
  const named = namedFaults(faults)
  const ofMissing = missing.map(({ fault, reason }) =>
    named.includes(fault)
      ? unmeasured(`${fault} cannot run: ${reason}. Or leave it out of --faults`)
      : { ...unmeasured(`${fault} cannot run: ${reason}. To search without it, add --faults no-${fault}`), optional: allowPartial },
  )
  const acted = actedPartsOf(tries)
  // A fault whose required plan has no result yet is skipped here, because assessSearch() already reports that plan.
  const isWaiting = (name: string): boolean =>
    candidates.some(
      ({ title, plan, required }) => required && hasFault(plan, name) && !tries.some((one) => one.title === title && hasResult(one)),
    )
  const idle = named.filter(
    (name) =>
      candidates.length > 0 &&
      // In a sharded search, the fault is required here only if one of this shard's required plans contains it.
      (!inOtherShards || candidates.some(({ plan, required }) => required && hasFault(plan, name))) &&
      !missing.some(({ fault }) => fault === name) &&
      !isWaiting(name) &&
      !acted.some((one) => hasFault(one, name)),
  )
  return [...ofMissing, ...idle.map((name) => unmeasured(`${name} had nothing to act on. Give it a target, or leave it out of --faults`))]
}

export const isFailure = ({ outcome }: Try): boolean => outcome === 'failed' || outcome === 'unconfirmed'

/** Empty for a failure that needs no second run, such as a lost write. */
export function confirmationOf({ outcome, repeated }: Try): string {
  if (repeated !== undefined) return repeated ? ' (confirmed by another run)' : ' (not repeated by another run)'
  return outcome === 'failed' ? '' : ' (seen once)'
}

export const describeFailure = (tried: Try): string => `${tried.title}${confirmationOf(tried)}: ${tried.reasons[0]}`

function obligationOf(tried: Try): Obligation[] {
  const { number, title, outcome, reasons, observedMs, idleSteps, plan } = tried
  const observed = observedMs ? `, observed for ${formatDuration(observedMs)} afterwards` : ''
  switch (outcome) {
    case 'passed':
      return [
        { measured: 1, met: title + observed, unmet: title },
        ...plan.steps
          .filter(({ name }) => idleSteps.includes(name))
          .map(({ fault }) => outOfScope(`a fault of try ${number} that never got to act: ${describeFault(fault)}`)),
      ]
    case 'failed':
      return []
    case 'unconfirmed':
      return [unmeasured(`a failure: ${describeFailure(tried)}`)]
    case 'no-effect':
      return [outOfScope(`${title}: it had no effect`)]
    case 'inconclusive':
      return [outOfScope(`${title}: ${reasons[0]}`)]
  }
}
