/**
 * Compiles and evaluates admission expressions: webhook match conditions and all expressions of admission policies (apiserver's
 * pkg/admission/plugin/cel).
 */

import { quoted } from '../validation/go-text.js'
import type { NamedTypes } from './declarations.js'
import { type Environment, functions, type Struct } from './environment.js'
import { authorizer, authorizerType, type Decide, resourceCheck, resourceCheckType } from './functions/authorizer.js'
import { mergeLibraries } from './functions/declare.js'
import { patchFunctions } from './functions/named-formats.js'
import { CompileError, callCostMax, compile, type Program } from './program.js'
import { isRestricted } from './releases.js'
import { declareIn, stringFields } from './structs.js'
import {
  boolType,
  dynType,
  formatType,
  intType,
  listOf,
  mapOf,
  printType,
  stringType,
  structType,
  type Type,
  timestampType,
} from './types.js'
import { CelError, fromJson, Mapping, type Value } from './values.js'

/** The variables and types that an expression may use in addition to those of the request. */
export interface Scope {
  readonly hasParams?: boolean
  readonly hasAuthorizer?: boolean
  /** The policy's variables that are declared before this expression, with their types. */
  readonly variables?: ReadonlyMap<string, Type>
  /** Resolves the object types that a mutation expression may construct. */
  readonly constructible?: (name: string) => Struct | undefined
  /** The types of `object` and `params`, if known. Otherwise both are `dyn`. */
  readonly typed?: { readonly object: NamedTypes; readonly params: NamedTypes | undefined }
}

/** The result of compiling an expression: a program or an error message. */
export interface Compiled {
  readonly text: string
  readonly program: Program | undefined
  readonly error: string
  /** True if the expression type-checks but its program cannot be instantiated. */
  readonly isInternal?: boolean
}

const structs = new Map<string, Struct>()
const struct = declareIn(structs)
const strings = listOf(stringType)
const labels = mapOf(stringType, stringType)

const kindType = struct('GroupVersionKind', stringFields('group', 'version', 'kind'))
const resourceType = struct('GroupVersionResource', stringFields('group', 'version', 'resource'))
const userType = struct('UserInfo', { ...stringFields('username', 'uid'), groups: strings, extra: mapOf(stringType, strings) })
const requestType = struct('AdmissionRequest', {
  ...stringFields('subResource', 'requestSubResource', 'name', 'namespace', 'operation'),
  kind: kindType,
  resource: resourceType,
  requestKind: kindType,
  requestResource: resourceType,
  userInfo: userType,
  dryRun: boolType,
  options: dynType,
})
const conditionType = struct('NamespaceCondition', {
  ...stringFields('status', 'type', 'message', 'reason'),
  lastTransitionTime: timestampType,
})
const metadataType = struct('NamespaceMetadata', {
  ...stringFields('name', 'generateName', 'namespace', 'UID', 'resourceVersion'),
  labels,
  annotations: labels,
  creationTimestamp: timestampType,
  deletionTimestamp: timestampType,
  deletionGracePeriodSeconds: intType,
  generation: intType,
  finalizers: strings,
})
const namespaceType = struct('Namespace', {
  metadata: metadataType,
  spec: struct('NamespaceSpec', { finalizers: strings }),
  status: struct('NamespaceStatus', { conditions: listOf(conditionType), phase: stringType }),
})
const variablesType = structType('kubernetes.variables')
const withPatches = mergeLibraries(Object.fromEntries(functions), patchFunctions)

function environmentOf({ hasParams, hasAuthorizer, variables, constructible, typed }: Scope): Environment {
  const composited: Struct | undefined = variables && { type: variablesType, field: (name) => variables.get(name) }
  return {
    variables: new Map([
      ['object', typed?.object.type ?? dynType],
      ['oldObject', typed?.object.type ?? dynType],
      ['request', requestType],
      ['namespaceObject', namespaceType],
      ...(hasParams ? [['params', typed?.params?.type ?? dynType] as const] : []),
      ...(hasAuthorizer ? [['authorizer', authorizerType] as const, ['authorizer.requestResource', resourceCheckType] as const] : []),
      ...(composited ? [['variables', variablesType] as const] : []),
    ]),
    functions: constructible ? withPatches : functions,
    struct: (name) => {
      if (composited && name === variablesType.name) return composited
      return structs.get(name) ?? constructible?.(name) ?? typed?.object.structs.get(name) ?? typed?.params?.structs.get(name)
    },
  }
}

/** Compiles an expression whose result must have one of `types`. An empty list allows any type. */
export function compileFor(text: string, scope: Scope, types: readonly Type[]): Compiled {
  const failed = (error: string, isInternal = false): Compiled => ({ text, program: undefined, error, isInternal })
  const program = compile(text, environmentOf(scope))
  if (program instanceof CompileError) {
    const { message, isInstantiation } = program
    return failed(`${isInstantiation ? 'program instantiation' : 'compilation'} failed: ${message}`, isInstantiation)
  }
  const found = formatType(program.type)
  if (types.length === 0 || types.some((type) => formatType(type) === found)) return { text, program, error: '' }
  const wanted = types.length === 1 ? printType(types[0] as Type) : `one of [${types.map(printType).join(' ')}]`
  return failed(`must evaluate to ${wanted} but got ${printType(program.type)}`)
}

