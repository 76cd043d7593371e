/** The string formats of OpenAPI schemas (kube-openapi's pkg/validation/strfmt). Dashes in format names are ignored. */
import { getOwn } from '../../../../base/records.js'
import { parseCidr, parseIp } from '../ip.js'
import { isDns1123Label, isDns1123Subdomain } from '../names.js'

type Test = (text: string) => boolean
const matches =
  (pattern: RegExp): Test =>
  (text) =>
    pattern.test(text)

const uuid = (version: string, variant: string): Test =>
  matches(new RegExp(`^[0-9a-f]{8}-?[0-9a-f]{4}-?${version}[0-9a-f]{3}-?${variant}[0-9a-f]{3}-?[0-9a-f]{12}$`, 'i'))
const day = /^(\d{4})-(\d{2})-(\d{2})$/
const dateTime = /^(\d{4}-\d{2}-\d{2})[Tt]([01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d+)?(?:[Zz]|[+-](?:[01]\d|2[0-3]):?[0-5]\d)$/

function isDay(text: string): boolean {
  const [, year, month, date] = (day.exec(text) ?? []).map(Number)
  if (year === undefined || month === undefined || date === undefined) return false
  return month >= 1 && month <= 12 && date >= 1 && date <= new Date(Date.UTC(year, month, 0)).getUTCDate()
}

const digitsOf = (text: string): number[] => [...text.replace(/\D/g, '')].map(Number)
const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0)

/** Checks the issuer prefix and the Luhn checksum. */
function isCreditCard(text: string): boolean {
  const digits = digitsOf(text)
  const issued =
    /^(?:4\d{12}(?:\d{3})?|5[1-5]\d{14}|6(?:011|5\d\d)\d{12}|3[47]\d{13}|3(?:0[0-5]|[68]\d)\d{11}|(?:2131|1800|35\d{3})\d{11})$/
  if (!issued.test(digits.join(''))) return false
  return sumOf(digits.reverse().map((digit, i) => (i % 2 === 0 ? digit : digit > 4 ? digit * 2 - 9 : digit * 2))) % 10 === 0
}

function isIsbn10(text: string): boolean {
  const plain = text.replace(/[\s-]+/g, '')
  if (!/^\d{9}[\dX]$/.test(plain)) return false
  return sumOf([...plain].map((digit, i) => (10 - i) * (digit === 'X' ? 10 : Number(digit)))) % 11 === 0
}

function isIsbn13(text: string): boolean {
  const plain = text.replace(/[\s-]+/g, '')
  return /^\d{13}$/.test(plain) && sumOf([...plain].map((digit, i) => Number(digit) * (i % 2 === 0 ? 1 : 3))) % 10 === 0
}

const tests: ReadonlyMap<string, Test> = new Map<string, Test>([
  ['byte', matches(/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/)],
  ['bsonobjectid', matches(/^[0-9a-fA-F]{24}$/)],
  ['creditcard', isCreditCard],
  ['isbn', (text) => isIsbn10(text) || isIsbn13(text)],
  ['isbn10', isIsbn10],
  ['isbn13', isIsbn13],
  ['cidr', (text) => parseCidr(text) !== undefined],
  ['date', isDay],
  ['datetime', (text) => isDay(dateTime.exec(text)?.[1] ?? '')],
  [
    'duration',
    matches(
      /^(?:\s*[+-]?\d+(?:\.\d*)?\s*(?:ns|us|µs|μs|ms|s|m|h|nanos?|micros?|millis?|(?:nano|micro|milli)?secs?|(?:nano|micro|milli)?seconds?|mins?|minutes?|hrs?|hours?|d|days?|w|wks?|weeks?)\s*)+$/,
    ),
  ],
  ['email', matches(/^(?:[^<>]*<)?[^\s@<>]+@[^\s@<>]+>?$/)],
  ['hexcolor', matches(/^#?(?:[0-9a-fA-F]{3}|[0-9a-fA-F]{6})$/)],
  [
    'hostname',
    matches(/^(?=.{1,255}$)(?:[a-zA-Z0-9_](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9_])?\.)*[a-zA-Z0-9_](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9_])?\.?$/),
  ],
  ['ipv4', (text) => !text.includes(':') && parseIp(text) !== undefined],
  ['ipv6', (text) => text.includes(':') && parseIp(text) !== undefined],
  ['k8slongname', (text) => isDns1123Subdomain(text).length === 0],
  ['k8sshortname', (text) => isDns1123Label(text).length === 0],
  [
    'mac',
    matches(
      /^(?:[0-9a-fA-F]{2}([:-]))(?:[0-9a-fA-F]{2}\1){4}(?:[0-9a-fA-F]{2}\1[0-9a-fA-F]{2}\1)?[0-9a-fA-F]{2}$|^(?:[0-9a-fA-F]{4}\.){2,3}[0-9a-fA-F]{4}$/,
    ),
  ],
  ['password', () => true],
  ['rgbcolor', matches(/^rgb\(\s*(?:\d{1,3}\s*,\s*){2}\d{1,3}\s*\)$/)],
  ['ssn', matches(/^\d{3}[- ]?\d{2}[- ]?\d{4}$/)],
  ['uri', matches(/^(?:[A-Za-z][A-Za-z0-9+.-]*:[^\s]+|\/[^\s]*)$/)],
  ['uuid', uuid('[0-9a-f]', '[0-9a-f]')],
  ['uuid3', uuid('3', '[0-9a-f]')],
  ['uuid4', uuid('4', '[89ab]')],
  ['uuid5', uuid('5', '[89ab]')],
])

const numberFormats: Readonly<Record<string, readonly string[]>> = { integer: ['int32', 'int64'], number: ['float', 'double'] }

/** Returns the format if it is supported for the type, and otherwise '' (StripUnsupportedFormatsPostProcess). */
export function knownFormat(format: string | undefined, type: string | undefined): string {
  if (!format) return ''
  if (type === undefined || type === '' || type === 'string') return tests.has(format.replaceAll('-', '')) ? format : ''
  return getOwn(numberFormats, type)?.includes(format) ? format : ''
}

/** Whether the text matches the format. Unknown formats match everything. */
export const hasFormat = (text: string, format: string): boolean => tests.get(format.replaceAll('-', ''))?.(text) ?? true
