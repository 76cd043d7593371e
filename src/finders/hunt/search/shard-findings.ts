/** Combines the findings of a hunt's shards, and the statuses of their accepted entries, into those of one hunt. */
import { grouped } from '../../../base/lists.js'
import type { Symptom } from '../symptoms.js'
import { type AcceptedResult, type Finding, type HuntResult, harms, type PointResult } from '../types.js'
import { foundEntry } from './accepted.js'
import { canGive } from './finding-id.js'
import { Findings, failsHunt } from './findings.js'
import type { AnyPlan } from './plans.js'

/** Findings that fail the hunt come first, then the most harmful, and then those that were shrunk. */
const byWeight = (a: Finding, b: Finding): number =>
  Number(failsHunt(b)) - Number(failsHunt(a)) || byHarm(a, b) || Number(b.isShrunk ?? false) - Number(a.isShrunk ?? false)
const byHarm = (a: Finding, b: Finding): number => harms.indexOf(a.harm) - harms.indexOf(b.harm)

/**
 * Merges equal findings, and drops each finding that is a part of a larger one. `numberOf` takes a shard's finding, and returns the number,
 * from 1, of the merged finding that covers it.
 */
export function mergeFindings(
  results: readonly HuntResult[],
  regrouped: readonly Finding[],
): { findings: Finding[]; numberOf(finding: Finding): number } {
  const distinct = [
    ...grouped(
      results.flatMap(({ findings }) => findings),
      ({ id }) => id,
    ),
  ].map(([id, same]) => {
    const aliases = union(same, 'aliases')
    const partIds = union([...same, ...regrouped.filter((one) => one.id === id)], 'partIds')
    const best = same.reduce((one, other) => (byWeight(other, one) < 0 ? other : one))
    return { ...best, id, ...(aliases.length > 0 && { aliases }), ...(partIds.length > 0 && { partIds }) }
  })
  const findings: Finding[] = []
  // As in an unsharded hunt, an accepted part stays a separate finding. A part that fails the hunt is absorbed only by a finding that also
  // fails the hunt.
  const covers = (whole: Finding, part: Finding): boolean =>
    whole.partIds?.includes(part.id) === true && !part.accepted && byHarm(whole, part) <= 0 && (failsHunt(whole) || !failsHunt(part))
  for (const finding of distinct.toSorted((a, b) => (b.partIds?.length ?? 0) - (a.partIds?.length ?? 0)))
    if (!findings.some((whole) => covers(whole, finding))) findings.push(finding)
  findings.sort((a, b) => byHarm(a, b) || byWeight(a, b))
  function numberOf(finding: Finding): number {
    const own = findings.findIndex(({ id }) => id === finding.id)
    const merged = distinct.find(({ id }) => id === finding.id) ?? finding
    return 1 + (own >= 0 ? own : findings.findIndex((whole) => covers(whole, merged)))
  }
  return { findings, numberOf }
}

/** Returns the results with each finding accepted as it would be in one hunt, and that hunt's findings. */
export function regroup(shards: readonly HuntResult[]): { results: HuntResult[]; regrouped: Finding[] } {
  const regrouped = groupedAsInOneHunt(shards)
  const results = shards.map((one) => ({ ...one, findings: one.findings.map((found) => withOwnAcceptance(found, regrouped)) }))
  return { results, regrouped }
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
  const { id, aliases = [], accepted, currentId: _, ...rest } = finding
  const holders = regrouped.filter((one) => one.id === id || one.aliases?.includes(id))
  const own = aliases.find((alias) => holders.some((one) => one.id === alias))
  if (accepted === undefined || holders.length < 2 || own === undefined) return finding
  return { ...rest, id: own, aliases: [id, ...aliases.filter((alias) => alias !== own)] }
}

const union = (findings: readonly Finding[], field: 'aliases' | 'partIds'): string[] =>
  [...new Set(findings.flatMap((finding) => finding[field] ?? []))].sort()

/**
 * Merges the statuses of the --accepted entries. An entry is stale only if it is stale in every shard, no shard is missing, and no untested
 * point could have produced its finding.
 */
export function mergeAccepted(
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
