/**
 * Builds, parses, sorts and prints the path elements of FieldsV1: `f:<field>`, `k:<keys of a list item as JSON>`, `v:<set item as JSON>`
 * and `i:<index>`. Upstream: structured-merge-diff/fieldpath (element.go, serialize-pe.go).
 */

import { getOwn, isRecord } from '../../../base/records.js'
import { exactJson, parseExact } from '../codec/exact-json.js'
import type { TypeSchema } from '../schema/types.js'
import { goJson } from '../validation/go-text.js'

type ListSchema = Extract<TypeSchema, { type: 'list' }>
/** A key field of an associative list, with its default for items that omit it. */
interface KeyField {
  readonly name: string
  readonly default: unknown
}

const keyFields = new WeakMap<ListSchema, readonly KeyField[]>()

/** Returns a list's key fields, sorted by name. Defaults apply, so a port without a protocol has the key of a TCP port. */
function keysOf(list: ListSchema): readonly KeyField[] {
  const known = keyFields.get(list)
  if (known !== undefined) return known
  const fields = list.items.type === 'object' ? list.items.object.fields : undefined
  const keys = [...list.mapKeys].sort().map((name) => {
    const field = fields?.get(name)
    return { name, default: field?.default ?? (field?.zeroDefault ? zeroOf(field.type) : undefined) }
  })
  keyFields.set(list, keys)
  return keys
}

function zeroOf(type: TypeSchema): unknown {
  switch (type.type) {
    case 'string':
      return ''
    case 'integer':
    case 'number':
      return 0
    case 'boolean':
      return false
    default:
      return undefined
  }
}

/** A list item has no valid path element. The message is upstream's. */
export class ItemError extends Error {}

/** Returns the path element of an item in a `set` or `map` list. Throws ItemError. */
export function elementOfItem(list: ListSchema, item: unknown): string {
  return list.mapKeys.length > 0 ? keyedElement(list, item) : setElement(item)
}

function keyedElement(list: ListSchema, item: unknown): string {
  if (item === null || item === undefined) throw new ItemError('associative list with keys may not have a null element')
  if (typeof item !== 'object' || Array.isArray(item)) throw new ItemError('associative list with keys may not have non-map elements')
  let text = ''
  for (const { name, default: preset } of keysOf(list)) {
    const given = getOwn(item as Record<string, unknown>, name)
    const value = given === undefined ? preset : given
    if (value !== undefined) text += `${text === '' ? '' : ','}${JSON.stringify(name)}:${goJson(value)}`
  }
  if (text === '') {
    const keys = `[${list.mapKeys.map((key) => JSON.stringify(key)).join(' ')}]`
    throw new ItemError(
      `associative list with keys has an element that omits all key fields ${keys} (and doesn't have default values for any key fields)`,
    )
  }
  return `k:{${text}}`
}

function setElement(item: unknown): string {
  if (item === null || item === undefined) throw new ItemError("associative list without keys has an element that's an explicit null")
  if (Array.isArray(item)) throw new ItemError('not supported: associative list with lists as elements')
  if (typeof item === 'object') throw new ItemError("associative list without keys has an element that's a map type")
  return `v:${goJson(item)}`
}

/**
 * Canonicalizes a path element from a request or from storage, so that equal elements have equal text. Returns undefined for an unknown
 * element type, which callers skip. Throws SyntaxError for malformed text.
 */
export function canonicalElement(text: string): string | undefined {
  if (text.startsWith('f:')) return text
  const known = canonicalElements.get(text)
  if (known !== undefined) return known
  const element = canonicalize(text)
  if (canonicalElements.size >= canonicalElementsMax) canonicalElements.clear()
  if (element !== undefined) canonicalElements.set(text, element)
  return element
}

/** A cache, because the same few elements come with every write and parsing them dominates the cost. It is cleared when full. */
const canonicalElements = new Map<string, string>()
const canonicalElementsMax = 4096

