/**
 * A recursive descent parser for CEL. Error messages match those of cel-go's generated parser. Its error recovery is reproduced for common
 * mistakes only.
 */
import { type Expression, type MapEntry, operators, type StructField } from './ast.js'
import { TreeBuilder } from './builder.js'
import { type Token, tokenize } from './lexer.js'
import type { Macros } from './macros.js'
import type { Issue } from './source.js'
import { unescapeBytes, unescapeString } from './unescape.js'
import { Uint, type Value } from './values.js'

const maxLength = 100_000
const maxDepth = 250
/** Reserved words, which are not allowed as variable names. */
const reserved = new Set('as break const continue else for function if import let loop package namespace return var void while'.split(' '))
const starters = ["'['", "'{'", "'('", "'.'", "'-'", "'!'", "'true'", "'false'", "'null'"]
const literals = ['NUM_FLOAT', 'NUM_INT', 'NUM_UINT', 'STRING', 'BYTES', 'IDENTIFIER']
const expectedExpression = [...starters, ...literals]
const firstSet = new Set(['[', '{', '(', '.', '-', '!', 'true', 'false', 'null'])
const relations = new Set(['<', '<=', '>=', '>', '==', '!=', 'in'])
const products = new Set(['*', '/', '%'])
const sums = new Set(['+', '-'])
const binaryOperators = new Set([...relations, ...products, ...sums, '&&', '||'])
/** The tokens that may follow an expression. Error recovery resumes at one of them. */
const followSet = new Set([...binaryOperators, '?', ':', ',', ')', ']', '}', '[', '<EOF>'])

/** Thrown to end parsing after an unrecoverable error. */
class ParseAborted {}

export interface Parsed {
  readonly expression: Expression | undefined
  readonly issues: readonly Issue[]
  /** The source offset of each node in code points, by id. */
  readonly offsets: ReadonlyMap<number, number>
}

/** Parses an expression. `macros` are enabled in addition to the standard ones. */
export function parse(text: string, macros: Macros = {}): Parsed {
  const size = text.length > maxLength ? [...text].length : 0
  if (size > maxLength) {
    const message = `expression code point size exceeds limit: size: ${size}, limit ${maxLength}`
    return { expression: undefined, issues: [{ offset: -1, message }], offsets: new Map() }
  }
  const { tokens, issues } = tokenize(text)
  const parser = new Parser(tokens, macros)
  const expression = parser.parse()
  const all = [...issues, ...parser.issues]
  return { expression: all.length > 0 ? undefined : expression, issues: all, offsets: parser.tree.offsets }
}

class Parser {
  readonly issues: Issue[] = []
  readonly tree: TreeBuilder
  readonly #tokens: readonly Token[]
  #at = 0
  #depth = 0
  /** True from a syntax error until a token is consumed normally. Further errors are suppressed meanwhile. */
  #isRecovering = false

  constructor(tokens: readonly Token[], macros: Macros) {
    this.#tokens = tokens
    this.tree = new TreeBuilder(this.issues, macros)
  }

