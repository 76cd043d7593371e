/**
 * Field paths and field errors, with the messages of k8s.io/apimachinery/pkg/util/validation/field, and the 422 response that reports them.
 */
import { ApiError } from '../meta/status.js'
import { goJson, quoted } from './go-text.js'

/** An immutable path in an object, such as `spec.containers[0].ports[1].name` or `metadata.labels[a/b]`. */
export class FieldPath {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
  child(...names: readonly string[]): FieldPath {
    let { text } = this
    for (const name of names) text = text && name ? `${text}.${name}` : text || name
    return new FieldPath(text)
  }
  index(i: number): FieldPath {
    return new FieldPath(`${this.text}[${i}]`)
  }
  key(key: string): FieldPath {
    return new FieldPath(`${this.text}[${key}]`)
  }
  toString(): string {
    return this.text
  }
}

/** Builds a path from field names. */
export function field(...names: readonly string[]): FieldPath {
  return new FieldPath(names.join('.'))
}

export type FieldErrorReason =
  | 'FieldValueNotFound'
  | 'FieldValueRequired'
  | 'FieldValueDuplicate'
  | 'FieldValueInvalid'
  | 'FieldValueNotSupported'
  | 'FieldValueForbidden'
  | 'FieldValueTooLong'
  | 'FieldValueTooMany'
  | 'InternalError'
  | 'FieldValueTypeInvalid'

/** A validation error. `detail` is the text after the path: `Invalid value: "x": must be ...`. */
export interface FieldError {
  readonly reason: FieldErrorReason
  readonly field: string
  readonly detail: string
}

/** Formats a value as upstream's errors do: scalars as in Go, and everything else as JSON. */
const quote = (value: unknown): string => {
  if (value === undefined || value === null) return 'null'
  if (typeof value === 'string') return quoted(value)
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  return goJson(value)
}
const error = (reason: FieldErrorReason, path: FieldPath, detail: string): FieldError => ({ reason, field: path.text, detail })

export const required = (path: FieldPath, message = ''): FieldError =>
  error('FieldValueRequired', path, message ? `Required value: ${message}` : 'Required value')
export const invalid = (path: FieldPath, value: unknown, message: string): FieldError =>
  error('FieldValueInvalid', path, `Invalid value: ${quote(value)}${message ? `: ${message}` : ''}`)
/** Like invalid(), but the message omits the value. */
export const invalidWithoutValue = (path: FieldPath, message: string): FieldError =>
  error('FieldValueInvalid', path, `Invalid value: ${message}`)
export const typeInvalid = (path: FieldPath, value: unknown, message: string): FieldError =>
  error('FieldValueTypeInvalid', path, `Invalid value: ${quote(value)}: ${message}`)
export const notSupported = (path: FieldPath, value: unknown, supported: readonly string[]): FieldError =>
  error(
    'FieldValueNotSupported',
    path,
    `Unsupported value: ${quote(value)}${supported.length ? `: supported values: ${supported.map(quoted).join(', ')}` : ''}`,
  )
export const duplicate = (path: FieldPath, value: unknown): FieldError =>
  error('FieldValueDuplicate', path, `Duplicate value: ${quote(value)}`)
export const notFoundValue = (path: FieldPath, value: unknown): FieldError =>
  error('FieldValueNotFound', path, `Not found: ${quote(value)}`)
export const forbiddenField = (path: FieldPath, message = ''): FieldError =>
  error('FieldValueForbidden', path, message ? `Forbidden: ${message}` : 'Forbidden')
export const internalError = (path: FieldPath, message: string): FieldError => error('InternalError', path, `Internal error: ${message}`)
export const tooLong = (path: FieldPath, bytesMax: number | bigint): FieldError =>
  error('FieldValueTooLong', path, `Too long: may not be more than ${bytesMax} ${bytesMax === 1 ? 'byte' : 'bytes'}`)
export const tooMany = (path: FieldPath, actual: number, max: number | bigint): FieldError =>
  error('FieldValueTooMany', path, `Too many: ${actual}: must have at most ${max} ${max === 1 ? 'item' : 'items'}`)

/** Errors are collected until their text is this long. An object can have millions of them, and each can quote a whole list. */
const errorCharactersMax = 256 * 1024

const lengthOf = (errors: readonly FieldError[]): number => errors.reduce((sum, one) => sum + one.field.length + one.detail.length, 0)

/** Like flatMap(), but checks no further items once the errors are too long to report. */
export function errorsOf<T>(items: readonly T[], check: (item: T, i: number) => readonly FieldError[]): FieldError[] {
  const errors: FieldError[] = []
  let length = 0
  for (let i = 0; i < items.length && length <= errorCharactersMax; i++)
    for (const one of check(items[i] as T, i)) {
      if (length > errorCharactersMax) break
      errors.push(one)
      length += one.field.length + one.detail.length
    }
  return errors
}

/** The leading errors that a response reports. */
export const reportedErrors = (errors: readonly FieldError[]): FieldError[] => errorsOf(errors, (one) => [one])

/** Builds the 422 error for an invalid object (apierrors.NewInvalid). `errors` must not be empty. */
export function invalidObject(
  { group: servedIn, kind: kindName }: { readonly group: string; readonly kind: string },
  name: string,
  found: readonly FieldError[],
): ApiError {
  const errors = reportedErrors(found)
  // Upstream reports the Events of both groups under the core group.
  const kind = { group: servedIn === 'events.k8s.io' ? '' : servedIn, kind: kindName }
  const texts = [...new Set(errors.map(({ field: at, detail }) => `${at}: ${detail}`))]
  const list = texts.length === 1 ? (texts[0] as string) : `[${texts.join(', ')}]`
  const more = errors.length > 1 && lengthOf(errors) > errorCharactersMax ? ' (further errors are omitted)' : ''
  const title = kind.group ? `${kind.kind}.${kind.group}` : kind.kind
  return new ApiError(422, 'Invalid', `${title} ${quoted(name)} is invalid: ${list}${more}`, {
    ...(name ? { name } : {}),
    ...(kind.group ? { group: kind.group } : {}),
    ...(kind.kind ? { kind: kind.kind } : {}),
    causes: errors.map(({ reason, field: at, detail }) => ({ reason, message: detail, field: at })),
  })
}
