/**
 * CEL macros, which the parser expands into other expressions (cel-go's parser/macro.go, ext/comprehensions.go, ext/lists.go and the
 * optional library). Generated nodes have the source offset of the macro call.
 */
import { type Expression, operators } from './ast.js'
import type { Value } from './values.js'

/** Creates the nodes of a macro expansion. */
export interface Builder {
  literal(value: Value): Expression
  identifier(name: string): Expression
  list(...elements: readonly Expression[]): Expression
  emptyMap(): Expression
  call(name: string, ...args: readonly Expression[]): Expression
  method(name: string, target: Expression, ...args: readonly Expression[]): Expression
  test(operand: Expression, field: string): Expression
  fold(parts: FoldParts): Expression
  /** Returns a deep copy with new ids. */
  copy(expression: Expression): Expression
}

interface FoldParts {
  readonly range: Expression
  readonly variables: readonly string[]
  readonly accumulator?: string
  readonly init: Expression
  readonly condition: Expression
  readonly step: Expression
  readonly result: Expression
}

/** An invalid macro argument, reported at the argument's offset. */
export class MacroError {
  readonly at: Expression
  readonly message: string
  constructor(at: Expression, message: string) {
    this.at = at
    this.message = message
  }
}

/** Expands a call. Returns undefined if the call only shares the macro's name and is an ordinary function call. */
export type Macro = (builder: Builder, args: readonly Expression[], target: Expression | undefined) => Expression | MacroError | undefined
/** Macros by `name:argumentCount`. */
export type Macros = Readonly<Record<string, Macro | undefined>>

/** The name of a fold's accumulator. It is not a valid identifier, so expressions cannot refer to it. */
export const accumulatorName = '@result'
const unusedName = '#unused'

const variablesOf = (args: readonly Expression[], count: number, notIdentifierMessage: string): readonly string[] | MacroError => {
  const names: string[] = []
  for (const arg of args.slice(0, count)) {
    if (arg.kind !== 'identifier') return new MacroError(arg, notIdentifierMessage)
    if (names.includes(arg.name)) return new MacroError(arg, `duplicate variable name: ${arg.name}`)
    names.push(arg.name)
  }
  const taken = args.find((arg) => arg.kind === 'identifier' && arg.name === '__result__')
  if (taken && names.includes('__result__')) return new MacroError(taken, 'iteration variable overwrites accumulator variable')
  return names
}

type LoopBody = (
  builder: Builder,
  accumulator: () => Expression,
  rest: readonly Expression[],
  names: readonly string[],
) => Omit<FoldParts, 'range' | 'variables'>

/** Builds a comprehension macro with one or two iteration variables. */
const fold =
  (variables: number, loopBody: LoopBody, notIdentifierMessage = 'argument must be a simple name'): Macro =>
  (builder, args, target) => {
    const names = variablesOf(args, variables, notIdentifierMessage)
    if (names instanceof MacroError || !target) return names as MacroError
    return builder.fold({
      range: target,
      variables: names,
      ...loopBody(builder, () => builder.identifier(accumulatorName), args.slice(variables), names),
    })
  }

const all: LoopBody = (builder, accu, [test]) => ({
  init: builder.literal(true),
  condition: builder.call(operators.notStrictlyFalse, accu()),
  step: builder.call(operators.and, accu(), test as Expression),
  result: accu(),
})
const exists: LoopBody = (builder, accu, [test]) => ({
  init: builder.literal(false),
  condition: builder.call(operators.notStrictlyFalse, builder.call(operators.not, accu())),
  step: builder.call(operators.or, accu(), test as Expression),
  result: accu(),
})
const existsOne: LoopBody = (builder, accu, [test]) => ({
  init: builder.literal(0n),
  condition: builder.literal(true),
  step: builder.call(operators.conditional, test as Expression, builder.call(operators.add, accu(), builder.literal(1n)), accu()),
  result: builder.call(operators.equals, accu(), builder.literal(1n)),
})

/** Builds a loop that calls `add` for each element, or only for those that pass the optional filter argument. */
const collecting =
  (
    init: (builder: Builder) => Expression,
    add: (builder: Builder, accu: Expression, value: Expression, names: readonly string[]) => Expression,
  ): LoopBody =>
  (builder, accu, rest, names) => {
    const [test, value] = rest.length > 1 ? rest : [undefined, rest[0]]
    const empty = init(builder)
    const condition = builder.literal(true)
    const step = add(builder, accu(), value as Expression, names)
    return { init: empty, condition, step: test ? builder.call(operators.conditional, test, step, accu()) : step, result: accu() }
  }
