/** Protobuf responses: objects, lists, watches, metadata and errors. */
import t from 'tap'
import { decodeProtobuf, encodeProtobuf } from '../../../src/kubernetes/api/codec/protobuf.js'
import { unframed, watchFrame } from '../../../src/kubernetes/api/codec/protobuf-frames.js'
import { aggregatedSchema } from '../../../src/kubernetes/api/discovery/aggregated-schema.js'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { createProtobufEncoder } from '../../../src/kubernetes/apiserver/response/protobuf-encoding.js'
import { serve } from '../../../src/kubernetes/apiserver/watch-cache/stored-item.js'
import { createServerHarness } from '../../support/server-harness.js'
import { partialObjectMetadata, secretList, status, watchEvent } from '../api/codec/protobuf-cases.js'

const registry = builtinRegistry()
const encoder = createProtobufEncoder(registry)
const accept = 'application/vnd.kubernetes.protobuf'
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
const secrets = registry.findKind({ group: '', version: 'v1', kind: 'Secret' })

t.test("lists, events, metadata and errors match kube-apiserver's bytes", async (t) => {
  if (!secrets) throw new Error('there are no Secrets')
  const { metadata, items } = JSON.parse(secretList.json) as { metadata: { resourceVersion: string }; items: KubeObject[] }
  const served = items.map((item) => serve({ ...item, kind: 'Secret', apiVersion: 'v1' }))
  t.equal(base64(encoder.list({ type: 'list', kind: secrets, metadata, items: served }, undefined)), secretList.protobuf)
  const event = JSON.parse(watchEvent.json) as { type: 'ADDED'; object: KubeObject }
  t.equal(base64(encoder.event({ type: event.type, served: serve(event.object) }, undefined)), watchEvent.protobuf)
  t.equal(base64(encoder.object(serve(event.object), { version: 'v1' })), partialObjectMetadata.protobuf)
  t.equal(base64(encoder.document(JSON.parse(status.json) as { kind: string })), status.protobuf)
})

t.test('unframed() splits a chunk into its frames', async (t) => {
  const frames = ['ADDED', 'DELETED'].map((type) => Buffer.from(watchFrame(type, new Uint8Array(300))))
  const events = [...unframed(Buffer.concat(frames))]
  t.same(
    events.map((event) => Buffer.from(event)),
    frames.map((frame) => frame.subarray(4)),
  )
})

t.test('a protobuf-only client can use every verb on a built-in kind', async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const path = '/api/v1/namespaces/default/secrets'
  const schema = secrets?.schema
  if (!schema) throw new Error('Secrets have no schema')
  const send = async (method: string, at: string, body?: Uint8Array) => {
    const response = await harness.request(method, at, {
      headers: { accept, ...(body ? { 'content-type': accept } : {}) },
      ...(body ? { body } : {}),
    })
    t.equal(response.headers['content-type'], accept, `${method} ${at}`)
    const { kind, raw } = decodeProtobuf.envelope(response.body)
    return {
      status: response.status,
      kind,
      object: decodeProtobuf.message(raw, registry.schemaOf({ group: '', version: 'v1', kind }) ?? schema),
    }
  }
  const secret = (data: object): Uint8Array =>
    encodeProtobuf({ metadata: { name: 's' }, data }, schema, { apiVersion: 'v1', kind: 'Secret' })
  t.match(await send('POST', path, secret({ a: 'AP8Q' })), { status: 201, kind: 'Secret', object: { data: { a: 'AP8Q' }, type: 'Opaque' } })
  t.match(await send('PUT', `${path}/s`, secret({ a: 'AAAA' })), { status: 200, object: { data: { a: 'AAAA' } } })
  t.match(await send('GET', path), { kind: 'SecretList', object: { items: [{ metadata: { name: 's' }, data: { a: 'AAAA' } }] } })
  t.match(await send('GET', `${path}/none`), { status: 404, kind: 'Status', object: { reason: 'NotFound', code: 404 } })
  t.match(await send('GET', '/api/v1'), { kind: 'APIResourceList', object: { groupVersion: 'v1' } })
  const watch = await harness.request('GET', `${path}?watch=1&timeoutSeconds=1&resourceVersion=0`, { headers: { accept } })
  t.equal(watch.headers['content-type'], `${accept};stream=watch`)
  t.equal([...unframed(watch.body)].length, 1)
  const options = registry.schemaOf({ group: '', version: 'v1', kind: 'DeleteOptions' })
  if (!options) throw new Error('DeleteOptions have no schema')
  const deletion = encodeProtobuf({ preconditions: { resourceVersion: '1' } }, options, { apiVersion: 'v1', kind: 'DeleteOptions' })
  t.match(await send('DELETE', `${path}/s`, deletion), { status: 409, kind: 'Status' }, 'protobuf DeleteOptions are decoded')
  t.match(await send('DELETE', `${path}/s`), { status: 200, kind: 'Status', object: { status: 'Success' } })
})

