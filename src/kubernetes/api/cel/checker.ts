/** The type checker. Infers the type of each node and resolves overloads. Error messages match cel-go's checker/checker.go. */
import {
  type Call,
  type Expression,
  type Fold,
  type ListLiteral,
  type MapLiteral,
  operators,
  qualifiedName,
  type StructLiteral,
} from './ast.js'
import { type Environment, namedTypes } from './environment.js'
import type { Overload } from './functions/declare.js'
import type { Issue } from './source.js'
import {
  boolType,
  bytesType,
  doubleType,
  dynType,
  errorType,
  formatType,
  intType,
  isOptional,
  isSameType,
  listOf,
  mapOf,
  nullType,
  optionalOf,
  parameter,
  stringType,
  type Type,
  typeOfType,
  uintType,
  unwrapped,
} from './types.js'
import { assignable, moreGeneral, type Substitutions, substitute } from './unify.js'
import { TypeValue, typeNameOf } from './values.js'

/** A type-checked expression, with function and type names resolved. */
export interface Checked {
  readonly expression: Expression
  readonly issues: readonly Issue[]
  readonly types: ReadonlyMap<number, Type>
  /** The candidate overloads of each call, by node id. A call with dynamic arguments can have several. */
  readonly overloads: ReadonlyMap<number, readonly Overload[]>
}

export function check(expression: Expression, environment: Environment, offsets: ReadonlyMap<number, number>): Checked {
  const checker = new Checker(environment, offsets)
  const resolved = checker.check(expression)
  const types = new Map([...checker.types].map(([id, type]) => [id, substitute(checker.known, type, true)]))
  return { expression: resolved, issues: checker.issues, types, overloads: checker.overloads }
}

const literalTypes: ReadonlyMap<string, Type> = new Map(
  [boolType, intType, uintType, doubleType, stringType, bytesType, nullType].map((type) => [type.name, type]),
)

class Checker {
  readonly issues: Issue[] = []
  readonly types = new Map<number, Type>()
  readonly overloads = new Map<number, readonly Overload[]>()
  known: Substitutions = new Map()
  readonly #environment: Environment
  readonly #offsets: ReadonlyMap<number, number>
  readonly #scopes: Map<string, Type>[] = []
  #parameters = 0

  constructor(environment: Environment, offsets: ReadonlyMap<number, number>) {
    this.#environment = environment
    this.#offsets = offsets
  }

