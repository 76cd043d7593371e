import t from 'tap'
import { connectionErrorsOf } from '../../../src/finders/hunt/connection-errors.js'
import { cutOffResources, isAnswered } from '../../../src/finders/hunt/cut-off.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { Oracle } from '../../../src/finders/hunt/oracle.js'

const thing = (status, name = 'a', metadata = {}) => ({
  apiVersion: 'example.com/v1',
  kind: 'Thing',
  metadata: { name, ...metadata },
  status,
})
const named = (...names) => names.map((name) => ({ name }))
const conditions = (...pairs) => ({ conditions: pairs.map(([type, status, reason]) => ({ type, status, reason })) })

const builtin = (kind, name, metadata = {}) => ({ apiVersion: 'v1', kind, metadata: { name, uid: `${kind}/${name}`, ...metadata } })
const ownedBy = ({ kind, metadata: { name, uid } }) => ({ ownerReferences: [{ kind, name, uid }] })
const service = (clusterIP) => ({ ...builtin('Service', 'a'), spec: { clusterIP } })
const secret = (data) => ({ ...builtin('Secret', 'a'), data })
const mounting = (name) => ({ ...builtin('Pod', 'a'), spec: { containers: [{ volumeMounts: named(name) }] } })
const job = (status) => ({ ...builtin('Job', 'a'), status })
const cronJob = (status) => ({ ...builtin('CronJob', 'a'), status })
const scheduledJob = builtin('Job', 'a-29500000', ownedBy(cronJob({})))
const scheduled = [scheduledJob, builtin('Pod', 'a-29500000-abcde', ownedBy(scheduledJob))]
let serial = 0

function workload(kind, name, pods, status = { ready: 1 }) {
  const top = { ...builtin(kind, name), status }
  const owners = kind === 'Deployment' ? [top, builtin('ReplicaSet', `${name}-hash`, ownedBy(top))] : [top]
  const pod = () => builtin('Pod', `${name}-${serial++}`, { generateName: `${name}-`, ...ownedBy(owners.at(-1)) })
  return [...owners, ...Array.from({ length: pods }, pod)]
}

// Title, the objects of fault-free run i, the objects with a fault, the expected differences, ignore rules.
const cases = [
  ['a changed value', () => [thing({ n: 1 })], [thing({ n: 2 })], ['changed status.n']],
  ['an added field', () => [thing({})], [thing({ n: 0 })], ['changed status.n']],
  ['a value that varies', (i) => [thing({ n: i })], [thing({ n: 9 })], []],
  ['a varying value that is absent', (i) => [thing({ n: i })], [thing({})], ['changed status.n']],
  ['a generated key', (i) => [thing({ [`k${i}`]: 1, n: 1 })], [thing({ k9: 1, n: 2 })], ['changed status.n']],
  ['a generated key above other fields', (i) => [thing({ by: { [`k${i}`]: { n: 1 } } })], [thing({ by: { k9: { n: 1 } } })], []],
  ['a time within text', () => [thing({ at: 'on 2026-01-01T00:00:00Z' })], [thing({ at: 'on 2026-01-01T00:00:07Z' })], []],
  ['a random name', (i) => [thing({}, `x${i}`)], [thing({}, 'x9')], []],
  ['a duplicate with a random name', (i) => [thing({}, `x${i}`)], [thing({}, 'x8'), thing({}, 'x9')], ['extra number of objects']],
  [
    'reordered conditions',
    () => [thing(conditions(['A', 'True', 'New'], ['B', 'False']))],
    [thing(conditions(['B', 'False'], ['A', 'True', 'Old']))],
    [],
  ],
  ['reordered ports', () => [thing({ ports: named('a', 'b') })], [thing({ ports: named('b', 'a') })], ['changed status.ports.<order>']],
  ['an order that varies', (i) => [thing({ env: i ? named('a', 'b') : named('b', 'a') })], [thing({ env: named('b', 'a') })], []],
  [
    'a missing port',
    () => [thing({ ports: named('a', 'b') })],
    [thing({ ports: named('a') })],
    ['changed status.ports.1.name,status.ports.<order>'],
  ],
  ['a wrong condition', () => [thing(conditions(['A', 'True']))], [thing(conditions(['A', 'False']))], ['changed status.conditions.A']],
  [
    'an outdated status',
    () => [thing({ observedGeneration: 1 }, 'a', { generation: 1 })],
    [thing({ observedGeneration: 1 }, 'a', { generation: 2 })],
    ['changed status.observedGeneration'],
  ],
  ['an ignored field', () => [thing({ n: { a: 1 }, m: 1 })], [thing({ n: { a: 2 }, m: 2 })], ['changed status.m'], ['Thing:status.n']],
  ['a Service that is not headless', () => [service('None')], [service('10.0.0.1')], ['changed spec.clusterIP']],
  ['another cluster address', () => [service('10.0.0.2')], [service('10.0.0.1')], []],
  ['a Secret without its CA', () => [secret({ 'ca.crt': 'eA==' })], [secret({})], ['changed data.ca.crt']],
  ['a mount of the wrong volume', () => [mounting('data')], [mounting('cache')], ['changed spec.containers.0.volumeMounts.0.name']],
  ['another token volume', () => [mounting('kube-api-access-abcde')], [mounting('kube-api-access-fghij')], []],
  ['a failed Job', () => [job({})], [job(conditions(['Failed', 'True']))], ['changed status.conditions.Failed']],
  ['a CronJob that fired', () => [cronJob({})], [cronJob({ active: [{ name: 'x' }] }), ...scheduled], []],
  ...['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job', 'ReplicationController'].flatMap((kind) => [
    [`a ${kind} that is not ready`, () => workload(kind, 'a', 1), workload(kind, 'a', 1, { ready: 0 }), ['changed status.ready']],
    [
      `a missing pod of a ${kind}, while the pods of another vary`,
      (i) => [...workload(kind, 'a', 2), ...workload('Job', 'b', i)],
      [...workload(kind, 'a', 1), ...workload('Job', 'b', 2)],
      ['missing number of objects'],
    ],
  ]),
  ['an ignored kind', () => [thing({})], [], [], ['Th*']],
]

