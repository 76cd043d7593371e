/** Conformance tests for the core kinds that involve only the API server. Each test is named after the upstream test that it follows. */
import t from 'tap'
import { configMaps, events, leases, pods, type ResourceType, resourceType, secrets } from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, podOf, type Tools } from '../../support/simulated-cluster.js'
import { update } from './api-operations.js'
import type { Assert } from './common.js'

t.setTimeout(120_000)

const namespace = 'default'
const podTemplates = resourceType('v1', 'podtemplates', 'PodTemplate')
const limitRanges = resourceType('v1', 'limitranges', 'LimitRange')
const newEvents = resourceType('events.k8s.io/v1', 'events', 'Event')
const template = { metadata: { labels: { app: 'e2e' } }, spec: podOf('').spec }
const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** Creates and patches an object, lists it by label across namespaces, and deletes it with deletecollection. */
async function checkLifecycle(t: Assert, given: Tools, resource: ResourceType, object: Loose, patch: Loose): Promise<void> {
  const { client, create, get } = given
  const name = 'lifecycle'
  const labelSelector = 'e2e-static=true'
  await create(resource, { ...object, metadata: { name, labels: { 'e2e-static': 'true' } } })
  await client.patch(resource, name, 'strategic', patch, { namespace })
  t.match(await get(resource, name), patch, 'patched')
  t.match((await client.list(resource, { labelSelector })).items, [{ metadata: { name, namespace }, ...patch }], 'listed')
  await client.deleteCollection(resource, { namespace, labelSelector })
  t.same((await client.list(resource, { labelSelector })).items, [], 'deleted')
}

/** Creates three objects and checks that deletecollection by label removes them all. */
async function checkDeletedTogether(t: Assert, { client, create }: Tools, resource: ResourceType, object: Loose): Promise<void> {
  const labelSelector = 'together=yes'
  const names = ['together-1', 'together-2', 'together-3']
  for (const name of names) await create(resource, { ...object, metadata: { name, labels: { together: 'yes' } } })
  const found = async () => (await client.list(resource, { namespace, labelSelector })).items.map(({ metadata }) => metadata.name)
  t.same(await found(), names)
  await client.deleteCollection(resource, { namespace, labelSelector })
  t.same(await found(), [])
}

/** Checks that data can change until `immutable` is set. After that, only metadata can change. */
async function checkImmutable(t: Assert, given: Tools, resource: ResourceType): Promise<void> {
  const name = 'immutable'
  const change = (fields: Loose) => update(given, resource, name, (one) => void Object.assign(one, fields))
  const refusal = /immutable: Forbidden: field is immutable when `immutable` is set/
  await given.create(resource, { metadata: { name }, data: { one: base64('1') } })
  t.match(await change({ data: { one: base64('2') } }), { data: { one: base64('2') } })
  t.match(await change({ immutable: true }), { immutable: true })
  t.match(await given.refused(change({ data: { one: base64('3') } })), /data: Forbidden: field is immutable when `immutable` is set/)
  t.match(await given.refused(change({ immutable: false })), refusal)
  const { metadata } = await given.get(resource, name)
  t.match(await change({ metadata: { ...metadata, labels: { still: 'changes' } } }), { metadata: { labels: { still: 'changes' } } })
  await given.remove(resource, name)
  await given.gone(resource, name)
}

const regarding = { apiVersion: 'v1', kind: 'Pod', name: 'some', namespace }
const newEvent = {
  regarding,
  reason: 'Test',
  action: 'Do',
  type: 'Normal',
  note: 'first',
  reportingController: 'e2e',
  reportingInstance: 'e2e-1',
}
const eventTime = '2026-01-01T00:00:00.000000Z'
const series = { count: 100, lastObservedTime: '2026-01-01T00:00:01.000000Z' }

