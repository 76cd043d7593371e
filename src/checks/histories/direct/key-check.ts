/** What the check of a model finds in the operations on one key, without a search. */

import { tally } from '../../../base/lists.js'
import type { Obligation } from '../../../base/obligations.js'
import { type Anomaly, anomalyOf, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import type { Translation } from '../translate.js'

/** With no field set, the key is linearizable. */
export interface KeyCheck {
  readonly anomaly?: Anomaly | undefined
  readonly lost?: Lost | undefined
  /** Set if the check does not decide linearizability, and a search may. An anomaly that the search finds replaces `anomaly`. */
  readonly search?: (() => Translation) | undefined
  /** A weaker property that holds. A pass claims only this, unless an exact search succeeds. */
  readonly weaker?: { readonly checked: string; readonly notChecked: string } | undefined
  /** Why the key cannot be checked. */
  readonly undecided?: string | undefined
  readonly obligations?: readonly Obligation[]
}

/** Acknowledged writes that a later read lacks. `writes` has those that can be told apart. */
export interface Lost {
  readonly count: number
  readonly writes: readonly ClientOperation[]
}

/** An operation with an unknown outcome never returns. */
export const returnOf = (operation: { readonly return?: number }): number => operation.return ?? Number.MAX_SAFE_INTEGER

export const written = ({ input }: ClientOperation): unknown => input.value

/** The writes that are left when each of `seen` accounts for one write of its value. */
export function unaccounted(writes: readonly ClientOperation[], seen: readonly unknown[]): ClientOperation[] {
  const left = tally(seen)
  return writes.filter((write) => {
    const count = left.get(written(write)) ?? 0
    left.set(written(write), count - 1)
    return count <= 0
  })
}

export const nameOf = ({ input, return: line }: ClientOperation): string => `the ${input.f} in line ${line}`

/** `due` is such as `3 acknowledged adds`. */
export function lacks(read: ClientOperation, missing: readonly ClientOperation[], due: string): Anomaly {
  const values = describeValues(missing.map(written))
  const problems = new Map([[read, `lacks ${values}`], ...missing.map((write) => [write, 'acknowledged, but missing'] as const)])
  return anomalyOf(`${nameOf(read)} lacks ${missing.length} of ${due}: ${values}`, [], problems)
}

export function wrongRead(read: ClientOperation, problem: string, context: readonly ClientOperation[] = []): Anomaly {
  return anomalyOf(`${nameOf(read)} ${problem}`, context, new Map([[read, problem]]))
}
