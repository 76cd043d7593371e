/** Decides the linearizability of a grow-only set. The reads must contain one another, and their sizes then order the adds. */

import { bisect, grouped } from '../../../base/lists.js'
import { type Anomaly, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { type KeyCheck, lacks, nameOf, returnOf, written, wrongRead } from './key-check.js'
import { findInversion, reordered } from './real-time.js'

/** An element enters the set between the first call and the first return among its adds. */
interface Element {
  readonly firstCalled: ClientOperation
  readonly firstReturned: ClientOperation
}

const elementsOf = ({ output }: ClientOperation): readonly unknown[] => (output ?? []) as unknown[]
const isAdd = ({ input }: ClientOperation): boolean => input.f === 'add'

export function checkSet(all: readonly ClientOperation[]): KeyCheck {
  const [adds, reads] = [all.filter(isAdd), all.filter((one) => !isAdd(one))]
  const elements = new Map<unknown, Element>()
  for (const [value, same] of grouped(adds, written))
    elements.set(value, {
      firstCalled: same[0] as ClientOperation,
      firstReturned: same.reduce((a, b) => (returnOf(b) < returnOf(a) ? b : a)),
    })
  const byReturn = [...elements.values()].map(({ firstReturned }) => firstReturned).sort((a, b) => returnOf(a) - returnOf(b))
  // The last read comes first, because it shows what was lost for good.
  for (const read of reads.toReversed()) {
    const seen = new Set(elementsOf(read))
    const due = bisect(0, byReturn.length, (at) => returnOf(byReturn[at] ?? {}) > read.call)
    const missing = byReturn.slice(0, due).filter((add) => !seen.has(written(add)))
    const lost = read === reads.at(-1) ? { count: missing.length, writes: missing } : undefined
    if (missing.length > 0) return { anomaly: lacks(read, missing, `${due} acknowledged adds`), lost }
    const unexpected = elementsOf(read).filter(
      (value) => (elements.get(value)?.firstCalled.call ?? Number.POSITIVE_INFINITY) > returnOf(read),
    )
    if (unexpected.length > 0) return { anomaly: wrongRead(read, `has elements that were not added: ${describeValues(unexpected)}`) }
    if (seen.size < elementsOf(read).length) return { anomaly: wrongRead(read, 'has an element twice') }
  }
  return { anomaly: findDisorder(reads, (value) => elements.get(value) as Element, [...elements.values()]) }
}

function findDisorder(
  reads: readonly ClientOperation[],
  elementOf: (value: unknown) => Element,
  elements: readonly Element[],
): Anomaly | undefined {
  const order: unknown[] = []
  const seen = new Set<unknown>()
  let previous: ClientOperation | undefined
  for (const read of reads.toSorted((a, b) => elementsOf(a).length - elementsOf(b).length)) {
    const fresh = elementsOf(read).filter((value) => !seen.has(value))
    if (previous && seen.size + fresh.length > elementsOf(read).length)
      return wrongRead(read, `and ${nameOf(previous)} each have an element that the other lacks`, [previous])
    for (const value of fresh.sort((a, b) => elementOf(a).firstCalled.call - elementOf(b).firstCalled.call)) {
      seen.add(value)
      order.push(value)
    }
    order.push(read)
    previous = read
  }
  const entries = elements.map(({ firstCalled, firstReturned }) =>
    firstCalled === firstReturned ? firstCalled : { ...firstReturned, call: firstCalled.call },
  )
  const operations = [...entries, ...reads].sort((a, b) => a.call - b.call)
  const found = findInversion(operations, (one) => (isAdd(one) ? written(one) : one), order)
  const original = (one: ClientOperation, which: keyof Element): ClientOperation => (isAdd(one) ? elementOf(written(one))[which] : one)
  return found && reordered({ earlier: original(found.earlier, 'firstReturned'), later: original(found.later, 'firstCalled') })
}
