/** A watch from any resourceVersion that a client was given misses nothing, or gets 410. */
import t from 'tap'
import { interestHeader } from '../../../src/kubernetes/api/meta/headers.js'
import { createLocalStore } from '../../../src/store/local-store.js'
import { createResourceHarness } from '../../support/resource-harness.js'

const configMaps = '/api/v1/namespaces/default/configmaps'
const quotas = '/api/v1/namespaces/default/resourcequotas'
const versionOf = ({ metadata }) => Number(metadata.resourceVersion)

/** The names in a watch's events, or the code of its error. */
async function resumed(harness, path, from, more = '', given = {}) {
  const { events, error } = await (await harness.watch(`${path}?watch=1&timeoutSeconds=1&resourceVersion=${from}${more}`, given)).rest()
  return error?.code ?? events.map(({ object }) => object.metadata.name)
}

/** Writes ConfigMaps in one revision, as an earlier release or a client of the etcd API can. */
async function putTogether(store, ...paths) {
  const success = paths.map((path) => {
    const [namespace, name] = path.split('/')
    const value = new TextEncoder().encode(JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace } }))
    return { type: 'put', key: `/registry/configmaps/${path}`, value }
  })
  return (await store.txn({ compare: [], success, failure: [] })).revision
}

t.test('no write of the API server gives two objects one resourceVersion', async (t) => {
  const store = createLocalStore()
  const harness = await createResourceHarness({ store, settings: { serviceCidrs: ['10.96.0.0/16', 'fd00::/112'], eventTtlMs: 60_000 } })
  const hard = { services: '9', resourcequotas: '9' }
  for (const name of ['small', 'large']) {
    const quota = await harness.must(201, 'POST', quotas, { metadata: { name }, spec: { hard } })
    await harness.must(200, 'PUT', `${quotas}/${name}/status`, { ...quota, status: { hard, used: { services: '0', resourcequotas: '2' } } })
  }
  const before = versionOf(await harness.must(200, 'GET', quotas))
  const third = await harness.must(201, 'POST', quotas, { metadata: { name: 'third' } })
  t.strictSame(await harness.must(200, 'GET', `${quotas}/third`), third, 'the response has the stored resourceVersion')
  t.strictSame(await resumed(harness, quotas, before + 1), ['small', 'third'])
  const services = '/api/v1/namespaces/default/services'
  const spec = { type: 'NodePort', ipFamilyPolicy: 'RequireDualStack', ports: [80, 81].map((port) => ({ name: `p${port}`, port })) }
  await harness.must(201, 'POST', services, { metadata: { name: 'dual' }, spec })
  await harness.must(200, 'DELETE', `${services}/dual`)
  const events = '/api/v1/namespaces/default/events'
  for (const name of ['a', 'b', 'c']) {
    await harness.must(201, 'POST', events, { metadata: { name }, involvedObject: { namespace: 'default' } })
    await harness.must(201, 'POST', configMaps, { metadata: { name } })
  }
  await harness.must(200, 'DELETE', configMaps)
  await harness.pass(180_000)
  t.strictSame((await harness.must(200, 'GET', events)).items, [], 'the Events have expired')

  const last = await store.readRevision()
  const revisions = []
  for await (const item of store.watch({ key: '\0', end: '\0', startRevision: 2 })) {
    revisions.push(...item.events.map((event) => event.item.modRevision))
    if (item.revision >= last) break
  }
  t.equal(revisions.length, new Set(revisions).size, 'from the bootstrap on, each change has its own revision')
  harness.stop()
})