t.test('core kinds', async (t) => {
  await playTests(t, 'conformance/core', {
    'ConfigMap, with empty-key': async (t, { refused, create }) => {
      t.match(await refused(create(configMaps, { metadata: { name: 'empty' }, data: { '': 'value' } })), /data\[\]: Invalid value: ""/)
    },
    'Secrets, with empty-key': async (t, { refused, create }) => {
      t.match(await refused(create(secrets, { metadata: { name: 'empty' }, data: { '': base64('value') } })), /data\[\]: Invalid value: ""/)
    },
    'ConfigMap Update': async (t, given) => {
      await given.create(configMaps, { metadata: { name: 'updated' }, data: { one: '1' } })
      await update(given, configMaps, 'updated', (one) => void (one.data = { two: '2' }))
      t.same((await given.get(configMaps, 'updated')).data, { two: '2' })
    },
    'ConfigMap lifecycle': (t, given) => checkLifecycle(t, given, configMaps, { data: { one: '1' } }, { data: { one: 'patched' } }),
    'Secret patching': (t, given) =>
      checkLifecycle(t, given, secrets, { type: 'Opaque', data: { key: base64('1') } }, { data: { key: base64('patched') } }),
    'PodTemplate lifecycle': (t, given) =>
      checkLifecycle(t, given, podTemplates, { template }, { metadata: { labels: { podtemplate: 'patched' } } }),
    'PodTemplate, replace': async (t, given) => {
      await given.create(podTemplates, { metadata: { name: 'replaced' }, template })
      const replaced = await update(given, podTemplates, 'replaced', ({ metadata }) => void (metadata.annotations = { updated: 'true' }))
      t.equal(replaced.metadata.annotations.updated, 'true')
    },
    'PodTemplate, delete a collection': (t, given) => checkDeletedTogether(t, given, podTemplates, { template }),
    'ConfigMap Volume, immutability': (t, given) => checkImmutable(t, given, configMaps),
    'Secrets Volume, immutability': (t, given) => checkImmutable(t, given, secrets),

    'Event, manage lifecycle of an Event': async (t, given) => {
      const event = { involvedObject: regarding, reason: 'Test', type: 'Normal', message: 'first' }
      await checkLifecycle(t, given, events, event, { message: 'patched' })
      await given.create(events, { ...event, metadata: { name: 'series' } })
      await update(given, events, 'series', (one) => void (one.series = series))
      t.match((await given.get(events, 'series')).series, series)
    },
    'Event, delete a collection': (t, given) =>
      checkDeletedTogether(t, given, events, { involvedObject: regarding, reason: 'Test', type: 'Normal', message: 'one of three' }),
    'New Event resource lifecycle, testing a single event': async (t, given) => {
      // The upstream description mentions a new note, but notes are immutable in this version. The official suite also patches the series.
      await checkLifecycle(t, given, newEvents, { ...newEvent, eventTime }, { series: { ...series, count: 2 } })
      await given.create(newEvents, { ...newEvent, eventTime, metadata: { name: 'new-series' } })
      await update(given, newEvents, 'new-series', (one) => void (one.series = series))
      t.match((await given.get(newEvents, 'new-series')).series, series)
      t.match(await given.get(events, 'new-series'), { message: 'first', involvedObject: regarding }, 'the core group has the same event')
    },
    'New Event resource lifecycle, testing a list of events': (t, given) =>
      checkDeletedTogether(t, given, newEvents, { ...newEvent, eventTime }),

    'lease API should be available': async (t, given) => {
      const { create, get, client, remove, gone } = given
      const spec = (holderIdentity: string) => ({
        holderIdentity,
        leaseDurationSeconds: 30,
        acquireTime: '2026-01-01T00:00:00.123456Z',
        renewTime: '2026-01-01T00:00:05.000000Z',
        leaseTransitions: 0,
      })
      await create(leases, { metadata: { name: 'lease' }, spec: spec('one') })
      t.same((await get(leases, 'lease')).spec, spec('one'))
      await update(given, leases, 'lease', (one) => void (one.spec = spec('two')))
      t.same((await get(leases, 'lease')).spec, spec('two'))
      await client.patch(leases, 'lease', 'strategic', { spec: { holderIdentity: 'three' } }, { namespace })
      t.same((await get(leases, 'lease')).spec, spec('three'))
      const names = async () => (await client.list(leases, { namespace })).items.map(({ metadata }) => metadata.name)
      await create(leases, { metadata: { name: 'other', labels: { deletecollection: 'true' } }, spec: spec('four') })
      t.same(await names(), ['lease', 'other'])
      await client.deleteCollection(leases, { namespace, labelSelector: 'deletecollection=true' })
      t.same(await names(), ['lease'])
      await remove(leases, 'lease')
      await gone(leases, 'lease')
    },

    'LimitRange, resources': async (t, given) => {
      const list = (cpu?: string, memory?: string) => ({ ...(cpu && { cpu }), ...(memory && { memory }) })
      const limits = { default: list('500m', '500Mi'), defaultRequest: list('100m', '200Mi'), max: list('500m', '500Mi') }
      const bound = (min: Loose) => ({ limits: [{ type: 'Container', min, ...limits }] })
      await given.create(limitRanges, { metadata: { name: 'limits' }, spec: bound(list('50m', '100Mi')) })
      t.match((await given.get(limitRanges, 'limits')).spec, bound(list('50m', '100Mi')))
      const made = async (name: string, resources: Loose) =>
        (await given.create(pods, podOf(name, { resources }))).spec.containers[0].resources as Loose
      t.same(await made('defaults', {}), { limits: limits.default, requests: limits.defaultRequest })
      // A resource with a limit and no request gets the limit as its request.
      const partial = await made('partial', { requests: list('', '150Mi'), limits: list('300m') })
      t.same(partial, { limits: list('300m', '500Mi'), requests: list('300m', '150Mi') })
      const [small, large] = [{ requests: list('10m', '50Mi') }, { requests: list('600m', '600Mi') }]
      t.match(await given.refused(made('small', small)), /minimum cpu usage per Container is 50m, but request is 10m/)
      t.match(await given.refused(made('large', large)), /must be less than or equal to cpu limit|maximum cpu usage per Container is 500m/)
      await update(given, limitRanges, 'limits', (one) => void (one.spec = bound(list('9m', '49Mi'))))
      await given.hand.until('the smaller minimum holds', async () => Boolean(await made('small', small)))
      t.match(await given.refused(made('large', large)), /must be less than or equal to cpu limit|maximum cpu usage per Container is 500m/)
      await given.remove(limitRanges, 'limits')
      await given.gone(limitRanges, 'limits')
      await given.hand.until('no maximum holds', async () => Boolean(await made('large', large)))
      for (const name of ['defaults', 'partial', 'small', 'large']) await given.remove(pods, name)
    },
    'LimitRange, list, patch and delete a LimitRange by collection': async (t, given) => {
      const { client, create } = given
      const spec = (memory: string) => ({ limits: [{ type: 'Container', max: { memory } }] })
      await create(limitRanges, { metadata: { name: 'one', labels: { range: 'yes' } }, spec: spec('1Gi') })
      await create(limitRanges, { metadata: { name: 'two', namespace: 'kube-public', labels: { range: 'yes' } }, spec: spec('1Gi') })
      const found = async () => (await client.list(limitRanges, { labelSelector: 'range=yes' })).items.map(({ metadata }) => metadata.name)
      t.same(await found(), ['one', 'two'])
      t.match(await client.patch(limitRanges, 'one', 'strategic', { spec: spec('2Gi') }, { namespace }), { spec: spec('2Gi') })
      await client.deleteCollection(limitRanges, { namespace, labelSelector: 'range=yes' })
      t.same(await found(), ['two'])
      await client.delete(limitRanges, 'two', { namespace: 'kube-public' })
    },
  })
})