  #report({ id }: { readonly id: number }, message: string): void {
    this.issues.push({ offset: this.#offsets.get(id) ?? -1, message })
  }
  #mismatch(at: { readonly id: number }, expected: Type, found: Type): void {
    this.#report(at, `expected type '${formatType(expected)}' but found '${formatType(found)}'`)
  }
  #undeclared(at: { readonly id: number }, name: string): void {
    this.#report(at, `undeclared reference to '${name}' (in container '')`)
  }
  #typeOf({ id }: Expression): Type {
    return this.types.get(id) ?? errorType
  }
  #typed(expression: Expression, type: Type): Expression {
    this.types.set(expression.id, type)
    return expression
  }
  #unify(a: Type, b: Type): boolean {
    const known = assignable(this.known, [a], [b])
    if (known) this.known = known
    return known !== undefined
  }
  #newTypeVariable(): Type {
    return parameter(`_var${this.#parameters++}`)
  }

  check(expression: Expression): Expression {
    switch (expression.kind) {
      case 'literal':
        return this.#typed(expression, literalTypes.get(typeNameOf(expression.value)) ?? errorType)
      case 'identifier': {
        const named = this.#resolveName(expression.id, expression.name)
        if (named) return named
        this.#undeclared(expression, expression.name)
        return this.#typed(expression, errorType)
      }
      case 'select':
        return this.#select(expression)
      case 'call':
        return expression.name === operators.optionalSelect ? this.#optionalSelect(expression) : this.#call(expression)
      case 'list':
        return this.#list(expression)
      case 'map':
        return this.#map(expression)
      case 'struct':
        return this.#struct(expression)
      case 'fold':
        return this.#fold(expression)
    }
  }

  /** Resolves a name to a variable or a type. */
  #resolveName(id: number, name: string): Expression | undefined {
    const variable = this.#scopes.findLast((scope) => scope.has(name))?.get(name) ?? this.#environment.variables.get(name)
    if (variable) return this.#typed({ kind: 'identifier', id, name }, variable)
    const type = namedTypes.get(name) ?? this.#environment.struct(name)?.type
    return type && this.#typed({ kind: 'literal', id, value: new TypeValue(type.name) }, typeOfType(type))
  }

  #select(expression: Expression & { readonly kind: 'select' }): Expression {
    const name = qualifiedName(expression)
    const named = name === undefined ? undefined : this.#resolveName(expression.id, name)
    if (named) return named
    const operand = this.check(expression.operand)
    const type = this.#fieldType(expression, operand, expression.field, false)
    return this.#typed({ ...expression, operand }, expression.isTest ? boolType : substitute(this.known, type))
  }

  #optionalSelect(expression: Call): Expression {
    const [target, field] = expression.args as [Expression, Expression]
    const operand = this.check(target)
    const name = field.kind === 'literal' && typeof field.value === 'string' ? field.value : ''
    const type = this.#fieldType(expression, operand, name, true)
    this.overloads.set(expression.id, this.#environment.functions.get(operators.optionalSelect) ?? [])
    return this.#typed({ ...expression, args: [operand, this.#typed(field, stringType)] }, substitute(this.known, type))
  }

  #fieldType(at: Expression, operand: Expression, field: string, asOptional: boolean): Type {
    const operandType = substitute(this.known, this.#typeOf(operand))
    const target = unwrapped(operandType)
    const type = this.#fieldOf(at, target, field)
    return isOptional(operandType) || asOptional ? optionalOf(type) : type
  }

  #fieldOf(at: Expression, target: Type, field: string): Type {
    if (target.kind === 'map') return target.parameters[1] ?? dynType
    if (target.kind === 'struct') {
      const struct = this.#environment.struct(target.name)
      if (!struct) this.#report(at, `unexpected failed resolution of '${target.name}'`)
      const type = struct?.field(field)
      if (struct && !type) this.#report(at, `undefined field '${field}'`)
      return type ?? errorType
    }
    if (target.kind === 'parameter') this.#unify(dynType, target)
    else if (target.kind !== 'dyn' && target.kind !== 'error')
      this.#report(at, `type '${formatType(target)}' does not support field selection`)
    return dynType
  }

  #call(expression: Call): Expression {
    const { id, name, target } = expression
    const args = expression.args.map((arg) => this.check(arg))
    const prefix = target && qualifiedName(target)
    const qualified = prefix === undefined ? name : `${prefix}.${name}`
    const isGlobal = !target || (prefix !== undefined && this.#environment.functions.has(qualified))
    const receiver = isGlobal ? undefined : this.check(target)
    const called: Call = { kind: 'call', id, name: isGlobal ? qualified : name, target: receiver, args }
    const overloads = this.#environment.functions.get(called.name)
    if (overloads) return this.#typed(called, this.#resolve(called, overloads) ?? errorType)
    this.#undeclared(expression, called.name)
    return this.#typed(called, errorType)
  }

  /** Records the overloads that match the call and returns its result type. */
  #resolve(call: Call, overloads: readonly Overload[]): Type | undefined {
    const { target, args, name } = call
    const all = target ? [target, ...args] : args
    const types = all.map((arg) => this.#typeOf(arg))
    if (name === operators.and || name === operators.or) return this.#logical(call, types, overloads)
    const matching: Overload[] = []
    let result: Type | undefined
    for (const overload of overloads) {
      if (overload.isMember !== (target !== undefined)) continue
      const [returned, ...wanted] = this.#instantiate([overload.result, ...overload.args])
      const known = assignable(this.known, types, wanted)
      if (!known) continue
      this.known = known
      matching.push(overload)
      const type = substitute(known, returned as Type)
      if (!result) result = type
      else if (result.kind !== 'dyn' && !isSameType(type, result)) result = dynType
    }
    this.overloads.set(call.id, matching)
    if (result) return result
    const texts = types.map((type) => formatType(substitute(this.known, type, true)))
    const signature = target ? `${texts[0]}.(${texts.slice(1).join(', ')})` : `(${texts.join(', ')})`
    this.#report(call, `found no matching overload for '${name}' applied to '${signature}'`)
    return undefined
  }

  #logical(call: Call, types: readonly Type[], overloads: readonly Overload[]): Type | undefined {
    const wrong = types.filter((type, i) => {
      const fits = this.#unify(type, boolType)
      if (!fits) this.#mismatch(call.args[i] as Expression, boolType, type)
      return !fits
    })
    this.overloads.set(call.id, overloads)
    return wrong.length > 0 ? undefined : boolType
  }

  /** Replaces an overload's type parameters with fresh type variables. */
  #instantiate(types: readonly Type[]): readonly Type[] {
    const names = new Map<string, Type>()
    const renamed = (type: Type): Type => {
      if (type.kind === 'parameter') {
        const own = names.get(type.name) ?? this.#newTypeVariable()
        names.set(type.name, own)
        return own
      }
      return type.parameters.length === 0 ? type : { ...type, parameters: type.parameters.map(renamed) }
    }
    return types.map(renamed)
  }

  /** Returns the element type of an optional list element, map entry or field (`?x`). */
  #ofOptional(value: Expression): Type {
    const type = this.#typeOf(value)
    if (!isOptional(type) && type.kind !== 'dyn') this.#mismatch(value, optionalOf(type), type)
    return unwrapped(type)
  }

  #joinTypes(before: Type | undefined, type: Type): Type {
    if (!before) return type
    return this.#unify(before, type) ? moreGeneral(before, type) : dynType
  }

  #list(expression: ListLiteral): Expression {
    let type: Type | undefined
    const elements = expression.elements.map((element, i) => {
      const checked = this.check(element)
      type = this.#joinTypes(type, expression.optional.has(i) ? this.#ofOptional(checked) : this.#typeOf(checked))
      return checked
    })
    return this.#typed({ ...expression, elements }, listOf(type ?? this.#newTypeVariable()))
  }

  #map(expression: MapLiteral): Expression {
    let keyType: Type | undefined
    let valueType: Type | undefined
    const entries = expression.entries.map((entry) => {
      const key = this.check(entry.key)
      keyType = this.#joinTypes(keyType, this.#typeOf(key))
      const value = this.check(entry.value)
      valueType = this.#joinTypes(valueType, entry.isOptional ? this.#ofOptional(value) : this.#typeOf(value))
      return { ...entry, key, value }
    })
    return this.#typed({ ...expression, entries }, mapOf(keyType ?? this.#newTypeVariable(), valueType ?? this.#newTypeVariable()))
  }

  #struct(expression: StructLiteral): Expression {
    const struct = this.#environment.struct(expression.type)
    if (!struct) {
      this.#undeclared(expression, expression.type)
      return this.#typed(expression, errorType)
    }
    const fields = expression.fields.map((field) => {
      const value = this.check(field.value)
      const wanted = struct.field(field.name)
      if (!wanted) this.#report(field, `undefined field '${field.name}'`)
      const type = field.isOptional ? this.#ofOptional(value) : this.#typeOf(value)
      if (wanted && !this.#unify(wanted, type))
        this.#report(field, `expected type of field '${field.name}' is '${formatType(wanted)}' but provided type is '${formatType(type)}'`)
      return { ...field, value }
    })
    return this.#typed({ ...expression, fields }, struct.type)
  }

  #fold(expression: Fold): Expression {
    const range = this.check(expression.range)
    const init = this.check(expression.init)
    const type = this.#typeOf(init)
    this.#scopes.push(new Map([[expression.accumulator, type]]))
    this.#scopes.push(this.#variablesOf(expression, range))
    const condition = this.check(expression.condition)
    if (!this.#unify(boolType, this.#typeOf(condition))) this.#mismatch(condition, boolType, this.#typeOf(condition))
    const step = this.check(expression.step)
    if (!this.#unify(type, this.#typeOf(step))) this.#mismatch(step, type, this.#typeOf(step))
    this.#scopes.pop()
    const result = this.check(expression.result)
    this.#scopes.pop()
    return this.#typed({ ...expression, range, init, condition, step, result }, substitute(this.known, this.#typeOf(result)))
  }

  #variablesOf({ variable, variable2 }: Fold, range: Expression): Map<string, Type> {
    const type = substitute(this.known, this.#typeOf(range))
    const [first = dynType, second = dynType] = this.#elementTypes(range, type, variable2 !== undefined)
    return new Map([[variable, first], ...(variable2 === undefined ? [] : [[variable2, second] as const])])
  }

  #elementTypes(range: Expression, type: Type, isPair: boolean): readonly Type[] {
    if (type.kind === 'list') return isPair ? [intType, ...type.parameters] : type.parameters
    if (type.kind === 'map') return type.parameters
    if (isSameType(type, dynType) || type.kind === 'error' || type.kind === 'parameter') {
      this.#unify(dynType, type)
      return []
    }
    this.#report(range, `expression of type '${formatType(type)}' cannot be range of a comprehension (must be list, map, or dynamic)`)
    return [errorType, errorType]
  }
}
