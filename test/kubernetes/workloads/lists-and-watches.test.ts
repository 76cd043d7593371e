/** The sig-api-machinery conformance tests for chunked lists, Tables and watches (chunking.go, table_conversion.go, watch.go). */
import t, { type Test } from 'tap'
import { negotiate } from '../../../src/kubernetes/apiserver/response/negotiation.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const merge = patchHeaders('merge')
const templates = '/api/v1/namespaces/default/podtemplates'
const configMaps = '/api/v1/namespaces/default/configmaps'

async function harnessOf(t: Test): Promise<ResourceHarness> {
  const harness = await createResourceHarness()
  t.teardown(() => harness.stop())
  return harness
}

async function manyTemplates(harness: ResourceHarness, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const name = `template-${String(i).padStart(4, '0')}`
    const template = { template: { spec: { containers: [{ name: 'test', image: 'test2' }] } } }
    await harness.must(201, 'POST', templates, { apiVersion: 'v1', kind: 'PodTemplate', metadata: { name }, ...template })
  }
}

t.test('API Chunking, server should return chunks of results for list calls: each chunk has remainingItemCount', async (t) => {
  const harness = await harnessOf(t)
  const [total, limit] = [40, 17]
  await manyTemplates(harness, total)
  const names: string[] = []
  let first: string | undefined
  for (let token = ''; ;) {
    const { items, metadata } = await harness.must(200, 'GET', `${templates}?limit=${limit}${token && `&continue=${token}`}`)
    t.ok(items.length <= limit)
    first ??= metadata.resourceVersion
    t.equal(metadata.resourceVersion, first)
    names.push(...items.map((item: Loose) => item.metadata.name))
    t.equal(metadata.remainingItemCount ?? 0, total - names.length)
    token = metadata.continue ?? ''
    if (!token) break
  }
  t.equal(new Set(names).size, total)
  t.equal((await harness.must(200, 'GET', templates)).items.length, total)
})

t.test(
  'API Chunking, server should support continue listing from the last key even if the original version has been compacted away: the list continues at a newer revision',
  async (t) => {
    const harness = await harnessOf(t)
    await manyTemplates(harness, 12)
    const page = await harness.must(200, 'GET', `${templates}?limit=5`)
    // The page's revision expires once a later write exists and the store is compacted.
    await harness.must(200, 'PATCH', `${templates}/template-0007`, { metadata: { labels: { a: 'b' } } }, merge)
    await harness.store.compact(harness.store.revision)
    const gone = await harness.ask('GET', `${templates}?limit=5&continue=${page.metadata.continue}`)
    t.match(gone, { code: 410, body: { reason: 'Expired' } })
    const again = await harness.must(200, 'GET', `${templates}?limit=5&continue=${gone.body.metadata.continue}`)
    t.equal(again.items.length, 5)
    t.equal(again.items[0].metadata.name, 'template-0005')
    t.equal(again.metadata.remainingItemCount, 2)
    const last = await harness.must(200, 'GET', `${templates}?limit=5&continue=${again.metadata.continue}`)
    t.equal(last.metadata.resourceVersion, again.metadata.resourceVersion)
    t.equal(last.items.length, 2)
  },
)

t.test('API metadata HTTP return: a Table request for a resource without Table support gets 406', async (t) => {
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  t.throws(() => negotiate({ accept }, null, { table: false, watch: false, builtIn: true }), /only the following media types are accepted/)
})

const configMap = (name: string, labels: object = {}, data: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, labels },
  data,
})
const told = (events: readonly { readonly type: string; readonly object: Loose }[]): string[] =>
  events.map(({ type, object }) => `${type} ${object.metadata.name} ${object.data?.mutation ?? ''}`.trim())

