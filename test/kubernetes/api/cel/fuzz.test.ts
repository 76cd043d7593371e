/** Fuzzes CEL with seeded well-formed and corrupted expressions. Each must give a deterministic result or error, and never throw. */
import fc from 'fast-check'
import t from 'tap'
import { declare, namedTypesOf } from '../../../../src/kubernetes/api/cel/declarations.js'
import { type Environment, functions } from '../../../../src/kubernetes/api/cel/environment.js'
import { CompileError, callCostMax, compile } from '../../../../src/kubernetes/api/cel/program.js'
import { typedValue } from '../../../../src/kubernetes/api/cel/typed-values.js'
import { dynType } from '../../../../src/kubernetes/api/cel/types.js'
import { CelError } from '../../../../src/kubernetes/api/cel/values.js'
import type { Schema } from '../../../../src/kubernetes/api/validation/apiextensions/schema-parts.js'
import { definitionOf, definitionsPath } from '../../../support/definitions.js'
import { policiesPath, policyHarness, rulesFor } from '../../../support/policies.js'

const seed = Number(process.env['TROUPE_SEED'] ?? 1)
t.comment(`seed ${seed}`)

const text = { type: 'string' }
const schema: Schema = {
  type: 'object',
  properties: {
    s: text,
    i: { type: 'integer' },
    d: { type: 'number' },
    l: { type: 'array', items: { type: 'integer' } },
    m: { type: 'object', additionalProperties: text },
    o: { type: 'object', properties: { t: { type: 'string', format: 'date-time' } } },
    x: { 'x-kubernetes-int-or-string': true },
  },
}
const self = { s: 'a.b/c', i: 3, d: 0.5, l: [3, 1, 2], m: { a: '1', b: '2' }, o: { t: '2026-01-01T00:00:00Z' }, x: '50%' }

/** The names of all callable functions. */
const names = [...functions].map(([name]) => name).filter((name) => /^[A-Za-z][\w.]*$/.test(name))
const atoms = [
  'self',
  'self.s',
  'self.i',
  'self.d',
  'self.l',
  'self.m',
  'self.o',
  'self.o.t',
  'self.x',
  'self.?none',
  'x',
  'y',
  '0',
  '1',
  '-1',
  '2u',
  '1.5',
  '9223372036854775807',
  '"a"',
  '""',
  "'[a-z]+('",
  'b"\\xff"',
  'true',
  'null',
  '[]',
  '{}',
  '[1, 2]',
  '{"a": 1}',
  '"1h"',
  '"10.0.0.0/8"',
  '"%s%d%.3f"',
  'duration("1h")',
  'timestamp("2026-01-01T00:00:00Z")',
  'quantity("1Gi")',
  'url("https://a/b")',
  'ip("::1")',
  'semver("1.2.3")',
  'int',
  'type',
]
const binary = ['+', '-', '*', '/', '%', '==', '!=', '<', '<=', '>', '>=', '&&', '||', 'in']
const macros = ['all', 'exists', 'exists_one', 'filter', 'map']

