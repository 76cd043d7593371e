/**
 * The linearizability checker (Herlihy and Wing, 1990). A history is linearizable if some total order of its operations respects real time
 * and makes a sequential model return every observed response.
 *
 * For example, `write 1` runs from time 0 to 5. A read from 1 to 2 may return the old value or 1, but a read from 6 to 7 must return 1.
 * An operation with an unknown outcome has no return. It can be linearized at any point after its call, or not at all.
 *
 * order-search.ts looks for the order. This file splits a history into independent partitions, such as keys, and searches each (Horn and
 * Kroening, "Faster linearizability checking via P-compositionality", 2015). The problem is NP-complete, so the searches share a budget,
 * and the verdict is 'unknown' if that runs out.
 */
import { grouped } from '../../../base/lists.js'
import type { Operation } from '../history.js'
import type { Model } from './model.js'
import { OrderSearch } from './order-search.js'

export interface LinearizableOptions {
  /** The maximum number of model steps for the whole history. */
  readonly stepsMax?: number
  /** Roughly the most memory that the search may keep. Default: no limit. */
  readonly bytesMax?: number
}

/** An operation that could not be linearized. */
interface Unplaced<Input, Output> {
  readonly operation: Operation<Input, Output>
  /** The response that the model gives to the operation after the counterexample's `prefix`. */
  readonly expected: Output
}

/** Explains why a history is not linearizable. */
export interface Counterexample<Input, Output> {
  /** The partition that is not linearizable. */
  readonly partition: string
  /** The longest valid partial order found. */
  readonly prefix: readonly Operation<Input, Output>[]
  /** One of these operations had to come next, and none was valid. */
  readonly unplaced: readonly Unplaced<Input, Output>[]
  /** A description of the state after the prefix. */
  readonly state: string
}

export type Linearizability<Input, Output> =
  /** `order` has one valid order for each partition. */
  | { readonly verdict: 'ok'; readonly steps: number; readonly order: ReadonlyMap<string, readonly Operation<Input, Output>[]> }
  | { readonly verdict: 'illegal'; readonly steps: number; readonly counterexample: Counterexample<Input, Output> }
  /** `reached` is the length of the longest valid order found in the unfinished partition. */
  | { readonly verdict: 'unknown'; readonly steps: number; readonly partition: string; readonly reached: number }

/** The default step limit, which takes a few seconds with small states. */
const linearizableStepsMax = 2_000_000

/** A search runs this many steps at a time. In between, it checks the budget and yields. */
const stepsPerSlice = 4096

/** Checks a history. Failed operations had no effect and are ignored. */
export function checkLinearizable<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  options: LinearizableOptions = {},
): Linearizability<Input, Output> {
  const search = searchLinearizable(model, operations, options)
  while (true) {
    const { done, value } = search.next()
    if (done) return value
  }
}

/** As checkLinearizable, but it yields every few thousand steps, so that the caller can do other work or give up. */
export function* searchLinearizable<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  { stepsMax = linearizableStepsMax, bytesMax = Number.POSITIVE_INFINITY }: LinearizableOptions,
): Generator<void, Linearizability<Input, Output>> {
  const effective = operations.filter(({ outcome }) => outcome !== 'failed')
  const partitions = grouped(effective, ({ input }) => model.partition?.(input) ?? '')
  const unfinished = new Set([...partitions].map(([partition, part]) => ({ partition, part, search: new OrderSearch(model, part) })))
  const order = new Map<string, readonly Operation<Input, Output>[]>()
  const budget = new Budget(stepsMax, bytesMax)
  // The partitions take turns of doubling length, so that a hard partition cannot hide an easy violation in another.
  for (let slices = 1; unfinished.size > 0; slices *= 2) {
    for (const entry of unfinished) {
      const { partition, part, search } = entry
      const verdict = yield* budget.spendOn(search, slices)
      if (verdict === 'illegal')
        return { verdict, steps: budget.steps, counterexample: { partition, ...explainDeadEnd(model, part, search) } }
      if (verdict === 'ok') {
        order.set(partition, search.order())
        unfinished.delete(entry)
      }
    }
    const [hard] = unfinished
    if (hard && budget.isSpent)
      return { verdict: 'unknown', steps: budget.steps, partition: hard.partition, reached: hard.search.longest().prefix.length }
  }
  return { verdict: 'ok', steps: budget.steps, order }
}

/** The steps and the memory that the searches of all partitions share. */
class Budget {
  steps = 0
  #bytes = 0
  #stepsAtLastYield = 0
  readonly #stepsMax: number
  readonly #bytesMax: number

  constructor(stepsMax: number, bytesMax: number) {
    this.#stepsMax = stepsMax
    this.#bytesMax = bytesMax
  }

  get isSpent(): boolean {
    return this.steps >= this.#stepsMax || this.#bytes >= this.#bytesMax
  }

  /** Continues a search for at most this many slices, and returns its verdict. */
  *spendOn<State, Input, Output>(search: OrderSearch<State, Input, Output>, slices: number): Generator<void, 'ok' | 'illegal' | 'unknown'> {
    // A partition without successful operations is decided even if no steps are left.
    let verdict = search.run(0)
    for (let slice = 0; slice < slices && verdict === 'unknown' && !this.isSpent; slice++) {
      const before = { steps: search.steps, bytes: search.bytes }
      verdict = search.run(Math.min(stepsPerSlice, this.#stepsMax - this.steps))
      this.steps += search.steps - before.steps
      this.#bytes += search.bytes - before.bytes
      if (this.steps - this.#stepsAtLastYield >= stepsPerSlice) {
        this.#stepsAtLastYield = this.steps
        yield
      }
    }
    return verdict
  }
}

/** Returns the longest order that a failed search found, and the operations of which one had to come next. */
function explainDeadEnd<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  search: OrderSearch<State, Input, Output>,
): Omit<Counterexample<Input, Output>, 'partition'> {
  const { prefix, state } = search.longest()
  const placed = new Set(prefix)
  const rest = operations.filter((operation) => operation.outcome === 'ok' && !placed.has(operation))
  const firstReturn = rest.reduce((first, operation) => Math.min(first, operation.return ?? first), Number.POSITIVE_INFINITY)
  const unplaced = rest
    .filter(({ call }) => call <= firstReturn)
    .map((operation) => ({ operation, expected: model.apply(state, operation.input, operation.output).output }))
  return { prefix, unplaced, state: model.describeState?.(state) ?? String(model.key(state)) }
}

const operationsShown = 10

/** Formats a counterexample in a few lines. */
export function describeCounterexample<State, Input, Output>(
  model: Model<State, Input, Output>,
  { partition, prefix, unplaced, state }: Counterexample<Input, Output>,
): string {
  const describeOutput = (output: Output): string => model.describeOutput?.(output) ?? JSON.stringify(output)
  const line = ({ client, input, output }: Operation<Input, Output>): string =>
    `${client}: ${model.describe(input)} -> ${output === undefined ? 'unknown' : describeOutput(output)}`
  const shown = prefix.slice(-operationsShown)
  return [
    `not linearizable as ${model.name}${partition === '' ? '' : `, part "${partition}"`}`,
    `after ${prefix.length} operations${prefix.length > shown.length ? `, of which the last ${shown.length} are` : ''}:`,
    ...shown.map((operation) => `  ${line(operation)}`),
    `${state}; one of these operations must come next, but none is valid:`,
    ...unplaced.map(({ operation, expected }) => `  ${line(operation)}, but the model returns ${describeOutput(expected)}`),
  ].join('\n')
}
