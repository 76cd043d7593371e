/** Merges the results of a hunt's shards into one result, which reports and `resume` take like any other. */
import { CodedError } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import { decide, type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import { isRecord } from '../../../base/records.js'
import { highestCounts } from '../../../faults/verdicts/hidden.js'
import { count, without } from '../../../faults/verdicts/report/parts.js'
import {
  byShard,
  isListOf,
  isShardRecord,
  isTextList,
  mergedLines,
  obligationsOfShards,
  problemsOfShards,
} from '../../../faults/verdicts/search/merge.js'
import { findingTitle } from '../report-text.js'
import { migrateResult } from '../stored-result.js'
import type { Symptom } from '../symptoms.js'
import { type AcceptedResult, type Finding, type HuntResult, harms, type PointResult } from '../types.js'
import { foundEntry } from './accepted.js'
import { canGive } from './finding-id.js'
import { Findings, failsHunt, idOfSaved } from './findings.js'
import type { AnyPlan } from './plans.js'
import { isResult } from './resume.js'

/** If several shards have a result for the same point, the outcome that comes first in this list wins. */
const outcomes: readonly PointResult['outcome'][] = ['failed', 'unconfirmed', 'passed', 'not-reached', 'skipped']

export function isHuntResult(value: unknown): value is HuntResult {
  if (!isResult(value) || !isTextList(value.checked ?? [])) return false
  const { outcome, shard, command, notes, varying, notChecked, hidden = [], accepted = [] } = migrateResult(value)
  const lists = shard ? [shard.otherPoints, shard.idlePoints, shard.needs, shard.accepted, shard.failures] : []
  return (
    ['passed', 'failed', 'inconclusive'].includes(outcome) &&
    (shard === undefined || (isShardRecord(shard) && isRecord(shard.rules) && isRecord(value.digests))) &&
    [command, notes, varying, notChecked].every(isTextList) &&
    [hidden, accepted, ...lists].every((list) => isListOf(list, isRecord)) &&
    (shard?.failures ?? []).every(({ plan, symptoms }) => isRecord(plan) && isListOf(symptoms, isRecord))
  )
}

/**
 * Merges the results of the shards of one hunt, as `troupe merge` does. A finding in any shard fails the merged hunt. The hunt passes only
 * if every shard is present exactly once, has finished and has passed, and all shards tested the same inputs. Throws 'InvalidOption' if the
 * list is empty or contains something that is not the result of a hunt.
 */
export function mergeHunts(shards: readonly HuntResult[]): HuntResult {
  const [first, ...others] = Array.isArray(shards) && shards.every(isHuntResult) ? shards.map(migrateResult).toSorted(byShard) : []
  if (!first) throw new CodedError('InvalidOption', 'Cannot merge the hunts: expected a list with at least one result of a hunt')
  const regrouped = groupedAsInOneHunt([first, ...others])
  const results = [first, ...others].map((one) => ({ ...one, findings: one.findings.map((found) => withOwnAcceptance(found, regrouped)) }))
  const parts = results.map((one) => ({ ...one, digests: digestsOf(one) }))
  const problems = problemsOfShards(parts)
  const { findings, numberOf } = mergeFindings(results, regrouped)
  const tested = mergePoints(results, numberOf)
  const missing = missingPoints(results, tested)
  const points = [...tested, ...missing]
  const obligations = [
    ...problems.map((problem) => unmeasured(problem)),
    ...(problems.length === 0 ? ofWhole(first, results.length, points, missing) : []),
    ...obligationsOfShards(parts),
  ]
  const failures = [
    ...findings.filter(failsHunt).map(findingTitle),
    ...results.filter(({ outcome }) => outcome === 'failed').map(() => 'a shard failed'),
  ]
  const { reasons: _, ...assessment } = decide(failures, obligations)
  const accepted = mergeAccepted(results, problems.length === 0, missing, findings)
  // Only results of one and the same hunt can be resumed together.
  const isOneHunt = parts.every(({ shard, digests }) => shard && JSON.stringify(digests) === JSON.stringify(parts[0]?.digests))
  return {
    ...assessment,
    command: first.command,
    ...(first.deployed && { deployed: first.deployed }),
    findings,
    ...(accepted.length > 0 && { accepted }),
    points,
    varying: [...new Set(results.flatMap(({ varying }) => varying))].sort(),
    hidden: highestCounts(results.flatMap(({ hidden = [] }) => hidden)),
    notes: [...mergedLines(results, ({ notes, shard }) => without(notes, shard?.gaps ?? [])), ...decide([], obligations).reasons],
    ...(isOneHunt && first.shard && first.digests && { fingerprint: first.shard.fingerprint, digests: first.digests }),
    ...(first.sampleChanges && { sampleChanges: first.sampleChanges }),
    durationMs: Math.max(...results.map(({ durationMs }) => durationMs)),
    pointsPerMinute: Math.round(10 * results.reduce((sum, { pointsPerMinute }) => sum + pointsPerMinute, 0)) / 10,
    jobs: results.reduce((sum, { jobs = 1 }) => sum + jobs, 0),
  }
}

/** The inputs that must be equal in all shards. `sampleChanges` may be absent if a shard ended before it had derived its points. */
const digestsOf = ({ digests, shard, sampleChanges }: HuntResult): object => ({
  ...digests,
  'the changes to the sample': JSON.stringify(sampleChanges),
  '--accepted, --fail-on or --allow-partial': shard?.rules.id,
})

/** The conditions for a pass that need the results of all shards. */
function ofWhole({ shard }: HuntResult, shards: number, points: readonly PointResult[], missing: readonly PointResult[]): Obligation[] {
  const gap = `${count(missing.length, 'point')} that a shard derived, but not the shard which had to test it`
  const advice = `There is no result at ${gap}. Run the hunt without --shard, with --resume and the merged folder as --out.`
  return [
    {
      measured: points.filter(({ outcome }) => outcome === 'passed' || outcome === 'failed').length,
      met: `the results of all shards (${shards})`,
      unmet: 'No shard has tested a point.',
    },
    ...(missing.length === 0 ? [] : [shard?.rules.allowPartial ? outOfScope(`${gap}, as --allow-partial permits`) : unmeasured(advice)]),
    ...(shard?.needs ?? []).map(({ fault }) => ({
      measured: points.filter((point) => point.fault === fault).length,
      unmet: `No shard had a point of ${fault} with something to act on.`,
    })),
  ]
}

/** Findings that fail the hunt come first, then the most harmful, and then those that were shrunk. */
const byWeight = (a: Finding, b: Finding): number =>
  Number(failsHunt(b)) - Number(failsHunt(a)) || byHarm(a, b) || Number(b.isShrunk ?? false) - Number(a.isShrunk ?? false)
const byHarm = (a: Finding, b: Finding): number => harms.indexOf(a.harm ?? harms[0]) - harms.indexOf(b.harm ?? harms[0])

/**
 * Merges equal findings, and drops each finding that is a part of a larger one. `numberOf` takes a shard's finding, and returns the number,
 * from 1, of the merged finding that covers it.
 */
function mergeFindings(
  results: readonly HuntResult[],
  regrouped: readonly Finding[],
): { findings: Finding[]; numberOf(finding: Finding): number } {
  const distinct = [
    ...grouped(
      results.flatMap(({ findings }) => findings),
      idOfSaved,
    ),
  ].map(([id, same]) => {
    const aliases = union(same, 'aliases')
    const partIds = union([...same, ...regrouped.filter((one) => one.id === id)], 'partIds')
    const best = same.reduce((one, other) => (byWeight(other, one) < 0 ? other : one))
    return { ...best, id, ...(aliases.length > 0 && { aliases }), ...(partIds.length > 0 && { partIds }) }
  })
  const findings: (Finding & { readonly id: string })[] = []
  // As in an unsharded hunt, an accepted part stays a separate finding. A part that fails the hunt is absorbed only by a finding that also
  // fails the hunt.
  const covers = (whole: Finding, part: Finding): boolean =>
    whole.partIds?.includes(idOfSaved(part)) === true &&
    !part.accepted &&
    byHarm(whole, part) <= 0 &&
    (failsHunt(whole) || !failsHunt(part))
  for (const finding of distinct.toSorted((a, b) => (b.partIds?.length ?? 0) - (a.partIds?.length ?? 0)))
    if (!findings.some((whole) => covers(whole, finding))) findings.push(finding)
  findings.sort((a, b) => byHarm(a, b) || byWeight(a, b))
  function numberOf(finding: Finding): number {
    const own = findings.findIndex(({ id }) => id === idOfSaved(finding))
    const merged = distinct.find(({ id }) => id === idOfSaved(finding)) ?? finding
    return 1 + (own >= 0 ? own : findings.findIndex((whole) => covers(whole, merged)))
  }
  return { findings, numberOf }
}

/** Groups all shards' failures as one hunt would, to learn which findings are parts of others. Use only their ids. */
function groupedAsInOneHunt(results: readonly HuntResult[]): Finding[] {
  const findings = new Findings([], { accepted: [], failOn: 'no-effect', varies: () => false })
  for (const { plan, symptoms } of results.flatMap(({ shard }) => shard?.failures ?? []))
    findings.add(plan as AnyPlan, symptoms as Symptom[], { differences: [], failures: [], timeline: [], output: [] })
  return findings.list()
}

/** A shard accepts a finding under an older id if only that finding has it. Another shard may have a second one, and then neither counts. */
function withOwnAcceptance(finding: Finding, regrouped: readonly Finding[]): Finding {
  const { id = '', aliases = [], accepted, ...rest } = finding
  const holders = regrouped.filter((one) => one.id === id || one.aliases?.includes(id))
  const own = aliases.find((alias) => holders.some((one) => one.id === alias))
  if (accepted === undefined || holders.length < 2 || own === undefined) return finding
  return { ...rest, id: own, aliases: [id, ...aliases.filter((alias) => alias !== own)] }
}

const union = (findings: readonly Finding[], field: 'aliases' | 'partIds'): string[] =>
  [...new Set(findings.flatMap((finding) => finding[field] ?? []))].sort()

function mergePoints(results: readonly HuntResult[], numberOf: (finding: Finding) => number): PointResult[] {
  const all = results.flatMap(({ points, findings }) =>
    points.map((point) => {
      const finding = findings[(point.finding ?? 0) - 1]
      return finding ? { ...point, finding: numberOf(finding) } : point
    }),
  )
  return [...grouped(all, ({ id }) => id).values()].map((same) =>
    same.reduce((one, other) => (outcomes.indexOf(other.outcome) < outcomes.indexOf(one.outcome) ? other : one)),
  )
}

/** The points that one shard derived and left to another shard, but that no shard has a result for. They are marked as skipped. */
function missingPoints(results: readonly HuntResult[], points: readonly PointResult[]): PointResult[] {
  const known = new Set([...points, ...results.flatMap(({ shard }) => shard?.idlePoints ?? [])].map(({ id }) => id))
  const left = results.flatMap(({ shard }) => shard?.otherPoints ?? []).filter(({ id }) => !known.has(id))
  return [...new Map(left.map((point): [string, PointResult] => [point.id, { ...point, outcome: 'skipped' }])).values()]
}

/**
 * Merges the statuses of the --accepted entries. An entry is stale only if it is stale in every shard, no shard is missing, and no untested
 * point could have produced its finding.
 */
function mergeAccepted(
  results: readonly HuntResult[],
  isWhole: boolean,
  missing: readonly PointResult[],
  findings: readonly Finding[],
): AcceptedResult[] {
  const entries = results.flatMap(({ shard, accepted = [] }) => (shard?.accepted.length ? shard.accepted : accepted))
  return [...grouped(entries, ({ id }) => id).values()].flatMap((same): AcceptedResult[] => {
    const [found, untested] = ['found', 'untested'].map((status) => same.find((entry) => entry.status === status))
    const { gap: _, ...entry } = found ?? (same[0] as AcceptedResult)
    if (found) return [foundEntry(entry, findings)]
    if (!isWhole) return [{ ...entry, status: 'untested', gap: 'the results are not those of one whole hunt' }]
    if (untested) return [untested]
    const isOpen = missing.some(({ fault }) => canGive(fault, entry.id))
    return [isOpen ? { ...entry, status: 'untested', gap: 'no shard tested a point that could show it' } : entry]
  })
}
