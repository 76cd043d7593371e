/**
 * Checks a counter. Every read must lie within the bounds that the adds and the earlier reads set. If all adds have one amount, the values
 * of the reads order the history, which decides linearizability. With different amounts that is a subset-sum problem, left to the search.
 */
import { type Anomaly, contextOf } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { isOk } from '../streams.js'
import { asCounter } from '../translate.js'
import { byReturn, type KeyCheck, type Lost, precedes, written, wrongRead } from './key-check.js'
import { findInversion, reordered } from './real-time.js'

const isRead = ({ input }: ClientOperation): boolean => input.f === 'read'
const isAdd = ({ input }: ClientOperation): boolean => input.f === 'add'
const amountOf = (add: ClientOperation): number => Number(written(add))
const valueRead = (read: ClientOperation): number => Number(read.output ?? 0)
const absoluteSum = (adds: readonly ClientOperation[]): number => adds.reduce((sum, add) => sum + Math.abs(amountOf(add)), 0)

const weaker = {
  checked: 'the bounds that adds and earlier reads set for each read',
  notChecked: 'linearizability of a counter with adds of different amounts; use one amount for an exact check',
}

export function checkCounter(all: readonly ClientOperation[]): KeyCheck {
  const operations = all.filter((one) => isRead(one) || amountOf(one) !== 0)
  const adds = operations.filter(isAdd)
  if (!Number.isSafeInteger(absoluteSum(adds))) return { undecided: 'the amounts added to a counter sum to 2^53 or more' }
  const anomaly = findOutOfBounds(operations)
  if (anomaly) return { anomaly, lost: lostAdds(adds, operations.findLast(isRead) as ClientOperation) }
  const amounts = new Set(adds.map(amountOf))
  if (amounts.size > 1) return { weaker, search: () => asCounter(operations) }
  const [amount = 1] = amounts
  return { anomaly: findDisorder(operations, amount) }
}

/** Checks the order of a counter whose adds all have one amount. If that is 2, reads of 2 and 6 need: add, read → 2, add, add, read → 6. */
function findDisorder(operations: readonly ClientOperation[], amount: number): Anomaly | undefined {
  const addsSeenBy = (read: ClientOperation): number => valueRead(read) / amount
  const order: ('add' | ClientOperation)[] = []
  let addsInOrder = 0
  for (const read of operations.filter(isRead).sort((a, b) => addsSeenBy(a) - addsSeenBy(b))) {
    if (valueRead(read) % amount !== 0) return wrongRead(read, `has the unexpected value ${read.output}: every add is of ${amount}`)
    for (; addsInOrder < addsSeenBy(read); addsInOrder++) order.push('add')
    order.push(read)
  }
  const inversion = findInversion(operations, (one) => (isAdd(one) ? 'add' : one), order)
  return inversion && reordered(inversion)
}

/** Bounds on the sum of the increments that have taken effect so far, or on that of the decrements. Both sums are positive. */
class Total {
  /** The upper bound: the sum of all adds that were called. */
  most = 0
  /** The sum of the adds that have returned. */
  #acknowledged = 0
  /** The sum of the called adds that succeed, whether or not they have returned yet. */
  #successful = 0
  /** The highest total that a read has proved. */
  #proved = 0
  /** How much of a proved total must have come from adds with an unknown outcome. */
  #provedUnknown = 0

  /** The lower bound. */
  get least(): number {
    return Math.max(this.#proved, this.#acknowledged + this.#provedUnknown)
  }

  onCall(add: ClientOperation): void {
    this.most += Math.abs(amountOf(add))
    if (isOk(add)) this.#successful += Math.abs(amountOf(add))
  }

  onReturn(add: ClientOperation): void {
    this.#acknowledged += Math.abs(amountOf(add))
  }

  proveAtLeast(total: number): void {
    this.#proved = Math.max(this.#proved, total)
    this.#provedUnknown = Math.max(this.#provedUnknown, total - this.#successful)
  }
}

/** The lower bounds on the sum of the increments (`up`) and on that of the decrements (`down`) when a read was called. */
type Certain = Readonly<Record<'up' | 'down', number>>

/**
 * Replays the calls and returns, and finds the first read that is too low or too high. A read must count what was certain at its call,
 * and may count what was called before its return. If `add 5` has returned and `add -2` is running, it must lie between 3 and 5.
 */
function findOutOfBounds(all: readonly ClientOperation[]): Anomaly | undefined {
  const up = new Total()
  const down = new Total()
  const totalOf = (add: ClientOperation): Total => (amountOf(add) > 0 ? up : down)
  const certainAtCall = new Map<ClientOperation, Certain>()
  let called = 0
  let previousRead: ClientOperation[] = []
  for (const returned of all.filter(isOk).sort(byReturn)) {
    // First replay the calls that come before this return.
    for (let next = all[called]; next && !precedes(returned, next); next = all[++called]) {
      if (isAdd(next)) totalOf(next).onCall(next)
      else certainAtCall.set(next, { up: up.least, down: down.least })
    }
    if (isAdd(returned)) {
      totalOf(returned).onReturn(returned)
      continue
    }
    const value = valueRead(returned)
    const certain = certainAtCall.get(returned) as Certain
    const lowest = certain.up - down.most
    const highest = up.most - certain.down
    if (value < lowest || value > highest) {
      const bound = value < lowest ? `${lowest} or more` : `${highest} or less`
      return wrongRead(returned, `has ${value}, but the counter is at ${bound}`, [...previousRead, ...contextOf(all, returned)])
    }
    // The value is the increments minus the decrements, so a lower bound on either gives one on the other.
    up.proveAtLeast(value + certain.down)
    down.proveAtLeast(certain.up - value)
    previousRead = [returned]
  }
  return undefined
}

/**
 * Returns the smallest number of lost adds that explains the last read. After adds of 3, 3 and 1, a read of 3 is short by 4, so at least
 * two adds were lost. Returns undefined if the adds have both signs, because a lost increment then looks like a duplicated decrement.
 */
function lostAdds(adds: readonly ClientOperation[], lastRead: ClientOperation): Lost | undefined {
  const signs = new Set(adds.map((add) => Math.sign(amountOf(add))))
  if (signs.size > 1) return undefined
  const [sign = 1] = signs
  const acknowledged = adds.filter((add) => precedes(add, lastRead))
  const counted = Math.max(0, sign * valueRead(lastRead))
  const shortfall = absoluteSum(acknowledged) - counted
  const largestAdd = acknowledged.reduce((largest, add) => Math.max(largest, Math.abs(amountOf(add))), 1)
  return shortfall > 0 ? { count: Math.ceil(shortfall / largestAdd), writes: [] } : undefined
}
