/**
 * Checks that run after type checking: invalid duration, timestamp and regex literals, list and map literals with mixed types, and format
 * strings (cel-go's cel/validator.go and ext/formatting.go).
 */

import { regexOf } from '../regex.js'
import { type Call, descendants, type Expression } from './ast.js'
import type { Checked } from './checker.js'
import { parseFormatString, typeErrors } from './functions/format-text.js'
import { parseDuration, parseTimestamp } from './functions/time.js'
import type { Issue } from './source.js'
import { dynType, formatType, type Type, unwrapped } from './types.js'
import { CelError } from './values.js'

const literalTests: Readonly<Record<string, (text: string) => boolean>> = {
  duration: (text) => parseDuration(text) !== undefined,
  timestamp: (text) => {
    const time = parseTimestamp(text)
    return time !== undefined && !(time instanceof CelError)
  },
  matches: (text) => typeof regexOf(text) !== 'string',
}

/** Returns the issues in upstream's order, which is one validator after another. */
export function validate(checked: Checked, offsets: ReadonlyMap<number, number>): readonly Issue[] {
  const all = [...descendants(checked.expression)]
  const issues: Issue[] = []
  const report = (id: number, message: string): void => void issues.push({ offset: offsets.get(id) ?? -1, message })
  for (const [name, isValid] of Object.entries(literalTests)) {
    for (const one of all) {
      const arg = one.kind === 'call' && one.name === name ? one.args[0] : undefined
      if (arg?.kind === 'literal' && typeof arg.value === 'string' && !isValid(arg.value)) report(arg.id, `invalid ${name} argument`)
    }
  }
  checkHomogeneousLiterals(checked.expression, checked, report)
  for (const one of all) if (one.kind === 'call' && one.name === 'format') checkFormatCall(one, checked, report)
  return issues
}

type Report = (id: number, message: string) => void

/** Reports list and map elements whose type differs from the first element's. Arguments of format() are exempt. */
function checkHomogeneousLiterals(root: Expression, { types }: Checked, report: Report): void {
  const exempt = new Set<Expression>()
  for (const one of descendants(root))
    if (one.kind === 'call' && one.name === 'format') for (const inner of descendants(one)) if (inner !== one) exempt.add(inner)
  const typeOf = ({ id }: Expression): Type => types.get(id) ?? dynType
  const differ = (at: Expression, expected: Type, found: Type): boolean => {
    const isSame = equivalent(expected, found)
    if (!isSame) report(at.id, `expected type '${formatType(expected)}' but found '${formatType(found)}'`)
    return !isSame
  }
  for (const list of descendants(root)) {
    if (list.kind !== 'list' || exempt.has(list)) continue
    const found = list.elements.map((element, i) => (list.optional.has(i) ? unwrapped(typeOf(element)) : typeOf(element)))
    list.elements.some((element, i) => differ(element, found[0] ?? dynType, found[i] ?? dynType))
  }
  for (const map of descendants(root)) {
    if (map.kind !== 'map' || exempt.has(map)) continue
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

/** Checks a format() call whose format string and argument list are both literals. */
function checkFormatCall(call: Call, { types }: Checked, report: Report): void {
  const [list] = call.args
  if (call.target?.kind !== 'literal' || typeof call.target.value !== 'string' || list?.kind !== 'list') return
  const { parts, parseError } = parseFormatString(call.target.value, list.elements.length)
  let used = 0
  for (const part of parts) {
    if (typeof part === 'string') continue
    const invalid = findInvalidArgument(list.elements[used++] as Expression, part.letter, types)
    if (!invalid) continue
    const name = types.get(invalid.id)?.name ?? 'dyn'
    return report(invalid.id, `error during formatting: ${typeErrors[part.letter]}${name}`)
  }
  if (parseError !== undefined) return report(call.id, parseError)
  const given = list.elements.length
  if (given > used) report(call.id, `too many arguments supplied to string.format (expected ${used}, got ${given})`)
}

/** Returns the argument if the clause does not support its type. For `%s`, also checks nested elements. */
function findInvalidArgument(arg: Expression, letter: string, types: ReadonlyMap<number, Type>): Expression | undefined {
  const { kind } = types.get(arg.id) ?? dynType
  if (kind !== 'dyn' && !clauseTypes[letter]?.includes(kind)) return arg
  if (letter !== 's') return undefined
  const inner = arg.kind === 'list' ? arg.elements : arg.kind === 'map' ? arg.entries.flatMap(({ key, value }) => [key, value]) : []
  for (const one of inner) {
    const invalid = findInvalidArgument(one, letter, types)
    if (invalid) return invalid
  }
  return undefined
}
