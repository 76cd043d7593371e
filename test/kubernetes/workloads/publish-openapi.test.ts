/**
 * The sig-api-machinery conformance tests for the OpenAPI documents of custom resources (crd_publish_openapi.go). Like upstream, they use
 * kubectl to validate and explain objects.
 */
import t, { type Test } from 'tap'
import { conditionOf, type DefinitionOptions, definitionOf, definitionsPath, objectOf } from '../../support/definitions.js'
import { noKubectl, run } from '../../support/kubectl.js'
import type { Loose } from '../../support/resource-harness.js'
import { createServerHarness } from '../../support/server-harness.js'
import { until } from '../../support/until.js'

const text = { type: 'string' }
const keeps = { 'x-kubernetes-preserve-unknown-fields': true }
const harness = await createServerHarness()
t.teardown(() => harness.close())

const ask = async (method: string, path: string, body?: unknown, type = 'application/json'): Promise<{ status: number; json: Loose }> =>
  harness.request(method, path, { headers: { 'content-type': type }, ...(body === undefined ? {} : { body: JSON.stringify(body) }) })

async function publish(options: DefinitionOptions): Promise<Loose> {
  const definition = definitionOf(options)
  const { status, json } = await ask('POST', definitionsPath, definition)
  if (status !== 201) throw new Error(json.message)
  return until(definition.metadata.name, async () => {
    const { json: now } = await ask('GET', `${definitionsPath}/${definition.metadata.name}`)
    return conditionOf(now, 'Established') === 'True' ? now : undefined
  })
}

const versionsOf = (...names: string[]) => ({
  versions: names.map((name, i) => ({
    name,
    served: true,
    storage: i === 0,
    schema: { openAPIV3Schema: objectOf({ spec: objectOf({ a: text }) }) },
  })),
})

/** Lists the group's kinds that /openapi/v2 defines, as `version/kind`. */
async function published(group: string): Promise<string[]> {
  const { json } = await ask('GET', '/openapi/v2')
  const kinds = Object.values(json.definitions as Loose).flatMap((one: Loose) => one['x-kubernetes-group-version-kind'] ?? [])
  return kinds.flatMap((one: Loose) => (one.group === group && !one.kind.endsWith('List') ? [`${one.version}/${one.kind}`] : [])).sort()
}

t.test('Custom Resource OpenAPI Publish, varying groups: each is published', async (t) => {
  await publish({ group: 'one.example.com' })
  await publish({ group: 'two.example.com', definition: versionsOf('v6') })
  t.same([await published('one.example.com'), await published('two.example.com')], [['v1/Widget'], ['v6/Widget']])
})

t.test('Custom Resource OpenAPI Publish, varying versions: every version of a CRD is published', async (t) => {
  await publish({ group: 'versions.example.com', definition: versionsOf('v2', 'v3') })
  t.same(await published('versions.example.com'), ['v2/Widget', 'v3/Widget'])
})

t.test('Custom Resource OpenAPI Publish, varying kinds: every kind of a group is published', async (t) => {
  await publish({ group: 'kinds.example.com' })
  await publish({ group: 'kinds.example.com', plural: 'gadgets', kind: 'Gadget' })
  t.same(await published('kinds.example.com'), ['v1/Gadget', 'v1/Widget'])
})

t.test('Custom Resource OpenAPI Publish, version rename: the old name is gone', async (t) => {
  const { metadata } = await publish({ group: 'rename.example.com', definition: versionsOf('v2', 'v3') })
  const spec = versionsOf('v2', 'v4')
  t.equal((await ask('PATCH', `${definitionsPath}/${metadata.name}`, { spec }, 'application/merge-patch+json')).status, 200)
  t.same(await published('rename.example.com'), ['v2/Widget', 'v4/Widget'])
})

t.test('Custom Resource OpenAPI Publish, stop serving version: the version is no longer published', async (t) => {
  const { metadata } = await publish({ group: 'served.example.com', definition: versionsOf('v5', 'v6alpha1') })
  const [first, second] = versionsOf('v5', 'v6alpha1').versions
  const spec = { versions: [first, { ...second, served: false }] }
  t.equal((await ask('PATCH', `${definitionsPath}/${metadata.name}`, { spec }, 'application/merge-patch+json')).status, 200)
  t.same(await published('served.example.com'), ['v5/Widget'])
  t.equal((await ask('GET', '/openapi/v3/apis/served.example.com/v6alpha1')).status, 404)
})

