/**
 * A model of a counter that starts at 0, under add and read.
 *
 * Searching the subsets of the adds with an unknown outcome would take exponential time. Such adds are left out of the history, and a read
 * may count any part of their sum instead, once. This accepts every valid history, and a few that are not. For example, after
 * `add 5` with an unknown outcome, it accepts a read of 3 as well as 0 and 5.
 */
import type { Model } from '../model.js'

export type CounterInput =
  | { readonly type: 'add'; readonly value: number }
  /** `up` and `down` are the sums of the unknown increments and decrements that were called before the read returned `seen`. */
  | { readonly type: 'read'; readonly seen: number; readonly up: number; readonly down: number }

interface Counter {
  readonly value: number
  /** How much of the unknown increments the reads have counted. */
  readonly up: number
  /** The same for the unknown decrements, as a positive number. */
  readonly down: number
}

/** Returns as much of `needed` as is available, and 0 if nothing is needed. */
const take = (needed: number, available: number): number => Math.max(0, Math.min(needed, available))

/** The output is the value for a read, and null for an add. */
export const counterModel: Model<Counter, CounterInput, number | null> = {
  name: 'counter',
  initial: { value: 0, up: 0, down: 0 },
  apply(state, input) {
    if (input.type === 'add') return { state: { ...state, value: state.value + input.value }, output: null }
    // Move toward the value that the read saw, as far as the unknown adds that no read has counted allow.
    const up = take(input.seen - state.value, input.up - state.up)
    const down = take(state.value - input.seen, input.down - state.down)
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
