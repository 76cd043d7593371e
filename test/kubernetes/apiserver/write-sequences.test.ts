/** Results of writes that `npm run oracle` saw on kube-apiserver 1.34. Where 1.36 differs, the value comes from its source. */
import t from 'tap'
import { withEdit } from '../../oracle/seeded/edits.js'
import { collectionOf, samplesOf } from '../../oracle/seeded/samples.js'
import type { Loose } from '../../support/resource-harness.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const harness = await createResourceHarness()
const older = await createResourceHarness({ gates: { kubernetesVersion: '1.34' } })
t.teardown(() => Promise.all([harness.stop(), older.stop()]))
const samples = samplesOf('1.36')
let count = 0

/** Returns requests for a new object. `changes` maps dotted paths in the sample to values. Time passes before each request. */
function subject(title: string, ownName = `case-${++count}`, server = harness) {
  const { kind, object } = samples.find((sample) => sample.title === title)
  const name = kind.kind === 'CustomResourceDefinition' ? 'widgets.oracle.test' : ownName
  const collection = collectionOf(kind).replace(/namespaces\/\w+/, 'namespaces/default')
  const base = JSON.parse(JSON.stringify({ ...object, metadata: { name }, status: undefined }).replaceAll('NAME', 'oracle'))
  const pathOf = (dotted: string) => dotted.split('.').map((key) => (/^\d+$/.test(key) ? Number(key) : key))
  const bodyOf = (changes: object) => Object.entries(changes).reduce((all, [at, value]) => withEdit(all, { path: pathOf(at), value }), base)
  const ask = async (...request: Parameters<typeof harness.ask>): Promise<Loose> => {
    await server.pass(2_000)
    return (await server.ask(...request)).body
  }
  const patch = (type: Parameters<typeof patchHeaders>[0], body: object, subresource = '', manager = 'patcher') =>
    ask('PATCH', `${collection}/${name}${subresource}?fieldManager=${manager}`, body, patchHeaders(type))
  return {
    patch,
    path: `${collection}/${name}`,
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

t.test('of several applies that race to create an object, the later ones update it', async (t) => {
  const apply = (manager: string) => {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'raced' }, data: { [manager]: 'set' } }
    return harness.ask('PATCH', `/api/v1/namespaces/default/configmaps/raced?fieldManager=${manager}`, body, patchHeaders('apply'))
  }
  const responses = await Promise.all(['a', 'b', 'c'].map(apply))
  t.strictSame(responses.map(({ code }) => code).sort(), [200, 200, 201])
  t.strictSame((await harness.ask('GET', '/api/v1/namespaces/default/configmaps/raced')).body.data, { a: 'set', b: 'set', c: 'set' })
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
  const runtimeClass = await subject('runtime-class', 'escaped', older).create({ 'scheduling.tolerations.0.effect': '<' })
  t.match(runtimeClass.message, 'scheduling.tolerations.tolerations[0].effect: Invalid value: "\\u003c"')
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

t.test('an empty list inside an atomic struct does not change its owner', async (t) => {
  const binding = subject('admission-binding')
  await binding.apply({ 'spec.matchResources.excludeResourceRules': [] })
  t.strictSame(managersOf(await binding.patch('merge', { spec: { matchResources: { excludeResourceRules: [] } } })), ['applier'])
  const webhook = subject('mutating-webhook')
  await webhook.apply({ 'webhooks.0.namespaceSelector': {} })
  const emptyLabels = [{ op: 'add', path: '/webhooks/0/namespaceSelector/matchLabels', value: {} }]
  t.strictSame(managersOf(await webhook.patch('json', emptyLabels)), ['applier'])
})

t.test('an apply prunes the same fields when managers use several versions', async (t) => {
  const [v1, v2] = [subject('autoscaler-v1', 'pruned'), subject('autoscaler', 'pruned')]
  await v2.apply()
  t.equal((await v1.apply()).spec.minReplicas, 1)
  // Only 1.34 turns an emptied map into null.
  const [definition, typed, free] = ['definition', 'widget', 'widget-schemaless'].map((title) => subject(title, 'pruned', older))
  await definition.apply()
  await free.apply()
  await typed.patch('apply', { apiVersion: 'oracle.test/v1', kind: 'Widget', status: { replicas: 1 } }, '/status')
  t.strictSame((await free.apply({ spec: null })).spec, { replicas: 1 })
})

t.test("autoscaling/v1 has every source of an autoscaler's metric, whatever its type", async (t) => {
  const [v1, v2] = [subject('autoscaler-v1', 'sources'), subject('autoscaler', 'sources')]
  const object = { describedObject: { kind: 'Pod', name: 'a' }, metric: { name: 'a' }, current: { value: '0', averageValue: '2' } }
  await v2.create()
  await v2.patch('merge', { status: { currentMetrics: [{ resource: {}, object }] } }, '/status')
  const { annotations } = (await v1.patch('merge', { status: { desiredReplicas: 3 } }, '/status')).metadata
  t.equal(
    annotations['autoscaling.alpha.kubernetes.io/current-metrics'],
    '[{"type":"","object":{"target":{"kind":"Pod","name":"a"},"metricName":"a","currentValue":"0","averageValue":"2"},' +
      '"resource":{"name":"","currentAverageValue":"0"}}]',
  )
  const [metric] = (await v2.patch('merge', {})).status.currentMetrics
  t.strictSame(metric, { type: '', object, resource: { name: '', current: { averageValue: '0' } } })
})

t.test('a CPU utilization written through autoscaling/v1 gets an average value only in the second write', async (t) => {
  const [v1, v2] = [subject('autoscaler-v1', 'cpu'), subject('autoscaler', 'cpu')]
  await v1.create()
  for (const more of [{}, { averageValue: '0' }]) {
    await v1.patch('merge', { status: { currentCPUUtilizationPercentage: 70 } }, '/status')
    t.strictSame((await harness.ask('GET', v2.path)).body.status.currentMetrics[0].resource.current, { averageUtilization: 70, ...more })
  }
})

t.test('an empty patch through autoscaling/v1 moves the CPU metric to the end, once', async (t) => {
  const [v1, v2] = [subject('autoscaler-v1', 'order'), subject('autoscaler', 'order')]
  const [cpu] = (await v2.create()).spec.metrics
  const { resourceVersion } = (await v1.patch('merge', {})).metadata
  t.strictSame((await harness.ask('GET', v2.path)).body.spec.metrics.at(-1), cpu)
  t.equal((await v1.patch('merge', {})).metadata.resourceVersion, resourceVersion)
})

t.test("a type warning's fieldRef must parse as JSONPath", async (t) => {
  const { create, patch } = subject('admission-policy')
  await create()
  for (const [fieldRef, error] of Object.entries({
    'spec.validations[0].expression': undefined,
    '.a[?(@.b=1)]': undefined,
    '../a': "unrecognized character in action: U+002F '/'",
    'a[0': 'unterminated array',
    '....a': 'invalid multiple recursive descent',
    '-a': 'cannot parse number -',
    '"a': 'unterminated quoted string',
  })) {
    const { message } = await patch('merge', { status: { typeChecking: { expressionWarnings: [{ fieldRef, warning: 'a' }] } } }, '/status')
    t.equal(message?.replace(/.*invalid JSONPath: /, ''), error, fieldRef)
  }
})

t.test('every host address of a further ServiceCIDR is allocated', async (t) => {
  const server = await createResourceHarness({ settings: { serviceCidrs: ['10.0.0.0/30'] } })
  t.teardown(() => server.stop())
  await server.must(201, 'POST', '/apis/networking.k8s.io/v1/servicecidrs', {
    metadata: { name: 'more' },
    spec: { cidrs: ['10.1.0.0/30'] },
  })
  const addresses = []
  for (const name of ['a', 'b', 'c', 'd']) {
    const { body } = await server.ask('POST', '/api/v1/namespaces/default/services', {
      metadata: { name },
      spec: { ports: [{ port: 80 }] },
    })
    addresses.push(body.spec?.clusterIP)
  }
  t.strictSame(addresses.sort(), ['10.0.0.2', '10.1.0.1', '10.1.0.2', undefined])
})

t.test('autoscaling/v1 ignores an annotation of the wrong shape', async (t) => {
  const annotations = { 'autoscaling.alpha.kubernetes.io/metrics': '{}', 'autoscaling.alpha.kubernetes.io/current-metrics': '[1]' }
  const { kind, metadata } = await subject('autoscaler-v1').create({ 'metadata.annotations': annotations })
  t.strictSame([kind, metadata.annotations], ['HorizontalPodAutoscaler', undefined])
})

t.test('an empty value is returned as storage would give it back', async (t) => {
  const capacity = { cpu: '2' }
  const node = subject('node')
  t.strictSame((await node.create({ status: { capacity, allocatable: {} } })).status.allocatable, capacity)
  const emptied = await node.patch('json', [{ op: 'add', path: '/status/allocatable', value: {} }], '/status')
  t.strictSame(emptied.status.allocatable, capacity)
  const definition = subject('definition')
  const { spec } = await definition.apply({ 'spec.versions.1.schema.openAPIV3Schema.items': [] })
  t.strictSame(spec.versions[1].schema.openAPIV3Schema, { type: 'object', 'x-kubernetes-preserve-unknown-fields': true })
  const noConditions = { status: { conditions: [] } }
  const { body } = await harness.ask('PATCH', `${definition.path}/status?dryRun=All`, noConditions, patchHeaders('merge'))
  t.strictSame(body.status.conditions, [])
})

t.test('a patch sorts the keys of the free-form objects that it changes', async (t) => {
  const { create, patch } = subject('controller-revision')
  await create({ data: { c: { z: 1, y: 2 } } })
  t.match((await patch('merge', { data: { a: { z: 1, y: 2 } } })).message, '{"a":{"y":2,"z":1},"c":{"z":1,"y":2}}: field is immutable')
  t.match((await patch('json', [{ op: 'add', path: '/data/a', value: 1 }])).message, '{"a":1,"c":{"z":1,"y":2}}: field is immutable')
})

t.test('a custom resource scales to zero', async (t) => {
  await subject('definition').apply()
  const { create, patch, path } = subject('widget')
  await create()
  const scale = (spec: object) => ({ apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: path.split('/').at(-1) }, spec })
  for (const toZero of [() => patch('merge', { spec: { replicas: 0 } }, '/scale'), () => harness.ask('PUT', `${path}/scale`, scale({}))]) {
    await patch('merge', { spec: { replicas: 2 } })
    await toZero()
    t.equal((await harness.ask('GET', path)).body.spec.replicas, 0)
  }
  const bare = subject('widget')
  await bare.create({ spec: undefined })
  t.equal((await bare.patch('merge', {}, '/scale')).message, 'the spec replicas field ".spec.replicas" cannot be empty')
  t.equal((await bare.patch('merge', { spec: { replicas: 0 } }, '/scale')).kind, 'Scale')
})

t.test("in 1.34, a failed validation rule shows the value's type", async (t) => {
  for (const [server, text] of [
    [older, 'spec: Invalid value: "object": not three'],
    [harness, 'spec: Invalid value: not three'],
  ] as const) {
    await subject('definition', '', server).apply()
    t.match((await subject('widget', 'three', server).create({ 'spec.replicas': 3 })).message, text)
  }
})

t.test('a custom resource with a null apiVersion cannot be decoded', async (t) => {
  await subject('definition').apply()
  t.equal(
    (await subject('widget').create({ apiVersion: null })).message,
    'Widget in version "" cannot be handled as a Widget: .apiVersion accessor error: <nil> is of the type <nil>, expected string',
  )
})

t.test('each legacy address field warns of an address that is not canonical', async (t) => {
  const ip = '2001:DB8::1'
  const loadBalancer = { ingress: [{ ip }] }
  for (const [title, subresource, change, paths] of [
    [
      'service-balanced',
      '',
      { spec: { loadBalancerIP: ip, loadBalancerSourceRanges: ['2001:DB8::/64'] } },
      ['spec.loadBalancerIP', 'spec.loadBalancerSourceRanges[0]'],
    ],
    ['service-balanced', '/status', { status: { loadBalancer } }, ['status.loadBalancer.ingress[0]']],
    ['ingress', '/status', { status: { loadBalancer } }, ['status.loadBalancer.ingress[0]']],
    [
      'pod',
      '/status',
      { status: { podIP: ip, podIPs: [{ ip }], hostIP: ip, hostIPs: [{ ip }] } },
      ['status.podIPs[0].ip', 'status.hostIPs[0].ip'],
    ],
    ['deployment', '', { spec: { template: { spec: { hostAliases: [{ ip }] } } } }, ['spec.template.spec.hostAliases[0].ip']],
  ] as const) {
    const { create, path } = subject(title)
    await create()
    const { warnings } = await harness.ask('PATCH', `${path}${subresource}`, change, patchHeaders('merge'))
    const warned = warnings.filter((text) => text.includes('canonical format')).map((text) => text.split(':')[0])
    t.strictSame(warned, paths, `${title}${subresource}`)
  }
})
