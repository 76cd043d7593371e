/** Results of writes that `npm run oracle` saw on kube-apiserver 1.34. Where 1.36 differs, the value comes from its source. */
import t from 'tap'
import { withEdit } from '../oracle/seeded/edits.js'
import { collectionOf, samplesOf } from '../oracle/seeded/samples.js'
import type { Loose } from '../support/resource-harness.js'
import { createResourceHarness, patchHeaders } from '../support/resource-harness.js'

const harness = await createResourceHarness()
t.teardown(() => harness.stop())
const samples = samplesOf('1.36')
let count = 0

/** Returns requests for a new object. `changes` maps dotted paths in the sample to values. Time passes before each request. */
function subject(title: string, ownName = `case-${++count}`) {
  const { kind, object } = samples.find((sample) => sample.title === title)
  const name = kind.kind === 'CustomResourceDefinition' ? 'widgets.oracle.test' : ownName
  const collection = collectionOf(kind).replace(/namespaces\/\w+/, 'namespaces/default')
  const base = JSON.parse(JSON.stringify({ ...object, metadata: { name }, status: undefined }).replaceAll('NAME', 'oracle'))
  const pathOf = (dotted: string) => dotted.split('.').map((key) => (/^\d+$/.test(key) ? Number(key) : key))
  const bodyOf = (changes: object) => Object.entries(changes).reduce((all, [at, value]) => withEdit(all, { path: pathOf(at), value }), base)
  const ask = async (...request: Parameters<typeof harness.ask>): Promise<Loose> => {
    await harness.pass(2_000)
    return (await harness.ask(...request)).body
  }
  const patch = (type: Parameters<typeof patchHeaders>[0], body: object, subresource = '', manager = 'patcher') =>
    ask('PATCH', `${collection}/${name}${subresource}?fieldManager=${manager}`, body, patchHeaders(type))
  return {
    patch,
    create: (changes = {}) => ask('POST', `${collection}?fieldManager=creator`, bodyOf(changes)),
    apply: (changes = {}) => patch('apply', bodyOf(changes), '', 'applier'),
  }
}

const managersOf = ({ metadata }: Loose): string[] => metadata.managedFields.map(({ manager }) => manager)

