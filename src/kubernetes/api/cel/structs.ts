/** Declares the struct types of built-in variables, such as `request`. */
import type { Struct } from './environment.js'
import { stringType, structType, type Type } from './types.js'

/** Returns a function that adds the type `kubernetes.NAME` to `structs`. */
export const declareIn =
  (structs: Map<string, Struct>) =>
  (name: string, fields: Readonly<Record<string, Type>>): Type => {
    const type = structType(`kubernetes.${name}`)
    structs.set(type.name, { type, field: (field) => (Object.hasOwn(fields, field) ? fields[field] : undefined) })
    return type
  }

export const stringFields = (...names: readonly string[]): Record<string, Type> =>
  Object.fromEntries(names.map((name) => [name, stringType]))
