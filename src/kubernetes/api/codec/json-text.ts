/**
 * A JSON parser that keeps what JSON.parse loses and Kubernetes needs: duplicate keys and the text of numbers. Its syntax errors match Go's
 * encoding/json.
 */

import { limits } from '../../../base/limits.js'
import { put } from '../../../base/records.js'

/** A number whose source text matters: it has a fraction, an exponent, or more digits than a double can hold. */
export class NumberLiteral {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
  /** The nearest double. */
  valueOf(): number {
    return Number(this.text)
  }
  /** Like valueOf(), but preserves a large integer as a bigint. */
  exact(): number | bigint {
    return /^-?\d+$/.test(this.text) ? wholeNumber(BigInt(this.text)) : Number(this.text)
  }
}

/** Returns an integer in the form that objects use: a bigint if it is beyond 2^53 and fits in 64 bits, otherwise the nearest double. */
export function wholeNumber(value: bigint): number | bigint {
  const near = Number(value)
  return Number.isSafeInteger(near) || BigInt.asIntN(64, value) !== value ? near : value
}

/** A parsed document. Its numbers may be NumberLiterals, which exact() and ordered() remove. */
export interface JsonText {
  readonly value: unknown
  /** For each object with a duplicate key, all its entries in source order. */
  readonly repeated: ReadonlyMap<object, readonly (readonly [string, unknown])[]>
}

/** A syntax error with Go's message. */
export class JsonSyntaxError extends Error {
  override readonly name = 'JsonSyntaxError'
  /** The offset of the error. Only parseJsonStream() sets it. */
  offset = 0
}

/** Parses one JSON document; throws JsonSyntaxError. */
export function parseJson(text: string, depthMax = jsonDepthMax): JsonText {
  const value = parseSimpleJson(text)
  return value === undefined ? new Parser(text, depthMax).document() : { value, repeated: new Map() }
}