const conditionCache = new Map<string, Compiled>()
const conditionCacheMax = 5000

/** Compiles a match condition. The result is cached, because it depends only on the arguments and the usable functions. */
export function condition(text: string, hasParams = false): Compiled {
  const key = `${hasParams} ${isRestricted()} ${text}`
  const cached = conditionCache.get(key)
  if (cached) return cached
  const compiled = compileFor(text, { hasParams, hasAuthorizer: true }, [boolType])
  if (conditionCache.size >= conditionCacheMax) conditionCache.clear()
  conditionCache.set(key, compiled)
  return compiled
}

/** The values of an admission request's variables, as parsed JSON. Absent values are undefined. */
export interface AdmissionInput {
  readonly object: unknown
  readonly oldObject: unknown
  /** The AdmissionRequest without its objects. Empty fields are omitted. */
  readonly request: unknown
  readonly namespace: unknown
  readonly params?: unknown
  readonly decide?: Decide
  /** The requested resource, exposed as `authorizer.requestResource`. */
  readonly resource: Parameters<typeof resourceCheck>[1]
}

/** Thrown when a request's expressions have used up their cost budget. */
export class OutOfBudget extends Error {
  constructor() {
    super('validation failed due to running out of cost budget, no further validation rules will be run')
  }
}

/** Evaluates the expressions of one policy or webhook against one request, under a shared cost budget. */
export class Evaluator {
  readonly #input: AdmissionInput
  readonly #values = new Map<string, Value>()
  readonly #definitions: ReadonlyMap<string, Compiled>
  #budget: number

  /** `definitions` holds the policy's variables. Each is evaluated on first use. */
  constructor(input: AdmissionInput, budget: number, definitions: ReadonlyMap<string, Compiled> = new Map()) {
    this.#input = input
    this.#budget = budget
    this.#definitions = definitions
  }

  /** Evaluates an expression. A failure is returned as a CelError with upstream's message. Throws OutOfBudget. */
  evaluate({ program, error, text }: Compiled): Value {
    if (!program) return new CelError(`compilation error: ${error}`)
    const { value, cost } = program.run((name) => this.#variable(name), callCostMax)
    this.#spend(cost)
    return value instanceof CelError ? new CelError(`expression '${text}' resulted in error: ${value.message}`) : value
  }

  #spend(cost: number): void {
    if (cost > this.#budget) throw new OutOfBudget()
    this.#budget -= cost
  }

  #variable(name: string): Value | undefined {
    const cached = this.#values.get(name)
    if (cached !== undefined) return cached
    const value = this.#resolve(name)
    if (value !== undefined) this.#values.set(name, value)
    return value
  }

  #resolve(name: string): Value | undefined {
    const { object, oldObject, request, namespace, params, decide, resource } = this.#input
    switch (name) {
      case 'object':
        return fromJson(object)
      case 'oldObject':
        return fromJson(oldObject)
      case 'request':
        return fromJson(request)
      case 'namespaceObject':
        return fromJson(namespace)
      case 'params':
        return fromJson(params)
      case 'authorizer':
        return decide && authorizer(decide)
      case 'authorizer.requestResource':
        return decide && resourceCheck(decide, resource)
      case 'variables':
        return new CompositedVariables(this.#definitions, (variable, compiled) => this.#evaluateVariable(variable, compiled))
      default:
        return undefined
    }
  }

  #evaluateVariable(variable: string, { program, error }: Compiled): Value {
    const failed = (why: string): CelError => new CelError(`composited variable ${quoted(variable)} fails to ${why}`)
    if (!program) return failed(`compile: ${error}`)
    const { value, cost } = program.run((name) => this.#variable(name), callCostMax)
    this.#spend(cost)
    return value instanceof CelError ? failed(`evaluate: ${value.message}`) : value
  }
}

/** The value of `variables`: a map whose entries are evaluated lazily and cached. */
class CompositedVariables extends Mapping {
  readonly #definitions: ReadonlyMap<string, Compiled>
  readonly #evaluateVariable: (name: string, compiled: Compiled) => Value
  readonly #values = new Map<string, Value>()
  constructor(definitions: ReadonlyMap<string, Compiled>, evaluateVariable: (name: string, compiled: Compiled) => Value) {
    super()
    this.#definitions = definitions
    this.#evaluateVariable = evaluateVariable
  }
  get size(): number {
    return this.#definitions.size
  }
  keys(): Iterable<Value> {
    return this.#definitions.keys()
  }
  find(key: Value): Value | undefined {
    const compiled = typeof key === 'string' ? this.#definitions.get(key) : undefined
    if (!compiled || typeof key !== 'string') return undefined
    const value = this.#values.get(key) ?? this.#evaluateVariable(key, compiled)
    this.#values.set(key, value)
    return value
  }
}