t.test('a watch from a revision that changed several watched objects gets 410, and no list returns that revision', async (t) => {
  const store = createLocalStore()
  const harness = await createResourceHarness({ store })
  const apart = await putTogether(store, 'default/one', 'kube-public/one')
  const shared = await putTogether(store, 'default/a', 'default/b')
  t.equal(await resumed(harness, configMaps, shared), 410)
  t.strictSame(await resumed(harness, configMaps, apart), ['a', 'b'], 'a watch resumes if only one event of the revision matches it')
  t.equal(await resumed(harness, '/api/v1/configmaps', apart), 410)
  t.strictSame(await resumed(harness, configMaps, shared, '&fieldSelector=metadata.name=a'), [])
  t.strictSame(await resumed(harness, '/api/v1/secrets', shared), [], 'other resources are not affected')
  // If the latest revision is shared, a list writes a filler key, so that it can return a revision from which a watch can start.
  const listed = versionOf(await harness.must(200, 'GET', configMaps))
  t.strictSame(await resumed(harness, configMaps, listed), [])
  t.equal(versionOf(await harness.must(200, 'GET', configMaps)), listed, 'a second list writes nothing')

  const again = await putTogether(store, 'default/c', 'default/d')
  const watcher = await harness.watch(
    `${configMaps}?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=1`,
  )
  const bookmark = (await watcher.next(6)).at(-1)
  t.equal(bookmark.type, 'BOOKMARK')
  t.strictSame(await resumed(harness, configMaps, versionOf(bookmark.object)), [])
  harness.stop()

  await store.compact(again)
  const restarted = await createResourceHarness({ store })
  t.equal(await resumed(restarted, configMaps, again), 410, 'the revision at which a cache begins may have been shared')
  restarted.stop()
})

t.test('a watch with an interest gets 410 from a shared revision only if the interest includes several of its objects', async (t) => {
  const store = createLocalStore()
  const harness = await createResourceHarness({ store })
  const one = await putTogether(store, 'default/excluded', 'kube-public/alone')
  const two = await putTogether(store, 'kube-public/first', 'kube-public/second')
  const given = {
    sender: { role: 'controller', name: 'controller', incarnation: 1 },
    headers: { [interestHeader]: JSON.stringify([{ namespace: 'kube-public' }]) },
  }
  t.strictSame(await resumed(harness, '/api/v1/configmaps', one, '', given), ['first', 'second'])
  t.equal(await resumed(harness, '/api/v1/configmaps', two, '', given), 410)
  harness.stop()
})

t.test('a watch from a revision with two events still gets 410 after the first event is trimmed from the history', async (t) => {
  const store = createLocalStore()
  const harness = await createResourceHarness({ store })
  const shared = await putTogether(store, 'default/a', 'default/b')
  // The history is trimmed to 100 events, which leaves the second of the two.
  for (let i = 0; i < 99; i++) await putTogether(store, 'default/c')
  for (let i = 0; i < 2; i++) {
    await harness.pass(100_000)
    await store.txn({ compare: [], success: [{ type: 'put', key: '/other', value: new Uint8Array() }], failure: [] })
  }
  await harness.must(200, 'GET', configMaps)
  t.equal(await resumed(harness, configMaps, shared - 1), 410, 'it was trimmed')
  t.equal(await resumed(harness, configMaps, shared), 410)
  t.equal((await resumed(harness, configMaps, shared + 1)).length, 98)
  harness.stop()
})

t.test("a watch from a resourceVersion that is newer than the store's gets 410", async (t) => {
  const harness = await createResourceHarness()
  t.equal(await resumed(harness, configMaps, harness.store.revision + 1), 410)
  harness.stop()
})

t.test('a server whose cache lags waits until it has the resourceVersion that the client requested', async (t) => {
  const harness = await createResourceHarness()
  const release = harness.store.holdWatches()
  const ahead = versionOf(await harness.must(201, 'POST', configMaps, { metadata: { name: 'a' } }))
  harness.timeline.clock.after(10_000, release)
  const read = (query) => harness.resources.handler(harness.call('GET', `${configMaps}?resourceVersion=${ahead}${query}`))
  const bookmarks = read('&watch=1&timeoutSeconds=3&allowWatchBookmarks=true').then(async ({ events }) => {
    for await (const [{ served }] of events) return versionOf(served.object)
  })
  const [list, exact, bookmark] = await harness.until(Promise.all([read(''), read('&resourceVersionMatch=Exact'), bookmarks]))
  t.equal(versionOf(exact), ahead)
  t.ok(versionOf(list) >= ahead)
  t.ok(bookmark >= ahead, 'a bookmark does not take the client back')
  harness.stop()
})
