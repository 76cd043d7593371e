/**
 * fast-check generators for malformed requests. Many are nearly valid, because those get furthest into the server. They vary paths,
 * queries, headers, bodies, patches, selectors, CRD schemas and name lengths.
 */
import fc from 'fast-check'
import { definitionOf, definitionsPath } from '../../../support/definitions.js'

export interface FuzzRequest {
  readonly method: string
  /** Path and query. */
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

const oneOf = <T>(...values: readonly T[]): fc.Arbitrary<T> => fc.constantFrom(...values)
const mostly = <T, U>(good: fc.Arbitrary<T>, odd: fc.Arbitrary<U>): fc.Arbitrary<T | U> =>
  fc.oneof({ arbitrary: good, weight: 4 }, { arbitrary: odd, weight: 1 })

const longName = 'x'.repeat(63)
const names = mostly(
  oneOf('a', 'b', 'c-1'),
  oneOf('A', 'a_b', '-a', 'a.b', longName, `${longName}y`, 'x'.repeat(253), 'x'.repeat(254), 'ü', '..', '%', 'a b', ''),
)
const odd = oneOf<unknown>(
  null,
  '',
  'x',
  0,
  -1,
  1.5,
  2 ** 53,
  1e300,
  true,
  [],
  {},
  [null],
  ['x'],
  { a: null },
  { a: { b: 1 } },
  '\u0000',
  '💥',
)
const quantities = mostly(
  oneOf<unknown>('1', '100m', '1Gi', 0.5),
  oneOf<unknown>('', '-1', '1e400', '9'.repeat(40), '1KiB', 'm', '0.0000000001', '1Ei', '+1', '.5'),
)

interface FuzzTarget {
  readonly path: string
  readonly object: (name: string, filling: unknown) => object
  /** Dotted paths at which to insert arbitrary values. */
  readonly holes: readonly string[]
  readonly subresources: readonly string[]
}

const pod = (containers: unknown) => ({ containers, terminationGracePeriodSeconds: 1 })
const template = { metadata: { labels: { a: 'b' } }, spec: pod([{ name: 'c', image: 'i' }]) }
const typed = (apiVersion: string, kind: string, rest: object) => (name: string) => ({ apiVersion, kind, metadata: { name }, ...rest })

const targets: readonly FuzzTarget[] = [
  {
    path: '/api/v1/namespaces/default/configmaps',
    object: typed('v1', 'ConfigMap', { data: { a: 'b' } }),
    holes: [
      'data',
      'data.a',
      'binaryData',
      'immutable',
      'metadata',
      'metadata.labels',
      'metadata.labels.a',
      'metadata.annotations',
      'metadata.finalizers',
      'metadata.ownerReferences',
      'metadata.uid',
      'metadata.resourceVersion',
      'metadata.managedFields',
      'metadata.generateName',
      'metadata.namespace',
      'kind',
      'apiVersion',
      'odd',
    ],
    subresources: ['status', 'odd'],
  },
  {
    path: '/api/v1/namespaces/default/pods',
    object: typed('v1', 'Pod', { spec: pod([{ name: 'c', image: 'i', resources: { limits: { cpu: '1' } } }]) }),
    holes: [
      'spec',
      'spec.containers',
      'spec.containers.0.name',
      'spec.containers.0.env',
      'spec.containers.0.ports',
      'spec.containers.0.resources.limits.cpu',
      'spec.containers.0.livenessProbe',
      'spec.volumes',
      'spec.affinity',
      'spec.tolerations',
      'spec.nodeName',
      'status',
    ],
    subresources: ['status', 'ephemeralcontainers', 'resize', 'eviction', 'binding'],
  },
  {
    path: '/apis/apps/v1/namespaces/default/deployments',
    object: typed('apps/v1', 'Deployment', { spec: { replicas: 1, selector: { matchLabels: { a: 'b' } }, template } }),
    holes: [
      'spec.replicas',
      'spec.selector',
      'spec.selector.matchExpressions',
      'spec.template',
      'spec.template.spec.containers',
      'spec.strategy',
      'spec.strategy.rollingUpdate',
      'status.replicas',
    ],
    subresources: ['status', 'scale'],
  },
  {
    path: '/api/v1/namespaces/default/services',
    object: typed('v1', 'Service', { spec: { clusterIP: 'None', selector: { a: 'b' } } }),
    holes: [
      'spec.ports',
      'spec.type',
      'spec.clusterIP',
      'spec.clusterIPs',
      'spec.externalIPs',
      'spec.ipFamilies',
      'spec.sessionAffinityConfig',
      'spec.selector',
    ],
    subresources: ['status', 'proxy'],
  },
  {
    path: '/apis/example.com/v1/widgets',
    object: typed('example.com/v1', 'Widget', { spec: { size: 1, list: [{ k: 'a' }] } }),
    holes: [
      'spec',
      'spec.size',
      'spec.list',
      'spec.list.0',
      'spec.list.0.k',
      'spec.any',
      'spec.any.deep',
      'spec.inner',
      'spec.inner.metadata',
      'status',
      'status.size',
      'metadata',
      'kind',
      'odd',
    ],
    subresources: ['status', 'scale', 'odd'],
  },
]

/** Returns a copy with `value` at a dotted path, creating the intermediate objects. */
function withValueAt(object: unknown, path: string, value: unknown): unknown {
  const root = structuredClone(object) as Record<string, unknown>
  const parts = path.split('.')
  let at: Record<string, unknown> = root
  for (const part of parts.slice(0, -1))
    at = (typeof at[part] === 'object' && at[part] !== null ? at[part] : (at[part] = {})) as Record<string, unknown>
  at[parts.at(-1) ?? ''] = value
  return root
}

const text = (value: unknown): string => JSON.stringify(value)
const bodyOf = (target: FuzzTarget): fc.Arbitrary<string> =>
  mostly(
    fc
      .tuple(names, fc.array(fc.tuple(oneOf(...target.holes), fc.oneof(odd, quantities)), { maxLength: 2 }))
      .map(([name, holes]) =>
        text(holes.reduce<unknown>((object, [path, value]) => withValueAt(object, path, value), target.object(name, undefined))),
      ),
    fc.oneof(
      oneOf('', '{', '[]', 'null', '"x"', '{"a":1,"a":2}', '{"kind":1}', '[{}]', `${'['.repeat(300)}`, 'a: b: c', '- a', '\u0000'),
      fc.json({ maxDepth: 2 }),
    ),
  )

const pointers = oneOf(
  '/metadata/labels',
  '/metadata/labels/a',
  '/spec',
  '/spec/replicas',
  '/spec/size',
  '/data/a',
  '/spec/list/0',
  '/spec/list/-',
  '/x~1y',
  '',
  'spec',
  '/metadata/name',
)
const jsonPatch = fc.array(
  fc.record({ op: oneOf('add', 'remove', 'replace', 'move', 'copy', 'test', 'odd'), path: pointers, from: pointers, value: odd }),
  { maxLength: 3 },
)
const directives = oneOf<object>(
  { $patch: 'delete' },
  { $patch: 'replace', a: 'c' },
  { $patch: 'odd' },
  { spec: { $retainKeys: ['replicas'], replicas: 2 } },
  { spec: { template: { spec: { containers: [{ name: 'c', $patch: 'delete' }], '$setElementOrder/containers': [{ name: 'c' }] } } } },
  { metadata: { '$deleteFromPrimitiveList/finalizers': ['x'] } },
  { spec: { template: { spec: { containers: [{ image: 'x' }] } } } },
)

const patches = (target: FuzzTarget): fc.Arbitrary<Pick<FuzzRequest, 'body' | 'headers'>> => {
  const partial = fc.tuple(oneOf(...target.holes), odd).map(([path, value]) => withValueAt({}, path, value))
  const of = (type: string, body: fc.Arbitrary<string>) =>
    body.map((one) => ({ body: one, headers: { 'content-type': `application/${type}` } }))
  return fc.oneof(
    of('json-patch+json', mostly(jsonPatch.map(text), bodyOf(target))),
    of('merge-patch+json', mostly(partial.map(text), bodyOf(target))),
    of('strategic-merge-patch+json', fc.oneof(partial.map(text), directives.map(text), bodyOf(target))),
    of('apply-patch+yaml', bodyOf(target)),
  )
}

const parameters = fc.array(
  fc.tuple(
    oneOf(
      'limit',
      'continue',
      'resourceVersion',
      'resourceVersionMatch',
      'labelSelector',
      'fieldSelector',
      'dryRun',
      'fieldManager',
      'fieldValidation',
      'force',
      'pretty',
      'timeoutSeconds',
      'includeObject',
      'gracePeriodSeconds',
      'propagationPolicy',
      'sendInitialEvents',
      'odd',
    ),
    oneOf(
      '',
      '0',
      '1',
      '-1',
      'x',
      'true',
      'All',
      'Strict',
      'Ignore',
      'Exact',
      'NotOlderThan',
      'a=b',
      'a in (b,c)',
      '!a',
      'a=b,',
      'a in (',
      'metadata.name=a',
      'spec.x=1',
      'Background',
      'Orphan',
      'e30',
      longName.repeat(3),
      '💥',
      '99999999999999999999',
    ),
  ),
  { maxLength: 2 },
)

const withQuery = (path: string, query: readonly (readonly [string, string])[]): string =>
  query.length === 0 ? path : `${path}?${query.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&')}`

const accepts = mostly(
  oneOf('application/json', '*/*', ''),
  oneOf(
    'application/yaml',
    'application/json;as=Table;v=v1;g=meta.k8s.io',
    'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io',
    'text/html',
    'odd',
    'application/json;as=Odd',
  ),
)
const types = mostly(
  oneOf('application/json', ''),
  oneOf('application/yaml', 'application/json; charset=utf-8', 'text/plain', 'application/vnd.kubernetes.protobuf', 'odd'),
)

const onResource: fc.Arbitrary<FuzzRequest> = oneOf(...targets).chain((target) => {
  const path = fc
    .tuple(names, mostly(oneOf<string | undefined>(undefined), oneOf<string | undefined>(...target.subresources)))
    .map(([name, subresource]) => `${target.path}/${encodeURIComponent(name)}${subresource ? `/${subresource}` : ''}`)
  const plain = (method: string, at: fc.Arbitrary<string>, body: fc.Arbitrary<string>): fc.Arbitrary<FuzzRequest> =>
    fc.record({ at, query: parameters, body, accept: accepts, type: types }).map(({ at: url, query, body: sent, accept, type }) => ({
      method,
      url: withQuery(url, query),
      headers: { accept, 'content-type': type },
      body: sent,
    }))
  const nothing = fc.constant('')
  const options = fc.oneof(
    nothing,
    oneOf('{"propagationPolicy":"Background"}', '{"preconditions":{"uid":"x"}}', '{"kind":"Odd"}', '{"gracePeriodSeconds":-1}', '[]'),
  )
  return fc.oneof(
    { arbitrary: plain('POST', fc.constant(target.path), bodyOf(target)), weight: 5 },
    { arbitrary: plain('PUT', path, bodyOf(target)), weight: 3 },
    {
      arbitrary: fc
        .record({ at: path, query: parameters, patch: patches(target) })
        .map(({ at, query, patch }) => ({ method: 'PATCH', url: withQuery(at, query), ...patch })),
      weight: 6,
    },
    { arbitrary: plain('GET', path, nothing), weight: 2 },
    { arbitrary: plain('GET', fc.constant(target.path), nothing), weight: 3 },
    { arbitrary: plain('DELETE', fc.oneof(path, fc.constant(target.path)), options), weight: 2 },
  )
})

const schemas: fc.Arbitrary<unknown> = fc.letrec<{ schema: unknown }>((tie) => ({
  schema: fc.record(
    {
      type: mostly(oneOf('object', 'array', 'string', 'integer'), odd),
      properties: fc.dictionary(oneOf('a', 'metadata', 'kind', 'spec'), tie('schema'), { maxKeys: 2, depthIdentifier: 'schema' }),
      items: fc.option(tie('schema'), { depthIdentifier: 'schema', maxDepth: 2 }),
      additionalProperties: fc.oneof(fc.boolean(), odd),
      default: odd,
      enum: fc.array(odd, { maxLength: 2 }),
      required: fc.array(oneOf('a', 'b'), { maxLength: 2 }),
      pattern: oneOf('^a$', '(', '[', 'a{2,1}', '(?<x>a)', '\\1'),
      format: oneOf('date', 'odd'),
      nullable: fc.boolean(),
      minimum: oneOf(0, 1.5),
      'x-kubernetes-list-type': oneOf('set', 'map', 'atomic', 'odd'),
      'x-kubernetes-list-map-keys': fc.array(oneOf('a', 'b'), { maxLength: 2 }),
      'x-kubernetes-int-or-string': fc.boolean(),
      'x-kubernetes-preserve-unknown-fields': fc.boolean(),
      'x-kubernetes-embedded-resource': fc.boolean(),
    },
    { requiredKeys: ['type'] },
  ),
})).schema

const oddities = `${definitionsPath}/oddities.fuzz.example.com`
const json = { 'content-type': 'application/json' }

const definitions: fc.Arbitrary<FuzzRequest> = fc
  .record({
    schema: schemas,
    plural: mostly(oneOf('oddities'), names),
    group: mostly(oneOf('fuzz.example.com'), oneOf('x', 'a.k8s.io', '')),
    hole: fc.option(
      fc.tuple(
        oneOf(
          'spec.versions',
          'spec.names',
          'spec.scope',
          'spec.conversion',
          'spec.versions.0.subresources',
          'spec.versions.0.additionalPrinterColumns',
          'spec.versions.0.selectableFields',
        ),
        odd,
      ),
    ),
    dry: fc.boolean(),
  })
  .map(({ schema, plural, group, hole, dry }) => {
    const definition: unknown = definitionOf({ plural, group, kind: 'Oddity', schema: schema as Record<string, unknown> })
    const url = dry ? `${definitionsPath}?dryRun=All` : definitionsPath
    return { method: 'POST', url, headers: json, body: text(hole ? withValueAt(definition, ...hole) : definition) }
  })

/** Creates and deletes CRDs with arbitrary schemas, and creates objects of them. */
const onDefinitions: fc.Arbitrary<FuzzRequest> = fc.oneof(
  { arbitrary: definitions, weight: 6 },
  { arbitrary: oneOf({ method: 'DELETE', url: oddities, headers: {}, body: '' }), weight: 1 },
  { arbitrary: oneOf({ method: 'GET', url: '/openapi/v3/apis/fuzz.example.com/v1', headers: {}, body: '' }), weight: 1 },
  {
    arbitrary: fc
      .dictionary(oneOf('a', 'spec'), fc.oneof(odd, fc.object({ maxDepth: 2, key: oneOf('a', 'metadata', 'kind', 'spec') })), {
        maxKeys: 2,
      })
      .map((fields) => ({
        method: 'POST',
        url: '/apis/fuzz.example.com/v1/oddities',
        headers: json,
        body: text({ apiVersion: 'fuzz.example.com/v1', kind: 'Oddity', metadata: { generateName: 'x-' }, ...fields }),
      })),
    weight: 3,
  },
)

const elsewhere: fc.Arbitrary<FuzzRequest> = fc
  .record({
    method: oneOf('GET', 'HEAD', 'OPTIONS', 'POST', 'TRACE', 'ODD'),
    parts: fc.array(
      oneOf(
        'api',
        'apis',
        'v1',
        'apps',
        'example.com',
        'namespaces',
        'default',
        'pods',
        'widgets',
        'watch',
        'openapi',
        'v2',
        'v3',
        'version',
        'healthz',
        'metrics',
        '..',
        '.',
        '',
        '%2f',
        '%zz',
        'ü',
      ),
      { maxLength: 7 },
    ),
    query: parameters,
    accept: accepts,
  })
  .map(({ method, parts, query, accept }) => ({
    method,
    url: withQuery(`/${parts.map((part) => (part.startsWith('%') ? part : encodeURIComponent(part))).join('/')}`, query),
    headers: { accept },
    body: '',
  }))

export const fuzzRequests: fc.Arbitrary<FuzzRequest> = fc.oneof(
  { arbitrary: onResource, weight: 8 },
  { arbitrary: onDefinitions, weight: 2 },
  { arbitrary: elsewhere, weight: 1 },
)

/** The CRD for the Widget requests. */
export const widgetDefinition = {
  spec: {
    size: { type: 'integer' },
    list: {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['k'],
      items: { type: 'object', properties: { k: { type: 'string' }, v: { type: 'string' } }, required: ['k'] },
    },
    any: { 'x-kubernetes-preserve-unknown-fields': true },
    inner: { type: 'object', 'x-kubernetes-embedded-resource': true, 'x-kubernetes-preserve-unknown-fields': true },
  },
  version: { subresources: { status: {}, scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' } } },
}
