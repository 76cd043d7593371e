/**
 * Writes JSON values as YAML, byte for byte as go-yaml does for Kubernetes: keys in its sort order, lists not indented under their key, and
 * strings quoted only when necessary and folded after column 80. yaml.ts has the parser.
 */
import { isLongKey, type Position, writeNumber, writeText } from './yaml-scalars.js'

/** Returns the value as YAML with a final line break. */
export function toYaml(value: unknown): string {
  return `${writeNode(value, 0)}\n`
}

const isCollection = (value: unknown): value is object => typeof value === 'object' && value !== null

/** As in JSON, undefined fields are omitted. */
const keysOf = (object: object): string[] => Object.entries(object).flatMap(([key, member]) => (member === undefined ? [] : [key]))

/** Writes a value that starts at column `indent`, without a final line break. */
function writeNode(value: unknown, indent: number): string {
  if (!isCollection(value)) return writeScalar(value, { indent, column: indent })
  const next = `\n${' '.repeat(indent)}`
  if (Array.isArray(value)) return value.length === 0 ? '[]' : value.map((item) => `- ${writeItem(item, indent)}`).join(next)
  const keys = keysOf(value).sort(compareKeys)
  return keys.length === 0 ? '{}' : keys.map((key) => writeEntry(key, (value as Record<string, unknown>)[key], indent)).join(next)
}

/** Writes the value after a `-`, `?` or `:` indicator at column `indent`. */
function writeItem(value: unknown, indent: number): string {
  return isCollection(value) ? writeNode(value, indent + 2) : writeScalar(value, { indent: indent + 2, column: indent + 2 })
}

function writeEntry(key: string, value: unknown, indent: number): string {
  if (isLongKey(key)) return `? ${writeItem(key, indent)}\n${' '.repeat(indent)}: ${writeItem(value, indent)}`
  const name = `${writeText(key)}:`
  if (!isCollection(value)) return `${name} ${writeScalar(value, { indent: indent + 2, column: indent + name.length + 1 })}`
  if ((Array.isArray(value) ? value : keysOf(value)).length === 0) return `${name} ${writeNode(value, indent)}`
  const inner = Array.isArray(value) ? indent : indent + 2
  return `${name}\n${' '.repeat(inner)}${writeNode(value, inner)}`
}

function writeScalar(value: unknown, position: Position): string {
  if (typeof value === 'string') return writeText(value, position)
  return typeof value === 'number' ? writeNumber(value) : String(value ?? null)
}

const letter = /^\p{L}/u

/** go-yaml's key order: digit runs compare numerically, and letters sort after all other characters. */
function compareKeys(a: string, b: string): number {
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  const x = a.slice(at)
  const y = b.slice(at)
  if (x === '' || y === '') return x.length - y.length
  const letterX = letter.test(x)
  const letterY = letter.test(y)
  if (letterX !== letterY) return letterX ? 1 : -1
  const byText = x < y ? -1 : 1
  if (letterX) return byText
  // A zero after a non-zero digit is significant, not a leading zero.
  const before = (x[0] === '0' || y[0] === '0') && /[1-9]\d*$/.test(a.slice(0, at)) ? '1' : ''
  const [digitsX = '', digitsY = ''] = [x, y].map((text) => /^\d*/.exec(text)?.[0])
  return Number(before + digitsX) - Number(before + digitsY) || digitsX.length - digitsY.length || byText
}
