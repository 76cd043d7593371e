/**
 * Checks a first-in, first-out queue. With unique values it is linearizable unless a value is unexpected, comes out twice or overtakes
 * another, or the queue is reported empty while it must hold a value. A drain is a series of dequeues that ends with an empty queue.
 */

import { bisect, grouped } from '../../../base/lists.js'
import { outOfScope, unmeasured } from '../../../base/obligations.js'
import { show } from '../../report/parts.js'
import { type Anomaly, anomalyOf, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { dequeued, observes } from '../signatures.js'
import { isOk } from '../streams.js'
import { type KeyCheck, nameOf, returnOf, unaccounted, written, wrongRead } from './key-check.js'
import { reordered } from './real-time.js'

interface Queue {
  readonly enqueues: readonly ClientOperation[]
  readonly byValue: ReadonlyMap<unknown, readonly ClientOperation[]>
  /** The successful dequeues and drains, those of them that found the queue empty, and those with an unknown outcome. */
  readonly takes: readonly ClientOperation[]
  readonly empties: readonly ClientOperation[]
  readonly unknownTakes: readonly ClientOperation[]
}

/** A unique value, which is certainly in the queue from the return of its enqueue to the line `until`. */
interface Stay {
  readonly enqueue: ClientOperation
  readonly take: ClientOperation | undefined
  readonly until: number
}

const never = Number.POSITIVE_INFINITY
const isDrain = ({ input }: ClientOperation): boolean => input.f === 'drain'

const weaker = {
  checked: 'lost, duplicated and unexpected values, and the order of unique values',
  notChecked: 'linearizability of a queue with repeated values, or with other operations during a drain',
}

export function checkQueue(all: readonly ClientOperation[]): KeyCheck {
  const [enqueues, others] = [all.filter(({ input }) => input.f === 'enqueue'), all.filter(({ input }) => input.f !== 'enqueue')]
  const takes = others.filter(isOk)
  const empties = takes.filter((take) => observes('queue', take))
  const queue: Queue = { enqueues, byValue: grouped(enqueues, written), takes, empties, unknownTakes: others.filter((one) => !isOk(one)) }
  const loss = findLoss(queue)
  const stays = staysOf(queue)
  const anomaly = loss.anomaly ?? findSurplus(queue) ?? findOvertaking(stays) ?? findDisorderInDrain(queue) ?? findFalseEmpty(queue, stays)
  const isExact = queue.byValue.size === enqueues.length && !hasConcurrentDrain(all)
  return { ...loss, anomaly, weaker: isExact ? undefined : weaker }
}

function hasConcurrentDrain(all: readonly ClientOperation[]): boolean {
  let lastReturn = 0
  for (const [at, one] of all.entries()) {
    if (!isOk(one)) continue
    if (isDrain(one) && (lastReturn > one.call || (all[at + 1]?.call ?? never) < returnOf(one))) return true
    lastReturn = Math.max(lastReturn, returnOf(one))
  }
  return false
}

/** A dequeue with an unknown outcome may have taken one value, and such a drain any number. */
function findLoss({ enqueues, byValue, takes, empties, unknownTakes }: Queue): KeyCheck {
  const empty = empties.at(-1)
  const due = enqueues.filter((one) => returnOf(one) < (empty?.call ?? 0))
  const missing = unaccounted(due, takes.flatMap(dequeued))
  if (!empty || missing.length === 0) return {}
  const excuses = unknownTakes.filter(({ call }) => call < returnOf(empty))
  const what = `${missing.length} of ${due.length} acknowledged enqueues never came out: ${describeValues(missing.map(written))}`
  if (excuses.some(isDrain)) return { obligations: [unmeasured(`${what}; a drain with an unknown outcome may have taken them`)] }
  const count = missing.length - excuses.length
  if (count <= 0) return { obligations: [outOfScope(`why ${what}; dequeues with an unknown outcome may have taken them`)] }
  const excused = excuses.length > 0 ? `; dequeues with an unknown outcome explain at most ${excuses.length}` : ''
  const problems = new Map(missing.map((one) => [one, 'acknowledged, but missing']))
  return {
    anomaly: anomalyOf(`the queue was empty in line ${empty.return}, but ${what}${excused}`, [empty], problems),
    lost: { count, writes: missing.filter((one) => byValue.get(written(one))?.length === 1) },
  }
}

/** Finds a value that came out more often than it had been enqueued by then. */
function findSurplus({ byValue, takes }: Queue): Anomaly | undefined {
  const taken = new Map<unknown, { count: number; by: ClientOperation }>()
  for (const take of takes.toSorted((a, b) => returnOf(a) - returnOf(b)))
    for (const value of dequeued(take)) {
      const { count = 0, by } = taken.get(value) ?? {}
      taken.set(value, { count: count + 1, by: take })
      if ((byValue.get(value)?.[count]?.call ?? never) < returnOf(take)) continue
      if (by) return wrongRead(take, `has the duplicated value ${show(value)}, which ${nameOf(by)} already took`, [by])
      return wrongRead(take, `has the unexpected value ${show(value)}, which was not enqueued`)
    }
  return undefined
}

/** In the order of the enqueues' returns. The values that never came out leave as early as the unknown takes allow, oldest first. */
function staysOf({ enqueues, byValue, takes, unknownTakes }: Queue): Stay[] {
  const takers = new Map<unknown, ClientOperation>()
  for (const take of takes) for (const value of dequeued(take)) takers.set(value, take)
  let used = 0
  return enqueues
    .filter((one) => byValue.get(written(one))?.length === 1)
    .sort((a, b) => returnOf(a) - returnOf(b))
    .map((enqueue) => {
      const [take, unknown] = [takers.get(written(enqueue)), unknownTakes[used]]
      if (!take && unknown && !isDrain(unknown)) used++
      return { enqueue, take, until: (take ?? unknown)?.call ?? never }
    })
}

function findOvertaking(stays: readonly Stay[]): Anomaly | undefined {
  let longest: Stay | undefined
  let ahead = 0
  for (const { enqueue, take } of stays.toSorted((a, b) => a.enqueue.call - b.enqueue.call)) {
    for (let next = stays[ahead]; next && returnOf(next.enqueue) < enqueue.call; next = stays[++ahead])
      if (next.until > (longest?.until ?? 0)) longest = next
    if (!take || !longest || longest.until < returnOf(take)) continue
    if (longest.take) return reordered({ earlier: longest.enqueue, later: enqueue }, [take, longest.take])
    return wrongRead(take, `skipped ${show(written(longest.enqueue))}, which never came out`, [longest.enqueue, enqueue])
  }
  return undefined
}

function findDisorderInDrain({ byValue, takes }: Queue): Anomaly | undefined {
  for (const drain of takes.filter(isDrain)) {
    let later: ClientOperation | undefined
    for (const value of dequeued(drain)) {
      const [enqueue, repeat] = byValue.get(value) ?? []
      if (!enqueue || repeat) continue
      if (later && returnOf(enqueue) < later.call) return reordered({ earlier: enqueue, later }, [drain])
      if (enqueue.call > (later?.call ?? 0)) later = enqueue
    }
  }
  return undefined
}

function findFalseEmpty({ empties }: Queue, stays: readonly Stay[]): Anomaly | undefined {
  const occupied: { readonly from: number; until: number }[] = []
  for (const { enqueue, until } of stays) {
    const [from, last] = [returnOf(enqueue), occupied.at(-1)]
    if (last && from < last.until) last.until = Math.max(last.until, until)
    else if (from < until) occupied.push({ from, until })
  }
  for (const empty of empties) {
    const span = occupied[bisect(0, occupied.length, (at) => (occupied[at]?.until ?? 0) > returnOf(empty))]
    const held = span && span.from < empty.call && stays.find(({ enqueue, until }) => returnOf(enqueue) < empty.call && until > empty.call)
    if (held) return wrongRead(empty, `found the queue empty while it held ${show(written(held.enqueue))} or later values`, [held.enqueue])
  }
  return undefined
}
