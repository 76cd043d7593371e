/** The syntax tree of CEL expressions. Macros are already expanded, most of them into folds (comprehensions). */
import type { Value } from './values.js'

interface Node {
  /** The key for the node's type, overloads and source offset. A macro may use one node, and so one id, twice. */
  readonly id: number
}
interface Literal extends Node {
  readonly kind: 'literal'
  readonly value: Value
}
interface Identifier extends Node {
  readonly kind: 'identifier'
  readonly name: string
}
interface Select extends Node {
  readonly kind: 'select'
  readonly operand: Expression
  readonly field: string
  /** True for has(), which only tests whether the field is present. */
  readonly isTest: boolean
}
export interface Call extends Node {
  readonly kind: 'call'
  /** The function name. Operators have names such as `_+_`. */
  readonly name: string
  readonly target: Expression | undefined
  readonly args: readonly Expression[]
}
export interface ListLiteral extends Node {
  readonly kind: 'list'
  readonly elements: readonly Expression[]
  /** Indexes of the optional elements (`?x`), which are omitted when they have no value. */
  readonly optional: ReadonlySet<number>
}
export interface MapEntry extends Node {
  readonly key: Expression
  readonly value: Expression
  readonly isOptional: boolean
}
export interface MapLiteral extends Node {
  readonly kind: 'map'
  readonly entries: readonly MapEntry[]
}
export interface StructField extends Node {
  readonly name: string
  readonly value: Expression
  readonly isOptional: boolean
}
export interface StructLiteral extends Node {
  readonly kind: 'struct'
  readonly type: string
  readonly fields: readonly StructField[]
}
/** A comprehension over a list's elements or a map's keys. While `condition` holds, each iteration assigns `step` to the accumulator. */
export interface Fold extends Node {
  readonly kind: 'fold'
  readonly range: Expression
  readonly variable: string
  /** In a two-variable comprehension, `variable` is the index or key and this is the value. */
  readonly variable2: string | undefined
  readonly accumulator: string
  readonly init: Expression
  readonly condition: Expression
  readonly step: Expression
  readonly result: Expression
}
export type Expression = Literal | Identifier | Select | Call | ListLiteral | MapLiteral | StructLiteral | Fold

/** The function names of operators. */
export const operators = {
  conditional: '_?_:_',
  and: '_&&_',
  or: '_||_',
  not: '!_',
  negate: '-_',
  equals: '_==_',
  notEquals: '_!=_',
  add: '_+_',
  index: '_[_]',
  optionalIndex: '_[?_]',
  optionalSelect: '_?._',
  notStrictlyFalse: '@not_strictly_false',
  in: '@in',
} as const

/** Returns the dotted name of a select chain such as `a.b.c`, or undefined for any other expression. */
export function qualifiedName(expression: Expression): string | undefined {
  if (expression.kind === 'identifier') return expression.name
  if (expression.kind !== 'select' || expression.isTest) return undefined
  const prefix = qualifiedName(expression.operand)
  return prefix === undefined ? undefined : `${prefix}.${expression.field}`
}

/** Yields the expression and all its descendants in pre-order. */
export function* descendants(expression: Expression): Generator<Expression> {
  yield expression
  for (const child of childrenOf(expression)) yield* descendants(child)
}

/** Returns the direct subexpressions in evaluation order. */
function childrenOf(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case 'select':
      return [expression.operand]
    case 'call':
      return expression.target ? [expression.target, ...expression.args] : expression.args
    case 'list':
      return expression.elements
    case 'map':
      return expression.entries.flatMap(({ key, value }) => [key, value])
    case 'struct':
      return expression.fields.map(({ value }) => value)
    case 'fold':
      return [expression.range, expression.init, expression.condition, expression.step, expression.result]
    default:
      return []
  }
}
