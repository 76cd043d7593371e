/**
 * Checks a register under read, write and compare-and-swap (cas). If no value is written twice, each read and cas shows which write it
 * followed. That groups the operations into blocks which nothing can come between, such as:
 *
 *     write 1, read → 1, cas [1, 2], read → 2
 *
 * The register is linearizable if real time allows some order of the blocks. With repeated values, the search decides.
 */
import { grouped } from '../../../../base/lists.js'
import { show } from '../../report/parts.js'
import { type Anomaly, contextOf } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { isCas, valueAfter, valueBefore } from '../signatures.js'
import { isOk } from '../streams.js'
import { asRegister } from '../translate.js'
import { byCall, byReturn, type KeyCheck, lacks, nameOf, precedes, returnOf, written, wrongRead } from './key-check.js'
import { findInversion, type Inversion, reordered, sortBlocks } from './real-time.js'

const isRead = ({ input }: ClientOperation): boolean => input.f === 'read'
const isWrite = ({ input }: ClientOperation): boolean => input.f === 'write'

export function checkRegister(all: readonly ClientOperation[]): KeyCheck {
  // The search also runs after an anomaly, because its explanation shows what the register held.
  const search = () => asRegister(all)
  const updates = all.filter((one) => !isRead(one))
  const lastRead = all.findLast(isRead)
  const loss = lastRead && findLoss(updates, lastRead)
  if (loss) return { ...loss, search }

  const writers = new Map(updates.map((update) => [valueAfter(update), update]))
  const hasRepeatedValues = writers.size < updates.length
  if (hasRepeatedValues) return { search }
  const anomaly = findDisorder(withKnownEffect(all, writers))
  return anomaly ? { anomaly, search } : {}
}

/** Finds the updates that a read should have seen. After `write 1`, `write 2` and `write 3` in turn, `read → 1` has lost 2 and 3. */
function findLoss(updates: readonly ClientOperation[], read: ClientOperation): KeyCheck | undefined {
  const sources = updates.filter((update) => valueAfter(update) === read.output && !precedes(read, update))
  const wasNeverWritten = sources.length === 0 && read.output !== null
  if (wasNeverWritten) return undefined
  const lastSourceReturn = sources.reduce((last, source) => Math.max(last, returnOf(source)), 0)
  const writes = updates.filter((update) => update.call > lastSourceReturn && precedes(update, read))
  if (writes.length === 0) return undefined
  return { anomaly: lacks(read, writes, 'the acknowledged writes'), lost: { count: writes.length, writes } }
}

/** Returns the successful operations, and those with an unknown outcome whose value was seen. The others may never have happened. */
function withKnownEffect(all: readonly ClientOperation[], writers: ReadonlyMap<unknown, ClientOperation>): ClientOperation[] {
  const known = new Set(all.filter(isOk))
  // The loop also visits what it adds, so it follows a chain of cas operations back to its write.
  for (const operation of known) {
    const source = writers.get(valueBefore(operation))
    if (source) known.add(source)
  }
  return all.filter((one) => known.has(one))
}

/** Builds the only order that can be valid, and returns what is wrong with it. */
function findDisorder(operations: readonly ClientOperation[]): Anomaly | undefined {
  const reads = grouped(operations.filter(isRead), valueBefore)
  const swaps = grouped(operations.filter(isCas), valueBefore)
  for (const [value, [first, second]] of swaps)
    if (first && second) return wrongRead(second, `replaced ${show(value)}, which ${nameOf(first)} also replaced`, [first])

  /** Returns the reads of a value, the cas that replaced it, the reads of the new value, and so on. */
  function followersOf(firstValue: unknown): ClientOperation[] {
    const followers: ClientOperation[] = []
    let value = firstValue
    while (true) {
      for (const read of reads.get(value) ?? []) followers.push(read)
      const cas = swaps.get(value)?.[0]
      if (!cas) return followers
      followers.push(cas)
      value = valueAfter(cas)
    }
  }
  const writeBlocks = operations.filter(isWrite).map((write) => [write, ...followersOf(written(write))])
  const blocks = [followersOf(null), ...sortBlocks(writeBlocks)]
  const order = blocks.flat()

  const ordered = new Set(order)
  const stray = operations.find((one) => isOk(one) && !ordered.has(one))
  if (stray) return wrongRead(stray, `found ${show(valueBefore(stray))}, which the register never held`, contextOf(operations, stray))
  const inversion = findInversion(operations, (one) => one, order)
  return inversion && explainInversion(operations, blocks, inversion)
}

/**
 * Reports an inversion with its cause. One stale read moves its whole block, so the two inverted operations may both be correct. The cause
 * is then among the operations that decided where their blocks go: the first to return and the last to be called.
 */
function explainInversion(operations: readonly ClientOperation[], blocks: readonly ClientOperation[][], inversion: Inversion): Anomaly {
  const involved = blocks.filter((block) => block.includes(inversion.earlier) || block.includes(inversion.later))
  const suspects = involved.flatMap((block) => [block.toSorted(byReturn)[0], block.toSorted(byCall).at(-1)] as ClientOperation[])
  const updates = operations.filter((one) => !isRead(one))
  for (const read of [inversion.later, ...suspects].filter(isRead)) {
    const staleRead = findLoss(updates, read)?.anomaly
    if (staleRead) return staleRead
  }
  return reordered(inversion, suspects)
}
