/** The workload that --sample makes, and replaying it. No operator runs here. */
import t from 'tap'
import { endsAtRefusal } from '../../src/hunt/explore/refused-changes.js'
import { withSampleChanges } from '../../src/hunt/explore/sample-result.js'
import { sampleWorkload } from '../../src/hunt/explore/sample-workload.js'
import { readPlan } from '../../src/hunt/search/plans.js'
import { createCluster } from '../../src/index.js'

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
  withSampleChanges({ workload, observer: { secrets: { mask: String } } }, { notes: [], findings: plans.map((plan) => ({ plan })) })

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
