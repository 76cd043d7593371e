/** What a shard of a chaos search records, and how the shards' tries are combined. faults/verdicts/search/merge.ts decides the outcome. */
import { type Obligation, type Outcome, outOfScope, unmeasured } from '../../base/obligations.js'
import { isRecord } from '../../base/records.js'
import type { SearchPlans } from '../../faults/candidates/candidate.js'
import { hasFault, namedFaults } from '../../faults/candidates/fault-groups.js'
import type { Plan } from '../../faults/plan/plan.js'
import { withoutPasswords } from '../../faults/verdicts/masking/without-passwords.js'
import { count } from '../../faults/verdicts/report/parts.js'
import { isListOf, isShardRecord, isTextList, type ShardFormat, ShardMerge } from '../../faults/verdicts/search/merge.js'
import { linesOfOtherShards } from '../../faults/verdicts/search/shard.js'
import { hashOf } from './resume.js'
import type { SearchSettings } from './settings.js'
import { inShard } from './tries/rounds.js'
import type { SearchResult } from './tries/run.js'
import { describeSimulated, failureOf, isSimulatedRuns, type SimulatedRuns } from './tries/simulation.js'
import { actedPartsOf, describeFailure, hasResult, isEffective, type Try } from './tries/verdict.js'
import type { ChaosSearchReport, ChaosSearchShard } from './types.js'

interface Searched {
  readonly base: Plan
  readonly settings: SearchSettings
  /** The objects in the manifests. */
  readonly objects: readonly unknown[]
  /** The plans of the first round. Undefined if the search ended before it had them. */
  readonly offered: SearchPlans | undefined
  readonly found: SearchResult
  readonly isFinished: boolean
}

const digestOfInputs = (...inputs: unknown[]): string => hashOf(withoutPasswords(inputs)).slice(0, 16)

/** Builds the `shard` field of a search's result. The search calls it once, when its tries have ended or it was interrupted. */
export function shardOf(id: string, { base, settings, objects, offered, found, isFinished }: Searched): ChaosSearchShard {
  const { faults = [], allowPartial = false, namespace, nodes, apiServers, runtime, powerLoss, ephemeral } = settings
  const allPlans = offered?.candidates ?? []
  const ownPlans = inShard(allPlans, id)
  const plansOfOthers = allPlans.length - ownPlans.length
  return {
    id,
    isFinished: isFinished && offered !== undefined,
    gaps: found.outcome === 'inconclusive' ? found.reasons : [],
    ofOthers: linesOfOtherShards(plansOfOthers, 'plan'),
    digests: {
      'the seed or the plan': digestOfInputs(base),
      manifests: digestOfInputs(objects),
      options: digestOfInputs(faults, allowPartial, namespace, nodes, apiServers, runtime, powerLoss, ephemeral),
    },
    plans: allPlans.map((one) => ({ title: one.title, required: one.required, isOwn: ownPlans.includes(one) })),
    namedFaults: namedFaults(faults),
    allowPartial,
  }
}

/** Returns what any release's `troupe chaos search --json` printed in today's form, or undefined if the value is something else. */
export function readSearchReport(value: unknown): ChaosSearchReport | undefined {
  // Up to 0.5.0, the report of a search without a try had no `outcome` and no `statements`.
  const { search, plan, verdict, events, steps, probes, recoveries, statements = [], outcome: ofRun = 'inconclusive' } = Object(value)
  const { outcome, tries, reasons, checked, notChecked, hidden = [], shard, simulation } = Object(search)
  const isTry = (one: unknown): boolean =>
    isRecord(one) && isListOf(Object(one['plan']).steps, isRecord) && [one['reasons'], one['idleSteps']].every(isTextList)
  const isReport =
    ['passed', 'failed', 'inconclusive'].includes(outcome) &&
    isListOf(tries, isTry) &&
    [reasons, checked, notChecked, verdict?.reasons].every(isTextList) &&
    [plan?.steps, events, steps, probes, recoveries, statements, hidden].every((list) => isListOf(list, isRecord)) &&
    (simulation === undefined || isSimulatedRuns(simulation)) &&
    (shard === undefined ||
      (isShardRecord(shard) && isRecord(shard['digests']) && isListOf(shard['plans'], isRecord) && isTextList(shard['namedFaults'])))
  return isReport ? { ...(value as ChaosSearchReport), outcome: ofRun, statements } : undefined
}

