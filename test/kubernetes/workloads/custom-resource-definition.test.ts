/**
 * The sig-api-machinery conformance tests for CustomResourceDefinitions (custom_resource_definition.go, crd_watch.go,
 * crd_selectable_fields.go).
 */
import t, { type Test } from 'tap'
import { conditionOf, define, definitionOf, definitionsPath, eventually, objectOf, widget } from '../../support/definitions.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const merge = patchHeaders('merge')
const widgets = '/apis/example.com/v1/widgets'
const named = `${definitionsPath}/widgets.example.com`
const text = { type: 'string' }

async function harnessOf(t: Test): Promise<ResourceHarness> {
  const harness = await createResourceHarness()
  t.teardown(() => harness.stop())
  return harness
}

t.test('Custom Resource Definition, create: a CRD can be created and deleted', async (t) => {
  const harness = await harnessOf(t)
  const made = await define(harness)
  t.equal(conditionOf(made, 'NamesAccepted'), 'True')
  await harness.must(200, 'DELETE', named)
  await eventually(harness, named, (_body, code) => code === 404)
})

t.test('Custom Resource Definition, list: CRDs can be listed and deleted by label', async (t) => {
  const harness = await harnessOf(t)
  for (let i = 0; i < 10; i++) {
    const definition = definitionOf({ plural: `kind${i}s`, kind: `Kind${i}` })
    definition.metadata.labels = i < 4 ? { chosen: 'yes' } : {}
    await harness.must(201, 'POST', definitionsPath, definition)
  }
  const names = async (query: string): Promise<string[]> =>
    (await harness.must(200, 'GET', `${definitionsPath}${query}`)).items.map(({ metadata }: Loose) => metadata.name)
  t.same(
    await names('?labelSelector=chosen=yes'),
    [0, 1, 2, 3].map((i) => `kind${i}s.example.com`),
  )
  await harness.must(200, 'DELETE', `${definitionsPath}?labelSelector=chosen=yes`)
  await eventually(harness, `${definitionsPath}?labelSelector=chosen=yes`, ({ items }) => items.length === 0)
  t.equal((await names('')).length, 6)
})

t.test('Custom Resource Definition, status sub-resource: status can be read, updated and patched', async (t) => {
  const harness = await harnessOf(t)
  const made = await define(harness)
  const path = `${named}/status`
  t.same(await harness.must(200, 'GET', path), made)
  const told = (reason: string) => ({ type: 'StatusUpdate', status: 'True', reason, message: '' })
  const conditions = [...made.status.conditions, told('Updated')]
  await harness.must(200, 'PUT', path, { ...made, status: { ...made.status, conditions } })
  t.match((await harness.must(200, 'GET', path)).status.conditions.at(-1), { type: 'StatusUpdate', reason: 'Updated' })
  await harness.must(200, 'PATCH', path, { status: { conditions: [...made.status.conditions, told('Patched')] } }, merge)
  t.match((await harness.must(200, 'GET', path)).status.conditions.at(-1), { type: 'StatusUpdate', reason: 'Patched' })
})

t.test('Custom Resource Definition, defaulting: on writes and on reads', async (t) => {
  const harness = await harnessOf(t)
  const schemaOf = (a: object, b: object) => objectOf({ a: { ...text, ...a }, b: { ...text, ...b } })
  await define(harness, { schema: schemaOf({}, {}) })
  await harness.must(201, 'POST', widgets, widget('first'))
  const change = (a: object, b: object) => harness.must(200, 'PATCH', named, { spec: definitionOf({ schema: schemaOf(a, b) }).spec }, merge)
  await change({ default: 'A' }, {})
  await eventually(harness, `${widgets}/first`, ({ a }) => a === 'A')
  t.match(await harness.must(201, 'POST', widgets, widget('second')), { a: 'A', b: undefined })
  await change({}, { default: 'B' })
  await eventually(harness, `${widgets}/second`, ({ b }) => b === 'B')
  t.match(await harness.must(200, 'GET', `${widgets}/second`), { a: 'A', b: 'B' }, 'a default applied on write is stored')
  t.match(await harness.must(200, 'GET', `${widgets}/first`), { a: undefined, b: 'B' }, 'a default applied on read is not stored')
})