await harness.ask('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })

t.test('repeating an apply with an empty list writes nothing, and a change still does', async (t) => {
  for (const [title, path] of Object.entries({
    role: 'rules',
    'cluster-role': 'rules',
    'endpoint-slice': 'ports',
    'csi-node': 'spec.drivers',
    'limit-range': 'spec.limits',
    'pod-template': 'template.spec.volumes.3.projected.sources',
    definition: 'spec.versions.0.schema.openAPIV3Schema.properties.spec.properties.args.items.enum',
  })) {
    const { apply } = subject(title)
    await apply({ [path]: [] })
    const { metadata } = await apply({ [path]: [] })
    t.strictSame((await apply({ [path]: [] })).metadata, metadata, title)
    t.ok(Number((await apply({ 'metadata.labels.a': 'b' })).metadata.resourceVersion) > Number(metadata.resourceVersion))
  }
})

t.test('the generation follows the rule of each kind', async (t) => {
  const afterTwo = async (title: string, first: object, second = first): Promise<number> => {
    const { apply } = subject(title)
    await apply(first)
    return (await apply(second)).metadata.generation
  }
  t.equal(await afterTwo('network-policy', {}), 1)
  t.equal(await afterTwo('network-policy', { 'spec.egress.0.ports': [] }), 2)
  t.equal(await afterTwo('validating-webhook', { 'webhooks.0.rules': [] }), 2)
  t.equal(await afterTwo('endpoint-slice', {}, { 'metadata.labels.a': 'b' }), 2)
  t.equal(await afterTwo('config-map', { 'metadata.generation': 7 }), 7)
})

t.test('fields that Go writes as null take part in patches', async (t) => {
  const claim = subject('volume-claim')
  await claim.create()
  t.equal((await claim.apply()).message, 'Apply failed with 1 conflict: conflict with "creator" using v1: .spec.dataSource')
  const role = subject('role')
  await role.create({ rules: [] })
  t.equal((await role.patch('json', [{ op: 'remove', path: '/rules' }])).kind, 'Role')
})

t.test('an empty list inside an atomic value changes its owner', async (t) => {
  const { create, patch } = subject('role')
  await create()
  t.strictSame(managersOf(await patch('json', [{ op: 'add', path: '/rules/0/resourceNames', value: [] }])), ['patcher'])
})

t.test('an immutable spec may gain an empty list or respell a quantity, but not gain an empty struct', async (t) => {
  const { create, patch } = subject('pod')
  await create()
  const change = (fields: object) => patch('strategic', { spec: { containers: [{ name: 'app', ...fields }] } })
  t.equal((await change({ command: [], resources: { limits: { memory: '1073741824' } } })).kind, 'Pod')
  t.match((await change({ securityContext: { seLinuxOptions: {} } })).message, 'pod updates may not change fields')
  t.match((await change({ resources: { limits: { memory: '2Gi' } } })).message, 'pod updates may not change fields')
})

t.test("an apply validates a custom resource's nulls, where a create prunes them", async (t) => {
  await subject('definition').apply()
  t.strictSame((await subject('widget').create({ spec: { args: null } })).spec, { replicas: 1 })
  t.match((await subject('widget').apply({ spec: { args: null } })).message, 'spec.args in body must be of type array: "null"')
  t.strictSame((await subject('widget').apply({ spec: { note: null, replicas: null } })).spec, { note: null, replicas: 1 })
  const { apply, patch } = subject('widget')
  await apply()
  t.strictSame((await apply({ 'spec.settings': {} })).spec.settings, {}, 'a map that pruning empties is no null')
  t.equal((await patch('apply', { apiVersion: 'oracle.test/v1', kind: 'Widget', status: null }, '/status')).kind, 'Widget')
})

t.test('status and the main resource stay apart', async (t) => {
  const service = subject('service-balanced')
  await service.create()
  await service.patch('merge', { status: { loadBalancer: { ingress: [{ ip: '192.0.2.2' }] } } }, '/status')
  const changed = await service.patch('merge', { spec: { type: 'NodePort', loadBalancerSourceRanges: null } })
  t.strictSame(changed.status.loadBalancer, {})
  const set = subject('daemon-set')
  const { annotations } = (await set.create()).metadata
  t.strictSame((await set.patch('merge', { metadata: { annotations: null } }, '/status')).metadata.annotations, annotations)
  t.strictSame((await subject('service-cidr').create({ 'status.conditions.0.type': 'Ready' })).status, {})
  const request = subject('signing-request')
  await request.create({ 'metadata.labels.a': 'b' })
  const approved = await request.patch('merge', { status: { conditions: [{ type: 'Approved', status: 'True' }] } }, '/approval')
  t.strictSame(managersOf(approved), ['creator', 'patcher'])
})

t.test('an autoscaler can be written in both versions', async (t) => {
  const [v1, v2] = [subject('autoscaler-v1', 'both'), subject('autoscaler', 'both')]
  const { spec } = await v2.apply()
  t.equal((await v1.patch('merge', { status: { desiredReplicas: 3 } }, '/status')).status.desiredReplicas, 3)
  t.strictSame((await v2.patch('merge', {})).spec, spec, 'a status write keeps the order of the metrics')
  t.equal((await v2.apply({ 'spec.metrics': null })).spec.metrics.length, 1)
})

t.test("errors have upstream's text", async (t) => {
  for (const [title, changes, text] of [
    ['node', { kind: 'a"' }, 'no kind "a\\"" is registered for version "v1" in scheme "pkg/api/legacyscheme/scheme.go:30"'],
    ['service', { 'spec.type': '<type>' }, 'spec.type: Unsupported value: "\\u003ctype\\u003e"'],
    ['service', { 'spec.ports.0.name': '<name>' }, 'spec.ports[0].name: Invalid value: "<name>"'],
    ['secret-docker', { data: { '.dockerconfigjson': btoa('{a') } }, "invalid character 'a' looking for beginning of object key string"],
    ['definition', { 'spec.versions.0.schema.openAPIV3Schema.not': {} }, 'Invalid value: {"ID":"","Schema":"","Ref":null,'],
  ] as const)
    t.match((await subject(title).create(changes)).message, text)
})

t.test('duplicate owners are removed before admission in a create or an update, and after it in a patch', async (t) => {
  const [b, a] = ['b', 'a'].map((uid) => ({ apiVersion: 'v1', kind: 'Secret', name: uid, uid }))
  const body = { metadata: { name: 'owned', ownerReferences: [b, a, b, a, b] } }
  const path = '/api/v1/namespaces/default/configmaps'
  for (const [when, ...request] of [
    ['', 'POST', path, body],
    ['', 'PUT', `${path}/owned`, body],
    [' after mutating admission happens', 'PATCH', `${path}/owned`, body, patchHeaders('merge')],
  ]) {
    const { warnings, body: stored } = await harness.ask(...request)
    t.strictSame(stored.metadata.ownerReferences, [b, a])
    t.match(warnings[0], new RegExp(`duplicate entries${when};.*observed: b, a, b$`))
  }
})

t.test("odd names get upstream's messages", async (t) => {
  const pod = await subject('pod-scheduling').create({ 'spec.runtimeClassName': 'a%', 'spec.priorityClassName': undefined })
  t.match(pod, { code: 500, message: `invalid resource name "a%": [may not contain '%']` })
  const quota = await subject('resource-quota').create({ 'spec.scopeSelector.matchExpressions.0.scopeName': '<' })
  t.match(quota.message, 'scopeName: Invalid value: "\\u003c": unsupported scope')
})
