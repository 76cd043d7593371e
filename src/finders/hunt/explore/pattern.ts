/** Generates short strings that match a schema's `pattern`. For `^[a-z]+-\d{2}$`, these are 'a-11' and 'b-22'. */
import { regexOf } from '../../../kubernetes/api/regex.js'

const tokenTypes = {
  unicodeClass: /\\[pP]\{\w+\}/,
  escape: /\\./,
  characterClass: /\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]/,
  flags: /\(\?[a-zA-Z]+\)/,
  groupStart: /\((?:\?P?<\w+>|\?[a-zA-Z]*:)?/,
  countedRepetition: /\{\d+(?:,\d*)?\}\??/,
  repetition: /[*+?]\??/,
  other: /./,
}
const tokenSources = Object.values(tokenTypes).map(({ source }) => source)
/** Matches one token of a regular expression in RE2's syntax. */
const token = new RegExp(tokenSources.join('|'), 'gs')
const printableAscii = Array.from({ length: 95 }, (_, i) => String.fromCharCode(126 - i))
/** For each of the two variants of a string, the characters to try, in order. */
const alphabets = ['a1A', 'b2B'].map((preferred) => [...preferred, ...printableAscii])
const lengthMax = 256

export function matchesPattern(pattern: string, text: string): boolean {
  const regex = regexOf(pattern)
  return typeof regex !== 'string' && regex.matcher(text).find()
}

/** Returns up to two different strings, and none if the pattern is beyond this generator. */
export function stringsMatching(pattern: string): string[] {
  const texts = alphabets.map((_, variant) => alternative([...(pattern.match(token) ?? [])], variant))
  return [...new Set(texts)].filter((text) => text !== '' && matchesPattern(pattern, text))
}

/** Consumes the tokens up to the end of the current group, and returns a string for one of its alternatives. */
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

/** Returns a character that a literal, escape or class matches. Anchors and flags match the empty string. */
function character(atom: string, variant: number): string {
  if (/^([$^]|\\[AbBz]|\(.*\))$/.test(atom)) return ''
  if (atom.length === 1 && atom !== '.') return atom
  return alphabets[variant]?.find((one) => matchesPattern(`^${atom}$`, one)) ?? ''
}