/** Finds every number that would be a NumberLiteral and every \u escape, and now and then a string that looks like one. */
const needsOwnParser = /(?:^|[:,[])-?\d+[.eE]|\d{15}|\\u/

/**
 * Parses with JSON.parse() if that loses nothing, which is true of what most clients send. Otherwise it returns undefined. A text has no
 * duplicate key if encoding its value gives the same text.
 */
export function parseSimpleJson(text: string): unknown {
  if (needsOwnParser.test(text) || mayBeTooDeep(text)) return undefined
  try {
    const value: unknown = JSON.parse(text)
    return JSON.stringify(value) === text.trimEnd() ? value : undefined
  } catch {
    return undefined
  }
}

const mayBeTooDeep = (text: string): boolean => text.length > 2 * jsonDepthMax && text.split(/[[{]/, jsonDepthMax + 1).length > jsonDepthMax

/** Parses concatenated JSON values, as `jq` prints them. Throws JsonSyntaxError. */
export function parseJsonStream(text: string): JsonText[] {
  return new Parser(text, jsonDepthMax).stream()
}

/** Returns a copy with NumberLiterals converted and keys sorted, as Go encodes maps. */
export function ordered(value: unknown): unknown {
  if (value instanceof NumberLiteral) return value.exact()
  if (Array.isArray(value)) return value.map(ordered)
  if (typeof value !== 'object' || value === null) return value
  const copy: Record<string, unknown> = {}
  for (const key of Object.keys(value).sort()) put(copy, key, ordered((value as Record<string, unknown>)[key]))
  return copy
}

/** The nesting limit. The parser and all code that walks the value are recursive, and must fit in any thread's stack. */
export const jsonDepthMax = Math.min(limits.documentDepthMax, 1_000)

/** All but control characters, quotes and backslashes. Unlike a loop, a regular expression is fast before V8 has optimized its caller. */
const plainCharacters = /[ !#-[\]-\uffff]*/y
const space = (c: number): boolean => c === 32 || c === 10 || c === 13 || c === 9
const literals: readonly (readonly [string, unknown])[] = [
  ['true', true],
  ['false', false],
  ['null', null],
]

class Parser {
  readonly #text: string
  readonly #depthMax: number
  #repeated = new Map<object, [string, unknown][]>()
  #at = 0
  #depth = 0

  constructor(text: string, depthMax: number) {
    this.#text = text
    this.#depthMax = depthMax
  }

  document(): JsonText {
    this.#skip()
    const value = this.#value('looking for beginning of value')
    this.#skip()
    if (this.#at < this.#text.length) throw this.#unexpected('after top-level value')
    return { value, repeated: this.#repeated }
  }

  stream(): JsonText[] {
    const texts: JsonText[] = []
    try {
      for (this.#skip(); this.#at < this.#text.length; this.#skip()) {
        this.#repeated = new Map()
        texts.push({ value: this.#value('looking for beginning of value'), repeated: this.#repeated })
      }
    } catch (error) {
      if (error instanceof JsonSyntaxError) error.offset = this.#at
      throw error
    }
    return texts
  }

  #skip(): void {
    while (space(this.#text.charCodeAt(this.#at))) this.#at++
  }

  #value(where: string): unknown {
    const c = this.#text.charCodeAt(this.#at)
    if (c === 0x22) return this.#string()
    if (c === 0x7b) return this.#object()
    if (c === 0x5b) return this.#array()
    if (c === 0x2d || (c >= 0x30 && c <= 0x39)) return this.#number()
    for (const [word, value] of literals) if (c === word.charCodeAt(0)) return this.#literal(word, value)
    throw this.#unexpected(where)
  }

  #deeper(): void {
    if (++this.#depth > this.#depthMax) throw this.#unexpected('exceeded max depth')
    this.#at++
    this.#skip()
  }

  #object(): unknown {
    this.#deeper()
    const object: Record<string, unknown> = {}
    let entries: [string, unknown][] | undefined
    for (let first = true; ; first = false) {
      if (first && this.#text[this.#at] === '}') break
      if (this.#text[this.#at] !== '"') throw this.#unexpected('looking for beginning of object key string')
      const key = this.#string()
      this.#skip()
      if (this.#text[this.#at] !== ':') throw this.#unexpected('after object key')
      this.#at++
      this.#skip()
      const value = this.#value('looking for beginning of value')
      if (entries === undefined && Object.hasOwn(object, key)) this.#repeated.set(object, (entries = Object.entries(object)))
      entries?.push([key, value])
      put(object, key, value)
      this.#skip()
      const c = this.#text[this.#at]
      if (c === '}') break
      if (c !== ',') throw this.#unexpected('after object key:value pair')
      this.#at++
      this.#skip()
    }
    this.#at++
    this.#depth--
    return object
  }

  #array(): unknown[] {
    this.#deeper()
    const array: unknown[] = []
    for (let first = true; ; first = false) {
      if (first && this.#text[this.#at] === ']') break
      array.push(this.#value('looking for beginning of value'))
      this.#skip()
      const c = this.#text[this.#at]
      if (c === ']') break
      if (c !== ',') throw this.#unexpected('after array element')
      this.#at++
      this.#skip()
    }
    this.#at++
    this.#depth--
    return array
  }

  #string(): string {
    const text = this.#text
    const start = ++this.#at
    plainCharacters.lastIndex = start
    plainCharacters.test(text)
    this.#at = plainCharacters.lastIndex
    const c = text.charCodeAt(this.#at)
    if (c === 0x22) return text.slice(start, this.#at++)
    if (c === 0x5c) return this.#escaped(start)
    throw this.#unexpected('in string literal')
  }

  /** Parses a string with escapes. It is validated here to get Go's error messages, then decoded by JSON.parse. */
  #escaped(start: number): string {
    const text = this.#text
    for (;;) {
      const c = text[this.#at]
      if (c === '"') break
      if (c === '\\') {
        const code = text[++this.#at]
        if (code === 'u') {
          for (let i = 0; i < 4; i++)
            if (!/[0-9a-fA-F]/.test(text[++this.#at] ?? '')) throw this.#unexpected('in \\u hexadecimal character escape')
        } else if (code === undefined || !'bfnrt\\/"'.includes(code)) throw this.#unexpected('in string escape code')
      } else if (c === undefined || c < ' ') throw this.#unexpected('in string literal')
      this.#at++
    }
    const value = JSON.parse(text.slice(start - 1, ++this.#at)) as string
    return value.replace(/\p{Surrogate}/gu, '\ufffd')
  }

  #literal(word: string, value: unknown): unknown {
    for (let i = 1; i < word.length; i++) {
      this.#at++
      if (this.#text[this.#at] !== word[i]) throw this.#unexpected(`in literal ${word} (expecting '${word[i] ?? ''}')`)
    }
    this.#at++
    return value
  }

  #number(): number | NumberLiteral {
    const start = this.#at
    let whole = true
    if (this.#text[this.#at] === '-') this.#at++
    if (this.#text[this.#at] === '0') this.#at++
    else this.#digits('in numeric literal')
    if (this.#text[this.#at] === '.') {
      whole = false
      this.#at++
      this.#digits('after decimal point in numeric literal')
    }
    if (this.#text[this.#at] === 'e' || this.#text[this.#at] === 'E') {
      whole = false
      this.#at++
      if (this.#text[this.#at] === '+' || this.#text[this.#at] === '-') this.#at++
      this.#digits('in exponent of numeric literal')
    }
    const literal = this.#text.slice(start, this.#at)
    return whole && literal.length < 16 ? Number(literal) + 0 : new NumberLiteral(literal)
  }

  #digits(where: string): void {
    const start = this.#at
    for (let c = this.#text.charCodeAt(this.#at); c >= 0x30 && c <= 0x39; c = this.#text.charCodeAt(++this.#at));
    if (this.#at === start) throw this.#unexpected(where)
  }

  #unexpected(where: string): JsonSyntaxError {
    const point = this.#text.codePointAt(this.#at)
    if (point === undefined) return new JsonSyntaxError('unexpected end of JSON input')
    if (where === 'exceeded max depth') return new JsonSyntaxError(`invalid character ${quoted(point)} ${where}`)
    return new JsonSyntaxError(`invalid character ${quoted(firstByte(point))} ${where}`)
  }
}

/** Returns the first UTF-8 byte of a character. Go's scanner works on bytes, so its errors name that byte. */
function firstByte(point: number): number {
  return point < 0x80 ? point : (new TextEncoder().encode(String.fromCodePoint(point))[0] ?? point)
}

/** strconv.Quote of one character, in single quotes. */
function quoted(point: number): string {
  const escapes: Readonly<Record<number, string>> = {
    7: '\\a',
    8: '\\b',
    9: '\\t',
    10: '\\n',
    11: '\\v',
    12: '\\f',
    13: '\\r',
    39: "\\'",
    92: '\\\\',
  }
  const known = escapes[point]
  if (known !== undefined) return `'${known}'`
  if (point < 0x20 || point === 0x7f) return `'\\x${point.toString(16).padStart(2, '0')}'`
  if ((point >= 0x80 && point < 0xa1) || point === 0xad) return `'\\u${point.toString(16).padStart(4, '0')}'`
  return `'${String.fromCodePoint(point)}'`
}
