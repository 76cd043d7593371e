/** Tests for x-kubernetes-validations that follow upstream's e2e tests (test/e2e/apimachinery/crd_validation_rules.go). */
import t from 'tap'
import { define, definitionOf, definitionsPath, objectOf, widget } from '../../support/definitions.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const widgets = '/apis/example.com/v1/widgets'
const integer = { type: 'integer' }
const integers = (maxItems: number) => ({ type: 'array', maxItems, items: integer })
const rules = (...texts: readonly string[]) => ({ 'x-kubernetes-validations': texts.map((rule) => ({ rule })) })
const schema = objectOf({
  spec: objectOf(
    { x: integer, y: integer, firstArray: integers(1000), secondArray: integers(1000), largeArray: integers(725) },
    rules(
      'self.x + self.y > 0',
      'self.firstArray.isSorted() && self.secondArray.isSorted() && ((self.firstArray.sum() + self.secondArray.sum()) % 2 == 0)',
      'self.largeArray.all(x, self.largeArray.all(y, y == x))',
    ),
  ),
  status: objectOf({ health: { type: 'string' } }, rules("self.health == 'ok' || self.health == 'unhealthy'")),
})

t.test('CustomResourceValidationRules: custom resources satisfy the rules or are refused', async (t) => {
  const harness = await createResourceHarness()
  await define(harness, { schema })
  const spec = { x: 1, y: 0, firstArray: [3, 4], secondArray: [5, 10], largeArray: [2, 2] }
  await harness.must(201, 'POST', widgets, widget('good', spec))
  t.match((await harness.must(422, 'POST', widgets, widget('bad', { x: 0, y: 0 }))).message, 'failed rule')
  const costly = widget('costly', { largeArray: Array.from({ length: 725 }, () => 20) })
  t.match((await harness.must(422, 'POST', widgets, costly)).message, 'call cost exceeds limit')
})

t.test('CustomResourceValidationRules: a CRD with an invalid or too expensive rule is rejected', async (t) => {
  const harness = await createResourceHarness()
  const costly = { type: 'array', items: { type: 'array', items: { type: 'string' }, ...rules("self.all(s, s == 'string constant')") } }
  const wrong: readonly (readonly [object, string])[] = [
    [objectOf({ x: integer }, rules('self.z == 100')), "undefined field 'z'"],
    [{ type: 'object', ...rules('self = 42') }, 'Syntax error'],
    [objectOf({ x: costly }), 'exceeds budget'],
  ]
  for (const [spec, why] of wrong)
    t.match((await harness.must(422, 'POST', definitionsPath, definitionOf({ schema: objectOf({ spec }) }))).message, why)
})

t.test('CustomResourceValidationRules: a transition rule validates updates', async (t) => {
  const harness = await createResourceHarness()
  await define(harness, { spec: { num: { ...integer, ...rules('self > oldSelf') } } })
  const made = await harness.must(201, 'POST', widgets, widget('one', { num: 10 }))
  t.match((await harness.must(422, 'PUT', `${widgets}/one`, { ...made, spec: { num: 9 } })).message, 'failed rule')
  await harness.must(200, 'PUT', `${widgets}/one`, { ...made, spec: { num: 11 } })
})

t.test('CustomResourceValidationRules: an unchanged value that violates a newer rule is accepted with a warning', async (t) => {
  const harness = await createResourceHarness()
  await define(harness, { spec: { a: integer, b: integer } })
  await harness.must(201, 'POST', widgets, widget('one', { a: 1, b: 1 }))
  const { spec } = definitionOf({ spec: { a: { ...integer, ...rules('self > 5') }, b: integer } })
  await harness.must(200, 'PATCH', `${definitionsPath}/widgets.example.com`, { spec }, patchHeaders('merge'))
  const change = (a: number, b: number) => harness.ask('PATCH', `${widgets}/one`, { spec: { a, b } }, patchHeaders('merge'))
  const broken = 'spec.a: Invalid value: 1: failed rule: self > 5'
  let answer = await change(1, 2)
  // The new rule applies once the API server has seen the changed definition.
  for (let b = 3; b < 30 && answer.warnings.length === 0; b++) {
    await harness.pass(1_000)
    answer = await change(1, b)
  }
  t.match(answer, { code: 200, warnings: [broken] })
  t.match(await change(2, 1), { code: 422 })
  t.match(await change(6, 1), { code: 200, warnings: { length: 0 } })
})
