/** Checks an order of operations, which the values of reads have fixed, against the order of their lines. */

import { bisect } from '../../../base/lists.js'
import { type Anomaly, anomalyOf, textOf } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { returnOf } from './key-check.js'

/** The order has `later` ahead of `earlier`, which returned before `later` was called. */
interface Inversion {
  readonly earlier: ClientOperation
  readonly later: ClientOperation
}

/**
 * `order` has labels, each at most as often as `operations`, which are in call order. The operations that it leaves out come last.
 * Operations with one label are interchangeable. Among those that can come next, taking the one that returns first never rules out a
 * valid order, so nothing is tried twice.
 */
export function findInversion(
  operations: readonly ClientOperation[],
  labelOf: (operation: ClientOperation) => unknown,
  order: readonly unknown[],
): Inversion | undefined {
  const byReturn = operations.toSorted((a, b) => returnOf(a) - returnOf(b))
  const placed = new Set<ClientOperation | undefined>()
  /** For each label, with the earliest return last. */
  const candidates = new Map<unknown, ClientOperation[]>()
  let [called, returned] = [0, 0]
  for (const label of order) {
    while (placed.delete(byReturn[returned])) returned++
    const earlier = byReturn[returned] as ClientOperation
    for (let next = operations[called]; next && next.call < returnOf(earlier); next = operations[++called]) {
      const [peers, end] = [candidates.get(labelOf(next)), returnOf(next)]
      const at = bisect(0, peers?.length ?? 0, (i) => returnOf(peers?.[i] ?? {}) < end)
      if (peers) peers.splice(at, 0, next)
      else candidates.set(labelOf(next), [next])
    }
    const chosen = candidates.get(label)?.pop()
    if (!chosen) return { earlier, later: operations.slice(called).find((one) => labelOf(one) === label) as ClientOperation }
    placed.add(chosen)
  }
  return undefined
}

export function reordered({ earlier, later }: Inversion, context: readonly ClientOperation[] = []): Anomaly {
  const summary = `reordered: ${textOf(earlier)} ended in line ${earlier.return}, before ${textOf(later)} began in line ${later.call}`
  const problems = new Map([[later, `took effect before the ${earlier.input.f} of line ${earlier.call}`]])
  return anomalyOf(`${summary}, but the values read need the opposite order`, [earlier, ...context], problems)
}
