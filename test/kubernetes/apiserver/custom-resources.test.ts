/** Custom resources: pruning, defaulting, validation, versions and printing, and the life cycle of their CRDs. */
import t, { type Test } from 'tap'
import { aggregatedDiscovery } from '../../../src/kubernetes/api/discovery/documents.js'
import { tableOf } from '../../../src/kubernetes/apiserver/response/table.js'
import {
  conditionOf,
  type DefinitionOptions,
  define,
  definitionOf,
  definitionsPath,
  eventually,
  objectOf,
  widget,
} from '../../support/definitions.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const path = '/apis/example.com/v1/widgets'
const named = `${definitionsPath}/widgets.example.com`
const merge = patchHeaders('merge')
const text = { type: 'string' }
const short = { type: 'string', maxLength: 2 }

async function harnessOf(t: Test, options?: DefinitionOptions): Promise<ResourceHarness> {
  const harness = await createResourceHarness()
  t.teardown(() => {
    harness.stop()
    if (harness.crashes.length > 0) throw harness.crashes[0]
  })
  await define(harness, options)
  return harness
}

/** Creates an object with this spec as a dry run. Returns `field: message` for each error, or the resulting spec if it is valid. */
async function validate(harness: ResourceHarness, spec: unknown): Promise<unknown> {
  const { code, body } = await harness.ask('POST', `${path}?dryRun=All`, widget('a', spec))
  if (code === 201) return body.spec
  return (body.details?.causes ?? [body]).map((cause: Loose) => `${cause.field}: ${cause.message}`).sort()
}

t.test('unknown fields are pruned, with warnings or strict errors', async (t) => {
  const harness = await harnessOf(t, {
    spec: {
      a: text,
      free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, properties: { b: objectOf({ c: text }) } },
      list: { type: 'array', items: objectOf({ a: text }) },
    },
  })
  const spec = { a: 'x', b: 1, free: { z: { y: 1 }, b: { c: 'x', d: 1 } }, list: [{ a: 'x', b: 1 }] }
  const made = await harness.ask('POST', path, { ...widget('a', spec), other: 1 })
  t.same(made.body.spec, { a: 'x', free: { z: { y: 1 }, b: { c: 'x' } }, list: [{ a: 'x' }] })
  t.notOk('other' in made.body)
  const unknown = ['other', 'spec.b', 'spec.free.b.d', 'spec.list[0].b'].map((one) => `unknown field "${one}"`)
  t.same(made.warnings, unknown)
  const refused = await harness.ask('POST', `${path}?fieldValidation=Strict`, { ...widget('b', spec), other: 1 })
  t.equal(refused.code, 400)
  t.equal(refused.body.message, `Widget in version "v1" cannot be handled as a Widget: strict decoding error: ${unknown.join(', ')}`)
  const twice = '{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"c","x":1},"spec":{"a":"1","a":"2"}}'
  t.match(
    (await harness.ask('POST', `${path}?fieldValidation=Strict`, twice)).body.message,
    /duplicate field "spec.a", unknown field "metadata.x"$/,
  )
})

t.test('a body must have the right kind and apiVersion', async (t) => {
  const harness = await harnessOf(t)
  const { kind: _kind, ...kindless } = widget('a')
  t.match(await harness.ask('POST', path, kindless), {
    code: 400,
    body: { message: /^the object provided is unrecognized .*Object 'Kind' is missing in/ },
  })
  t.match(await harness.ask('POST', path, { ...widget('a'), apiVersion: 'example.com/v2' }), {
    code: 400,
    body: { message: 'the API version in the data (example.com/v2) does not match the expected API version (example.com/v1)' },
  })
  t.match(await harness.ask('POST', path, { ...widget('a'), kind: 'Gadget' }), {
    code: 422,
    body: { message: 'Gadget.example.com "a" is invalid: kind: Invalid value: "Gadget": must be Widget' },
  })
})

t.test('defaults are applied, also to objects stored before the default existed', async (t) => {
  const harness = await harnessOf(t, {
    spec: {
      a: text,
      n: { ...text, nullable: true },
      d: { ...text, default: 'x' },
      o: objectOf({ i: { type: 'integer', default: 5 } }, { default: {} }),
    },
  })
  const made = await harness.must(201, 'POST', path, widget('a', { a: null, n: null, d: null }))
  t.same(made.spec, { n: null, d: 'x', o: { i: 5 } }, 'null means unset in a field that is not nullable')
  const later = definitionOf({ spec: { n: { ...text, nullable: true }, late: { ...text, default: 'now' } } })
  await harness.must(200, 'PATCH', named, { spec: later.spec }, merge)
  const read = await harness.must(200, 'GET', `${path}/a`)
  t.same(read.spec, { late: 'now', n: null }, 'a read applies the current schema')
})

