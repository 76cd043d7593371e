/**
 * Schemas for options and configuration files, built on valibot. parse() turns valibot's issues into a Problem, from which each caller
 * words its own coded error. No exported type mentions valibot, so the package's declarations do not depend on it.
 */
import * as v from 'valibot'
import { isRecord } from './records.js'

/** Validates a value and converts it to a T. */
export interface Schema<T> {
  /** Completes "it must be ...". */
  readonly expected: string
  /** Whether an object must have this field. */
  readonly required?: boolean
  /** The valibot schema. */
  readonly implementation: { readonly '~types'?: { readonly output: T } | undefined }
}

export type Output<S> = S extends Schema<infer T> ? T : never
export type FieldSchemas = Readonly<Record<string, Schema<unknown>>>
type IsRequired = { readonly required: true }
export type ObjectOf<F> = { [K in keyof F as F[K] extends IsRequired ? K : never]: Output<F[K]> } & {
  [K in keyof F as F[K] extends IsRequired ? never : K]?: Output<F[K]>
}

/** Field names and list indexes, from the outermost inwards. */
export type Path = readonly (string | number)[]

/** One reason why a value does not match its schema. `message` is a rule's own text, or a predicate such as "must be a string". */
export type Problem = { readonly path: Path; readonly value: unknown; readonly message: string } & (
  | { readonly type: 'mismatch'; readonly isChoice: boolean }
  | { readonly type: 'unknown-field'; readonly name: string; readonly known: readonly string[] }
  | { readonly type: 'rule' }
)

/** Rejects the value that is being converted, or the part of it at `path`. */
export type Fail = (message: string, ...path: Path) => never

const wrap = <T>(expected: string, implementation: v.GenericSchema): Schema<T> => ({ expected, implementation }) as Schema<T>
const unwrap = (schema: Schema<unknown>): v.GenericSchema => schema.implementation as v.GenericSchema

/** Returns the converted value, or throws `toError(problem)` for the first problem. A problem for which it returns undefined is skipped. */
export function parse<T>(schema: Schema<T>, value: unknown, toError: (problem: Problem) => Error | undefined): T {
  const { output, issues = [] } = v.safeParse(unwrap(schema), value)
  for (const issue of issues) {
    const error = toError(problemOf(issue))
    if (error) throw error
  }
  return output as T
}

function problemOf({ type, message, input: value, path: items }: v.GenericIssue): Problem {
  const path = items?.map(({ key }) => key as string | number) ?? []
  if (type === 'raw_transform') return { type: 'rule', path, value, message }
  if (type !== 'never') return { type: 'mismatch', path, value, message: `must be ${message}`, isChoice: type === 'picklist' }
  // object() passes the known names as the issue's message.
  return { type: 'unknown-field', path, value, message: 'is unknown', name: String(path.at(-1)), known: message ? message.split(',') : [] }
}

/** Such as `rules[0].level`. */
export const formatPath = (path: Path): string =>
  path.map((key, i) => (typeof key === 'number' ? `[${key}]` : i === 0 ? key : `.${key}`)).join('')

export const matches = (schema: Schema<unknown>, value: unknown): boolean => v.is(unwrap(schema), value)

/** Accepts the values that pass `test`. */
export const custom = <T>(expected: string, test: (value: unknown) => boolean): Schema<T> => wrap(expected, v.custom(test, expected))

/** Narrows `schema` by a test. A value that fails either of them is reported with `expected`. */
export const where = <T>(schema: Schema<T>, expected: string, test: (value: T) => boolean): Schema<T> =>
  custom(expected, (value) => matches(schema, value) && test(value as T))

/** Chooses the schema by looking at the value. */
export const select = <T>(expected: string, choose: (value: unknown) => Schema<T>): Schema<T> =>
  wrap(
    expected,
    v.lazy((value) => unwrap(choose(value))),
  )

const mismatch = (expected: string): Schema<never> => custom(expected, () => false)

export const anything = wrap<unknown>('any value', v.unknown())
export const string = wrap<string>('a string', v.string('a string'))
/** Unlike valibot's, it accepts NaN, which a range check then reports. */
export const number = custom<number>('a number', (value) => typeof value === 'number')
export const boolean = wrap<boolean>('a boolean', v.boolean('a boolean'))
/** A boolean, in the words of a YAML file. */
export const trueOrFalse = wrap<boolean>('true or false', v.boolean('true or false'))
export const callback = wrap<(...args: never[]) => unknown>('a function', v.function('a function'))
export const anyObject = custom<Readonly<Record<string, unknown>>>('an object', isRecord)
export const anyArray = custom<readonly unknown[]>('an array', Array.isArray)
export const strings = where(anyArray, 'an array of strings', (items) => items.every((item) => typeof item === 'string')) as Schema<
  readonly string[]
