/** Sets of completion indexes, as Job status writes them: '1,3-5,7' (pkg/controller/job/indexed_job_utils.go). */
import { assert } from '../../../base/assert.js'
import { bisect } from '../../../base/lists.js'

/** Both ends are included. */
interface Interval {
  readonly first: number
  readonly last: number
}

/** An immutable set of indexes. Its cost follows the number of intervals, because a few characters can name billions of indexes. */
export class IndexSet {
  static readonly empty = new IndexSet([])
  readonly size: number
  /** Ascending, with a gap between any two. */
  readonly #intervals: Interval[] = []

  private constructor(intervals: Interval[]) {
    for (const { first, last } of intervals.sort((a, b) => a.first - b.first)) {
      const previous = this.#intervals.at(-1)
      if (!previous || first > previous.last + 1) this.#intervals.push({ first, last })
      else this.#intervals[this.#intervals.length - 1] = { first: previous.first, last: Math.max(previous.last, last) }
    }
    assert(
      this.#intervals.every(({ first }, at) => first > (this.#intervals[at - 1]?.last ?? -2) + 1),
      'intervals ascend, with gaps',
    )
    this.size = this.#intervals.reduce((sum, { first, last }) => sum + last - first + 1, 0)
  }

  /** Returns the indexes in `text` that are below `completions`. Malformed parts are skipped. */
  static parse(text: string | undefined, completions: number): IndexSet {
    const intervals = (text ?? '').split(',').map((part) => {
      const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? []
      return { first: Number(first), last: Math.min(Number(last), completions - 1) }
    })
    return new IndexSet(intervals.filter(({ first, last }) => first <= last))
  }

  has(index: number): boolean {
    return this.nextAbsent(index) !== index
  }

  /** Returns the lowest index from `index` on that is not in the set. */
  nextAbsent(index: number): number {
    const interval = this.#intervals[this.#firstReaching(index)]
    return interval && interval.first <= index ? interval.last + 1 : index
  }

  with(indexes: readonly number[]): IndexSet {
    if (indexes.length === 0) return this
    return new IndexSet([...this.#intervals, ...indexes.map((index) => ({ first: index, last: index }))])
  }

  /** Counts the indexes that are in both sets. */
  countShared(other: IndexSet): number {
    let count = 0
    for (const { first, last } of this.#intervals)
      for (let at = other.#firstReaching(first); ; at++) {
        const interval = other.#intervals[at]
        if (!interval || interval.first > last) break
        count += Math.min(last, interval.last) - Math.max(first, interval.first) + 1
      }
    return count
  }

  toString(): string {
    // As upstream, two consecutive indexes are listed separately instead of as a range.
    const format = ({ first, last }: Interval): string => (last === first ? `${first}` : `${first}${last === first + 1 ? ',' : '-'}${last}`)
    return this.#intervals.map(format).join(',')
  }

  /** The position of the first interval that ends at `index` or later. */
  #firstReaching(index: number): number {
    return bisect(0, this.#intervals.length, (at) => (this.#intervals[at] as Interval).last >= index)
  }
}