function canonicalize(text: string): string | undefined {
  if (text.charAt(1) !== ':') throw new SyntaxError(text.length < 2 ? 'key must be 2 characters long:' : `missing colon: ${text}`)
  switch (text.charAt(0)) {
    case 'v':
      return `v:${goJson(parseExact(text.slice(2)))}`
    case 'k':
      return `k:{${pairsOf(text)
        .map(([name, value]) => `${JSON.stringify(name)}:${goJson(value)}`)
        .join(',')}}`
    case 'i':
      if (!/^i:[+-]?\d+$/.test(text)) throw new SyntaxError(`strconv.Atoi: parsing ${JSON.stringify(text.slice(2))}: invalid syntax`)
      return `i:${Number(text.slice(2))}`
    default:
      return undefined
  }
}

/** Returns the key fields of a `k:` element, sorted by name. Results are cached. */
function pairsOf(element: string): readonly [string, unknown][] {
  let pairs = pairsOfElements.get(element)
  if (pairs === undefined) {
    pairs = parsePairs(element)
    if (pairsOfElements.size >= canonicalElementsMax) pairsOfElements.clear()
    pairsOfElements.set(element, pairs)
  }
  return pairs
}

const pairsOfElements = new Map<string, readonly [string, unknown][]>()

function parsePairs(element: string): [string, unknown][] {
  const keys = parseExact(element.slice(2))
  if (!isRecord(keys)) throw new SyntaxError(`expect { in ${element}`)
  return Object.entries(keys).sort(([a], [b]) => (a < b ? -1 : 1))
}

const ranks: Readonly<Record<string, number>> = { f: 0, k: 1, v: 2, i: 3 }

/** Sorts fields by name, then keyed items key by key, then values, then indexes. */
export function sortElements(elements: readonly string[]): string[] {
  if (elements.every((element) => element.startsWith('f:'))) return [...elements].sort()
  const keyed = elements.map((element) => ({ element, rank: ranks[element.charAt(0)] ?? 4, keys: sortKeysOf(element) }))
  return keyed.sort((a, b) => a.rank - b.rank || compareKeys(a.keys, b.keys)).map(({ element }) => element)
}

function sortKeysOf(element: string): readonly [string, unknown][] {
  const kind = element.charAt(0)
  if (kind === 'k') return pairsOf(element)
  return [['', kind === 'v' || kind === 'i' ? parseExact(element.slice(2)) : element]]
}

function compareKeys(a: readonly [string, unknown][], b: readonly [string, unknown][]): number {
  for (let i = 0; ; i++) {
    const left = a[i]
    const right = b[i]
    if (left === undefined || right === undefined) return (left === undefined ? 0 : 1) - (right === undefined ? 0 : 1)
    if (left[0] !== right[0]) return left[0] < right[0] ? -1 : 1
    const order = compareScalars(left[1], right[1])
    if (order !== 0) return order
  }
}

const scalarRanks: Readonly<Record<string, number>> = { number: 0, bigint: 0, string: 1, boolean: 2 }

/** Sorts numbers first, then strings, then booleans, then other values. */
function compareScalars(a: unknown, b: unknown): number {
  const rank = scalarRanks[typeof a] ?? 3
  const rankOrder = rank - (scalarRanks[typeof b] ?? 3)
  if (rankOrder !== 0) return rankOrder
  const left = rank === 0 ? (a as number) : String(a)
  const right = rank === 0 ? (b as number) : String(b)
  return left < right ? -1 : left > right ? 1 : 0
}

/** Formats an element for error messages: `.spec`, `[name="a"]`, `[=1]` or `[0]`. */
export function printElement(element: string): string {
  const rest = element.slice(2)
  switch (element.charAt(0)) {
    case 'f':
      return `.${rest}`
    case 'k':
      return `[${pairsOf(element)
        .map(([name, value]) => `${name}=${exactJson(value)}`)
        .join(',')}]`
    case 'v':
      return `[=${rest}]`
    default:
      return `[${rest}]`
  }
}

/** Formats a path for error messages, such as `.spec.template.spec.containers[name="a"].image`. */
export function printPath(path: readonly string[]): string {
  return path.map(printElement).join('')
}
