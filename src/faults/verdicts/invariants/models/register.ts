/** A model of one initially empty register under read, write and compare-and-swap, as in Jepsen's etcd tests. */
import type { Model } from '../model.js'

export type Scalar = number | string

export type RegisterInput =
  | { readonly type: 'read' }
  | { readonly type: 'write'; readonly value: Scalar }
  | { readonly type: 'cas'; readonly from: Scalar | null; readonly to: Scalar }

/** The value of a read (null if the register is empty), the success of a compare-and-swap, or 'done' for a write. */
export type RegisterOutput =
  | { readonly type: 'value'; readonly value: Scalar | null }
  | { readonly type: 'swapped'; readonly swapped: boolean }
  | { readonly type: 'done' }

const done: RegisterOutput = { type: 'done' }
const show = (value: Scalar | null): string => (value === null ? 'nothing' : JSON.stringify(value))

export const registerModel: Model<Scalar | null, RegisterInput, RegisterOutput> = {
  name: 'register',
  initial: null,
  apply(state, input) {
    if (input.type === 'read') return { state, output: { type: 'value', value: state } }
    if (input.type === 'write') return { state: input.value, output: done }
    const swapped = state === input.from
    return { state: swapped ? input.to : state, output: { type: 'swapped', swapped } }
  },
  accepts(expected, seen) {
    if (expected.type === 'value') return seen.type === 'value' && seen.value === expected.value
    if (expected.type === 'swapped') return seen.type === 'swapped' && seen.swapped === expected.swapped
    return seen.type === 'done'
  },
  changesNothing: (input, output) => input.type === 'read' || (output.type === 'swapped' && !output.swapped),
  key: (state) => JSON.stringify(state),
  describeState: (state) => `the register holds ${show(state)}`,
  describe(input) {
    if (input.type === 'cas') return `cas ${show(input.from)} to ${show(input.to)}`
    return input.type === 'write' ? `write ${show(input.value)}` : 'read'
  },
  describeOutput(output) {
    if (output.type === 'value') return show(output.value)
    return output.type === 'swapped' ? String(output.swapped) : 'done'
  },
}
