/**
 * Attributes, as in cel-go's interpreter/attributes.go. An attribute is a root value followed by qualifiers (field selections and indexes),
 * such as `a.b[c]`. The whole chain is resolved in one step.
 */
import { printedKey } from './printed-key.js'
import { CelError, List, Mapping, none, Optional, typeNameOf, Uint, type Value } from './values.js'

/** The state of one evaluation. */
export interface Activation {
  /** Resolves a variable that the environment declares. */
  readonly variable: (name: string) => Value | undefined
  /** The values of comprehension variables, indexed by the slot that the planner assigned. */
  readonly slots: (Value | undefined)[]
  /** Adds to the runtime cost. Aborts the evaluation when the cost limit is exceeded. */
  readonly spend: (cost: number) => void
}
export type Eval = (activation: Activation) => Value

/** An expression node that is ready to evaluate. */
export interface Interpretable {
  readonly run: Eval
  /** Set if the value is known at planning time. */
  readonly constant?: Value
  /** Set if the node is an attribute, so that the planner can append qualifiers to it. */
  readonly attribute?: Attribute
}

/** A field name, map key or list index: either a constant or an expression to evaluate. */
export type Key = Value | { readonly resolve: Eval }
export interface Qualifier {
  readonly key: Key
  /** True for `.?field` and `[?key]`. If the key is absent, the attribute evaluates to optional.none(). */
  readonly isOptional: boolean
  /** True for the presence test of has(). */
  readonly isTest: boolean
}

const isComputed = (key: Key): key is { readonly resolve: Eval } => typeof key === 'object' && key !== null && 'resolve' in key

export class Attribute {
  readonly qualifiers: Qualifier[] = []
  readonly #root: Eval
  /** True for a conditional, which has no cost of its own. */
  readonly #isFree: boolean

  constructor(root: Eval, isFree = false) {
    this.#root = root
    this.#isFree = isFree
  }

  get step(): Interpretable {
    const run: Eval = (activation) => {
      const value = this.resolve(activation)
      if (!this.#isFree) activation.spend(1)
      return value
    }
    return { run, attribute: this }
  }

  /** The attribute as the argument of has(). Only its qualifiers add to the cost. */
  get test(): Interpretable {
    return {
      run: (activation) => {
        const value = this.resolve(activation)
        return value instanceof Optional ? value.value !== undefined : value
      },
    }
  }

  readonly resolve: Eval = (activation) => {
    let value = this.#root(activation)
    if (value instanceof CelError || this.qualifiers.length === 0) return value
    let isOptional = value instanceof Optional
    if (value instanceof Optional) {
      if (value.value === undefined) return value
      value = value.value
    }
    for (const qualifier of this.qualifiers) {
      isOptional ||= qualifier.isOptional
      const key = isComputed(qualifier.key) ? qualifier.key.resolve(activation) : qualifier.key
      const found: Value | undefined = key instanceof CelError ? key : qualify(value, key, isOptional || qualifier.isTest)
      if (found !== undefined || qualifier.isTest || !isOptional) activation.spend(1)
      if (found instanceof CelError) return found
      if (qualifier.isTest) return found !== undefined
      if (found === undefined) return none
      value = found
    }
    return isOptional ? new Optional(value) : value
  }
}

/** Looks up `key` in a map or list. An absent key yields undefined if `mayBeAbsent` is set, and an error otherwise. */
function qualify(value: Value, key: Value, mayBeAbsent: boolean): Value | undefined {
  if (value instanceof Mapping) {
    const found = value.find(key)
    return found !== undefined || mayBeAbsent ? found : new CelError(`no such key: ${printedKey(key)}`)
  }
  if (value instanceof List) {
    const index = indexOf(key)
    if (index instanceof CelError) return index
    if (index >= 0 && index < value.size) return value.at(index)
    return mayBeAbsent ? undefined : new CelError(`index out of bounds: ${printedKey(key)}`)
  }
  return mayBeAbsent ? undefined : new CelError(`no such key: ${printedKey(key)}`)
}

function indexOf(key: Value): number | CelError {
  if (typeof key === 'bigint') return Number(key)
  if (key instanceof Uint) return Number(key.value)
  if (typeof key !== 'number') return new CelError(`unsupported index type '${typeNameOf(key)}' in list`)
  return Number.isInteger(key) ? key : new CelError(`unsupported index value ${key} in list`)
}