for (const [title, reference, objects, expected, ignore = []] of cases) {
  const oracle = new Oracle(
    [0, 1, 2].map((i) => [{ objects: reference(i), deleted: [] }]),
    createFieldReader(ignore),
  )
  const found = oracle.compare(0, { objects, deleted: [] }).map(({ type, fields }) => `${type} ${fields.map(({ path }) => path)}`)
  t.same(found, expected, title)
}

const ready = thing({ ready: true })
const oracle = new Oracle([[{ objects: [ready], deleted: [] }]], createFieldReader([]))
t.same(
  oracle.compare(0, { objects: [thing({ ready: false })], deleted: [ready] }).map(({ type }) => type),
  ['recreated', 'changed'],
  'a recreated object that is not ready yet',
)

const stages = (...lists) => lists.map((objects) => ({ objects, deleted: [] }))
const late = new Oracle([stages([], [ready]), stages([ready], [ready])], createFieldReader([]))
t.match(
  late.compare(1, { objects: [thing({ ready: false })], deleted: [] }),
  [{ type: 'changed' }],
  'an object that only some runs have at one stage is still compared at the others',
)

t.test('generated values', async (t) => {
  const password = (i) => `password-${i}`
  const copy = (i) => thing({ url: `db://${password(i)}@host`, beat: i })
  const objects = (i, j = i) => [secret({ password: btoa(password(i)) }), copy(j)]
  const beat = (i) => ({ before: copy(i), after: thing({ ...copy(i).status, beat: -1 }) })
  const state = (objects, updates) => ({ objects, deleted: [], updates })
  const oracle = new Oracle(
    [0, 1, 2].map((i) => [state(objects(i), [beat(i)])]),
    createFieldReader([]),
  )
  const types = (...parts) => oracle.compare(0, state(...parts)).map(({ type, object }) => `${type} ${object}`)
  t.same(types(objects(7), [beat(7), beat(7)]), [], 'a value that changes without faults may change more often')
  t.same(types(objects(7), [{ before: objects(6)[0], after: objects(7)[0] }]), ['regenerated Secret a'])
  t.same(types(objects(7, 8), []), ['inconsistent Thing a'])
  t.same(types(objects(7, 8), undefined), [], 'after drift, they are excused')
})

t.test('a status is excused only while the operator misses its application, as it does without faults', async (t) => {
  const state = (ready, missesApplication) => ({
    objects: [{ ...thing({ ready }), spec: { size: ready } }, job({ ready })],
    deleted: [],
    connectionErrors: missesApplication ? ['connection refused'] : [],
    unanswered: missesApplication ? { cutOff: ['Thing a'] } : undefined,
  })
  const differing = (inReference, inRun) =>
    new Oracle([[state(1, inReference)]], createFieldReader([]))
      .compare(0, state(2, inRun))
      .flatMap(({ object, fields }) => fields.map(({ path }) => `${object} ${path}`))
  t.same(differing(true, true), ['Job a status.ready', 'Thing a spec.size'])
  for (const paths of [differing(false, true), differing(true, false)]) t.ok(paths.includes('Thing a status.ready'))

  const output = ['dial tcp 10.96.0.7:80: i/o timeout', 'dial tcp: lookup telemetry.example.com: no such host', 'connected to 10.96.0.7']
  const errors = (name) =>
    connectionErrorsOf({ cluster: { runtime: { name } }, operator: { output }, observer: { objects: () => [service('10.96.0.7')] } })
  t.same([errors('sim'), errors('oci')], [output.slice(0, 1), []])
})

