/**
 * What is looked at once types are right: literals that their function will not take, lists and maps whose elements differ,
 * and texts to be formatted (cel-go's cel/validator.go and ext/formatting.go).
 */

import { regexOf } from '../regex.js'
import { allIn, type Call, type Expression } from './ast.js'
import type { Checked } from './checker.js'
import { clausesOf, refusals } from './functions/format-text.js'
import { parseDuration, parseTimestamp } from './functions/time.js'
import type { Issue } from './source.js'
import { dynType, formatType, type Type, unwrapped } from './types.js'
import { Fault } from './values.js'

const literalTests: Readonly<Record<string, (text: string) => boolean>> = {
  duration: (text) => parseDuration(text) !== undefined,
  timestamp: (text) => {
    const time = parseTimestamp(text)
    return time !== undefined && !(time instanceof Fault)
  },
  matches: (text) => typeof regexOf(text) !== 'string',
}

/** Those of one function after those of another, as upstream looks for them. */
export function validate(checked: Checked, offsets: ReadonlyMap<number, number>): readonly Issue[] {
  const all = [...allIn(checked.expression)]
  const issues: Issue[] = []
  const say = (id: number, message: string): void => void issues.push({ offset: offsets.get(id) ?? -1, message })
  for (const [name, isValid] of Object.entries(literalTests)) {
    for (const one of all) {
      const arg = one.kind === 'call' && one.name === name ? one.args[0] : undefined
      if (arg?.kind === 'literal' && typeof arg.value === 'string' && !isValid(arg.value)) say(arg.id, `invalid ${name} argument`)
    }
  }
  differences(checked.expression, checked, say)
  for (const one of all) if (one.kind === 'call' && one.name === 'format') formatted(one, checked, say)
  return issues
}

type Say = (id: number, message: string) => void

/** Elements of a type other than the first's. What is to be formatted may be mixed. */
function differences(root: Expression, { types }: Checked, say: Say): void {
  const free = new Set<Expression>()
  for (const one of allIn(root))
    if (one.kind === 'call' && one.name === 'format') for (const inner of allIn(one)) if (inner !== one) free.add(inner)
  const typeOf = ({ id }: Expression): Type => types.get(id) ?? dynType
  const differ = (at: Expression, expected: Type, found: Type): boolean => {
    const isSame = equivalent(expected, found)
    if (!isSame) say(at.id, `expected type '${formatType(expected)}' but found '${formatType(found)}'`)
    return !isSame
  }
  for (const list of allIn(root)) {
    if (list.kind !== 'list' || free.has(list)) continue
    const found = list.elements.map((element, i) => (list.optional.has(i) ? unwrapped(typeOf(element)) : typeOf(element)))
    list.elements.some((element, i) => differ(element, found[0] ?? dynType, found[i] ?? dynType))
  }
  for (const map of allIn(root)) {
    if (map.kind !== 'map' || free.has(map)) continue
    const typeOfValue = (entry: (typeof map.entries)[number]): Type =>
      entry.isOptional ? unwrapped(typeOf(entry.value)) : typeOf(entry.value)
    const [first] = map.entries
    for (const entry of map.entries) {
      if (!first) break
      differ(entry.key, typeOf(first.key), typeOf(entry.key))
      differ(entry.value, typeOfValue(first), typeOfValue(entry))
    }
  }
}

const equivalent = (a: Type, b: Type): boolean =>
  a.kind === b.kind &&
  a.name === b.name &&
  a.parameters.length === b.parameters.length &&
  a.parameters.every((part, i) => equivalent(part, b.parameters[i] ?? dynType))

const clauseTypes: Readonly<Record<string, readonly string[]>> = {
  s: ['list', 'map', 'int', 'uint', 'double', 'bool', 'string', 'timestamp', 'bytes', 'duration', 'type', 'null'],
  d: ['int', 'uint'],
  f: ['double', 'string'],
  e: ['double', 'string'],
  b: ['int', 'uint', 'bool'],
  x: ['int', 'uint', 'string', 'bytes'],
  X: ['int', 'uint', 'string', 'bytes'],
  o: ['int', 'uint'],
}

/** A text that is there with its arguments. */
function formatted(call: Call, { types }: Checked, say: Say): void {
  const [list] = call.args
  if (call.target?.kind !== 'literal' || typeof call.target.value !== 'string' || list?.kind !== 'list') return
  const { parts, fault } = clausesOf(call.target.value, list.elements.length)
  let used = 0
  for (const part of parts) {
    if (typeof part === 'string') continue
    const wrong = refused(list.elements[used++] as Expression, part.letter, types)
    if (!wrong) continue
    const name = types.get(wrong.id)?.name ?? 'dyn'
    return say(wrong.id, `error during formatting: ${refusals[part.letter]}${name}`)
  }
  if (fault !== undefined) return say(call.id, fault)
  const given = list.elements.length
  if (given > used) say(call.id, `too many arguments supplied to string.format (expected ${used}, got ${given})`)
}

/** The argument that the clause does not take, or what in it `%s` cannot show. */
function refused(arg: Expression, letter: string, types: ReadonlyMap<number, Type>): Expression | undefined {
  const { kind } = types.get(arg.id) ?? dynType
  if (kind !== 'dyn' && !clauseTypes[letter]?.includes(kind)) return arg
  if (letter !== 's') return undefined
  const inner = arg.kind === 'list' ? arg.elements : arg.kind === 'map' ? arg.entries.flatMap(({ key, value }) => [key, value]) : []
  for (const one of inner) {
    const wrong = refused(one, letter, types)
    if (wrong) return wrong
  }
  return undefined
}
