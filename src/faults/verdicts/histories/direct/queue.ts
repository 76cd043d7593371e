/**
 * Checks a first-in, first-out queue. With unique values it is linearizable unless a value is unexpected, comes out twice or overtakes
 * another, or the queue is reported empty while it must hold a value. A drain is a series of dequeues that ends with an empty queue.
 */

import { bisect, grouped } from '../../../../base/lists.js'
import { outOfScope, unmeasured } from '../../../../base/obligations.js'
import { show } from '../../report/parts.js'
import { type Anomaly, anomalyOf, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { dequeued, observes } from '../signatures.js'
import { isOk } from '../streams.js'
import { byReturn, type KeyCheck, nameOf, precedes, returnOf, unaccounted, written, wrongRead } from './key-check.js'
import { reordered } from './real-time.js'

/** The operations on one queue, in call order. A take is a dequeue or a drain. */
interface Queue {
  readonly enqueues: readonly ClientOperation[]
  /** The enqueues of each value. */
  readonly byValue: ReadonlyMap<unknown, readonly ClientOperation[]>
  /** The successful takes. */
  readonly takes: readonly ClientOperation[]
  /** The successful takes that showed an empty queue: drains, and dequeues that returned null. */
  readonly empties: readonly ClientOperation[]
  /** The takes with an unknown outcome. */
  readonly unknownTakes: readonly ClientOperation[]
}

/** The time in which a unique value is certainly in the queue: from the return of its enqueue to the line `until`. */
interface Stay {
  readonly enqueue: ClientOperation
  /** The take that returned the value, if any did. */
  readonly take: ClientOperation | undefined
  readonly until: number
}

const never = Number.POSITIVE_INFINITY
const isDrain = ({ input }: ClientOperation): boolean => input.f === 'drain'
const isUnique = ({ byValue }: Queue, enqueue: ClientOperation): boolean => byValue.get(written(enqueue))?.length === 1

const weaker = {
  checked: 'lost, duplicated and unexpected values, and the order of unique values',
  notChecked: 'linearizability of a queue with repeated values, or with other operations during a drain',
}

export function checkQueue(all: readonly ClientOperation[]): KeyCheck {
  const enqueues = all.filter(({ input }) => input.f === 'enqueue')
  const others = all.filter(({ input }) => input.f !== 'enqueue')
  const takes = others.filter(isOk)
  const empties = takes.filter((take) => observes('queue', take))
  const queue: Queue = { enqueues, byValue: grouped(enqueues, written), takes, empties, unknownTakes: others.filter((one) => !isOk(one)) }
  const loss = findLoss(queue)
  const stays = staysOf(queue)
  const anomaly = loss.anomaly ?? findSurplus(queue) ?? findOvertaking(stays) ?? findDisorderInDrain(queue) ?? findFalseEmpty(queue, stays)
  const hasUniqueValues = queue.byValue.size === enqueues.length
  const isExact = hasUniqueValues && !hasConcurrentDrain(all)
  return { ...loss, anomaly, weaker: isExact ? undefined : weaker }
}

function hasConcurrentDrain(all: readonly ClientOperation[]): boolean {
  let lastReturn = 0
  for (const [at, one] of all.entries()) {
    if (!isOk(one)) continue
    const next = all[at + 1]
    const overlapsEarlier = lastReturn > one.call
    const overlapsLater = next !== undefined && !precedes(one, next)
    if (isDrain(one) && (overlapsEarlier || overlapsLater)) return true
    lastReturn = Math.max(lastReturn, returnOf(one))
  }
  return false
}

/**
 * Finds the values that were enqueued before the queue was last seen empty, and never came out. A dequeue with an unknown outcome may have
 * taken one of them, and a drain with an unknown outcome any number.
 */
function findLoss(queue: Queue): KeyCheck {
  const { enqueues, takes, empties, unknownTakes } = queue
  const empty = empties.at(-1)
  if (!empty) return {}
  const due = enqueues.filter((enqueue) => precedes(enqueue, empty))
  const missing = unaccounted(due, takes.flatMap(dequeued))
  if (missing.length === 0) return {}
  const excuses = unknownTakes.filter(({ call }) => call < returnOf(empty))
  const what = `${missing.length} of ${due.length} acknowledged enqueues never came out: ${describeValues(missing.map(written))}`
  if (excuses.some(isDrain)) return { obligations: [unmeasured(`${what}; a drain with an unknown outcome may have taken them`)] }
  const count = missing.length - excuses.length
  if (count <= 0) return { obligations: [outOfScope(`why ${what}; dequeues with an unknown outcome may have taken them`)] }
  const excused = excuses.length > 0 ? `; dequeues with an unknown outcome explain at most ${excuses.length}` : ''
  const problems = new Map(missing.map((one) => [one, 'acknowledged, but missing']))
  return {
    anomaly: anomalyOf(`the queue was empty in line ${empty.return}, but ${what}${excused}`, [empty], problems),
    lost: { count, writes: missing.filter((one) => isUnique(queue, one)) },
  }
}

/** Finds a value that came out more often than it had been enqueued by then. */
function findSurplus({ byValue, takes }: Queue): Anomaly | undefined {
  const taken = new Map<unknown, { count: number; by: ClientOperation }>()
  for (const take of takes.toSorted(byReturn))
    for (const value of dequeued(take)) {
      const { count = 0, by } = taken.get(value) ?? {}
      taken.set(value, { count: count + 1, by: take })
      const unusedEnqueue = byValue.get(value)?.[count]
      if (unusedEnqueue && !precedes(take, unusedEnqueue)) continue
      if (by) return wrongRead(take, `has the duplicated value ${show(value)}, which ${nameOf(by)} already took`, [by])
      return wrongRead(take, `has the unexpected value ${show(value)}, which was not enqueued`)
    }
  return undefined
}

/**
 * Returns the stay of each unique value, in the order of the enqueues' returns. A stay ends when the value's take is called. The values
 * that never came out are assigned to the takes with an unknown outcome, oldest first, and stay for ever once those are used up.
 */
function staysOf(queue: Queue): Stay[] {
  const takeOf = new Map<unknown, ClientOperation>()
  for (const take of queue.takes) for (const value of dequeued(take)) takeOf.set(value, take)
  const uniqueEnqueues = queue.enqueues.filter((one) => isUnique(queue, one)).sort(byReturn)
  let unknownTakesUsed = 0
  return uniqueEnqueues.map((enqueue) => {
    const take = takeOf.get(written(enqueue))
    if (take) return { enqueue, take, until: take.call }
    const unknownTake = queue.unknownTakes[unknownTakesUsed]
    // A drain can have taken any number of values, so it stays available for the next one.
    if (unknownTake && !isDrain(unknownTake)) unknownTakesUsed++
    return { enqueue, take: undefined, until: unknownTake?.call ?? never }
  })
}

/** Finds a value that came out while an older one was still in the queue, as in: enqueue 1, enqueue 2, dequeue → 2. */
function findOvertaking(stays: readonly Stay[]): Anomaly | undefined {
  // The first `ahead` stays were enqueued before the current one. Among them, `longest` ends last.
  let ahead = 0
  let longest: Stay | undefined
  for (const { enqueue, take } of stays.toSorted((a, b) => a.enqueue.call - b.enqueue.call)) {
    for (let older = stays[ahead]; older && precedes(older.enqueue, enqueue); older = stays[++ahead])
      if (!longest || older.until > longest.until) longest = older
    if (!take || !longest) continue
    const canOlderValuesLeaveFirst = longest.until < returnOf(take)
    if (canOlderValuesLeaveFirst) continue
    if (longest.take) return reordered({ earlier: longest.enqueue, later: enqueue }, [take, longest.take])
    return wrongRead(take, `skipped ${show(written(longest.enqueue))}, which never came out`, [longest.enqueue, enqueue])
  }
  return undefined
}

/** Finds two unique values that one drain returned in the wrong order, as in: enqueue 1, enqueue 2, drain → [2, 1]. */
function findDisorderInDrain(queue: Queue): Anomaly | undefined {
  for (const drain of queue.takes.filter(isDrain)) {
    let lastCalled: ClientOperation | undefined
    for (const value of dequeued(drain)) {
      const enqueue = queue.byValue.get(value)?.[0]
      if (!enqueue || !isUnique(queue, enqueue)) continue
      if (lastCalled && precedes(enqueue, lastCalled)) return reordered({ earlier: enqueue, later: lastCalled }, [drain])
      if (!lastCalled || enqueue.call > lastCalled.call) lastCalled = enqueue
    }
  }
  return undefined
}

/** Finds a take that reported an empty queue, although the queue held some value from its call to its return. */
function findFalseEmpty({ empties }: Queue, stays: readonly Stay[]): Anomaly | undefined {
  const spans = occupiedSpans(stays)
  for (const empty of empties) {
    const endsAfterTake = (index: number): boolean => (spans[index] as Span).until > returnOf(empty)
    const span = spans[bisect(0, spans.length, endsAfterTake)]
    const wasAlwaysOccupied = span !== undefined && span.from < empty.call
    if (!wasAlwaysOccupied) continue
    const held = stays.find(({ enqueue, until }) => precedes(enqueue, empty) && until > empty.call)
    if (held) return wrongRead(empty, `found the queue empty while it held ${show(written(held.enqueue))} or later values`, [held.enqueue])
  }
  return undefined
}

/** A range of lines in which the queue is never empty. */
interface Span {
  readonly from: number
  until: number
}

/** Merges the stays that overlap. Stays in lines 2-5, 4-9 and 12-13 give the spans 2-9 and 12-13. */
function occupiedSpans(stays: readonly Stay[]): Span[] {
  const spans: Span[] = []
  for (const { enqueue, until } of stays) {
    const from = returnOf(enqueue)
    const last = spans.at(-1)
    if (last && from < last.until) last.until = Math.max(last.until, until)
    else if (from < until) spans.push({ from, until })
  }
  return spans
}