t.test('Custom Resource Definition, discovery: customresourcedefinitions is a registered resource', async (t) => {
  const harness = await harnessOf(t)
  t.same(harness.registry.groups().find(({ group }) => group === 'apiextensions.k8s.io')?.versions, ['v1'])
  const kind = harness.registry.findResource({ group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' })
  t.match(kind, { kind: 'CustomResourceDefinition', shortNames: ['crd', 'crds'] })
})

t.test('Custom Resource Definition, watch: a watch reports creation, modification and deletion', async (t) => {
  const harness = await harnessOf(t)
  await define(harness)
  const watches = await Promise.all(['a', 'b'].map((name) => harness.watch(`${widgets}?watch=1&fieldSelector=metadata.name%3D${name}`)))
  for (const name of ['a', 'b']) {
    await harness.must(201, 'POST', widgets, widget(name))
    await harness.must(200, 'PATCH', `${widgets}/${name}`, { metadata: { labels: { dummy: 'test' } } }, merge)
    await harness.must(200, 'DELETE', `${widgets}/${name}`)
  }
  for (const [i, watcher] of watches.entries()) {
    const events = await watcher.next(3)
    t.same(
      events.map(({ type, object }) => [type, object.metadata.name]),
      ['ADDED', 'MODIFIED', 'DELETED'].map((type) => [type, ['a', 'b'][i]]),
    )
    watcher.close()
  }
})

t.test(
  'custom-resource-definition-field-selectors-list-watch-register-informers: each version has its own selectable fields',
  async (t) => {
    const harness = await harnessOf(t)
    const version = (name: string, storage: boolean) => ({
      name,
      served: true,
      storage,
      schema: { openAPIV3Schema: objectOf({ colour: text, ...(storage ? { size: text } : {}) }) },
      selectableFields: [{ jsonPath: '.colour' }, ...(storage ? [{ jsonPath: '.size' }] : [])],
    })
    await define(harness, { definition: { versions: [version('v1', true), version('v2', false)] } })
    const newer = '/apis/example.com/v2/widgets'
    const watcher = await harness.watch(`${newer}?watch=1&fieldSelector=colour%3Dblue`)
    for (const [name, colour, size] of [
      ['a', 'blue', 's'],
      ['b', 'green', 's'],
      ['c', 'blue', 'l'],
    ] as const)
      await harness.must(201, 'POST', widgets, { ...widget(name), colour, size })
    const select = async (path: string, selector: string) =>
      (await harness.must(200, 'GET', `${path}?fieldSelector=${encodeURIComponent(selector)}`)).items.map(
        ({ metadata }: Loose) => metadata.name,
      )
    t.same(await select(widgets, 'colour=blue,size=l'), ['c'])
    t.same(await select(newer, 'colour=blue'), ['a', 'c'])
    await harness.must(400, 'GET', `${newer}?fieldSelector=size%3Dl`)
    await harness.must(200, 'PATCH', `${widgets}/a`, { colour: 'green' }, merge)
    await harness.must(200, 'PATCH', `${widgets}/b`, { colour: 'blue' }, merge)
    await harness.must(200, 'DELETE', `${widgets}?fieldSelector=colour%3Dblue`)
    t.same(await select(widgets, 'colour!=blue'), ['a'])
    const seen = (await watcher.next(6)).map(({ type, object }) => `${type} ${object.metadata.name}`)
    t.same(seen.slice(0, 4), ['ADDED a', 'ADDED c', 'DELETED a', 'ADDED b'])
    t.same(seen.slice(4).sort(), ['DELETED b', 'DELETED c'])
    watcher.close()
  },
)
