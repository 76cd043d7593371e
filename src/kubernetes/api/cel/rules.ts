/**
 * Compiles the x-kubernetes-validations rules of a schema and validates custom resources against them (apiextensions-apiserver's
 * pkg/apiserver/schema/cel). definition-rules.ts validates the rules themselves.
 */
import { type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import type { ValidationRule } from '../types/apiextensions-v1.js'
import { Correlation } from '../validation/apiextensions/correlation.js'
import { findField } from '../validation/apiextensions/field-json-path.js'
import { additionalOf, itemsOf, propertiesOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import { duplicate, type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../validation/field-path.js'
import { quoted } from '../validation/go-text.js'
import { byteLength } from '../validation/names.js'
import { type Declaration, declare, namedTypesOf, withTypeAndMeta } from './declarations.js'
import { type Environment, functions } from './environment.js'
import { CompileError, compile, type Program } from './program.js'
import { typedValue } from './typed-values.js'
import { optionalOf } from './types.js'
import { CelError, none, Optional, type Value } from './values.js'

export interface CompiledRule {
  readonly rule: ValidationRule
  readonly program: Program | undefined
  /** The compilation error, prefixed with the stage that failed. */
  readonly error?: string
  readonly message?: Program
  readonly messageError?: string
  readonly usesOldSelf: boolean
}

/** The cost budget for all rules on one object. */
const budgetMax = 10_000_000
const messageBytesMax = 5 * 1024

/** Compiles the rules of one schema node, without those of its children. */
export function compileRules(schema: Schema, declaration: Declaration): readonly CompiledRule[] {
  const { type, structs } = namedTypesOf(declaration, 'selfType')
  const environment = (isOptional: boolean): Environment => ({
    variables: new Map([
      ['self', type],
      ['oldSelf', isOptional ? optionalOf(type) : type],
    ]),
    functions,
    struct: (name) => structs.get(name),
  })
  return (schema['x-kubernetes-validations'] ?? []).map((rule) => compileRule(rule, environment(rule.optionalOldSelf === true)))
}

function compileRule(rule: ValidationRule, environment: Environment): CompiledRule {
  if (!rule.rule?.trim()) return { rule, program: undefined, usesOldSelf: false }
  const program = compileTo('bool', rule.rule, environment)
  if (typeof program === 'string') return { rule, program: undefined, error: program, usesOldSelf: false }
  const compiled = { rule, program, usesOldSelf: program.uses.has('oldSelf') }
  if (!rule.messageExpression) return compiled
  const message = compileTo('string', rule.messageExpression, environment)
  return typeof message === 'string' ? { ...compiled, messageError: message } : { ...compiled, message }
}

function compileTo(kind: 'bool' | 'string', text: string, environment: Environment): Program | string {
  const program = compile(text, environment)
  const isMessage = kind === 'string'
  if (program instanceof CompileError) {
    const what = program.isInstantiation ? (isMessage ? 'instantiation' : 'program instantiation') : 'compilation'
    return `${isMessage ? 'messageExpression ' : ''}${what} failed: ${program.message}`
  }
  if (program.type.kind === kind) return program
  return isMessage ? 'messageExpression must evaluate to a string' : 'cel expression must evaluate to a bool'
}

/** Validates an object. `old` is the previous object on update. Violations by unchanged values are ratcheted: they go to `warn`. */
export type RuleValidator = (object: unknown, old: unknown, warn?: (text: string) => void) => FieldError[]

/** Returns a validator for all rules in a schema, or undefined if it has none. The rules are compiled on first use. */
export function ruleValidator(schema: Schema, release?: KubernetesVersion): RuleValidator | undefined {
  if (!hasRules(schema)) return undefined
  let node: RuleNode | undefined
  return (object, old, warn = () => {}) => {
    node ??= new RuleNode(schema, true)
    const state: ValidationState = { errors: [], budget: budgetMax, warn, printsType: minorOf(release) < 35 }
    const correlation = old === undefined ? undefined : new Correlation(object, old, schema)
    node.validate({ path: field(''), value: object, old, correlation, nearest: undefined }, state)
    // Upstream prints the root object's path as `<nil>`.
    return state.errors.map((error) => (error.field === '' ? { ...error, field: '<nil>' } : error))
  }
}

const hasRules = (schema: Schema | undefined): boolean =>
  schema !== undefined &&
  ((schema['x-kubernetes-validations'] ?? []).length > 0 ||
    hasRules(itemsOf(schema)?.schema) ||
    hasRules(additionalOf(schema)?.schema) ||
    propertiesOf(schema).some(([, property]) => hasRules(property)))

interface ValidationState {
  readonly errors: FieldError[]
  /** The remaining cost budget. A negative value stops validation. */
  budget: number
  readonly warn: (text: string) => void
  /** A violation shows the schema's type in place of the value, as in Kubernetes 1.34. */
  readonly printsType: boolean
}

/** A value, its old value, and the correlation that reports whether it changed. */
interface ValueAtPath {
  readonly path: FieldPath
  readonly value: unknown
  readonly old: unknown
  readonly correlation: Correlation | undefined
  /** The correlation of the nearest ancestor that has one. */
  readonly nearest: Correlation | undefined
}

type Step = string | number

/** A schema node that has rules, or has a descendant with rules. */
class RuleNode {
  readonly #schema: Schema
  readonly #compile: () => readonly CompiledRule[]
  #compiled: readonly CompiledRule[] | undefined
  readonly #items: RuleNode | undefined
  readonly #additional: RuleNode | undefined
  readonly #properties: ReadonlyMap<string, RuleNode>

  constructor(schema: Schema, isResource: boolean) {
    this.#schema = isResource ? withTypeAndMeta(schema) : schema
    this.#compile = () => {
      const declaration = schema['x-kubernetes-validations']?.length ? declare(schema, isResource) : undefined
      return declaration ? compileRules(schema, declaration) : []
    }
    const inner = (part: Schema | undefined): RuleNode | undefined => {
      if (!part || !hasRules(part)) return undefined
      return new RuleNode(part, part['x-kubernetes-embedded-resource'] === true)
    }
    this.#items = inner(itemsOf(schema)?.schema)
    this.#additional = inner(additionalOf(schema)?.schema)
    const properties = propertiesOf(schema).map(([name, property]) => [name, inner(property)] as const)
    this.#properties = new Map(properties.filter((pair): pair is readonly [string, RuleNode] => pair[1] !== undefined))
  }

  get #rules(): readonly CompiledRule[] {
    return (this.#compiled ??= this.#compile())
  }

  validate(target: ValueAtPath, state: ValidationState): void {
    const { value } = target
    if (value === undefined || value === null || state.budget < 0) return
    if (this.#rules.length > 0) this.#evaluateRules(target, state)
    if (typeof value !== 'object') return
    if (Array.isArray(value)) {
      for (const i of value.keys()) this.#items?.validate(this.#child(target, i, target.path.index(i)), state)
      return
    }
    for (const name of Object.keys(value)) {
      this.#additional?.validate(this.#child(target, name, target.path.key(name)), state)
      this.#properties.get(name)?.validate(this.#child(target, name, target.path.child(name)), state)
    }
  }

  #child({ value, old, correlation, nearest }: ValueAtPath, step: Step, path: FieldPath): ValueAtPath {
    const inner = typeof step === 'number' ? correlation?.index(step) : correlation?.key(step)
    // List items are correlated with old items only by their map keys.
    const oldItem = typeof step === 'number' ? new Correlation(value, old, this.#schema).index(step)?.old : at(old, step)
    return { path, value: at(value, step), old: oldItem, correlation: inner, nearest: correlation ?? nearest }
  }

  #evaluateRules(target: ValueAtPath, state: ValidationState): void {
    const { path, value, old } = target
    const type = this.#schema.type ?? ''
    const outOfBudget = 'validation failed due to running out of cost budget, no further validation rules will be run'
    const stop = (why: string): void => {
      state.errors.push(invalid(path, type, why))
      state.budget = -1
    }
    if (state.budget <= 0) return stop(outOfBudget)
    const self = typedValue(value, this.#schema)
    const oldSelf = old === undefined || old === null ? undefined : typedValue(old, this.#schema)
    for (const compiled of this.#rules) {
      const { rule, program, error, usesOldSelf } = compiled
      if (error !== undefined) state.errors.push(invalid(path, type, `rule compile error: ${error}`))
      if (!program || (usesOldSelf && !oldSelf && !rule.optionalOldSelf)) continue
      const before = rule.optionalOldSelf ? (oldSelf ? new Optional(oldSelf) : none) : oldSelf
      const variable = (name: string): Value | undefined => (name === 'self' ? self : name === 'oldSelf' ? before : undefined)
      const { value: holds, cost } = program.run(variable)
      if (cost > state.budget) return stop(outOfBudget)
      state.budget -= cost
      if (holds instanceof CelError) {
        const why = evaluationErrorMessage(holds.message, ruleText(rule))
        if (holds.message.startsWith('operation cancelled')) return stop(why)
        state.errors.push(invalid(path, type, why))
      } else if (holds !== true) this.#reportViolation(compiled, target, variable, state)
      if (state.budget < 0) return
    }
  }

  #reportViolation(
    { rule, message, usesOldSelf }: CompiledRule,
    { path, value, correlation, nearest }: ValueAtPath,
    variable: (name: string) => Value | undefined,
    state: ValidationState,
  ): void {
    const at = pathOfRule(rule, path, this.#schema)
    const isRatcheted = !usesOldSelf && (correlation ?? nearest)?.unchanged === true
    const add = (error: FieldError): void => {
      if (isRatcheted) state.warn(`${error.field}: ${error.detail}`)
      else state.errors.push(error)
    }
    const evaluated = message && evaluateMessage(message, rule.messageExpression ?? '', variable, state)
    if (evaluated && 'fatal' in evaluated) {
      state.budget = -1
      return add(invalid(at, this.#schema.type ?? '', evaluated.fatal))
    }
    const detail = evaluated?.text ?? (rule.message ? rule.message.trim() : `failed rule: ${ruleText(rule)}`)
    const isScalar = this.#schema.type !== 'object' && this.#schema.type !== 'array'
    const shown = state.printsType ? (this.#schema.type ?? '') : isScalar ? value : undefined
    add(errorOf(rule.reason, at, shown, detail))
  }
}

const at = (value: unknown, step: Step): unknown =>
  typeof value === 'object' && value !== null && Object.hasOwn(value, step) ? (value as Record<Step, unknown>)[step] : undefined

const ruleText = ({ rule, message }: ValidationRule): string => (message ? message.trim() : rule.trim())

function evaluationErrorMessage(message: string, rule: string): string {
  if (message.startsWith('no such overload'))
    return `'${message}': call arguments did not match a supported operator, function or macro signature for rule: ${rule}`
  if (message.startsWith('operation cancelled'))
    return `'${message}': no further validation rules will be run due to call cost exceeds limit for rule: ${rule}`
  return `${message} evaluating rule: ${rule}`
}

/** Evaluates a messageExpression. Returns undefined if it yields no usable message, and `fatal` if a cost limit is exceeded. */
function evaluateMessage(
  message: Program,
  source: string,
  variable: (name: string) => Value | undefined,
  state: ValidationState,
): { readonly text: string } | { readonly fatal: string } | undefined {
  const { value, cost } = message.run(variable)
  if (cost > state.budget)
    return { fatal: 'messageExpression evaluation failed due to running out of cost budget, no further validation rules will be run' }
  if (value instanceof CelError && value.message.startsWith('operation cancelled'))
    return { fatal: `no further validation rules will be run due to call cost exceeds limit for messageExpression: ${quoted(source)}` }
  state.budget -= cost
  const text = typeof value === 'string' ? value.trim() : ''
  return text === '' || text.includes('\n') || byteLength(text) > messageBytesMax ? undefined : { text }
}

/** Returns the path at which to report a violation, using the rule's fieldPath if it is valid. */
function pathOfRule({ fieldPath }: ValidationRule, path: FieldPath, schema: Schema): FieldPath {
  const found = fieldPath ? findField(fieldPath, schema, true) : undefined
  return typeof found === 'object' ? path.child(fieldPath?.replace(/^\./, '').replaceAll(/\['(.*?)'\]/g, '[$1]') ?? '') : path
}

function errorOf(reason: string | undefined, path: FieldPath, value: unknown, detail: string): FieldError {
  const omitted = (error: FieldError): FieldError =>
    value === undefined ? { ...error, detail: error.detail.replace(/^(\w+ value): null/, '$1') } : error
  switch (reason) {
    case 'FieldValueForbidden':
      return forbiddenField(path, detail)
    case 'FieldValueRequired':
      return required(path, detail)
    case 'FieldValueDuplicate':
      return omitted(duplicate(path, value))
    default:
      return omitted(invalid(path, value, detail))
  }
}
