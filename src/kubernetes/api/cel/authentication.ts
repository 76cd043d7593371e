/**
 * The expressions of an AuthenticationConfiguration (apiserver/pkg/authentication/cel). They see either the token's `claims` or the mapped
 * `user`. As upstream, they have no cost limit.
 */
import { descendants, type Expression, operators } from './ast.js'
import { functions, type Struct } from './environment.js'
import { unescapeName } from './escaping.js'
import { CompileError, compile, type Program } from './program.js'
import { dynType, formatType, listOf, mapOf, stringType, structType, type Type } from './types.js'
import { CelError, List, Mapping, type Value } from './values.js'

const userType = structType('kubernetes.UserInfo')
const userFields: Readonly<Record<string, Type>> = {
  username: stringType,
  uid: stringType,
  groups: listOf(stringType),
  extra: mapOf(stringType, listOf(stringType)),
}
const userStruct: Struct = { type: userType, field: (name) => (Object.hasOwn(userFields, name) ? userFields[name] : undefined) }
const variableTypes = { claims: mapOf(stringType, dynType), user: userType } as const

/** A compiled expression. `over` names its one variable. */
export interface AuthenticationExpression {
  readonly text: string
  readonly program: Program
  readonly over: keyof typeof variableTypes
}

/** Compiles an expression, or returns an error message. With `isCondition`, the result type must be bool. */
export function authenticationExpression(
  text: string,
  over: AuthenticationExpression['over'],
  isCondition: boolean,
): AuthenticationExpression | string {
  const struct = (name: string) => (name === userType.name ? userStruct : undefined)
  const program = compile(text, { variables: new Map([[over, variableTypes[over]]]), functions, struct })
  if (program instanceof CompileError) return `compilation failed: ${program.message}`
  return isCondition && formatType(program.type) !== 'bool' ? 'must evaluate to bool' : { text, program, over }
}

/** Evaluates the expression on claims or a user, given as parsed JSON. A failure is a CelError with upstream's message. */
export function evaluate({ text, program, over }: AuthenticationExpression, input: Readonly<Record<string, unknown>>): Value {
  const { value } = program.run((name) => (name === over ? new UntypedObject(input) : undefined), Number.POSITIVE_INFINITY)
  return value instanceof CelError ? new CelError(`expression '${text}' resulted in error: ${value.message}`) : value
}

/** Converts a string, a list of strings or null to an array without empty strings. Returns undefined for any other value. */
export function stringsOf(value: Value): readonly string[] | undefined {
  if (value === null) return []
  const all = value instanceof List ? [...value] : [value]
  return all.every((one) => typeof one === 'string') ? all.filter((one) => one !== '') : undefined
}

/** Reports whether the expression refers to the claim, as `claims.NAME`, `has(claims.NAME)` or `claims.?NAME`. */
export function usesClaim({ program }: AuthenticationExpression, name: string): boolean {
  const isClaims = (one: Expression | undefined): boolean => one?.kind === 'identifier' && one.name === 'claims'
  for (const part of descendants(program.checked.expression)) {
    if (part.kind === 'select' && part.field === name && isClaims(part.operand)) return true
    if (part.kind !== 'call' || part.name !== operators.optionalSelect) continue
    const [operand, field] = part.args
    if (isClaims(operand) && field?.kind === 'literal' && field.value === name) return true
  }
  return false
}

/** Converts JSON without a schema. Every number becomes a double, as in Go's encoding/json. */
function fromUntypedJson(data: unknown): Value {
  if (typeof data === 'string' || typeof data === 'boolean' || typeof data === 'number') return data
  if (typeof data !== 'object' || data === null) return null
  return Array.isArray(data) ? new UntypedList(data) : new UntypedObject(data as Readonly<Record<string, unknown>>)
}

class UntypedList extends List {
  readonly #data: readonly unknown[]
  constructor(data: readonly unknown[]) {
    super()
    this.#data = data
  }
  get size(): number {
    return this.#data.length
  }
  at(index: number): Value {
    return fromUntypedJson(this.#data[index])
  }
}

/** A JSON object whose keys may be given in escaped form, such as `claims.example__dot__org`. */
class UntypedObject extends Mapping {
  readonly #data: Readonly<Record<string, unknown>>
  constructor(data: Readonly<Record<string, unknown>>) {
    super()
    this.#data = data
  }
  get size(): number {
    return Object.keys(this.#data).length
  }
  find(key: Value): Value | undefined {
    if (typeof key !== 'string') return undefined
    const name = unescapeName(key) ?? key
    return Object.hasOwn(this.#data, name) ? fromUntypedJson(this.#data[name]) : undefined
  }
  keys(): Iterable<Value> {
    return Object.keys(this.#data)
  }
}
