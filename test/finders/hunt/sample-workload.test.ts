/** The workload that --sample makes, and replaying it. No operator runs here. */
import t from 'tap'
import { Explorer } from '../../../src/finders/hunt/explore/explorer.js'
import { endsAtRefusal } from '../../../src/finders/hunt/explore/refused-changes.js'
import { withSampleChanges } from '../../../src/finders/hunt/explore/sample-result.js'
import { sampleWorkload } from '../../../src/finders/hunt/explore/sample-workload.js'
import { readPlan } from '../../../src/finders/hunt/search/plans.js'
import { createCluster } from '../../../src/library/index.js'

t.setTimeout(300_000)
const [string, integer, boolean] = ['string', 'integer', 'boolean'].map((type) => ({ type }))
const object = (properties, more = {}) => ({ type: 'object', properties, ...more })
const rule = (rule) => ({ 'x-kubernetes-validations': [{ rule }] })
const cluster = await createCluster({ nodes: 0, runtime: 'sim', replicas: 1 })
t.teardown(() => cluster.stop())

async function sampleOf(kind, schema, spec, subresources = {}) {
  const plural = `${kind.toLowerCase()}s`
  const version = { name: 'v1', served: true, storage: true, subresources, schema: { openAPIV3Schema: object({ spec: schema }) } }
  await cluster.apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.example.com` },
    spec: { group: 'example.com', scope: 'Namespaced', names: { kind, plural }, versions: [version] },
  })
  await cluster.waitFor(`crd/${plural}.example.com`, 'Established')
  return { objects: [{ apiVersion: 'example.com/v1', kind, metadata: { name: 'demo' }, spec }] }
}
const changes = async (sample, ...rest) =>
  (await sampleWorkload(sample, cluster, ...rest)).steps.slice(1, -2).map(({ description }) => description.replace(/^.*?: /, ''))
const resultOf = (workload, plans) =>
  withSampleChanges(
    { workload, observer: { secrets: { mask: String } } },
    { notes: [], points: [], findings: plans.map((plan) => ({ plan })) },
  )

const properties = { replicas: integer, image: string, debug: boolean, audit: boolean, metrics: object({ enabled: boolean }) }
const app = await sampleOf('App', object(properties), { replicas: 1, image: 'app:1', debug: true })

t.test('two switches and a count go there and back', async (t) => {
  t.same(await changes(app), [
    'set spec.image to "app:2"',
    'set spec.debug to false',
    'set spec.debug to true',
    'set spec.metrics.enabled to true',
    'remove spec.metrics',
    'set spec.replicas to 2',
    'set spec.replicas to 1',
  ])
  t.notMatch((await changes(app, ['App:spec.metrics'])).join(), 'metrics')
})

t.test('the scale subresource names the count, and a dry run chooses its value', async (t) => {
  const schema = object({ workers: integer, voters: { ...integer, ...rule('self % 2 == 1') } })
  const scale = { specReplicasPath: '.spec.voters', statusReplicasPath: '.status.voters' }
  t.same(await changes(await sampleOf('Quorum', schema, { workers: 1, voters: 3 }, { scale })), [
    'set spec.voters to 5',
    'set spec.voters to 3',
  ])
})

t.test('switches that are left alone', async (t) => {
  const schema = object({
    paused: boolean,
    forceRestart: boolean,
    encrypted: { ...boolean, ...rule('self == oldSelf') },
    tls: object({ enabled: boolean, secretName: string }, { required: ['secretName'] }),
    users: { type: 'array', items: object({ enabled: boolean }) },
    old: { ...boolean, description: 'Deprecated.' },
    web: { ...boolean, description: 'Defaults to true.' },
  })
  t.same(await changes(await sampleOf('Vault', schema, {})), ['set spec.web to false', 'remove spec.web'])
})

t.test('a switch that is valid only with another one is not toggled', async (t) => {
  const schema = object({ a: boolean, b: boolean }, rule('self.a || !self.b'))
  t.same(await changes(await sampleOf('Pair', schema, { a: false, b: false })), ['set spec.a to true', 'set spec.a to false'])
})

t.test('a rejected way back is noted, and the workload goes on', async (t) => {
  const sample = await sampleOf('Ring', object({ size: { ...integer, ...rule('self >= oldSelf') } }), { size: 1 })
  const workload = await sampleWorkload(sample, cluster, [], { sampleChanges: [2, 1].map((value) => ({ path: ['spec', 'size'], value })) })
  await t.rejects(workload.steps[1].run(cluster, {}), { code: 'NotFound' }, 'other errors fail the step')
  const sizes = []
  for (const step of workload.steps) {
    await step.run(cluster, {})
    sizes.push((await cluster.client.list('rings'))[0]?.spec.size)
  }
  t.same(sizes, [1, 2, 2, undefined, 1])
  t.match(resultOf(workload, []).notes, [/set spec.size to 1" was rejected.*self >= oldSelf/])
})

t.test('no fault defers another change until one that the operator refuses [filter: refused-change]', async (t) => {
  const workload = await sampleWorkload(app, cluster)
  const states = Array.from({ length: 11 }, (_, change) => ({
    objects: [{ ...app.objects[0], status: { phase: [3, 8].includes(change) ? 'Refused' : 'Ready' } }],
  }))
  const dropped = (fault, span, of = workload) =>
    [1, 2, 3, 4, 5, 6, 7, 8, 9].filter((change) => endsAtRefusal(of, states, { fault, change, through: change + span }))
  t.same([dropped('missed-event', 1), dropped('early-change', 0), dropped('missed-event', 0)], [[2], [2], []])
  t.same(dropped('missed-event', 1, { steps: workload.steps }), [], "a user's own workload keeps its points")
  for (const state of states.slice(5)) state.connectionErrors = ['dial tcp db.default.svc:5432: connection refused']
  t.same(dropped('missed-event', 1), [2, 4], 'or until the first one that needs the application')
})

t.test('plans and results replay their own changes', async (t) => {
  const released = { kind: 'HuntPlan', point: { fault: 'restart', change: 2 } }
  const explored = { kind: 'HuntPlan', point: { fault: 'explore' } }
  t.same(await changes(app, [], await readPlan(released)), ['set spec.replicas to 2', 'set spec.image to "app:2"'])
  const result = JSON.parse(JSON.stringify(resultOf(await sampleWorkload(app, cluster), [released, explored])))
  for (const replayed of [result, await readPlan(result.findings[0].plan)])
    t.same(await changes(app, ['App:spec.debug'], replayed), await changes(app))
  t.strictSame(result.findings[1].plan, explored)
  for (const sampleChanges of [1, [{}], [{ path: ['metadata', 'name'], value: 'x' }]])
    await t.rejects(readPlan({ ...released, sampleChanges }), { code: 'InvalidPlan', message: /sampleChanges must be/ })
})

const builtIn = (apiVersion, kind, fields = {}, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name: 'plain', ...metadata },
  ...fields,
})
const labels = { app: 'web' }
const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web:1' }] } }
const optIn = { annotations: { 'kubectl.kubernetes.io/restartedAt': 'now', 'example.com/copy': 'all' } }
const newLabel = 'set metadata.labels.example.com/explored to "one"'
const newKey = (value) => [`set data.explored to "${value}"`, 'remove data.explored']
const optOut = ['remove metadata.annotations.example.com/copy', 'set metadata.annotations.example.com/copy to "all"']
const deployment = builtIn('apps/v1', 'Deployment', { spec: { selector: { matchLabels: labels }, template } }, { labels })

for (const [object, expected] of [
  [
    builtIn('v1', 'Secret', { stringData: { password: 'hunter2' } }, optIn),
    [`set data.password to "${btoa('changed-by-hunt')}"`, ...newKey(btoa('added-by-hunt')), ...optOut],
  ],
  [
    builtIn('v1', 'Secret', { type: 'kubernetes.io/tls', data: { 'tls.crt': 'YQ==', 'tls.key': 'YQ==' } }),
    [`set data.explored-lasting to "${btoa('changed-by-hunt')}"`, ...newKey(btoa('added-by-hunt'))],
  ],
  [builtIn('v1', 'ConfigMap', { data: { 'a.yaml': 'a: 1', limit: '9s' } }), ['set data.limit to "10s"', ...newKey('added-by-hunt')]],
  [builtIn('v1', 'ConfigMap', { immutable: true, data: { a: 'b' } }), [newLabel]],
  [deployment, ['set spec.template.spec.containers.0.image to "web:2"', 'set spec.replicas to 2', 'set spec.replicas to 1']],
  [builtIn('v1', 'Service', { spec: { ports: [{ port: 80 }] } }, optIn), ['set spec.ports.0.port to 81', ...optOut]],
  [
    builtIn('batch/v1', 'Job', { spec: { template: { spec: { ...template.spec, restartPolicy: 'Never' } } } }, optIn),
    [newLabel, ...optOut],
  ],
  [
    builtIn('v1', 'Namespace', {}, { labels: { team: 'red' } }),
    [newLabel, 'remove metadata.labels.team', 'set metadata.labels.team to "red"'],
  ],
])
  t.test(`a ${object.kind} as the sample`, async (t) => {
    const sample = { objects: [object] }
    t.same(await changes(sample), expected)
    const workload = await sampleWorkload(sample, cluster)
    const versions = new Set()
    for (const step of workload.steps.slice(0, -2)) {
      await step.run(cluster, {})
      versions.add((await cluster.client.get(object)).metadata.resourceVersion)
    }
    await workload.steps.at(-2).run(cluster, {})
    t.same([versions.size, [...workload.generated.rejections]], [expected.length + 1, []], 'each change is stored')
    const [{ plan }] = resultOf(workload, [{ kind: 'HuntPlan', point: { fault: 'restart', change: 2 } }]).findings
    t.same(await changes(sample, [], await readPlan(JSON.parse(JSON.stringify(plan)))), expected, 'a plan replays them')
  })

t.test('built-in objects beside others', async (t) => {
  t.same(await changes({ objects: [...app.objects, deployment] }), await changes(app), 'a custom resource is preferred')
  t.same(await changes({ objects: [deployment] }, ['Deployment:spec']), [newLabel])
  const unknown = builtIn('example.com/v1', 'Deployment')
  await t.rejects(changes({ objects: [unknown, deployment] }), { message: /no CRD is installed for Deployment \(example.com\/v1\)\. Add/ })
  t.throws(() => new Explorer({}, { objects: [deployment] }, {}), { code: 'InvalidOption', message: /--explore needs a custom resource/ })
  t.doesNotThrow(() => new Explorer({}, app, {}))
})
