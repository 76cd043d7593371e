/**
 * Compares OpenAPI documents with those that Kubernetes publishes. Descriptions are not compared, because the source tree does not have
 * them.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import protobuf from 'protobufjs'
import t from 'tap'
import { disabledTables } from '../../../../src/kubernetes/api/generated/disabled.js'
import { parseDescriptions } from '../../../../src/kubernetes/api/openapi/definitions.js'
import { encodeGnosticV2 } from '../../../../src/kubernetes/api/openapi/gnostic.js'
import { openApiV2 } from '../../../../src/kubernetes/api/openapi/v2.js'
import { openApiV3, openApiV3Index, openApiV3Names } from '../../../../src/kubernetes/api/openapi/v3.js'
import { builtinRegistry } from '../../../../src/kubernetes/api/registry.js'
import { noReference, reference, referenceJson } from '../reference.js'

type Json = Record<string, unknown>
const registry = builtinRegistry()
/** Includes the versions that are off by default. */
const fullRegistry = builtinRegistry({ apisOn: Object.keys(disabledTables) })
const options = { descriptions: new Map() }

/**
 * Reduces a document to what the published ones and a running server's have in common. It removes descriptions, and any allOf that only
 * wrapped a reference to hold one. The published documents also have CBOR, which is off by default, and lack enums and item defaults.
 */
function normalize(value: unknown): unknown {
  if (Array.isArray(value)) return value.filter((member) => !isCbor(member)).map(normalize)
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).filter(
    ([key, member]) => !(key === 'description' && typeof member === 'string') && !(key === 'enum' && Array.isArray(member)) && !isCbor(key),
  )
  const [first] = entries
  if (entries.length === 1 && first?.[0] === 'allOf' && (first[1] as unknown[]).length === 1) return normalize((first[1] as unknown[])[0])
  return Object.fromEntries(
    entries.map(([key, member]) => {
      if (key !== 'items' && key !== 'additionalProperties') return [key, normalize(member)]
      const { default: _, ...element } = member as Json
      return [key, normalize(element)]
    }),
  )
}

const isCbor = (value: unknown): boolean => typeof value === 'string' && value.includes('cbor')

const keys = (...objects: (object | undefined)[]): string[] => [...new Set(objects.flatMap((object) => Object.keys(object ?? {})))]

t.test('OpenAPI v3: every definition and operation matches the published one', { skip: noReference }, async (t) => {
  let operations = 0
  let definitions = 0
  for (const name of openApiV3Names(fullRegistry)) {
    const file = `${name.replaceAll('/', '__')}_openapi.json`
    if (!readdirSync(reference('k8s-1.36', 'openapi-v3')).includes(file)) continue
    const want = normalize(referenceJson('k8s-1.36', 'openapi-v3', file)) as { paths: Record<string, Json>; components: { schemas?: Json } }
    const got = normalize(JSON.parse(JSON.stringify(openApiV3(fullRegistry, name, options)))) as typeof want
    for (const key of keys(want.components.schemas, got.components.schemas)) {
      definitions++
      t.strictSame(got.components.schemas?.[key], want.components.schemas?.[key], `${name} ${key}`)
    }
    for (const path of keys(want.paths, got.paths))
      for (const method of keys(want.paths[path], got.paths[path])) {
        operations++
        t.strictSame(got.paths[path]?.[method], want.paths[path]?.[method], `${method} ${path}`)
      }
  }
  t.ok(operations > 1170 && definitions > 1260, `${operations} operations, ${definitions} definitions`)
  for (const name of openApiV3Names(registry))
    if (!/^apis\/[^/]+$/.test(name))
      t.strictSame(
        openApiV3(registry, name, options),
        openApiV3(fullRegistry, name, options),
        `${name} does not depend on the versions that are off by default`,
      )
})

interface Swagger {
  readonly definitions: Record<string, Json>
  readonly paths: Record<string, Record<string, unknown>>
  readonly parameters?: Record<string, Json>
}

/** Paths in 1.36's document that Troupe lacks, then the paths and definitions that a default API server does not serve. */
const absent = /^\/logs\//
const notServed = /\/v\d+(alpha|beta)\d+(\/|$)|^\/apis\/(internal\.apiserver|storagemigration)\.k8s\.io\//
const notDefined = /\.v\d+(alpha|beta)\d+\.|meta\.v1\.GroupResource$/

