/**
 * The calls and returns of the operations that a search has not ordered yet, as a doubly linked list in time order. An operation can
 * come next if its call precedes every return in the list. In "call A, call B, return A, call C", those are A and B.
 */
import type { Operation } from '../history.js'

/** A call or a return. */
export interface TimelineEvent<Input, Output> {
  readonly operation: Operation<Input, Output>
  readonly isReturn: boolean
  readonly instant: number
  /** For the call of a successful operation, the event of its return. */
  readonly response: TimelineEvent<Input, Output> | undefined
  /** The event's index in the list before anything was removed. */
  position: number
  previous: TimelineEvent<Input, Output> | undefined
  next: TimelineEvent<Input, Output> | undefined
}

export class Timeline<Input, Output> {
  first: TimelineEvent<Input, Output> | undefined
  /** The number of returns in the list. An operation with an unknown outcome has none. */
  returns: number

  constructor(operations: readonly Operation<Input, Output>[]) {
    // On a tie, calls sort before returns, so that the operations count as concurrent.
    const events = operations.flatMap(eventsOf).sort((a, b) => a.instant - b.instant || Number(a.isReturn) - Number(b.isReturn))
    for (const [position, event] of events.entries()) {
      event.position = position
      event.previous = events[position - 1]
      event.next = events[position + 1]
    }
    this.first = events[0]
    this.returns = events.length - operations.length
  }

  /** Removes a call and its return. */
  remove(call: TimelineEvent<Input, Output>): void {
    this.#unlink(call)
    if (call.response) this.#unlink(call.response)
  }

  /** Undoes the latest remove(). A removed event keeps its links, so it knows where it belongs. */
  restore(call: TimelineEvent<Input, Output>): void {
    if (call.response) this.#link(call.response)
    this.#link(call)
  }

  /** Returns the positions below `end` that are still in the list. */
  positionsBefore(end: number): number[] {
    const positions: number[] = []
    for (let event = this.first; event && event.position < end; event = event.next) positions.push(event.position)
    return positions
  }

  #unlink({ previous, next, isReturn }: TimelineEvent<Input, Output>): void {
    if (previous) previous.next = next
    else this.first = next
    if (next) next.previous = previous
    if (isReturn) this.returns--
  }

  #link(event: TimelineEvent<Input, Output>): void {
    if (event.previous) event.previous.next = event
    else this.first = event
    if (event.next) event.next.previous = event
    if (event.isReturn) this.returns++
  }
}

/** Returns an operation's call, and its return if it succeeded. They are not linked yet. */
function eventsOf<Input, Output>(operation: Operation<Input, Output>): TimelineEvent<Input, Output>[] {
  type Event = TimelineEvent<Input, Output>
  function event(type: 'call' | 'return', instant: number, response?: Event): Event {
    return { operation, isReturn: type === 'return', instant, response, position: 0, previous: undefined, next: undefined }
  }
  if (operation.outcome !== 'ok' || operation.return === undefined) return [event('call', operation.call)]
  const response = event('return', operation.return)
  return [event('call', operation.call, response), response]
}