t.test('each schema keyword has its own error message', async (t) => {
  const harness = await harnessOf(t, {
    spec: {
      s: { ...text, minLength: 2, maxLength: 4, pattern: '^[a-z]+$' },
      e: { ...text, enum: ['a', 'b'] },
      x: { type: 'integer', minimum: 0, exclusiveMinimum: true, maximum: 9, multipleOf: 2 },
      i: { 'x-kubernetes-int-or-string': true },
      l: { type: 'array', maxItems: 1, items: text },
      m: { type: 'object', minProperties: 1, additionalProperties: { type: 'integer' } },
      r: objectOf({ a: text }, { required: ['a'] }),
      f: { ...text, format: 'ipv4' },
      one: objectOf({ a: text, b: text }, { oneOf: [{ required: ['a'] }, { required: ['b'] }] }),
      not: { type: 'integer', not: { enum: [7] } },
    },
  })
  for (const [spec, wrong] of [
    [{ s: 'a' }, ['spec.s: Invalid value: "a": spec.s in body should be at least 2 chars long']],
    [{ s: 'abcde' }, ['spec.s: Too long: may not be more than 4 bytes']],
    [{ s: 'AB' }, ['spec.s: Invalid value: "AB": spec.s in body should match \'^[a-z]+$\'']],
    [{ s: 1 }, ['spec.s: Invalid value: "integer": spec.s in body must be of type string: "integer"']],
    [{ e: 'c' }, ['spec.e: Unsupported value: "c": supported values: "a", "b"']],
    [{ x: 0 }, ['spec.x: Invalid value: 0: spec.x in body should be greater than 0']],
    [{ x: 10 }, ['spec.x: Invalid value: 10: spec.x in body should be less than or equal to 9']],
    [{ x: 3 }, ['spec.x: Invalid value: 3: spec.x in body should be a multiple of 2']],
    [{ i: 1.5 }, ['spec.i: Invalid value: "number": spec.i in body must be of type integer,string: "number"']],
    [{ l: ['a', 'b'] }, ['spec.l: Too many: 2: must have at most 1 item']],
    [{ m: {} }, ['spec.m: Invalid value: 0: spec.m in body should have at least 1 properties']],
    [{ r: {} }, ['spec.r.a: Required value']],
    [{ f: '300.1.1.1' }, ['spec.f: Invalid value: "300.1.1.1": spec.f in body must be of type ipv4: "300.1.1.1"']],
    [
      { one: { a: '1', b: '1' } },
      ['<nil>: Invalid value: "": "spec.one" must validate one and only one schema (oneOf). Found 2 valid alternatives'],
    ],
    [{ not: 7 }, ['<nil>: Invalid value: "": "spec.not" must not validate the schema (not)']],
  ] as const)
    t.same(await validate(harness, spec), wrong, JSON.stringify(spec))
  const good = { e: 'a', f: '1.2.3.4', i: 'any', s: 'abc', x: 4 }
  t.same(await validate(harness, good), good)
})

t.test('embedded resources have their kind and metadata validated', async (t) => {
  const harness = await harnessOf(t, {
    spec: { t: { type: 'object', 'x-kubernetes-embedded-resource': true, 'x-kubernetes-preserve-unknown-fields': true } },
  })
  t.same(await validate(harness, { t: {} }), ['spec.t.apiVersion: Required value', 'spec.t.kind: Required value'])
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { labels: { a: 'b' }, odd: 1 }, spec: { any: 1 } }
  t.same(await validate(harness, { t: pod }), { t: { ...pod, metadata: { labels: { a: 'b' } } } })
  t.match(await validate(harness, { t: { ...pod, metadata: { labels: { 'a b': 'c' } } } }), [
    /^spec.t.metadata.labels: Invalid value: "a b"/,
  ])
})

t.test('set and map lists reject duplicates', async (t) => {
  const map = {
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['k'],
    items: objectOf({ k: text }, { required: ['k'] }),
  }
  const harness = await harnessOf(t, { spec: { set: { type: 'array', 'x-kubernetes-list-type': 'set', items: text }, map } })
  t.same(await validate(harness, { set: ['a', 'a', 'a', 'b'], map: [{ k: 'x' }, { k: 'y' }, { k: 'x' }] }), [
    'spec.map[2]: Duplicate value: {"k":"x"}',
    'spec.set[1]: Duplicate value: "a"',
  ])
})

