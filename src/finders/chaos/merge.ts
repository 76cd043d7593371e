/** Merges the reports of a search's shards into one report of the same form. */
import { CodedError } from '../../base/errors.js'
import { decide, type Obligation, outOfScope, unmeasured } from '../../base/obligations.js'
import { isRecord } from '../../base/records.js'
import { hasFault } from '../../faults/candidates/fault-groups.js'
import { highestCounts } from '../../faults/verdicts/hidden.js'
import { count } from '../../faults/verdicts/report/parts.js'
import { byShard, isListOf, isShardRecord, isTextList, obligationsOfShards, problemsOfShards } from '../../faults/verdicts/search/merge.js'
import { describeFailure, hasResult, type Try } from './tries/verdict.js'
import type { ChaosSearchReport, ChaosSearchShard } from './types.js'

export function isSearchReport(value: unknown): value is ChaosSearchReport {
  const { search, plan, verdict, events, steps, probes, recoveries } = Object(value)
  const { outcome, tries, reasons, checked, notChecked, hidden = [], shard } = Object(search)
  const isTry = (one: unknown): boolean =>
    isRecord(one) && isListOf(Object(one['plan']).steps, isRecord) && [one['reasons'], one['idleSteps']].every(isTextList)
  return (
    ['passed', 'failed', 'inconclusive'].includes(outcome) &&
    isListOf(tries, isTry) &&
    [reasons, checked, notChecked, verdict?.reasons].every(isTextList) &&
    [plan?.steps, events, steps, probes, recoveries, hidden].every((list) => isListOf(list, isRecord)) &&
    (shard === undefined ||
      (isShardRecord(shard) && isRecord(shard['digests']) && isListOf(shard['plans'], isRecord) && isTextList(shard['namedFaults'])))
  )
}

/** Merges the shards' reports. The run that the result shows is from the first failed shard, or else the first inconclusive shard. */
export function mergeSearches(given: readonly ChaosSearchReport[]): ChaosSearchReport {
  const reports = Array.isArray(given) && given.every(isSearchReport) ? given.toSorted((a, b) => byShard(a.search, b.search)) : []
  const having = (outcome: string): ChaosSearchReport | undefined => reports.find(({ search }) => search.outcome === outcome)
  const shown = having('failed') ?? having('inconclusive') ?? reports[0]
  if (!shown) throw new CodedError('InvalidOption', 'Cannot merge the searches: expected a list with at least one report of a chaos search')
  const searches = reports.map(({ search }) => ({ ...search, digests: search.shard?.digests }))
  const problems = problemsOfShards(searches)
  const all = reports.flatMap((report) => report.search.tries.map((one) => ({ one, report })))
  const rank = ({ one, report }: (typeof all)[number]): number => (one.outcome !== 'failed' ? 0 : report === shown ? 2 : 1)
  const tries = all.toSorted((a, b) => rank(a) - rank(b)).map(({ one }, i): Try => ({ ...one, number: i + 1 }))
  const shards = searches.flatMap(({ shard }) => shard ?? [])
  const obligations = [
    ...problems.map((problem) => unmeasured(problem)),
    ...(problems.length === 0 ? ofWhole(shards, tries) : []),
    ...obligationsOfShards(searches),
  ]
  const failed = tries.filter(({ outcome }) => outcome === 'failed').reverse()
  const failures = [...new Set(failed.map(describeFailure))]
  const decision = decide(failures.length === 0 && having('failed') ? ['a shard failed'] : failures, obligations)
  const { seed, shard, shown: title } = shown.search
  const search = {
    ...decision,
    seed,
    tries,
    hidden: highestCounts(searches.flatMap(({ hidden = [] }) => hidden)),
    ...(title && { shown: shard ? `Shard ${shard.id}. ${title}` : title }),
    searchMs: Math.max(...searches.map(({ searchMs }) => searchMs)),
  }
  if (decision.outcome === 'failed') return { ...shown, search }
  const { outcome, reasons, checked, notChecked } = decision
  return { ...shown, verdict: { outcome, within: 'safe', reasons }, outcome, checked, notChecked, search }
}

/**
 * Returns the obligations (conditions for a pass) that can be checked only with all shards' results. Each shard generates plans from its
 * own cluster, so a plan can be missing from the list of the shard to which it is assigned.
 */
function ofWhole(shards: readonly ChaosSearchShard[], tries: readonly Try[]): Obligation[] {
  const { allowPartial = false, namedFaults = [] } = shards[0] ?? {}
  const plans = shards.flatMap((shard) => shard.plans)
  const isAccountedFor = (title: string, required: boolean): boolean =>
    tries.some((one) => one.title === title && hasResult(one)) ||
    plans.some((one) => one.title === title && one.isOwn && (one.required || !required))
  const missing = plans.filter(({ title, required }) => !isAccountedFor(title, required))
  const optional = new Set(missing.filter(({ required }) => !required).map(({ title }) => title))
  const acted = tries
    .filter(({ outcome }) => outcome === 'passed' || outcome === 'failed')
    .map(({ plan, idleSteps }) => ({ steps: plan.steps.filter(({ name }) => !idleSteps.includes(name)) }))
  return [
    { measured: acted.length, met: `the results of all shards (${shards.length})`, unmet: 'no try passed' },
    ...missing
      .filter(({ required }) => required)
      .map(({ title }) => ({
        ...unmeasured(`no result for a strong fault, which its own shard did not require: ${title}`),
        optional: allowPartial,
      })),
    ...(optional.size > 0 ? [outOfScope(`${count(optional.size, 'plan')} that only other shards than their own generated`)] : []),
    ...namedFaults.map((name) => ({
      measured: acted.filter((one) => hasFault(one, name)).length,
      unmet: `${name} acted in no shard`,
      optional: allowPartial,
    })),
  ]
}
