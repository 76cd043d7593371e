/**
 * A shard such as '2/4' is the second of four parts of a chaos search or a hunt, which can run on different machines. Each shard derives
 * all candidates, tries those for which isInShard() is true, and puts a ShardRecord into its result. merge.ts combines those results.
 */
import { count } from '../report/parts.js'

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

export const shardFormat = 'I/N with I from 1 to N, such as 2/4'

export const isShard = (text: string): boolean =>
  /^[1-9]\d{0,3}\/\d{1,4}$/.test(text) && Number(text.split('/')[0]) <= Number(text.split('/')[1])

/** Given each shard's digests of its inputs, returns the names of the inputs whose digests are not the same in all shards. */
export function differingInputs(all: readonly object[]): string[] {
  const names = new Set(all.flatMap((digests) => Object.keys(digests)))
  return [...names].filter((name) => new Set(all.map((digests) => Reflect.get(digests, name))).size > 1)
}

/**
 * Whether the candidate with this hash belongs to the shard. Each hash belongs to exactly one of the N shards. Positions would not work,
 * because each shard's cluster can give a slightly different list.
 */
export function isInShard(hash: number, shard: string): boolean {
  const [number = 1, shards = 1] = shard.split('/').map(Number)
  return hash % shards === number - 1
}

/**
 * The line on the `candidates` that a shard leaves to the others, or no line if there are none. A shard lists it both in its `notChecked`
 * and in its record's `ofOthers`.
 */
export const linesOfOtherShards = (candidates: number, noun: 'plan' | 'point'): string[] =>
  candidates > 0 ? [`${count(candidates, noun)} of other shards`] : []
