/** CEL rules in CRDs: which ones a CRD may have, and the errors that they give for objects, with kube-apiserver 1.36's messages. */
import t from 'tap'
import { validateDefinitionRules } from '../../../../src/kubernetes/api/cel/definition-rules.js'
import { ruleValidator } from '../../../../src/kubernetes/api/cel/rules.js'
import type { ValidationRule } from '../../../../src/kubernetes/api/types/apiextensions-v1.js'
import type { Schema } from '../../../../src/kubernetes/api/validation/apiextensions/schema-parts.js'
import { field } from '../../../../src/kubernetes/api/validation/field-path.js'

const text: Schema = { type: 'string' }
const int: Schema = { type: 'integer' }
const object = (properties: Record<string, Schema>): Schema => ({ type: 'object', properties })
const withRules = (schema: Schema, ...rules: readonly (string | ValidationRule)[]): Schema => ({
  ...schema,
  'x-kubernetes-validations': rules.map((rule) => (typeof rule === 'string' ? { rule } : rule)),
})
const inSpec = (schema: Schema): Schema => object({ spec: schema })
const definitionErrors = (schema: Schema, isUnchanged = false): string[] =>
  validateDefinitionRules(schema, field('s'), [], isUnchanged).map((error) => `${error.field} ${error.detail}`)

t.test('rules must compile', async (t) => {
  const spec = withRules(object({ a: text }), 'self.a', { rule: 'true', messageExpression: '1' }, 'int("x") == 1', {
    rule: 'self.a != ""',
    optionalOldSelf: true,
  })
  const [first = '', second = '', third = '', fourth, ...others] = definitionErrors(inSpec(spec))
  const at = 's.properties[spec].x-kubernetes-validations'
  const printed = '{"Rule":"self.a","Message":"","MessageExpression":"","Reason":null,"FieldPath":"","OptionalOldSelf":null}'
  t.equal(first, `${at}[0].rule Invalid value: ${printed}: cel expression must evaluate to a bool`)
  t.match(second, /\[1\]\.messageExpression .*: messageExpression must evaluate to a string$/)
  t.match(third, /\[2\]\.rule .*: program instantiation failed: type conversion error from 'string' to 'int'$/)
  t.equal(fourth, `${at}[3].optionalOldSelf Invalid value: true: may not be set if oldSelf is not used in rule`)
  t.strictSame(others, [])
})

t.test('oldSelf is allowed only where old and new values can be correlated', async (t) => {
  const rule = 'self.n == oldSelf.n'
  const list = (more: Schema): Schema =>
    inSpec(object({ l: { type: 'array', maxItems: 9, items: withRules(object({ n: int }), rule), ...more } }))
  const within = 's.properties[spec].properties[l]'
  t.strictSame(definitionErrors(list({})), [
    `${within}.items.x-kubernetes-validations[0].rule Invalid value: "${rule}": oldSelf cannot be used on the uncorrelatable portion of the schema within ${within}`,
  ])
  t.strictSame(definitionErrors(list({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['n'] })), [])
})

t.test('a rule over the cost budget is rejected unless the schema is unchanged', async (t) => {
  const inner = object({ m: { type: 'array', items: text } })
  const schema = inSpec(object({ l: { type: 'array', items: withRules(inner, 'self.m.all(x, self.m.exists(y, y == x))') } }))
  const advice = 'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared'
  const at = 's.properties[spec].properties[l].items.x-kubernetes-validations[0].rule'
  const [each, ...total] = definitionErrors(schema)
  t.equal(each, `${at} Forbidden: estimated rule cost exceeds budget by factor of more than 100x (${advice})`)
  t.equal(total.length, 2)
  t.strictSame(definitionErrors(schema, true), total)
  const bounded = { type: 'array', maxItems: 10, items: { type: 'string', maxLength: 10 } }
  t.strictSame(definitionErrors(inSpec(withRules(object({ m: bounded }), 'self.m.all(x, self.m.exists(y, y == x))'))), [])
})

const schema = withRules(
  inSpec(
    withRules(
      object({
        a: withRules(
          text,
          { rule: 'self != "bad"', message: ' no bad ' },
          { rule: 'self.size() < 5', messageExpression: '"too long: " + self' },
        ),
        n: withRules(
          int,
          { rule: 'self > 0', reason: 'FieldValueForbidden' },
          { rule: 'oldSelf.orValue(0) <= self', optionalOldSelf: true, message: 'less' },
        ),
        l: {
          type: 'array',
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['k'],
          items: withRules(
            object({ k: text, v: int }),
            { rule: 'self.v < 10', fieldPath: '.v', message: 'small' },
            { rule: 'self.v >= oldSelf.v', message: 'grows' },
          ),
        },
        m: { type: 'object', additionalProperties: withRules(int, 'self / 0 == 1') },
        x: withRules({ 'x-kubernetes-int-or-string': true }, 'self + 1 == 2'),
      }),
      { rule: '!has(self.a) || !has(self.n) || self.a.size() <= self.n', fieldPath: '.a', message: 'a > n' },
    ),
  ),
  { rule: 'self.metadata.name != "zed"', message: 'zed' },
)
const validateRules = ruleValidator(schema) ?? (() => [])
const errorsFor = (spec: object, old?: object, name = 'x', warn?: (text: string) => void): string[] => {
  const whole = (one: object): object => ({ apiVersion: 'example.com/v1', kind: 'Thing', metadata: { name }, spec: one })
  return validateRules(whole(spec), old && whole(old), warn).map((error) => `${error.field} ${error.detail}`)
}

t.test('objects are validated against their rules', async (t) => {
  t.strictSame(errorsFor({ a: 'bad' }), ['spec.a Invalid value: "bad": no bad'])
  t.strictSame(errorsFor({ a: 'toolong' }, undefined, 'zed'), [
    '<nil> Invalid value: zed',
    'spec.a Invalid value: "toolong": too long: toolong',
  ])
  t.strictSame(errorsFor({ n: -1 }), ['spec.n Forbidden: failed rule: self > 0', 'spec.n Invalid value: -1: less'])
  t.strictSame(errorsFor({ a: 'xyz', n: 1 }), ['spec.a Invalid value: a > n'])
  t.strictSame(errorsFor({ l: [{ k: 'a', v: 20 }] }), ['spec.l[0].v Invalid value: small'])
  t.strictSame(errorsFor({ m: { p: 1 } }), ['spec.m[p] Invalid value: "integer": division by zero evaluating rule: self / 0 == 1'])
  const noOverload = 'call arguments did not match a supported operator, function or macro signature for rule: self + 1 == 2'
  t.strictSame(errorsFor({ x: 'a' }), [`spec.x Invalid value: "": 'no such overload': ${noOverload}`])
})

t.test('transition rules compare with the old object', async (t) => {
  t.strictSame(errorsFor({ n: 3 }, { n: 5 }), ['spec.n Invalid value: 3: less'])
  t.strictSame(
    errorsFor(
      {
        l: [
          { k: 'b', v: 1 },
          { k: 'a', v: 3 },
        ],
      },
      { l: [{ k: 'a', v: 5 }] },
    ),
    ['spec.l[1] Invalid value: grows'],
  )
  const warnings: string[] = []
  t.strictSame(
    errorsFor({ a: 'bad', n: 7 }, { a: 'bad' }, 'x', (text) => warnings.push(text)),
    [],
  )
  t.strictSame(warnings, ['spec.a: Invalid value: "bad": no bad'], 'an unchanged invalid value only gives a warning')
})