t.test('validation ratcheting allows unchanged values under a stricter schema', async (t) => {
  const items = (v: object) => ({
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['k'],
    items: objectOf({ k: text, v }, { required: ['k'] }),
  })
  const harness = await harnessOf(t, { spec: { a: text, b: text, m: items(text), l: { type: 'array', items: text } } })
  await harness.must(201, 'POST', path, widget('a', { a: 'long', b: 'long', m: [{ k: '1', v: 'long' }], l: ['long'] }))
  const stricter = definitionOf({ spec: { a: short, b: short, m: items(short), l: { type: 'array', items: short } } })
  await harness.must(200, 'PATCH', named, { spec: stricter.spec }, merge)
  await harness.must(
    200,
    'PATCH',
    `${path}/a`,
    {
      spec: {
        b: 'ok',
        m: [
          { k: '2', v: 'x' },
          { k: '1', v: 'long' },
        ],
      },
    },
    merge,
  )
  await harness.must(422, 'PATCH', `${path}/a`, { spec: { b: 'longer' } }, merge)
  await harness.must(422, 'PATCH', `${path}/a`, { spec: { l: ['long', 'x'] } }, merge)
})

t.test('the status and scale subresources update only their own fields', async (t) => {
  const scale = { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size', labelSelectorPath: '.status.selector' }
  const harness = await harnessOf(t, { spec: { size: { type: 'integer' }, a: text }, version: { subresources: { status: {}, scale } } })
  const made = await harness.must(201, 'POST', path, widget('a', { size: 1 }, { status: { size: 9 } }))
  t.notOk('status' in made, 'a create drops the status')
  const change = { metadata: { labels: { a: 'b' } }, spec: { size: 7 }, status: { size: 3, selector: 'a=b' } }
  const patched = await harness.must(200, 'PATCH', `${path}/a/status`, change, merge)
  t.match(patched, { metadata: { generation: 1, labels: undefined }, spec: { size: 1 }, status: { size: 3 } })
  await harness.must(200, 'PATCH', `${path}/a/status`, { metadata: { labels: { '-': 'not looked at' } } }, merge)
  t.match(await harness.must(200, 'GET', `${path}/a/scale`), {
    kind: 'Scale',
    spec: { replicas: 1 },
    status: { replicas: 3, selector: 'a=b' },
  })
  t.match(await harness.must(200, 'PATCH', `${path}/a/scale`, { spec: { replicas: 4 } }, merge), { spec: { replicas: 4 } })
  const now = await harness.must(200, 'GET', `${path}/a`)
  t.match(now, { metadata: { generation: 2 }, spec: { size: 4 } })
  await harness.must(200, 'PATCH', `${path}/a/scale`, { spec: { replicas: 4 } }, merge)
  t.equal((await harness.must(200, 'GET', `${path}/a`)).metadata.generation, 2, 'scaling to the same size is a no-op')
  t.same(
    now.metadata.managedFields.map(({ subresource }: Loose) => subresource),
    ['scale', undefined, 'status'],
  )
  t.match(await harness.ask('PATCH', `${path}/a/scale`, { spec: { replicas: -1 } }, merge), {
    code: 422,
    body: { message: 'Widget.example.com "a" is invalid: .spec.size: Invalid value: -1: should be a non-negative integer' },
  })
  await harness.must(200, 'PATCH', `${path}/a`, { spec: { size: null } }, merge)
  t.match(await harness.ask('GET', `${path}/a/scale`), {
    code: 500,
    body: { message: /the spec replicas field ".spec.size" does not exist/ },
  })
})

t.test("an object can be read in every served version, pruned by that version's schema", async (t) => {
  const version = (name: string, storage: boolean, properties: object, more = {}) => ({
    name,
    served: true,
    storage,
    schema: { openAPIV3Schema: objectOf({ spec: objectOf({ a: text, ...properties }) }) },
    ...more,
  })
  const versions = [
    version('v1', true, { old: text }),
    version('v1beta1', false, {}, { deprecated: true }),
    version('v2', false, { neu: text }),
  ]
  const harness = await harnessOf(t, { definition: { versions } })
  const watcher = await harness.watch('/apis/example.com/v2/widgets?watch=1')
  await harness.must(201, 'POST', path, widget('a', { a: '1', old: '2' }))
  t.match(await watcher.next(), [{ type: 'ADDED', object: { apiVersion: 'example.com/v2', spec: { a: '1', old: undefined } } }])
  watcher.close()
  t.same((await harness.must(200, 'GET', '/apis/example.com/v2/widgets/a')).spec, { a: '1' })
  t.same((await harness.ask('GET', '/apis/example.com/v1beta1/widgets/a')).warnings, [
    'example.com/v1beta1 Widget is deprecated; use example.com/v2 Widget',
  ])
  const stored = [version('v1', false, { old: text }, { served: false }), version('v2', true, { neu: { ...text, default: 'n' } })]
  t.match(await harness.must(200, 'PATCH', named, { spec: { versions: stored } }, merge), { status: { storedVersions: ['v1', 'v2'] } })
  await harness.must(404, 'GET', `${path}/a`)
  const before = await harness.must(200, 'GET', '/apis/example.com/v2/widgets/a')
  const after = await harness.must(200, 'PATCH', '/apis/example.com/v2/widgets/a', {}, merge)
  t.not(after.metadata.resourceVersion, before.metadata.resourceVersion, 'a no-op write migrates the object to the new storage version')
  t.equal(
    (await harness.must(200, 'PATCH', '/apis/example.com/v2/widgets/a', {}, merge)).metadata.resourceVersion,
    after.metadata.resourceVersion,
  )
  t.match(await harness.ask('PATCH', named, { spec: { versions: [stored[1]] } }, merge), {
    code: 422,
    body: { message: /status.storedVersions\[0\]: Invalid value: "v1": missing from spec.versions/ },
  })
})

t.test('printer columns evaluate their JSONPaths', async (t) => {
  const column = (type: string, jsonPath: string) => ({ name: jsonPath, type, jsonPath })
  const additionalPrinterColumns = [
    column('string', '.spec.s'),
    column('integer', '.spec.n'),
    column('string', '.spec.l[*]'),
    column('string', '.status.conditions[?(@.type=="Ready")].status'),
    column('string', '.spec.o'),
    column('date', '.spec.d'),
    column('integer', '.spec.s'),
    column('string', '.spec.none'),
    column('string', '.metadata.labels.a\\.b/c'),
  ]
  const anything = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
  const harness = await harnessOf(t, { schema: objectOf({ spec: anything, status: anything }), version: { additionalPrinterColumns } })
  const spec = { s: 'text', n: 5, l: ['p', 'q'], o: { k: [1] }, d: '1970-01-01T00:00:00Z' }
  const status = {
    conditions: [
      { type: 'A', status: 'False' },
      { type: 'Ready', status: 'True' },
    ],
  }
  const object = widget('a', spec, { status, metadata: { name: 'a', labels: { 'a.b/c': 'label' } } })
  const kind = harness.registry.findKind({ group: 'example.com', version: 'v1', kind: 'Widget' })
  const served = { object, json: () => JSON.stringify(object) }
  const table = JSON.parse(tableOf(kind?.strategy, {}, [served], { version: 'v1', include: 'None', now: 60_000, headers: true }))
  t.same(table.rows[0].cells, ['a', 'text', 5, 'p', 'True', '{"k":[1]}', '60s', null, null, 'label'])
  t.equal(table.columnDefinitions.length, 10)
})

t.test("field selectors support the CRD's selectableFields", async (t) => {
  const selectableFields = [{ jsonPath: '.spec.colour' }, { jsonPath: '.spec.size' }]
  const harness = await harnessOf(t, { spec: { colour: text, size: { type: 'integer' } }, version: { selectableFields } })
  for (const [name, spec] of [
    ['a', { colour: 'red', size: 1 }],
    ['b', { colour: 'blue' }],
    ['c', {}],
  ] as const)
    await harness.must(201, 'POST', path, widget(name, spec))
  const select = async (selector: string) =>
    (await harness.must(200, 'GET', `${path}?fieldSelector=${selector}`)).items.map(({ metadata }: Loose) => metadata.name)
  t.same(await select('spec.colour=red'), ['a'])
  t.same(await select('spec.colour!=red'), ['b', 'c'])
  t.same(await select('spec.size=1,spec.colour=red'), ['a'])
  t.match(await harness.ask('GET', `${path}?fieldSelector=spec.other=1`), {
    code: 400,
    body: { message: 'field label not supported: spec.other' },
  })
})

t.test('a CRD with conflicting names is established only after its rival is deleted', async (t) => {
  const harness = await harnessOf(t, { names: { shortNames: ['w'] } })
  const rival = definitionOf({ plural: 'wodgets', names: { shortNames: ['w', 'wo'] } })
  await harness.must(201, 'POST', definitionsPath, rival)
  const other = `${definitionsPath}/wodgets.example.com`
  const refused = await eventually(harness, other, (body) => conditionOf(body, 'NamesAccepted') === 'False')
  t.match(refused.status.conditions, [
    { type: 'NamesAccepted', reason: 'ListKindConflict', message: '"WidgetList" is already in use' },
    { type: 'Established', status: 'False', reason: 'NotAccepted' },
  ])
  await harness.must(404, 'GET', '/apis/example.com/v1/wodgets')
  await harness.must(200, 'DELETE', named)
  await eventually(harness, other, (body) => conditionOf(body, 'Established') === 'True')
  await harness.must(200, 'GET', '/apis/example.com/v1/wodgets')
})

t.test('a deleted CRD remains until its last object is gone', async (t) => {
  const harness = await harnessOf(t)
  await harness.must(201, 'POST', path, { ...widget('held'), metadata: { name: 'held', finalizers: ['example.com/hold'] } })
  await harness.must(201, 'POST', path, widget('free'))
  const deleted = await harness.must(200, 'DELETE', named)
  t.same(deleted.metadata.finalizers, ['customresourcecleanup.apiextensions.k8s.io'])
  t.equal(conditionOf(deleted, 'Terminating'), 'True')
  await eventually(harness, `${path}/free`, (_body, code) => code === 404)
  t.match(await harness.ask('POST', path, widget('late')), {
    code: 403,
    body: { message: /create not allowed while custom resource definition is terminating$/ },
  })
  await harness.must(200, 'GET', named)
  await harness.must(200, 'PATCH', `${path}/held`, { metadata: { finalizers: null } }, merge)
  await eventually(harness, named, (_body, code) => code === 404)
  await harness.must(404, 'GET', path)
})

t.test('aggregated discovery lists custom groups in name order', async (t) => {
  const harness = await harnessOf(t, { version: { subresources: { status: {} } } })
  const spec = { ...definitionOf().spec, group: 'a.example.com' } as Loose
  await harness.must(201, 'POST', definitionsPath, { ...definitionOf(), metadata: { name: 'widgets.a.example.com' }, spec })
  await eventually(harness, '/apis/a.example.com/v1/widgets', (_body, code) => code === 200)
  const { items } = aggregatedDiscovery(harness.registry, 'apis')
  const responseKind = (group: string) => ({ group, version: 'v1', kind: 'Widget' })
  t.match(items.slice(-2), [
    { metadata: { name: 'a.example.com' }, versions: [{ resources: [{ responseKind: responseKind('a.example.com') }] }] },
    {
      metadata: { name: 'example.com' },
      versions: [{ resources: [{ subresources: [{ subresource: 'status', responseKind: responseKind('example.com') }] }] }],
    },
  ])
})

t.test("a watch ends when the CRD's spec changes or the CRD is deleted", async (t) => {
  const harness = await harnessOf(t, { spec: { a: text } })
  const watcher = await harness.watch(`${path}?watch=1`)
  await harness.must(200, 'PATCH', named, { metadata: { labels: { a: 'b' } } }, merge)
  await harness.pass(5_000)
  await harness.must(201, 'POST', path, widget('a'))
  t.match(await watcher.next(), [{ type: 'ADDED' }], 'a label change does not end the watch')
  await harness.must(200, 'PUT', named, {
    ...(await harness.must(200, 'GET', named)),
    spec: definitionOf({ spec: { a: text, b: text } }).spec,
  })
  await harness.must(201, 'POST', path, widget('b'))
  const later = await harness.watch(`${path}?watch=1`)
  await later.next(2)
  t.match(await harness.until(watcher.rest()), { events: [{ type: 'ADDED', object: { metadata: { name: 'b' } } }], error: undefined })
  await harness.must(201, 'POST', path, widget('c'))
  t.match(await later.next(), [{ type: 'ADDED' }], 'a watch started after the change continues')
  await harness.must(200, 'DELETE', named)
  const { events, error } = await harness.until(later.rest())
  t.same(
    events.map(({ type }) => type),
    ['DELETED', 'DELETED', 'DELETED'],
    'the watch sees the objects deleted',
  )
  t.equal(error, undefined)
})