t.test("a CRD's schema is compared as one field", async (t) => {
  const state = (type) => {
    const versions = [{ schema: { openAPIV3Schema: { properties: { size: { type } } } } }]
    return { objects: [{ ...builtin('CustomResourceDefinition', 'a'), spec: { versions } }], deleted: [] }
  }
  const oracle = new Oracle([[state('string')]], createFieldReader([]))
  const paths = (type) => oracle.compare(0, state(type)).flatMap(({ fields }) => fields.map(({ path }) => path))
  t.same([paths('string'), paths('integer')], [[], ['spec.versions.0.schema.openAPIV3Schema']])
})

t.test("a pod's new name in a status is not a regenerated value", async (t) => {
  const state = (head, updates) => ({ objects: [thing({ head }), builtin('Pod', 'head-new')], deleted: [], updates })
  const oracle = new Oracle([[state('x', [])], [state('y', [])]], createFieldReader([]))
  const types = (head) =>
    oracle.compare(0, state(head, [{ before: thing({ head: 'old' }), after: thing({ head }) }])).map(({ type }) => type)
  t.same([types('head-new'), types('invented')], [[], ['regenerated']])
})

t.test('only the status of a custom resource is excused, whatever its group is called', async (t) => {
  const isExcused = (apiVersion) => cutOffResources([{ text: 'refused', revision: 1 }], [{ ...thing({}), apiVersion }], []).length > 0
  const custom = ['gateway.networking.k8s.io/v1', 'cluster.x-k8s.io/v1']
  t.same([...custom, 'networking.k8s.io/v1', 'apps/v1', 'v1'].filter(isExcused), custom)
})

t.test(
  'a failed connection excuses only its own resource, until the operator gets past it [filter: status-without-application]',
  async (t) => {
    const [a, b] = ['a', 'b'].map((name) => thing({}, name, { uid: name }))
    const db = { ...builtin('Service', 'db', { namespace: 'default', ...ownedBy(a) }), spec: { clusterIP: '10.96.0.7' } }
    const cutOff = (text, status?, resourceVersion?) => {
      const events = status ? [{ type: 'MODIFIED', previous: a, object: thing(status, 'a', { uid: 'a', resourceVersion }) }] : []
      return cutOffResources([{ text, revision: 5 }], [a, b, db], events)
    }
    const line = 'dial tcp db.default.svc:80: connection refused'
    t.strictSame(cutOff(line), ['Thing a'])
    t.strictSame(cutOff('dial tcp 10.96.0.70:80'), ['Thing a', 'Thing b'], 'an address of nobody')
    t.strictSame(cutOff(line, { started: true }, '5'), ['Thing a'], 'a status from before it')
    t.strictSame(cutOff(line, conditions(['Failed', 'False']), '6'), [], 'a later status')
    t.strictSame(cutOff(line, { message: line }, '6'), ['Thing a'], 'a later status that reports it')
    for (const status of [{ phase: 'Initializing' }, conditions(['Ready', 'False'])])
      t.strictSame(cutOff(line, status, '6'), ['Thing a'], 'a wait')
    for (const status of [{ master: 'error-db-0', state: 'failover' }, conditions(['Degraded', 'False', 'NoErrors'])])
      t.strictSame(cutOff(line, status, '6'), [], 'words that only resemble an error')
    t.strictSame(
      ['10.96.0.7:80', '10.96.0.7:8080', '10.96.0.70:80'].map((address) => isAnswered({ text: line }, [db], [address])),
      [true, false, false],
    )
  },
)

t.test("a Job that is not a CronJob's, or not Kubernetes' own, is compared [filter: scheduled-job]", async (t) => {
  const others = [
    builtin('Job', 'a-29500000'),
    builtin('Job', 'a-manual', ownedBy(cronJob({}))),
    { ...scheduledJob, apiVersion: 'example.com/v1' },
  ]
  t.strictSame([scheduledJob, ...others].filter(createFieldReader([])), others)
})
