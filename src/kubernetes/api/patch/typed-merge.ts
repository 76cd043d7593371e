/**
 * Merges an applied configuration into the live object, and removes a set of paths from an object. Merging never removes anything, and the
 * configuration's leaves win. List items in the configuration take its order, and items that only the live object has stay between their
 * neighbours.
 */
import { getOwn, put } from '../../../base/records.js'
import type { TypeSchema } from '../schema/types.js'
import { below, type FieldSet, isMember } from './field-set.js'
import { elementOfItem } from './path-element.js'
import { asFields, asList, childType, type Fields, hasNoFields, shapeOf } from './typed-value.js'

type ListType = Extract<TypeSchema, { type: 'list' }>

/**
 * Returns `live` with `applied` merged in, without modifying either. Returns undefined if both are undefined. Unchanged parts are `live`'s
 * own objects, so the comparisons that follow an apply skip them.
 */
export function mergeTyped(type: TypeSchema, live: unknown, applied: unknown): unknown {
  if (applied === undefined || applied === live) return live
  const shape = shapeOf(type, applied ?? live)
  if (shape === 'fields') {
    const left = asFields(live)
    const right = asFields(applied)
    if (hasNoFields(left) && hasNoFields(right)) return applied
    return mergeFields(type, left ?? {}, right ?? {})
  }
  if (shape === 'items' && type.type === 'list') {
    const left = asList(live) ?? []
    const right = asList(applied) ?? []
    if (left.length === 0 && right.length === 0) return applied
    const items = mergeItems(type, left, right)
    return items.length === left.length && items.every((item, i) => item === left[i]) ? left : items
  }
  return applied
}

function mergeFields(type: TypeSchema, live: Fields, applied: Fields): Fields {
  let out: Record<string, unknown> | undefined
  for (const name of Object.keys(applied)) {
    const before = getOwn(live, name)
    const value = mergeTyped(childType(type, name), before, applied[name])
    if (value === before) continue
    out ??= { ...live }
    put(out, name, value)
  }
  return out ?? live
}

interface Item {
  readonly element: string
  readonly value: unknown
}

function mergeItems(type: ListType, live: readonly unknown[], applied: readonly unknown[]): unknown[] {
  const [left, right] = [live, applied].map((items) => items.map((value): Item => ({ element: elementOfItem(type, value), value }))) as [
    Item[],
    Item[],
  ]
  const liveValues = new Map<string, unknown>()
  // An item with a duplicate key in the live list is replaced instead of merged.
  for (const { element, value } of left) liveValues.set(element, liveValues.has(element) ? undefined : value)
  const wanted = new Set(right.map(({ element }) => element))
  const shared = right.map(({ element }) => element).filter((element) => liveValues.has(element))
  let nextShared = 0
  const done = new Set<string>()
  const out: unknown[] = []
  const put = ({ element, value }: Item): void => {
    done.add(element)
    out.push(mergeTyped(type.items, liveValues.get(element), value))
    if (shared[nextShared] === element) nextShared++
  }
  let i = 0
  let j = 0
  while (i < left.length || j < right.length) {
    const liveItem = left[i]
    const appliedItem = right[j]
    if (liveItem !== undefined && appliedItem !== undefined) {
      if (liveItem.element === appliedItem.element) {
        put(appliedItem)
        i++
        j++
        continue
      }
      // The configuration has this item at another position, so it is emitted there.
      if (wanted.has(liveItem.element) && nextShared < shared.length && shared[nextShared] !== liveItem.element) {
        i++
        continue
      }
    }
    if (liveItem !== undefined && !wanted.has(liveItem.element)) {
      out.push(liveItem.value)
      i++
      continue
    }
    if (liveItem !== undefined && done.has(liveItem.element)) i++
    if (appliedItem !== undefined) {
      put(appliedItem)
      j++
    }
  }
  return out
}

/**
 * Returns the value without the members of `set`. A value is deleted only if it is a member itself. An atomic value is emptied if a path
 * inside it is a member. With `toNull`, a map or list that ends up empty becomes null.
 */
export function removePaths(type: TypeSchema, value: unknown, set: FieldSet | undefined, toNull = false): unknown {
  if (set === undefined || typeof value !== 'object' || value === null) return value
  const shape = shapeOf(type, value)
  let left: object = Array.isArray(value) ? [] : {}
  if (shape === 'fields') left = removeFields(type, asFields(value) ?? {}, set, toNull)
  else if (shape === 'items' && type.type === 'list') left = removeItems(type, asList(value) ?? [], set, toNull)
  return toNull && Object.keys(left).length === 0 ? null : left
}

function removeFields(type: TypeSchema, fields: Fields, set: FieldSet, toNull: boolean): Fields {
  const out: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(fields)) {
    const element = `f:${name}`
    if (!isMember(set[element])) put(out, name, removePaths(childType(type, name), value, below(set, element), toNull))
  }
  return out
}

function removeItems(type: ListType, items: readonly unknown[], set: FieldSet, toNull: boolean): unknown[] {
  return items.flatMap((item) => {
    const element = elementOfItem(type, item)
    return isMember(set[element]) ? [] : [removePaths(type.items, item, below(set, element), toNull)]
  })
}
