/**
 * Makes a checked expression into functions that call each other, and runs them. What they spend is counted as upstream's
 * interpreter counts it: a variable and each field or element on the way from it cost 1, constants nothing.
 */

import { regexOf } from '../regex.js'
import { type Call, type Expression, type Fold, operators } from './ast.js'
import { Attribute, type Frame, type Key, type Run, type Step } from './attribute.js'
import type { Checked } from './checker.js'
import { equal, noOverload } from './compare.js'
import { namedTypes, type Struct } from './environment.js'
import { GrowingList, tooCostly } from './functions/arithmetic.js'
import { conversionNames } from './functions/conversions.js'
import { isOfType, type Overload } from './functions/declare.js'
import { contains, GrowingMap } from './functions/lists.js'
import { accumulatorName } from './macros.js'
import { printedKey } from './printed-key.js'
import { costOfCall, listBase, mapBase, pricedByResult, structBase } from './run-costs.js'
import { ArrayList, EntryMap, Fault, keyOf, List, Mapping, Optional, TypeValue, typeNameOf, type Value } from './values.js'

/** Why an expression that is right cannot be run: a constant that its function refuses. */
export class Unplannable {
  readonly message: string
  constructor(message: string) {
    this.message = message
  }
}

export interface Plan {
  readonly run: Run
  /** How many variables of loops there are. */
  readonly slots: number
}

export function planOf(checked: Checked, structs: (name: string) => Struct | undefined): Plan | Unplannable {
  const planner = new Planner(checked, structs)
  try {
    const { run } = planner.plan(checked.expression)
    return { run, slots: planner.slots }
  } catch (error) {
    if (error instanceof Unplannable) return error
    throw error
  }
}

const constant = (value: Value): Step => ({ run: () => value, constant: value })
const isTrue = (value: Value): boolean => value === true

class Planner {
  slots = 0
  readonly #checked: Checked
  readonly #structs: (name: string) => Struct | undefined
  /** Where loops' variables are, innermost last. */
  readonly #scopes: (readonly [string, (frame: Frame) => Value])[] = []

  constructor(checked: Checked, structs: (name: string) => Struct | undefined) {
    this.#checked = checked
    this.#structs = structs
  }

  plan(expression: Expression): Step {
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

  /** Types that only the checker knows have no value. */
  #literal(value: Value): Step {
    if (value instanceof TypeValue && !namedTypes.has(value.name)) throw new Unplannable(`reference to undefined type: ${value.name}`)
    return constant(value)
  }

