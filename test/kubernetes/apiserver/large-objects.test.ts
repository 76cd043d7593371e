/** A write costs no more than in proportion to its size, and a small request cannot grow without bound. */
import t from 'tap'
import { encodeProtobuf } from '../../../src/kubernetes/api/codec/protobuf.js'
import { Quantity } from '../../../src/kubernetes/api/meta/quantity.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { commonIndex } from '../../../src/kubernetes/api/validation/batch/indexes.js'
import { unifiedDiff } from '../../../src/kubernetes/api/validation/unified-diff.js'
import { uncovered } from '../../../src/kubernetes/apiserver/authz/coverage.js'
import { QueueSet } from '../../../src/kubernetes/apiserver/flowcontrol/queue-set.js'
import { sitesOf, sweptSamples } from '../../bench/sizes/sites.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'
import { countScans, itemCount, quadraticWrites, scansMax } from '../../support/scans.js'
import { until } from '../../support/until.js'

t.setTimeout(120_000)

const core = '/api/v1/namespaces/default'
const many = (make, length = itemCount) => Array.from({ length }, (_, i) => make(i))
const keys = (length: number, prefix = 'k', value = 'v') => Object.fromEntries(many((i) => [`${prefix}${i}`, value], length))
const app = { name: 'app', image: 'app' }
const pod = (spec, metadata = {}) => ({ metadata: { name: 'pod', ...metadata }, spec: { containers: [app], ...spec } })

async function start(options = {}) {
  const h = await createResourceHarness(options)
  await h.must(201, 'POST', `${core}/serviceaccounts`, { metadata: { name: 'default' } })
  return h
}

t.test('no write searches a list once for each of its items', async (t) => {
  const sites = sitesOf(sweptSamples())
  for (const name of [
    'v1/ConfigMap metadata.finalizers',
    'v1/Pod spec.containers[].env',
    'v1/Pod spec.tolerations',
    'v1/Pod spec.schedulingGates',
    'v1/Pod spec.ephemeralContainers',
    'v1/Service spec.externalIPs',
    'v1/Service spec.loadBalancerSourceRanges',
    'networking.k8s.io/v1/NetworkPolicy spec.egress[].to',
    'node.k8s.io/v1/RuntimeClass scheduling.tolerations',
    'storage.k8s.io/v1/StorageClass allowedTopologies',
    'certificates.k8s.io/v1/CertificateSigningRequest status.conditions',
    'admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration webhooks[].admissionReviewVersions',
  ])
    t.strictSame(await quadraticWrites(sites.find((site) => site.name === name)), [], name)
})

