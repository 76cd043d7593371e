/**
 * Decides the linearizability of a string under get, put and append. A read spells out a put and the order of the appends after it.
 * The key is left to the search if a read can be split in two ways, or if it has both puts and repeated values.
 */

import { grouped, tally } from '../../../base/lists.js'
import { show } from '../../report/parts.js'
import { type Anomaly, contextOf, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { isOk } from '../streams.js'
import { asKeyValue } from '../translate.js'
import { type KeyCheck, lacks, nameOf, returnOf, unaccounted, written, wrongRead } from './key-check.js'
import { findInversion, reordered } from './real-time.js'
import { type Split, splitTexts } from './split-text.js'

type ByValue = ReadonlyMap<string, readonly ClientOperation[]>

interface Read extends Split {
  readonly get: ClientOperation
}

interface Key {
  readonly operations: readonly ClientOperation[]
  readonly puts: ByValue
  readonly appends: ByValue
  readonly reads: readonly Read[]
}

const textRead = ({ output }: ClientOperation): string => (output ?? '') as string
const labelOf = (operation: ClientOperation): unknown => (operation.input.f === 'append' ? written(operation) : operation)

export function checkKeyValue(all: readonly ClientOperation[]): KeyCheck {
  const key = keyOf(all)
  if (!key) return { search: () => asKeyValue(all) }
  const last = key.reads.at(-1)
  const loss = last?.rest === '' && findLoss(key, last)
  if (loss) return loss
  const unexpected = key.reads.findLast(({ rest }) => rest !== '')
  if (unexpected) {
    const { get, rest } = unexpected
    return { anomaly: wrongRead(get, `has unexpected text, which was not written: ${show(rest)}`, contextOf(all, get)) }
  }
  const shortestFirst = key.reads.toSorted((a, b) => a.appended.length - b.appended.length)
  const epochs = [...grouped(shortestFirst, ({ base }) => base).values()]
  return { anomaly: findContradiction(key, epochs) ?? findDisorder(key, epochs) }
}

function keyOf(all: readonly ClientOperation[]): Key | undefined {
  const firstChange = all.find(written)?.call ?? Number.POSITIVE_INFINITY
  const changesNothing = (one: ClientOperation): boolean => written(one) === '' && (one.input.f === 'append' || returnOf(one) < firstChange)
  const operations = all.filter((one) => !changesNothing(one))
  const byName = grouped(operations, ({ input }) => input.f)
  const byValue = (f: string): ByValue => grouped(byName.get(f) ?? [], (one) => written(one) as string)
  const [puts, appends, gets] = [byValue('put'), byValue('append'), byName.get('get') ?? []]
  const hasRepeats = puts.has('') || puts.size + appends.size + gets.length < operations.length
  if (puts.size > 0 && hasRepeats) return undefined
  const splits = splitTexts(gets.map(textRead), puts.keys(), appends.keys())
  return splits && { operations, puts, appends, reads: gets.map((get) => ({ get, ...(splits.get(textRead(get)) as Split) })) }
}

/** A read must have every write that lies between its put and itself. */
function findLoss({ operations, puts, appends }: Key, { get, base, appended }: Read): KeyCheck | undefined {
  const [put] = puts.get(base) ?? []
  const due = operations.filter((one) => one.input.f !== 'get' && one.call > (put ? returnOf(put) : 0) && returnOf(one) < get.call)
  const missing = unaccounted(due, appended)
  if (missing.length === 0) return undefined
  const writes = missing.filter((one) => (appends.get(written(one) as string)?.length ?? 1) === 1)
  const anomaly = lacks(get, missing, `${due.length} acknowledged ${puts.size > 0 ? 'writes' : 'appends'}`)
  return { anomaly, lost: { count: missing.length, writes } }
}

/** An epoch has the reads of one put, shortest first. Each must be a prefix of the last, and an append can take effect only once. */
function findContradiction(key: Key, epochs: readonly Read[][]): Anomaly | undefined {
  const readers = new Map<string, ClientOperation>()
  for (const epoch of epochs) {
    const { get, appended } = epoch.at(-1) as Read
    const duplicated = [...tally(appended)].filter(([value, count]) => count > (key.appends.get(value)?.length ?? 0))
    if (duplicated.length > 0) return wrongRead(get, `has duplicated values: ${describeValues(duplicated.map(([value]) => value))}`)
    const fork = epoch.find((other) => other.appended.some((one, at) => one !== appended[at]))
    if (fork) {
      const at = fork.appended.findIndex((one, i) => one !== appended[i])
      return wrongRead(get, `has ${show(appended[at])} where ${nameOf(fork.get)} has ${show(fork.appended[at])}`, [fork.get])
    }
    for (const value of epochs.length > 1 ? appended : []) {
      const other = readers.get(value)
      if (other) return wrongRead(get, `has the duplicated value ${show(value)}, which ${nameOf(other)} has after another put`, [other])
      readers.set(value, get)
    }
  }
  return undefined
}

function findDisorder(key: Key, epochs: readonly Read[][]): Anomaly | undefined {
  const blocks = epochs.map((epoch) => blockOf(key, epoch))
  const order = key.puts.size > 0 ? sortBlocks(key, blocks) : blocks
  const found = findInversion(key.operations, labelOf, order.flat().map(labelOf))
  const stale = key.reads.find(({ get }) => get === found?.later)
  return (stale && findLoss(key, stale)?.anomaly) ?? (found && reordered(found))
}

/** The operations of an epoch in order. Nothing can come between them. The first append of a value stands for any of them. */
function blockOf({ puts, appends }: Key, epoch: readonly Read[]): ClientOperation[] {
  const block = [...(puts.get(epoch[0]?.base ?? '') ?? [])]
  let length = 0
  for (const { get, appended } of epoch) {
    for (const value of appended.slice(length)) block.push(appends.get(value)?.[0] as ClientOperation)
    length = appended.length
    block.push(get)
  }
  return block
}

/**
 * A block must precede another if its first return precedes the other's last call. Unless that also holds in reverse, its sum of the two
 * is the smaller one. A write that no read has seen is a block of its own.
 */
function sortBlocks({ operations }: Key, blocks: readonly ClientOperation[][]): ClientOperation[][] {
  const seen = new Set(blocks.flat())
  const sumOf = (block: readonly ClientOperation[]): number =>
    block.reduce((first, one) => Math.min(first, returnOf(one)), Number.POSITIVE_INFINITY) +
    block.reduce((last, { call }) => Math.max(last, call), 0)
  return [
    ...blocks.map((block) => ({ block, rank: block[0]?.input.f === 'put' ? sumOf(block) : 0 })),
    ...operations.filter((one) => isOk(one) && !seen.has(one)).map((one) => ({ block: [one], rank: sumOf([one]) })),
  ]
    .sort((a, b) => a.rank - b.rank)
    .map(({ block }) => block)
}
