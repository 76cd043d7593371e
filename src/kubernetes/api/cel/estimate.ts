/**
 * Static cost estimation: the worst-case cost of an expression, given the maximum sizes of its variables (cel-go's checker/cost.go). The
 * estimate decides which rules a CustomResourceDefinition may have, so it matches upstream exactly, including its quirks.
 */
import type { Call, Expression, Fold } from './ast.js'
import type { Checked } from './checker.js'
import { type Estimate, libraryEstimate, type Node, standardEstimate } from './estimate-calls.js'
import { accumulatorName } from './macros.js'
import { exactly, plus, type Range, times, uint64Max, union, unknownRange, zeroRange } from './range.js'
import { listBase, mapBase, structBase } from './run-costs.js'
import { dynType, isOptional, type Type } from './types.js'
import { lengthOf, type Value } from './values.js'

/** Returns the maximum size of the value at `path`. The first path element is a variable name. */
export type SizeAt = (path: readonly string[]) => number | undefined

export const estimate = (checked: Checked, sizeAt: SizeAt): Range => new Estimator(checked, sizeAt).cost(checked.expression)

/** The sizes of a list's elements, or of a map's keys and values. */
interface Entries {
  readonly isList: boolean
  readonly key: Range
  readonly value: Range
}
interface Local {
  readonly path: readonly string[]
  readonly size: Range | undefined
  readonly entries: Entries | undefined
}

const one = exactly(1)

class Estimator {
  readonly #checked: Checked
  readonly #sizeAt: SizeAt
  readonly #paths = new Map<number, readonly string[]>()
  readonly #sizes = new Map<number, Range>()
  readonly #entries = new Map<number, Entries>()
  readonly #locals: (readonly [string, Local])[] = []

  constructor(checked: Checked, sizeAt: SizeAt) {
    this.#checked = checked
    this.#sizeAt = sizeAt
  }

  cost(expression: Expression): Range {
    switch (expression.kind) {
      case 'literal':
        return zeroRange
      case 'identifier':
        this.#paths.set(expression.id, this.#local(expression.name)?.path ?? [expression.name])
        return one
      case 'select':
        return this.#select(expression)
      case 'call':
        return this.#call(expression)
      case 'list': {
        const costs = expression.elements.map((element) => this.cost(element))
        const value = this.#union(expression.elements)
        this.#entries.set(expression.id, { isList: true, key: one, value })
        return plus(...costs, exactly(listBase))
      }
      case 'map': {
        const costs = expression.entries.flatMap(({ key, value }) => [this.cost(key), this.cost(value)])
        const key = this.#union(expression.entries.map((entry) => entry.key))
        const value = this.#union(expression.entries.map((entry) => entry.value))
        this.#entries.set(expression.id, { isList: false, key, value })
        return plus(...costs, exactly(mapBase))
      }
      case 'struct':
        return plus(...expression.fields.map(({ value }) => this.cost(value)), exactly(structBase))
      case 'fold':
        return isBinding(expression) ? this.#binding(expression) : this.#fold(expression)
    }
  }

