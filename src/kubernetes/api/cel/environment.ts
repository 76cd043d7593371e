/** The CEL environment: the variables, functions and struct types that an expression may refer to. */

import { noOverload } from './compare.js'
import { arithmetic } from './functions/arithmetic.js'
import { authorizerFunctions } from './functions/authorizer.js'
import { conversions } from './functions/conversions.js'
import { type Functions, global, type Library, mergeLibraries } from './functions/declare.js'
import { listFunctions } from './functions/lists.js'
import { formatFunctions } from './functions/named-formats.js'
import { networkFunctions } from './functions/network.js'
import { optionalFunctions } from './functions/optionals.js'
import { quantityFunctions } from './functions/quantity.js'
import { regexFunctions } from './functions/regex.js'
import { stringFunctions } from './functions/strings.js'
import { timeParts } from './functions/time.js'
import type { Macros } from './macros.js'
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listOf,
  mapOf,
  nullType,
  opaqueType,
  parameter,
  stringType,
  type Type,
  timestampType,
  typeType,
  uintType,
} from './types.js'
import type { Value } from './values.js'

export interface Struct {
  readonly type: Type
  /** Returns the type of a field, or undefined if there is no such field. */
  field(name: string): Type | undefined
  /** Constructs a value. Set only for types that expressions may construct. */
  readonly make?: (fields: ReadonlyMap<string, Value>) => Value
}

export interface Environment {
  readonly variables: ReadonlyMap<string, Type>
  readonly functions: Functions
  readonly struct: (name: string) => Struct | undefined
  /** Macros in addition to the standard ones. */
  readonly macros?: Macros
}

const a = parameter('A')
const b = parameter('B')
/** The placeholder implementation of operators that the planner implements itself. */
const planned = noOverload
const operators: Library = {
  '_?_:_': [global('conditional', [boolType, a, a], a, planned)],
  '_&&_': [global('logical_and', [boolType, boolType], boolType, planned)],
  '_||_': [global('logical_or', [boolType, boolType], boolType, planned)],
  '@not_strictly_false': [global('not_strictly_false', [boolType], boolType, planned)],
  '_==_': [global('equals', [a, a], boolType, planned)],
  '_!=_': [global('not_equals', [a, a], boolType, planned)],
  '_[_]': [global('index_list', [listOf(a), intType], a, planned), global('index_map', [mapOf(a, b), a], b, planned)],
  '@in': [global('in_list', [a, listOf(a)], boolType, planned), global('in_map', [a, mapOf(a, b)], boolType, planned)],
}

/** The functions of Kubernetes 1.36's base environment (apiserver's pkg/cel/environment/base.go). */
export const functions: Functions = mergeLibraries(
  operators,
  arithmetic,
  conversions,
  timeParts,
  stringFunctions,
  regexFunctions,
  listFunctions,
  optionalFunctions,
  networkFunctions,
  quantityFunctions,
  formatFunctions,
  authorizerFunctions,
)

/** The types that expressions may refer to by name. */
export const namedTypes: ReadonlyMap<string, Type> = new Map(
  [
    boolType,
    bytesType,
    doubleType,
    durationType,
    intType,
    listOf(dynType),
    mapOf(dynType, dynType),
    nullType,
    stringType,
    timestampType,
    typeType,
    uintType,
    opaqueType('optional_type', dynType),
    opaqueType('net.IP'),
    opaqueType('net.CIDR'),
  ].map((type) => [type.name, type]),
)

export const noStructs = (): undefined => undefined
