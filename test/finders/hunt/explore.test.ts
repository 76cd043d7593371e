/** The changes that --explore generates and the workload that --sample makes. No operator runs here. */
import { join } from 'node:path'
import t from 'tap'
import { readManifests } from '../../../src/cluster/threads/handle/drivers/manifests.js'
import { mergePatchOf } from '../../../src/faults/verdicts/merge-patch.js'
import { configChangedInPlace } from '../../../src/finders/hunt/explore/application.js'
import { changesOf, fieldsMax, fieldsOf, safeEdits, whyUnobservable } from '../../../src/finders/hunt/explore/changes.js'
import { basicContext, widerContexts } from '../../../src/finders/hunt/explore/contexts.js'
import { edited } from '../../../src/finders/hunt/explore/edits.js'
import { childOf, rootField } from '../../../src/finders/hunt/explore/field.js'
import { complaints } from '../../../src/finders/hunt/explore/health.js'
import { stringsMatching } from '../../../src/finders/hunt/explore/pattern.js'
import { planPoints } from '../../../src/finders/hunt/explore/plans.js'
import { explorePointProblem } from '../../../src/finders/hunt/explore/point.js'
import { readSample } from '../../../src/finders/hunt/explore/sample.js'
import { sampleWorkload } from '../../../src/finders/hunt/explore/sample-workload.js'
import { findSubject } from '../../../src/finders/hunt/explore/subject.js'
import { createCluster } from '../../../src/library/index.js'

t.setTimeout(300_000)
const [string, integer, boolean] = ['string', 'integer', 'boolean'].map((type) => ({ type }))
const object = (properties, required) => ({ type: 'object', properties, required })
const rootOf = (properties, spec = {}) => rootField(object({ spec: object(properties) }), { spec })
const gadget = (spec, metadata = {}) => ({ apiVersion: 'example.com/v1', kind: 'Gadget', metadata: { name: 'demo', ...metadata }, spec })
const read = (source) => readSample(source, { readManifests })

/** The first value of each change to a field, by the type of change. */
function valuesOf(name, schema, value) {
  const changes = changesOf(fieldsOf(rootOf({ [name]: schema }, value === undefined ? {} : { [name]: value })))
  const own = changes.filter(({ field }) => field.path.length === 2)
  return Object.fromEntries(own.map(({ type }) => [type, own.filter((one) => one.type === type).map(({ values }) => values[0])]))
}

t.test('values follow the schema, the name and the sample', async (t) => {
  t.strictSame(valuesOf('level', { ...integer, minimum: 2, maximum: 9 }, 9), { usual: [8], remove: [undefined], edge: [2] })
  t.strictSame(valuesOf('replicas', { ...integer, minimum: 0, maximum: 500 }), { usual: [2], edge: [0] }, 'never hundreds of pods')
  t.strictSame(valuesOf('mode', { ...string, enum: ['a', 'b', 'c'], default: 'a' }), { usual: ['b'], edge: ['c'] })
  t.strictSame(valuesOf('since', { ...string, format: 'date' }).usual, ['2040-01-02'])
  t.strictSame(valuesOf('engine', { ...string, description: 'One of fast, safe or slow.' }).usual, ['fast'])
  t.strictSame(valuesOf('image', string, 'db:1.9-slim').usual, ['db:1.10-slim'])
  t.strictSame(
    valuesOf('users', { type: 'array', items: object({ name: string, admin: boolean }, ['name']) }, [{ name: 'a', admin: true }]),
    {
      usual: [
        [
          { name: 'a', admin: true },
          { name: 'a-one', admin: true },
        ],
      ],
      remove: [undefined],
      edge: [[]],
    },
  )
  t.strictSame(valuesOf('settings', { type: 'object', additionalProperties: integer }, { a: 1 }).usual, [{ a: 1, explored: 2 }])
  t.strictSame(valuesOf('requests', { type: 'object', additionalProperties: string }, { cpu: 1, memory: '1Gi' }).usual, [
    { cpu: '500m', memory: '512Mi' },
  ])
  t.match(valuesOf('tolerations', { type: 'array', items: object({ key: string, effect: string }) }).usual, [[{ effect: 'NoSchedule' }]])
  t.strictSame(valuesOf('free', { 'x-kubernetes-preserve-unknown-fields': true }, 4).usual, [5], 'without a schema')
})

