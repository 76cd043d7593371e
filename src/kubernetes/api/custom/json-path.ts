/**
 * JSONPath for the printer columns and selectable fields of CRDs, such as `.spec.replicas`, `.status.conditions[?(@.type=="Ready")].status`
 * and `.spec.ports[*].name`. Supports a single expression of client-go's util/jsonpath.
 */
import { isRecord } from '../../../base/records.js'

/** A path cannot be parsed, or cannot be applied to a value. */
export class JsonPathError extends Error {
  override readonly name = 'JsonPathError'
}

/** Returns all matching values, possibly none. Throws JsonPathError if the value has the wrong shape. */
export type JsonPath = (value: unknown) => readonly unknown[]

type Step = (values: readonly unknown[]) => unknown[]

/** Throws JsonPathError. As in client-go, an unknown identifier or operator fails only when it is applied, unless `isStrict` is set. */
export function parseJsonPath(text: string, { isStrict = false }: { readonly isStrict?: boolean } = {}): JsonPath {
  const steps = new Parser(text, isStrict).steps()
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
  readonly #isStrict: boolean
  #at = 0

  constructor(text: string, isStrict: boolean) {
    this.#text = text
    this.#isStrict = isStrict
  }

  steps(): Step[] {
    const steps: Step[] = []
    while (this.#at < this.#text.length) steps.push(...this.#step())
    return steps
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    const sticky = new RegExp(pattern.source, `y${pattern.flags}`)
    sticky.lastIndex = this.#at
    const found = sticky.exec(this.#text)
    if (found) this.#at = sticky.lastIndex
    return found ?? undefined
  }

  #step(): Step[] {
    if (this.#take(/[ @$]+|\}[^{]*$/)) return []
    if (this.#text.startsWith('[?(', this.#at)) return [filter(this.#filter(), this.#isStrict)]
    if (this.#take(/\.\.[ @$]*\.\./)) throw new JsonPathError('invalid multiple recursive descent')
    if (this.#take(/\.\./)) {
      // `..*` is not in client-go, but cluster.wait() accepts it.
      const hasName = this.#take(/(?=[\p{L}\p{Nd}_])/u) || (this.#isStrict && this.#take(/(?=\*)/))
      return [(values) => values.flatMap(descendants), ...(hasName ? [this.#name()] : [])]
    }
    if (this.#take(/\./)) return [this.#name()]
    const list = this.#take(/\[([^\]\n]*)\]/)
    if (list) return [inBrackets(list[1] ?? '')]
    const quoted = this.#take(/"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'/)
    if (quoted) return [constant((quoted[1] ?? quoted[2] ?? '').replace(/\\(.)/g, '$1'))]
    const number = this.#take(/[+\-\d][\d.]*/)?.[0]
    if (number && Number.isNaN(Number(number))) throw new JsonPathError(`cannot parse number ${number}`)
    if (number) return [constant(Number(number))]
    const word = this.#take(/[\p{L}_][^\s.,[\]$@{}]*/u)?.[0]
    if (word === 'true' || word === 'false') return [constant(word === 'true')]
    if (word) return [failing(`unrecognized identifier ${word}`, this.#isStrict)]
    throw new JsonPathError(unexpected(this.#text.codePointAt(this.#at) ?? 0))
  }

  #name(): Step {
    const name = this.#take(/(?:\\.|[^\s.,[\]$@{}\\])+/)?.[0] ?? ''
    return name === '*' ? (values) => values.flatMap(members) : member(name.replaceAll('\\', ''))
  }

  /** Consumes a filter and returns the text between `[?(` and `)]`. Quoted brackets do not end it. */
  #filter(): string {
    const found = this.#take(/\[\?\(((?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^)"'\n])*)\)\]/)
    if (!found) throw new JsonPathError('unterminated filter')
    return found[1] ?? ''
  }
}

/** The error for a character that begins no complete step. */
function unexpected(code: number): string {
  const character = String.fromCodePoint(code)
  if (character === '[') return 'unterminated array'
  if (character === '"' || character === "'") return 'unterminated quoted string'
  if (character === '\n' || character === '\r') return 'unclosed action'
  const shown = /[\p{C}\p{Z}]/u.test(character) ? '' : ` '${character}'`
  return `unrecognized character in action: U+${code.toString(16).toUpperCase().padStart(4, '0')}${shown}`
}

function failing(message: string, isStrict: boolean): Step {
  if (isStrict) throw new JsonPathError(message)
  return () => {
    throw new JsonPathError(message)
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
  if (!range) throw new JsonPathError(`invalid array index ${text}`)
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

function filter(text: string, isStrict: boolean): Step {
  const [, left = '', operator = '', right = ''] = /^([^!<>=]+)([!<>=]+)(.+)$/.exec(text) ?? []
  if (operator === '') {
    const existence = new Parser(text, isStrict).steps()
    return (values) => values.flatMap((value) => (asList(value) ?? []).filter((one) => follow(existence, [one]).length > 0))
  }
  const compare = comparisons[operator]
  if (!compare) return failing(`unrecognized filter operator ${operator}`, isStrict)
  const leftSteps = new Parser(left, isStrict).steps()
  const rightSteps = new Parser(right, isStrict).steps()
  const passes = (one: unknown): boolean => {
    const a = follow(leftSteps, [one])
    const b = follow(rightSteps, [one])
    if (a.length === 0 || b.length === 0) return false
    if (a.length > 1 || b.length > 1) throw new JsonPathError('can only compare one element at a time')
    if (typeof a[0] !== typeof b[0] || typeof a[0] === 'object') throw new JsonPathError('incompatible types for comparison')
    return compare(a[0] as string, b[0] as string)
  }
  return (values) => values.flatMap((value) => (asList(value) ?? []).filter(passes))
}
