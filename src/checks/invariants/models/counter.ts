/**
 * A model of a counter that starts at 0, under add and read.
 *
 * Searching the subsets of the adds with an unknown outcome would take exponential time. Such adds are left out of the history, and a read
 * may count any part of their sum instead, once. This accepts every valid history, and a few that are not.
 */
import type { Model } from '../model.js'

export type CounterInput =
  | { readonly type: 'add'; readonly value: number }
  /** `up` and `down` are the sums of the unknown increments and decrements that were called before the read returned `seen`. */
  | { readonly type: 'read'; readonly seen: number; readonly up: number; readonly down: number }

/** `up` and `down` are the unknown amounts that reads have counted. */
interface Counter {
  readonly value: number
  readonly up: number
  readonly down: number
}

/** The output is the value for a read, and null for an add. */
export const counterModel: Model<Counter, CounterInput, number | null> = {
  name: 'counter',
  initial: { value: 0, up: 0, down: 0 },
  apply(state, input) {
    if (input.type === 'add') return { state: { ...state, value: state.value + input.value }, output: null }
    const up = Math.max(0, Math.min(input.seen - state.value, input.up - state.up))
    const down = Math.max(0, Math.min(state.value - input.seen, input.down - state.down))
    const value = state.value + up - down
    return { state: value === state.value ? state : { value, up: state.up + up, down: state.down + down }, output: value }
  },
  accepts: (expected, seen) => expected === seen,
  changesNothing: (input) => input.type === 'read' && input.up === 0 && input.down === 0,
  key: ({ value, up, down }) => `${value} ${up} ${down}`,
  describeState: ({ value }) => `the counter is at ${value}`,
  describe: (input) => (input.type === 'read' ? 'read' : `add ${input.value}`),
  describeOutput: (output) => String(output ?? 'done'),
}
