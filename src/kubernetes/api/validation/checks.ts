/**
 * Small validators that most kinds share, with upstream's messages (pkg/apis/core/validation and apimachinery's pkg/api/validation). Each
 * returns all errors, or an empty list. As in Go, an absent field of a value type counts as its zero value.
 *
 * The error constructors are in field-path.ts and the string rules in names.ts.
 */
import { repeats } from '../../../base/lists.js'
import { getOwn } from '../../../base/records.js'
import type { LabelSelector, ObjectMeta } from '../meta/object.js'
import { Quantity } from '../meta/quantity.js'
import {
  duplicate,
  errorsOf,
  type FieldError,
  type FieldPath,
  field,
  forbiddenField,
  invalid,
  notSupported,
  required,
} from './field-path.js'
import { isDns1123Label, isDns1123Subdomain, isInRange, isPortName, isPortNumber, isQualifiedName, type StringRule } from './names.js'
import { fieldImmutable, type ObjectMetaOptions, validateObjectMeta } from './object-meta.js'

export const negativeError = 'must be greater than or equal to 0'
export const notPositiveError = 'must be greater than zero'
/** Validates one value at a field path. */
export type Check<T> = (value: T, path: FieldPath) => FieldError[]

/** Applies a string rule and turns its messages into Invalid errors. An absent value counts as ''. */
export const validateString = (value: string | undefined, path: FieldPath, rule: StringRule): FieldError[] =>
  rule(value ?? '').map((text) => invalid(path, value ?? '', text))
/** Like validateString(), but an empty value gives only a Required error. */
export const requiredString = (value: string | undefined, path: FieldPath, rule: StringRule = () => []): FieldError[] =>
  value ? validateString(value, path, rule) : [required(path)]
/** Like validateString(), but an empty value is valid. */
export const optionalString = (value: string | undefined, path: FieldPath, rule: StringRule): FieldError[] =>
  value ? validateString(value, path, rule) : []

/** Validates an enum. Pass `supported` in the order of upstream's message. */
export const oneOf = (value: string | undefined, path: FieldPath, supported: readonly string[]): FieldError[] =>
  supported.includes(value ?? '') ? [] : [notSupported(path, value ?? '', supported)]
/** Like oneOf(), but an empty value gives only a Required error. */
export const requiredOneOf = (value: string | undefined, path: FieldPath, supported: readonly string[]): FieldError[] =>
  value ? oneOf(value, path, supported) : [required(path)]

export const nonNegative = (value: number | bigint | undefined, path: FieldPath): FieldError[] =>
  (value ?? 0) < 0 ? [invalid(path, value, negativeError)] : []
export const positive = (value: number | bigint | undefined, path: FieldPath): FieldError[] =>
  (value ?? 0) <= 0 ? [invalid(path, value ?? 0, notPositiveError)] : []
export const inRange = (value: number | bigint, path: FieldPath, low: number, high: number): FieldError[] =>
  isInRange(value, low, high).map((text) => invalid(path, value, text))

export const dnsLabel: Check<string | undefined> = (value, path) => validateString(value, path, isDns1123Label)
export const dnsSubdomain: Check<string | undefined> = (value, path) => validateString(value, path, isDns1123Subdomain)
export const qualifiedName: Check<string | undefined> = (value, path) => validateString(value, path, isQualifiedName)

/** Validates a port number or name (ValidatePortNumOrName). */
export function portOrName(port: number | string | undefined, path: FieldPath): FieldError[] {
  if (typeof port === 'string') return validateString(port, path, isPortName)
  return portNumber(port, path)
}

export const portNumber = (port: number | undefined, path: FieldPath): FieldError[] =>
  isPortNumber(port ?? 0).map((text) => invalid(path, port ?? 0, text))

/** Applies the check to the items of a list, as errorsOf() does. */
export function each<T>(
  items: readonly T[] | undefined | null,
  path: FieldPath,
  check: (item: T, path: FieldPath, i: number) => FieldError[],
): FieldError[] {
  return errorsOf(items ?? [], (item, i) => check(item, path.index(i), i))
}

/** Reports each item that equals an earlier one. */
export function duplicates(items: readonly unknown[], path: FieldPath): FieldError[] {
  const isRepeat = repeats(items)
  return each(items, path, (item, at, i) => (isRepeat[i] ? [duplicate(at, item)] : []))
}

/** Returns a map's entries sorted by key. Go iterates maps in random order, so sorting makes the error order deterministic. */
export function entriesOf<T>(map: Readonly<Record<string, T>> | undefined | null): [string, T][] {
  return map
    ? Object.keys(map)
        .sort()
        .map((key) => [key, map[key] as T])
    : []
}

