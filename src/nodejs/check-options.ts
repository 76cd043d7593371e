/** Checks the options of library calls at run time, because JavaScript callers have no compiler. */
import { CodedError } from '../base/errors.js'
import { nearest } from '../base/nearest.js'
import { isRecord } from '../base/records.js'
import { formatPath, object, type Path, type Problem, parse, type Schema } from '../base/schema.js'

/** A schema for every option in `Options`. The compiler reports an option that has none. */
export type OptionSchemas<Options> = Readonly<Record<keyof Options, Schema<unknown>>>

interface Context {
  /** Completes "Cannot ...". */
  readonly action: string
  /** Names the call in a warning. */
  readonly call?: string
}

/** Throws InvalidOption for a value of the wrong type, and emits a process warning for an unknown name. */
export function checkTypes(options: unknown, schemas: OptionSchemas<unknown>, context: Context): void {
  parse(object(schemas), options, (problem) => errorFor(problem, context))
}

function errorFor(problem: Problem, context: Context): CodedError | undefined {
  const { path, value } = problem
  if (problem.type === 'rule') return invalid(context, path, problem.message)
  if (problem.type === 'mismatch') return invalid(context, path, `is ${describe(value)}, it ${problem.message}`)
  // With only a warning, the call would do what the caller meant to prevent.
  if (/^dry[-_]?run$/i.test(problem.name) && value)
    return invalid(context, path, problem.known.includes('dryRun') ? 'must be spelled dryRun' : 'is not supported, so nothing was done')
  warnUnknown(context, path.slice(0, -1), problem.name, problem.known)
  return undefined
}

/** Checks the options argument of a call. An option that is null counts as not set. */
export function checkCall<Options>(call: string, options: Options | undefined, fields: OptionSchemas<Options>): void {
  if (isRecord(options)) {
    const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== null)
    checkTypes(Object.fromEntries(given), fields, { action: `call ${call}`, call })
  } else if (options !== undefined && options !== null) warn(`The options of ${call} are ignored: ${describe(options)} is not an object.`)
}

type Arguments<Given> = { readonly [I in keyof Given]-?: OptionSchemas<NonNullable<Given[I]>> | 'value' }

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

type Signature = readonly ['rejects' | 'throws', ...(OptionSchemas<unknown> | 'value')[]]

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
export const isPlainObject = (value: unknown): boolean =>
  isRecord(value) && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null

function invalid({ action }: Context, path: Path, problem: string): CodedError {
  const option = formatPath(path) || 'options'
  return new CodedError('InvalidOption', `Cannot ${action}: ${option} ${problem}`, { details: { option } })
}

function describe(value: unknown): string {
  if (value === undefined) return 'missing'
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'function' || typeof value === 'bigint') return `a ${typeof value}`
  if (Array.isArray(value)) return `an array of ${[...new Set(value.map((item) => `${typeof item}s`))].join(' and ') || 'length 0'}`
  return isRecord(value) ? 'an object' : String(value)
}

function warnUnknown({ call }: Context, path: Path, name: string, known: readonly string[]): void {
  const byLowerCase = new Map(known.map((one) => [one.toLowerCase(), one]))
  const near = byLowerCase.get(nearest(name.toLowerCase(), [...byLowerCase.keys()]) ?? '')
  const hint = near ? `Did you mean "${formatPath([...path, near])}"?` : `Valid options: ${known.join(', ') || 'none'}.`
  warn(`Unknown option "${formatPath([...path, name])}"${call ? ` of ${call}` : ''} is ignored. ${hint}`)
}

const warn = (message: string): void => process.emitWarning(message, 'TroupeWarning', 'TROUPE_UNKNOWN_OPTION')