const format: ShardFormat<ChaosSearchReport> = {
  refusal: 'Cannot merge the searches: expected a list with at least one report of a chaos search',
  read: readSearchReport,
  commonPartOf: ({ search }) => ({ ...search, digests: search.shard?.digests }),
}

/** Merges the shards' reports. The run that the result shows is from the first failed shard, or else the first inconclusive shard. */
export function mergeSearches(given: readonly ChaosSearchReport[]): ChaosSearchReport {
  const merge = new ShardMerge(given, format)
  const reports = merge.results
  const firstWith = (outcome: Outcome): ChaosSearchReport | undefined => reports.find(({ search }) => search.outcome === outcome)
  const shown = firstWith('failed') ?? firstWith('inconclusive') ?? reports[0]
  const tries = mergeTries(reports, shown)
  const failed = tries.filter(({ outcome }) => outcome === 'failed').reverse()
  const shards = reports.flatMap(({ search }) => search.shard ?? [])
  const simulations = [shown, ...reports.filter((report) => report !== shown)].flatMap(({ search }) => search.simulation ?? [])
  const simulatedFailures = simulations.flatMap((runs) => failureOf(runs) ?? [])
  const { gaps: _, ...decision } = merge.decide({
    failures: [...new Set([...simulatedFailures.map(describeSimulated), ...failed.map(describeFailure)])],
    conclusiveTries: tries.filter(isEffective).length,
    noTries: 'no try passed',
    obligations: ofWhole(shards, tries),
  })
  const { seed, shard, shown: title } = shown.search
  const search = {
    ...decision,
    seed,
    tries,
    ...(simulations.length > 0 && { simulation: simulations.reduce(addRuns) }),
    ...(title && { shown: shard ? `Shard ${shard.id}. ${title}` : title }),
    searchMs: Math.max(...reports.map(({ search }) => search.searchMs)),
  }
  if (decision.outcome === 'failed') return { ...shown, search }
  const { outcome, reasons, checked, notChecked } = decision
  return { ...shown, verdict: { outcome, within: 'safe', reasons }, outcome, checked, notChecked, search }
}

const addRuns = (a: SimulatedRuns, b: SimulatedRuns): SimulatedRuns => ({
  firstSeed: String(Math.min(Number(a.firstSeed), Number(b.firstSeed))),
  required: a.required + b.required,
  passed: a.passed + b.passed,
  others: [...a.others, ...b.others],
})

/** Numbers the tries again. As in one search, the failed tries come last, and the very last is that of the run which is shown. */
function mergeTries(reports: readonly ChaosSearchReport[], shown: ChaosSearchReport): Try[] {
  const isFailed = ({ outcome }: Try): boolean => outcome === 'failed'
  const notFailed = reports.flatMap(({ search }) => search.tries).filter((one) => !isFailed(one))
  const shownLast = [...reports.filter((report) => report !== shown), shown]
  const failed = shownLast.flatMap(({ search }) => search.tries).filter(isFailed)
  return [...notFailed, ...failed].map((one, i) => ({ ...one, number: i + 1 }))
}

/**
 * Returns the obligations (conditions for a pass) that can be checked only with all shards' results. Each shard generates plans from its
 * own cluster, so a plan can be missing from the list of the shard to which it is assigned.
 */
function ofWhole(shards: readonly ChaosSearchShard[], tries: readonly Try[]): Obligation[] {
  const { allowPartial = false, namedFaults: named = [] } = shards[0] ?? {}
  const plans = shards.flatMap((shard) => shard.plans)
  const isAccountedFor = (title: string, required: boolean): boolean =>
    tries.some((one) => one.title === title && hasResult(one)) ||
    plans.some((one) => one.title === title && one.isOwn && (one.required || !required))
  const missing = plans.filter(({ title, required }) => !isAccountedFor(title, required))
  const optional = new Set(missing.filter(({ required }) => !required).map(({ title }) => title))
  const acted = actedPartsOf(tries)
  return [
    ...missing
      .filter(({ required }) => required)
      .map(({ title }) => ({
        ...unmeasured(`no result for a strong fault, which its own shard did not require: ${title}`),
        optional: allowPartial,
      })),
    ...(optional.size > 0 ? [outOfScope(`${count(optional.size, 'plan')} that only other shards than their own generated`)] : []),
    ...named.map((name) => ({
      measured: acted.filter((one) => hasFault(one, name)).length,
      unmet: `${name} acted in no shard`,
      optional: allowPartial,
    })),
  ]
}
