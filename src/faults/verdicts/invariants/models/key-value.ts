/**
 * A model of one string that starts empty, under get, put and append.
 *
 * Appends make the string as long as the history, so a step must not compare or hash all of it. The model is given every text that a get
 * returned, and tracks which of those texts have the string as a prefix. With the texts "ab", "abc" and "ba", the string "a" is a prefix of
 * the first two. The string "aa" is a prefix of none, so no get is valid until the next put. All such strings count as one state.
 */
import { bisect } from '../../../../base/lists.js'
import type { Model } from '../model.js'

export type KeyValueInput = { readonly type: 'get' } | { readonly type: 'put' | 'append'; readonly value: string }

/** A string, and the range [from, to) of the sorted texts that begin with it. */
interface Prefix {
  readonly text: string
  readonly from: number
  readonly to: number
}

/** Creates the model for a history whose gets returned `sortedTexts`. The output is the string for a get, and null otherwise. */
export function keyValueModel(sortedTexts: readonly string[]): Model<Prefix, KeyValueInput, string | null> {
  const empty: Prefix = { text: '', from: 0, to: sortedTexts.length }

  function append(prefix: Prefix, value: string): Prefix {
    const start = prefix.text.length
    const end = prefix.text.length + value.length
    const continuation = (index: number): string => (sortedTexts[index] as string).slice(start, end)
    const from = bisect(prefix.from, prefix.to, (index) => continuation(index) >= value)
    const to = bisect(from, prefix.to, (index) => continuation(index) > value)
    return { text: prefix.text + value, from, to }
  }

  return {
    name: 'key-value',
    initial: empty,
    apply(state, input) {
      if (input.type === 'get') return { state, output: state.text }
      const isPut = input.type === 'put'
      const isUnchanged = input.value === (isPut ? state.text : '')
      if (isUnchanged) return { state, output: null }
      return { state: append(isPut ? empty : state, input.value), output: null }
    },
    accepts: (expected, seen) => expected === seen,
    changesNothing: (input) => input.type === 'get',
    key: ({ text, from, to }) => (from < to ? `${from} ${text.length}` : 'unread'),
    describeState: ({ text }) => `the key holds ${JSON.stringify(text)}`,
    describe: (input) => (input.type === 'get' ? 'get' : `${input.type} ${JSON.stringify(input.value)}`),
    describeOutput: (output) => (output === null ? 'done' : JSON.stringify(output)),
  }
}
