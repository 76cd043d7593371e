/** Helpers for declaring CEL functions. A function is a list of overloads, each with argument and result types. */
import { dynType, type Type } from '../types.js'
import { List, Mapping, TypeValue, typeNameOf, type Value } from '../values.js'

export interface Overload {
  /** cel-go's overload id, which is the key for cost tables. */
  readonly id: string
  /** True if the first argument is the receiver, as in `a.f(b)`. */
  readonly isMember: boolean
  readonly args: readonly Type[]
  readonly result: Type
  /** The implementation. Its arguments have the declared types. */
  readonly call: (...args: Value[]) => Value
  /** Skips the runtime type check of the arguments, so that flatten() also accepts a list that is already flat. */
  readonly isLoose?: true
}

/** Overloads by function name. */
export type Library = Readonly<Record<string, readonly Overload[]>>
export type Functions = ReadonlyMap<string, readonly Overload[]>

type Implementation = (...args: never[]) => Value
const overload =
  (isMember: boolean) =>
  (id: string, args: readonly Type[], result: Type, call: Implementation): Overload => ({
    id,
    isMember,
    args,
    result,
    // The cast is safe because argument types are checked before every call.
    call: call as unknown as Overload['call'],
  })

export const global = overload(false)
export const member = overload(true)

export function mergeLibraries(...libraries: readonly Library[]): Functions {
  const functions = new Map<string, readonly Overload[]>()
  for (const library of libraries)
    for (const [name, overloads] of Object.entries(library)) functions.set(name, [...(functions.get(name) ?? []), ...overloads])
  return functions
}

/** Reports whether a value has the type. For a list, only the first element is checked. */
export function isOfType(value: Value, { kind, name, parameters }: Type): boolean {
  switch (kind) {
    case 'dyn':
    case 'parameter':
      return true
    case 'list':
      return value instanceof List && (value.size === 0 || isOfType(value.at(0), parameters[0] ?? dynType))
    case 'map':
      return value instanceof Mapping
    case 'type':
      return value instanceof TypeValue
    default:
      return typeNameOf(value) === name
  }
}
