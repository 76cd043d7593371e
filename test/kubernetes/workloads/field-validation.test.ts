/** The sig-api-machinery conformance tests for strict field validation (field_validation.go). */
import t, { type Test } from 'tap'
import { type DefinitionOptions, define, objectOf } from '../../support/definitions.js'
import { createResourceHarness, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const apply = patchHeaders('apply')
const deployments = '/apis/apps/v1/namespaces/default/deployments'
const text = { type: 'string' }
const port = objectOf(
  { containerPort: { type: 'integer', format: 'int32' }, name: text, protocol: text },
  { required: ['containerPort', 'protocol'] },
)
const ports = { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['containerPort', 'protocol'], items: port }
const cronSpec = { ...text, pattern: '^(\\d+|\\*)(/\\d+)?(\\s+(\\d+|\\*)(/\\d+)?){4}$' }
const keeps = { 'x-kubernetes-preserve-unknown-fields': true }

async function harnessOf(t: Test, definition?: DefinitionOptions): Promise<ResourceHarness> {
  const harness = await createResourceHarness()
  t.teardown(() => harness.stop())
  if (definition) await define(harness, definition)
  return harness
}

/** Applies a Widget with these extra YAML lines and `fieldValidation=Strict`. */
const applied = (harness: ResourceHarness, lines: string) =>
  harness.ask(
    'PATCH',
    '/apis/example.com/v1/widgets/mytest?fieldManager=field_validation_mgr&fieldValidation=Strict',
    `\napiVersion: example.com/v1\nkind: Widget\nmetadata:\n  name: mytest\n${lines}`,
    apply,
  )

const template = '"template":{"metadata":{"labels":{"app":"nginx"}},"spec":{"containers":[{"name":"nginx","image":"nginx:latest"}]}}'
const deployment = (metadata: string, spec: string) =>
  `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"d"${metadata}},"spec":{${spec}"selector":{"matchLabels":{"app":"nginx"}},${template}}}`

t.test('Server side field validation, typed object: unknown and repeated fields are refused', async (t) => {
  const harness = await harnessOf(t)
  const { code, body } = await harness.ask(
    'POST',
    `${deployments}?fieldValidation=Strict`,
    deployment('', '"unknownField":"foo","replicas":1,"replicas":2,'),
  )
  t.equal(code, 400)
  t.match(body.message, 'strict decoding error: unknown field "spec.unknownField", duplicate field "spec.replicas"')
})

t.test('Server side field validation, typed unknown metadata: it is refused', async (t) => {
  const harness = await harnessOf(t)
  const { code, body } = await harness.ask('POST', `${deployments}?fieldValidation=Strict`, deployment(',"unknownMeta":"foo"', ''))
  t.equal(code, 400)
  t.match(body.message, 'strict decoding error: unknown field "metadata.unknownMeta"')
})

t.test('Server side field validation, valid CR with validation schema: it is applied', async (t) => {
  const harness = await harnessOf(t, { spec: { foo: text, cronSpec, ports } })
  const { code } = await applied(
    harness,
    'spec:\n  foo: foo1\n  cronSpec: "* * * * */5"\n  ports:\n  - name: x\n    containerPort: 80\n    protocol: TCP',
  )
  t.equal(code, 201)
})

t.test('Server side field validation, unknown fields CR no validation schema: they are kept', async (t) => {
  const harness = await harnessOf(t, { schema: { type: 'object', ...keeps } })
  const { code, body } = await applied(harness, 'spec:\n  foo: foo1\n  unknown: 1')
  t.equal(code, 201)
  t.same(body.spec, { foo: 'foo1', unknown: 1 })
})

t.test('Server side field validation, unknown fields CR fails validation: they are refused', async (t) => {
  const harness = await harnessOf(t, { spec: { foo: text, cronSpec, ports } })
  t.match((await applied(harness, 'unknownField: unknown\nspec:\n  foo: foo1')).body.message, '.unknownField: field not declared in schema')
})

t.test('Server side field validation, unknown metadata: it is rejected at the root and in embedded resources', async (t) => {
  const embedded = {
    ...objectOf({ metadata: objectOf({ name: text }), spec: { type: 'object' } }),
    'x-kubernetes-embedded-resource': true,
  }
  const harness = await harnessOf(t, { schema: objectOf({ spec: { ...objectOf({ template: embedded, foo: text }), ...keeps } }) })
  const inner = (name: string) =>
    `spec:\n  template:\n    apiversion: foo/v1\n    kind: Sub\n    metadata:\n      ${name}: x\n      name: subobject\n  foo: foo1`
  t.match(
    (await applied(harness, `  unknownMeta: unknown\n${inner('namespace')}`)).body.message,
    '.metadata.unknownMeta: field not declared in schema',
  )
  t.match(
    (await applied(harness, inner('unknownSubMeta'))).body.message,
    '.spec.template.metadata.unknownSubMeta: field not declared in schema',
  )
})

t.test('Server side field validation, CR duplicates: they are refused even where unknown fields are kept', async (t) => {
  const harness = await harnessOf(t, { schema: objectOf({ spec: { ...objectOf({ foo: text, cronSpec, ports }), ...keeps } }) })
  t.match((await applied(harness, 'spec:\n  unknown: uk1\n  foo: foo1\n  foo: foo2')).body.message, 'line 9: key "foo" already set in map')
})
