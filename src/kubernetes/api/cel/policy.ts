/** Compiles all expressions of an admission policy, each with the variables that it may use (apiserver's pkg/admission/plugin/policy). */
import type {
  AuditAnnotation,
  MatchCondition,
  MutatingAdmissionPolicySpec,
  Mutation,
  ValidatingAdmissionPolicySpec,
  Validation,
  Variable,
} from '../types/admissionregistration-v1.js'
import { type Compiled, compileFor, condition, type Scope } from './admission.js'
import { constructibleStruct, objectType, patchType } from './mutation-types.js'
import { boolType, dynType, listOf, nullType, stringType, type Type } from './types.js'

export interface CompiledVariables {
  readonly scope: Scope
  /** In declaration order. If a name is declared twice, `byName` has the last. */
  readonly list: readonly Compiled[]
  readonly byName: ReadonlyMap<string, Compiled>
}

export interface CompiledValidation {
  readonly validation: Validation
  readonly rule: Compiled
  readonly message: Compiled | undefined
}
interface CompiledAnnotation {
  readonly annotation: AuditAnnotation
  readonly value: Compiled
}
export interface CompiledMutation {
  readonly mutation: Mutation
  readonly change: Compiled
}

interface Common {
  readonly conditions: readonly Compiled[]
  readonly variables: CompiledVariables
}
export interface ValidatingPolicy extends Common {
  readonly validations: readonly CompiledValidation[]
  readonly annotations: readonly CompiledAnnotation[]
}
export interface MutatingPolicy extends Common {
  readonly mutations: readonly CompiledMutation[]
}

/** As upstream, a variable keeps only scalar, list and map types. An object, an optional or a library's type becomes `dyn`. */
function declaredType(type: Type): Type {
  if (type.kind === 'struct' || type.kind === 'opaque' || type.kind === 'type') return dynType
  return type.parameters.length > 0 ? { ...type, parameters: type.parameters.map(declaredType) } : type
}

/** Compiles variables in order, so that each may use the earlier ones. A variable that fails to compile has type `dyn`. */
export function compileVariables(variables: readonly Variable[] = [], base: Scope = {}): CompiledVariables {
  const types = new Map<string, Type>()
  const scope = { ...base, variables: types }
  const byName = new Map<string, Compiled>()
  const list = variables.map(({ name, expression }) => {
    const compiled = compileFor(expression, scope, [])
    types.set(name, declaredType(compiled.program?.type ?? dynType))
    byName.set(name, compiled)
    return compiled
  })
  return { scope, list, byName }
}

const compileConditions = (conditions: readonly MatchCondition[] | undefined, hasParams: boolean): readonly Compiled[] =>
  (conditions ?? []).map(({ expression }) => condition(expression, hasParams))

export const compileValidation = ({ expression }: Validation, { scope }: CompiledVariables): Compiled =>
  compileFor(expression, scope, [boolType])
/** Compiles a messageExpression, which may not use `authorizer`. */
export const compileMessage = (expression: string, { scope }: CompiledVariables): Compiled =>
  compileFor(expression, { ...scope, hasAuthorizer: false }, [stringType])
export const compileAnnotation = ({ valueExpression }: AuditAnnotation, { scope }: CompiledVariables): Compiled =>
  compileFor(valueExpression, scope, [stringType, nullType])

export function compileMutation({ patchType: form, applyConfiguration, jsonPatch }: Mutation, { scope }: CompiledVariables): Compiled {
  const isPatch = form === 'JSONPatch'
  const expression = (isPatch ? jsonPatch?.expression : applyConfiguration?.expression) ?? ''
  return compileFor(expression, { ...scope, constructible: constructibleStruct }, [isPatch ? listOf(patchType) : objectType])
}

export function compileValidatingPolicy(spec: ValidatingAdmissionPolicySpec): ValidatingPolicy {
  const hasParams = spec.paramKind !== undefined
  const variables = compileVariables(spec.variables, { hasParams, hasAuthorizer: true })
  return {
    conditions: compileConditions(spec.matchConditions, hasParams),
    variables,
    validations: (spec.validations ?? []).map((validation) => ({
      validation,
      rule: compileValidation(validation, variables),
      message: validation.messageExpression ? compileMessage(validation.messageExpression, variables) : undefined,
    })),
    annotations: (spec.auditAnnotations ?? []).map((annotation) => ({ annotation, value: compileAnnotation(annotation, variables) })),
  }
}

export function compileMutatingPolicy(spec: MutatingAdmissionPolicySpec): MutatingPolicy {
  const hasParams = spec.paramKind !== undefined
  const variables = compileVariables(spec.variables, { hasParams, hasAuthorizer: true })
  return {
    conditions: compileConditions(spec.matchConditions, hasParams),
    variables,
    mutations: (spec.mutations ?? []).map((mutation) => ({ mutation, change: compileMutation(mutation, variables) })),
  }
}
