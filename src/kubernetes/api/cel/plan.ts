/**
 * The planner turns a checked expression into a tree of closures. Runtime cost matches cel-go's interpreter: a variable and each of its
 * qualifiers cost 1, and constants cost nothing.
 */

import { regexOf } from '../regex.js'
import { type Call, type Expression, type Fold, operators } from './ast.js'
import { type Activation, Attribute, type Eval, type Interpretable, type Key } from './attribute.js'
import type { Checked } from './checker.js'
import { equal, noOverload } from './compare.js'
import { namedTypes, type Struct } from './environment.js'
import { costLimitError, GrowingList } from './functions/arithmetic.js'
import { conversionNames } from './functions/conversions.js'
import { isOfType, type Overload } from './functions/declare.js'
import { contains, GrowingMap } from './functions/lists.js'
import { accumulatorName } from './macros.js'
import { printedKey } from './printed-key.js'
import { costedByResult, costOfCall, listBase, mapBase, structBase } from './run-costs.js'
import { ArrayList, CelError, EntryMap, keyOf, List, Mapping, Optional, TypeValue, typeNameOf, type Value } from './values.js'

/** An error in a well-typed expression that is found at planning time, such as an invalid constant regex or conversion. */
export class PlanError {
  readonly message: string
  constructor(message: string) {
    this.message = message
  }
}

export interface Plan {
  readonly run: Eval
  /** The number of slots for comprehension variables. */
  readonly slots: number
}

export function planOf(checked: Checked, structs: (name: string) => Struct | undefined): Plan | PlanError {
  const planner = new Planner(checked, structs)
  try {
    const { run } = planner.plan(checked.expression)
    return { run, slots: planner.slots }
  } catch (error) {
    if (error instanceof PlanError) return error
    throw error
  }
}

const constant = (value: Value): Interpretable => ({ run: () => value, constant: value })
const isTrue = (value: Value): boolean => value === true

class Planner {
  slots = 0
  readonly #checked: Checked
  readonly #structs: (name: string) => Struct | undefined
  /** The comprehension variables in scope, innermost last. */
  readonly #scopes: (readonly [string, (activation: Activation) => Value])[] = []

  constructor(checked: Checked, structs: (name: string) => Struct | undefined) {
    this.#checked = checked
    this.#structs = structs
  }

  plan(expression: Expression): Interpretable {
    switch (expression.kind) {
      case 'literal':
        return this.#literal(expression.value)
      case 'identifier':
        return new Attribute(this.#variable(expression.name)).step
      case 'select': {
        const attribute = this.#attributeOf(this.plan(expression.operand))
        attribute.qualifiers.push({ key: expression.field, isOptional: false, isTest: expression.isTest })
        return expression.isTest ? attribute.test : attribute.step
      }
      case 'call':
        return this.#call(expression)
      case 'list':
        return this.#list(expression)
      case 'map':
        return this.#map(expression)
      case 'struct':
        return this.#struct(expression)
      case 'fold':
        return { run: this.#fold(expression) }
    }
  }

  /** Rejects a type name that exists only in the checker and has no runtime value. */
  #literal(value: Value): Interpretable {
    if (value instanceof TypeValue && !namedTypes.has(value.name)) throw new PlanError(`reference to undefined type: ${value.name}`)
    return constant(value)
  }

  #variable(name: string): Eval {
    const inner = this.#scopes.findLast(([own]) => own === name)
    if (inner) return inner[1]
    return (activation) => {
      const value = activation.variable(name)
      return value === undefined ? new CelError(`no such attribute(s): ${name}`) : value
    }
  }