/** Parses a quantity that decoding has already checked. An absent one is zero. */
export const quantityOf = (value: string | number | undefined): Quantity => Quantity.tryParse(value) ?? Quantity.zero

/**
 * Deep equality like apiequality.Semantic.DeepEqual: undefined, null and empty lists or maps are all equal. Unlike
 * semanticallyEqual() in meta/equality.ts, it does not treat an object that has only empty members as absent.
 */
export function same(a: unknown, b: unknown): boolean {
  if (a === b || (isEmpty(a) && isEmpty(b))) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a) || Array.isArray(b))
    return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, i) => same(item, b[i]))
  const x = a as Record<string, unknown>
  const y = b as Record<string, unknown>
  return [...new Set([...Object.keys(x), ...Object.keys(y)])].every((key) => same(getOwn(x, key), getOwn(y, key)))
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null) return true
  return typeof value === 'object' && (Array.isArray(value) ? value.length === 0 : Object.keys(value).length === 0)
}

/** ValidateImmutableField. */
export const immutable = (value: unknown, old: unknown, path: FieldPath): FieldError[] =>
  same(value, old) ? [] : [invalid(path, value, fieldImmutable)]

/** Returns a label selector as upstream prints it in an error: fields in order, without empty ones. */
export function selectorValue(selector: Readonly<LabelSelector> | undefined): unknown {
  if (!selector) return selector
  const labels = Object.fromEntries(entriesOf(selector.matchLabels))
  return {
    ...(Object.keys(labels).length > 0 ? { matchLabels: labels } : {}),
    ...(selector.matchExpressions?.length
      ? {
          matchExpressions: selector.matchExpressions.map(({ key, operator, values }) => ({
            key,
            operator,
            ...(values?.length ? { values } : {}),
          })),
        }
      : {}),
  }
}

/** Returns a map as upstream prints it in an error: sorted by key. */
export const mapValue = (map: Readonly<Record<string, unknown>> | undefined): unknown => (map ? Object.fromEntries(entriesOf(map)) : map)

const standardFinalizers = ['kubernetes', 'orphan', 'foregroundDeletion']

/** A finalizer without a slash must be a standard one (validateKubeFinalizerName). */
export function kubeFinalizer(name: string, path: FieldPath): FieldError[] {
  if (name.split('/').length !== 1 || standardFinalizers.includes(name)) return []
  return [invalid(path, name, 'name is neither a standard finalizer name nor is it fully qualified')]
}

/** The metadata check that built-in kinds add to apimachinery's. Its errors come before the object's other errors. */
export const validateKubeFinalizers = (meta: Readonly<ObjectMeta>): FieldError[] =>
  each(meta.finalizers, field('metadata', 'finalizers'), kubeFinalizer)

/** Validates metadata as a create does, for kinds whose upstream ValidateXUpdate calls ValidateX. */
export const validateFullMetadata = (meta: Readonly<ObjectMeta>, options: ObjectMetaOptions): FieldError[] => [
  ...validateObjectMeta(meta, options),
  ...validateKubeFinalizers(meta),
]

/** A validator for each member of a union, in upstream's order. */
export type UnionValidators<T> = { readonly [K in keyof T]?: (value: NonNullable<T[K]>, path: FieldPath) => FieldError[] }

export interface UnionOptions<T> {
  /** The message for each extra member, such as 'may not specify more than 1 volume type'. */
  readonly extraMemberMessage: string
  /** Upstream's path names where they differ from the field name: one for the member's own errors, and one for the extra-member error. */
  readonly paths?: { readonly [K in keyof T]?: readonly [own: string, extra: string] }
  /** A member that is validated, rather than forbidden, even if another one is set. */
  readonly tolerated?: keyof T
}

/** Validates the first member of a union that is set, and forbids the others. Also returns the number of members that are set. */
export function validateUnion<T extends object>(
  object: T,
  path: FieldPath,
  validators: UnionValidators<T>,
  { extraMemberMessage, paths = {}, tolerated }: UnionOptions<T>,
): { readonly given: number; readonly errors: FieldError[] } {
  const errors: FieldError[] = []
  let given = 0
  for (const name of Object.keys(validators) as (keyof T & string)[]) {
    const value = object[name]
    if (value === undefined || value === null) continue
    const [own, extra] = paths[name] ?? [name, name]
    if (given++ > 0 && name !== tolerated) errors.push(forbiddenField(path.child(extra), extraMemberMessage))
    else errors.push(...(validators[name]?.(value, path.child(own)) ?? []))
  }
  return { given, errors }
}
