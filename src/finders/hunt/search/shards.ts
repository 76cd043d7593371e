/** What a shard of a hunt records, and how the shards' points are combined. faults/verdicts/search/merge.ts decides the outcome. */
import { digestOf } from '../../../base/digest.js'
import { grouped } from '../../../base/lists.js'
import { type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import { count, without } from '../../../faults/verdicts/report/parts.js'
import { type ShardFormat, ShardMerge } from '../../../faults/verdicts/search/merge.js'
import { linesOfOtherShards } from '../../../faults/verdicts/search/shard.js'
import { namedFaults, type Settings } from '../options.js'
import { findingTitle } from '../report/problems.js'
import { readHuntResult } from '../stored-result.js'
import type { Testbed } from '../testbed.js'
import type { AcceptedFinding, Finding, HuntResult, HuntShard, PointResult } from '../types.js'
import { reviewAccepted } from './accepted.js'
import { failsHunt } from './findings.js'
import { isSettled } from './ledger.js'
import { mergeAccepted, mergeFindings, regroup } from './shard-findings.js'
import { assessHunt, type HuntFacts } from './verdict.js'

interface Hunt {
  readonly settings: Settings
  readonly accepted: readonly AcceptedFinding[]
  readonly wholeFingerprint: string
}

interface Progress extends Pick<HuntShard, 'otherPoints' | 'failures'> {
  readonly testbed: Testbed
  readonly facts: HuntFacts
}

/** Builds the `shard` field of a hunt's result. `progress` is absent if the shard has not derived its points yet. */
export function shardResultOf(id: string, { settings, accepted, wholeFingerprint }: Hunt, progress?: Progress): HuntShard {
  const { failOn, allowPartial = false, random, explore } = settings
  const kinds = [...(random ? [] : namedFaults(settings)), ...(explore ? (['explore'] as const) : [])]
  const head = {
    id,
    fingerprint: wholeFingerprint,
    rules: { id: digestOf([accepted.map((entry) => entry.id).sort(), failOn, allowPartial]), allowPartial },
    needs: kinds.map((fault) => ({ fault })),
  }
  if (!progress) return { ...head, isFinished: false, gaps: [], ofOthers: [], otherPoints: [], idlePoints: [], failures: [], accepted: [] }
  const { testbed, facts, otherPoints, failures } = progress
  const alone = { ...facts, inOtherShards: 0 }
  return {
    ...head,
    isFinished: facts.isFinished,
    gaps: assessHunt(testbed, facts).reasons,
    ofOthers: linesOfOtherShards(facts.inOtherShards, 'point'),
    otherPoints,
    failures: [...failures],
    idlePoints: facts.idle.map((point) => ({ id: point.id })),
    accepted: reviewAccepted(accepted, settings, alone),
  }
}

const format: ShardFormat<HuntResult> = {
  refusal: 'Cannot merge the hunts: expected a list with at least one result of a hunt',
  read: readHuntResult,
  commonPartOf: (result) => ({
    ...result,
    digests: {
      ...result.digests,
      'the changes to the sample': JSON.stringify(result.sampleChanges),
      '--accepted, --fail-on or --allow-partial': result.shard?.rules.id,
    },
  }),
}

/**
 * Merges the results of the shards of one hunt, as `troupe merge` does. A finding in any shard fails the merged hunt. The hunt passes only
 * if every shard is present exactly once, has finished and has passed, and all shards tested the same inputs. Throws 'InvalidOption' if the
 * list is empty or contains something that is not the result of a hunt.
 */
export function mergeHunts(shards: readonly HuntResult[]): HuntResult {
  const merge = new ShardMerge(shards, format)
  const [first] = merge.results
  const { results, regrouped } = regroup(merge.results)
  const { findings, numberOf } = mergeFindings(results, regrouped)
  const tested = mergePoints(results, numberOf)
  const missing = missingPoints(results, tested)
  const points = [...tested, ...missing]
  const {
    reasons: _,
    gaps,
    ...assessment
  } = merge.decide({
    failures: findings.filter(failsHunt).map(findingTitle),
    conclusiveTries: points.filter(isSettled).length,
    noTries: 'No shard has tested a point.',
    obligations: ofWhole(first, points, missing),
  })
  const accepted = mergeAccepted(results, merge.isWhole, missing, findings)
  const repairWaitsMs = results.flatMap(({ repairWaitMs }) => repairWaitMs ?? [])
  return {
    ...assessment,
    command: first.command,
    ...(first.deployed && { deployed: first.deployed }),
    findings,
    ...(accepted.length > 0 && { accepted }),
    points,
    varying: [...new Set(results.flatMap(({ varying }) => varying))].sort(),
    notes: [...merge.lines(({ notes, shard }) => without(notes, shard?.gaps ?? [])), ...gaps],
    // Only results of one and the same hunt can be resumed together.
    ...(merge.haveSameInputs && first.shard && first.digests && { fingerprint: first.shard.fingerprint, digests: first.digests }),
    ...(first.sampleChanges && { sampleChanges: first.sampleChanges }),
    ...(repairWaitsMs.length > 0 && { repairWaitMs: Math.min(...repairWaitsMs) }),
    durationMs: Math.max(...results.map(({ durationMs }) => durationMs)),
    pointsPerMinute: Math.round(10 * results.reduce((sum, { pointsPerMinute }) => sum + pointsPerMinute, 0)) / 10,
    jobs: results.reduce((sum, { jobs }) => sum + jobs, 0),
  }
}

/** The conditions for a pass that need the results of all shards. */
function ofWhole({ shard }: HuntResult, points: readonly PointResult[], missing: readonly PointResult[]): Obligation[] {
  const gap = `${count(missing.length, 'point')} that a shard derived, but not the shard which had to test it`
  const advice = `There is no result at ${gap}. Run the hunt without --shard, with --resume and the merged folder as --out.`
  return [
    ...(missing.length === 0 ? [] : [shard?.rules.allowPartial ? outOfScope(`${gap}, as --allow-partial permits`) : unmeasured(advice)]),
    ...(shard?.needs ?? []).map(({ fault }) => ({
      measured: points.filter((point) => point.fault === fault).length,
      unmet: `No shard had a point of ${fault} with something to act on.`,
    })),
  ]
}

/** If several shards have a result for the same point, the outcome that comes first in this list wins. */
const outcomes: readonly PointResult['outcome'][] = ['failed', 'unconfirmed', 'passed', 'not-reached', 'skipped']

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
