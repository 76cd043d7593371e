/** Turns the fields of a request into a call of a Cluster's method. */

import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { type WarningListener, warningListener } from '../handle/drivers/api-warnings.js'
import { splitMethodPath } from '../handle/method-path.js'
import type { Cluster } from '../types.js'
import { factsOf, type Method, methods, optionsOf, takesOption, textFields, wrappedFields } from './methods.js'
import type { Fields } from './wire.js'

export const invalidCall = (method: string, problem: string): CodedError =>
  new CodedError('InvalidOption', `Cannot call ${method}: ${problem}`)

export function invoke(cluster: Cluster, name: string, fields: Fields, signal?: AbortSignal, onWarning?: WarningListener): unknown {
  const names = factsOf(name)?.args
  if (!names) throw new CodedError('NoSuchMethod', `Cannot call ${name}: no such method; there are ${Object.keys(methods).join(', ')}`)
  const known = optionsOf(name as Method)
  const options: Fields = Object.fromEntries(Object.entries(fields).filter(([field]) => !names.includes(field)))
  const valid = [...names, ...(known ?? Object.keys(options)).filter((option) => option !== 'signal' && option !== 'onEvent')]
  for (const field of Object.keys(options))
    if (!valid.includes(field)) throw invalidCall(name, `unknown field "${field}"; valid fields: ${valid.join(', ') || 'none'}`)
  if (takesOption(name as Method, 'signal')) options['signal'] = signal
  const [method, group] = splitMethodPath(name)
  const args = names.map((field) => argumentOf(name, field, fields[field] ?? undefined))
  return (group ? Reflect.get(cluster, group) : cluster)[method](...args, { ...options, [warningListener]: onWarning })
}

function argumentOf(method: string, field: string, value: unknown): unknown {
  if (value === undefined && !factsOf(method)?.argsAreOptional) throw invalidCall(method, `"${field}" is missing`)
  if (value !== undefined && textFields.includes(field) && typeof value !== 'string')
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
