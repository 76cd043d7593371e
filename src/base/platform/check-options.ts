/** Checks the options of library calls at run time, because JavaScript callers have no compiler. */
import { CodedError } from '../errors.js'
import { isRecord } from '../records.js'
import { formatPath, object, type Path, type Problem, parse, type Schema } from '../schema.js'
import { describeUnknownOption } from '../unknown-option.js'

/** A schema for every option in `Options`. The compiler reports an option that has none. */
export type OptionSchemas<Options> = Readonly<Record<keyof Options, Schema<unknown>>>

interface Context {
  /** Completes "Cannot ...". */
  readonly action: string
}

/** Throws InvalidOption for a value of the wrong type, and for an unknown name. */
export function checkTypes(options: unknown, schemas: OptionSchemas<unknown>, context: Context): void {
  parse(object(schemas), options, (problem) => errorFor(problem, context))
}

function errorFor(problem: Problem, context: Context): CodedError | undefined {
  const { path, value } = problem
  if (problem.type === 'rule') return invalid(context, path, problem.message)
  if (problem.type === 'mismatch') return invalid(context, path, `is ${describe(value)}, it ${problem.message}`)
  if (value === undefined) return undefined
  return new CodedError('InvalidOption', `Cannot ${context.action}: ${describeUnknownOption(path, problem.known)}`, {
    details: { option: formatPath(path) },
  })
}

/** Checks the options argument of a call. An option that is null counts as not set. */
export function checkCall<Options>(call: string, options: Options | undefined, fields: OptionSchemas<Options>): void {
  const context = { action: `call ${call}` }
  if (isRecord(options)) {
    const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== null)
    checkTypes(Object.fromEntries(given), fields, context)
  } else if (options !== undefined && options !== null) checkTypes(options, fields, context)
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