t.test('patterns', async (t) => {
  for (const pattern of ['^[a-z]{3}-\\d+$', '^(0|[1-9][0-9]*)(Ki|Mi)$', '^arn:aws:iam::\\d{12}:role/.+$', '^(?:[A-F0-9]{2}:){2}[^\\s/]$'])
    t.same(
      stringsMatching(pattern).map((text) => new RegExp(pattern).test(text)),
      [true, true],
      pattern,
    )
  for (const pattern of ['(', '^a{999}$', '^x\\by$']) t.same(stringsMatching(pattern), [], `nothing for ${pattern}`)
})

t.test('contexts', async (t) => {
  const tls = object({ enabled: boolean, issuer: string, port: integer }, ['issuer'])
  const root = rootOf({ tls, enableTls: boolean, enableCache: boolean, paused: boolean })
  const port = ['spec', 'tls', 'port'].reduce(childOf, root)
  t.same(edited({ spec: {} }, basicContext(port)).spec, { tls: { issuer: 'explored-one', enabled: true }, enableTls: true })
  const wider = new Set(widerContexts(port).flatMap((edits) => edits.map(({ path }) => path.at(-1))))
  t.same([wider.has('enableCache'), wider.has('paused')], [true, false], 'no context pauses the operator')
})

t.test('a missing section is also added with one of its fields', async (t) => {
  const root = rootOf({ probe: object({ delay: integer, period: integer }) })
  const { plans } = await planPoints({ object: gadget({}), root, admit: async (one) => one }, { ignore: [] })
  t.same(
    plans.slice(0, 2).map(({ description }) => description),
    ['Set spec.probe to {"delay":2}', 'Set spec.probe.delay to 2'],
  )
})

t.test('a string can select a section', async (t) => {
  const root = rootOf({ storageType: { ...string, description: 'Either Disk or Memory.' }, memory: object({ limit: integer }) })
  t.same(widerContexts(['spec', 'memory', 'limit'].reduce(childOf, root))[0], [{ path: ['spec', 'storageType'], value: 'Memory' }])
})

t.test('configuration that changes under a running pod', async (t) => {
  const state = (level, uid) => ({
    objects: [
      ...['used', 'unused'].map((name) => ({ kind: 'ConfigMap', metadata: { name, uid: name }, data: { level } })),
      { kind: 'Pod', metadata: { uid }, spec: { volumes: [{ configMap: { name: 'used' } }] } },
    ],
  })
  const changed = [state('b', 'old'), state('b', 'new'), state('a', 'old')].map((after) => configChangedInPlace(state('a', 'old'), after))
  t.same(changed, [['ConfigMap used'], [], []])
})

t.test('a safe change avoids what is immutable, pauses, or names another object', async (t) => {
  const fixed = { ...string, 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] }
  const spec = { zone: 'a', region: 'b', secretName: 'c', paused: false, image: 'db:1', motd: 'hi' }
  const root = rootOf({ zone: fixed, region: { ...string, description: 'Cannot be changed.' } }, spec)
  const names = (canPull) => safeEdits(fieldsOf(root), canPull).map(({ path }) => path[1])
  t.same([names(true), names(false)], [['image', 'motd'], ['motd']])
})

t.test('fields that may rightly show no effect', async (t) => {
  const root = rootOf({ old: { ...string, description: 'Deprecated: use new.' }, resyncSeconds: integer, mode: string, timeout: integer })
  const excused = fieldsOf(root).filter(whyUnobservable)
  t.same(
    excused.map(({ name }) => name),
    ['mode', 'old', 'resyncSeconds'],
  )
})

t.test('a filter may match nothing, but a node selector reaches the pods', async (t) => {
  const root = rootOf({ avoidNamespaces: { type: 'array', items: string }, nodeSelector: { type: 'object' }, includeLogs: boolean })
  const excused = fieldsOf(root).filter(whyUnobservable)
  t.same(new Set(excused.map(({ name }) => name)), new Set(['avoidNamespaces']))
})

t.test('a huge schema is bounded', async (t) => {
  const nested = (depth) => (depth === 0 ? integer : object(Object.fromEntries([...'abcdefgh'].map((key) => [key, nested(depth - 1)]))))
  const root = rootOf({ size: integer, template: nested(5) }, { size: 1 })
  const { plans, notes } = await planPoints({ object: gadget({ size: 1 }), root, admit: async (one) => one }, { ignore: [] })
  t.same([plans.length, plans[0].description], [200, 'Set spec.size to 2'])
  t.match(notes, [/more were left out, most under spec.template/, `first ${fieldsMax} fields`])
})