  #union(parts: readonly Expression[]): Range {
    return parts.reduce((range, part) => union(range, this.#sizeOrAny(part)), parts.length === 0 ? zeroRange : { min: uint64Max, max: 0 })
  }

  #local(name: string): Local | undefined {
    return this.#locals.findLast(([own]) => own === name)?.[1]
  }
  #typeOf({ id }: Expression): Type {
    return this.#checked.types.get(id) ?? dynType
  }
  #pathOf(expression: Expression): readonly string[] {
    const local = expression.kind === 'identifier' ? this.#local(expression.name) : undefined
    return local?.path ?? this.#paths.get(expression.id) ?? []
  }

  #select(expression: Expression & { readonly kind: 'select' }): Range {
    const operand = this.cost(expression.operand)
    if (expression.isTest) return operand
    this.#paths.set(expression.id, [...this.#pathOf(expression.operand), expression.field])
    return ['map', 'struct', 'parameter'].includes(this.#typeOf(expression.operand).kind) ? plus(operand, one) : operand
  }

  #call(call: Call): Range {
    const [first] = call.args
    if (call.name === 'dyn' && first) {
      const cost = this.cost(first)
      this.#copySizes(call, first)
      return plus(one, cost)
    }
    const costs = call.args.map((arg) => this.cost(arg))
    const args = call.args.map((arg) => this.#node(arg))
    const overloads = this.#checked.overloads.get(call.id) ?? []
    if (overloads.length === 0) return zeroRange
    const receiver = call.target ? this.cost(call.target) : zeroRange
    const target = call.target && this.#node(call.target)
    let range: Range = { min: uint64Max, max: 0 }
    let size: Range | undefined
    for (const { id } of overloads) {
      const found = this.#overload(call, id, target, args, costs)
      range = union(range, found.cost)
      if (found.size) size = size ? union(size, found.size) : found.size
      if (first && (id === 'index_list' || id === 'index_map')) {
        size = this.#entriesOf(first)?.value
        this.#paths.set(call.id, [...this.#pathOf(first), id === 'index_list' ? '@items' : '@values'])
      }
      size ??= this.#size(call)
    }
    if (size) this.#sizes.set(call.id, size)
    return plus(receiver, range)
  }

  #overload(call: Call, id: string, target: Node | undefined, args: readonly Node[], costs: readonly Range[]): Estimate {
    const all = plus(...costs)
    const size = (node: Node): Range => this.#sizeOf(node)
    const own = libraryEstimate(call.name, id, target, args, size)
    if (own) return { cost: plus(own.cost, all), size: own.size }
    const [a, b, c] = costs as [Range, Range, Range]
    if (id === 'logical_or' || id === 'logical_and') return { cost: { min: a.min, max: plus(a, b).max } }
    const [first, second, third] = call.args as [Expression, Expression, Expression]
    if (id === 'conditional') {
      this.#joinEntries(call, second, third)
      return { cost: plus(a, union(b, c)), size: union(this.#sizeOrAny(second), this.#sizeOrAny(third)) }
    }
    if (/^add_(string|bytes|list)$/.test(id)) this.#joinEntries(call, first, second)
    const standard = standardEstimate(id, target, args, ({ size: known }) => known ?? unknownRange)
    return { cost: plus(standard.cost, all), size: standard.size }
  }

  #joinEntries(call: Call, left: Expression, right: Expression): void {
    const a = this.#entriesOf(left)
    const b = this.#entriesOf(right)
    if (a && b) this.#entries.set(call.id, { isList: a.isList, key: union(a.key, b.key), value: union(a.value, b.value) })
  }

  /** Collects what is statically known about an expression, for the call estimators. */
  #node(expression: Expression): Node {
    const path = this.#pathOf(expression)
    return {
      path: path[0] === accumulatorName ? [] : path,
      type: this.#typeOf(expression),
      literal: expression.kind === 'literal' ? expression.value : undefined,
      size: this.#size(expression),
    }
  }
  #sizeOf(node: Node): Range {
    return node.size ?? this.#declaredSize(node.path) ?? unknownRange
  }
  #declaredSize(path: readonly string[]): Range | undefined {
    const max = path.length === 0 ? undefined : this.#sizeAt(path)
    return max === undefined ? undefined : { min: 0, max }
  }

  #size(expression: Expression): Range | undefined {
    const known = this.#sizes.get(expression.id) ?? literalSize(expression)
    if (known) return known
    const declared = this.#declaredSize(this.#pathOf(expression))
    if (declared) {
      this.#sizes.set(expression.id, declared)
      return declared
    }
    if (isScalar(this.#typeOf(expression))) return one
    return expression.kind === 'identifier' ? this.#local(expression.name)?.size : undefined
  }
  #sizeOrAny(expression: Expression): Range {
    return this.#size(expression) ?? unknownRange
  }
  #entriesOf(expression: Expression): Entries | undefined {
    const known = this.#entries.get(expression.id)
    return known ?? (expression.kind === 'identifier' ? this.#local(expression.name)?.entries : undefined)
  }
  #copySizes(to: Expression, from: Expression): void {
    const size = this.#size(from)
    const entries = this.#entriesOf(from)
    if (size) this.#sizes.set(to.id, size)
    if (entries) this.#entries.set(to.id, entries)
  }

  #bind(name: string, value: Expression): void {
    this.#locals.push([name, { path: this.#pathOf(value), size: this.#size(value), entries: this.#entriesOf(value) }])
  }

  #binding(fold: Fold): Range {
    const costs = [this.cost(fold.range), this.cost(fold.init)]
    this.#bind(fold.accumulator, fold.init)
    const result = this.cost(fold.result)
    this.#locals.pop()
    this.#copySizes(fold, fold.result)
    return plus(...costs, result)
  }

  #fold(fold: Fold): Range {
    const costs = [this.cost(fold.range), this.cost(fold.init)]
    this.#bind(fold.accumulator, fold.init)
    const variables = this.#variablesOf(fold)
    this.#locals.push(...variables)
    const iterationCost = plus(this.cost(fold.condition), this.cost(fold.step))
    this.#locals.splice(this.#locals.length - variables.length)
    const result = this.cost(fold.result)
    this.#locals.pop()
    const iterations = this.#sizeOrAny(fold.range)
    if (fold.init.kind === 'literal') this.#copySize(fold, fold.init)
    else if (fold.init.kind === 'list' || fold.init.kind === 'map') {
      this.#sizes.set(fold.id, iterations)
      const entries = this.#entriesOf(fold.step)
      if (entries) this.#entries.set(fold.id, entries)
    }
    return plus(...costs, result, times(iterations, iterationCost))
  }
  #copySize(to: Expression, from: Expression): void {
    const size = this.#size(from)
    if (size) this.#sizes.set(to.id, size)
  }

  #variablesOf({ range, variable, variable2 }: Fold): (readonly [string, Local])[] {
    const entries = this.#entriesOf(range)
    const isList = entries?.isList ?? this.#typeOf(range).kind === 'list'
    const path = this.#pathOf(range)
    const local = (step: string, size: Range | undefined): Local => ({ path: [...path, step], size, entries: undefined })
    const value = local(isList ? '@items' : '@values', entries?.value)
    if (variable2 !== undefined)
      return [
        [variable, local(isList ? '@indices' : '@keys', entries?.key)],
        [variable2, value],
      ]
    return [[variable, isList ? value : local('@keys', entries?.key)]]
  }
}

/** Reports whether a fold only binds a variable, as cel.bind() does. */
const isBinding = ({ range, condition, accumulator }: Fold): boolean =>
  range.kind === 'list' &&
  range.elements.length === 0 &&
  condition.kind === 'literal' &&
  condition.value === false &&
  accumulator !== '__result__'

function literalSize(expression: Expression): Range | undefined {
  switch (expression.kind) {
    case 'literal':
      return sizeOfLiteral(expression.value)
    case 'list':
      return exactly(expression.elements.length)
    case 'map':
      return exactly(expression.entries.length)
    default:
      return undefined
  }
}

function sizeOfLiteral(value: Value): Range {
  if (typeof value === 'string') return exactly(lengthOf(value))
  return value instanceof Uint8Array ? exactly(value.length) : one
}

const isScalar = (type: Type): boolean =>
  ['bool', 'double', 'duration', 'int', 'timestamp', 'uint'].includes(type.kind) ||
  (isOptional(type) && isScalar(type.parameters[0] ?? dynType))
