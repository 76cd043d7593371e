/** The values in a trace: messages and actors' states, as JSON text of bounded size. */
import { getOwn, isRecord } from '../../base/records.js'

/** What exceeds a limit is replaced by a string that starts with or ends in `…`. */
const limits = { depth: 12, items: 200, stringChars: 1_000, bytes: 64 }
/** Once the text has this length, the open arrays and objects get no more items. */
const messageCharsMax = 8_192
export const stateCharsMax = 65_536

/** Returns JSON text for any value. Bytes become `"<2 bytes 0aff>"`, and other values that JSON lacks become strings too. */
export function encodeValue(value: unknown, charsMax = messageCharsMax): string {
  let text = ''
  const write = (one: unknown, depth: number): void => {
    const leaf = leafOf(one) ?? (depth >= limits.depth ? '"…"' : undefined)
    if (leaf !== undefined) {
      text += leaf
      return
    }
    const isList = Array.isArray(one) || one instanceof Set
    const items = isList ? (Array.isArray(one) ? one : [...one]) : entriesOf(one as object)
    text += isList ? '[' : '{'
    for (const [i, item] of items.entries()) {
      if (i > 0) text += ','
      if (i >= limits.items || text.length >= charsMax) {
        text += isList ? `"… ${items.length - i} more"` : `"…":"${items.length - i} more"`
        break
      }
      if (!isList) text += `${quoted(String(item[0]))}:`
      write(isList ? item : item[1], depth + 1)
    }
    text += isList ? ']' : '}'
  }
  write(value, 0)
  return text
}

function entriesOf(value: object): (readonly [unknown, unknown])[] {
  return (value instanceof Map ? [...value] : Object.entries(value)).filter(([, item]) => item !== undefined)
}

/** The JSON text of a value that has no items. */
function leafOf(value: unknown): string | undefined {
  if (value === undefined || value === null) return 'null'
  if (typeof value === 'boolean' || Number.isFinite(value)) return String(value)
  if (typeof value === 'bigint' && Number.isSafeInteger(Number(value))) return String(value)
  if (typeof value === 'function') return '"<function>"'
  if (typeof value !== 'object' || value instanceof Error || value instanceof RegExp) return quoted(String(value))
  if (value instanceof Date) return quoted(value.toJSON() ?? 'Invalid Date')
  if (value instanceof ArrayBuffer) return bytesOf(new Uint8Array(value))
  return ArrayBuffer.isView(value) ? bytesOf(new Uint8Array(value.buffer, value.byteOffset, value.byteLength)) : undefined
}

function bytesOf(bytes: Uint8Array): string {
  const hex = Array.from(bytes.subarray(0, limits.bytes), (byte) => byte.toString(16).padStart(2, '0')).join('')
  return `"<${bytes.length} bytes${hex && ` ${hex}`}${bytes.length > limits.bytes ? '…' : ''}>"`
}

const quoted = (text: string): string => JSON.stringify(shorten(text, limits.stringChars))

export function shorten(text: string, charsMax: number): string {
  return text.length > charsMax ? `${text.slice(0, charsMax - 1)}…` : text
}

/** Parses a record's `value`. Text that is not JSON is taken as a string. */
export function parseValue(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return json
  }
}

const keyText = (key: string): string => (/^[\w$…-]+$/.test(key) ? key : JSON.stringify(key))

/** Formats a parsed value on one line, as in `{n: 11, log: [1, 2]}`. */
export function formatValue(value: unknown, depth = 0): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'unset'
  if (depth > limits.depth) return '…'
  if (Array.isArray(value)) return `[${value.map((item) => formatValue(item, depth + 1)).join(', ')}]`
  const fields = Object.entries(value).map(([key, item]) => `${keyText(key)}: ${formatValue(item, depth + 1)}`)
  return `{${fields.join(', ')}}`
}

/** Formats JSON text on one line, without an object's outer braces. */
export function inlineValue(json: string): string {
  const value = parseValue(json)
  return isRecord(value) ? formatValue(value).slice(1, -1) : formatValue(value)
}

/** Formats a parsed value on as many lines as it needs to stay about `width` characters wide. */
export function indentValue(value: unknown, width: number, depth = 0): string {
  const line = formatValue(value, depth)
  if (line.length + 2 * depth <= width || typeof value !== 'object' || value === null) return line
  const isList = Array.isArray(value)
  if (isList && value.every((item) => typeof item !== 'object')) return line
  const indent = '  '.repeat(depth)
  const lines = Object.entries(value).map(
    ([key, item]) => `${indent}  ${isList ? '' : `${keyText(key)}: `}${indentValue(item, width, depth + 1)}`,
  )
  return `${isList ? '[' : '{'}\n${lines.join(',\n')}\n${indent}${isList ? ']' : '}'}`
}

/** One difference between two states. A side on which the field is absent is undefined. */
export interface Change {
  /** Such as `accounts.ann`. Empty if the state is not an object. */
  readonly path: string
  readonly before: unknown
  readonly after: unknown
}

/** Compares parsed values. Objects are compared by field, and arrays as a whole. */
export function changesOf(before: unknown, after: unknown, path: readonly string[] = []): Change[] {
  const old = path.length === 0 ? (before ?? {}) : before
  if (!isRecord(old) || !isRecord(after) || path.length > limits.depth)
    return formatValue(before) === formatValue(after) ? [] : [{ path: path.map(keyText).join('.'), before, after }]
  return Object.keys({ ...after, ...old }).flatMap((key) => changesOf(getOwn(old, key), getOwn(after, key), [...path, key]))
}

/** As in `balance: 0 → 10`. */
export function formatChange({ path, before, after }: Change): string {
  return `${path && `${path}: `}${before === undefined ? '' : `${formatValue(before)} → `}${formatValue(after)}`
}
