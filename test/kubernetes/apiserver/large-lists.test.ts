/** More data than fits one message between actors. */
import { request } from 'node:https'
import { buffer } from 'node:stream/consumers'
import t from 'tap'
import { encodeMessage } from '../../../src/kubernetes/api/codec/protobuf.js'
import { listOf } from '../../../src/kubernetes/api/codec/protobuf-frames.js'
import { parseYaml } from '../../../src/kubernetes/api/codec/yaml.js'
import { toYaml } from '../../../src/kubernetes/api/codec/yaml-text.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { listChunks, prettyParts, yamlParts } from '../../../src/kubernetes/apiserver/response/list-stream.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(240_000)

t.test('streamed YAML and indented JSON equal the whole document', async (t) => {
  const list = { kind: 'List', metadata: {}, items: [{ a: 'x\ny\n', b: [1] }, { c: {} }] }
  const text = { head: '{"kind":"List","metadata":{},"items":[', textOf: JSON.stringify }
  t.equal(String(await buffer(listChunks(list.items, prettyParts(text)))), JSON.stringify(list, null, 2))
  t.strictSame(parseYaml(String(await buffer(listChunks(list.items, yamlParts(text, toYaml))))).value, list)
})

t.test('18 MB of Pods', async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 0 })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  const space = '/api/v1/namespaces/large'
  const pod = (name: string, size: number) => ({
    metadata: { name },
    spec: { schedulerName: size > 1 ? 'none' : undefined, containers: [{ name: 'c', image: 'x', args: ['x'.repeat(size)] }] },
  })
  await api.request('POST', '/api/v1/namespaces', { metadata: { name: 'large' } })
  await api.request('POST', `${space}/serviceaccounts`, { metadata: { name: 'default' } })
  for (let i = 0; i < 18; i++) t.equal((await api.request('POST', `${space}/pods`, pod(`p${i}`, 1e6))).status, 201)
  await cluster.restart('apiserver')

  const { body: list, headers } = await api.request('GET', `${space}/pods`)
  t.strictSame([list.items.length, headers['transfer-encoding']], [18, 'chunked'])
  const table = await api.request('GET', `${space}/pods`, undefined, { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' })
  t.equal(table.body.rows.length, 18)
  const exact = `${api.server}${space}/pods?resourceVersionMatch=Exact&resourceVersion=${list.metadata.resourceVersion}`
  const accept = 'application/vnd.kubernetes.protobuf'
  const protobuf = await buffer(await new Promise((resolve) => request(exact, { ...api.tls, headers: { accept } }, resolve).end()))
  const schema = builtinRegistry().schemas.findKind({ group: '', version: 'v1', kind: 'Pod' })
  t.ok(
    protobuf.equals(
      listOf(
        list,
        list.metadata,
        list.items.map((item) => encodeMessage(item, schema)),
      ),
    ),
    'protobuf',
  )
  const { text } = await api.request('GET', `${space}/pods?watch=1&timeoutSeconds=1`)
  t.equal(text.match(/"type":"ADDED"/g)?.length, 18)

  await cluster.restart('scheduler')
  await api.request('POST', `${space}/pods`, pod('small', 1))
  await until('a restarted informer syncs', async () => (await api.request('GET', `${space}/pods/small`)).text.includes('Unschedulable'))
  await api.request('POST', `${space}/resourcequotas`, { metadata: { name: 'q' }, spec: { hard: { pods: '99' } } })
  const used = await until(
    'a list without a limit',
    async () => (await api.request('GET', `${space}/resourcequotas/q`)).body.status.used.pods,
  )
  t.equal(used, '19')
  await api.request('DELETE', space)
  await until('the namespace is emptied', async () => (await api.request('GET', space)).status === 404)
})
