/** Admission policies: their inputs, their effects and their failure handling, with kube-apiserver's messages. */
import t from 'tap'
import { define, widget } from '../../support/definitions.js'
import { configMapsPath, enact, policiesPath, policyHarness, rulesFor } from '../../support/policies.js'
import type { Loose, ResourceHarness } from '../../support/resource-harness.js'

const matchConstraints = rulesFor('', 'configmaps', ['*'])
const configMap = (name: string, data: object = { a: '1' }, labels: object = {}) => ({ metadata: { name, labels }, data })
const applying = (expression: string) => ({ patchType: 'ApplyConfiguration', applyConfiguration: { expression } })
const patching = (expression: string) => ({ patchType: 'JSONPatch', jsonPatch: { expression } })

/** Installs one policy and creates a ConfigMap. Returns the status code, the message or the data, and any warnings. */
async function outcome(kind: 'validating' | 'mutating', spec: object, binding: object = {}): Promise<readonly unknown[]> {
  const harness = await policyHarness()
  await enact(harness, kind, 'p', { matchConstraints, ...spec }, binding)
  const { code, body, warnings } = await harness.ask('POST', configMapsPath, configMap('one'))
  return [code, body.message ?? body.data, ...warnings]
}
const who = "ValidatingAdmissionPolicy 'p' with binding 'p'"
const denied = (why: string) => [422, `configmaps "one" is forbidden: ${who} denied request: ${why}`]
const fails = { expression: 'object.data.a == "2"' }

t.test('a failed validation denies the request with its message and reason', async (t) => {
  t.same(await outcome('validating', { validations: [fails] }), denied('failed expression: object.data.a == "2"'))
  t.same(await outcome('validating', { validations: [{ ...fails, message: 'no' }] }), denied('no'))
  const withExpression = { ...fails, message: 'no', messageExpression: '"not " + object.data.a' }
  t.same(await outcome('validating', { validations: [withExpression] }), denied('not 1'))
  t.match(await outcome('validating', { validations: [{ ...fails, reason: 'Forbidden' }] }), [403])
})

t.test("a binding's actions and selectors decide the effect of a failure", async (t) => {
  const validations = [{ ...fails, message: 'no' }]
  const warned = [201, { a: '1' }, `Validation failed for ${who}: no`]
  t.same(await outcome('validating', { validations }, { validationActions: ['Warn', 'Audit'] }), warned)
  t.same(await outcome('validating', { validations }, { matchResources: { namespaceSelector: { matchLabels: { marked: 'no' } } } }), [
    201,
    { a: '1' },
  ])
})

t.test('an evaluation error follows the failurePolicy', async (t) => {
  const validations = [{ expression: 'object.data.none == "2"' }]
  t.same(
    await outcome('validating', { validations }),
    denied('expression \'object.data.none == "2"\' resulted in error: no such key: none'),
  )
  t.same(await outcome('validating', { validations, failurePolicy: 'Ignore' }), [201, { a: '1' }])
  const matchConditions = [{ name: 'c', expression: 'object.data.a == "9"' }]
  t.same(await outcome('validating', { validations, matchConditions }), [201, { a: '1' }], 'a false match condition skips the policy')
})

async function withParams(harness: ResourceHarness, paramRef: object): Promise<void> {
  const validations = [{ expression: 'object.data.a in params.data', messageExpression: '"not in " + params.metadata.name' }]
  await enact(
    harness,
    'validating',
    'p',
    { matchConstraints, paramKind: { apiVersion: 'v1', kind: 'ConfigMap' }, validations },
    { paramRef },
  )
}

t.test('parameters are looked up by name or label', async (t) => {
  const harness = await policyHarness()
  const elsewhere = '/api/v1/namespaces/default/configmaps'
  await harness.must(201, 'POST', elsewhere, configMap('x', { 1: '' }, { params: 'yes' }))
  await harness.must(201, 'POST', elsewhere, configMap('y', { 1: '', 2: '' }, { params: 'yes' }))
  await withParams(harness, { namespace: 'default', selector: { matchLabels: { params: 'yes' } }, parameterNotFoundAction: 'Deny' })
  await harness.must(201, 'POST', configMapsPath, configMap('one'))
  t.match((await harness.must(422, 'POST', configMapsPath, configMap('two', { a: '2' }))).message, 'denied request: not in x')
  await harness.must(200, 'DELETE', `${elsewhere}?labelSelector=params%3Dyes`)
  t.match(
    (await harness.must(422, 'POST', configMapsPath, configMap('three'))).message,
    'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction',
  )
})

t.test('expressions can use request, namespaceObject and authorizer', async (t) => {
  const validations = [
    { expression: 'request.operation == "CREATE" && !has(oldObject.data) || oldObject == null' },
    { expression: 'namespaceObject.metadata.labels.marked == "yes"' },
    { expression: 'authorizer.requestResource.check("create").allowed()' },
    { expression: '!authorizer.serviceAccount("default", "x").group("").resource("pods").check("get").errored()' },
  ]
  t.same(await outcome('validating', { validations }), [201, { a: '1' }])
})

