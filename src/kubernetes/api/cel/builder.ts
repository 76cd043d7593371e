/** Builds syntax tree nodes for the parser. Assigns each node an id and a source offset, and expands macros. */
import type { Expression, MapEntry, StructField } from './ast.js'
import { accumulatorName, type Builder, functionMacros, type Macro, MacroError, type Macros, methodMacros } from './macros.js'
import type { Issue } from './source.js'
import type { Value } from './values.js'

interface Position {
  readonly offset: number
}

export class TreeBuilder {
  readonly offsets = new Map<number, number>()
  /** The nesting depth of operators and selections, by node id. Logical operators do not count. */
  readonly #depths = new Map<number, number>()
  readonly #issues: Issue[]
  readonly #methodMacros: Macros
  depthMax = 0

  /** `extraMacros` are receiver-style macros in addition to the standard ones. */
  constructor(issues: Issue[], extraMacros: Macros) {
    this.#issues = issues
    this.#methodMacros = { ...methodMacros, ...extraMacros }
  }

  id({ offset }: Position): number {
    const id = this.offsets.size + 1
    this.offsets.set(id, offset)
    return id
  }

  #trackDepth<T extends Expression>(node: T, ...inside: readonly (Expression | undefined)[]): T {
    const depth = 1 + Math.max(0, ...inside.map((one) => (one ? (this.#depths.get(one.id) ?? 0) : 0)))
    this.#depths.set(node.id, depth)
    this.depthMax = Math.max(this.depthMax, depth)
    return node
  }

  literal(at: Position, value: Value): Expression {
    return { kind: 'literal', id: this.id(at), value }
  }
  identifier(at: Position, name: string): Expression {
    return { kind: 'identifier', id: this.id(at), name }
  }
  select(operand: Expression, at: Position, field: string): Expression {
    return this.#trackDepth({ kind: 'select', id: this.id(at), operand, field, isTest: false }, operand)
  }
  operation(name: string, at: Position, ...args: readonly Expression[]): Expression {
    return this.#trackDepth({ kind: 'call', id: this.id(at), name, target: undefined, args }, ...args)
  }
  list(at: Position, elements: readonly Expression[], optional: ReadonlySet<number>): Expression {
    return { kind: 'list', id: this.id(at), elements, optional }
  }
  map(at: Position, entries: readonly MapEntry[]): Expression {
    return { kind: 'map', id: this.id(at), entries }
  }
  struct(at: Position, type: string, fields: readonly StructField[]): Expression {
    return { kind: 'struct', id: this.id(at), type, fields }
  }

  function(name: string, at: Position, args: readonly Expression[]): Expression {
    return (
      this.#expand(functionMacros[`${name}:${args.length}`], at, args, undefined) ?? {
        kind: 'call',
        id: this.id(at),
        name,
        target: undefined,
        args,
      }
    )
  }

  method(name: string, at: Position, target: Expression, args: readonly Expression[]): Expression {
    const call: Expression = this.#expand(this.#methodMacros[`${name}:${args.length}`], at, args, target) ?? {
      kind: 'call',
      id: this.id(at),
      name,
      target,
      args,
    }
    return this.#trackDepth(call, target, ...args)
  }

  #expand(macro: Macro | undefined, at: Position, args: readonly Expression[], target: Expression | undefined): Expression | undefined {
    if (!macro) return undefined
    const expanded = macro(this.#macroBuilder(at), args, target)
    if (!(expanded instanceof MacroError)) return expanded
    this.#issues.push({ offset: this.offsets.get(expanded.at.id) ?? at.offset, message: expanded.message })
    return this.literal(at, false)
  }

  /** Builds `a && b && c && d` as `(a && b) && (c && d)`, so that long conditions give shallow trees. */
  balanced(name: string, operatorPositions: readonly Position[], terms: readonly Expression[]): Expression {
    if (terms.length === 1) return terms[0] as Expression
    const ids = operatorPositions.map((position) => this.id(position))
    const between = (low: number, high: number): Expression => {
      const middle = Math.floor((low + high + 1) / 2)
      const left = middle === low ? (terms[middle] as Expression) : between(low, middle - 1)
      const right = middle === high ? (terms[middle + 1] as Expression) : between(middle + 1, high)
      return { kind: 'call', id: ids[middle] as number, name, target: undefined, args: [left, right] }
    }
    return between(0, ids.length - 1)
  }

  #macroBuilder(at: Position): Builder {
    const call = (name: string, target: Expression | undefined, args: readonly Expression[]): Expression => ({
      kind: 'call',
      id: this.id(at),
      name,
      target,
      args,
    })
    return {
      literal: (value) => this.literal(at, value),
      identifier: (name) => this.identifier(at, name),
      list: (...elements) => this.list(at, elements, new Set()),
      emptyMap: () => this.map(at, []),
      call: (name, ...args) => call(name, undefined, args),
      method: (name, target, ...args) => call(name, target, args),
      test: (operand, field) => ({ kind: 'select', id: this.id(at), operand, field, isTest: true }),
      fold: ({ variables, accumulator = accumulatorName, ...parts }) => ({
        kind: 'fold',
        id: this.id(at),
        variable: variables[0] ?? '',
        variable2: variables[1],
        accumulator,
        ...parts,
      }),
      copy: (expression) => this.#copy(expression),
    }
  }

  #copy(expression: Expression): Expression {
    const id = this.id({ offset: this.offsets.get(expression.id) ?? -1 })
    const copy = (one: Expression): Expression => this.#copy(one)
    switch (expression.kind) {
      case 'select':
        return { ...expression, id, operand: copy(expression.operand) }
      case 'call':
        return { ...expression, id, target: expression.target && copy(expression.target), args: expression.args.map(copy) }
      case 'list':
        return { ...expression, id, elements: expression.elements.map(copy) }
      case 'map':
        return {
          ...expression,
          id,
          entries: expression.entries.map((entry) => ({ ...entry, key: copy(entry.key), value: copy(entry.value) })),
        }
      case 'struct':
        return { ...expression, id, fields: expression.fields.map((one) => ({ ...one, value: copy(one.value) })) }
      case 'fold': {
        const { range, init, condition, step, result } = expression
        return {
          ...expression,
          id,
          range: copy(range),
          init: copy(init),
          condition: copy(condition),
          step: copy(step),
          result: copy(result),
        }
      }
      default:
        return { ...expression, id }
    }
  }
}