t.test('OpenAPI v2: every definition and operation matches the published one', { skip: noReference }, async (t) => {
  const want = normalize(referenceJson('k8s-1.36', 'swagger.json')) as Swagger
  const got = normalize(JSON.parse(JSON.stringify(openApiV2(fullRegistry, options)))) as Swagger
  t.strictSame(got.definitions, want.definitions)
  const resolved = (list: unknown): unknown =>
    ((list ?? []) as Json[])
      .map((p) => (typeof p['$ref'] === 'string' ? (want.parameters?.[p['$ref'].split('/').at(-1) ?? ''] ?? p) : p))
      .sort((a, b) => `${String(a['name'])} ${String(a['in'])}`.localeCompare(`${String(b['name'])} ${String(b['in'])}`))
  const comparable = (operation: unknown, method: string): unknown =>
    method === 'parameters' ? resolved(operation) : { ...(operation as Json), parameters: resolved((operation as Json)['parameters']) }
  let operations = 0
  for (const path of keys(want.paths, got.paths).filter((candidate) => !absent.test(candidate)))
    for (const method of keys(want.paths[path], got.paths[path])) {
      operations++
      t.strictSame(comparable(got.paths[path]?.[method], method), comparable(want.paths[path]?.[method], method), `${method} ${path}`)
    }
  t.ok(operations > 1170, `${operations} operations`)
  const usual = normalize(JSON.parse(JSON.stringify(openApiV2(registry, options)))) as Swagger
  const without = (all: object, pattern: RegExp): object => Object.fromEntries(Object.entries(all).filter(([name]) => !pattern.test(name)))
  t.strictSame(usual.definitions, without(got.definitions, notDefined))
  t.strictSame(usual.paths, without(got.paths, notServed))
})

t.test('the index names every document with its hash', async (t) => {
  const index = openApiV3Index(registry, (name) => `H${name.length}`) as { paths: Record<string, { serverRelativeURL: string }> }
  t.equal(index.paths['apis/apps/v1']?.serverRelativeURL, '/openapi/v3/apis/apps/v1?hash=H12')
  for (const name of Object.keys(index.paths)) t.ok(openApiV3(registry, name, options), name)
  for (const name of ['', 'apis/', 'apis/nothing', 'apis/apps/v9', 'api/v2', 'apis/apps/v1/more'])
    t.notOk(openApiV3(registry, name, options), `no document at "${name}"`)
})

t.test('descriptions appear on their types and fields', async (t) => {
  const descriptions = parseDescriptions(
    '{"io.k8s.api.core.v1.Container":{"":"A container.","image":"Its image."},"io.k8s.api.core.v1.Probe":{"":"A probe."}}',
  )
  const document = openApiV3(registry, 'api/v1', { descriptions }) as {
    components: { schemas: Record<string, { description?: string; properties: Record<string, Json> }> }
  }
  const container = document.components.schemas['io.k8s.api.core.v1.Container']
  t.equal(container?.description, 'A container.')
  t.same(container?.properties['image'], { type: 'string', description: 'Its image.' })
  t.same(
    container?.properties['livenessProbe'],
    { description: 'A probe.', allOf: [{ $ref: '#/components/schemas/io.k8s.api.core.v1.Probe' }] },
    'a field without a description gets that of its type',
  )
})

t.test('schemas include enums and item defaults', async (t) => {
  const { components } = openApiV3(registry, 'api/v1', options) as { components: { schemas: Record<string, { properties: Json }> } }
  const of = (name: string) => components.schemas[`io.k8s.api.core.v1.${name}`]?.properties ?? {}
  t.same(of('PodSpec')['restartPolicy'], {
    type: 'string',
    enum: ['Always', 'Never', 'OnFailure'],
    description: '\n\nPossible enum values:\n - `"Always"`\n - `"Never"`\n - `"OnFailure"`',
  })
  t.strictSame(of('PodSpec')['containers'].items, { default: {}, allOf: [{ $ref: '#/components/schemas/io.k8s.api.core.v1.Container' }] })
  t.match(of('ServiceSpec')['ipFamilies'], { items: { default: '', enum: ['', 'IPv4', 'IPv6'] } })
})

t.test('the protobuf form has the same paths and definitions', async (t) => {
  const document = openApiV2(registry, options) as unknown as Swagger
  const reader = protobuf.Reader.create(encodeGnosticV2(document as unknown as Json))
  const count = new Map<number, number>()
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    t.equal(tag & 7, 2)
    if (tag >>> 3 === 8 || tag >>> 3 === 9) {
      const end = reader.uint32() + reader.pos
      for (; reader.pos < end; reader.skipType(2)) {
        t.equal(reader.uint32() >>> 3, tag >>> 3 === 8 ? 2 : 1)
        count.set(tag >>> 3, (count.get(tag >>> 3) ?? 0) + 1)
      }
    } else reader.skipType(tag & 7)
  }
  t.equal(count.get(8), Object.keys(document.paths).length)
  t.equal(count.get(9), Object.keys(document.definitions).length)
  const proto = process.env['TROUPE_OPENAPIV2_PROTO'] ?? ''
  if (!existsSync(proto)) return
  const { root } = protobuf.parse(readFileSync(proto, 'utf8').replace('import "google/protobuf/any.proto";', ''), { keepCase: true })
  root.define('google.protobuf').add(new protobuf.Type('Any').add(new protobuf.Field('value', 2, 'bytes')))
  const type = root.lookupType('openapi.v2.Document')
  const decoded = type.toObject(type.decode(encodeGnosticV2(document as unknown as Json))) as { paths: { path: { name: string }[] } }
  t.same(decoded.paths.path.map(({ name }) => name).sort(), Object.keys(document.paths).sort())
})