t.test('a patch removes what the new version lacks, and nothing else', async (t) => {
  const from = { spec: { a: 1, list: [{ x: 1 }], tls: { on: true } } }
  const to = edited(from, [{ path: ['spec', 'tls'] }, { path: ['spec', 'list', 0, 'x'], value: 0 }])
  t.strictSame(mergePatchOf(from, to), { spec: { list: [{ x: 0 }], tls: null } })
  t.same(Object.keys(edited({}, [{ path: ['__proto__', 'x'], value: 1 }])), ['__proto__'])
})

t.test('what counts as a refusal', async (t) => {
  const subject = gadget({})
  const count = (status, ...others) => complaints(subject, { objects: [{ ...subject, status }, ...others] }).length
  const event = (message) => ({ kind: 'Event', metadata: {}, type: 'Warning', message, involvedObject: { kind: 'Gadget', name: 'demo' } })
  const condition = (type, status, reason) => ({ conditions: [{ type, status, reason }] })
  t.same([count({ phase: 'Failed' }), count(condition('Ready', 'False', 'InvalidSpec')), count({}, event('too small'))], [1, 1, 1])
  t.same([count(condition('Degraded', 'False', 'NoErrors')), count(condition('Ready', 'False', 'Progressing'))], [0, 0])
  t.equal(count({ error: '' }, event('the object has been modified')), 0)
})

t.test('invalid points and samples', async (t) => {
  const point = { fault: 'explore', check: 'change', path: ['spec', 'a'], value: 1 }
  t.equal(explorePointProblem(point), undefined)
  for (const wrong of [
    { check: 'x' },
    { path: 'spec.a' },
    { path: ['metadata', 'name'] },
    { context: [{}] },
    { otherValues: 1 },
    { extra: 1 },
  ])
    t.match(explorePointProblem({ ...point, ...wrong }), `point.${Object.keys(wrong)[0]}`)
  await t.rejects(read([]), { code: 'InvalidWorkload', message: /found 0/ })
  await t.rejects(read([gadget({}), gadget({})]), /Gadget demo appears twice/)
  await t.rejects(read(gadget({}, { name: undefined, generateName: 'a-' })), /has no metadata.name/)
})

t.test('with an API server', async (t) => {
  const cluster = await createCluster({
    nodes: 0,
    runtime: 'sim',
    replicas: 1,
    manifests: join(import.meta.dirname, '../../../../test/finders/hunt/explore/crd.yaml'),
  })
  t.teardown(() => cluster.stop())
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team' } }
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key', namespace: 'team' } }
  const sample = await read([namespace, gadget({ replicas: 1, image: 'app:1.0' }, { namespace: 'team', resourceVersion: '7' }), secret])
  const describe = async (settings) =>
    (await planPoints(await findSubject(sample.objects, cluster), { ignore: [], ...settings })).plans.map(({ description }) => description)
  const all = await describe()

  const seen = []
  for (const step of (await sampleWorkload(sample, cluster)).steps) {
    await step.run(cluster, {})
    const [found] = await cluster.client.list('gadgets', { namespace: 'team' })
    seen.push([found && `${found.spec.replicas} ${found.spec.image}`, (await cluster.client.list('secrets', { namespace: 'team' })).length])
  }
  t.same(
    seen,
    ['1 app:1.0', ...Array(5).fill('1 app:1.1'), '2 app:1.1', '1 app:1.1', undefined, '1 app:1.0'].map((one) => [one, 1]),
  )

  t.same(await describe(), all, 'the points do not depend on what the cluster holds')
  t.same(
    await describe({ fields: ['spec.im*'] }),
    ['Set spec.image to "app:1.1"', 'Set spec.image to "registry.invalid/troupe-missing-image", then roll back', 'Remove spec.image'],
    'the empty image is invalid',
  )
  t.same(
    await describe({ ignore: ['Gadget:spec.metrics', 'Other:spec.zone'] }),
    all.filter((one) => !one.includes('spec.metrics')),
  )
  await t.rejects(describe({ fields: ['spec.imgae'] }), { code: 'InvalidOption', message: /"spec.imgae"/ })
  await t.rejects(sampleWorkload(await read(gadget({ replicas: -1 })), cluster), { code: 'InvalidWorkload', message: /spec.replicas/ })
  await t.rejects(sampleWorkload(await read(gadget({ replica: 1 })), cluster), { code: 'InvalidWorkload', message: /replica\b/ })
  await t.rejects(sampleWorkload(await read({ ...gadget({}), kind: 'Gizmo' }), cluster), /no CRD is installed for Gizmo/)
})
