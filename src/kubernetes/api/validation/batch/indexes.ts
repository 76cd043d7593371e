/** Parses a Job's lists of completion indexes, such as `1,3-5,7`. */
import { bisect } from '../../../../base/lists.js'

/** An invalid index list. The message is upstream's. */
export class IndexError extends Error {
  override readonly name = 'IndexError'
}

interface Interval {
  readonly first: number
  readonly last: number
}

/** Returns the list's intervals in order. Throws IndexError. */
function parseIndexes(text: string, completions: number): Interval[] {
  if (text === '') return []
  const intervals: Interval[] = []
  for (const part of text.split(',')) {
    const interval = parseInterval(part, completions)
    const before = intervals[intervals.length - 1]
    if (before && before.last >= interval.first)
      throw new IndexError(`non-increasing order, previous: ${before.last}, current: ${interval.first}`)
    intervals.push(interval)
  }
  return intervals
}

function parseInterval(text: string, completions: number): Interval {
  const limits = text.split('-')
  if (limits.length > 2)
    throw new IndexError(
      `the fragment ${JSON.stringify(text)} violates the requirement that an index interval can have at most two parts separated by '-'`,
    )
  const [first = 0, last = first] = limits.map((limit) => {
    if (!/^[+-]?\d+$/.test(limit)) throw new IndexError(`cannot convert string to integer for index: ${JSON.stringify(limit)}`)
    if (Number(limit) >= completions) throw new IndexError(`too large index: ${JSON.stringify(limit)}`)
    return Number(limit)
  })
  if (limits.length === 2 && first >= last) throw new IndexError(`non-increasing order, previous: ${first}, current: ${last}`)
  return { first, last }
}

/** Counts the indexes in a list. Throws IndexError. */
export const indexCount = (text: string, completions: number): number =>
  parseIndexes(text, completions).reduce((sum, { first, last }) => sum + last - first + 1, 0)

/** Returns the first index that is in both lists, or undefined if there is none or a list is invalid. */
export function commonIndex(a: string, b: string, completions: number): number | undefined {
  try {
    const left = parseIndexes(a, completions)
    const right = parseIndexes(b, completions)
    for (const { first, last } of left) {
      const next = right[bisect(0, right.length, (at) => (right[at] as Interval).last >= first)]
      if (next && next.first <= last) return Math.max(first, next.first)
    }
    return undefined
  } catch (error) {
    if (error instanceof IndexError) return undefined
    throw error
  }
}