const toList = collecting(
  (builder) => builder.list(),
  (builder, accu, value) => builder.call(operators.add, accu, builder.list(value)),
)
const toMap = collecting(
  (builder) => builder.emptyMap(),
  (builder, accu, value, [key = '']) => builder.call('cel.@mapInsert', accu, builder.identifier(key), value),
)
const toMapOfEntries = collecting(
  (builder) => builder.emptyMap(),
  (builder, accu, value) => builder.call('cel.@mapInsert', accu, value),
)

const filter: Macro = (builder, args, target) => {
  const [variable, test] = args
  const names = variablesOf(args, 1, 'argument is not an identifier')
  if (names instanceof MacroError || !target) return names as MacroError
  return builder.fold({
    range: target,
    variables: names,
    ...toList(builder, () => builder.identifier(accumulatorName), [test as Expression, variable as Expression], names),
  })
}

const has: Macro = (builder, [arg]) =>
  arg?.kind === 'select' ? builder.test(arg.operand, arg.field) : new MacroError(arg as Expression, 'invalid argument to has() macro')

/** Binds a value to a name within an expression, using a fold with no iterations. */
const bind = (builder: Builder, name: string, value: Expression, body: Expression): Expression =>
  builder.fold({
    range: builder.list(),
    variables: [unusedName],
    accumulator: name,
    init: value,
    condition: builder.literal(false),
    step: builder.identifier(name),
    result: body,
  })

const overOptional =
  (name: string, wrap: (builder: Builder, value: Expression) => Expression): Macro =>
  (builder, [variable, value], target) => {
    if (variable?.kind !== 'identifier')
      return new MacroError(variable as Expression, `${name}() variable name must be a simple identifier`)
    const operand = target as Expression
    const present = builder.method('hasValue', operand)
    const mapped = bind(builder, variable.name, builder.method('value', builder.copy(operand)), value as Expression)
    return builder.call(operators.conditional, present, wrap(builder, mapped), builder.call('optional.none'))
  }

const sortBy: Macro = (builder, args, target) => {
  const name = '@__sortBy_input__'
  if (!target || target.kind === 'literal' || target.kind === 'map' || target.kind === 'struct')
    return new MacroError(
      target as Expression,
      'sortBy can only be applied to a list, identifier, comprehension, call or select expression',
    )
  const keys = fold(1, toList, 'argument is not an identifier')(builder, args, builder.identifier(name))
  if (!keys || keys instanceof MacroError) return keys
  return bind(builder, name, target, builder.method('@sortByAssociatedKeys', builder.identifier(name), keys))
}

/** `cel.bind(name, value, expression)`, which only some environments enable. */
export const bindMacros: Macros = {
  'bind:3': (builder, [variable, value, body], target) => {
    if (target?.kind !== 'identifier' || target.name !== 'cel') return undefined
    if (variable?.kind !== 'identifier')
      return new MacroError(variable as Expression, 'cel.bind() variable names must be simple identifiers')
    return bind(builder, variable.name, value as Expression, body as Expression)
  },
}

/** Receiver-style macros, as in `list.all(x, test)`. */
export const methodMacros: Macros = {
  'all:2': fold(1, all),
  'exists:2': fold(1, exists),
  'exists_one:2': fold(1, existsOne),
  'existsOne:2': fold(1, existsOne),
  'map:2': fold(1, toList, 'argument is not an identifier'),
  'map:3': fold(1, toList, 'argument is not an identifier'),
  'filter:2': filter,
  'all:3': fold(2, all),
  'exists:3': fold(2, exists),
  'exists_one:3': fold(2, existsOne),
  'existsOne:3': fold(2, existsOne),
  'transformList:3': fold(2, toList),
  'transformList:4': fold(2, toList),
  'transformMap:3': fold(2, toMap),
  'transformMap:4': fold(2, toMap),
  'transformMapEntry:3': fold(2, toMapOfEntries),
  'transformMapEntry:4': fold(2, toMapOfEntries),
  'optMap:2': overOptional('optMap', (builder, value) => builder.call('optional.of', value)),
  'optFlatMap:2': overOptional('optFlatMap', (_make, value) => value),
  'sortBy:2': sortBy,
}
export const functionMacros: Macros = { 'has:1': has }