  /** Returns the node's attribute, or a new attribute rooted at its value, so that qualifiers can be appended. */
  #attributeOf(step: Interpretable): Attribute {
    return step.attribute ?? new Attribute(step.run)
  }

  #call(call: Call): Interpretable {
    const parts = (call.target ? [call.target, ...call.args] : call.args).map((part) => this.plan(part))
    const [first, second, third] = parts as [Interpretable, Interpretable, Interpretable]
    switch (call.name) {
      case operators.and:
        return { run: logical(first.run, second.run, false) }
      case operators.or:
        return { run: logical(first.run, second.run, true) }
      case operators.conditional:
        return conditional(first, second, third)
      case operators.index:
        return this.#index(first, second, false)
      case operators.optionalIndex:
      case operators.optionalSelect:
        return this.#index(first, second, true)
      case operators.notStrictlyFalse:
        return { run: notStrictlyFalse(first.run) }
      case operators.in:
        if (second.constant instanceof List) return membership(first, second.constant)
        break
      case 'or':
      case 'orValue':
        return { run: alternative(first.run, second.run, call.name === 'orValue') }
    }
    return this.#function(call, parts)
  }

  #index(operand: Interpretable, index: Interpretable, isOptional: boolean): Interpretable {
    const attribute = this.#attributeOf(operand)
    const key: Key = 'constant' in index ? (index.constant as Value) : { resolve: index.attribute?.resolve ?? index.run }
    attribute.qualifiers.push({ key, isOptional, isTest: false })
    return attribute.step
  }

  #function(call: Call, parts: readonly Interpretable[]): Interpretable {
    const candidates = (this.#checked.overloads.get(call.id) ?? []).filter(({ isMember }) => isMember === (call.target !== undefined))
    const id = candidates.length === 1 ? candidates[0]?.id : undefined
    const invoke = implementation(call.name, candidates)
    const runs = parts.map(({ run }) => run)
    const [only] = parts
    if (conversionNames.has(call.name) && only && 'constant' in only) {
      const value = invoke([only.constant as Value])
      if (value instanceof CelError) throw new PlanError(value.message)
      return constant(value)
    }
    const regex = call.name === 'find' || call.name === 'findAll' ? parts[1]?.constant : undefined
    const compiled = typeof regex === 'string' ? regexOf(regex) : undefined
    if (typeof compiled === 'string') throw new PlanError(compiled)
    const chargeAfterCall = costedByResult.has(call.name)
    return {
      run(activation) {
        const args = runs.map((run) => run(activation))
        const failure = args.find((arg) => arg instanceof CelError)
        if (!chargeAfterCall) activation.spend(costOfCall(call.name, id, args, null))
        const result = failure ?? invoke(args)
        if (chargeAfterCall) activation.spend(costOfCall(call.name, id, args, result))
        return result
      },
    }
  }

  #list({ elements, optional }: Expression & { kind: 'list' }): Interpretable {
    const steps = elements.map((element) => this.plan(element))
    const make = (values: readonly Value[]): Value => {
      const kept: Value[] = []
      for (const [i, value] of values.entries()) {
        if (value instanceof CelError) return value
        if (!optional.has(i)) kept.push(value)
        else if (!(value instanceof Optional))
          return new CelError(`cannot initialize optional list element from non-optional value ${printedKey(value)}`)
        else if (value.value !== undefined) kept.push(value.value)
      }
      return new ArrayList(kept)
    }
    return constructed(steps, make, listBase)
  }

  #map({ entries }: Expression & { kind: 'map' }): Interpretable {
    const steps = entries.flatMap(({ key, value }) => [this.plan(key), this.plan(value)])
    const make = (values: readonly Value[]): Value => {
      const pairs: [Value, Value][] = []
      for (const [i, { isOptional }] of entries.entries()) {
        const key = values[2 * i] as Value
        const value = values[2 * i + 1] as Value
        if (key instanceof CelError) return key
        if (value instanceof CelError) return value
        if (keyOf(key) === undefined) return new CelError(`unsupported key type: ${typeNameOf(key)}`)
        if (!isOptional) pairs.push([key, value])
        else if (!(value instanceof Optional))
          return new CelError(`cannot initialize optional entry '${printedKey(key)}' from non-optional value ${printedKey(value)}`)
        else if (value.value !== undefined) pairs.push([key, value.value])
      }
      return new EntryMap(pairs)
    }
    return constructed(steps, make, mapBase)
  }

  #struct({ type, fields }: Expression & { kind: 'struct' }): Interpretable {
    const runs = fields.map(({ value }) => this.plan(value).run)
    const struct = this.#structs(type)
    return {
      run(activation) {
        const made = new Map<string, Value>()
        for (const [i, { name, isOptional }] of fields.entries()) {
          const value = runs[i]?.(activation) ?? null
          if (value instanceof CelError) {
            activation.spend(structBase)
            return value
          }
          if (!isOptional) made.set(name, value)
          else if (value instanceof Optional && value.value !== undefined) made.set(name, value.value)
        }
        activation.spend(structBase)
        return struct?.make?.(made) ?? new CelError(`unknown type: ${type}`)
      },
    }
  }

  #fold(fold: Fold): Eval {
    const range = this.plan(fold.range).run
    const init = this.plan(fold.init).run
    const accu = this.slots++
    const first = this.slots++
    const second = this.slots++
    const isMacroAccumulator = fold.accumulator === accumulatorName
    // The accumulator is initialized lazily, so an unused cel.bind() variable costs nothing.
    const accumulated: Eval = (activation) => {
      const { slots } = activation
      slots[accu] ??= isMacroAccumulator ? growing(init(activation)) : init(activation)
      return slots[accu]
    }
    this.#scopes.push([fold.accumulator, accumulated])
    this.#scopes.push([fold.variable, ({ slots }) => slots[first] as Value])
    if (fold.variable2 !== undefined) this.#scopes.push([fold.variable2, ({ slots }) => slots[second] as Value])
    const condition = this.plan(fold.condition).run
    const step = this.plan(fold.step).run
    this.#scopes.splice(this.#scopes.length - (fold.variable2 === undefined ? 1 : 2))
    const result = this.plan(fold.result).run
    this.#scopes.pop()
    const isPair = fold.variable2 !== undefined
    return (activation) => {
      const over = range(activation)
      if (over instanceof CelError) return over
      if (!(over instanceof List || over instanceof Mapping)) return new CelError(`got '${typeNameOf(over)}', expected iterable type`)
      const { slots } = activation
      slots[accu] = undefined
      for (const [key, value] of iterations(over, isPair)) {
        slots[first] = key
        slots[second] = value
        if (condition(activation) === false) break
        slots[accu] = step(activation)
      }
      return finished(result(activation))
    }
  }
}

