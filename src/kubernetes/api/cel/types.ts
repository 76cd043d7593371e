/** CEL types for the checker, and their formatting in error messages (cel-go's common/types and checker/format.go). */

type TypeKind =
  | 'bool'
  | 'int'
  | 'uint'
  | 'double'
  | 'string'
  | 'bytes'
  | 'null'
  | 'duration'
  | 'timestamp'
  | 'dyn'
  | 'error'
  /** A type parameter, which the checker infers. */
  | 'parameter'
  | 'list'
  | 'map'
  | 'type'
  /** A type with fields. */
  | 'struct'
  /** A type without fields that only functions can inspect, such as optional_type. */
  | 'opaque'

export interface Type {
  readonly kind: TypeKind
  /** The name that `type()` returns at run time. */
  readonly name: string
  /** A list's element type, a map's key and value types, or the argument of an optional or a type. */
  readonly parameters: readonly Type[]
}

const plain = (kind: TypeKind, name: string = kind): Type => ({ kind, name, parameters: [] })

export const boolType = plain('bool')
export const intType = plain('int')
export const uintType = plain('uint')
export const doubleType = plain('double')
export const stringType = plain('string')
export const bytesType = plain('bytes')
export const nullType = plain('null', 'null_type')
export const durationType = plain('duration', 'google.protobuf.Duration')
export const timestampType = plain('timestamp', 'google.protobuf.Timestamp')
export const dynType = plain('dyn')
/** Like dyn, except that it cannot be the range of a comprehension. */
export const anyType = plain('dyn', 'google.protobuf.Any')
export const errorType = plain('error', '*error*')
export const typeType = plain('type')

export const listOf = (element: Type): Type => ({ kind: 'list', name: 'list', parameters: [element] })
export const mapOf = (key: Type, value: Type): Type => ({ kind: 'map', name: 'map', parameters: [key, value] })
export const typeOfType = (type: Type): Type => ({ kind: 'type', name: 'type', parameters: [type] })
export const parameter = (name: string): Type => plain('parameter', name)
export const structType = (name: string): Type => plain('struct', name)
export const opaqueType = (name: string, ...parameters: readonly Type[]): Type => ({ kind: 'opaque', name, parameters })
export const optionalOf = (type: Type): Type => opaqueType('optional_type', type)

export const isOptional = (type: Type): boolean => type.kind === 'opaque' && type.name === 'optional_type'

/** Returns T for optional(T), and any other type unchanged. */
export const unwrapped = (type: Type): Type => (isOptional(type) ? (type.parameters[0] ?? dynType) : type)

export const isSameType = (a: Type, b: Type): boolean =>
  a === b ||
  (a.kind === b.kind &&
    a.name === b.name &&
    a.parameters.length === b.parameters.length &&
    a.parameters.every((one, i) => isSameType(one, b.parameters[i] ?? dynType)))

/** Formats a type for checker errors, such as `list(string)` or `timestamp`. */
export function formatType(type: Type): string {
  switch (type.kind) {
    case 'duration':
    case 'timestamp':
    case 'null':
      return type.kind
    case 'error':
      return '!error!'
    case 'dyn':
      return type.name === anyType.name ? 'any' : type.name
    default:
      return type.parameters.length > 0 ? `${type.name}(${type.parameters.map(formatType).join(', ')})` : type.name
  }
}

/** Formats a type like cel-go's Type.String(). */
export const printType = ({ name, parameters }: Type): string =>
  parameters.length > 0 ? `${name}(${parameters.map(printType).join(', ')})` : name
