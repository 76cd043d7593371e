/** Parses and validates component flags. An error names the flag, and for an unknown flag suggests the nearest known one. */

import { CodedError, messageOf } from '../../base/errors.js'
import { nearest } from '../../base/nearest.js'
import { isRecord } from '../../base/records.js'
import { parseInterval } from '../api/meta/duration.js'
import type { Component, FlagValues, SupportedFlag, ValuesOf } from './flag.js'

/** Throws code 'InvalidOption', details {option}. */
export function refuse(option: string, text: string): never {
  throw new CodedError('InvalidOption', `Cannot start a cluster: ${text}`, { cause: text, details: { option } })
}

/** The text that refuse() was given, or the message of another error. */
export const reasonOf = (error: unknown): string =>
  error instanceof Error && typeof error.cause === 'string' ? error.cause : messageOf(error)

/**
 * Splits 'NAME=VALUE' arguments as k3s does: leading dashes are optional, and a name alone means 'true'. If a flag is repeated, lists and
 * maps are merged, and for other types the last value wins.
 */
export function splitArguments(component: Component, given: readonly string[]): Record<string, string> {
  const found: Record<string, string> = {}
  for (const text of given) {
    const [, name = '', value = 'true'] = /^-{0,2}([^=]+)(?:=([\s\S]*))?$/.exec(text) ?? []
    if (name === '') refuse(component.name, `"${text}" is not a valid argument for ${component.name}: it must be NAME=VALUE`)
    const separator = { list: ',', map: ',', repeated: '\n' }[component.acts[name]?.form as string]
    found[name] = separator !== undefined && found[name] !== undefined ? `${found[name]}${separator}${value}` : value
  }
  return found
}

/**
 * Parses one component's flags. `others` is searched to report that an unknown flag belongs to another component. Throws 'InvalidOption'.
 */
export function readValues<C extends Component>(
  component: C,
  given: Readonly<Record<string, unknown>>,
  others: readonly Component[],
): ValuesOf<C> {
  const values: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue
    const flag = Object.hasOwn(component.acts, name) ? component.acts[name] : undefined
    if (flag) values[name] = readValue(`${component.name}'s --${name}`, flag, value)
    else checkFixedOrUnsupported(component, name, value, others)
  }
  return values as ValuesOf<C>
}

function checkFixedOrUnsupported(component: Component, name: string, value: unknown, others: readonly Component[]): void {
  const flag = `${component.name}'s --${name}`
  const agrees = Object.hasOwn(component.agrees, name) ? component.agrees[name] : undefined
  if (agrees) {
    if (String(value) === agrees.value) return
    refuse(flag, `${flag} is ${JSON.stringify(value)}, but Troupe supports only ${agrees.value}: ${agrees.because}`)
  }
  if (Object.hasOwn(component.refused, name)) refuse(flag, `${flag} is not supported: ${component.refused[name]}`)
  const elsewhere = others.find((one) => one !== component && namesOf(one).includes(name))
  const near = nearest(name, namesOf(component))
  const hint = elsewhere ? `; it is a flag of ${elsewhere.name}` : near ? `; did you mean --${near}?` : ''
  refuse(flag, `${component.name} has no flag --${name}${hint}`)
}

export function namesOf({ acts, agrees, refused }: Component): string[] {
  return [...Object.keys(acts), ...Object.keys(agrees), ...Object.keys(refused)]
}

function readValue(name: string, flag: SupportedFlag, value: unknown): FlagValues[keyof FlagValues] {
  const invalid = (expected: string): never => refuse(name, `${name} is ${JSON.stringify(value)}, it must be ${expected}`)
  switch (flag.form) {
    case 'boolean':
      if (value === true || value === 'true') return true
      return value === false || value === 'false' ? false : invalid('true or false')
    case 'integer':
      return readInteger(flag, value, invalid)
    case 'number':
      return readNumber(flag, value, invalid)
    case 'duration':
      return (typeof value === 'string' ? parseInterval(value) : undefined) ?? invalid("a duration such as '30s' or '1h30m'")
    case 'text':
    case 'file':
      if (typeof value !== 'string' || value === '') return invalid('a non-empty string')
      return !flag.oneOf || flag.oneOf.includes(value) ? value : invalid(`one of ${flag.oneOf.join(', ')}`)
    case 'list':
      return readList(flag, value, invalid)
    case 'repeated':
      return readList(flag, typeof value === 'string' ? value.split('\n') : value, invalid)
    case 'map':
      return readMap(value, invalid)
  }
}

function readInteger({ min = 0, max = 2 ** 31 - 1 }: SupportedFlag, value: unknown, invalid: (expected: string) => never): number {
  const number = typeof value === 'number' ? value : typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : Number.NaN
  return Number.isInteger(number) && number >= min && number <= max ? number : invalid(`a whole number from ${min} to ${max}`)
}

function readNumber({ min = 0, max = Number.MAX_VALUE }: SupportedFlag, value: unknown, invalid: (expected: string) => never): number {
  const number = typeof value === 'number' ? value : typeof value === 'string' && value.trim() !== '' ? Number(value) : Number.NaN
  if (number >= min && number <= max) return number
  return invalid(max === Number.MAX_VALUE ? `a number of at least ${min}` : `a number from ${min} to ${max}`)
}

function readList({ oneOf }: SupportedFlag, value: unknown, invalid: (expected: string) => never): readonly string[] {
  const list = typeof value === 'string' ? value.split(',').map((one) => one.trim()) : value
  if (!Array.isArray(list) || !list.every((one) => typeof one === 'string')) return invalid('a list of strings')
  const entries = (list as string[]).filter((one) => one !== '')
  return oneOf && !entries.every((one) => oneOf.includes(one)) ? invalid(`a list of values from ${oneOf.join(', ')}`) : entries
}

function readMap(value: unknown, invalid: (expected: string) => never): Readonly<Record<string, string>> {
  if (isRecord(value)) return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, String(one)]))
  if (typeof value !== 'string') return invalid("a map such as 'a=1,b=2'")
  const pairs = value.split(',').filter((pair) => pair !== '')
  return Object.fromEntries(pairs.map((pair) => (pair.includes('=') ? splitPair(pair) : invalid("a map such as 'a=1,b=2'"))))
}

function splitPair(pair: string): [string, string] {
  const at = pair.indexOf('=')
  return [pair.slice(0, at).trim(), pair.slice(at + 1).trim()]
}
