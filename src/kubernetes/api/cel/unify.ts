/** Type assignability and the inference of type parameters (cel-go's checker/types.go). */
import { dynType, isSameType, type Type } from './types.js'

/** The inferred types of type parameters, by name. */
export type Substitutions = ReadonlyMap<string, Type>

const isDynOrError = ({ kind }: Type): boolean => kind === 'dyn' || kind === 'error'

/** Checks that each type in `a` is assignable to its counterpart in `b`. Returns the extended substitutions, or undefined if not. */
export function assignable(known: Substitutions, a: readonly Type[], b: readonly Type[]): Substitutions | undefined {
  const found = new Map(known)
  return unifyAll(found, a, b) ? found : undefined
}

function unifyAll(found: Map<string, Type>, a: readonly Type[], b: readonly Type[]): boolean {
  return a.length === b.length && a.every((type, i) => unify(found, type, b[i] ?? dynType))
}

function unify(found: Map<string, Type>, a: Type, b: Type): boolean {
  if (b.kind === 'parameter') {
    const known = found.has(b.name)
    if (bindParameter(found, a, b)) return true
    if (known) return false
  }
  if (a.kind === 'parameter') return bindParameter(found, b, a)
  if (isDynOrError(a) || isDynOrError(b)) return true
  if (a.kind === 'null') return mayBeNull(b)
  if (b.kind === 'null') return mayBeNull(a)
  if (a.kind === 'type') return b.kind === 'type'
  return a.kind === b.kind && a.name === b.name && unifyAll(found, a.parameters, b.parameters)
}

const nullable = new Set(['null', 'opaque', 'struct', 'duration', 'timestamp'])
const mayBeNull = ({ kind }: Type): boolean => nullable.has(kind)

/** Binds the type parameter to the type, if that is consistent with its existing binding. */
function bindParameter(found: Map<string, Type>, type: Type, parameter: Type): boolean {
  if (isSameType(type, parameter)) return true
  const known = found.get(parameter.name)
  if (known) {
    if (isSameType(type, known)) return true
    if (!unify(found, type, known)) return false
    const general = moreGeneral(type, known)
    if (!occursIn(found, parameter, general)) found.set(parameter.name, general)
    return true
  }
  if (occursIn(found, parameter, type)) return false
  found.set(parameter.name, type)
  return true
}

function occursIn(found: ReadonlyMap<string, Type>, parameter: Type, type: Type): boolean {
  if (isSameType(parameter, type)) return true
  if (type.kind === 'parameter') {
    const known = found.get(type.name)
    return known !== undefined && occursIn(found, parameter, known)
  }
  return type.parameters.some((part) => occursIn(found, parameter, part))
}

/** Returns the less specific of two compatible types. */
export const moreGeneral = (a: Type, b: Type): Type => (isEqualOrLessSpecific(a, b) ? a : b)

function isEqualOrLessSpecific(a: Type, b: Type): boolean {
  if (a.kind === 'dyn' || a.kind === 'parameter') return true
  if (b.kind === 'dyn' || b.kind === 'parameter' || a.kind !== b.kind) return false
  if (a.kind === 'type') return true
  return (
    a.name === b.name &&
    a.parameters.length === b.parameters.length &&
    a.parameters.every((part, i) => isEqualOrLessSpecific(part, b.parameters[i] ?? dynType))
  )
}

/** Replaces type parameters with their bindings. If the last argument is true, unbound ones become dyn. */
export function substitute(known: Substitutions, type: Type, unboundToDyn = false): Type {
  if (type.kind === 'parameter') {
    const found = known.get(type.name)
    if (found) return substitute(known, found, unboundToDyn)
    return unboundToDyn ? dynType : type
  }
  if (type.parameters.length === 0) return type
  return { ...type, parameters: type.parameters.map((part) => substitute(known, part, unboundToDyn)) }
}
