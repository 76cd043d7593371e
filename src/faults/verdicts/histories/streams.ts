/** Splits a history into streams, which can each fail on their own: all reads, all writes, those of one key, and one process. */

import { grouped } from '../../../base/lists.js'
import { show } from '../report/parts.js'
import type { ClientOperation, HistoryReader } from './history-reader.js'
import { isRead, observes } from './signatures.js'

export interface Stream {
  /** Such as `writes of the key "a"`. */
  readonly name: string
  /** In call order. */
  readonly operations: readonly ClientOperation[]
}

export const isOk = ({ outcome }: ClientOperation): boolean => outcome === 'ok'

/** Whether an operation is a failed compare-and-swap. A healthy application has those too, so they show neither outage nor recovery. */
export const isRejectedCas = ({ input, outcome }: ClientOperation): boolean => input.f === 'cas' && outcome === 'failed'

/** Whether an operation that was called after `line` succeeded. */
export const succeededAfter = (operations: readonly ClientOperation[], line: number): boolean =>
  (operations.findLast(isOk)?.call ?? 0) > line

export function groupBy(operations: readonly ClientOperation[], nameOf: (operation: ClientOperation) => string): Stream[] {
  return [...grouped(operations, nameOf)].map(([name, operations]) => ({ name, operations }))
}

/**
 * Splits a history in three ways: `kinds` into reads and writes, `keys` into the reads and the writes of each key, and `processes` by
 * process. The last two have only the streams that began before `line`, because some clients use new keys or processes all the time.
 */
export function streamsOf({ model, operations }: HistoryReader, line: number): Record<'kinds' | 'keys' | 'processes', Stream[]> {
  const all = operations.filter((operation) => !isRejectedCas(operation))
  const kinds = groupBy(all, ({ input }) => (isRead(model, input) ? 'reads' : 'writes'))
  const split = (some: readonly ClientOperation[], title: string, nameOf: (operation: ClientOperation) => string): Stream[] =>
    groupBy(some, nameOf)
      .filter(({ operations: [first] }) => first && first.call < line)
      .map(({ name, operations }) => ({ name: `${title} ${show(name)}`, operations }))
  return {
    kinds,
    keys: kinds.flatMap(({ name, operations }) => split(operations, `${name} of the key`, ({ input }) => input.key)),
    processes: split(all, 'operations of process', ({ client }) => client),
  }
}

/** The operations after the last successful one that ended with `fail` or `info`. */
export function lastFailures({ operations }: Stream): ClientOperation[] {
  return operations.slice(operations.findLastIndex(isOk) + 1).filter(({ end }) => end !== undefined)
}

/**
 * Returns the keys whose data a fault could have destroyed: those written before the last fault ended. `unread` has the ones among them
 * that were not read after `line`.
 */
export function exposedKeys({ model, operations, lastFaultLine }: HistoryReader, line: number): { all: string[]; unread: string[] } {
  const written = new Set<string>()
  const read = new Set<string>()
  for (const operation of operations.filter(isOk)) {
    const { input, call } = operation
    if (!isRead(model, input) && call < lastFaultLine) written.add(input.key)
    if (observes(model, operation) && call > line) read.add(input.key)
  }
  return { all: [...written], unread: [...written].filter((key) => !read.has(key)) }
}