t.test('a kind without protobuf falls back to the next accepted type, or gets 406', async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'things.case.example' },
    spec: {
      group: 'case.example',
      names: { kind: 'Thing', plural: 'things' },
      scope: 'Cluster',
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
    },
  }
  const json = { 'content-type': 'application/json' }
  const things = '/apis/case.example/v1/things'
  await harness.request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    headers: json,
    body: JSON.stringify(definition),
  })
  const created = { apiVersion: 'case.example/v1', kind: 'Thing', metadata: { name: 'one' } }
  let made = await harness.request('POST', things, { headers: json, body: JSON.stringify(created) })
  while (made.status === 404) made = await harness.request('POST', things, { headers: json, body: JSON.stringify(created) })
  const get = (at: string, how: string) => harness.request('GET', at, { headers: { accept: how } })
  t.equal((await get(things, accept)).status, 406)
  const list = await get(things, `${accept},application/json`)
  t.match(
    list.json,
    { kind: 'ThingList', items: [{ kind: 'Thing', apiVersion: 'case.example/v1' }] },
    'items of a custom resource list have kind and apiVersion',
  )
  const partial = await get(things, `${accept};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`)
  t.equal(decodeProtobuf.envelope(partial.body).kind, 'PartialObjectMetadataList', 'their metadata has a protobuf form')
  t.equal((await harness.request('POST', things, { headers: { 'content-type': accept }, body: 'k8s\0' })).status, 415)
  t.equal((await get('/api/v1/pods', `${accept};as=Table;g=meta.k8s.io;v=v1`)).status, 406, 'a Table has no protobuf form')
})

t.test('discovery and OpenAPI are available as protobuf', async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const get = (at: string, how: string, more: Record<string, string> = {}) =>
    harness.request('GET', at, { headers: { accept: how, ...more } })
  const aggregated = 'g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
  for (const path of ['/api', '/apis']) {
    const json = await get(path, `application/json;${aggregated}`)
    const message = await get(path, `${accept};${aggregated},application/json`)
    t.equal(message.headers['content-type'], `${accept};${aggregated}`)
    const { apiVersion, kind, raw } = decodeProtobuf.envelope(message.body)
    const object = decodeProtobuf.message(raw, aggregatedSchema())
    t.same(JSON.parse(JSON.stringify({ kind, apiVersion, ...object })), json.json, 'it equals the JSON document')
    const known = await get(path, `${accept};${aggregated}`, { 'if-none-match': String(json.headers.etag) })
    t.equal(known.status, 304)
  }
  t.equal(
    decodeProtobuf.envelope((await get('/apis', `${accept},application/json;${aggregated}`)).body).kind,
    'APIGroupList',
    'the first acceptable clause wins',
  )
  t.equal((await get('/apis', `application/yaml;${aggregated}`)).headers['content-type'], `application/yaml;${aggregated}`)

  const { paths } = (await get('/openapi/v3', '*/*')).json
  const at = paths['apis/apps/v1'].serverRelativeURL as string
  const spec = 'application/com.github.proto-openapi.spec.v3'
  for (const how of [`${spec}@v1.0+protobuf`, `${spec}.v1.0+protobuf, application/json`]) {
    const document = await get(at, how)
    t.equal(document.headers['content-type'], `${spec}.v1.0+protobuf`)
    t.equal(document.body.subarray(0, 7).toString(), '\n\x053.0.0', 'the message starts with the OpenAPI version')
    t.match(document.text, /io\.k8s\.api\.apps\.v1\.Deployment/)
  }
  t.equal((await get(at, 'application/json, */*')).json.openapi, '3.0.0')
  t.equal((await get(at, 'text/html')).status, 406)
})
