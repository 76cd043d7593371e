/**
 * Prepares a client's operations on one key for the search, as the inputs and outputs of a model in invariants/models/.
 *
 * Each write with an unknown outcome can double the search. One that nothing has seen is left out, because it may never have happened.
 */

import type { Operation } from '../history.js'
import type { Model } from '../invariants/model.js'
import { type CounterInput, counterModel } from '../invariants/models/counter.js'
import { type KeyValueInput, keyValueModel } from '../invariants/models/key-value.js'
import { type RegisterInput, type RegisterOutput, registerModel, type Scalar } from '../invariants/models/register.js'
import type { ClientOperation } from './history-reader.js'
import { withoutRedundantCas } from './redundant-cas.js'

export interface Translation {
  readonly model: Model<unknown, unknown, unknown>
  readonly operations: readonly Operation[]
  /** Whether the model also accepts some histories that are not linearizable. */
  readonly isLenient?: boolean
}

type RegisterOperation = Operation<RegisterInput, RegisterOutput>

export function asRegister(all: readonly ClientOperation[]): Translation {
  const operations = withoutRedundantCas(all).map(toRegisterOperation)
  const seen = new Set<Scalar | null>()
  for (const { input, output } of operations) {
    if (input.type === 'cas') seen.add(input.from)
    if (output?.type === 'value') seen.add(output.value)
  }
  function matters({ input, outcome }: RegisterOperation): boolean {
    if (outcome === 'ok' || input.type === 'read') return true
    return seen.has(input.type === 'cas' ? input.to : input.value)
  }
  return { model: registerModel, operations: operations.filter(matters) }
}

function toRegisterOperation(operation: ClientOperation): RegisterOperation {
  const { f, value } = operation.input
  if (f === 'read') return translated(operation, { type: f }, { type: 'value', value: operation.output as Scalar | null })
  if (f === 'write') return translated(operation, { type: f, value: value as Scalar }, { type: 'done' })
  const [from, to] = value as [Scalar | null, Scalar]
  return translated(operation, { type: 'cas', from, to }, { type: 'swapped', swapped: true })
}

/** Checking whether a write with an unknown outcome was seen scans all read text. After this many characters, such writes are just kept. */
const scannedCharactersMax = 1e9

export function asKeyValue(all: readonly ClientOperation[]): Translation {
  const textRead = ({ output }: ClientOperation): string => String(output ?? '')
  const texts = [...new Set(all.map(textRead))].sort()
  // A text that is a prefix of the next one in sorted order contains nothing new, so it is left out.
  const everythingRead = texts.filter((text, index) => !texts[index + 1]?.startsWith(text)).join('\n')
  let scannedCharacters = 0
  function matters({ input, outcome }: ClientOperation): boolean {
    if (outcome === 'ok') return true
    if (input.f === 'append' && input.value === '') return false
    scannedCharacters += everythingRead.length
    return scannedCharacters > scannedCharactersMax || everythingRead.includes(String(input.value))
  }
  const operations = all.filter(matters).map((operation) => {
    const { f, value } = operation.input
    return translated(operation, { type: f, value } as KeyValueInput, f === 'get' ? textRead(operation) : null)
  })
  return { model: keyValueModel(texts), operations }
}

/**
 * Leaves out every add with an unknown outcome. Instead, each read carries the sums of the unknown increments (`up`) and decrements
 * (`down`) that were called before it returned.
 */
export function asCounter(all: readonly ClientOperation[]): Translation {
  const returnOrCall = (operation: ClientOperation): number => operation.return ?? operation.call
  const operations: Operation<CounterInput, number | null>[] = []
  const unknown = { up: 0, down: 0 }
  for (const operation of all.toSorted((a, b) => returnOrCall(a) - returnOrCall(b))) {
    if (operation.input.f === 'read') {
      const seen = Number(operation.output ?? 0)
      operations.push(translated(operation, { type: 'read', seen, ...unknown }, seen))
      continue
    }
    const value = Number(operation.input.value)
    if (operation.outcome === 'ok') operations.push(translated(operation, { type: 'add', value }, null))
    else unknown[value > 0 ? 'up' : 'down'] += Math.abs(value)
  }
  return { model: counterModel, operations, isLenient: unknown.up + unknown.down > 0 }
}

/** Copies an operation with another input and output. It lists the fields, because spreading the operation is much slower. */
function translated<Input, Output>(operation: ClientOperation, input: Input, output: Output): Operation<Input, Output> {
  const { client, outcome, call } = operation
  if (operation.return === undefined) return { client, outcome, call, input, output }
  return { client, outcome, call, input, output, return: operation.return }
}
