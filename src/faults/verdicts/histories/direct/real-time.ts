/**
 * Checks an order of operations against real time. The values that reads returned tell in which order the operations took effect. That
 * order is impossible if it puts an operation ahead of one that had returned before it was called.
 */

import { Heap } from '../../../../base/heap.js'
import { type Anomaly, anomalyOf, textOf } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { byReturn, precedes, returnOf } from './key-check.js'

/** Two operations in the wrong order: `earlier` returned before `later` was called, but `later` took effect first. */
export interface Inversion {
  readonly earlier: ClientOperation
  readonly later: ClientOperation
}

/**
 * Returns the first two operations that `order` puts against real time, or undefined if the order is possible.
 *
 * For example, `append "a"` runs in lines 1-2, `append "b"` in lines 3-4, and a read returns "ba". The order is then ["b", "a", the read],
 * and the result is { earlier: append "a", later: append "b" }.
 *
 * @param operations All operations on the key, in call order.
 * @param labelOf Gives an operation its name in `order`. Operations that a read cannot tell apart, such as two appends of "a", share one.
 * @param order The labels in the order of their effects. Each entry uses up one operation, and those left over take effect last.
 */
export function findInversion(
  operations: readonly ClientOperation[],
  labelOf: (operation: ClientOperation) => unknown,
  order: readonly unknown[],
): Inversion | undefined {
  // Both are stacks, with the earliest operation on top.
  const notCalled = operations.toReversed()
  const notReturned = operations.toSorted(byReturn).reverse()
  const candidates = new Candidates()
  const placed = new Set<ClientOperation | undefined>()
  for (const label of order) {
    while (placed.delete(notReturned.at(-1))) notReturned.pop()
    // An operation can come next only if it was called before every unplaced operation returned.
    const firstToReturn = notReturned.at(-1) as ClientOperation
    for (let next = notCalled.at(-1); next && !precedes(firstToReturn, next); next = notCalled.at(-1)) {
      candidates.add(labelOf(next), next)
      notCalled.pop()
    }
    const chosen = candidates.take(label)
    if (!chosen) return { earlier: firstToReturn, later: notCalled.findLast((one) => labelOf(one) === label) as ClientOperation }
    placed.add(chosen)
  }
  return undefined
}

/** The operations that can come next, by label. */
class Candidates {
  readonly #byLabel = new Map<unknown, Heap<ClientOperation>>()

  add(label: unknown, operation: ClientOperation): void {
    const heap = this.#byLabel.get(label) ?? new Heap<ClientOperation>((a, b) => returnOf(a) < returnOf(b))
    heap.push(operation)
    this.#byLabel.set(label, heap)
  }

  /** Takes the one with this label that returns first. The others can wait longer, so this choice never has to be undone. */
  take(label: unknown): ClientOperation | undefined {
    const heap = this.#byLabel.get(label)
    if (heap?.size === 1) this.#byLabel.delete(label)
    return heap?.pop()
  }
}

/**
 * Sorts blocks into an order that real time allows, if there is one. A block is a list of operations that nothing can come between, such
 * as a write and the reads of its value.
 *
 * Block A must precede B if A's first return precedes B's last call. Unless B must also precede A, A's last call then precedes B's first
 * return. Adding the two inequalities shows that A has the smaller sum of first return and last call.
 */
export function sortBlocks(blocks: readonly ClientOperation[][]): ClientOperation[][] {
  const ranked = blocks.map((block) => {
    const firstReturn = block.reduce((first, one) => Math.min(first, returnOf(one)), Number.POSITIVE_INFINITY)
    const lastCall = block.reduce((last, one) => Math.max(last, one.call), 0)
    return { block, rank: firstReturn + lastCall }
  })
  return ranked.sort((a, b) => a.rank - b.rank).map(({ block }) => block)
}

/** Reports an inversion as an anomaly. `context` has further operations to show. */
export function reordered({ earlier, later }: Inversion, context: readonly ClientOperation[] = []): Anomaly {
  const summary = `reordered: ${textOf(earlier)} ended in line ${earlier.return}, before ${textOf(later)} began in line ${later.call}`
  const problems = new Map([[later, `took effect before the ${earlier.input.f} of line ${earlier.call}`]])
  return anomalyOf(`${summary}, but the values read need the opposite order`, [earlier, ...context], problems)
}
