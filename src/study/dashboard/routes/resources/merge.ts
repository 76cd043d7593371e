/** A three-way merge of JSON values. */

import { getOwn, isRecord } from '../../../../base/records.js'
import { equalJson } from '../../../../kubernetes/api/patch/json-patch.js'

interface Versions<T> {
  readonly original: T
  readonly edited: T
  readonly current: T
}

interface Merged {
  readonly value: unknown
  /** The paths at which `edited` and `current` differ from `original` and from each other. `value` has the edited value there. */
  readonly conflicts: readonly string[]
}

type NamedList = readonly { readonly name: string }[]

/** Applies the change from `original` to `edited` to `current`. Maps merge by key, and lists of named items, such as containers, by name. */
export function merge({ original, edited, current }: Versions<unknown>, path = ''): Merged {
  if (equalJson(original, edited) || equalJson(current, edited)) return { value: current, conflicts: [] }
  if (equalJson(original, current)) return { value: edited, conflicts: [] }
  if (isRecord(current) && isRecord(edited)) return mergeMaps({ original: isRecord(original) ? original : {}, edited, current }, path)
  if (isNamedList(current) && isNamedList(edited))
    return mergeLists({ original: isNamedList(original) ? original : [], edited, current }, path)
  return { value: edited, conflicts: [path] }
}

function mergeMaps({ original, edited, current }: Versions<Record<string, unknown>>, path: string): Merged {
  const fields = Object.keys({ ...current, ...edited }).map((key) => {
    const versions = { original: getOwn(original, key), edited: getOwn(edited, key), current: getOwn(current, key) }
    return { key, ...merge(versions, path ? `${path}.${key}` : key) }
  })
  return {
    value: Object.fromEntries(fields.flatMap(({ key, value }) => (value === undefined ? [] : [[key, value]]))),
    conflicts: fields.flatMap(({ conflicts }) => conflicts),
  }
}

const namesOf = (list: NamedList): string[] => list.map(({ name }) => name)

function isNamedList(value: unknown): value is NamedList {
  if (!Array.isArray(value) || !value.every((item) => isRecord(item) && typeof item['name'] === 'string')) return false
  return new Set(namesOf(value)).size === value.length
}

/** Whether the items that both lists have are in another order. */
function isReordered(one: NamedList, other: NamedList): boolean {
  const shared = (list: NamedList, by: NamedList): string[] => namesOf(list).filter((name) => by.some((item) => item.name === name))
  return !equalJson(shared(one, other), shared(other, one))
}

function mergeLists({ original, edited, current }: Versions<NamedList>, path: string): Merged {
  const keepsOrder = equalJson(namesOf(original), namesOf(edited))
  const order = new Set(namesOf(keepsOrder ? [...current, ...edited] : [...edited, ...current]))
  const losesOrder = !keepsOrder && isReordered(current, original) && isReordered(current, edited)
  const items = [...order].map((name) => {
    const itemOf = (list: NamedList): unknown => list.find((item) => item.name === name)
    return merge({ original: itemOf(original), edited: itemOf(edited), current: itemOf(current) }, `${path}[${name}]`)
  })
  return {
    value: items.map(({ value }) => value).filter((value) => value !== undefined),
    conflicts: [...(losesOrder ? [path] : []), ...items.flatMap(({ conflicts }) => conflicts)],
  }
}
