/** API versions that are off by default. When enabled, they serve the same stored objects as v1. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { decodeBody } from '../../../src/kubernetes/api/codec/body.js'
import { toWire } from '../../../src/kubernetes/api/codec/encode.js'
import { disabledTables } from '../../../src/kubernetes/api/generated/disabled.js'
import type { Kind } from '../../../src/kubernetes/api/kind.js'
import { apiVersionOf, type KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { conversionOf, isStorageVersion } from '../../../src/kubernetes/apiserver/resource/conversion.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'
import { noReference, reference } from '../api/reference.js'

const registry = builtinRegistry({ apisOn: Object.keys(disabledTables) })

t.test('every kind converts between its versions and round-trips', { skip: noReference }, async (t) => {
  const published = (kind: Kind): KubeObject => {
    const file = reference('k8s-1.36', 'api-roundtrip', `${kind.group}.${kind.version}.${kind.kind}.json`)
    return decodeBody(readFileSync(file), 'json', { gvk: kind, schema: kind.schema }, registry, 'Strict').object
  }
  const wire = (object: KubeObject, kind: Kind): unknown => JSON.parse(JSON.stringify(toWire(object, kind.schema)))
  // The fixtures use each field's protobuf number as its value, and those differ between versions.
  const form = (object: KubeObject, kind: Kind): unknown =>
    JSON.parse(JSON.stringify(wire(object, kind), (_key, value: unknown) => (typeof value === 'number' ? 0 : value)))
  let compared = 0
  for (const kind of registry.kinds()) {
    const stored = registry.findKind({ ...kind.storedAs, kind: kind.kind })
    if (!(apiVersionOf(kind) in disabledTables) || isStorageVersion(kind) || !stored) continue
    compared++
    for (const [from, to] of [
      [kind, stored],
      [stored, kind],
    ] as const) {
      const there = conversionOf(kind, apiVersionOf(from), apiVersionOf(to))(published(from))
      t.strictSame(form(there, to), form(published(to), to), `${from.kind} ${from.version} → ${to.version}`)
      const back = conversionOf(kind, apiVersionOf(to), apiVersionOf(from))(there)
      t.strictSame(wire(back, from), wire(published(from), from), `and back`)
    }
  }
  t.equal(compared, 18)
})

t.test('an object written in a beta version can be read in v1, and vice versa', async (t) => {
  const harness = await createResourceHarness({ registry })
  const [beta, stable] = ['v1beta1', 'v1'].map((version) => `/apis/resource.k8s.io/${version}/namespaces/default/resourceclaims`)
  const watcher = await harness.watch(`${beta}?watch=1&resourceVersion=0`)
  const claim = {
    metadata: { name: 'c' },
    spec: {
      devices: {
        requests: [
          { name: 'one', deviceClassName: 'gpu' },
          { name: 'either', firstAvailable: [{ name: 'a', deviceClassName: 'gpu', count: 2 }] },
        ],
      },
    },
  }
  const exactly = { deviceClassName: 'gpu', allocationMode: 'ExactCount', count: 1 }
  const firstAvailable = [{ name: 'a', deviceClassName: 'gpu', allocationMode: 'ExactCount', count: 2 }]
  t.same((await harness.must(201, 'POST', `${beta}`, claim)).spec.devices.requests, [
    { name: 'one', ...exactly },
    { name: 'either', deviceClassName: '', firstAvailable },
  ])
  t.same((await harness.must(200, 'GET', `${stable}/c`)).spec.devices.requests, [
    { name: 'one', exactly },
    { name: 'either', firstAvailable },
  ])
  await harness.must(200, 'PATCH', `${stable}/c`, { metadata: { labels: { a: 'b' } } }, patchHeaders('merge'))
  const events = await watcher.next(2)
  t.match(events, [
    { type: 'ADDED', object: { apiVersion: 'resource.k8s.io/v1beta1', spec: { devices: { requests: [{ deviceClassName: 'gpu' }] } } } },
    { type: 'MODIFIED', object: { metadata: { labels: { a: 'b' } }, spec: { devices: { requests: [{ deviceClassName: 'gpu' }] } } } },
  ])
  watcher.close()

  const slice = { metadata: { name: 's' }, spec: { driver: 'd', nodeName: 'n', pool: { name: 'p', generation: 1, resourceSliceCount: 1 } } }
  const device = { bindsToNode: true, taints: [{ key: 'k', effect: 'NoSchedule' }] }
  const path = (version: string) => `/apis/resource.k8s.io/${version}/resourceslices`
  await harness.must(201, 'POST', path('v1beta1'), { ...slice, spec: { ...slice.spec, devices: [{ name: 'x', basic: device }] } })
  const { spec } = await harness.must(200, 'GET', `${path('v1')}/s`)
  t.match(spec.devices, [{ name: 'x', bindsToNode: true, taints: [{ key: 'k', timeAdded: String }] }])
  t.match((await harness.must(200, 'GET', `${path('v1beta1')}?fieldSelector=spec.nodeName=n`)).items, [
    { spec: { devices: [{ basic: device }] } },
  ])
  harness.stop()
})

t.test('field ownership carries across versions', async (t) => {
  const harness = await createResourceHarness({ registry })
  const claim = (version: string, requests: object[]) => ({
    apiVersion: `resource.k8s.io/${version}`,
    kind: 'ResourceClaim',
    metadata: { name: 'c' },
    spec: { devices: { requests } },
  })
  const path = (version: string) => `/apis/resource.k8s.io/${version}/namespaces/default/resourceclaims/c?fieldManager=me`
  await harness.must(
    201,
    'PATCH',
    path('v1beta1'),
    claim('v1beta1', [{ name: 'r', deviceClassName: 'a', count: 2 }]),
    patchHeaders('apply'),
  )
  const { spec, metadata } = await harness.must(
    200,
    'PATCH',
    path('v1'),
    claim('v1', [{ name: 'r', exactly: { deviceClassName: 'a', count: 2 } }]),
    patchHeaders('apply'),
  )
  t.match(spec.devices.requests, [{ name: 'r', exactly: { deviceClassName: 'a', count: 2 } }])
  t.match(metadata.managedFields, [{ manager: 'me', operation: 'Apply', apiVersion: 'resource.k8s.io/v1' }])
  harness.stop()
})

t.test('a beta version works when v1 is disabled', async (t) => {
  const harness = await createResourceHarness({
    registry: builtinRegistry({ apisOn: ['resource.k8s.io/v1beta1'], apisOff: ['resource.k8s.io/v1'] }),
  })
  t.same(harness.registry.groups().find(({ group }) => group === 'resource.k8s.io')?.versions, ['v1beta1'])
  const made = { metadata: { name: 'c' }, spec: { devices: { requests: [{ name: 'r', deviceClassName: 'a' }] } } }
  await harness.must(201, 'POST', '/apis/resource.k8s.io/v1beta1/namespaces/default/resourceclaims', made)
  const stored = (await harness.store.range({ key: '/registry/resourceclaims/default/c' })).items.map(({ value }) =>
    new TextDecoder().decode(value),
  )
  t.match(stored, [/"apiVersion":"resource.k8s.io\/v1".*"exactly":\{"deviceClassName":"a"/])
  harness.stop()
})
