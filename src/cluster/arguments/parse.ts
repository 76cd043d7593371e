/**
 * Text to values, and what is wrong with it, in words that name the flag. Nothing is guessed: an unknown name is refused
 * with the nearest one that there is.
 */

import { CodedError } from '../../base/errors.js'
import { nearest } from '../../base/nearest.js'
import type { ActingFlag, Component, FlagValues, ValuesOf } from './flag.js'

/** Throws code 'InvalidOption', details {option}. */
export function refuse(option: string, text: string): never {
  throw new CodedError('InvalidOption', `Cannot start a cluster: ${text}`, { details: { option } })
}

/** 'NAME=VALUE', with or without dashes before it, as k3s takes them; a name alone is 'true'. Given twice the last one counts, lists add up. */
export function splitArguments(component: Component, given: readonly string[]): Record<string, string> {
  const found: Record<string, string> = {}
  for (const text of given) {
    const [, name = '', value = 'true'] = /^-{0,2}([^=]+)(?:=([\s\S]*))?$/.exec(text) ?? []
    if (name === '') refuse(component.name, `"${text}" is not a valid argument for ${component.name}: it must be NAME=VALUE`)
    const between = { list: ',', map: ',', repeated: '\n' }[component.acts[name]?.form as string]
    found[name] = between !== undefined && found[name] !== undefined ? `${found[name]}${between}${value}` : value
  }
  return found
}

/** Reads what is said of one component. `others` are asked whose flag an unknown one is. Throws code 'InvalidOption'. */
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
    else checkAgreement(component, name, value, others)
  }
  return values as ValuesOf<C>
}

function checkAgreement(component: Component, name: string, value: unknown, others: readonly Component[]): void {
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

function namesOf({ acts, agrees, refused }: Component): string[] {
  return [...Object.keys(acts), ...Object.keys(agrees), ...Object.keys(refused)]
}

function readValue(name: string, flag: ActingFlag, value: unknown): FlagValues[keyof FlagValues] {
  const wrong = (must: string): never => refuse(name, `${name} is ${JSON.stringify(value)}, it must be ${must}`)
  switch (flag.form) {
    case 'boolean':
      if (value === true || value === 'true') return true
      return value === false || value === 'false' ? false : wrong('true or false')
    case 'integer':
      return readInteger(flag, value, wrong)
    case 'number':
      return readNumber(flag, value, wrong)
    case 'duration':
      return (typeof value === 'string' ? parseDuration(value) : undefined) ?? wrong("a duration such as '30s' or '1h30m'")
    case 'text':
    case 'file':
      if (typeof value !== 'string' || value === '') return wrong('a non-empty string')
      return !flag.oneOf || flag.oneOf.includes(value) ? value : wrong(`one of ${flag.oneOf.join(', ')}`)
    case 'list':
      return readList(flag, value, wrong)
    case 'repeated':
      return readList(flag, typeof value === 'string' ? value.split('\n') : value, wrong)
    case 'map':
      return readMap(value, wrong)
  }
}

function readInteger({ min = 0, max = 2 ** 31 - 1 }: ActingFlag, value: unknown, wrong: (must: string) => never): number {
  const number = typeof value === 'number' ? value : typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : Number.NaN
  return Number.isInteger(number) && number >= min && number <= max ? number : wrong(`a whole number from ${min} to ${max}`)
}

function readNumber({ min = 0, max = Number.MAX_VALUE }: ActingFlag, value: unknown, wrong: (must: string) => never): number {
  const number = typeof value === 'number' ? value : typeof value === 'string' && value.trim() !== '' ? Number(value) : Number.NaN
  if (number >= min && number <= max) return number
  return wrong(max === Number.MAX_VALUE ? `a number of at least ${min}` : `a number from ${min} to ${max}`)
}

function readList({ oneOf }: ActingFlag, value: unknown, wrong: (must: string) => never): readonly string[] {
  const list = typeof value === 'string' ? value.split(',').map((one) => one.trim()) : value
  if (!Array.isArray(list) || !list.every((one) => typeof one === 'string')) return wrong('a list of strings')
  const entries = (list as string[]).filter((one) => one !== '')
  return oneOf && !entries.every((one) => oneOf.includes(one)) ? wrong(`a list of values from ${oneOf.join(', ')}`) : entries
}

function readMap(value: unknown, wrong: (must: string) => never): Readonly<Record<string, string>> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, String(one)]))
  if (typeof value !== 'string') return wrong("a map such as 'a=1,b=2'")
  const pairs = value.split(',').filter((pair) => pair !== '')
  return Object.fromEntries(pairs.map((pair) => (pair.includes('=') ? splitPair(pair) : wrong("a map such as 'a=1,b=2'"))))
}

function splitPair(pair: string): [string, string] {
  const at = pair.indexOf('=')
  return [pair.slice(0, at).trim(), pair.slice(at + 1).trim()]
}

const unitsMs: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1000, m: 60_000, h: 3_600_000 }

/** Milliseconds of a Go duration ('1h2m3.5s', '100ms', '0'); undefined when it is none. */
export function parseDuration(text: string): number | undefined {
  if (text === '0') return 0
  if (!/^(\d+(\.\d+)?(ns|us|µs|ms|s|m|h))+$/.test(text)) return undefined
  return [...text.matchAll(/(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m|h)/g)].reduce(
    (sum, [, amount, unit = '']) => sum + Number(amount) * (unitsMs[unit] ?? 0),
    0,
  )
}