t.test('validation does not search one list for each item of another', async (t) => {
  const h = await start()
  const names = many((i) => `a${i}`)
  const volumes = many((i) => ({ name: `v${i}`, persistentVolumeClaim: { claimName: 'a' } }), 2 * itemCount)
  const volumeMounts = many((i) => ({ name: `v${i}`, mountPath: `/m${i}` }))
  const volumeDevices = many((i) => ({ name: `v${itemCount + i}`, devicePath: `/d${i}` }))
  const term = { topologyKey: 'a', labelSelector: {}, matchLabelKeys: names, mismatchLabelKeys: many((i) => `b${i}`) }
  const containers = names.map((name) => ({ ...app, name }))
  const annotations = Object.fromEntries(names.map((name) => [`container.apparmor.security.beta.kubernetes.io/${name}`, 'unconfined']))
  const spread = names.map((topologyKey) => ({ topologyKey, maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway' }))
  for (const [what, object] of Object.entries({
    'mounts and devices': pod({ volumes, containers: [{ ...app, volumeMounts, volumeDevices }] }),
    'label keys': pod({ affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }),
    'AppArmor annotations': pod({ containers }, { annotations }),
    'spread constraints': pod({ topologySpreadConstraints: spread }),
  })) {
    const { result, scans } = await countScans(() => h.ask('POST', `${core}/pods?dryRun=All`, object))
    t.equal(result.code, 201, what)
    t.ok(scans <= scansMax, `${what}: ${scans} searches`)
  }
})

t.test('a patch that is far more work than its size is refused', async (t) => {
  const h = await start()
  const url = `${core}/configmaps/a`
  await h.must(201, 'POST', `${core}/configmaps`, { metadata: { name: 'a' }, data: { color: 'red' } })
  const jsonPatch = (operations) => h.ask('PATCH', url, operations, patchHeaders('json'))

  const doubling = (times: number) => [
    { op: 'add', path: '/free', value: {} },
    ...many((i) => ({ op: 'copy', from: '/free', path: `/free/${i}` }), times),
  ]
  t.equal((await jsonPatch(doubling(10))).code, 200, 'copies within the limit')
  t.equal((await jsonPatch(doubling(19))).code, 422, 'copies that add more than 3 MiB')

  const removals = [{ op: 'add', path: '/free', value: many(() => 0, 20_000) }, ...many(() => ({ op: 'remove', path: '/free/0' }), 5_000)]
  t.match((await jsonPatch(removals)).body, { code: 413, message: /shifts more than 50000000 list items/ })

  const nesting = many(
    (i) => ({ op: 'add', path: '/a'.repeat(1 + 600 * i), value: JSON.parse(`${'{"a":'.repeat(600)}1${'}'.repeat(600)}`) }),
    2,
  )
  t.match((await jsonPatch(nesting)).body, { code: 400, message: /nested more than 1000 levels/ })

  await h.must(201, 'POST', `${core}/pods`, pod({ containers: [{ ...app, resources: { limits: keys(3_000, 'a.test/k', '1') } }] }))
  const repeated = { spec: { containers: many(() => ({ name: 'app', resources: { limits: {} } }), 1_100) } }
  t.match((await h.ask('PATCH', `${core}/pods/pod`, repeated, patchHeaders('strategic'))).body, {
    code: 413,
    message: /repeats its merge keys/,
  })
})

t.test('the errors of an invalid object are cut off', async (t) => {
  const h = await start()
  const owners = many((i) => ({ apiVersion: 'v1', kind: 'A', name: 'a', uid: `${i}`, controller: true }))
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { add: many(() => 'CAP_SYS_ADMIN', 5_000) } }
  for (const [what, url, object] of [
    ['many errors', 'pods', pod({ containers: [{ ...app, env: many(() => ({}), 20_000) }] })],
    ['errors that each quote the list', 'configmaps', { metadata: { name: 'a', ownerReferences: owners } }],
    [
      'more errors than a call has arguments',
      'persistentvolumeclaims',
      { metadata: { name: 'a' }, spec: { accessModes: many(() => '', 200_000) } },
    ],
    ['errors that each quote the context', 'pods', pod({ containers: [{ ...app, securityContext }] })],
    ['invalid scopes', 'resourcequotas', { metadata: { name: 'a' }, spec: { scopes: many((i) => `a${i}`) } }],
  ]) {
    const { code, body } = await h.ask('POST', `${core}/${url}`, object)
    t.equal(code, 422, what)
    t.match(body.message.slice(-100), / \(further errors are omitted\)$/)
    t.ok(JSON.stringify(body).length < 2 ** 20)
  }
  const { body } = await h.ask('POST', `${core}/pods`, pod({ containers: [{ ...app, env: many(() => ({}), 100) }] }))
  t.equal(body.details.causes.length, 100, 'an ordinary number is reported in full')
  t.match(body.message, /\]$/)
})

t.test('the difference of two large specs is bounded', async (t) => {
  const h = await start()
  const env = many((i) => ({ name: `A${i}` }), 6_000)
  await h.must(201, 'POST', `${core}/pods`, pod({ containers: [{ ...app, env }] }))
  const change = [{ op: 'add', path: '/spec/containers/0/workingDir', value: '/a' }]
  t.match((await h.ask('PATCH', `${core}/pods/pod`, change, patchHeaders('json'))).body.message, /too large to show their difference/)

  // Every second line matches, so that each search finds one line and leaves the rest to the next.
  const lines = (mark: string) => many((i) => (i % 2 ? i : `${mark}${i}`), 30_000)
  const diff = unifiedDiff(lines('a'), lines('b')).split('\n')
  t.equal(diff.filter((line) => /^[ -] /.test(line)).length, 30_000, 'every old line is kept or removed')
  t.equal(diff.filter((line) => /^[ +] /.test(line)).length, 30_000, 'every new line is kept or added')
})

t.test('a LimitRange cannot multiply a Pod', async (t) => {
  const h = await start()
  const limits = [{ type: 'Container', default: keys(500, 'a.test/k', '1') }]
  await h.must(201, 'POST', `${core}/limitranges`, { metadata: { name: 'a' }, spec: { limits } })
  const { body } = await h.ask('POST', `${core}/pods`, pod({ containers: many((i) => ({ ...app, name: `c${i}` })) }))
  t.match(body, { code: 413, message: /1000 defaults on each of 500 containers/ })
})

t.test('warnings about pairs are found in long lists', async (t) => {
  const h = await start()
  const items = [...many((i) => ({ key: 'a', path: `p${i}` }), 2_000), { key: 'a', path: 'p7/below' }]
  const ports = many(() => ({ containerPort: 80 }))
  const { warnings } = await h.ask(
    'POST',
    `${core}/pods`,
    pod({ volumes: [{ name: 'a', configMap: { name: 'a', items } }], containers: [{ ...app, ports }] }),
  )
  t.strictSame(
    warnings.filter((text) => text.includes('overlapping paths')),
    ['volume "a" (ConfigMap "a"): overlapping paths: "p7/below" with "p7"'],
  )
  t.equal(warnings.filter((text) => text.includes('duplicate port')).length, (100 * 99) / 2, 'only the first 100 equal ports are compared')
})

t.test('a large write lets other requests run between its steps', async (t) => {
  const waiting: (() => void)[] = []
  const h = await start({ giveWay: () => new Promise<void>((resolve) => waiting.push(resolve)) })
  t.equal(waiting.length, 0, 'a small write does not pause')
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { text: 'a'.repeat(200_000) } }
  for (const [method, url, sent, given] of [
    ['POST', '', body],
    ['PUT', '/a', { ...body, immutable: false }],
    ['PATCH', '/a', { data: { small: 'patch' } }, patchHeaders('merge')],
    ['PATCH', '/a?fieldManager=a', body, patchHeaders('apply')],
  ]) {
    let result: unknown
    let pauses = 0
    void h.resources.handler(h.call(method, `${core}/configmaps${url}`, sent, given)).then((response) => (result = response))
    for (; ; pauses++) {
      await until('the write pauses or ends', () => waiting.length > 0 || result !== undefined)
      if (result) break
      await h.must(200, 'GET', `${core}/serviceaccounts/default`)
      waiting.pop()()
    }
    t.ok(pauses >= 4, `${method} ${url} pauses ${pauses} times`)
  }
})

