/**
 * Validates the x-kubernetes-validations rules of a CustomResourceDefinition. Rules must compile, and their estimated worst-case cost must
 * be within the limits (apiextensions-apiserver's pkg/apis/apiextensions/validation).
 */
import type { ValidationRule } from '../types/apiextensions-v1.js'
import { additionalOf, itemsOf, propertiesOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import { type FieldError, type FieldPath, forbiddenField, internalError, invalid } from '../validation/field-path.js'
import { type Declaration, declare, sizeAt } from './declarations.js'
import { estimate } from './estimate.js'
import type { Program } from './program.js'
import { uint64Max } from './range.js'
import { type CompiledRule, compileRules } from './rules.js'

/** Cost limits: for one rule, summed over all values that it can apply to, and for all rules of the schema. */
const ruleCostMax = 10_000_000
const totalCostMax = 100_000_000
const requestSizeMax = 3 * 1024 * 1024
const expensiveMax = 4

interface RuleCost {
  readonly path: FieldPath
  readonly cost: number
}

/** The state of one validation pass over a schema. */
interface Validation {
  readonly errors: FieldError[]
  readonly priced: RuleCost[]
  /** Errors from other validation. A schema node's rules are skipped if there is one at or below that node. */
  readonly others: readonly FieldError[]
  /** Whether the per-rule cost limit applies. It does not apply to a schema that the update leaves unchanged. */
  readonly countsEach: boolean
}

/** What a schema node inherits from its position in the resource. */
interface SchemaContext {
  readonly isResource: boolean
  /** The maximum number of values for this node in one object (upstream's cardinality), or undefined if unbounded. */
  readonly count: number | undefined
  /** The path of the outermost enclosing list whose items cannot be correlated with their old values on update. */
  readonly unknownWithin: FieldPath | undefined
}

export function validateDefinitionRules(
  schema: Schema,
  path: FieldPath,
  others: readonly FieldError[],
  isUnchanged: boolean,
): FieldError[] {
  const validation: Validation = { errors: [], priced: [], others, countsEach: !isUnchanged }
  visit(schema, path, { isResource: true, count: 1, unknownWithin: undefined }, validation)
  const total = validation.priced.reduce((sum, { cost }) => sum + cost, 0)
  if (total <= totalCostMax) return validation.errors
  const expensive = validation.priced.filter(({ cost }) => cost >= totalCostMax / 100).sort((a, b) => b.cost - a.cost)
  const contributed = 'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema'
  return [
    ...validation.errors,
    ...expensive.slice(0, expensiveMax).map((one) => forbiddenField(one.path, contributed)),
    tooExpensive(path, 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema', total, totalCostMax),
  ]
}

function visit(schema: Schema, path: FieldPath, context: SchemaContext, validation: Validation): void {
  const additional = additionalOf(schema)?.schema
  const items = itemsOf(schema)?.schema
  const visitChild = (part: Schema, at: FieldPath, unknownWithin = context.unknownWithin): void => {
    const factor = elementsMax(schema)
    const count = context.count === undefined || factor === undefined ? undefined : Math.min(context.count * factor, uint64Max)
    visit(part, at, { isResource: part['x-kubernetes-embedded-resource'] === true, count, unknownWithin }, validation)
  }
  if (additional) visitChild(additional, path.child('additionalProperties'))
  for (const [name, property] of propertiesOf(schema)) visitChild(property, path.child('properties').key(name))
  const isKeyed = schema['x-kubernetes-list-type'] === 'map'
  if (items) visitChild(items, path.child('items'), isKeyed ? context.unknownWithin : (context.unknownWithin ?? path))
  const hasErrors = validation.others.some((error) => error.field === path.text || error.field.startsWith(`${path.text}.`))
  if ((schema['x-kubernetes-validations'] ?? []).length > 0 && !hasErrors)
    validateRules(schema, path.child('x-kubernetes-validations'), context, validation)
}

/** Returns the maximum number of values for a child schema within one value of `schema`. */
function elementsMax(schema: Schema): number | undefined {
  const bound = (max: number | bigint | undefined): number | undefined => (max === undefined ? undefined : Math.max(0, Number(max)))
  if (schema.type === 'array') return bound(schema.maxItems)
  return schema.type === 'object' && additionalOf(schema) ? bound(schema.maxProperties) : 1
}

function validateRules(schema: Schema, path: FieldPath, context: SchemaContext, validation: Validation): void {
  const declaration = declare(schema, context.isResource)
  if (!declaration) {
    const why =
      'failed to construct type information for x-kubernetes-validations rules: unable to convert structural schema to CEL declarations'
    validation.errors.push(internalError(path, `internal error: ${why}`))
    return
  }
  const count = context.count ?? Math.floor(requestSizeMax / (declaration.bytesMin + 1))
  for (const [i, compiled] of compileRules(schema, declaration).entries())
    validateRule(compiled, path.index(i), { declaration, count }, context, validation)
}

interface CostInputs {
  readonly declaration: Declaration
  readonly count: number
}

function validateRule(
  compiled: CompiledRule,
  path: FieldPath,
  { declaration, count }: CostInputs,
  context: SchemaContext,
  validation: Validation,
): void {
  const { rule, program, error, message, messageError, usesOldSelf } = compiled
  const checkCost = (name: string, part: Program | undefined, times: number, what: string): void => {
    const cost = part ? Math.min(estimate(part.checked, (steps) => sizeAt(declaration, steps.slice(1))).max * times, uint64Max) : 0
    const at = path.child(name)
    if (validation.countsEach && cost > ruleCostMax) validation.errors.push(tooExpensive(at, what, cost, ruleCostMax))
    validation.priced.push({ path: at, cost })
  }
  checkCost('rule', program, count, 'estimated rule cost')
  if (error !== undefined) validation.errors.push(invalid(path.child('rule'), internalRule(rule), error))
  if (messageError !== undefined) validation.errors.push(invalid(path.child('messageExpression'), internalRule(rule), messageError))
  else if (message) checkCost('messageExpression', message, 1, 'estimated messageExpression cost')
  const within = context.unknownWithin
  if (usesOldSelf && within)
    validation.errors.push(
      invalid(path.child('rule'), rule.rule, `oldSelf cannot be used on the uncorrelatable portion of the schema within ${within}`),
    )
  if (!usesOldSelf && rule.optionalOldSelf !== undefined)
    validation.errors.push(invalid(path.child('optionalOldSelf'), rule.optionalOldSelf, 'may not be set if oldSelf is not used in rule'))
}

/** Returns the rule with the field names of upstream's internal type, which appear in error messages. */
const internalRule = ({ rule, message, messageExpression, reason, fieldPath, optionalOldSelf }: ValidationRule): unknown => ({
  Rule: rule,
  Message: message ?? '',
  MessageExpression: messageExpression ?? '',
  Reason: reason ?? null,
  FieldPath: fieldPath ?? '',
  OptionalOldSelf: optionalOldSelf ?? null,
})

function tooExpensive(path: FieldPath, what: string, cost: number, max: number): FieldError {
  const factor = cost / max
  const times = factor > 100 ? 'more than 100x' : factor < 1.5 ? `${factor.toFixed(6)}x` : `${factor.toFixed(1)}x`
  const advice = 'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared'
  return forbiddenField(path, `${what} exceeds budget by factor of ${times} (${advice})`)
}
