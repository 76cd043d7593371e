/** Formats values as Go does where that differs from JSON.stringify: `%q` for strings, and encoding/json with its HTML escaping. */
import { exactJson } from '../codec/exact-json.js'

const named: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '"': '\\"',
  '\x07': '\\a',
  '\b': '\\b',
  '\t': '\\t',
  '\n': '\\n',
  '\v': '\\v',
  '\f': '\\f',
  '\r': '\\r',
}

/** Quotes a string as `%q` does, escaping non-printable characters. */
export function quoted(text: string): string {
  // Fast path for plain ASCII.
  if (/^[ !#-[\]-~]*$/.test(text)) return `"${text}"`
  let out = ''
  for (const character of text) out += named[character] ?? (isPrinted(character) ? character : escaped(character.codePointAt(0) ?? 0))
  return `"${out}"`
}

const isPrinted = (character: string): boolean => /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u.test(character)

function escaped(code: number): string {
  const hex = code.toString(16)
  if (code < 0x80) return `\\x${hex.padStart(2, '0')}`
  return code <= 0xffff ? `\\u${hex.padStart(4, '0')}` : `\\U${hex.padStart(8, '0')}`
}

/** Returns compact JSON or, with `indent`, the output of json.MarshalIndent. */
export function goJson(value: unknown, indent?: number): string {
  return escapeHtml(exactJson(value, indent) ?? 'null')
}

export function escapeHtml(json: string): string {
  return json.replace(/[<>&\u2028\u2029]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
