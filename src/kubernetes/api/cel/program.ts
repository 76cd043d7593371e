/** The entry point of the CEL implementation: compile() parses, type-checks, validates and plans an expression. */

import type { Expression } from './ast.js'
import type { Activation } from './attribute.js'
import { type Checked, check } from './checker.js'
import type { Environment } from './environment.js'
import { costLimitError } from './functions/arithmetic.js'
import { parse } from './parser.js'
import { type Plan, PlanError, planOf } from './plan.js'
import { restricted } from './releases.js'
import { formatIssues } from './source.js'
import { dynType, type Type } from './types.js'
import { validate } from './validators.js'
import type { Value } from './values.js'

/** The cost limit of one evaluation. Upstream equates it with about 0.1 seconds. */
export const callCostMax = 1_000_000

interface Result {
  /** A CelError if evaluation failed. */
  readonly value: Value
  readonly cost: number
}

export interface Program {
  readonly type: Type
  readonly checked: Checked
  /** The names of the free variables in the expression. */
  readonly uses: ReadonlySet<string>
  run(variable: (name: string) => Value | undefined, costMax?: number): Result
}

/** A compilation failure. `isInstantiation` means that the expression type-checks but cannot be planned. */
export class CompileError {
  readonly message: string
  readonly isInstantiation: boolean
  constructor(message: string, isInstantiation = false) {
    this.message = message
    this.isInstantiation = isInstantiation
  }
}

export function compile(text: string, given: Environment): Program | CompileError {
  const environment = restricted(given)
  const { expression, issues, offsets } = parse(text, environment.macros)
  if (!expression) return new CompileError(formatIssues(text, issues))
  const checked = check(expression, environment, offsets)
  if (checked.issues.length > 0) return new CompileError(formatIssues(text, checked.issues))
  const invalid = validate(checked, offsets)
  if (invalid.length > 0) return new CompileError(formatIssues(text, invalid))
  const plan = planOf(checked, environment.struct)
  if (plan instanceof PlanError) return new CompileError(plan.message, true)
  return {
    type: checked.types.get(expression.id) ?? dynType,
    checked,
    uses: freeVariables(checked.expression, new Set()),
    run: (variable, costMax = callCostMax) => run(plan, variable, costMax),
  }
}

/** Thrown to abort an evaluation that exceeds its cost limit. */
class CostLimitExceeded {}

function run({ run: start, slots }: Plan, variable: (name: string) => Value | undefined, costMax: number): Result {
  let cost = 0
  const activation: Activation = {
    variable,
    slots: Array<Value | undefined>(slots),
    spend(more) {
      cost += more
      if (cost > costMax) throw new CostLimitExceeded()
    },
  }
  try {
    return { value: start(activation), cost }
  } catch (error) {
    if (error instanceof CostLimitExceeded || error instanceof RangeError) return { value: costLimitError(), cost }
    throw error
  }
}

function freeVariables(expression: Expression, names: Set<string>, bound: readonly string[] = []): Set<string> {
  const visit = (one: Expression, more: readonly string[] = []): unknown => freeVariables(one, names, [...bound, ...more])
  switch (expression.kind) {
    case 'identifier':
      if (!bound.includes(expression.name)) names.add(expression.name)
      break
    case 'select':
      visit(expression.operand)
      break
    case 'call':
      if (expression.target) visit(expression.target)
      for (const arg of expression.args) visit(arg)
      break
    case 'list':
      for (const element of expression.elements) visit(element)
      break
    case 'map':
      for (const { key, value } of expression.entries) [visit(key), visit(value)]
      break
    case 'struct':
      for (const { value } of expression.fields) visit(value)
      break
    case 'fold': {
      const { variable, variable2 = variable, accumulator } = expression
      visit(expression.range)
      visit(expression.init)
      for (const one of [expression.condition, expression.step]) visit(one, [accumulator, variable, variable2])
      visit(expression.result, [accumulator])
    }
  }
  return names
}
