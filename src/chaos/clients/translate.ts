/**
 * Translates the operations on one key for a model of invariants/models. A write with an unknown outcome doubles the search, so one that no
 * read has seen is left out: if it can be ordered at all, it can be ordered last.
 */
import type { Operation } from '../history.js'
import type { Model } from '../invariants/model.js'
import { type CounterInput, counterModel } from '../invariants/models/counter.js'
import { type KeyValueInput, keyValueModel } from '../invariants/models/key-value.js'
import { type RegisterInput, type RegisterOutput, registerModel, type Scalar } from '../invariants/models/register.js'
import { type SetInput, setModelOf } from '../invariants/models/set.js'
import type { ClientOperation } from './history-reader.js'
import type { ModelName } from './signatures.js'

export interface Translation {
  readonly model: Model<unknown, unknown, unknown>
  readonly operations: readonly Operation[]
}

/** The operations are in call order, without failed ones and without reads that have no value. */
export const translators: Readonly<Record<ModelName, (operations: readonly ClientOperation[]) => Translation>> = {
  register: asRegister,
  'key-value': asKeyValue,
  set: asSet,
  counter: asCounter,
}

function asRegister(all: readonly ClientOperation[]): Translation {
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

function asKeyValue(all: readonly ClientOperation[]): Translation {
  const seen = [...new Set(all.map(({ output }) => output ?? ''))].join('\n')
  let scanned = 0
  const operations = all
    .filter(({ input, outcome }) => outcome === 'ok' || (scanned += seen.length) > scannedMax || seen.includes(String(input.value)))
    .map((operation) => {
      const { f, key, value } = operation.input
      return { ...operation, input: { type: f, key, value } as KeyValueInput, output: f === 'get' ? (operation.output ?? '') : null }
    })
  return { model: keyValueModel, operations }
}

export const elementsOf = ({ output }: ClientOperation): readonly Scalar[] => (output ?? []) as Scalar[]

function asSet(all: readonly ClientOperation[]): Translation {
  const seen = new Set<unknown>()
  for (const operation of all) for (const element of elementsOf(operation)) seen.add(element)
  const operations = all
    .filter(({ input, outcome }) => outcome === 'ok' || seen.has(input.value))
    .map((operation) => {
      const { f, value } = operation.input
      return { ...operation, input: { type: f, value } as SetInput, output: f === 'read' ? elementsOf(operation) : null }
    })
  return { model: setModelOf(operations), operations }
}

function asCounter(all: readonly ClientOperation[]): Translation {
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
  return { model: counterModel, operations }
}
