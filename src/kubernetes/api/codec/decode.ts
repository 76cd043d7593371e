/**
 * Decodes parsed JSON against a schema, as Go's encoding/json (the sigs.k8s.io/json fork) fills a struct. Type mismatches produce Go's
 * error messages. Unknown fields are reported and dropped. The result is what Go would encode again, except that nulls are omitted
 * (encode.ts adds them back) and empty lists and maps are kept.
 *
 * Decoding records the first type mismatch and continues. An error from a type with its own unmarshaler (time, quantity, int-or-string)
 * stops decoding at once and takes precedence. Both are thrown as DecodeError.
 */
import { put } from '../../../base/records.js'
import type { ObjectSchema, TypeSchema } from '../schema/types.js'
import { exact, exactJson } from './exact-json.js'
import { goTypeOf } from './go-names.js'
import { NumberLiteral, wholeNumber } from './json-text.js'
import { assemble, layoutOf, zeroElement } from './layout.js'
import { canonicalBase64, canonicalQuantity, canonicalTime, ScalarError } from './scalars.js'
import { StructCount, tooManyStructs } from './struct-count.js'

/** A value does not match its schema. The message is Go's. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError'
  /** The details of a type mismatch, so that an enclosing decoder can report it with its own field path. */
  readonly mismatch: TypeMismatch | undefined
  constructor(message: string, mismatch?: TypeMismatch) {
    super(message)
    this.mismatch = mismatch
  }
}

interface TypeMismatch {
  readonly message: string
  /** The JSON type that was found. This and `goType` are absent for errors that name no Go type. */
  readonly what?: string
  readonly goType?: string
}

export interface DecodeResult {
  readonly object: Record<string, unknown>
  /**
   * Strict decoding errors such as `unknown field "spec.foo"` and `duplicate field "spec.foo"`. They are in input order, without repeats,
   * and at most 100.
   */
  readonly strict: readonly string[]
}

type Repeated = ReadonlyMap<object, readonly (readonly [string, unknown])[]>
const none: Repeated = new Map()

/** Decodes a parsed document. `repeated` comes from parseJson(). Throws DecodeError. */
export function decodeValue(value: unknown, schema: ObjectSchema, repeated: Repeated = none): DecodeResult {
  const decoder = new Decoder(repeated, new StructCount())
  const object = decoder.object(value, { type: 'object', object: schema }) as Record<string, unknown> | undefined
  decoder.finish()
  return { object: object ?? assemble([], layoutOf(schema)), strict: decoder.strict }
}

const strictErrorsMax = 100

class Decoder {
  readonly strict: string[] = []
  #saved: TypeMismatch | undefined
  readonly #repeated: Repeated
  readonly #structs: StructCount
  /** Go's error context: the struct that is being decoded, and the field path to it. */
  #struct = ''
  readonly #fields: string[] = []
  /** The current position in the input: field names, map keys and list indexes. */
  readonly #path: (string | number)[] = []

  constructor(repeated: Repeated, structs: StructCount) {
    this.#structs = structs
    this.#repeated = repeated
  }

  /** Throws the recorded type mismatch, if any. */
  finish(): void {
    if (this.#saved) throw new DecodeError(this.#saved.message, this.#saved)
  }

  #value(value: unknown, type: TypeSchema): unknown {
    switch (type.type) {
      case 'string':
        return type.format === undefined || type.format === 'duration'
          ? this.#string(value, type)
          : this.#formatted(value, type, type.format)
      case 'integer':
        return this.#integer(value, type)
      case 'number':
        if (value instanceof NumberLiteral || typeof value === 'bigint') return Number(value)
        return typeof value === 'number' ? value : this.#mismatch(value, type)
      case 'boolean':
        return typeof value === 'boolean' ? value : this.#mismatch(value, type)
      case 'any':
        return this.#any(value, type)
      case 'object':
        return this.object(value, type)
      case 'list':
        return this.#list(value, type)
      case 'map':
        return this.#map(value, type)
    }
  }

