/** Compares the actors' values in two states. It reads the values themselves, because a trace cuts large ones short. */
import { encodeValue, formatValue, parseValue, shorten } from '../../../../kernel/trace/value.js'
import { canonical, typeOf } from '../../values.js'
import type { World } from '../world.js'

/** An actor's name, followed by the keys that lead to one of its values. */
export type Path = readonly [actor: string, ...keys: string[]]

export interface ValueChange {
  readonly path: Path
  readonly before: unknown
  readonly after: unknown
}

const valueCharsMax = 60
/** A longer array or Set is compared item by item. */
const listCharsMax = 24
const lineCharsMax = 130

const fullText = (value: unknown): string => (value === undefined ? 'unset' : formatValue(parseValue(encodeValue(value))))

export const isShort = (value: unknown): boolean => fullText(value).length <= valueCharsMax

export const valueText = (value: unknown): string => shorten(fullText(value), lineCharsMax)

/** Formats a path of keys, as in `log[2].term`. */
export const keysText = (keys: readonly string[]): string =>
  keys
    .map((key, i) => (/^[a-z_$][\w$-]*$/i.test(key) ? `${i > 0 ? '.' : ''}${key}` : `[${/^\d+$/.test(key) ? key : JSON.stringify(key)}]`))
    .join('')

/** Whether one path is a prefix of the other, so that one value contains the other. */
export const overlaps = (one: Path, other: Path): boolean => one.every((key, i) => i >= other.length || key === other[i])

export const keyOf = (key: unknown): string => (typeof key === 'string' ? key : canonical(key))

/** Returns the entries of an object, array, Map or Set, or undefined for any other value. */
function partsOf(value: unknown): Map<string, unknown> | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  const type = typeOf(value)
  if (type === 'Map') return new Map(Array.from(value as Map<unknown, unknown>, ([key, item]) => [keyOf(key), item]))
  if (type === 'Set') return new Map(Array.from(value as Set<unknown>, (item) => [keyOf(item), true]))
  return type === 'Object' || type === 'Array' ? new Map(Object.entries(value)) : undefined
}

const isShortList = (value: unknown): boolean =>
  ['Array', 'Set'].includes(typeOf(value as object)) && fullText(value).length <= listCharsMax

function differences(before: unknown, after: unknown, path: Path): ValueChange[] {
  if (before === after || canonical(before) === canonical(after)) return []
  const whole = [{ path, before, after }]
  const old = partsOf(before)
  const now = partsOf(after)
  if (!old || !now || (isShortList(before) && isShortList(after))) return whole
  const parts = [...new Set([...now.keys(), ...old.keys()])].flatMap((key) => differences(old.get(key), now.get(key), [...path, key]))
  return parts.length > 0 ? parts : whole
}

export const changesBetween = (before: World, after: World): ValueChange[] =>
  after.slots.flatMap(({ name, snapshot }, i) => differences(before.slots[i]?.snapshot.values, snapshot.values, [name]))

/** Joins as many items as fit on a line, and counts the others. */
export function listText(items: readonly string[], charsMax = lineCharsMax): string {
  let count = 1
  while (count < items.length && items.slice(0, count + 1).join(', ').length <= charsMax) count++
  return `${items.slice(0, count).join(', ')}${count < items.length ? ` and ${items.length - count} more` : ''}`
}

/** Formats a change, as in `balance: 0 → 10`. If the value belongs to `actor`, the actor's name is left out. */
export function changeText({ path, before, after }: ValueChange, actor?: string): string {
  const [old, now] = [before, after].map((value) => shorten(fullText(value), valueCharsMax))
  return `${keysText(path.slice(path[0] === actor ? 1 : 0))}: ${before === undefined ? '' : `${old} → `}${now}`
}