>
/** Does not use instanceof, because a test environment can have its own AbortSignal class. */
export const signal = custom<AbortSignal>('an AbortSignal', (value) => value === null || (isRecord(value) && 'throwIfAborted' in value))

export function oneOf<const T extends string>(...values: readonly T[]): Schema<T> {
  const expected = values.length === 1 ? String(values[0]) : `one of ${values.join(', ')}`
  return wrap(expected, v.picklist(values, expected))
}

export function integer(min: number, max = Number.POSITIVE_INFINITY, expected?: string): Schema<number> {
  const range = `an integer from ${min}${Number.isFinite(max) ? ` to ${max}` : ''}`
  return where(number, expected ?? range, (value) => Number.isInteger(value) && value >= min && value <= max)
}

export const wholeNumber = (min = 0): Schema<number> => integer(min, Number.POSITIVE_INFINITY, `a whole number of at least ${min}`)

export const required = <T>(schema: Schema<T>): Schema<T> & IsRequired => ({ ...schema, required: true })

/** A field is optional unless it is required(). Unknown fields are reported first, and the result has no undefined fields. */
export function object<F extends FieldSchemas>(fields: F): Schema<ObjectOf<F>> {
  const names = Object.keys(fields)
  const entries = Object.entries(fields).map(([name, field]) => [name, field.required ? unwrap(field) : v.optional(unwrap(field))] as const)
  const unknownField = v.never(names.join(','))
  const missingField = ({ path }: v.ObjectIssue): string => fields[String(path?.[0].key)]?.expected ?? ''
  const withoutUndefined = v.transform((value: Record<string, unknown>) =>
    Object.fromEntries(Object.entries(value).filter(([, field]) => field !== undefined)),
  )
  // v.strictObject() would accept an array, and would report only one unknown field, after the known ones.
  return select('an object', (value) => {
    if (!isRecord(value)) return mismatch('an object')
    const unknown = Object.keys(value).flatMap((name) => (names.includes(name) ? [] : [[name, unknownField] as const]))
    return wrap(
      'an object',
      v.pipe(v.object(Object.fromEntries<v.GenericSchema>([...unknown, ...entries]), missingField), withoutUndefined),
    )
  })
}

/** A list in a YAML file, where null is an empty list. */
export const list = <T>(item: Schema<T>): Schema<T[]> =>
  wrap(
    'a list',
    v.nullish(v.array(unwrap(item), 'a list'), () => []),
  )

/** Uses the first schema that fits the value's type, so that a problem inside the value keeps its path. */
export function either<A, B>(a: Schema<A>, b: Schema<B>): Schema<A | B> {
  const expected = `${a.expected} or ${b.expected}`
  const fits = (schema: Schema<unknown>, value: unknown) => (v.safeParse(unwrap(schema), value).issues ?? []).every(({ path }) => path)
  return select<A | B>(expected, (value) => [a, b].find((schema) => fits(schema, value)) ?? mismatch(expected))
}

/** Passes the result of `first` to `second`. */
export const pipe = <T>(first: Schema<unknown>, second: Schema<T>): Schema<T> => wrap(first.expected, v.pipe(unwrap(first), unwrap(second)))

const unset = convert(anything, () => undefined as never)

/** For a field: the given values count as not set. */
export const unsetBy = <T>(values: readonly unknown[], schema: Schema<T>): Schema<T> =>
  select(schema.expected, (value) => (values.includes(value) ? unset : schema))

/** For an option that null and false turn off, as in `kubeconfig: debug && path`. */
export const orOff = <T>(schema: Schema<T>): Schema<T> => unsetBy([null, false], schema)

/** Unwinds a conversion whose issue has been recorded. */
const conversionFailed = Symbol('conversionFailed')

/** Passes a value that matches `schema` to `to`, which converts it or checks the rules that span its fields. */
export function convert<T, U>(schema: Schema<T>, to: (value: T, fail: Fail) => U): Schema<U> {
  const action = v.rawTransform<unknown, U>(({ dataset, addIssue, NEVER }) => {
    try {
      return to(dataset.value as T, (message, ...keys) => {
        const [first, ...rest] = keys.map((key) => ({ type: 'unknown', origin: 'value', input: undefined, key, value: undefined }) as const)
        addIssue({ message, path: first && [first, ...rest] })
        throw conversionFailed
      })
    } catch (error) {
      if (error === conversionFailed) return NEVER
      throw error
    }
  })
  return wrap(schema.expected, v.pipe(unwrap(schema), action))
}
