/** Turns the fields of a request into a call of a Cluster's method. */
import { CodedError } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import { optionNamesOf } from '../handle/drivers/check-calls.js'
import type { Cluster } from '../types.js'
import { argumentNames, type Method, wrappedFields } from './methods.js'
import type { Fields } from './wire.js'

const optionalArguments = ['checkpoint', 'to']
const textArguments = ['name', 'id', 'token', 'type', 'path', 'action', 'namespace', 'to']

export const invalidCall = (method: string, problem: string): CodedError =>
  new CodedError('InvalidOption', `Cannot call ${method}: ${problem}`)

export function invoke(cluster: Cluster, name: string, fields: Fields, signal?: AbortSignal): unknown {
  if (!Object.hasOwn(argumentNames, name))
    throw new CodedError('NoSuchMethod', `Cannot call ${name}: no such method; there are ${Object.keys(argumentNames).join(', ')}`)
  const names = argumentNames[name as Method]
  const known = optionNamesOf(name as Method, names.length)
  const options: Fields = Object.fromEntries(Object.entries(fields).filter(([field]) => !names.includes(field)))
  const valid = [...names, ...(known ?? Object.keys(options)).filter((option) => option !== 'signal' && option !== 'onEvent')]
  for (const field of Object.keys(options))
    if (!valid.includes(field)) throw invalidCall(name, `unknown field "${field}"; valid fields: ${valid.join(', ') || 'none'}`)
  if (name === 'nodes.add' || known?.includes('signal')) options['signal'] = signal
  const [method = '', group] = name.split('.').reverse()
  const args = names.map((field) => argumentOf(name, field, fields[field] ?? undefined))
  return (group ? Reflect.get(cluster, group) : cluster)[method](...args, options)
}

function argumentOf(method: string, field: string, value: unknown): unknown {
  if (value === undefined && !optionalArguments.includes(field)) throw invalidCall(method, `"${field}" is missing`)
  if (value !== undefined && textArguments.includes(field) && typeof value !== 'string')
    throw invalidCall(method, `"${field}" must be a string`)
  return value
}

/** Restores the values that JSON cannot hold, as ../remote/arguments.ts wraps them. */
export function unwrapped(field: string, value: unknown): unknown {
  if (!wrappedFields.includes(field) || !isRecord(value)) return value
  const { $bytes, $model, object } = value
  if (typeof $bytes === 'string') return Buffer.from($bytes, 'base64')
  if (typeof $model !== 'string' || !isRecord(object)) return value
  return Object.defineProperty(object, 'constructor', { value: { name: $model, getAttributeTypeMap: () => [] } })
}
