/** Reads the fields of Flux and Argo CD objects. Nothing has validated them, so a field of the wrong type counts as absent. */
import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { valueAt } from '../objects.js'
import type { FieldPath, SourceLocation } from '../types.js'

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

/**
 * The error for what a check cannot fetch, may not run or does not model. It leaves one application out, so that the check is inconclusive.
 * `reason` follows the application's name in the report.
 */
export const cannotFollow = (reason: string): CodedError => new CodedError('InvalidManifest', reason)

/** A place in a file, or a field of the object that declares the application. */
export type Place = SourceLocation | { readonly field: FieldPath }

/** Flux or Argo CD fails on the repository's own files, on any machine. That is a finding. The message is a reason, as for cannotFollow(). */
export class SyncFailure extends CodedError {
  readonly place: Place
  /** Whether any value that the check had to guess or leave out could be the cause, as when a chart fails to render. */
  readonly dependsOnValues: boolean

  constructor(reason: string, place: Place = { field: ['spec'] }, dependsOnValues = false) {
    super('InvalidManifest', reason)
    this.place = place
    this.dependsOnValues = dependsOnValues
  }
}

/** Runs `read`, and gives `place` to a SyncFailure that has no file of its own, such as that of a missing file. */
export function placedAt<T>(place: () => Place, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof SyncFailure && !('file' in error.place) ? new SyncFailure(error.message, place()) : error
  }
}
