/**
 * Checks a counter. Every read must lie within the bounds that the adds and the earlier reads set. If all adds have one amount, the values
 * of the reads order the history, which decides linearizability. With different amounts that is a subset-sum problem, left to the search.
 */
import { type Anomaly, contextOf } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { isOk } from '../streams.js'
import { asCounter } from '../translate.js'
import { type KeyCheck, type Lost, returnOf, written, wrongRead } from './key-check.js'
import { findInversion, reordered } from './real-time.js'

const isRead = ({ input }: ClientOperation): boolean => input.f === 'read'
const amountOf = (operation: ClientOperation): number => Number(written(operation) ?? operation.output ?? 0)
const sizeOf = (adds: readonly ClientOperation[]): number => adds.reduce((sum, add) => sum + Math.abs(amountOf(add)), 0)

const weaker = {
  checked: 'the bounds that adds and earlier reads set for each read',
  notChecked: 'linearizability of a counter with adds of different amounts; use one amount for an exact check',
}

export function checkCounter(given: readonly ClientOperation[]): KeyCheck {
  const all = given.filter((one) => written(one) !== 0)
  const [reads, adds] = [all.filter(isRead), all.filter((one) => !isRead(one))]
  if (!Number.isSafeInteger(sizeOf(adds))) return { undecided: 'the amounts added to a counter sum to 2^53 or more' }
  const anomaly = findOutOfBounds(all)
  if (anomaly) return { anomaly, lost: lostAdds(adds, reads.at(-1) as ClientOperation) }
  const [amount = 1, other] = new Set(adds.map(amountOf))
  if (other !== undefined) return { weaker, search: () => asCounter(all) }
  const order: unknown[] = []
  let counted = 0
  for (const read of reads.toSorted((a, b) => (amountOf(a) - amountOf(b)) / amount)) {
    if (amountOf(read) % amount !== 0)
      return { anomaly: wrongRead(read, `has the unexpected value ${read.output}: every add is of ${amount}`) }
    for (; counted < amountOf(read) / amount; counted++) order.push(amount)
    order.push(read)
  }
  const found = findInversion(all, (one) => written(one) ?? one, order)
  return { anomaly: found && reordered(found) }
}

/** Bounds on the sum of the increments, or of the decrements, that have taken effect. */
class Total {
  /** The adds that were called. */
  most = 0
  #acknowledged = 0
  /** The adds that were called and will succeed. */
  #promised = 0
  /** What reads have shown: in all, and of the adds with an unknown outcome. */
  #shown = 0
  #shownUnknown = 0

  get least(): number {
    return Math.max(this.#shown, this.#acknowledged + this.#shownUnknown)
  }

  call(add: ClientOperation): void {
    this.most += Math.abs(amountOf(add))
    if (isOk(add)) this.#promised += Math.abs(amountOf(add))
  }

  acknowledge(add: ClientOperation): void {
    this.#acknowledged += Math.abs(amountOf(add))
  }

  show(least: number): void {
    this.#shown = Math.max(this.#shown, least)
    this.#shownUnknown = Math.max(this.#shownUnknown, least - this.#promised)
  }
}

function findOutOfBounds(all: readonly ClientOperation[]): Anomaly | undefined {
  const [up, down] = [new Total(), new Total()]
  const totalOf = (add: ClientOperation): Total => (amountOf(add) > 0 ? up : down)
  const leastAtCall = new Map<ClientOperation, [up: number, down: number]>()
  let called = 0
  let previous: ClientOperation[] = []
  for (const one of all.filter(isOk).sort((a, b) => returnOf(a) - returnOf(b))) {
    for (let next = all[called]; next && next.call < returnOf(one); next = all[++called])
      if (isRead(next)) leastAtCall.set(next, [up.least, down.least])
      else totalOf(next).call(next)
    const atCall = leastAtCall.get(one)
    if (!atCall) {
      totalOf(one).acknowledge(one)
      continue
    }
    const [upLeast, downLeast] = atCall
    const [value, least, most] = [amountOf(one), upLeast - down.most, up.most - downLeast]
    const bound = value < least ? `${least} or more` : value > most && `${most} or less`
    if (bound) return wrongRead(one, `has ${value}, but the counter is at ${bound}`, [...previous, ...contextOf(all, one)])
    up.show(value + downLeast)
    down.show(upLeast - value)
    previous = [one]
  }
  return undefined
}

/** The fewest adds that the last read lacks. With both signs, a lost increment looks like a duplicated decrement. */
function lostAdds(adds: readonly ClientOperation[], last: ClientOperation): Lost | undefined {
  const [sign = 1, other] = new Set(adds.map((add) => Math.sign(amountOf(add))))
  const due = adds.filter((add) => returnOf(add) < last.call)
  const shortfall = sizeOf(due) - Math.max(0, sign * amountOf(last))
  const largest = due.reduce((most, add) => Math.max(most, sign * amountOf(add)), 1)
  return other === undefined && shortfall > 0 ? { count: Math.ceil(shortfall / largest), writes: [] } : undefined
}