const expressions = fc.letrec<{ expression: string }>((tie) => {
  const one = tie('expression')
  const many = fc.array(one, { maxLength: 3 })
  return {
    expression: fc.oneof(
      { maxDepth: 5, withCrossShrink: true },
      fc.constantFrom(...atoms),
      fc.tuple(one, fc.constantFrom(...binary), one).map(([a, operator, b]) => `(${a} ${operator} ${b})`),
      fc.tuple(one, fc.constantFrom(...names), many).map(([a, name, given]) => `${a}.${name}(${given.join(', ')})`),
      fc.tuple(fc.constantFrom(...names), many).map(([name, given]) => `${name}(${given.join(', ')})`),
      fc.tuple(one, fc.constantFrom(...macros), fc.constantFrom('x', 'y'), one).map(([a, macro, x, b]) => `${a}.${macro}(${x}, ${b})`),
      fc.tuple(one, fc.constantFrom(...macros, 'transformMap', 'transformList'), one).map(([a, macro, b]) => `${a}.${macro}(x, y, ${b})`),
      fc.tuple(one, one, one).map(([a, b, c]) => `(${a} ? ${b} : ${c})`),
      fc.tuple(one, one).map(([a, b]) => `${a}[${b}]`),
      fc.tuple(one, one).map(([a, b]) => `cel.bind(x, ${a}, ${b})`),
      one.map((a) => `!${a}`),
    ),
  }
})
/** An expression with a few characters inserted, replaced or deleted. */
const garbled = fc
  .tuple(
    expressions.expression,
    fc.array(
      fc.tuple(fc.nat(200), fc.nat(3), fc.oneof(fc.constantFrom(...'()[]{}.?:"\'\\,!-&|`\n'), fc.string({ unit: 'binary', maxLength: 3 }))),
      {
        minLength: 1,
        maxLength: 4,
      },
    ),
  )
  .map(([whole, changes]) => changes.reduce((at, [i, gone, put]) => at.slice(0, i) + put + at.slice(i + gone), whole))

const declaration = declare(schema, true)
if (!declaration) throw new Error('the schema has no type')
const { type, structs } = namedTypesOf(declaration, 'selfType')
const typed: Environment = { variables: new Map([['self', type]]), functions, struct: (name) => structs.get(name) }
/** With `self` declared as dyn, many more expressions pass the type checker and run. */
const untyped: Environment = { ...typed, variables: new Map([['self', dynType]]) }

/** Compiles and runs an expression, and describes the outcome. */
function outcome(expression: string, environment = typed): string {
  const program = compile(expression, environment)
  if (program instanceof CompileError) return program.message
  const { value, cost } = program.run((name) => (name === 'self' ? typedValue(self, schema) : undefined), callCostMax)
  return `${cost} ${value instanceof CelError ? value.message : typeof value}`
}

t.test('every expression has a deterministic outcome', async (t) => {
  let ran = 0
  fc.assert(
    fc.property(fc.oneof(expressions.expression, garbled), (expression) => {
      return [typed, untyped].every((environment) => {
        const first = outcome(expression, environment)
        if (/^\d/.test(first)) ran++
        return first !== '' && outcome(expression, environment) === first
      })
    }),
    { seed, numRuns: 1500 },
  )
  t.ok(ran > 100, `${ran} expressions ran`)
})

t.test('very deep nesting does not overflow the stack', async (t) => {
  const deep = 100_000
  for (const [before, after] of [
    ['(', ')'],
    ['[', ']'],
    ['!', ''],
    ['-', ''],
    ['1+', ''],
    ['self.l.map(x, ', ')'],
    ['true ? 1 : ', ''],
  ] as const)
    t.type(outcome(`${before.repeat(deep)}1${after.repeat(deep)}`), 'string', before)
})

t.test('no expression in a CRD or policy causes a 500', async (t) => {
  const server = await policyHarness()
  const matchConstraints = rulesFor('', 'configmaps')
  const codes = new Set<number>()
  let i = 0
  await fc.assert(
    fc.asyncProperty(fc.oneof(expressions.expression, garbled), async (expression) => {
      const name = `p${i++}`
      const rule = { ...schema, 'x-kubernetes-validations': [{ rule: expression, messageExpression: expression }] }
      const definition = definitionOf({ plural: name, kind: name.toUpperCase(), schema: rule as Readonly<Record<string, unknown>> })
      const policy = {
        metadata: { name },
        spec: { matchConstraints, validations: [{ expression: expression.replaceAll('self', 'object') }] },
      }
      for (const [path, body] of [
        [`${definitionsPath}?dryRun=All`, definition],
        [`${policiesPath}/validatingadmissionpolicies?dryRun=All`, policy],
      ] as const)
        codes.add((await server.ask('POST', path, body)).code)
    }),
    { seed, numRuns: 100 },
  )
  t.notOk(codes.has(500), [...codes].join())
})
