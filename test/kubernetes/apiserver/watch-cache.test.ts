/** The watch cache's memory bounds and indexes, and a full store. */
import t from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { DecodedCache } from '../../../src/kubernetes/apiserver/watch-cache/decoded-cache.js'
import { ResourceCache } from '../../../src/kubernetes/apiserver/watch-cache/resource-cache.js'
import { StoredItem } from '../../../src/kubernetes/apiserver/watch-cache/stored-item.js'
import { withoutManagedFields } from '../../../src/kubernetes/apiserver/watch-cache/stored-text.js'
import { createResourceHarness } from '../../support/resource-harness.js'

t.setTimeout(120_000)
const plain = { schema: undefined, freeze: true }
const maps = '/api/v1/namespaces/default/configmaps'
function pod(name: string, revision: number, nodeName = '', form = plain) {
  const value = Buffer.from(JSON.stringify({ kind: 'Pod', apiVersion: 'v1', metadata: { name }, spec: { nodeName } }))
  return new StoredItem({ key: name, namespace: 'default', name }, revision, value, form)
}

t.test('decoded objects stay within their bound, and those in use are kept', async (t) => {
  const form = { ...plain, decoded: new DecodedCache(2_000) }
  const [hot, cold] = [pod('hot', 1, '', form), pod('cold', 1, '', form)]
  const [hotObject, coldObject] = [hot.object, cold.object]
  for (let i = 0; i < 200; i++) void [pod(`p${i}`, 1, '', form).object, hot.object]
  t.ok(form.decoded.bytes <= 2_000)
  t.equal(hot.object, hotObject)
  t.not(cold.object, coldObject)
  t.strictSame(cold.object, coldObject)
})

t.test('a version that leaves the history also leaves the cache of decoded objects', async (t) => {
  const form = { ...plain, decoded: new DecodedCache(1_000_000) }
  const cache = new ResourceCache({ storage: 'pods', namespaced: true }, form, 0)
  const versions = [1, 2].map((revision) => pod('a', revision, '', form))
  for (const version of versions) cache.put(version)
  cache.notify()
  for (const version of versions) void version.object
  cache.halveHistory()
  t.equal(form.decoded.bytes, versions[1].size)
})

t.test("an event is offered only to the watchers of the Pod's old and new node", async (t) => {
  const cache = new ResourceCache({ storage: 'pods', namespaced: true }, plain, 0)
  const offered: string[] = []
  const followers = Array.from({ length: 1_000 }, (_, i) => {
    const follower = { cursor: 0, matches: () => offered.push(`n${i}`) < 0, wake() {} }
    cache.follow(follower, { field: 'nodeName', value: `n${i}` })
    return follower
  })
  cache.put(pod('a', 1, 'n7'))
  cache.put(pod('a', 2, 'n8'))
  cache.notify()
  t.strictSame(offered, ['n7', 'n8', 'n7'])
  cache.halveHistory()
  cache.resume(followers[0])
  t.ok(cache.isTrimmed(0) && !cache.isTrimmed(followers[0].cursor), 'an idle watcher does not fall behind')
})

t.test('history is bounded in bytes, at the expense of the busy resource only', async (t) => {
  const harness = await createResourceHarness()
  t.teardown(harness.stop)
  const { metadata } = await harness.must(201, 'POST', maps, { metadata: { name: 'a' } })
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'quiet' } })
  const value = Buffer.from(JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'a' }, data: { a: 'x'.repeat(1e6) } }))
  for (let i = 0; i < 70; i++)
    await harness.store.txn({ compare: [], success: [{ type: 'put', key: '/registry/configmaps/default/a', value }], failure: [] })
  await harness.must(200, 'GET', maps)
  const from = `?watch=1&timeoutSeconds=1&resourceVersion=${metadata.resourceVersion}`
  t.equal((await (await harness.watch(maps + from)).rest()).error?.code, 410)
  t.match(await (await harness.watch(`/api/v1/namespaces${from}`)).next(), [{ object: { metadata: { name: 'quiet' } } }])
})

t.test("only the object's own managedFields are omitted", async (t) => {
  const managed = { name: 'a', managedFields: [{ fieldsV1: { 'k:["]': {} } }], labels: { a: 'b' } }
  const bare = { name: 'a', labels: { a: 'b' } }
  const of = (metadata) => JSON.stringify({ kind: 'X', metadata, spec: { metadata: managed } })
  t.equal(withoutManagedFields(of(managed)), of(bare))
  t.equal(withoutManagedFields(of(bare)), of(bare))
})

t.test('a server starts on a full store, refuses writes with the cause, and still reads and deletes', async (t) => {
  const before = await createResourceHarness()
  await before.must(201, 'POST', maps, { metadata: { name: 'a' } })
  before.stop()
  before.store.faults.onTxn = ({ success }) => {
    if (success.some(({ type }) => type === 'put')) throw new CodedError('NoSpace', 'full')
  }
  const harness = await createResourceHarness({ memory: before.store, settings: { advertise: { ip: '127.0.0.1', port: 1234 } } })
  t.teardown(harness.stop)
  t.match(await harness.must(500, 'POST', maps, { metadata: { name: 'b' } }), { message: 'etcdserver: mvcc: database space exceeded' })
  await harness.must(200, 'DELETE', `${maps}/a`)
  t.strictSame((await harness.must(200, 'GET', maps)).items, [])
  t.strictSame(harness.crashes, [])
})
