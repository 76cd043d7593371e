/** Merges the results of the shards (shard.ts) of a hunt or a chaos search, and decides the outcome of the whole. */
import { CodedError } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import { type Assessment, type Decision, decide, type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import { isRecord } from '../../../base/records.js'
import { producerOf } from '../../../base/version.js'
import { highestCounts } from '../hidden.js'
import { some, without } from '../report/parts.js'
import { differingInputs, isShard, type ShardRecord } from './shard.js'

/** The part of a result that all searches have. */
interface ShardResult extends Assessment {
  /** Absent if the result is not that of a shard. */
  readonly shard?: ShardRecord | undefined
  /** The digests of the search's inputs, by name, such as 'manifests'. All shards must have the same ones. */
  readonly digests?: object | undefined
}

/** Describes the results of one kind of search. */
export interface ShardFormat<Result> {
  /** The message of the error for a list that is empty or has anything else. */
  readonly refusal: string
  /** Returns a stored result in today's form, or undefined if the value is not one. */
  read(value: unknown): Result | undefined
  commonPartOf(result: Result): ShardResult
}

/** What a search has found and covered in all of its shards together. */
interface WholeSearch {
  readonly failures: readonly string[]
  /** The number of tries that passed or failed. */
  readonly conclusiveTries: number
  /** The reason that is given if there were none. */
  readonly noTries: string
  /** The conditions for a pass that no shard can check alone, such as that each candidate was tried by some shard. */
  readonly obligations: readonly Obligation[]
}

/** A search creates it from the stored results, combines its own tries and findings from `results`, and passes them to decide(). */
export class ShardMerge<Result> {
  /** Sorted by the shards' numbers, so that the order of the arguments does not change a report. */
  readonly results: readonly [Result, ...Result[]]
  readonly #format: ShardFormat<Result>
  readonly #parts: readonly ShardResult[]
  readonly #problems: readonly string[]

  /** Throws 'InvalidOption' if `given` is empty, or has anything but results of this format. */
  constructor(given: readonly unknown[], format: ShardFormat<Result>) {
    const values = Array.isArray(given) ? given : []
    const results = values.map(format.read).filter((result) => result !== undefined)
    const numberOf = (result: Result): number => Number.parseInt(format.commonPartOf(result).shard?.id ?? '0', 10)
    const [first, ...others] = results.sort((a, b) => numberOf(a) - numberOf(b))
    if (first === undefined || results.length < values.length) throw new CodedError('InvalidOption', format.refusal)
    this.results = [first, ...others]
    this.#format = format
    this.#parts = this.results.map(format.commonPartOf)
    this.#problems = problemsOfShards(this.#parts)
  }

  /** Whether each shard of one search is present exactly once, and has finished. */
  get isWhole(): boolean {
    return this.#problems.length === 0
  }

  /** Whether all results are of shards that tested the same inputs. */
  get haveSameInputs(): boolean {
    return this.#parts.every(({ shard }) => shard) && differingInputsOf(this.#parts).length === 0
  }

  /** Merges some lines of all results without duplicates. A line that only some shards have is prefixed with the names of those shards. */
  lines(linesOf: (result: Result) => readonly string[]): string[] {
    const all = this.results.flatMap((result) => [...new Set(linesOf(result))].map((line) => ({ line, result })))
    return [...grouped(all, ({ line }) => line)].map(([line, holders]) => {
      if (holders.length === this.results.length) return line
      const names = holders.map(({ result }) => nameOf(this.#format.commonPartOf(result)))
      return `${some(names)}: ${line}`
    })
  }

  /**
   * Decides the outcome of the whole search:
   * - failed, if it has a failure or any shard failed, even if shards are missing;
   * - otherwise inconclusive, if the results are not whole, a shard has a gap, or one of the search's obligations is unmet;
   * - otherwise passed.
   * `gaps` are the reasons that prevent a pass apart from the failures.
   */
  decide({ failures, conclusiveTries, noTries, obligations: ofSearch }: WholeSearch): Decision & { readonly gaps: readonly string[] } {
    const ofTries = { measured: conclusiveTries, met: `the results of all shards (${this.results.length})`, unmet: noTries }
    const ofWhole = this.isWhole ? [ofTries, ...ofSearch] : this.#problems.map((problem) => unmeasured(problem))
    const obligations = [...ofWhole, ...this.#obligationsOfShards()]
    const hasUnlistedFailure = failures.length === 0 && this.#parts.some(({ outcome }) => outcome === 'failed')
    return {
      ...decide(hasUnlistedFailure ? ['a shard failed'] : failures, obligations),
      gaps: decide([], obligations).reasons,
      hidden: highestCounts(this.#parts.flatMap(({ hidden = [] }) => hidden)),
    }
  }

  #obligationsOfShards(): Obligation[] {
    const merged = (linesOf: (part: ShardResult) => readonly string[]): string[] =>
      this.lines((result) => linesOf(this.#format.commonPartOf(result)))
    return [
      ...merged(gapsOf).map((line) => unmeasured(line)),
      ...merged(({ checked }) => checked).map((met) => ({ measured: 1, met, unmet: met })),
      ...merged(limitsOf).map(outOfScope),
    ]
  }
}

export const isListOf = (value: unknown, isItem: (item: unknown) => boolean): boolean => Array.isArray(value) && value.every(isItem)
export const isTextList = (value: unknown): boolean => isListOf(value, (item) => typeof item === 'string')

export const isShardRecord = (value: unknown): value is Record<string, unknown> =>
  isRecord(value) && typeof value['id'] === 'string' && isShard(value['id']) && isTextList(value['gaps']) && isTextList(value['ofOthers'])

const nameOf = ({ shard }: ShardResult): string => (shard ? `shard ${shard.id}` : 'a result without a shard')

/** Returns the reasons why the results do not make up one whole search, such as a missing shard. Empty if they do. */
function problemsOfShards(results: readonly ShardResult[]): string[] {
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
  const differing = differingInputsOf(results)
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

const differingInputsOf = (results: readonly ShardResult[]): string[] =>
  differingInputs(results.flatMap(({ shard, digests = {} }) => (shard ? [digests] : [])))

/** What prevents a shard from passing. An inconclusive shard prevents a pass even if it gives no reason. */
function gapsOf({ shard, outcome }: ShardResult): readonly string[] {
  const gaps = shard?.gaps ?? []
  return gaps.length === 0 && outcome === 'inconclusive' ? ['the result is inconclusive'] : gaps
}

/** What a shard did not check, apart from its gaps and from what other shards cover. */
const limitsOf = ({ shard, notChecked }: ShardResult): string[] => without(notChecked, shard ? [...shard.gaps, ...shard.ofOthers] : [])