  object(value: unknown, type: Extract<TypeSchema, { type: 'object' }>): unknown {
    if (!this.#structs.add()) throw new DecodeError(tooManyStructs)
    if (value === null) return undefined
    if (typeof value !== 'object' || Array.isArray(value) || value instanceof NumberLiteral) return this.#mismatch(value, type)
    const layout = layoutOf(type.object)
    const values: unknown[] = []
    const outer = this.#struct
    const entries = this.#repeated.get(value)
    if (entries) this.#repeatedMembers(entries, type.object, values)
    else {
      for (const key of Object.keys(value)) {
        const position = layout.positions.get(key)
        const field = position === undefined ? undefined : layout.fields[position]
        if (field === undefined || position === undefined) {
          if (!type.object.preserveUnknown) this.#strict('unknown', key)
          continue
        }
        this.#struct = layout.structName
        values[position] = this.#member(key, (value as Record<string, unknown>)[key], field.type, layout.paths[position])
      }
    }
    this.#struct = outer
    return assemble(values, layout, type.object.preserveUnknown ? this.#unknownMembers(value, type.object) : undefined)
  }

  #member(key: string, value: unknown, type: TypeSchema, path = key): unknown {
    this.#fields.push(path)
    this.#path.push(key)
    const decoded = this.#value(value, type)
    this.#path.pop()
    this.#fields.pop()
    return decoded
  }

  /** Like the loop in object(), for an object with duplicate keys. The last value wins. */
  #repeatedMembers(entries: readonly (readonly [string, unknown])[], schema: ObjectSchema, values: unknown[]): void {
    const layout = layoutOf(schema)
    const seen = new Set<string>()
    for (const [key, member] of entries) {
      const position = layout.positions.get(key)
      const field = position === undefined ? undefined : layout.fields[position]
      if (field === undefined || position === undefined) {
        if (!schema.preserveUnknown) this.#strict('unknown', key)
        continue
      }
      if (seen.has(key)) this.#strict('duplicate', key)
      seen.add(key)
      this.#struct = layout.structName
      values[position] = this.#member(key, member, field.type, layout.paths[position])
    }
  }

  #unknownMembers(value: object, schema: ObjectSchema): Record<string, unknown> {
    const unknown: Record<string, unknown> = {}
    for (const [key, member] of Object.entries(value)) if (!schema.fields.has(key)) put(unknown, key, exact(member))
    return unknown
  }

  #list(value: unknown, type: Extract<TypeSchema, { type: 'list' }>): unknown {
    if (value === null) return undefined
    if (!Array.isArray(value)) return this.#mismatch(value, type)
    const list: unknown[] = []
    for (let i = 0; i < value.length; i++) {
      this.#path.push(i)
      list.push(this.#value(value[i], type.items) ?? zeroElement(type.items))
      this.#path.pop()
    }
    return list
  }

  #map(value: unknown, type: Extract<TypeSchema, { type: 'map' }>): unknown {
    if (value === null) return undefined
    if (typeof value !== 'object' || Array.isArray(value) || value instanceof NumberLiteral) return this.#mismatch(value, type)
    const map: Record<string, unknown> = {}
    const seen = this.#repeated.has(value) ? new Set<string>() : undefined
    for (const [key, member] of this.#repeated.get(value) ?? Object.entries(value)) {
      if (seen?.has(key)) this.#strict('duplicate', key)
      seen?.add(key)
      this.#path.push(key)
      put(map, key, this.#value(member, type.values) ?? zeroElement(type.values))
      this.#path.pop()
    }
    return map
  }

  #string(value: unknown, type: TypeSchema): unknown {
    if (value === null) return undefined
    return typeof value === 'string' ? value : this.#mismatch(value, type)
  }

  #integer(value: unknown, type: Extract<TypeSchema, { type: 'integer' }>): unknown {
    if (typeof value === 'number' && (value | 0) === value) return value | 0
    if (value === null) return undefined
    if (typeof value !== 'number' && typeof value !== 'bigint' && !(value instanceof NumberLiteral)) return this.#mismatch(value, type)
    const text = value instanceof NumberLiteral ? value.text : String(value)
    const bits = type.format === 'int32' ? 32 : 64
    const whole = /^-?\d+$/.test(text) && BigInt.asIntN(bits, BigInt(text)) === BigInt(text)
    return whole ? wholeNumber(BigInt(text)) : this.#save(`number ${text}`, goTypeOf(type))
  }

  #formatted(value: unknown, type: Extract<TypeSchema, { type: 'string' }>, format: string): unknown {
    if (value === null) return undefined
    switch (format) {
      case 'byte':
        if (Array.isArray(value) && value.every(isByte)) return btoa(value.map((one) => String.fromCharCode(Number(exact(one)))).join(''))
        if (Array.isArray(value)) return this.#save(describe(value.find((item) => !isByte(item))), 'uint8')
        if (typeof value !== 'string') return this.#mismatch(value, type)
        return this.#try(() => canonicalBase64(value), false)
      case 'quantity': {
        const text = value instanceof NumberLiteral ? value.text : typeof value === 'string' ? value : exactJson(exact(value))
        return this.#try(() => canonicalQuantity(text), true)
      }
      case 'int-or-string':
        if (typeof value === 'string') return value
        return this.#integerOrFail(value)
      default:
        if (typeof value !== 'string') throw this.#fatal(describe(value), 'string')
        return this.#try(() => canonicalTime(value, format === 'date-time' ? 'date-time' : 'micro-time'), true)
    }
  }

  #integerOrFail(value: unknown): unknown {
    const before = this.#saved
    this.#saved = undefined
    const number = this.#integer(value, { type: 'integer', format: 'int32' })
    this.finish()
    this.#saved = before
    return number
  }

  /** Runs a scalar's parser. Its error is thrown at once if `fatal`, and recorded otherwise. */
  #try(parse: () => unknown, fatal: boolean): unknown {
    try {
      return parse()
    } catch (error) {
      if (!(error instanceof ScalarError)) throw error
      if (fatal) throw new DecodeError(error.message)
      this.#saved ??= { message: error.message }
      return undefined
    }
  }

  #any(value: unknown, type: Extract<TypeSchema, { type: 'any' }>): unknown {
    if (value === null) return undefined
    if (type.object === undefined) return exact(value)
    try {
      return opaqueSchema(value, type.form, type.object, () => new Decoder(this.#repeated, this.#structs))
    } catch (error) {
      if (error instanceof DecodeError && error.mismatch?.what && error.mismatch.goType)
        throw this.#fatal(error.mismatch.what, error.mismatch.goType)
      throw error
    }
  }

  #mismatch(value: unknown, type: TypeSchema): undefined {
    if (value === null) return undefined
    return this.#save(describe(value), goTypeOf(type))
  }

  #save(what: string, goType: string): undefined {
    this.#saved ??= { message: this.#mismatchMessage(what, goType), what, goType }
    return undefined
  }

  #fatal(what: string, goType: string): DecodeError {
    const message = this.#mismatchMessage(what, goType)
    return new DecodeError(message, { message, what, goType })
  }

  #mismatchMessage(what: string, goType: string): string {
    const where = this.#fields.length ? `struct field ${this.#struct}.${this.#fields.join('.')}` : 'value'
    return `json: cannot unmarshal ${what} into Go ${where} of type ${goType}`
  }

  #strict(what: 'unknown' | 'duplicate', key: string): void {
    let path = ''
    for (const part of [...this.#path, key]) path += typeof part === 'number' ? `[${part}]` : path === '' ? part : `.${part}`
    const text = `${what} field ${JSON.stringify(path)}`
    if (this.strict.length < strictErrorsMax && !this.strict.includes(text)) this.strict.push(text)
  }
}

