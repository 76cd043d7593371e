/**
 * The result type and the helpers of the direct checks. A direct check reasons from the values that were read, in near-linear time, where
 * the general search can take exponential time. Each is given the operations on one key in call order: the successful ones, and those with
 * an unknown outcome that may have changed the data.
 */

import { tally } from '../../../../base/lists.js'
import type { Obligation } from '../../../../base/obligations.js'
import { type Anomaly, anomalyOf, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import type { Translation } from '../translate.js'

/** The result of a direct check. With no field set, the key is linearizable. */
export interface KeyCheck {
  readonly anomaly?: Anomaly | undefined
  readonly lost?: Lost | undefined
  /** Set if the search should run too, and returns its input. An anomaly that the search finds replaces `anomaly`. */
  readonly search?: (() => Translation) | undefined
  /** A weaker property that holds. A pass claims only this, unless an exact search succeeds. */
  readonly weaker?: { readonly checked: string; readonly notChecked: string } | undefined
  /** Why the key cannot be checked. */
  readonly undecided?: string | undefined
  /** What the check had to leave open, such as values that a dequeue without a response may have taken. */
  readonly obligations?: readonly Obligation[]
}

/** Acknowledged writes that the last read lacks. */
export interface Lost {
  readonly count: number
  /** The lost writes that can be identified. If a counter lacks one of three equal adds, `count` is 1 and this is empty. */
  readonly writes: readonly ClientOperation[]
}

/** The line in which an operation returned. One with an unknown outcome counts as returning after all lines. */
export const returnOf = (operation: ClientOperation): number => operation.return ?? Number.MAX_SAFE_INTEGER

/** Whether `first` returned before `second` was called, so that it must take effect first. */
export const precedes = (first: ClientOperation, second: ClientOperation): boolean => returnOf(first) < second.call

export const byCall = (a: ClientOperation, b: ClientOperation): number => a.call - b.call
export const byReturn = (a: ClientOperation, b: ClientOperation): number => returnOf(a) - returnOf(b)

/** The value of a write. Null for a read. */
export const written = ({ input }: ClientOperation): unknown => input.value

/**
 * Returns the writes whose values are not in `seen`, counting repeats. For writes of 1, 1 and 2 and `seen` [1, 2], that is the second 1.
 */
export function unaccounted(writes: readonly ClientOperation[], seen: readonly unknown[]): ClientOperation[] {
  const left = tally(seen)
  return writes.filter((write) => {
    const count = left.get(written(write)) ?? 0
    left.set(written(write), count - 1)
    return count <= 0
  })
}

/** Names an operation in a message, as in "the read in line 8". */
export const nameOf = ({ input, call, return: line = call }: ClientOperation): string => `the ${input.f} in line ${line}`

/** Reports missing writes, as in "the read in line 8 lacks 1 of 3 acknowledged adds: 2". There, `due` is "3 acknowledged adds". */
export function lacks(read: ClientOperation, missing: readonly ClientOperation[], due: string): Anomaly {
  const values = describeValues(missing.map(written))
  const problems = new Map([[read, `lacks ${values}`], ...missing.map((write) => [write, 'acknowledged, but missing'] as const)])
  return anomalyOf(`${nameOf(read)} lacks ${missing.length} of ${due}: ${values}`, [], problems)
}

/** Reports a wrong result. `problem` continues "the read in line 8", and `context` has further operations to show. */
export function wrongRead(read: ClientOperation, problem: string, context: readonly ClientOperation[] = []): Anomaly {
  return anomalyOf(`${nameOf(read)} ${problem}`, context, new Map([[read, problem]]))
}
