/** Checks the names and types of options at run time, because JavaScript callers have no compiler. */
import { CodedError } from '../../base/errors.js'
import { nearest } from '../../base/nearest.js'

export interface Type {
  readonly name: string
  readonly accepts: (value: unknown) => boolean
  readonly required?: boolean
  readonly fields?: Readonly<Record<string, Type>>
}

/** A Type for every option in `Options`. The compiler reports an option that has none. */
export type Fields<Options> = Readonly<Record<keyof Options, Type>>

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null && !Array.isArray(value)
const primitive = (name: string): Type => ({ name: `a ${name}`, accepts: (value) => typeof value === name })

export const string = primitive('string')
export const number = primitive('number')
export const boolean = primitive('boolean')
export const callback = primitive('function')
export const object: Type = { name: 'an object', accepts: isObject }
export const array: Type = { name: 'an array', accepts: Array.isArray }
export const strings: Type = { name: 'an array of strings', accepts: (value) => Array.isArray(value) && value.every(string.accepts) }
/** Not instanceof: a test environment can have its own AbortSignal class. */
export const signal: Type = { name: 'an AbortSignal', accepts: (value) => value === null || (isObject(value) && 'throwIfAborted' in value) }

export const required = (type: Type): Type => ({ ...type, required: true })
export const oneOf = (...values: readonly string[]): Type => ({
  name: `one of ${values.join(', ')}`,
  accepts: (value) => values.includes(value as string),
})
export const either = (a: Type, b: Type): Type => ({
  name: `${a.name} or ${b.name}`,
  accepts: (value) => a.accepts(value) || b.accepts(value),
})
/** For options that null and false turn off, as in `kubeconfig: debug && path`. */
export const orOff = (type: Type): Type => ({ ...type, accepts: (value) => value === null || value === false || type.accepts(value) })

interface Context {
  /** Completes "Cannot ...". */
  readonly action: string
  /** Names the call in a warning. */
  readonly call?: string
}

/** Throws InvalidOption for a value of the wrong type, and emits a process warning for an unknown name. */
export function checkType(value: unknown, type: Type, context: Context, path: readonly string[] = []): void {
  if (value === undefined && !type.required) return
  if (!type.accepts(value)) throw invalid(context, path, `is ${describe(value)}, it must be ${type.name}`)
  if (!type.fields || !isObject(value)) return
  const known = Object.keys(type.fields)
  for (const [name, given] of Object.entries(value)) {
    if (known.includes(name)) continue
    // With only a warning, the call would do what the caller meant to prevent.
    if (/^dry[-_]?run$/i.test(name) && given)
      throw invalid(context, [...path, name], known.includes('dryRun') ? 'must be spelled dryRun' : 'is not supported, so nothing was done')
    warnUnknown(context, path, name, known)
  }
  for (const [name, field] of Object.entries(type.fields)) checkType(Reflect.get(value, name), field, context, [...path, name])
}

/** Checks the options argument of a call. An option that is null counts as not set. */
export function checkCall<Options>(call: string, options: Options | undefined, fields: Fields<Options>): void {
  if (isObject(options)) {
    const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== null)
    checkType(Object.fromEntries(given), { ...object, fields }, { action: `call ${call}`, call })
  } else if (options !== undefined && options !== null) warn(`The options of ${call} are ignored: ${describe(options)} is not an object.`)
}

type Arguments<Given> = { readonly [I in keyof Given]-?: Fields<NonNullable<Given[I]>> | 'value' }

/**
 * For every method of `Api`: how it reports an error, then for each argument its options, or 'value' if it is not an options object.
 * The compiler reports a method, an argument or an option that is missing.
 */
export type Signatures<Api> = {
  readonly [Name in Extract<keyof Api, string> as Api[Name] extends (...args: never) => unknown ? Name : never]: Api[Name] extends (
    ...args: infer Given
  ) => infer Result
    ? readonly [Result extends Promise<unknown> ? 'rejects' : 'throws', ...Arguments<Given>]
    : never
}

type Signature = readonly ['rejects' | 'throws', ...(Fields<unknown> | 'value')[]]

/** Makes each method of `api` check its options first. A plain object after the last argument counts as options, all unknown. */
export function withCheckedOptions<Api extends object>(name: string, api: Api, signatures: Signatures<Api>): Api {
  for (const [method, [mode, ...parameters]] of Object.entries(signatures as Record<string, Signature>)) {
    const original = Reflect.get(api, method) as (...args: unknown[]) => unknown
    const checked = (...args: unknown[]): unknown => {
      for (const [i, argument] of args.entries()) {
        const fields = parameters[i] ?? (isPlainObject(argument) ? {} : 'value')
        if (fields !== 'value') checkCall(`${name}.${method}()`, argument, fields)
      }
      return original.apply(api, args)
    }
    Reflect.set(api, method, mode === 'throws' ? checked : async (...args: unknown[]) => checked(...args))
  }
  return api
}

/** Not an event or a test context, which a method gets when it is used as a callback. */
const isPlainObject = (value: unknown): boolean => isObject(value) && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null

function invalid({ action }: Context, path: readonly string[], problem: string): CodedError {
  const option = path.join('.') || 'options'
  return new CodedError('InvalidOption', `Cannot ${action}: ${option} ${problem}`, { details: { option } })
}

function describe(value: unknown): string {
  if (value === undefined) return 'missing'
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'function' || typeof value === 'bigint') return `a ${typeof value}`
  if (Array.isArray(value)) return `an array of ${[...new Set(value.map((item) => `${typeof item}s`))].join(' and ') || 'length 0'}`
  return isObject(value) ? 'an object' : String(value)
}

function warnUnknown({ call }: Context, path: readonly string[], name: string, known: readonly string[]): void {
  const byLowerCase = new Map(known.map((one) => [one.toLowerCase(), one]))
  const near = byLowerCase.get(nearest(name.toLowerCase(), [...byLowerCase.keys()]) ?? '')
  const hint = near ? `Did you mean "${[...path, near].join('.')}"?` : `Valid options: ${known.join(', ') || 'none'}.`
  warn(`Unknown option "${[...path, name].join('.')}"${call ? ` of ${call}` : ''} is ignored. ${hint}`)
}

const warn = (message: string): void => process.emitWarning(message, 'TroupeWarning', 'TROUPE_UNKNOWN_OPTION')