/** Reports whether a value is an integer from 0 to 255. Go decodes a []byte from an array of these as well as from base64. */
function isByte(value: unknown): boolean {
  const number = exact(value)
  return typeof number === 'number' && Number.isInteger(number) && number >= 0 && number < 256
}

/** Returns Go's name for the JSON type of a value. */
function describe(value: unknown): string {
  if (Array.isArray(value)) return 'array'
  if (value instanceof NumberLiteral || typeof value === 'number' || typeof value === 'bigint') return 'number'
  return typeof value === 'boolean' ? 'bool' : typeof value
}

/**
 * Decodes JSONSchemaPropsOrBool and similar unions, which have custom unmarshalers. Their content is decoded without strict checks, and the
 * first type mismatch is fatal (apiextensions/v1 marshal.go).
 */
function opaqueSchema(value: unknown, form: string | undefined, object: ObjectSchema, newDecoder: () => Decoder): unknown {
  const schema = (member: unknown): unknown => {
    const inner = newDecoder()
    const decoded = inner.object(member, { type: 'object', object })
    inner.finish()
    return decoded ?? {}
  }
  if (Array.isArray(value)) {
    if (form === 'JSONSchemaPropsOrArray') return value.map(schema)
    if (form === 'JSONSchemaPropsOrStringArray') return value.map((item) => (typeof item === 'string' ? item : fail(item)))
  } else if (typeof value === 'object' && !(value instanceof NumberLiteral)) return schema(value)
  else if (typeof value === 'boolean' && form === 'JSONSchemaPropsOrBool') return value
  if (form === 'JSONSchemaPropsOrBool') throw new DecodeError('boolean or JSON schema expected')
  // Go leaves both members of the union unset.
  return form === 'JSONSchemaPropsOrArray' ? [] : undefined
}

function fail(item: unknown): never {
  const what = describe(item)
  const message = `json: cannot unmarshal ${what} into Go value of type string`
  throw new DecodeError(message, { message, what, goType: 'string' })
}
