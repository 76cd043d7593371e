/**
 * JSONPath for the printer columns and selectable fields of CRDs, such as `.spec.replicas`, `.status.conditions[?(@.type=="Ready")].status`
 * and `.spec.ports[*].name`. Supports a single expression of client-go's util/jsonpath.
 */
import { isRecord } from '../../base/records.js'

/** A path cannot be parsed, or cannot be applied to a value. */
export class JsonPathError extends Error {
  override readonly name = 'JsonPathError'
}

/** Returns all matching values, possibly none. Throws JsonPathError if the value has the wrong shape. */
export type JsonPath = (value: unknown) => readonly unknown[]

type Step = (values: readonly unknown[]) => unknown[]

/** Throws JsonPathError. */
export function parseJsonPath(text: string): JsonPath {
  const steps = new Parser(text).steps()
  return (value) => follow(steps, [value])
}

const follow = (steps: readonly Step[], values: readonly unknown[]): readonly unknown[] =>
  steps.reduce<readonly unknown[]>((found, step) => step(found), values)

const comparisons: Readonly<Record<string, (a: string | number | boolean, b: string | number | boolean) => boolean>> = {
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
  '<': (a, b) => a < b,
  '>': (a, b) => a > b,
  '<=': (a, b) => a <= b,
  '>=': (a, b) => a >= b,
}

class Parser {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  steps(): Step[] {
    const steps: Step[] = []
    while (this.#at < this.#text.length) steps.push(...this.#step())
    return steps
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    const sticky = new RegExp(pattern.source, 'y')
    sticky.lastIndex = this.#at
    const found = sticky.exec(this.#text)
    if (found) this.#at = sticky.lastIndex
    return found ?? undefined
  }

  #step(): Step[] {
    if (this.#take(/[ @$]+/)) return []
    if (this.#text.startsWith('[?(', this.#at)) return [filter(this.#filter())]
    if (this.#take(/\.\./)) return [(values) => values.flatMap(descendants), ...this.#name(false)]
    if (this.#take(/\./)) return this.#name(true)
    const list = this.#take(/\[([^\]\n]*)\]/)
    if (list) return [inBrackets(list[1] ?? '')]
    const quoted = this.#take(/"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'/)
    if (quoted) return [constant((quoted[1] ?? quoted[2] ?? '').replace(/\\(.)/g, '$1'))]
    const number = this.#take(/[+-]?[\d.]+/)
    if (number && !Number.isNaN(Number(number[0]))) return [constant(Number(number[0]))]
    const word = this.#take(/true|false/)
    if (word) return [constant(word[0] === 'true')]
    throw new JsonPathError(`unrecognized character in action: ${this.#text.slice(this.#at, this.#at + 1) || 'none'}`)
  }

  #name(isRequired: boolean): Step[] {
    const name = this.#take(/(?:\\.|[^\s.,[\]$@{}\\])+/)?.[0]
    if (name === undefined) return isRequired ? [member('')] : []
    return [name === '*' ? (values) => values.flatMap(members) : member(name.replaceAll('\\', ''))]
  }

  /** Consumes a filter and returns the text between `[?(` and `)]`. Quoted brackets do not end it. */
  #filter(): string {
    const found = this.#take(/\[\?\(((?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^)"'\n])*)\)\]/)
    if (!found) throw new JsonPathError('unterminated filter')
    return found[1] ?? ''
  }
}

const constant =
  (value: unknown): Step =>
  (values) =>
    values.map(() => value)

const member =
  (name: string): Step =>
  (values) =>
    values.flatMap((value) => (isRecord(value) && Object.hasOwn(value, name) ? [value[name]] : []))

function members(value: unknown): unknown[] {
  if (Array.isArray(value)) return value as unknown[]
  return isRecord(value) ? Object.values(value) : []
}

/** Returns the value and all its descendants that are non-empty objects or lists. */
function descendants(value: unknown): unknown[] {
  const inner = members(value)
  return inner.length === 0 ? [] : [value, ...inner.flatMap(descendants)]
}

function inBrackets(text: string): Step {
  const parts = text.split(',')
  if (parts.length > 1) {
    const steps = parts.map((part) => inBrackets(part.trim()))
    return (values) => steps.flatMap((step) => step(values))
  }
  if (text === '*') return slice(0, undefined, 1)
  const name = /^'([^']*)'$/.exec(text)?.[1]
  if (name !== undefined) return member(name)
  const range = /^(-?\d*)(:-?\d*)?(:\d*)?$/.exec(text)
  if (!range || text === '') throw new JsonPathError(`invalid array index ${text}`)
  const [, from = '', to, step] = range
  if (to === undefined) return item(Number(from))
  return slice(Number(from || 0), to === ':' ? undefined : Number(to.slice(1)), Number(step?.slice(1) || 1))
}

function asList(value: unknown): readonly unknown[] | undefined {
  if (value === null || value === undefined) return undefined
  if (!Array.isArray(value)) throw new JsonPathError(`${typeof value} is not array or slice`)
  return value
}

const item =
  (index: number): Step =>
  (values) =>
    values.flatMap((value) => {
      const list = asList(value)
      if (!list) return []
      const at = index < 0 ? index + list.length : index
      if (at < 0 || at >= list.length) throw new JsonPathError(`array index out of bounds: index ${at}, length ${list.length}`)
      return [list[at]]
    })

const slice =
  (from: number, to: number | undefined, step: number): Step =>
  (values) =>
    values.flatMap(
      (value) =>
        asList(value)
          ?.slice(from, to)
          .filter((_item, i) => i % step === 0) ?? [],
    )

function filter(text: string): Step {
  const [, left = '', operator = '', right = ''] = /^([^!<>=]+)([!<>=]+)(.+)$/.exec(text) ?? []
  if (operator === '') {
    const existence = new Parser(text).steps()
    return (values) => values.flatMap((value) => (asList(value) ?? []).filter((one) => follow(existence, [one]).length > 0))
  }
  const compare = comparisons[operator]
  if (!compare) throw new JsonPathError(`unrecognized filter operator ${operator}`)
  const [leftSteps, rightSteps] = [new Parser(left).steps(), new Parser(right).steps()]
  const passes = (one: unknown): boolean => {
    const [a, b] = [follow(leftSteps, [one]), follow(rightSteps, [one])]
    if (a.length === 0 || b.length === 0) return false
    if (a.length > 1 || b.length > 1) throw new JsonPathError('can only compare one element at a time')
    if (typeof a[0] !== typeof b[0] || typeof a[0] === 'object') throw new JsonPathError('incompatible types for comparison')
    return compare(a[0] as string, b[0] as string)
  }
  return (values) => values.flatMap((value) => (asList(value) ?? []).filter(passes))
}