t.test("each mutation sees the previous one's result", async (t) => {
  const variables = [{ name: 'v', expression: 'object.data.a + "v"' }]
  const mutations = [applying('Object{data: {"b": variables.v}}'), applying('Object{data: {"c": object.data.b + "!"}}')]
  t.same(await outcome('mutating', { variables, mutations }), [201, { a: '1', b: '1v', c: '1v!' }])
  const patch =
    '[JSONPatch{op: "test", path: "/data/a", value: "1"}, JSONPatch{op: "add", path: "/data/" + jsonpatch.escapeKey("n"), value: "x"}]'
  t.same(await outcome('mutating', { mutations: [patching(patch)] }), [201, { a: '1', n: 'x' }])
  t.same(
    await outcome('mutating', { mutations: [patching(patch.replace('"1"', '"2"'))] }),
    [201, { a: '1' }],
    'a failed test operation skips the patch',
  )
})

t.test('a failed mutation rejects the request, or is skipped under Ignore', async (t) => {
  const refused = (why: string) => [403, `policy 'p' with binding 'p' denied request: ${why}`]
  const removing = { mutations: [patching('[JSONPatch{op: "remove", path: "/data/no"}]')] }
  t.same(
    await outcome('mutating', removing),
    refused("JSON Patch: error in remove for path: '/data/no': Unable to remove nonexistent key: no: missing value"),
  )
  t.same(await outcome('mutating', { ...removing, failurePolicy: 'Ignore' }), [201, { a: '1' }])
  t.same(
    await outcome('mutating', { mutations: [applying('Object{none: 1}')] }),
    refused('error applying patch: failed to convert patch object to typed object: .none: field not declared in schema'),
  )
  t.match(await outcome('mutating', { mutations: [applying('Object{data: Object.spec{a: "b"}}')] }), [
    403,
    /type mismatch: unexpected type name "Object.spec"/,
  ])
})

t.test('reinvocationPolicy IfNeeded runs a policy again after a later change', async (t) => {
  const harness = await policyHarness()
  const counting = (name: string, reinvocationPolicy: string) =>
    enact(harness, 'mutating', name, {
      matchConstraints,
      reinvocationPolicy,
      mutations: [applying(`Object{data: {"${name}": string(size(object.data))}}`)],
    })
  await counting('p1', 'IfNeeded')
  await counting('p2', 'Never')
  t.same((await harness.must(201, 'POST', configMapsPath, configMap('one'))).data, { a: '1', p1: '3', p2: '2' })
})

t.test('policies are exempt from policies, and are compiled on creation', async (t) => {
  const harness = await policyHarness()
  const everything = rulesFor('*', '*', ['*'])
  await enact(
    harness,
    'validating',
    'never',
    { matchConstraints: everything, validations: [{ expression: 'false' }] },
    { matchResources: {} },
  )
  await harness.must(422, 'POST', configMapsPath, configMap('one'))
  await harness.must(200, 'DELETE', `${policiesPath}/validatingadmissionpolicybindings/never`)
  await harness.must(201, 'POST', configMapsPath, configMap('one'))
  const wrong: Loose = { metadata: { name: 'wrong' }, spec: { matchConstraints, validations: [{ expression: 'object.' }] } }
  t.match((await harness.must(422, 'POST', `${policiesPath}/validatingadmissionpolicies`, wrong)).message, 'compilation failed')
})

t.test('custom resources are merged by their schema, and can be policy parameters', async (t) => {
  const harness = await policyHarness()
  const text = { type: 'string' }
  const items = { type: 'object', required: ['k'], properties: { k: text, v: { type: 'integer', default: 9 } } }
  const spec = {
    set: { type: 'array', 'x-kubernetes-list-type': 'set', items: text },
    map: { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['k'], items },
  }
  await define(harness, { spec })
  await define(harness, { plural: 'limits', kind: 'Limit', spec: { max: { type: 'integer' } } })
  await harness.must(201, 'POST', '/apis/example.com/v1/limits', { ...widget('few', { max: 3 }), kind: 'Limit' })
  const onWidgets = { matchConstraints: rulesFor('example.com', 'widgets') }
  const everywhere = { matchResources: {} }
  const merging = applying('Object{spec: Object.spec{set: ["z", "x"], map: [Object.spec.map{k: "b"}, Object.spec.map{k: "a", v: 7}]}}')
  await enact(harness, 'mutating', 'merge', { ...onWidgets, mutations: [merging] }, everywhere)
  const limited = {
    ...onWidgets,
    paramKind: { apiVersion: 'example.com/v1', kind: 'Limit' },
    validations: [{ expression: 'size(object.spec.set) <= params.spec.max', messageExpression: '"at most " + string(params.spec.max)' }],
  }
  await enact(harness, 'validating', 'limit', limited, { ...everywhere, paramRef: { name: 'few', parameterNotFoundAction: 'Deny' } })
  const made = await harness.must(201, 'POST', '/apis/example.com/v1/widgets', widget('w', { set: ['x', 'y'], map: [{ k: 'a', v: 1 }] }))
  t.same(made.spec, {
    set: ['z', 'x', 'y'],
    map: [
      { k: 'b', v: 9 },
      { k: 'a', v: 7 },
    ],
  })
  const { message } = await harness.must(422, 'POST', '/apis/example.com/v1/widgets', widget('v', { set: ['x', 'y', 'u'] }))
  t.match(message, 'at most 3')
})
