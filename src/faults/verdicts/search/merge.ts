/**
 * The common part of merging the shards of a hunt or of a chaos search. It checks that the results make up one whole search, and combines
 * their lines. A shard is one of N parts of a search (shard.ts).
 */
import { grouped } from '../../../base/lists.js'
import { type Assessment, type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import { isRecord } from '../../../base/records.js'
import { producerOf } from '../../../base/version.js'
import { some, without } from '../report/parts.js'
import { differingInputs, isShard } from './shard.js'

/** What a shard's result says about the shard. */
export interface ShardRecord {
  /** Such as '2/4'. */
  readonly id: string
  /** False if the shard was interrupted, or was still running when the result was saved. */
  readonly isFinished: boolean
  /** The lines of the result's `notChecked` that prevent the shard from passing. */
  readonly gaps: readonly string[]
  /** The lines of `notChecked` that only state that other shards cover the rest. A merge drops them. */
  readonly ofOthers: readonly string[]
}

export interface ShardResult extends Partial<Assessment> {
  /** Absent if the result is not that of a shard, or an earlier release saved it. */
  readonly shard?: ShardRecord | undefined
  /** The digests of the search's inputs, by name, such as 'manifests'. All shards must have the same ones. */
  readonly digests?: object | undefined
}

export const isListOf = (value: unknown, isItem: (item: unknown) => boolean): boolean => Array.isArray(value) && value.every(isItem)
export const isTextList = (value: unknown): boolean => isListOf(value, (item) => typeof item === 'string')

export const isShardRecord = (value: unknown): value is Record<string, unknown> =>
  isRecord(value) && typeof value['id'] === 'string' && isShard(value['id']) && isTextList(value['gaps']) && isTextList(value['ofOthers'])

/** Sorts by the shards' numbers, so that the order of the arguments does not change a report. */
export const byShard = (a: ShardResult, b: ShardResult): number =>
  Number.parseInt(a.shard?.id ?? '0', 10) - Number.parseInt(b.shard?.id ?? '0', 10)

const nameOf = ({ shard }: ShardResult): string => (shard ? `shard ${shard.id}` : 'a result without a shard')

/** Returns the reasons why the results do not make up one whole search, such as a missing shard. Empty if they do. */
export function problemsOfShards(results: readonly ShardResult[]): string[] {
  const shards = results.flatMap(({ shard }) => shard ?? [])
  const ids = shards.map(({ id }) => id.split('/').map(Number).join('/'))
  const counts = [...new Set(ids.map((id) => Number(id.split('/')[1])))]
  const [count = 0] = counts
  const missing =
    counts.length > 1
      ? []
      : without(
          Array.from({ length: count }, (_, i) => `${i + 1}/${count}`),
          ids,
        )
  const versions = [...new Set(results.map(producerOf))]
  const differing = differingInputs(results.flatMap(({ shard, digests = {} }) => (shard ? [digests] : [])))
  const unknown = results.length - shards.length
  return [
    unknown > 0 &&
      `${unknown} of the ${results.length} results cannot show which shard they are: they were made without --shard, or by Troupe 0.4.0 or earlier.`,
    counts.length > 1 && `The shards are of different divisions: ${some(ids)}.`,
    missing.length > 0 && `There is no result of shard ${some(missing)}.`,
    ...[...new Set(ids.filter((id, i) => ids.indexOf(id) !== i))].map((id) => `Shard ${id} was given more than once.`),
    ...shards.map(({ id, isFinished }) => isFinished !== true && `Shard ${id} did not finish. Continue it with --resume.`),
    versions.length > 1 && `The shards ran different versions: ${versions.join(', ')}.`,
    differing.length > 0 && `The shards tested different things. These differ: ${differing.join(', ')}.`,
  ].filter((problem) => problem !== false)
}

/** Merges the lines of all shards without duplicates. A line that only some shards have is prefixed with the names of those shards. */
export function mergedLines<Result extends ShardResult>(
  results: readonly Result[],
  linesOf: (result: Result) => readonly string[] | undefined,
): string[] {
  const all = results.flatMap((result) => [...new Set(linesOf(result))].map((line) => ({ line, result })))
  return [...grouped(all, ({ line }) => line)].map(([line, those]) =>
    those.length === results.length ? line : `${some(those.map(({ result }) => nameOf(result)))}: ${line}`,
  )
}

/** Returns the merged obligations of the shards. A shard that neither passed nor failed prevents a pass, even if it gives no reason. */
export function obligationsOfShards(results: readonly ShardResult[]): Obligation[] {
  const gapsOf = ({ shard, outcome }: ShardResult): readonly string[] =>
    shard?.gaps.length || outcome === 'passed' || outcome === 'failed' ? (shard?.gaps ?? []) : ['the result is inconclusive']
  const limitsOf = ({ shard, notChecked }: ShardResult): string[] => without(notChecked, shard ? [...shard.gaps, ...shard.ofOthers] : [])
  return [
    ...mergedLines(results, gapsOf).map((line) => unmeasured(line)),
    ...mergedLines(results, ({ checked }) => checked).map((met) => ({ measured: 1, met, unmet: met })),
    ...mergedLines(results, limitsOf).map(outOfScope),
  ]
}