  #variable(name: string): Run {
    const inner = this.#scopes.findLast(([own]) => own === name)
    if (inner) return inner[1]
    return (frame) => {
      const value = frame.variable(name)
      return value === undefined ? new Fault(`no such attribute(s): ${name}`) : value
    }
  }

  /** What qualifiers are added to: the step's own chain, or one that begins with its value. */
  #attributeOf(step: Step): Attribute {
    return step.attribute ?? new Attribute(step.run)
  }

  #call(call: Call): Step {
    const parts = (call.target ? [call.target, ...call.args] : call.args).map((part) => this.plan(part))
    const [first, second, third] = parts as [Step, Step, Step]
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

  #index(operand: Step, index: Step, isOptional: boolean): Step {
    const attribute = this.#attributeOf(operand)
    const key: Key = 'constant' in index ? (index.constant as Value) : { resolve: index.attribute?.resolve ?? index.run }
    attribute.qualifiers.push({ key, isOptional, isTest: false })
    return attribute.step
  }

  #function(call: Call, parts: readonly Step[]): Step {
    const meant = (this.#checked.overloads.get(call.id) ?? []).filter(({ isMember }) => isMember === (call.target !== undefined))
    const id = meant.length === 1 ? meant[0]?.id : undefined
    const invoke = implementation(call.name, meant)
    const runs = parts.map(({ run }) => run)
    const [only] = parts
    if (conversionNames.has(call.name) && only && 'constant' in only) {
      const value = invoke([only.constant as Value])
      if (value instanceof Fault) throw new Unplannable(value.message)
      return constant(value)
    }
    const regex = call.name === 'find' || call.name === 'findAll' ? parts[1]?.constant : undefined
    const wrong = typeof regex === 'string' ? regexOf(regex) : undefined
    if (typeof wrong === 'string') throw new Unplannable(wrong)
    const isAfterwards = pricedByResult.has(call.name)
    return {
      run(frame) {
        const args = runs.map((run) => run(frame))
        const fault = args.find((arg) => arg instanceof Fault)
        if (!isAfterwards) frame.spend(costOfCall(call.name, id, args, null))
        const result = fault ?? invoke(args)
        if (isAfterwards) frame.spend(costOfCall(call.name, id, args, result))
        return result
      },
    }
  }

  #list({ elements, optional }: Expression & { kind: 'list' }): Step {
    const steps = elements.map((element) => this.plan(element))
    const make = (values: readonly Value[]): Value => {
      const kept: Value[] = []
      for (const [i, value] of values.entries()) {
        if (value instanceof Fault) return value
        if (!optional.has(i)) kept.push(value)
        else if (!(value instanceof Optional))
          return new Fault(`cannot initialize optional list element from non-optional value ${printedKey(value)}`)
        else if (value.value !== undefined) kept.push(value.value)
      }
      return new ArrayList(kept)
    }
    return constructed(steps, make, listBase)
  }

  #map({ entries }: Expression & { kind: 'map' }): Step {
    const steps = entries.flatMap(({ key, value }) => [this.plan(key), this.plan(value)])
    const make = (values: readonly Value[]): Value => {
      const pairs: [Value, Value][] = []
      for (const [i, { isOptional }] of entries.entries()) {
        const [key, value] = [values[2 * i] as Value, values[2 * i + 1] as Value]
        if (key instanceof Fault) return key
        if (value instanceof Fault) return value
        if (keyOf(key) === undefined) return new Fault(`unsupported key type: ${typeNameOf(key)}`)
        if (!isOptional) pairs.push([key, value])
        else if (!(value instanceof Optional))
          return new Fault(`cannot initialize optional entry '${printedKey(key)}' from non-optional value ${printedKey(value)}`)
        else if (value.value !== undefined) pairs.push([key, value.value])
      }
      return new EntryMap(pairs)
    }
    return constructed(steps, make, mapBase)
  }

  #struct({ type, fields }: Expression & { kind: 'struct' }): Step {
    const runs = fields.map(({ value }) => this.plan(value).run)
    const struct = this.#structs(type)
    return {
      run(frame) {
        const made = new Map<string, Value>()
        for (const [i, { name, isOptional }] of fields.entries()) {
          const value = runs[i]?.(frame) ?? null
          if (value instanceof Fault) {
            frame.spend(structBase)
            return value
          }
          if (!isOptional) made.set(name, value)
          else if (value instanceof Optional && value.value !== undefined) made.set(name, value.value)
        }
        frame.spend(structBase)
        return struct?.make?.(made) ?? new Fault(`unknown type: ${type}`)
      },
    }
  }

  #fold(fold: Fold): Run {
    const range = this.plan(fold.range).run
    const init = this.plan(fold.init).run
    const [sum, first, second] = [this.slots++, this.slots++, this.slots++]
    const gathers = fold.accumulator === accumulatorName
    // What is gathered is made when it is first looked at: a name that nobody uses costs nothing.
    const accumulated: Run = (frame) => {
      const { slots } = frame
      slots[sum] ??= gathers ? growing(init(frame)) : init(frame)
      return slots[sum]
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
    return (frame) => {
      const over = range(frame)
      if (over instanceof Fault) return over
      if (!(over instanceof List || over instanceof Mapping)) return new Fault(`got '${typeNameOf(over)}', expected iterable type`)
      const { slots } = frame
      slots[sum] = undefined
      for (const [key, value] of turns(over, isPair)) {
        slots[first] = key
        slots[second] = value
        if (condition(frame) === false) break
        slots[sum] = step(frame)
      }
      return finished(result(frame))
    }
  }
}

