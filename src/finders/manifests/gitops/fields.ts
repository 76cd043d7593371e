/** Reads the fields of Flux and Argo CD objects. Nothing has validated them, so a field of the wrong type counts as absent. */
import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { valueAt } from '../objects.js'
import type { FieldPath } from '../types.js'

export type Fields = Record<string, unknown>

/** Returns the string or number at `path` as text. Returns undefined for any other value, and for an empty string. */
export function textAt(value: unknown, ...path: FieldPath): string | undefined {
  const found = valueAt(value, ...path)
  return (typeof found === 'string' && found !== '') || typeof found === 'number' ? String(found) : undefined
}

export function listAt(value: unknown, ...path: FieldPath): unknown[] {
  const found = valueAt(value, ...path)
  return Array.isArray(found) ? found : []
}

export const textsAt = (value: unknown, ...path: FieldPath): string[] => listAt(value, ...path).flatMap((one) => textAt(one) ?? [])

export function fieldsAt(value: unknown, ...path: FieldPath): Fields {
  const found = valueAt(value, ...path)
  return isRecord(found) ? found : {}
}

/** Replaces every string in a value, including the keys of its objects. */
export function mapStrings(value: unknown, replace: (text: string) => string): unknown {
  if (typeof value === 'string') return replace(value)
  if (Array.isArray(value)) return value.map((one) => mapStrings(one, replace))
  return isRecord(value) ? Object.fromEntries(Object.entries(value).map(([key, one]) => [replace(key), mapStrings(one, replace)])) : value
}

/** The error that leaves one application out of a check. `reason` follows the application's name in the report. */
export const cannotFollow = (reason: string): CodedError => new CodedError('InvalidManifest', reason)