/** Yields the values of the iteration variables for each iteration. */
function* iterations(over: List | Mapping, isPair: boolean): Generator<readonly [Value, Value | undefined]> {
  if (over instanceof List) for (let i = 0; i < over.size; i++) yield isPair ? [BigInt(i), over.at(i)] : [over.at(i), undefined]
  else for (const key of over.keys()) yield [key, isPair ? over.find(key) : undefined]
}

const growing = (value: Value): Value =>
  value instanceof ArrayList && value.size === 0
    ? new GrowingList([])
    : value instanceof EntryMap && value.size === 0
      ? new GrowingMap()
      : value
const finished = (value: Value): Value => {
  if (value instanceof GrowingList) return new ArrayList(value.elements)
  return value instanceof GrowingMap ? new EntryMap(value.entries.values()) : value
}

/**
 * Implements `&&` (short-circuits on false) and `||` (on true). An error or non-boolean operand matters only if neither operand decides the
 * result.
 */
const logical =
  (left: Eval, right: Eval, shortCircuit: boolean): Eval =>
  (activation) => {
    const first = left(activation)
    if (first === shortCircuit) return shortCircuit
    const second = right(activation)
    if (second === shortCircuit) return shortCircuit
    const nonBool = typeof first !== 'boolean' ? first : typeof second !== 'boolean' ? second : undefined
    return nonBool === undefined ? !shortCircuit : nonBool instanceof CelError ? nonBool : noOverload()
  }

const notStrictlyFalse =
  (of: Eval): Eval =>
  (activation) => {
    const value = of(activation)
    activation.spend(1)
    return typeof value === 'boolean' ? value : true
  }

function conditional(test: Interpretable, yes: Interpretable, no: Interpretable): Interpretable {
  const [then, otherwise] = [yes, no].map((step) => step.attribute?.resolve ?? step.run) as [Eval, Eval]
  const choose: Eval = (activation) => {
    const value = test.run(activation)
    if (typeof value === 'boolean') return value ? then(activation) : otherwise(activation)
    return value instanceof CelError ? value : noOverload()
  }
  return new Attribute(choose, true).step
}

const alternative =
  (left: Eval, right: Eval, isValue: boolean): Eval =>
  (activation) => {
    const first = left(activation)
    if (!(first instanceof Optional)) return first
    if (first.value === undefined) return right(activation)
    return isValue ? first.value : first
  }

/** Implements `in` for a constant list, with a set lookup if all elements are valid map keys. */
function membership(wanted: Interpretable, list: List): Interpretable {
  if (list.size === 0) return constant(false)
  const elements = [...list]
  const keys = new Set(elements.map(keyOf))
  const isPlain = !keys.has(undefined)
  return {
    run(activation) {
      const value = wanted.run(activation)
      if (value instanceof CelError) return value
      if (isPlain) return keys.has(keyOf(value) ?? 'none')
      activation.spend(list.size)
      return contains(list, value)
    },
  }
}

function constructed(steps: readonly Interpretable[], make: (values: readonly Value[]) => Value, cost: number): Interpretable {
  if (steps.every((step) => 'constant' in step)) return constant(make(steps.map((step) => step.constant as Value)))
  const runs = steps.map(({ run }) => run)
  return {
    run(activation) {
      const values: Value[] = []
      for (const run of runs) {
        const value = run(activation)
        values.push(value)
        if (value instanceof CelError) break
      }
      activation.spend(cost)
      return make(values)
    },
  }
}

/** Functions whose "no such overload" error omits the function name, as that of operators does. */
const unnamedInErrors = new Set(['contains', 'startsWith', 'endsWith'])
const namedWithoutTypes = new Set(['size', 'matches'])

function implementation(name: string, candidates: readonly Overload[]): (args: readonly Value[]) => Value {
  const noSuchOverload = (args: readonly Value[]): CelError => {
    if (/^[-_!@]/.test(name) || unnamedInErrors.has(name)) return noOverload()
    return new CelError(`no such overload: ${name}${namedWithoutTypes.has(name) ? '' : `(${args.map(typeNameOf).join(', ')})`}`)
  }
  if (name === operators.equals) return ([a, b]) => equal(a as Value, b as Value)
  if (name === operators.notEquals) return ([a, b]) => !isTrue(equal(a as Value, b as Value))
  if (name === operators.in) return ([value, within]) => isIn(value as Value, within as Value)
  return (args) => {
    const overload = candidates.find(({ args: types, isLoose }) => isLoose || types.every((type, i) => isOfType(args[i] as Value, type)))
    try {
      return overload ? overload.call(...args) : noSuchOverload(args)
    } catch (error) {
      // The result exceeds JavaScript's maximum string or array length.
      if (error instanceof RangeError) return costLimitError()
      throw error
    }
  }
}

function isIn(value: Value, within: Value): Value {
  if (within instanceof List) return contains(within, value)
  return within instanceof Mapping ? within.has(value) : noOverload()
}