/** A loop's variables, turn by turn. */
function* turns(over: List | Mapping, isPair: boolean): Generator<readonly [Value, Value | undefined]> {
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

/** `&&` for false, `||` for true: the value that settles it; what is no boolean counts only when nothing does. */
const logical =
  (left: Run, right: Run, settling: boolean): Run =>
  (frame) => {
    const first = left(frame)
    if (first === settling) return settling
    const second = right(frame)
    if (second === settling) return settling
    const odd = typeof first !== 'boolean' ? first : typeof second !== 'boolean' ? second : undefined
    return odd === undefined ? !settling : odd instanceof Fault ? odd : noOverload()
  }

const notStrictlyFalse =
  (of: Run): Run =>
  (frame) => {
    const value = of(frame)
    frame.spend(1)
    return typeof value === 'boolean' ? value : true
  }

function conditional(test: Step, yes: Step, no: Step): Step {
  const [then, otherwise] = [yes, no].map((step) => step.attribute?.resolve ?? step.run) as [Run, Run]
  const choose: Run = (frame) => {
    const value = test.run(frame)
    if (typeof value === 'boolean') return value ? then(frame) : otherwise(frame)
    return value instanceof Fault ? value : noOverload()
  }
  return new Attribute(choose, true).step
}

const alternative =
  (left: Run, right: Run, isValue: boolean): Run =>
  (frame) => {
    const first = left(frame)
    if (!(first instanceof Optional)) return first
    if (first.value === undefined) return right(frame)
    return isValue ? first.value : first
  }

/** Whether a value is in a list that is known beforehand: it is looked up, not looked for. */
function membership(wanted: Step, list: List): Step {
  if (list.size === 0) return constant(false)
  const elements = [...list]
  const keys = new Set(elements.map(keyOf))
  const isPlain = !keys.has(undefined)
  return {
    run(frame) {
      const value = wanted.run(frame)
      if (value instanceof Fault) return value
      if (isPlain) return keys.has(keyOf(value) ?? 'none')
      frame.spend(list.size)
      return contains(list, value)
    },
  }
}

function constructed(steps: readonly Step[], make: (values: readonly Value[]) => Value, cost: number): Step {
  if (steps.every((step) => 'constant' in step)) return constant(make(steps.map((step) => step.constant as Value)))
  const runs = steps.map(({ run }) => run)
  return {
    run(frame) {
      const values: Value[] = []
      for (const run of runs) {
        const value = run(frame)
        values.push(value)
        if (value instanceof Fault) break
      }
      frame.spend(cost)
      return make(values)
    },
  }
}

/** Operators and functions that say no more than that they do not take what they were given. */
const terse = new Set(['contains', 'startsWith', 'endsWith'])
const named = new Set(['size', 'matches'])

function implementation(name: string, meant: readonly Overload[]): (args: readonly Value[]) => Value {
  const refuse = (args: readonly Value[]): Fault => {
    if (/^[-_!@]/.test(name) || terse.has(name)) return noOverload()
    return new Fault(`no such overload: ${name}${named.has(name) ? '' : `(${args.map(typeNameOf).join(', ')})`}`)
  }
  if (name === operators.equals) return ([a, b]) => equal(a as Value, b as Value)
  if (name === operators.notEquals) return ([a, b]) => !isTrue(equal(a as Value, b as Value))
  if (name === operators.in) return ([value, within]) => isIn(value as Value, within as Value)
  return (args) => {
    const overload = meant.find(({ args: types, isLoose }) => isLoose || types.every((type, i) => isOfType(args[i] as Value, type)))
    try {
      return overload ? overload.call(...args) : refuse(args)
    } catch (error) {
      // A text or list that is longer than there can be.
      if (error instanceof RangeError) return tooCostly()
      throw error
    }
  }
}

function isIn(value: Value, within: Value): Value {
  if (within instanceof List) return contains(within, value)
  return within instanceof Mapping ? within.has(value) : noOverload()
}
