/** FieldsV1, the JSON form of a field set. It is validated and canonicalized on input, and sorted on output. */
import { isRecord } from '../../../base/records.js'
import { emptySet, type FieldSet } from './field-set.js'
import { canonicalElement, sortElements } from './path-element.js'

/** Decodes FieldsV1. Path elements are canonicalized, and those of unknown type are dropped. Throws SyntaxError. */
export function decodeFieldsV1(fields: unknown): FieldSet {
  if (fields === undefined || fields === null) return emptySet
  if (typeof fields !== 'object' || Array.isArray(fields)) throw new SyntaxError('expected an object')
  return decodeNode(fields as Record<string, unknown>)
}

/** Returns the same object if it is already canonical, which is nearly always the case. */
function decodeNode(fields: Record<string, unknown>): FieldSet {
  for (const text in fields) if (!isCanonical(text, fields[text])) return rebuild(fields)
  return fields as FieldSet
}

function isCanonical(text: string, value: unknown): boolean {
  if (!isRecord(value)) return false
  return (text === '.' || canonicalElement(text) === text) && decodeNode(value as Record<string, unknown>) === value
}

function rebuild(fields: Record<string, unknown>): FieldSet {
  const out: Record<string, FieldSet> = {}
  for (const [text, value] of Object.entries(fields)) {
    const element = text === '.' ? text : canonicalElement(text)
    if (element === '.') out[element] = emptySet
    else if (element !== undefined && isRecord(value)) out[element] = decodeNode(value as Record<string, unknown>)
  }
  return out
}

/** Returns the set with its elements in upstream's order, '.' first, or the same object if it is already sorted. */
export function sortFieldSet(set: FieldSet): FieldSet {
  if (set === emptySet) return set
  const elements = Object.keys(set)
  const order = elements.length > 1 ? dotFirst(elements) : elements
  const nodes = order.map((element) => sortFieldSet(set[element] as FieldSet))
  if (order.every((element, i) => element === elements[i] && nodes[i] === set[element])) return set
  const out: Record<string, FieldSet> = {}
  for (const [i, element] of order.entries()) out[element] = nodes[i] as FieldSet
  return out
}

function dotFirst(elements: readonly string[]): string[] {
  const named = sortElements(elements.filter((element) => element !== '.'))
  return named.length < elements.length ? ['.', ...named] : named
}
