/** Turns the arguments of a method into a request. ../control/invoke.ts does the reverse. */
import { CodedError } from '../../../base/errors.js'
import { type Method, methods, optionsOf } from '../control/methods.js'
import type { Fields } from '../control/wire.js'
import { modelClassOf } from '../handle/models.js'
import type { Request } from './session-client.js'

/** The options have been checked. An unknown one is null or undefined, and is left out. */
export function requestOf(method: Method, args: readonly unknown[]): Request & { readonly fields: Fields } {
  const names = methods[method].args
  const known = optionsOf(method)
  const options = Object.entries(args[names.length] ?? {}).filter(([name]) => !known || known.includes(name))
  const { signal, ...given }: Fields = Object.fromEntries([...options, ...names.map((name, i) => [name, args[i]])])
  const fields = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, wrapped(method, name, value)]))
  return { method, fields, signal: (signal ?? undefined) as AbortSignal | undefined }
}

function wrapped(method: string, name: string, value: unknown): unknown {
  if (name === 'manifests') return value
  if (value === Number.POSITIVE_INFINITY) return Number.MAX_SAFE_INTEGER
  if (ArrayBuffer.isView(value)) return { $bytes: Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64') }
  if (modelClassOf(value)) return { $model: Object(value).constructor.name, object: value }
  // JSON would silently make these null or {}.
  const isOpaque = typeof value === 'object' && value !== null && Symbol.toStringTag in value
  if (isOpaque || typeof value === 'function' || (typeof value === 'number' && !Number.isFinite(value)))
    throw new CodedError('InvalidOption', `Cannot call cluster.${method}(): ${name} cannot be ${String(value)}`, {
      details: { option: name },
    })
  return value
}
