/**
 * Decides the linearizability of a set that only grows. Each read must contain every smaller read, so the reads fix the order of the adds.
 * For example, the reads [2] and [1, 2] give the order: add 2, the first read, add 1, the second read.
 */

import { bisect, grouped } from '../../../../base/lists.js'
import { type Anomaly, describeValues } from '../anomaly.js'
import type { ClientOperation } from '../history-reader.js'
import { byCall, byReturn, type KeyCheck, lacks, nameOf, precedes, returnOf, written, wrongRead } from './key-check.js'
import { findInversion, reordered } from './real-time.js'

/** An element may be added several times. It enters the set between the first call and the first return among those adds. */
interface Element {
  readonly firstCalled: ClientOperation
  readonly firstReturned: ClientOperation
}

/** The elements by their values. */
type Elements = ReadonlyMap<unknown, Element>

const valuesOf = (read: ClientOperation): readonly unknown[] => (read.output ?? []) as unknown[]
const isAdd = ({ input }: ClientOperation): boolean => input.f === 'add'

export function checkSet(all: readonly ClientOperation[]): KeyCheck {
  const reads = all.filter((one) => !isAdd(one))
  const elements = elementsOf(all.filter(isAdd))
  const adds = [...elements.values()].map(({ firstReturned }) => firstReturned).sort(byReturn)
  // The last read is checked first, because it shows what was lost permanently.
  for (const read of reads.toReversed()) {
    const seen = new Set(valuesOf(read))
    const acknowledged = bisect(0, adds.length, (index) => !precedes(adds[index] as ClientOperation, read))
    const missing = adds.slice(0, acknowledged).filter((add) => !seen.has(written(add)))
    if (missing.length > 0) {
      const lost = read === reads.at(-1) ? { count: missing.length, writes: missing } : undefined
      return { anomaly: lacks(read, missing, `${acknowledged} acknowledged adds`), lost }
    }
    const unexpected = valuesOf(read).filter((value) => !canSee(read, elements.get(value)))
    if (unexpected.length > 0) return { anomaly: wrongRead(read, `has elements that were not added: ${describeValues(unexpected)}`) }
    if (seen.size < valuesOf(read).length) return { anomaly: wrongRead(read, 'has an element twice') }
  }
  return { anomaly: findDisorder(reads, elements) }
}

function elementsOf(adds: readonly ClientOperation[]): Elements {
  const elements = new Map<unknown, Element>()
  for (const [value, addsOfValue] of grouped(adds, written)) {
    const firstReturned = addsOfValue.reduce((first, add) => (returnOf(add) < returnOf(first) ? add : first))
    elements.set(value, { firstCalled: addsOfValue[0] as ClientOperation, firstReturned })
  }
  return elements
}

const canSee = (read: ClientOperation, element: Element | undefined): boolean =>
  element !== undefined && !precedes(read, element.firstCalled)

/** Puts the reads in order of size, with each value before the first read that has it. Returns what is wrong with that order. */
function findDisorder(reads: readonly ClientOperation[], elements: Elements): Anomaly | undefined {
  const firstCallOf = (value: unknown): number => (elements.get(value) as Element).firstCalled.call
  const order: unknown[] = []
  const seen = new Set<unknown>()
  let previous: ClientOperation | undefined
  for (const read of reads.toSorted((a, b) => valuesOf(a).length - valuesOf(b).length)) {
    const newValues = valuesOf(read).filter((value) => !seen.has(value))
    const hasAllSeenValues = valuesOf(read).length === seen.size + newValues.length
    if (previous && !hasAllSeenValues)
      return wrongRead(read, `and ${nameOf(previous)} each have an element that the other lacks`, [previous])
    for (const value of newValues.sort((a, b) => firstCallOf(a) - firstCallOf(b))) {
      seen.add(value)
      order.push(value)
    }
    order.push(read)
    previous = read
  }
  return checkRealTime(reads, elements, order)
}

/** Checks an order of values and reads against real time. The adds of one element count as a single operation. */
function checkRealTime(reads: readonly ClientOperation[], elements: Elements, order: readonly unknown[]): Anomaly | undefined {
  const mergedAdds = [...elements.values()].map(({ firstCalled, firstReturned }) =>
    firstCalled === firstReturned ? firstCalled : { ...firstReturned, call: firstCalled.call },
  )
  const labelOf = (one: ClientOperation): unknown => (isAdd(one) ? written(one) : one)
  const inversion = findInversion([...mergedAdds, ...reads].sort(byCall), labelOf, order)
  if (!inversion) return undefined
  // The report shows the client's own adds in place of the merged ones.
  const { earlier, later } = inversion
  return reordered({
    earlier: elements.get(written(earlier))?.firstReturned ?? earlier,
    later: elements.get(written(later))?.firstCalled ?? later,
  })
}
