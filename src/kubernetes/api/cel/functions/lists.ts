/** List functions: Kubernetes' list library, and cel-go's ext/lists.go and ext/sets.go. */
import { compare, equal, noOverload } from '../compare.js'
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listOf,
  mapOf,
  parameter,
  stringType,
  type Type,
  timestampType,
  uintType,
} from '../types.js'
import { ArrayList, CelError, Duration, EntryMap, keyOf, List, type Mapping, sizeOf, typeNameOf, Uint, type Value } from '../values.js'
import { costLimitError, int, lengthMax, uint } from './arithmetic.js'
import { global, type Library, member, type Overload } from './declare.js'

const any = parameter('A')
const anyList = listOf(any)
const comparable: readonly (readonly [string, Type])[] = [
  ['int', intType],
  ['uint', uintType],
  ['double', doubleType],
  ['bool', boolType],
  ['duration', durationType],
  ['timestamp', timestampType],
  ['string', stringType],
  ['bytes', bytesType],
]

function isSorted(list: List): Value {
  let before: Value | undefined
  for (const element of list) {
    const order = before === undefined ? 0 : compare(before, element)
    if (order instanceof CelError) return order
    if (order > 0) return false
    before = element
  }
  return true
}

const extreme =
  (name: string, wanted: number) =>
  (list: List): Value => {
    let best: Value | undefined
    for (const element of list) {
      const order = best === undefined ? wanted : compare(element, best)
      if (order instanceof CelError) return order
      if (order === wanted) best = element
    }
    return best ?? new CelError(`${name} called on empty list`)
  }

const addition: Readonly<Record<string, readonly [Value, (a: never, b: never) => Value]>> = {
  int: [0n, (a: bigint, b: bigint) => int(a + b)],
  uint: [new Uint(0n), (a: Uint, b: Uint) => uint(a.value + b.value)],
  double: [0, (a: number, b: number) => a + b],
  duration: [
    new Duration(0n),
    (a: Duration, b: Duration) => {
      const sum = int(a.nanoseconds + b.nanoseconds)
      return sum instanceof CelError ? sum : new Duration(sum)
    },
  ],
}
const sum =
  (kind: string) =>
  (list: List): Value => {
    const [zero, add] = addition[kind] ?? [0n, noOverload]
    let total = zero
    for (const element of list) {
      if (typeNameOf(element) !== typeNameOf(zero)) return noOverload()
      total = add(total as never, element as never)
      if (total instanceof CelError) return total
    }
    return total
  }

const findIndex = (indexes: Iterable<number>, list: List, wanted: Value): bigint => {
  for (const i of indexes) if (equal(list.at(i), wanted) === true) return BigInt(i)
  return -1n
}
const upwards = function* (size: number): Generator<number> {
  for (let i = 0; i < size; i++) yield i
}
const downwards = function* (size: number): Generator<number> {
  for (let i = size - 1; i >= 0; i--) yield i
}

/** Reports whether the list contains the value. Returns an error if no element matches and some comparison failed. */
export function contains(list: List, wanted: Value): boolean | CelError {
  let firstError: CelError | undefined
  for (const element of list) {
    const same = equal(element, wanted)
    if (same === true) return true
    if (same instanceof CelError) firstError ??= same
  }
  return firstError ?? false
}

function slice(list: List, start: bigint, end: bigint): Value {
  const sliceError = (why: string): CelError => new CelError(`cannot slice(${start}, ${end}), ${why}`)
  if (start < 0n || end < 0n) return sliceError('negative indexes not supported')
  if (start > end) return sliceError('start index must be less than or equal to end index')
  if (end > list.size) return sliceError(`list is length ${list.size}`)
  const elements: Value[] = []
  for (let i = Number(start); i < end; i++) elements.push(list.at(i))
  return new ArrayList(elements)
}

function flatten(list: List, depth = 1n): Value {
  if (depth < 0n) return new CelError('level must be non-negative')
  const elements: Value[] = []
  const add = (from: List, left: bigint): void => {
    for (const element of from) {
      if (element instanceof List && left > 0n) add(element, left - 1n)
      else elements.push(element)
    }
  }
  add(list, depth)
  return new ArrayList(elements)
}

function sortedBy(list: List, keys: List): Value {
  if (list.size !== keys.size) {
    const why = `expected a list of the same size as the associated keys list, but got ${list.size} and ${keys.size} elements respectively`
    return new CelError(`@sortByAssociatedKeys() ${why}`)
  }
  const type = keys.size > 0 ? typeNameOf(keys.at(0)) : ''
  const pairs: (readonly [Value, Value])[] = []
  for (let i = 0; i < list.size; i++) {
    const key = keys.at(i)
    if (typeNameOf(key) !== type) return new CelError('list elements must have the same type')
    pairs.push([key, list.at(i)])
  }
  if (pairs[0] && compare(pairs[0][0], pairs[0][0]) instanceof CelError) return new CelError('list elements must be comparable')
  pairs.sort(([a], [b]) => Number(compare(a, b)))
  return new ArrayList(pairs.map(([, element]) => element))
}

