/**
 * A strict reader for plan input. Each field is read by name, type and bounds, and fields that were never read are rejected. Errors give
 * the path, such as `steps[0].fault.kills`. Schemas check single values only, because the valid fields depend on those already read.
 */
import { CodedError, codeOf } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import { anything, list, number, oneOf, parse, type Schema, string, strings, trueOrFalse, where } from '../../base/schema.js'
import { parseDuration } from '../verdicts/duration.js'
import { show } from '../verdicts/report/parts.js'

/** Throws code 'InvalidPlan', with `details.path`. */
export function refusePlan(path: string, problem: string): never {
  const reason = `${path || 'the plan'} ${problem}`
  throw new CodedError('InvalidPlan', `Invalid plan: ${reason}`, { details: { path, reason } })
}

/** Why a plan was refused, for use inside another message. Rethrows any error other than 'InvalidPlan'. */
export function refusalReason(error: unknown): string {
  if (codeOf(error) !== 'InvalidPlan') throw error
  const { details, message } = error as CodedError
  return (details as { reason?: string } | undefined)?.reason ?? message
}

/** The result of `parse`, or undefined if it throws 'InvalidPlan'. */
export function unlessInvalid<T>(parse: () => T): T | undefined {
  try {
    return parse()
  } catch (error) {
    if (codeOf(error) !== 'InvalidPlan') throw error
    return undefined
  }
}

/** Adds the file's name to an 'InvalidPlan' error of `parse`. */
export function inPlanFile<T>(file: string, parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof CodedError) || error.code !== 'InvalidPlan') throw error
    throw new CodedError(
      error.code,
      error.message.replace(/(?=: )/, () => ` "${file}"`),
      { details: error.details },
    )
  }
}

export interface Bounds {
  readonly min?: number | undefined
  readonly max?: number | undefined
}

const text = where(string, 'a non-empty string', (value) => value !== '')
const texts = where(strings, 'a string or a list of strings', (all) => all.length > 0 && !all.includes(''))

/** Reads one object of a plan. */
export class PlanReader {
  readonly path: string
  readonly #fields: Readonly<Record<string, unknown>>
  readonly #asked = new Set<string>()
  readonly #children = new Map<string, PlanReader>()

  constructor(value: unknown, path: string) {
    if (!isRecord(value)) refusePlan(path, `is ${show(value)}, but must be an object`)
    this.#fields = value
    this.path = path
  }

  at(name: string): string {
    return this.path ? `${this.path}.${name}` : name
  }

  /** Returns the raw value, or undefined if it is absent or null. */
  take(name: string): unknown {
    this.#asked.add(name)
    return this.#fields[name] ?? undefined
  }

  /** A field without a value counts as absent, and as read. */
  has(name: string): boolean {
    const isSet = this.#fields[name] !== undefined && this.#fields[name] !== null
    if (!isSet && Object.hasOwn(this.#fields, name)) this.#asked.add(name)
    return isSet
  }

  /** Returns the raw value of a field that must have one. */
  required(name: string): unknown {
    return this.take(name) ?? this.#missing(name)
  }

  #missing(name: string): never {
    return refusePlan(this.at(name), this.#fields[name] === null ? 'has no value' : 'is missing')
  }

  #typed<T>(name: string, schema: Schema<T>, fallback: T | undefined, normalize = (value: unknown): unknown => value): T {
    const value = this.take(name)
    if (value === undefined) return fallback ?? this.#missing(name)
    return parse(schema, normalize(value), ({ message }) => refusePlan(this.at(name), `is ${show(value)}, but ${message}`))
  }

  text(name: string, fallback?: string): string {
    return this.#typed(name, text, fallback)
  }

  boolean(name: string, fallback?: boolean): boolean {
    return this.#typed(name, trueOrFalse, fallback)
  }

  number(name: string, bounds: Bounds = {}, fallback?: number): number {
    return this.#typed(name, bounded(`a number${range(bounds)}`, bounds, Number.isFinite), fallback)
  }

  integer(name: string, bounds: Bounds = {}, fallback?: number, convert?: (value: unknown) => unknown): number {
    return this.#typed(name, bounded(`an integer${range(bounds)}`, bounds, Number.isSafeInteger), fallback, convert)
  }

  /** Reads a number of milliseconds or text such as `1.5s`, and returns milliseconds. */
  duration(name: string, bounds: Bounds = {}, fallback?: number): number {
    return this.#typed(name, bounded(`a duration such as 250ms or 1.5s${range(bounds, ' ms')}`, bounds), fallback, parseDuration)
  }

  choice<T extends string>(name: string, choices: readonly T[], fallback?: T): T {
    return this.#typed(name, oneOf(...choices), fallback, String)
  }

  /** Reads a non-empty list of strings. A single string counts as a list of one. */
  texts(name: string, fallback?: readonly string[]): readonly string[] {
    return this.#typed(name, texts, fallback, (value) => [value].flat())
  }

  choices<T extends string>(name: string, choices: readonly T[], fallback?: readonly T[]): readonly T[] {
    const found = this.texts(name, fallback)
    for (const one of found)
      if (!choices.includes(one as T)) refusePlan(this.at(name), `contains ${show(one)}; valid values: ${choices.join(', ')}`)
    return found as readonly T[]
  }

  list(name: string): readonly unknown[] {
    return this.#typed(name, list(anything), [])
  }

  object(name: string): PlanReader {
    const value = this.required(name)
    const child = this.#children.get(name) ?? new PlanReader(value, this.at(name))
    this.#children.set(name, child)
    return child
  }

  names(): string[] {
    return Object.keys(this.#fields)
  }

  /** A shallow copy of the raw object. */
  fields(): Record<string, unknown> {
    return { ...this.#fields }
  }

  stringMap(name: string): Record<string, string> {
    const map = this.object(name)
    return Object.fromEntries(map.names().map((key) => [key, map.take(key) === '' ? '' : map.text(key)]))
  }

  /** Parses those of the remaining fields that are present, and then calls end(). */
  optional<T extends object>(parsers: { readonly [Name in keyof T]: (name: string) => T[Name] }): Partial<T> {
    const present = Object.entries<(name: string) => unknown>(parsers).filter(([name]) => this.take(name) !== undefined)
    this.end()
    return Object.fromEntries(present.map(([name, parse]) => [name, parse(name)])) as Partial<T>
  }

  /** The paths of the fields that have not been read, at any depth. */
  unread(): string[] {
    return this.names().flatMap((name) => (this.#asked.has(name) ? (this.#children.get(name)?.unread() ?? []) : [this.at(name)]))
  }

  /** Rejects any field that has not been read. */
  end(): void {
    const name = this.names().find((one) => !this.#asked.has(one))
    if (name === undefined) return
    // A field that belongs to another variant of the object is not read either.
    const problem = this.#fields[name] === null ? 'has no value, and does not apply here' : 'is an unknown field'
    refusePlan(this.at(name), `${problem}; valid fields: ${[...this.#asked].sort().join(', ')}`)
  }
}

function bounded(expected: string, bounds: Bounds, test: (value: number) => boolean = () => true): Schema<number> {
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = bounds
  return where(number, expected, (value) => test(value) && value >= min && value <= max)
}

function range({ min, max }: Bounds, unit = ''): string {
  if (min !== undefined && max !== undefined) return ` from ${min} to ${max}${unit}`
  if (min !== undefined) return ` of at least ${min}${unit}`
  return max === undefined ? '' : ` of at most ${max}${unit}`
}
