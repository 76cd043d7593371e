/** Escapes property names for use as CEL identifiers: `x-y` becomes `x__dash__y` (apiserver's pkg/cel/escaping.go). */
import { getOwn } from '../../../base/records.js'

const reserved = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(' '),
)
const escapes: Readonly<Record<string, string>> = { __: '__underscores__', '.': '__dot__', '-': '__dash__', '/': '__slash__' }
const unescapes: ReadonlyMap<string, string> = new Map(Object.entries(escapes).map(([char, word]) => [word, char]))

/** Returns the escaped name, or undefined if the name cannot be escaped. */
export function escapeName(name: string): string | undefined {
  if (name === '' || /^[0-9]|[^a-zA-Z0-9_./-]/.test(name)) return undefined
  return reserved.has(name) ? `__${name}__` : name.replace(/__|[-./]/g, (part) => getOwn(escapes, part) ?? part)
}

/** Reports whether the name is a CEL reserved word. Properties may still have such names. */
export const isReserved = (name: string): boolean => reserved.has(name)

/** Reverses escapeName(). Returns undefined for an invalid escape. */
export function unescapeName(escaped: string): string | undefined {
  if (!escaped.includes('__')) return escaped
  let isValid = true
  const name = escaped.replace(/__[^_]+__/g, (part) => {
    const char = unescapes.get(part)
    if (char !== undefined) return char
    const word = part.slice(2, -2)
    if (!reserved.has(word) || part !== escaped) isValid = false
    return word
  })
  return isValid ? name : undefined
}
