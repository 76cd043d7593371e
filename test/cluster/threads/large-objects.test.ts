/** Objects near the limits of size and depth on a real cluster, whose watchdog fails the test if the API server blocks. */
import t from 'tap'
import { apiOf, startCluster } from '../../support/cluster.js'

t.setTimeout(180_000)

const cluster = await startCluster(t, { runtime: 'sim', nodes: 0 })
const api = apiOf(cluster.kubeconfig)
t.teardown(() => api.close())

const core = '/api/v1/namespaces/default'
const apply = { 'content-type': 'application/apply-patch+yaml' }
const keys = (length: number, digits = 1) => Object.fromEntries(Array.from({ length }, (_, i) => [String(i).padStart(digits + 5, 'k'), '']))

async function define(plural: string, kind: string, properties: object): Promise<string> {
  const openAPIV3Schema = { type: 'object', properties }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }]
  const spec = { group: 'a.test', scope: 'Cluster', names: { plural, kind }, versions }
  await cluster.apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.a.test` },
    spec,
  })
  await cluster.settled()
  return `/apis/a.test/v1/${plural}`
}

t.test('a map with 30,000 keys is created and applied', async (t) => {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'words' }, data: keys(30_000) }
  t.equal((await api.request('POST', `${core}/configmaps`, object)).status, 201)
  const applied = await api.request('PATCH', `${core}/configmaps/words?fieldManager=a`, object, apply)
  t.equal(Object.keys(applied.body.metadata.managedFields[0].fieldsV1['f:data']).length, 30_000)
  const secret = await api.request('POST', `${core}/secrets`, { metadata: { name: 'words' }, stringData: keys(30_000) })
  t.equal(Object.keys(secret.body.data).length, 30_000)
})

t.test('an object that is too large with its managedFields is stored without them, but not by an apply', async (t) => {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'long' }, data: keys(11_000, 200) }
  const applied = await api.request('PATCH', `${core}/configmaps/long?fieldManager=a`, object, apply)
  t.match(applied.body, { code: 500, message: /^etcdserver: request is too large$/ })
  const created = await api.request('POST', `${core}/configmaps`, object)
  t.equal(created.status, 201)
  t.equal(created.body.metadata.managedFields, undefined)
  const updated = await api.request('PUT', `${core}/configmaps/words`, { ...object, metadata: { name: 'words' } })
  t.equal(updated.status, 200)
  t.equal((await api.request('GET', `${core}/configmaps/words`)).body.metadata.managedFields, undefined)
})

t.test('an object at the depth limit can be read and deleted, and is not indented', async (t) => {
  const url = await define('deeps', 'Deep', { spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } })
  const spec = `${'{"a":'.repeat(998)}9007199254740993${'}'.repeat(998)}`
  const created = await api.request('POST', url, `{"apiVersion":"a.test/v1","kind":"Deep","metadata":{"name":"a"},"spec":${spec}}`)
  t.equal(created.status, 201)
  t.ok((await api.request('GET', url, undefined, { accept: 'application/yaml' })).text.includes(spec))
  t.ok((await api.request('GET', `${url}/a?pretty=true`)).text.includes(spec))
  t.equal((await api.request('DELETE', `${url}/a`)).status, 200)
})

t.test("a schema's defaults cannot multiply an object", async (t) => {
  const items = { type: 'object', properties: { note: { type: 'string', default: 'a'.repeat(100_000) } } }
  const url = await define('lists', 'Notes', { notes: { type: 'array', items } })
  const create = (length: number) =>
    api.request('POST', url, { apiVersion: 'a.test/v1', kind: 'Notes', metadata: { generateName: 'a' }, notes: Array(length).fill({}) })
  t.equal((await create(3)).body.notes[2].note.length, 100_000)
  t.match((await create(1_000)).body, { code: 413, message: /defaults add more than 4194304 bytes/ })
})