function distinct(list: List): Value {
  const kept: Value[] = []
  const keys = new Set<string>()
  for (const element of list) {
    const key = keyOf(element)
    if (key === undefined ? kept.some((one) => equal(element, one) === true) : keys.has(key)) continue
    if (key !== undefined) keys.add(key)
    kept.push(element)
  }
  return new ArrayList(kept)
}

const range = (count: bigint): Value =>
  count > lengthMax ? costLimitError() : new ArrayList(Array.from({ length: Math.max(0, Number(count)) }, (_, i) => BigInt(i)))

const containsAll = (list: List, wanted: List): boolean | CelError => {
  for (const element of wanted) {
    const has = contains(list, element)
    if (has !== true) return has
  }
  return true
}
const equivalent = (a: List, b: List): boolean | CelError => {
  const first = containsAll(a, b)
  return first === true ? containsAll(b, a) : first
}

const perType = (make: (name: string, type: Type) => Overload): readonly Overload[] => comparable.map(([name, type]) => make(name, type))
const pair = [anyList, anyList]
const keyed = mapOf(parameter('K'), parameter('V'))

/** A comprehension's accumulator, which is inserted into in place. */
export class GrowingMap extends EntryMap {}

function inserted(map: EntryMap, key: Value, value: Value): Value {
  const name = keyOf(key)
  if (name === undefined) return new CelError(`unsupported key type: ${typeNameOf(key)}`)
  if (map.entries.has(name)) return new CelError(`insert failed: key ${String(key)} already exists`)
  const target = map instanceof GrowingMap ? map : new EntryMap(map.entries.values())
  target.entries.set(name, [key, value])
  return target
}

function insertedAll(map: EntryMap, more: Mapping): Value {
  let target: Value = map
  for (const key of more.keys()) {
    target = inserted(target as EntryMap, key, more.find(key) as Value)
    if (target instanceof CelError) return target
  }
  return target
}

export const listFunctions: Library = {
  size: (['string', 'bytes', 'list', 'map'] as const).flatMap((name) => {
    const type = { string: stringType, bytes: bytesType, list: anyList, map: mapOf(any, parameter('B')) }[name]
    const call = (value: Value): bigint => BigInt(sizeOf(value))
    return [global(`size_${name}`, [type], intType, call), member(`${name}_size`, [type], intType, call)]
  }),
  isSorted: perType((name, type) => member(`list_${name}_is_sorted_bool`, [listOf(type)], boolType, isSorted)),
  sum: comparable
    .filter(([name]) => name in addition)
    .map(([name, type]) => member(`list_${name}_sum_${name}`, [listOf(type)], type, sum(name))),
  max: perType((name, type) => member(`list_${name}_max_${name}`, [listOf(type)], type, extreme('max', 1))),
  min: perType((name, type) => member(`list_${name}_min_${name}`, [listOf(type)], type, extreme('min', -1))),
  indexOf: [member('list_a_index_of_int', [anyList, any], intType, (list: List, one: Value) => findIndex(upwards(list.size), list, one))],
  lastIndexOf: [
    member('list_a_last_index_of_int', [anyList, any], intType, (list: List, one: Value) => findIndex(downwards(list.size), list, one)),
  ],
  slice: [member('list_slice', [anyList, intType, intType], anyList, slice)],
  flatten: [
    { ...member('list_flatten', [listOf(anyList)], anyList, flatten), isLoose: true },
    member('list_flatten_int', [listOf(dynType), intType], listOf(dynType), flatten),
  ],
  sort: perType((name, type) => member(`list_${name}_sort`, [listOf(type)], listOf(type), (list: List) => sortedBy(list, list))),
  '@sortByAssociatedKeys': perType((name, type) => member(`list_${name}_sortByAssociatedKeys`, [anyList, listOf(type)], anyList, sortedBy)),
  'lists.range': [global('lists_range', [intType], listOf(intType), range)],
  reverse: [member('list_reverse', [anyList], anyList, (list: List) => new ArrayList([...list].reverse()))],
  distinct: [member('list_distinct', [anyList], anyList, distinct)],
  'sets.contains': [global('list_sets_contains_list', pair, boolType, containsAll)],
  'sets.equivalent': [global('list_sets_equivalent_list', pair, boolType, equivalent)],
  'sets.intersects': [
    global('list_sets_intersects_list', pair, boolType, (a: List, b: List) => [...a].some((one) => contains(b, one) === true)),
  ],
  'cel.@mapInsert': [
    global('@mapInsert_map_key_value', [keyed, parameter('K'), parameter('V')], keyed, inserted),
    global('@mapInsert_map_map', [keyed, keyed], keyed, insertedAll),
  ],
}
