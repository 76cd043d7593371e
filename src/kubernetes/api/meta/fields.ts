/**
 * Field selectors such as `metadata.name=x,status.phase!=Running` (apimachinery/pkg/fields). Values may contain the escapes `\\`, `\,` and
 * `\=`. A kind's Strategy.selectableFields lists the fields that it supports.
 */

export interface FieldTerm {
  readonly field: string
  readonly value: string
  /** True for `=` and `==`, false for `!=`. */
  readonly equal: boolean
}

/** All terms must match. An empty selector matches everything. */
export type FieldSelector = readonly FieldTerm[]

/** A selector cannot be parsed. The message is upstream's. */
export class SelectorError extends Error {
  override readonly name: string = 'SelectorError'
}

/** Parses a field selector and sorts its terms, as upstream does. Throws SelectorError. */
export function parseFieldSelector(text: string): FieldSelector {
  const terms: FieldTerm[] = []
  for (const part of splitTerms(text).sort()) {
    if (part === '') continue
    const match = /^(.*?)(!=|==|=)(.*)$/s.exec(part)
    if (match === null) throw new SelectorError(`invalid selector: '${text}'; can't understand '${part}'`)
    const [, field = '', operator, value = ''] = match
    terms.push({ field, value: unescapeValue(value), equal: operator !== '!=' })
  }
  return terms
}

function splitTerms(text: string): string[] {
  const terms: string[] = []
  let start = 0
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '\\') i++
    else if (text[i] === ',') {
      terms.push(text.slice(start, i))
      start = i + 1
    }
  }
  return text === '' ? [] : [...terms, text.slice(start)]
}

function unescapeValue(value: string): string {
  let out = ''
  const characters = [...value]
  for (let i = 0; i < characters.length; i++) {
    const character = characters[i] ?? ''
    if (character === ',' || character === '=')
      throw new SelectorError(`invalid field selector: unescaped character in value: ${character.charCodeAt(0)}`)
    if (character !== '\\') {
      out += character
      continue
    }
    const next = characters[++i] ?? ''
    if (!['\\', ',', '='].includes(next)) throw new SelectorError(`invalid field selector: invalid escape sequence: \\${next}`)
    out += next
  }
  return out
}

export function formatFieldSelector(selector: FieldSelector): string {
  return selector.map(({ field, value, equal }) => `${field}${equal ? '=' : '!='}${value.replace(/[\\,=]/g, '\\$&')}`).join(',')
}

/** Reports whether an object matches. `read` returns its field values, and undefined counts as the empty string. */
export function matchesFields(selector: FieldSelector, read: (field: string) => string | undefined): boolean {
  return selector.every(({ field, value, equal }) => ((read(field) ?? '') === value) === equal)
}

/** Returns the value that the selector requires for the field, if any. */
export function requiredFieldValue(selector: FieldSelector, field: string): string | undefined {
  return selector.find((term) => term.equal && term.field === field)?.value
}