  parse(): Expression | undefined {
    try {
      const expression = this.#expression()
      if (this.#next.kind !== 'end') this.#unexpected('<EOF>')
      if (this.tree.depthMax > maxDepth) this.#abort('max recursion depth exceeded')
      return expression
    } catch (error) {
      if (!(error instanceof ParseAborted)) throw error
      return undefined
    }
  }

  get #next(): Token {
    return this.#tokens[this.#at] as Token
  }
  #peek(): Token {
    return this.#tokens[this.#at + 1] ?? (this.#tokens.at(-1) as Token)
  }
  #is(text: string): boolean {
    return this.#next.kind === 'symbol' && this.#next.text === text
  }
  #take(): Token {
    const token = this.#next
    if (token.kind !== 'end') this.#at++
    this.#isRecovering = false
    return token
  }
  #accept(text: string): Token | undefined {
    return this.#is(text) ? this.#take() : undefined
  }

  #report(message: string, { offset }: Token = this.#next): void {
    if (!this.#isRecovering) this.issues.push({ offset, message: `Syntax error: ${message}` })
    this.#isRecovering = true
  }
  #abort(message: string): never {
    this.issues.splice(0, this.issues.length, { offset: -1, message })
    throw new ParseAborted()
  }

  /** Reports an unexpected token. Skips it if the token after it is expected, and aborts otherwise. */
  #unexpected(expected: string): void {
    const { text } = this.#next
    const after = this.#peek()
    const isExtra = this.#next.kind !== 'end' && (expected === '<EOF>' ? after.kind === 'end' : expected.includes(`'${after.text}'`))
    this.#report(`${isExtra ? 'extraneous' : 'mismatched'} input '${text}' expecting ${expected}`)
    if (!isExtra) throw new ParseAborted()
    this.#at++
  }

  /** Consumes a required bracket or colon. If it was left out, reports that and continues as if it were present. */
  #expect(text: string, expected = `'${text}'`, mayBeMissing = true): Token {
    const found = this.#accept(text)
    if (found) return found
    const after = this.#peek()
    const canFollow = text === ':' ? isStart(this.#next) : followSet.has(this.#next.text) || this.#is('.')
    const isExtra = this.#next.kind !== 'end' && after.text === text
    if (!isExtra && mayBeMissing && canFollow) {
      this.#report(`missing '${text}' at '${this.#next.text}'`)
      return this.#next
    }
    this.#unexpected(expected)
    return this.#expect(text, expected, mayBeMissing)
  }

  #nested<T>(read: () => T): T {
    if (++this.#depth > maxDepth) this.#abort(`expression recursion limit exceeded: ${maxDepth}`)
    const value = read()
    this.#depth--
    return value
  }

  #expression(): Expression {
    return this.#nested(() => {
      const condition = this.#logical('||')
      const question = this.#accept('?')
      if (!question) return condition
      const yes = this.#logical('||')
      this.#expect(':')
      return this.tree.operation(operators.conditional, question, condition, yes, this.#expression())
    })
  }

  #logical(operator: '||' | '&&'): Expression {
    const read = (): Expression => (operator === '||' ? this.#logical('&&') : this.#relation())
    const terms = [read()]
    const operatorTokens: Token[] = []
    for (let found = this.#accept(operator); found; found = this.#accept(operator)) {
      operatorTokens.push(found)
      terms.push(read())
    }
    return this.tree.balanced(operator === '||' ? operators.or : operators.and, operatorTokens, terms)
  }

  #relation(): Expression {
    return this.#leftToRight(relations, () => this.#leftToRight(sums, () => this.#leftToRight(products, () => this.#unary())))
  }

  #leftToRight(operatorTokens: ReadonlySet<string>, read: () => Expression): Expression {
    let left = read()
    while (this.#next.kind === 'symbol' && operatorTokens.has(this.#next.text)) {
      const operator = this.#take()
      left = this.tree.operation(operator.text === 'in' ? operators.in : `_${operator.text}_`, operator, left, read())
    }
    return left
  }

  #unary(): Expression {
    const first = this.#next
    const isNumber = ['int', 'double'].includes(this.#peek().kind)
    if (!(this.#is('!') || (this.#is('-') && !isNumber))) return this.#member()
    let count = 0
    for (; this.#accept(first.text); count++);
    if (!isStart(this.#next) || this.#is(first.text === '!' ? '-' : '!')) {
      this.#report(`extraneous input '${this.#next.text}' expecting ${listed(expectedExpression)}`)
      throw new ParseAborted()
    }
    const operand = this.#member()
    if (count % 2 === 0) return operand
    return this.tree.operation(first.text === '!' ? operators.not : operators.negate, first, operand)
  }

  #member(): Expression {
    let operand = this.#primary()
    for (;;) {
      const operator = this.#accept('.') ?? this.#accept('[')
      if (!operator) return operand
      operand = operator.text === '.' ? this.#selection(operand, operator) : this.#index(operand, operator)
    }
  }

  #index(operand: Expression, bracket: Token): Expression {
    const isOptional = this.#accept('?')
    if (!isOptional && !isStart(this.#next)) this.#missingExpression(["'?'"])
    const index = this.#expression()
    this.#expect(']')
    return this.tree.operation(isOptional ? operators.optionalIndex : operators.index, bracket, operand, index)
  }

  #selection(operand: Expression, dot: Token): Expression {
    const isOptional = this.#accept('?')
    const name = this.#next
    if (name.kind === 'quoted-identifier') {
      this.issues.push({ offset: name.offset, message: "unsupported syntax: '`'" })
      this.#take()
      return this.tree.select(operand, dot, name.text)
    }
    if (name.kind !== 'identifier') return this.#missingFieldName(operand, dot)
    this.#take()
    if (isOptional) {
      const field = this.tree.literal(name, name.text)
      return this.tree.operation(operators.optionalSelect, dot, operand, field)
    }
    const open = this.#accept('(')
    return open ? this.tree.method(name.text, open, operand, this.#arguments()) : this.tree.select(operand, dot, name.text)
  }

  /** Reports a dot without a field name, and skips to the next token that may follow an expression. */
  #missingFieldName(operand: Expression, dot: Token): Expression {
    const { kind, text } = this.#next
    this.#report(`no viable alternative at input '${dot.text}${kind === 'end' ? '' : text}'`)
    while (!followSet.has(this.#next.text)) this.#at++
    return operand
  }

  #arguments(): Expression[] {
    const args: Expression[] = []
    if (this.#accept(')')) return args
    if (!isStart(this.#next)) this.#missingExpression(["')'"])
    do args.push(this.#expression())
    while (this.#accept(','))
    this.#expect(')')
    return args
  }

  #primary(): Expression {
    const token = this.#next
    if (token.kind === 'symbol') {
      if (this.#accept('(')) return this.#nestedIn(')')
      if (this.#accept('[')) return this.#list(token)
      if (this.#accept('{')) return this.#map(token)
      if (this.#accept('.') && this.#next.kind !== 'identifier') return this.#missingFieldName(this.tree.literal(token, null), token)
    }
    if (this.#next.kind === 'identifier') return this.#identifierOrCall(token)
    const value = this.#literal()
    if (value !== undefined) return this.tree.literal(token, value)
    if (binaryOperators.has(token.text) && !isStart(this.#peek())) {
      // Parsing resumes at the operator, whose other operand is missing too.
      this.#report(`mismatched input '${token.text}' expecting ${listed(expectedExpression)}`)
      return this.tree.literal(token, null)
    }
    this.#missingExpression()
    return this.#unary()
  }

  #nestedIn(bracket: string): Expression {
    const inner = this.#expression()
    this.#expect(bracket)
    return inner
  }

  /** Reports a token that cannot start an expression. Skips it if the next token can, and aborts otherwise. */
  #missingExpression(also: readonly string[] = []): void {
    const { text, kind } = this.#next
    const isExtra = kind !== 'end' && isStart(this.#peek())
    const expected = [...expectedExpression, ...also].sort((a, b) => rank(a) - rank(b))
    this.#report(`${isExtra ? 'extraneous' : 'mismatched'} input '${text}' expecting ${listed(expected)}`)
    if (!isExtra) throw new ParseAborted()
    this.#at++
    this.#isRecovering = true
  }

  /** Parses an identifier, a global function call, or a message literal, whose type name may contain dots. */
  #identifierOrCall(start: Token): Expression {
    const name = this.#take()
    const open = this.#accept('(')
    if (open) return this.tree.function(name.text, open, this.#arguments())
    const ahead = this.#messageName()
    if (ahead !== undefined) {
      this.#at += ahead.tokens
      return this.#struct([name.text, ...ahead.names].join('.'))
    }
    if (reserved.has(name.text)) this.issues.push({ offset: name.offset, message: `reserved identifier: ${name.text}` })
    return this.tree.identifier(start, name.text)
  }

  /** Looks ahead for the rest of a dotted type name that is followed by `{`. */
  #messageName(): { readonly names: readonly string[]; readonly tokens: number } | undefined {
    const names: string[] = []
    let at = this.#at
    while (this.#tokens[at]?.text === '.' && this.#tokens[at + 1]?.kind === 'identifier') {
      names.push(this.#tokens[at + 1]?.text ?? '')
      at += 2
    }
    const { kind, text } = this.#tokens[at] as Token
    return kind === 'symbol' && text === '{' ? { names, tokens: at - this.#at } : undefined
  }

  #list(open: Token): Expression {
    const elements: Expression[] = []
    const optional = new Set<number>()
    while (!this.#is(']') && !(elements.length === 0 && this.#is(','))) {
      if (elements.length === 0 && !this.#is('?') && !isStart(this.#next)) this.#missingExpression(["']'", "','", "'?'"])
      if (this.#accept('?')) optional.add(elements.length)
      elements.push(this.#expression())
      if (!this.#is(',')) break
      this.#take()
      if (this.#is(',')) this.#expect(']', "']'", false)
    }
    if (elements.length === 0) this.#accept(',')
    this.#expect(']', "{']', ','}", false)
    return this.tree.list(open, elements, optional)
  }

  #map(open: Token): Expression {
    const entries: MapEntry[] = []
    while (!this.#is('}') && !(entries.length === 0 && this.#is(','))) {
      if (entries.length === 0 && !this.#is('?') && !isStart(this.#next)) this.#missingExpression(["'}'", "','", "'?'"])
      const isOptional = this.#accept('?') !== undefined
      const key = this.#expression()
      const colon = this.#expect(':', "':'", false)
      const id = this.tree.id(colon)
      entries.push({ id, key, value: this.#expression(), isOptional })
      if (!this.#accept(',')) break
    }
    if (entries.length === 0) this.#accept(',')
    this.#expect('}', "{'}', ','}", false)
    return this.tree.map(open, entries)
  }

  #struct(type: string): Expression {
    const open = this.#take()
    const fields: StructField[] = []
    while (!this.#is('}')) {
      const isOptional = this.#accept('?') !== undefined
      const name = this.#next
      if (name.kind !== 'identifier') this.#unexpected("{'}', ',', '?', IDENTIFIER, ESC_IDENTIFIER}")
      this.#take()
      const colon = this.#expect(':', "':'", false)
      const id = this.tree.id(colon)
      fields.push({ id, name: name.text, value: this.#expression(), isOptional })
      if (!this.#accept(',')) break
    }
    this.#expect('}', "{'}', ','}", false)
    return this.tree.struct(open, type, fields)
  }

  #literal(): Value | undefined {
    const start = this.#next
    const invalid = (message: string): Value => {
      this.issues.push({ offset: start.offset, message })
      return 0n
    }
    if (start.kind === 'symbol' && ['true', 'false', 'null'].includes(start.text)) {
      this.#take()
      return start.text === 'null' ? null : start.text === 'true'
    }
    const operator = this.#is('-') && ['int', 'double'].includes(this.#peek().kind) ? this.#take().text : ''
    const { kind, text } = this.#next
    if (!['int', 'uint', 'double', 'string', 'bytes'].includes(kind)) return undefined
    this.#take()
    if (kind === 'int') {
      const value = BigInt(text) * (operator ? -1n : 1n)
      return BigInt.asIntN(64, value) === value ? value : invalid('invalid int literal')
    }
    if (kind === 'uint') {
      const value = BigInt(text.slice(0, -1))
      return BigInt.asUintN(64, value) === value ? new Uint(value) : invalid('invalid uint literal')
    }
    if (kind === 'double') return Number.isFinite(Number(text)) ? Number(operator + text) : invalid('invalid double literal')
    const value = kind === 'bytes' ? unescapeBytes(text) : unescapeString(text)
    return typeof value === 'object' && 'error' in value ? invalid(value.error) : value
  }
}

const isStart = ({ kind, text }: Token): boolean =>
  kind === 'symbol' ? firstSet.has(text) : kind !== 'end' && kind !== 'quoted-identifier'

const listed = (names: readonly string[]): string => `{${names.join(', ')}}`
/** The grammar's token order, in which error messages list the expected tokens. */
const order = ["'['", "']'", "'{'", "'}'", "'('", "')'", "'.'", "','", "'-'", "'!'", "'?'", "'true'", "'false'", "'null'", ...literals]
const rank = (name: string): number => order.indexOf(name)
