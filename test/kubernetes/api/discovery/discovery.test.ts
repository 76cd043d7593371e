/** Compares discovery documents with those that Kubernetes publishes, without and with the versions that are off by default. */
import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import t, { type Test } from 'tap'
import { customKinds } from '../../../../src/kubernetes/api/custom/kinds.js'
import { aggregatedSchema } from '../../../../src/kubernetes/api/discovery/aggregated-schema.js'
import {
  aggregatedDiscovery,
  apiGroup,
  apiGroupList,
  apiResourceList,
  apiVersions,
} from '../../../../src/kubernetes/api/discovery/documents.js'
import { storageVersionHash } from '../../../../src/kubernetes/api/discovery/storage-version-hash.js'
import { disabledTables } from '../../../../src/kubernetes/api/generated/disabled.js'
import { builtinRegistry, compareVersions, type Registry } from '../../../../src/kubernetes/api/registry.js'
import type { ObjectSchema } from '../../../../src/kubernetes/api/schema/types.js'
import { definitionOf } from '../../../support/definitions.js'
import { noReference, reference, referenceJson } from '../reference.js'

const registry = builtinRegistry()
const json = (value: unknown): unknown => JSON.parse(JSON.stringify(value))

interface Versioned {
  versions: { version: string }[]
}
type IsOn = (version: { version: string }) => boolean

t.test('every discovery document matches the published one', { skip: noReference }, async (t) => {
  t.equal(
    compareDocuments(t, registry, ({ version }) => /^v\d+$/.test(version)),
    22,
  )
})

t.test('the documents also match with the versions that are off by default', { skip: noReference }, async (t) => {
  t.equal(
    compareDocuments(t, builtinRegistry({ apisOn: Object.keys(disabledTables) }), () => true),
    36,
  )
})

/** Compares all documents and returns the number of group-versions. */
function compareDocuments(t: Test, registry: Registry, isOn: IsOn): number {
  const served = <T extends Versioned>(groups: T[]): T[] =>
    groups.map((group) => ({ ...group, versions: group.versions.filter(isOn) })).filter(({ versions }) => versions.length > 0)
  const read = <T>(file: string): T => referenceJson<T>('k8s-1.36', 'discovery', file)
  t.strictSame(json(apiVersions(registry, '10.10.10.10:8050')), read('api.json'))
  const apis = read<{ groups: Versioned[] }>('apis.json')
  t.strictSame(json(apiGroupList(registry)), { ...apis, groups: served(apis.groups) })
  const aggregated = read<{ items: Versioned[] }>('aggregated_v2.json')
  t.strictSame(json(aggregatedDiscovery(registry, 'apis')), { ...aggregated, items: served(aggregated.items) })
  let lists = 0
  for (const file of readdirSync(reference('k8s-1.36', 'discovery'))) {
    const m = /^(apis?)__([^_]+)(?:__(.+))?\.json$/.exec(file)
    if (!m) continue
    const [, root, first = '', version] = m
    if (root === 'apis' && version === undefined) {
      const [group] = served([read<Versioned>(file)])
      t.strictSame(apiGroup(registry, first), group, file)
    } else if (isOn({ version: version ?? first })) {
      lists++
      t.strictSame(json(apiResourceList(registry, root === 'api' ? '' : first, version ?? first)), read(file), file)
    }
  }
  return lists
}

t.test('a group or version that is not served has no document', async (t) => {
  t.equal(apiGroup(registry, 'example.com'), undefined)
  t.equal(apiResourceList(registry, 'apps', 'v2'), undefined)
  const [coreGroup] = aggregatedDiscovery(registry, 'api').items
  t.match(coreGroup.versions, [{ version: 'v1', freshness: 'Current' }])
  t.strictSame(coreGroup.metadata, {}, 'the core group has no name')
})

t.test('storageVersionHash identifies a resource’s storage version', async (t) => {
  const hashOf = (text: string): string => createHash('sha256').update(text).digest().subarray(0, 8).toString('base64')
  const own = builtinRegistry()
  const pods = own.findKind({ group: '', version: 'v1', kind: 'Pod' })
  t.equal(storageVersionHash({ group: '', version: 'v1', kind: 'Pod' }), pods?.storageVersionHash, 'as published')
  for (const length of [0, 54, 55, 56, 64, 200]) {
    const kind = 'k'.repeat(length)
    t.equal(storageVersionHash({ group: 'g', version: 'v', kind }), hashOf(`g/v/${kind}`))
  }
  const version = (name: string, storage: boolean, served = true) => ({ name, storage, served })
  const shown = (versions: object[]): unknown => {
    const registry = builtinRegistry()
    const definition = definitionOf({ definition: { versions } })
    for (const { kind, served } of customKinds(definition, registry)) if (served) registry.add(kind, compareVersions)
    return apiResourceList(registry, 'example.com', 'v1')?.resources[0]?.storageVersionHash
  }
  t.equal(shown([version('v1', false), version('v2', true)]), hashOf('example.com/v2/Widget'))
  t.equal(shown([version('v1', false), version('v2', true, false)]), undefined, 'absent if the storage version is not served')
})

t.test('aggregated discovery uses the published protobuf field numbers', { skip: noReference }, async (t) => {
  const published = referenceJson<Record<string, { fields: [name: string, number: number][] }>>('k8s-1.36', 'protobuf-fields.json')
  const seen = new Set<string>()
  const compare = (schema: ObjectSchema): void => {
    if (seen.has(schema.name)) return
    seen.add(schema.name)
    const name = schema.name.endsWith('.GroupVersionKind')
      ? 'k8s.io.apimachinery.pkg.apis.meta.v1.GroupVersionKind'
      : schema.name.replace('io.k8s', 'k8s.io')
    const fields = [...schema.fields.values()].flatMap(({ name, protobuf = [] }) => protobuf.map((number) => [name, number]))
    t.strictSame(
      fields,
      published[name]?.fields.map(([name, number]) => [name, number]),
      name,
    )
    for (const { type } of schema.fields.values()) {
      const inner = type.type === 'list' ? type.items : type
      if (inner.type === 'object' && !/Meta$/.test(inner.object.name)) compare(inner.object)
    }
  }
  compare(aggregatedSchema())
  t.equal(seen.size, 6)
})
