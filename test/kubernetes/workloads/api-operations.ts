/** Conformance checks that apply to any resource: discovery lists it, and each of its verbs works. */
import type { ApiObject, ResourceType } from '../../../src/kubernetes/client/resources.js'
import type { WatchEvent } from '../../../src/kubernetes/client/watch-stream.js'
import type { Loose } from '../../support/resource-harness.js'
import type { Tools } from '../../support/simulated-cluster.js'
import type { Assert } from './common.js'

const namespace = 'default'
const label = 'e2e-test'

export interface ApiOperations {
  readonly resource: ResourceType
  /** Builds an object to create under this name. */
  readonly make: (name: string) => Loose
  /** The names of the three test objects. Default: a-1, a-2, a-3. */
  readonly names?: readonly [string, string, string]
  /** Subresources that discovery must list. */
  readonly subresources?: readonly string[]
}

/** Checks discovery, then create, get, list, watch, patch, update, delete and deletecollection. Deletes every object that it creates. */
export async function checkApi(t: Assert, given: Tools, operations: ApiOperations): Promise<void> {
  const { resource, make, names = ['a-1', 'a-2', 'a-3'], subresources = [] } = operations
  const { client, create, get, remove, gone } = given
  const scope = resource.namespaced ? { namespace } : {}
  await checkDiscovery(t, given, resource, subresources)
  const one = (name: string) => {
    const object = make(name)
    return { ...object, metadata: { ...object.metadata, name, labels: { ...object.metadata?.labels, [label]: resource.resource } } }
  }
  const labelSelector = `${label}=${resource.resource}`
  const { resourceVersion } = await client.list(resource, { ...scope, labelSelector })
  const seen = collect(given, await client.watch(resource, { ...scope, labelSelector, resourceVersion }))

  const made = await create(resource, one(names[0]))
  t.ok(made.metadata.uid, 'create')
  await create(resource, one(names[1]))
  await create(resource, one(names[2]))
  t.equal((await get(resource, names[0])).metadata.uid, made.metadata.uid, 'get')
  t.equal((await client.list(resource, { ...scope, labelSelector })).items.length, 3, 'list')
  if (resource.namespaced) t.equal((await client.list(resource, { labelSelector })).items.length, 3, 'list, all namespaces')

  const patched = await client.patch(resource, names[0], 'merge', { metadata: { annotations: { patched: 'true' } } }, scope)
  t.equal(patched.metadata.annotations?.['patched'], 'true', 'patch')
  const updated = await update(given, resource, names[0], (object) => {
    object.metadata.annotations = { ...object.metadata.annotations, updated: 'true' }
  })
  t.match(updated.metadata.annotations, { patched: 'true', updated: 'true' }, 'update')
  await given.hand.until('the watch tells of it', async () =>
    seen.some(({ object }) => object.metadata.annotations?.['updated'] === 'true'),
  )

  await remove(resource, names[0])
  await gone(resource, names[0])
  t.equal((await client.list(resource, { ...scope, labelSelector })).items.length, 2, 'delete')
  await client.deleteCollection(resource, { ...scope, labelSelector })
  await given.hand.until(
    'the collection is gone',
    async () => (await client.list(resource, { ...scope, labelSelector })).items.length === 0,
  )
  await given.hand.until('the watch tells of three that went', async () => seen.filter(({ type }) => type === 'DELETED').length === 3)
  t.equal(seen.filter(({ type }) => type === 'ADDED').length, 3, 'watch')
}

async function checkDiscovery(t: Assert, { client }: Tools, resource: ResourceType, subresources: readonly string[]): Promise<void> {
  const read = (path: string) => client.raw({ method: 'GET', path }) as Promise<Loose>
  const { group, version, resource: plural } = resource
  if (group !== '') {
    const { groups } = await read('/apis')
    t.ok(
      groups.some(({ name }: Loose) => name === group),
      `/apis has ${group}`,
    )
    const { versions } = await read(`/apis/${group}`)
    t.ok(
      versions.some((one: Loose) => one.version === version),
      `/apis/${group} has ${version}`,
    )
  }
  const { resources } = await read(group === '' ? `/api/${version}` : `/apis/${group}/${version}`)
  const served = resources.map(({ name }: Loose) => name)
  for (const name of [plural, ...subresources.map((one) => `${plural}/${one}`)]) t.ok(served.includes(name), `${version} has ${name}`)
}

/** Returns an array to which the watch's events are appended as they arrive. */
export function collect({ hand }: Tools, events: AsyncIterable<WatchEvent<ApiObject>>): WatchEvent<ApiObject>[] {
  const seen: WatchEvent<ApiObject>[] = []
  hand.context.spawn('watch', async () => {
    for await (const event of events) seen.push(event)
  })
  return seen
}

/** Reads, changes and updates an object. Makes up to 10 attempts, because another writer can cause a conflict. */
export async function update(
  { client, get }: Tools,
  resource: ResourceType,
  name: string,
  change: (object: Loose) => void,
  subresource?: string,
): Promise<Loose> {
  for (let attempt = 1; ; attempt++) {
    const object = await get(resource, name)
    change(object)
    try {
      return await client.update(resource, object, subresource ? { subresource } : {})
    } catch (error) {
      if (attempt === 10) throw error
    }
  }
}
