/** cel-go's optional library, version 2. The planner implements optional selection and indexing, or() and orValue(). */

import { noOverload } from '../compare.js'
import { boolType, dynType, intType, listOf, mapOf, optionalOf, parameter, stringType } from '../types.js'
import { ArrayList, CelError, Duration, List, Mapping, none, Optional, Timestamp, Uint, type Value } from '../values.js'
import { global, type Library, member } from './declare.js'

const value = parameter('V')
const optional = optionalOf(value)
const list = listOf(value)
const map = mapOf(parameter('K'), value)
const key = parameter('K')

/** Reports whether a value is the zero value of its type. */
function isZero(one: Value): boolean {
  if (one === null || one === false || one === '' || one === 0 || one === 0n) return true
  if (one instanceof Uint) return one.value === 0n
  if (one instanceof List || one instanceof Mapping) return one.size === 0
  if (one instanceof Uint8Array) return one.length === 0
  if (one instanceof Duration) return one.nanoseconds === 0n
  // Go's zero time is January 1 of year 1.
  if (one instanceof Timestamp) return one.nanoseconds === -62_135_596_800_000_000_000n
  return one instanceof Optional && one.value === undefined
}

function unwrapped(optionals: List): Value {
  const values: Value[] = []
  for (const one of optionals) {
    if (!(one instanceof Optional)) return new CelError(`value ${String(one)} is not optional`)
    if (one.value !== undefined) values.push(one.value)
  }
  return new ArrayList(values)
}

/** The placeholder implementation of overloads that the planner implements itself. */
const planned = noOverload
const first = (values: List): Value => (values.size === 0 ? none : new Optional(values.at(0)))
const last = (values: List): Value => (values.size === 0 ? none : new Optional(values.at(values.size - 1)))
const dereference = ({ value }: Optional): Value => (value === undefined ? new CelError('optional.none() dereference') : value)

export const optionalFunctions: Library = {
  'optional.of': [global('optional_of', [value], optional, (one: Value) => new Optional(one))],
  'optional.ofNonZeroValue': [
    global('optional_ofNonZeroValue', [value], optional, (one: Value) => (isZero(one) ? none : new Optional(one))),
  ],
  'optional.none': [global('optional_none', [], optional, () => none)],
  value: [member('optional_value', [optional], value, dereference)],
  hasValue: [member('optional_hasValue', [optional], boolType, (one: Optional) => one.value !== undefined)],
  or: [member('optional_or_optional', [optional, optional], optional, planned)],
  orValue: [member('optional_orValue_value', [optional, value], value, planned)],
  '_?._': [global('select_optional_field', [dynType, stringType], optional, planned)],
  '_[?_]': [
    global('list_optindex_optional_int', [list, intType], optional, planned),
    global('optional_list_optindex_optional_int', [optionalOf(list), intType], optional, planned),
    global('map_optindex_optional_value', [map, key], optional, planned),
    global('optional_map_optindex_optional_value', [optionalOf(map), key], optional, planned),
  ],
  '_[_]': [
    global('optional_list_index_int', [optionalOf(list), intType], optional, planned),
    global('optional_map_index_value', [optionalOf(map), key], optional, planned),
  ],
  last: [member('list_last', [list], optional, last)],
  first: [member('list_first', [list], optional, first)],
  'optional.unwrap': [global('optional_unwrap', [listOf(optional)], list, unwrapped)],
  unwrapOpt: [member('optional_unwrapOpt', [listOf(optional)], list, unwrapped)],
}
