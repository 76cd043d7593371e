/**
 * Protects the plain data that msgpackr would change or refuse: it renames the key `__proto__`, calls the value of a key `toJSON` if there
 * is also a key `constructor`, and drops the byte order mark that starts a long string. Few messages have any of these.
 */
import { put } from '../base/records.js'

/** A noncharacter, which is put before each string or key that needs protection. */
const marker = '\uffff'
const needsMarker = /^([\ufeff\uffff]|(__proto__|toJSON)$)/

export const escaped = (value: unknown): unknown => mapStrings(value, (text) => (needsMarker.test(text) ? marker + text : text))
export const unescaped = (value: unknown): unknown => mapStrings(value, (text) => (text.startsWith(marker) ? text.slice(1) : text))

/** Copies plain data, and changes its strings and keys. */
function mapStrings(value: unknown, change: (text: string) => string): unknown {
  if (typeof value === 'string') return change(value)
  if (Array.isArray(value)) return value.map((item) => mapStrings(item, change))
  if (typeof value !== 'object' || value === null || ![Object.prototype, null].includes(Object.getPrototypeOf(value))) return value
  const copy: Record<string, unknown> = {}
  for (const [key, item] of Object.entries(value)) put(copy, change(key), mapStrings(item, change))
  return copy
}

const byteOrderMark = 0xfeff

/** Whether msgpackr could change the value without an error. */
export function mayBeChanged(value: unknown): boolean {
  if (typeof value === 'string') return value.charCodeAt(0) === byteOrderMark
  if (Array.isArray(value)) return value.some(mayBeChanged)
  if (typeof value !== 'object' || ArrayBuffer.isView(value)) return false
  for (const key in value) if (key === '__proto__' || mayBeChanged(key) || mayBeChanged(value[key as keyof object])) return true
  return false
}