/** Applies a manifest with kubectl, which requests strict validation. Returns kubectl's stderr, which is empty on success. */
async function apply(group: string, lines: string): Promise<string> {
  const input = `apiVersion: ${group}/v1\nkind: Widget\nmetadata: {name: test-cr}\n${lines}\n`
  return (await run(['apply', '-f', '-'], { kubeconfig: harness.kubeconfig, input })).stderr
}
const explain = async (path: string, group: string): Promise<string> => {
  const { stdout, stderr } = await run(['explain', path, `--api-version=${group}/v1`], { kubeconfig: harness.kubeconfig })
  return stdout + stderr
}

const bars = {
  description: 'List of Bars and their specs.',
  type: 'array',
  items: objectOf(
    { name: { ...text, description: 'Name of Bar.' }, bazs: { type: 'array', items: text, description: 'List of Bazs.' } },
    { required: ['name'] },
  ),
}

t.test(
  'Custom Resource OpenAPI Publish, with validation schema: kubectl validates objects against the schema and explains it',
  { skip: noKubectl() },
  async (t) => {
    const group = 'schema.example.com'
    const spec = objectOf({ bars }, { description: 'Specification of Foo' })
    await publish({ group, schema: objectOf({ spec }, { description: 'Foo CRD for Testing' }) })
    t.equal(await apply(group, 'spec: {bars: [{name: test-bar}]}'), '')
    t.match(await apply(group, 'spec: {foo: true}'), /unknown field "(spec\.)?foo"/)
    t.match(await apply(group, 'spec: {bars: [{age: "10"}]}'), /spec.bars\[0\].name: Required value|unknown field "(spec.bars\[0\].)?age"/)
    t.match(
      await explain('widgets', group),
      /DESCRIPTION:.*Foo CRD for Testing.*FIELDS:.*apiVersion.*<string>.*APIVersion defines.*spec.*<Object>.*Specification of Foo/s,
    )
    t.match(
      await explain('widgets.metadata', group),
      /DESCRIPTION:.*Standard object's metadata.*FIELDS:.*creationTimestamp.*<string>.*CreationTimestamp is a timestamp/s,
    )
    t.match(
      await explain('widgets.spec.bars', group),
      /bars.*<\[\]Object>.*DESCRIPTION:.*List of Bars and their specs.*FIELDS:.*bazs.*<\[\]string>.*List of Bazs.*name.*<string>.*Name of Bar/s,
    )
    t.match(await explain('widgets.spec.bars2', group), 'field "bars2" does not exist')
  },
)

/** Builds a test that kubectl accepts unknown fields, at the root or in the spec, and can still explain the resource. */
const takesUnknown = (group: string, schema: Readonly<Record<string, unknown>>, unknown: string, explained: RegExp) => async (t: Test) => {
  await publish({ group, schema })
  t.equal(await apply(group, `${unknown}: {a: {b: 1}}`), '')
  t.equal(await apply(group, `${unknown}: {a: {b: 2}}`), '')
  t.match(await explain('widgets', group), explained)
}
const nested = 'preserve-unknown-properties in nested field for Testing'

t.test(
  'Custom Resource OpenAPI Publish, with x-kubernetes-preserve-unknown-fields in object',
  { skip: noKubectl() },
  takesUnknown('object.example.com', { type: 'object', ...keeps }, 'spec', /DESCRIPTION:.*<empty>/s),
)
t.test(
  'Custom Resource OpenAPI Publish, with x-kubernetes-preserve-unknown-fields at root',
  { skip: noKubectl() },
  takesUnknown('root.example.com', objectOf({ spec: objectOf({}) }, keeps), 'unknown', /KIND:.*Widget/s),
)
t.test(
  'Custom Resource OpenAPI Publish, with x-kubernetes-preserve-unknown-fields in embedded object',
  { skip: noKubectl() },
  takesUnknown(
    'embedded.example.com',
    objectOf({ spec: { type: 'object', ...keeps, description: 'Specification' } }, { description: nested }),
    'spec',
    new RegExp(`DESCRIPTION:.*${nested}`, 's'),
  ),
)
