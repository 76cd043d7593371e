/** Parses and validates one line of a history. Each error message, such as `has no "value"`, is meant to follow a prefix like "line 7". */
import { isRecord } from '../../../base/records.js'
import { show } from '../report/parts.js'
import { isTransactional, type ModelName, signatures } from './signatures.js'

const markNames = ['start', 'stop', 'healed', 'settled', 'observed', 'timeout', 'end'] as const
const eventTypes = ['invoke', 'ok', 'fail', 'info'] as const

/**
 * A line that a chaos run adds to the history, to record a fault or a phase. `f` is one of:
 *
 * - start, stop: a fault of the plan's step `value` began or ended. An instantaneous fault has no `stop`.
 * - healed: the plan's duration is over.
 * - settled: the wait for the cluster to recover is over.
 * - observed: the observation period is over.
 * - timeout: the plan's `settle` time ran out while waiting for the client. `value`, if set, is a cause outside the application.
 * - end: the client has ended. `value`, if set, is why its history is incomplete.
 */
export interface Mark {
  readonly f: (typeof markNames)[number]
  readonly value?: string | undefined
  /** Pairs a `start` with its `stop`. */
  readonly id?: string | undefined
}

/** A client's line, which invokes or completes an operation. */
export interface ClientEvent {
  readonly process: string | number
  readonly type: (typeof eventTypes)[number]
  readonly f: string
  readonly key: string | undefined
  readonly value: unknown
  readonly time: number | undefined
  /** False for a write or a transaction, whose invocation has a value. */
  readonly isRead: boolean
  /** Whether `value` is the result of a read or a transaction. */
  readonly hasOutput: boolean
}

type Line =
  | { readonly kind: 'client'; readonly event: ClientEvent }
  | { readonly kind: 'mark'; readonly mark: Mark }
  /** Jepsen logs its faults in the same history. */
  | { readonly kind: 'jepsen-fault' }
  | { readonly kind: 'blank' }

type Fields = Readonly<Record<string, unknown>>

export function parseLine(model: ModelName, line: string): Line {
  if (line.trim() === '') return { kind: 'blank' }
  const fields = parseObject(line)
  const { process, type, troupe } = fields
  if (process === 'nemesis' && troupe === true) return { kind: 'mark', mark: parseMark(fields) }
  if (process === 'nemesis' && type === 'info') return { kind: 'jepsen-fault' }
  return { kind: 'client', event: parseEvent(model, fields) }
}

export const withoutControlCharacters = (text: string): string => text.replace(/\p{Cc}/gu, ' ')

const isScalar = (value: unknown): value is string | number => typeof value === 'string' || typeof value === 'number'
const isOneOf = <T>(choices: readonly T[], value: unknown): value is T => choices.includes(value as T)

function parseEvent(model: ModelName, { process, type, f, key, value, time }: Fields): ClientEvent {
  const functions = signatures[model]
  const signature = typeof f === 'string' && Object.hasOwn(functions, f) ? functions[f] : undefined
  if (!isScalar(process)) refuse('process', process, 'a string or a number')
  if (!isOneOf(eventTypes, type)) refuse('type', type, `one of ${eventTypes.join(', ')}`)
  if (!signature) refuse('f', f, `one of ${Object.keys(functions).join(', ')} in the model ${model}`)
  if (key !== undefined && !isScalar(key)) refuse('key', key, 'a string or a number')
  if (key !== undefined && isTransactional(model)) refuse('key', key, 'left out: a transaction has its keys in "value"')
  const { isRead } = signature
  const hasInput = type === 'invoke' && !isRead
  const hasOutput = type === 'ok' && (isRead || isTransactional(model))
  if ((hasInput || hasOutput) && !signature.accepts(value)) refuse('value', value, signature.expected)
  return { process, type, f: String(f), key: key?.toString(), value, time: typeof time === 'number' ? time : undefined, isRead, hasOutput }
}

function parseMark({ f, value, id }: Fields): Mark {
  if (!isOneOf(markNames, f)) refuse('f', f, `one of ${markNames.join(', ')}`)
  const textOf = (field: unknown): string | undefined => (typeof field === 'string' ? withoutControlCharacters(field) : undefined)
  return { f, value: textOf(value), id: textOf(id) }
}

function parseObject(line: string): Fields {
  let value: unknown
  try {
    value = JSON.parse(line)
  } catch {
    // Reported below, with the line.
  }
  if (!isRecord(value)) throw new Error(`is not a JSON object: ${show(line)}`)
  return value as Fields
}

function refuse(field: string, value: unknown, expected: string): never {
  throw new Error(value === undefined ? `has no "${field}"` : `has the "${field}" ${show(value)}, but it must be ${expected}`)
}
