/** Wraps parsed JSON as CEL values according to its schema, without copying (apiserver's pkg/cel/common/valuesunstructured.go). */
import { bytesOfBase64 } from '../../../base/bytes.js'
import { getOwn } from '../../../base/records.js'
import { additionalOf, itemsOf, propertiesOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import { equal, equalLists, noOverload } from './compare.js'
import { withTypeAndMeta } from './declarations.js'
import { escapeName, unescapeName } from './escaping.js'
import { parseDuration, parseTimestamp } from './functions/time.js'
import { ArrayList, CelError, fromJson, JoinedList, List, Mapping, Timestamp, typeNameOf, type Value } from './values.js'

/** Returns the CEL value, or an error if the data does not match the schema. */
export function typedValue(data: unknown, schema: Schema): Value {
  if (data === null || data === undefined)
    return schema.nullable ? null : new CelError('invalid data, got null for schema with nullable=false')
  if (schema['x-kubernetes-int-or-string']) {
    if (typeof data === 'string') return data
    if (isInteger(data)) return BigInt(data)
    return new CelError('invalid data, expected XIntOrString value to be either a string or integer')
  }
  switch (schema.type) {
    case 'object':
      if (typeof data !== 'object' || Array.isArray(data))
        return new CelError('invalid data, expected a map for the provided schema with type=object')
      return new TypedMap(data as Readonly<Record<string, unknown>>, schema)
    case 'array':
      return typedList(data, schema)
    case 'string':
      return typeof data === 'string' ? typedString(data, schema) : new CelError(`invalid data, expected string, got ${goType(data)}`)
    case 'number':
      return typeof data === 'number' || typeof data === 'bigint'
        ? Number(data)
        : new CelError(`invalid data, expected float, got ${goType(data)}`)
    case 'integer':
      return isInteger(data) ? BigInt(data) : new CelError(`invalid data, expected int, got ${goType(data)}`)
    case 'boolean':
      return typeof data === 'boolean' ? data : new CelError(`invalid data, expected bool, got ${goType(data)}`)
    default:
      return fromJson(data)
  }
}

const isInteger = (data: unknown): data is number | bigint => typeof data === 'bigint' || Number.isInteger(data)

const goType = (data: unknown): string => {
  if (typeof data === 'bigint') return 'int64'
  if (typeof data === 'number') return Number.isInteger(data) ? 'int64' : 'float64'
  if (typeof data === 'object') return Array.isArray(data) ? '[]interface {}' : 'map[string]interface {}'
  return typeof data === 'boolean' ? 'bool' : typeof data
}

function typedString(text: string, { format }: Schema): Value {
  switch (format) {
    case 'duration':
      return parseDuration(text) ?? new CelError(`Invalid duration ${text}: unable to parse ${text} as duration`)
    case 'date':
      return parseTimestamp(`${text}T00:00:00Z`) ?? new CelError(`Invalid date formatted string ${text}`)
    case 'date-time': {
      const time = parseTimestamp(text.replace(/^(.{10})t/, '$1T').replace(/z$/, 'Z'))
      return time ?? new CelError(`Invalid date-time formatted string ${text}`)
    }
    case 'byte':
      try {
        return bytesOfBase64(text)
      } catch {
        return new CelError(`Invalid byte formatted string ${text}`)
      }
    default:
      return text
  }
}

function typedList(data: unknown, schema: Schema): Value {
  const items = itemsOf(schema)?.schema
  if (!Array.isArray(data)) return new CelError('invalid data, expected an array for the provided schema with type=array')
  if (!items) return new CelError('invalid array type, expected Items with a non-empty Schema')
  const values: readonly unknown[] = data
  if (schema['x-kubernetes-list-type'] === 'set') return new SetList(values, items)
  if (schema['x-kubernetes-list-type'] !== 'map') return new TypedList(values, items)
  return new KeyedList(values, items, schema['x-kubernetes-list-map-keys'] ?? [])
}

/** A list with x-kubernetes-list-type atomic. */
class TypedList extends List {
  readonly data: readonly unknown[]
  readonly items: Schema
  constructor(data: readonly unknown[], items: Schema) {
    super()
    this.data = data
    this.items = items
  }
  get size(): number {
    return this.data.length
  }
  at(index: number): Value {
    return typedValue(this.data[index], this.items)
  }
  override equals(other: Value): boolean | CelError {
    return other instanceof List ? equalLists(this, other) : noOverload()
  }
}

/** Returns the key that identifies a list element. */
type Identity = (value: Value) => string

/** A list of type set or map. Equality ignores order, and `+` replaces elements that have the same identity. */
abstract class MergedList extends TypedList {
  protected abstract readonly identity: Identity
  override plus(other: List): List {
    const indexes = new Map<string, number>()
    const elements: Value[] = []
    for (const element of [...this, ...other]) {
      const key = this.identity(element)
      const position = indexes.get(key) ?? elements.length
      indexes.set(key, position)
      elements[position] = element
    }
    return new MergedValues(elements, this.identity)
  }
  override equals(other: Value): boolean | CelError {
    return other instanceof List ? equalInAnyOrder(this, other, this.identity) : noOverload()
  }
}

/** The result of `+` on a MergedList. */
class MergedValues extends ArrayList {
  readonly #identity: Identity
  constructor(elements: Value[], identity: Identity) {
    super(elements)
    this.#identity = identity
  }
  override equals(other: Value): boolean | CelError {
    return other instanceof List ? equalInAnyOrder(this, other, this.#identity) : noOverload()
  }
  override plus(other: List): List {
    return new JoinedList(this, other)
  }
}

function equalInAnyOrder(a: List, b: List, identity: Identity): boolean | CelError {
  if (a.size !== b.size) return false
  const own = new Map([...a].map((element) => [identity(element), element]))
  for (const element of b) {
    const same = own.get(identity(element))
    if (same === undefined) return false
    const isEqual = equal(same, element)
    if (isEqual !== true) return isEqual
  }
  return true
}

const scalarIdentity: Identity = (value) => `${typeNameOf(value)} ${value instanceof Timestamp ? value.nanoseconds : String(value)}`

class SetList extends MergedList {
  protected readonly identity = scalarIdentity
}

class KeyedList extends MergedList {
  protected readonly identity: Identity
  constructor(data: readonly unknown[], items: Schema, keys: readonly string[]) {
    super(data, items)
    const names = keys.map((key) => escapeName(key) ?? key)
    this.identity = (element) =>
      element instanceof Mapping ? names.map((name) => scalarIdentity(element.find(name) ?? null)).join('\n') : scalarIdentity(element)
  }
}

/** An object, whose schema properties are accessed by escaped name, or a map, whose keys are not escaped. */
class TypedMap extends Mapping {
  readonly #data: Readonly<Record<string, unknown>>
  readonly #schemaOf: (key: string) => Schema | undefined
  readonly #isObject: boolean
  readonly #cache = new Map<string, Value | undefined>()
  constructor(data: Readonly<Record<string, unknown>>, given: Schema) {
    super()
    this.#data = data
    const schema = given['x-kubernetes-embedded-resource'] ? withTypeAndMeta(given) : given
    this.#isObject = propertiesOf(schema).length > 0
    const additional = additionalOf(schema)?.schema
    const { properties = {} } = schema
    this.#schemaOf = this.#isObject ? (key) => (Object.hasOwn(properties, key) ? properties[key] : undefined) : () => additional
  }
  get size(): number {
    return Object.values(this.#data).filter((value) => value !== undefined).length
  }
  find(key: Value): Value | undefined {
    if (typeof key !== 'string') return noOverload()
    if (!this.#cache.has(key)) this.#cache.set(key, this.#convert(key))
    return this.#cache.get(key)
  }
  #convert(key: string): Value | undefined {
    const name = this.#isObject ? unescapeName(key) : key
    if (name === undefined || !Object.hasOwn(this.#data, name)) return undefined
    const value = getOwn(this.#data, name)
    const schema = this.#schemaOf(name)
    if (value === undefined || !schema || (this.#isObject && value === null)) return undefined
    return typedValue(value, schema)
  }
  *keys(): Generator<Value> {
    for (const [key, value] of Object.entries(this.#data))
      if (value !== undefined && this.#schemaOf(key)) yield this.#isObject ? (escapeName(key) ?? key) : key
  }
  override equals(other: Value): boolean | CelError {
    if (!(other instanceof Mapping)) return noOverload()
    if (other.size !== this.size) return false
    for (const [name, value] of Object.entries(this.#data)) {
      if (this.#schemaOf(name)) {
        const key = this.#isObject ? (escapeName(name) ?? name) : name
        const own = this.find(key)
        const others = other.find(key)
        if (own === undefined && others === undefined) continue
        if (own === undefined || others === undefined) return false
        const isEqual = equal(own, others)
        if (isEqual !== true) return isEqual
      } else if (!(other instanceof TypedMap)) return noOverload()
      else if (Object.hasOwn(other.#data, name) && equal(fromJson(value), fromJson(getOwn(other.#data, name))) !== true) return false
    }
    return true
  }
}
