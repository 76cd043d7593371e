/**
 * A model of an initially empty, grow-only set under add and read.
 *
 * Adds commute, so a search over their orders would take exponential time. The reads settle the order instead: if any order is valid, so is
 * the one that sorts the elements by the smallest read that contains them, and then by their first call. The state is a count in that order.
 */
import type { Operation } from '../../history.js'
import type { Model } from '../model.js'
import type { Scalar } from './register.js'

export type SetInput = { readonly type: 'add'; readonly value: Scalar } | { readonly type: 'read' }

/** The distinct elements for a read, and null for an add. */
export type SetOutput = readonly Scalar[] | null

const elementsShown = 8

export function describeElements(elements: readonly Scalar[]): string {
  const shown = elements.slice(0, elementsShown).map((element) => JSON.stringify(element))
  return shown.join(', ') + (elements.length > shown.length ? ` and ${elements.length - shown.length} more` : '')
}

/** The model is valid only for these operations, which must be in call order and must not include failed ones. */
export function setModelOf(operations: readonly Operation<SetInput, SetOutput>[]): Model<number, SetInput, SetOutput> {
  const rank = new Map<Scalar, number>()
  for (const { input } of operations) if (input.type === 'add') rank.set(input.value, Number.MAX_SAFE_INTEGER)
  const added = [...rank.keys()]
  for (const { output } of operations)
    for (const element of output ?? []) rank.set(element, Math.min(rank.get(element) ?? 0, output?.length ?? 0))
  const order = added.sort((a, b) => (rank.get(a) ?? 0) - (rank.get(b) ?? 0))
  const positions = new Map(order.map((element, at) => [element, at]))
  const positionOf = (element: Scalar): number => positions.get(element) ?? Number.POSITIVE_INFINITY
  return {
    name: 'set',
    initial: 0,
    apply: (size, input) =>
      input.type === 'read'
        ? { state: size, output: order.slice(0, size) }
        : { state: Math.max(size, positionOf(input.value) + 1), output: null },
    permits: (before, after) => after <= before + 1,
    accepts: (expected, seen) =>
      expected && seen ? seen.length === expected.length && seen.every((element) => positionOf(element) < seen.length) : expected === seen,
    changesNothing: (input) => input.type === 'read',
    key: (size) => size,
    describeState: (size) => `the set has ${size} elements`,
    describe: (input) => (input.type === 'read' ? 'read' : `add ${JSON.stringify(input.value)}`),
    describeOutput: (output) => (output ? `[${describeElements(output)}]` : 'done'),
  }
}