t.test('the permissions of a Role are checked without listing their combinations', async (t) => {
  const list = many((i) => `a${i}`, 1_000)
  const wanted = { apiGroups: list, resources: list, verbs: list, resourceNames: list }
  const held = { apiGroups: ['*'], resources: ['*'], verbs: list.slice(0, -1) }
  t.strictSame(uncovered([held, { ...held, verbs: ['a999'] }], [wanted]), [])
  const [first, ...rest] = uncovered([held], [wanted])
  t.strictSame(first, { apiGroups: ['a0'], resources: ['a0'], verbs: ['a999'], resourceNames: ['a0'] })
  t.ok(rest.length > 1_000 && rest.length < 20_000)
})

t.test('a priority level allocates only the queues that it uses', async (t) => {
  const set = new QueueSet({ monotonic: () => 0 }, 1, { queues: 10_000_000, handSize: 2, queueLengthLimit: 1 })
  t.type(set.enter({ schema: 'a', flow: 'a', hash: () => 9_999_999n }), 'function')
  const queues = set.inspect()
  t.equal(queues.length, 1_025)
  t.match(queues.at(-1), { index: 9_999_999, executing: 1 })
})

t.test('long quantities and index lists are read in one pass', async (t) => {
  const zeros = '0'.repeat(300_000)
  t.equal(String(Quantity.parse(`12${zeros}e0`)), '12e300000')
  t.equal(Quantity.tryParse(`${zeros}x`), undefined)
  const indexes = (start: number) => many((i) => start + 2 * i, 100_000).join(',')
  t.equal(commonIndex(indexes(0), indexes(1), 1e9), undefined)
  t.equal(commonIndex(`${indexes(0)},300000-300005`, `${indexes(1)},300003-300009`, 1e9), 300_003)
})

t.test('a quantity is refused if it, or its canonical form, has over 1,024 characters', async (t) => {
  const h = await start()
  const create = (code: number, name: string, pods: string) =>
    h.must(code, 'POST', `${core}/resourcequotas`, { metadata: { name }, spec: { hard: { pods } } })
  const longest = '9'.repeat(1024)
  t.equal((await create(201, 'longest', longest)).spec.hard.pods, longest)
  t.match((await create(400, 'longer', `${longest}9`)).message, 'a quantity must not have more than 1024 characters')
  t.match((await create(400, 'grows', `${'9'.repeat(1022)}e5`)).message, 'a quantity must not have more than 1024 characters')
})

function createAsProtobuf(h, kind: string, object) {
  const { plural, schema } = builtinRegistry().findKind({ group: '', version: 'v1', kind })
  const body = encodeProtobuf(object, schema, { apiVersion: 'v1', kind })
  return h.ask('POST', `${core}/${plural}`, body, { headers: { 'content-type': 'application/vnd.kubernetes.protobuf' } })
}

t.test('a quantity in protobuf is read like one in JSON', async (t) => {
  const h = await start()
  const create = (pods: string) => createAsProtobuf(h, 'ResourceQuota', { metadata: { generateName: 'a' }, spec: { hard: { pods } } })
  t.equal((await create('2000m')).body.spec.hard.pods, '2')
  t.match((await create('many')).body, { code: 400, message: /quantities must match the regular expression/ })
  t.match((await create('9'.repeat(1025))).body, { code: 400, message: /more than 1024 characters/ })
})

t.test('an object with over 200,000 nested objects is refused, in JSON and in protobuf', async (t) => {
  const h = await start()
  const account = (secrets: number) => ({ metadata: { generateName: 'a' }, secrets: many(() => ({}), secrets) })
  const refusal = { code: 400, message: /the object must not contain more than 200000 nested objects$/ }
  t.match((await h.ask('POST', `${core}/serviceaccounts`, account(200_000))).body, refusal)
  t.match((await createAsProtobuf(h, 'ServiceAccount', account(200_000))).body, refusal)
  t.equal((await h.ask('POST', `${core}/serviceaccounts?dryRun=All`, account(199_000))).code, 201)
})
