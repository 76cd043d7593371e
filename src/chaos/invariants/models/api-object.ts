/**
 * A model of Kubernetes objects under create, get, update and delete, with one partition per object. A resourceVersion precondition is
 * expressed as the value that the client read at that version, so every write must have a unique value. Use it only for objects that have
 * no other writers, such as ConfigMaps created for the test.
 */
import type { Model } from '../model.js'

export type ApiObjectInput =
  | { readonly type: 'get'; readonly key: string }
  | { readonly type: 'create'; readonly key: string; readonly value: string }
  /** `expected` is the value at the resourceVersion that was sent. Absent if the request had no precondition. */
  | { readonly type: 'update'; readonly key: string; readonly value: string; readonly expected?: string }
  | { readonly type: 'delete'; readonly key: string; readonly expected?: string }

/** The value of a get, the success of a write, or the reason of an error Status. */
export type ApiObjectOutput =
  | { readonly type: 'value'; readonly value: string }
  | { readonly type: 'done' }
  | { readonly type: 'error'; readonly reason: 'NotFound' | 'AlreadyExists' | 'Conflict' }

const done: ApiObjectOutput = { type: 'done' }
const error = (reason: 'NotFound' | 'AlreadyExists' | 'Conflict'): ApiObjectOutput => ({ type: 'error', reason })

/** The state is the object's value, or null if it does not exist. */
export const apiObjectModel: Model<string | null, ApiObjectInput, ApiObjectOutput> = {
  name: 'api-object',
  initial: null,
  apply(state, input) {
    if (input.type === 'create') return state === null ? { state: input.value, output: done } : { state, output: error('AlreadyExists') }
    if (state === null) return { state, output: error('NotFound') }
    if (input.type === 'get') return { state, output: { type: 'value', value: state } }
    if (input.expected !== undefined && input.expected !== state) return { state, output: error('Conflict') }
    return { state: input.type === 'update' ? input.value : null, output: done }
  },
  accepts(expected, seen) {
    if (expected.type === 'value') return seen.type === 'value' && seen.value === expected.value
    if (expected.type === 'error') return seen.type === 'error' && seen.reason === expected.reason
    return seen.type === 'done'
  },
  changesNothing: (_, output) => output.type !== 'done',
  key: (state) => (state === null ? 'absent' : `=${state}`),
  partition: (input) => input.key,
  describeState: (state) => (state === null ? 'the object does not exist' : `the object holds "${state}"`),
  describe: (input) =>
    `${input.type} ${input.key}${'value' in input ? ` "${input.value}"` : ''}${'expected' in input ? ` if "${input.expected}"` : ''}`,
  describeOutput: (output) => (output.type === 'value' ? `"${output.value}"` : output.type === 'error' ? output.reason : 'done'),
}
