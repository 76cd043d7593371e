/**
 * Removes passwords from the inputs of a search before they are hashed into a result that users upload. A reader who has the other inputs
 * could otherwise test guesses against the digest. Tokens and keys stay, because they cannot be guessed. Stored digests depend on these rules.
 */
import { isRecord } from '../../../base/records.js'
import { secretMark } from './report-fields.js'

const passwordWord = '(?:password|passwd|passphrase|pwd|(?<![a-z])pass)'
const passwordName = new RegExp(`${passwordWord}$`, 'i')
const passwordFlag = new RegExp(`^-[\\w-]*${passwordWord}$`, 'i')
/** Each pattern captures what precedes a password: its name in a command line or a file, or the start of a URL. */
const passwordsInText = [
  new RegExp(`(${passwordWord}["']?(?:=|:[ \\t]+))(?:"[^"\\n]*"|'[^'\\n]*'|[^\\s,]+)`, 'gi'),
  /(:\/\/[^\s:/@]{0,256}:)[^\s/]{1,512}(?=@)/g,
]
/** A longer value of a Secret is a file or a key. */
const guessableLengthMax = 64

export const textWithoutPasswords = (text: string): string =>
  passwordsInText.reduce((rest, pattern) => rest.replace(pattern, `$1${secretMark}`), text)

/** Returns a copy of plain data. If it has no password, the copy has the same JSON text. */
export const withoutPasswords = <T>(data: T): T => copyOf(data, false) as T

/** `isPassword` says that the value's place, such as its key, marks it as one. */
function copyOf(value: unknown, isPassword: boolean): unknown {
  if (typeof value === 'string') return isPassword ? secretMark : textWithoutPasswords(value)
  if (typeof value === 'number') return isPassword ? secretMark : value
  if (Array.isArray(value)) return value.map((item, i) => copyOf(item, matches(passwordFlag, value[i - 1])))
  if (!isRecord(value) || 'toJSON' in value) return value
  return mapValues(value, (inner, key) => {
    const isOfSecret = value['kind'] === 'Secret' && (key === 'data' || key === 'stringData')
    if (isOfSecret && isRecord(inner)) return mapValues(inner, (one) => copyOf(one, String(one).length <= guessableLengthMax))
    // An environment variable has its name beside its value.
    return copyOf(inner, matches(passwordName, key === 'value' ? value['name'] : key))
  })
}

const matches = (pattern: RegExp, name: unknown): boolean => typeof name === 'string' && pattern.test(name)

const mapValues = (record: Record<string, unknown>, map: (value: unknown, key: string) => unknown): unknown =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]))