t.test('watch-configmaps-with-multiple-watchers: each watcher receives the events that match its selector', async (t) => {
  const harness = await harnessOf(t)
  const watches = await Promise.all(
    ['=a', '=b', '+in+(a,b)'].map((value) => harness.watch(`${configMaps}?watch=1&labelSelector=which${value}`)),
  )
  for (const name of ['a', 'b']) {
    await harness.must(201, 'POST', configMaps, configMap(name, { which: name }))
    for (const mutation of ['1', '2']) await harness.must(200, 'PATCH', `${configMaps}/${name}`, { data: { mutation } }, merge)
    await harness.must(200, 'DELETE', `${configMaps}/${name}`)
  }
  const life = (name: string) => [`ADDED ${name}`, `MODIFIED ${name} 1`, `MODIFIED ${name} 2`, `DELETED ${name} 2`]
  const [a, b, both] = await Promise.all(watches.map(async (watcher, i) => told(await watcher.next(i === 2 ? 8 : 4))))
  t.same([a, b, both], [life('a'), life('b'), [...life('a'), ...life('b')]])
  for (const watcher of watches) watcher.close()
})

t.test('watch-configmaps-from-resource-version: only later events are delivered', async (t) => {
  const harness = await harnessOf(t)
  await harness.must(201, 'POST', configMaps, configMap('a'))
  const first = await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { mutation: '1' } }, merge)
  await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { mutation: '2' } }, merge)
  await harness.must(200, 'DELETE', `${configMaps}/a`)
  const watcher = await harness.watch(`${configMaps}?watch=1&resourceVersion=${first.metadata.resourceVersion}`)
  t.same(told(await watcher.next(2)), ['MODIFIED a 2', 'DELETED a 2'])
  watcher.close()
})

t.test('watch-configmaps-closed-and-restarted: the new watch resumes after the last event', async (t) => {
  const harness = await harnessOf(t)
  const before = await harness.watch(`${configMaps}?watch=1&labelSelector=x=y`)
  await harness.must(201, 'POST', configMaps, configMap('a', { x: 'y' }))
  await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { mutation: '1' } }, merge)
  const last = (await before.next(2)).at(-1)
  before.close()
  await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { mutation: '2' } }, merge)
  await harness.must(200, 'DELETE', `${configMaps}/a`)
  const after = await harness.watch(`${configMaps}?watch=1&labelSelector=x=y&resourceVersion=${last?.object.metadata.resourceVersion}`)
  t.same(told(await after.next(2)), ['MODIFIED a 2', 'DELETED a 2'])
  after.close()
})

t.test('watch-configmaps-label-changed: an object is DELETED when it stops matching and ADDED when it matches again', async (t) => {
  const harness = await harnessOf(t)
  const watcher = await harness.watch(`${configMaps}?watch=1&labelSelector=x=y`)
  await harness.must(201, 'POST', configMaps, configMap('a', { x: 'y' }))
  await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { mutation: '1' } }, merge)
  await harness.must(200, 'PATCH', `${configMaps}/a`, { metadata: { labels: { x: 'z' } } }, merge)
  t.same(told(await watcher.next(3)), ['ADDED a', 'MODIFIED a 1', 'DELETED a 1'])
  await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { mutation: '2' } }, merge)
  await harness.must(200, 'PATCH', `${configMaps}/a`, { metadata: { labels: { x: 'y' } } }, merge)
  await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { mutation: '3' } }, merge)
  await harness.must(200, 'DELETE', `${configMaps}/a`)
  t.same(told(await watcher.next(3)), ['ADDED a 2', 'MODIFIED a 3', 'DELETED a 3'])
  watcher.close()
})

t.test('watch-consistency: watches from any resourceVersion deliver events in the same order', async (t) => {
  const harness = await harnessOf(t)
  const revisions = async (from: string, count: number): Promise<string[]> => {
    const watcher = await harness.watch(`${configMaps}?watch=1&resourceVersion=${from}`)
    const events = await watcher.next(count)
    watcher.close()
    return events.map(({ object }) => String(object.metadata.resourceVersion))
  }
  const start = (await harness.must(200, 'GET', configMaps)).metadata.resourceVersion
  for (let i = 0; i < 8; i++) {
    await harness.must(201, 'POST', configMaps, configMap(`m${i}`))
    await harness.must(200, 'PATCH', `${configMaps}/m${i}`, { data: { mutation: '1' } }, merge)
    if (i % 2) await harness.must(200, 'DELETE', `${configMaps}/m${i}`)
  }
  const all = await revisions(start, 20)
  for (let i = 0; i < all.length - 1; i++) t.same(await revisions(all[i] as string, all.length - 1 - i), all.slice(i + 1))
})
