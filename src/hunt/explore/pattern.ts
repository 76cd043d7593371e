/** Makes a short string for a schema's `pattern`. */
import { regexOf } from '../../api/regex.js'

const token =
  /\\[pP]\{\w+\}|\\.|\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]|\(\?[a-zA-Z]+\)|\((?:\?P?<\w+>|\?[a-zA-Z]*:)?|\{\d+(?:,\d*)?\}\??|[*+?]\??|./gs
const alphabets = ['a1A', 'b2B'].map((first) => [...first, ...Array.from({ length: 95 }, (_, i) => String.fromCharCode(126 - i))])
const lengthMax = 256

export function matchesPattern(pattern: string, text: string): boolean {
  const regex = regexOf(pattern)
  return typeof regex !== 'string' && regex.matcher(text).find()
}

/** Up to two different strings. None if the pattern is beyond this generator. */
export function stringsMatching(pattern: string): string[] {
  const texts = alphabets.map((_, variant) => alternative([...(pattern.match(token) ?? [])], variant))
  return [...new Set(texts)].filter((text) => text !== '' && matchesPattern(pattern, text))
}

/** Consumes the tokens up to the end of the group. */
function alternative(tokens: string[], variant: number): string {
  const branches: string[][] = [[]]
  for (let next = tokens.shift(); next !== undefined && next !== ')'; next = tokens.shift()) {
    const parts = branches.at(-1) ?? []
    if (next === '|') branches.push([])
    else if (/^([*+?]|\{\d)/.test(next)) parts.push((parts.pop() ?? '').repeat(repetitions(next)).slice(0, lengthMax))
    else if (next.startsWith('(') && !next.endsWith(')')) parts.push(alternative(tokens, variant))
    else parts.push(character(next, variant))
  }
  const texts = branches.map((parts) => parts.join('')).filter(Boolean)
  return texts[variant % texts.length] ?? ''
}

function repetitions(quantifier: string): number {
  if (quantifier.startsWith('{')) return Math.min(Number.parseInt(quantifier.slice(1), 10), lengthMax)
  return quantifier.startsWith('?') ? 0 : 1
}

function character(atom: string, variant: number): string {
  if (/^([$^]|\\[AbBz]|\(.*\))$/.test(atom)) return ''
  if (atom.length === 1 && atom !== '.') return atom
  return alphabets[variant]?.find((one) => matchesPattern(`^${atom}$`, one)) ?? ''
}
