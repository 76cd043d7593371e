/**
 * A depth-first search for an order of operations that respects real time and a model. It is Wing and Gong's search, with Lowe's
 * memoization ("Testing for linearizability", 2017).
 *
 * The search takes an operation that can come next, applies it to the model and removes it from the timeline. If no operation is valid, it
 * undoes its latest choice and tries the next one. Three rules save work without changing the verdict:
 *
 * - Two orders of the same operations that end in the same state have the same future, so only the first is continued.
 * - A valid read-only operation can come first in any valid order, so no alternative to it is tried.
 * - An operation with an unknown outcome may be left out, so it is skipped where it would change nothing.
 */
import type { Operation } from '../history.js'
import type { Model } from './model.js'
import { Timeline, type TimelineEvent } from './timeline.js'

/** An order under construction, as a linked list from its last operation to its first. */
interface Order<State, Input, Output> {
  /** The model's state after all of its operations. */
  readonly state: State
  readonly length: number
  /** The highest position in the timeline among its calls. */
  readonly latestCall: number
  /** Its last operation, and the order before that. Absent in the empty order. */
  readonly last?: {
    readonly call: TimelineEvent<Input, Output>
    readonly isReadOnly: boolean
    readonly before: Order<State, Input, Output>
  }
}

/** An estimate of the memory that one visited state takes, without its key. */
const bytesPerState = 300

export class OrderSearch<State, Input, Output> {
  /** How often an operation has been applied to the model. */
  steps = 0
  /** An estimate of the memory that the visited states take. */
  bytes = 0
  readonly #model: Model<State, Input, Output>
  readonly #timeline: Timeline<Input, Output>
  readonly #visited = new Map<string, State[]>()
  #current: Order<State, Input, Output>
  #longest: Order<State, Input, Output>
  /** The event to try next. */
  #candidate: TimelineEvent<Input, Output> | undefined

  constructor(model: Model<State, Input, Output>, operations: readonly Operation<Input, Output>[]) {
    this.#model = model
    this.#timeline = new Timeline(operations)
    this.#current = { state: model.initial, length: 0, latestCall: -1 }
    this.#longest = this.#current
    this.#candidate = this.#timeline.first
  }

  /** Continues the search for at most `stepsMax` steps. 'unknown' means that it has not finished. */
  run(stepsMax: number): 'ok' | 'illegal' | 'unknown' {
    const end = this.steps + stepsMax
    while (this.#timeline.returns > 0) {
      const candidate = this.#candidate
      const hasTriedAll = !candidate || candidate.isReturn
      if (hasTriedAll) {
        if (!this.#backtrack()) return 'illegal'
        continue
      }
      if (this.steps >= end) return 'unknown'
      this.steps++
      this.#candidate = this.#tryToAppend(candidate) ? this.#timeline.first : candidate.next
    }
    return 'ok'
  }

  /** Returns the order so far. After the verdict 'ok', it has every successful operation. */
  order(): Operation<Input, Output>[] {
    return operationsOf(this.#current)
  }

  /** Returns the longest valid order that the search has seen, and the state after it. */
  longest(): { prefix: Operation<Input, Output>[]; state: State } {
    return { prefix: operationsOf(this.#longest), state: this.#longest.state }
  }

  /** Appends an operation to the order, if it is valid there and the result has not been visited before. Returns whether it did. */
  #tryToAppend(call: TimelineEvent<Input, Output>): boolean {
    const model = this.#model
    const before = this.#current
    const { input, output, outcome } = call.operation
    const { state, output: expected } = model.apply(before.state, input, output)
    const hasChanged = state !== before.state
    const fits = outcome === 'ok' ? model.accepts(expected, output as Output) : hasChanged
    if (!fits || model.permits?.(before.state, state) === false) return false

    const latestCall = Math.max(before.latestCall, call.position)
    this.#timeline.remove(call)
    if (!this.#visit(latestCall, state)) {
      this.#timeline.restore(call)
      return false
    }
    const isReadOnly = !hasChanged && model.changesNothing(input, output as Output)
    this.#current = { state, length: before.length + 1, latestCall, last: { call, isReadOnly, before } }
    if (this.#current.length > this.#longest.length) this.#longest = this.#current
    return true
  }

  /**
   * Records that the ordered operations lead to `state`. Returns false if another order of them already did.
   *
   * The key names the operations as in "all calls up to position 900, except 896 and 899". So its size depends on the number of concurrent
   * operations, and not on the length of the history.
   */
  #visit(latestCall: number, state: State): boolean {
    const model = this.#model
    const skipped = this.#timeline.positionsBefore(latestCall)
    const key = [latestCall, skipped.join(), model.key(state)].join(' ')
    const states = this.#visited.get(key)
    if (states?.some((other) => model.equal?.(other, state) ?? true)) return false
    if (states) states.push(state)
    else this.#visited.set(key, [state])
    this.bytes += bytesPerState + key.length
    return true
  }

  /** Undoes operations up to the latest one that is not read-only, and selects its alternative. Returns false if there is none. */
  #backtrack(): boolean {
    while (this.#current.last) {
      const { call, isReadOnly, before } = this.#current.last
      this.#timeline.restore(call)
      this.#current = before
      this.#candidate = call.next
      if (!isReadOnly) return true
    }
    return false
  }
}

function operationsOf<State, Input, Output>(order: Order<State, Input, Output>): Operation<Input, Output>[] {
  const operations: Operation<Input, Output>[] = []
  for (let last = order.last; last; last = last.before.last) operations.push(last.call.operation)
  return operations.reverse()
}
