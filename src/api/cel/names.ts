/** Names of fields as expressions must write them: `x-y` is `x__dash__y` (apiserver's pkg/cel/escaping.go). */
import { getOwn } from '../../base/records.js'

const reserved = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(' '),
)
const words: Readonly<Record<string, string>> = { __: '__underscores__', '.': '__dot__', '-': '__dash__', '/': '__slash__' }
const letters: ReadonlyMap<string, string> = new Map(Object.entries(words).map(([letter, word]) => [word, letter]))

/** The name in an expression; undefined when there is no way to write it. */
export function escapeName(name: string): string | undefined {
  if (name === '' || /^[0-9]|[^a-zA-Z0-9_./-]/.test(name)) return undefined
  return reserved.has(name) ? `__${name}__` : name.replace(/__|[-./]/g, (part) => getOwn(words, part) ?? part)
}

/** Words that have a meaning of their own; fields may be called so all the same. */
export const isReserved = (name: string): boolean => reserved.has(name)

/** The name of a field that an expression writes so; undefined when none could be. */
export function unescapeName(escaped: string): string | undefined {
  if (!escaped.includes('__')) return escaped
  let isValid = true
  const name = escaped.replace(/__[^_]+__/g, (part) => {
    const letter = letters.get(part)
    if (letter !== undefined) return letter
    const word = part.slice(2, -2)
    if (!reserved.has(word) || part !== escaped) isValid = false
    return word
  })
  return isValid ? name : undefined
}
