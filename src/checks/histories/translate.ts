/**
 * Translates the operations on one key for a model of invariants/models. A write with an unknown outcome doubles the search, so one that no
 * read has seen is left out: if it can be ordered at all, it can be ordered last.
 */

import { bisect } from '../../base/lists.js'
import type { Operation } from '../history.js'
import type { Model } from '../invariants/model.js'
import { type CounterInput, counterModel } from '../invariants/models/counter.js'
import { type KeyValueInput, keyValueModel } from '../invariants/models/key-value.js'
import { type RegisterInput, type RegisterOutput, registerModel, type Scalar } from '../invariants/models/register.js'
import type { ClientOperation } from './history-reader.js'

export interface Translation {
  readonly model: Model<unknown, unknown, unknown>
  readonly operations: readonly Operation[]
  /** Whether the model also accepts some histories that are not linearizable. */
  readonly isLenient?: boolean
}

export function asRegister(all: readonly ClientOperation[]): Translation {
  const operations = all.map((operation): Operation<RegisterInput, RegisterOutput> => {
    const { f, value } = operation.input
    if (f === 'read') return { ...operation, input: { type: f }, output: { type: 'value', value: operation.output as Scalar | null } }
    if (f === 'write') return { ...operation, input: { type: f, value: value as Scalar }, output: { type: 'done' } }
    const [from, to] = value as [Scalar | null, Scalar]
    return { ...operation, input: { type: 'cas', from, to }, output: { type: 'swapped', swapped: true } }
  })
  const seen = new Set(
    operations.map(({ input, output }) => (input.type === 'cas' ? input.from : output?.type === 'value' && output.value)),
  )
  const matters = ({ input, outcome }: (typeof operations)[number]): boolean =>
    outcome === 'ok' || input.type === 'read' || seen.has(input.type === 'cas' ? input.to : input.value)
  return { model: registerModel, operations: operations.filter(matters) }
}

/** The most characters that are searched for the values of unknown writes. */
const scannedMax = 1e9

export function asKeyValue(all: readonly ClientOperation[]): Translation {
  const texts = [...new Set(all.map(({ output }) => String(output ?? '')))].sort()
  const seen = texts.join('\n')
  let scanned = 0
  const operations = all
    .filter(({ input, outcome }) => outcome === 'ok' || (scanned += seen.length) > scannedMax || seen.includes(String(input.value)))
    .map((operation) => {
      const { f, key, value } = operation.input
      return { ...operation, input: { type: f, key, value } as KeyValueInput, output: f === 'get' ? (operation.output ?? '') : null }
    })
  // States that no read begins with are all alike. Their keys keep their length, from which the search estimates its memory.
  const key = (state: string): string =>
    texts[bisect(0, texts.length, (at) => (texts[at] as string) >= state)]?.startsWith(state) ? `=${state}` : ' '.repeat(state.length)
  return { model: { ...keyValueModel, key }, operations }
}

export function asCounter(all: readonly ClientOperation[]): Translation {
  const instantOf = ({ call, return: returned }: ClientOperation): number => returned ?? call
  const operations: Operation<CounterInput, number | null>[] = []
  let [up, down] = [0, 0]
  for (const operation of all.toSorted((a, b) => instantOf(a) - instantOf(b))) {
    const [value, seen] = [Number(operation.input.value), Number(operation.output ?? 0)]
    if (operation.input.f === 'read') operations.push({ ...operation, input: { type: 'read', seen, up, down }, output: seen })
    else if (operation.outcome === 'ok') operations.push({ ...operation, input: { type: 'add', value }, output: null })
    else if (value > 0) up += value
    else down -= value
  }
  return { model: counterModel, operations, isLenient: up + down > 0 }
}
