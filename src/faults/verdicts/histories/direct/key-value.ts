/**
 * Decides the linearizability of a string under get, put and append. A read spells out a put and the order of the appends after it:
 * "p,b,a," shows `put "p,"`, then `append "b,"`, then `append "a,"`. The reads must agree on that order, and real time must allow it.
 *
 * The key is left to the search if a read can be split in two ways, or if it has both puts and repeated values.
 */

import { grouped, tally } from '../../../../base/lists.js'
import { show } from '../../report/parts.js'
import { type Anomaly, contextOf, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { isOk } from '../streams.js'
import { asKeyValue } from '../translate.js'
import { type KeyCheck, lacks, nameOf, precedes, returnOf, unaccounted, written, wrongRead } from './key-check.js'
import { findInversion, reordered, sortBlocks } from './real-time.js'
import { type Split, splitTexts } from './split-text.js'

type ByValue = ReadonlyMap<string, readonly ClientOperation[]>

/** A get, with its text split into the written values. */
interface Read extends Split {
  readonly get: ClientOperation
}

/** The reads whose texts begin with the value of the same put, or with no put, shortest first. */
type Epoch = readonly Read[]

/** The operations on one key, indexed for the checks. */
interface Key {
  readonly operations: readonly ClientOperation[]
  readonly puts: ByValue
  readonly appends: ByValue
  readonly reads: readonly Read[]
}

const hasUnexpectedText = ({ rest }: Read): boolean => rest !== ''
const textRead = ({ output }: ClientOperation): string => (output ?? '') as string
/** Returns an operation's label for findInversion(). Appends of one value share a label, because a read cannot distinguish them. */
const labelOf = (operation: ClientOperation): unknown => (operation.input.f === 'append' ? written(operation) : operation)

export function checkKeyValue(all: readonly ClientOperation[]): KeyCheck {
  const key = indexKey(all)
  if (!key) return { search: () => asKeyValue(all) }
  const lastRead = key.reads.at(-1)
  const loss = lastRead && !hasUnexpectedText(lastRead) && findLoss(key, lastRead)
  if (loss) return loss
  const unexpected = key.reads.findLast(hasUnexpectedText)
  if (unexpected) {
    const { get, rest } = unexpected
    return { anomaly: wrongRead(get, `has unexpected text, which was not written: ${show(rest)}`, contextOf(all, get)) }
  }
  const shortestFirst = key.reads.toSorted((a, b) => a.appended.length - b.appended.length)
  const epochs = [...grouped(shortestFirst, ({ base }) => base).values()]
  return { anomaly: findContradiction(key, epochs) ?? findDisorder(key, epochs) }
}

/** Leaves out each append of "", and each put of "" that returned while the key was still empty. */
function withoutEmptyWrites(all: readonly ClientOperation[]): ClientOperation[] {
  const firstChange = all.find((one) => one.input.f !== 'get' && written(one) !== '')
  const isBeforeAnyChange = (put: ClientOperation): boolean => !firstChange || precedes(put, firstChange)
  const changesNothing = (one: ClientOperation): boolean => written(one) === '' && (one.input.f === 'append' || isBeforeAnyChange(one))
  return all.filter((one) => !changesNothing(one))
}

/** Indexes the operations and splits the reads. Returns undefined if the reads do not identify their writes. */
function indexKey(all: readonly ClientOperation[]): Key | undefined {
  const operations = withoutEmptyWrites(all)
  const byName = grouped(operations, ({ input }) => input.f)
  const byValue = (f: string): ByValue => grouped(byName.get(f) ?? [], (one) => written(one) as string)
  const puts = byValue('put')
  const appends = byValue('append')
  const gets = byName.get('get') ?? []
  const writeCount = operations.length - gets.length
  // A put of "" repeats the starting value.
  const hasRepeats = puts.has('') || puts.size + appends.size < writeCount
  if (puts.size > 0 && hasRepeats) return undefined
  const splits = splitTexts(gets.map(textRead), puts.keys(), appends.keys())
  if (!splits) return undefined
  const reads = gets.map((get) => ({ get, ...(splits.get(textRead(get)) as Split) }))
  return { operations, puts, appends, reads }
}

/** Finds the writes that a read lacks, although they began after the put that it saw had returned, and returned before the read began. */
function findLoss({ operations, puts, appends }: Key, { get, base, appended }: Read): KeyCheck | undefined {
  const [put] = puts.get(base) ?? []
  const putReturn = put ? returnOf(put) : 0
  const due = operations.filter((one) => one.input.f !== 'get' && one.call > putReturn && precedes(one, get))
  const missing = unaccounted(due, appended)
  if (missing.length === 0) return undefined
  const isRepeated = (write: ClientOperation): boolean => (appends.get(written(write) as string) ?? []).length > 1
  const writes = missing.filter((write) => !isRepeated(write))
  const anomaly = lacks(get, missing, `${due.length} acknowledged ${puts.size > 0 ? 'writes' : 'appends'}`)
  return { anomaly, lost: { count: missing.length, writes } }
}

/** Finds reads that no order of the writes can produce, whatever their timing. */
function findContradiction(key: Key, epochs: readonly Epoch[]): Anomaly | undefined {
  const seenInEarlierEpoch = new Map<string, ClientOperation>()
  for (const epoch of epochs) {
    const longest = epoch.at(-1) as Read
    const anomaly = findDuplicate(key, longest) ?? findFork(epoch, longest)
    if (anomaly) return anomaly
    const { get, appended } = longest
    for (const value of appended) {
      const other = seenInEarlierEpoch.get(value)
      if (other) return wrongRead(get, `has the duplicated value ${show(value)}, which ${nameOf(other)} has after another put`, [other])
    }
    for (const value of appended) seenInEarlierEpoch.set(value, get)
  }
  return undefined
}

/** Finds the values that a read has more often than they were appended. */
function findDuplicate({ appends }: Key, { get, appended }: Read): Anomaly | undefined {
  const timesAppended = (value: string): number => appends.get(value)?.length ?? 0
  const values = [...tally(appended)].filter(([value, timesRead]) => timesRead > timesAppended(value)).map(([value]) => value)
  return values.length > 0 ? wrongRead(get, `has duplicated values: ${describeValues(values)}`) : undefined
}

/** Finds a read that is not a prefix of the longest one in its epoch, such as "ac" beside "abc". */
function findFork(epoch: Epoch, longest: Read): Anomaly | undefined {
  for (const { get, appended } of epoch) {
    const fork = appended.findIndex((value, index) => value !== longest.appended[index])
    if (fork !== -1)
      return wrongRead(longest.get, `has ${show(longest.appended[fork])} where ${nameOf(get)} has ${show(appended[fork])}`, [get])
  }
  return undefined
}

/** Checks the order that the reads spell out against real time. */
function findDisorder(key: Key, epochs: readonly Epoch[]): Anomaly | undefined {
  const inversion = findInversion(key.operations, labelOf, orderOf(key, epochs).map(labelOf))
  if (!inversion) return undefined
  // A read that took effect too early is easier to understand as one that lacks writes.
  const staleRead = key.reads.find(({ get }) => get === inversion.later)
  const loss = staleRead && findLoss(key, staleRead)
  return loss?.anomaly ?? reordered(inversion)
}

/** Returns the operations in the order of their effects. The epoch without a put comes first. */
function orderOf(key: Key, epochs: readonly Epoch[]): ClientOperation[] {
  const blocks = epochs.map((epoch) => blockOf(key, epoch))
  if (key.puts.size === 0) return blocks.flat()
  const beginsWithPut = ([first]: readonly ClientOperation[]): boolean => first?.input.f === 'put'
  const initial = blocks.filter((block) => !beginsWithPut(block))
  // A write that no read has seen can go between any two epochs, so it is a block of its own.
  const seen = new Set(blocks.flat())
  const unseen = key.operations.filter((one) => isOk(one) && !seen.has(one)).map((write) => [write])
  return [...initial, ...sortBlocks([...blocks.filter(beginsWithPut), ...unseen])].flat()
}

/**
 * Returns an epoch's operations in order. The reads "pa" and "pab" give: put "p", append "a", the first get, append "b", the second get.
 * If a value was appended several times, its first append stands for each of them.
 */
function blockOf({ puts, appends }: Key, epoch: Epoch): ClientOperation[] {
  const block = [...(puts.get(epoch[0]?.base ?? '') ?? [])]
  let length = 0
  for (const { get, appended } of epoch) {
    for (const value of appended.slice(length)) block.push(appends.get(value)?.[0] as ClientOperation)
    length = appended.length
    block.push(get)
  }
  return block
}
