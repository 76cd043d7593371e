/**
 * Discovery's door: which of the documents of src/api/discovery a path and an Accept header mean, and the ETag that saves
 * clients from reading the aggregated one twice (apiserver/pkg/endpoints/discovery/aggregated).
 */

import { encodeProtobuf } from '../../api/codec/protobuf.js'
import { toYaml } from '../../api/codec/yaml-text.js'
import { aggregatedSchema } from '../../api/discovery/aggregated-schema.js'
import {
  type ApiGroupDiscoveryList,
  aggregatedDiscovery,
  apiGroupList,
  apiResourceList,
  apiVersions,
} from '../../api/discovery/documents.js'
import { apiVersionOf } from '../../api/meta/object.js'
import type { Registry } from '../../api/registry.js'
import { unreachable } from '../../base/assert.js'
import { type DiscoveredServer, withDiscovery, withGroups } from '../aggregation/discovery.js'
import type { Answer } from '../pipeline/request.js'
import { noSuchResource } from '../pipeline/router.js'
import { encodeDocument } from '../response/encoding.js'
import { type Format, formatOf, negotiate, parseAccept } from '../response/negotiation.js'
import { type MetaDocument, type ProtobufEncoder, protobufType } from '../response/protobuf-encoding.js'

export interface Discovery {
  /** The answer at a path under /api or /apis; undefined when there is nothing. */
  answer(path: string, query: URLSearchParams, headers: Readonly<Record<string, string>>): Answer | undefined
  /** Paths it answers at, for the index. */
  paths(): readonly string[]
}

/** What follows the media type when the aggregated form is meant. */
const aggregatedParams = ';g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
const encoder = new TextEncoder()

export interface DiscoveryOptions {
  readonly registry: Registry
  readonly extensions: { all(): readonly DiscoveredServer[] }
  readonly protobuf: ProtobufEncoder
  /** host:port as clients reach the server. */
  readonly serverAddress: () => string
  /** Gives the ETag of a text. */
  readonly hash: (text: string) => string
}

/** answer() throws ApiError 406 for forms that there are not. */
export function createDiscovery({ registry, extensions, protobuf, serverAddress, hash }: DiscoveryOptions): Discovery {
  /** The last aggregated document of each path, with its ETag: controllers ask again and again for what seldom changes. */
  const hashed = new Map<string, { readonly text: string; readonly etag: string }>()
  const etagOf = (path: string, text: string): string => {
    const last = hashed.get(path)
    if (last?.text === text) return last.etag
    const etag = hash(text)
    hashed.set(path, { text, etag })
    return etag
  }
  return {
    answer(path, query, headers) {
      const format = path === '/api' || path === '/apis' ? aggregatedFormat(headers.accept) : undefined
      if (format) {
        const own = aggregatedDiscovery(registry, path === '/api' ? 'api' : 'apis')
        const list = path === '/api' ? own : { ...own, items: withDiscovery(own.items, extensions.all()) }
        const text = JSON.stringify(list)
        return withEtag(() => inFormat(format, list, text), etagOf(path, text), headers['if-none-match'])
      }
      const [root = '', ...parts] = path.split('/').slice(1)
      const document = documentAt({ registry, others: extensions.all() }, [root, ...parts], serverAddress())
      // A group that has a router says itself that it has no such version.
      if (!document && parts.length > (root === 'apis' ? 1 : 0) && registry.hasBuiltIn(root === 'apis' ? (parts[0] as string) : ''))
        throw noSuchResource()
      if (!document) return undefined
      const routed = root === 'api' || (parts.length > 1 && registry.hasBuiltIn(parts[0] as string))
      const form = negotiate(headers, query.get('pretty'), { table: false, watch: false, builtIn: true, document: true, routed })
      const { contentType, body } = encodeDocument(200, document, { ...form, toYaml, protobuf })
      return {
        type: 'bytes',
        code: 200,
        headers: { 'content-type': contentType },
        body: typeof body === 'string' ? encoder.encode(body) : body,
      }
    },
    paths: () => [
      '/api',
      '/apis',
      ...registry
        .groups()
        .flatMap(({ group, versions }) => [
          ...(group === '' ? [] : [`/apis/${group}`]),
          ...versions.map((version) => (group === '' ? `/api/${version}` : `/apis/${apiVersionOf({ group, version })}`)),
        ]),
    ],
  }
}

function documentAt(
  { registry, others }: { readonly registry: Registry; readonly others: readonly DiscoveredServer[] },
  [root, first, second, ...rest]: readonly string[],
  serverAddress: string,
): MetaDocument | undefined {
  if (rest.length > 0) return undefined
  if (root === 'api') {
    if (first === undefined) return apiVersions(registry, serverAddress)
    return second === undefined ? apiResourceList(registry, '', first) : undefined
  }
  if (second !== undefined) return apiResourceList(registry, first ?? '', second)
  const list = apiGroupList(registry)
  const groups = withGroups(list.groups, others)
  if (first === undefined) return { ...list, groups } as MetaDocument
  const group = groups.find(({ name }) => name === first)
  return group && { kind: 'APIGroup', apiVersion: 'v1', ...group }
}

/** The form of the aggregated document, if the first clause that can be served asks for that one. v2beta1 is not served since 1.33. */
function aggregatedFormat(accept: string | undefined): Format | undefined {
  for (const { type, params } of parseAccept(accept ?? '')) {
    const format = formatOf(type)
    if (!format) continue
    if (!params.has('as') && !params.has('g')) return undefined
    if (params.get('as') === 'APIGroupDiscoveryList' && params.get('g') === 'apidiscovery.k8s.io' && params.get('v') === 'v2') return format
  }
  return undefined
}

function inFormat(format: Format, list: ApiGroupDiscoveryList, text: string): { readonly contentType: string; readonly body: Uint8Array } {
  switch (format) {
    case 'json':
      return { contentType: 'application/json', body: encoder.encode(text) }
    case 'yaml':
      return { contentType: 'application/yaml', body: encoder.encode(toYaml(JSON.parse(text))) }
    case 'protobuf':
      return { contentType: protobufType, body: encodeProtobuf({ ...list }, aggregatedSchema(), list) }
    default:
      return unreachable(format)
  }
}

function withEtag(make: () => ReturnType<typeof inFormat>, hash: string, known: string | undefined): Answer {
  const headers = { etag: `"${hash}"`, vary: 'Accept', 'cache-control': 'public' }
  if (known === headers.etag) return { type: 'bytes', code: 304, headers, body: new Uint8Array(0) }
  const { contentType, body } = make()
  return { type: 'bytes', code: 200, headers: { 'content-type': `${contentType}${aggregatedParams}`, ...headers }, body }
}
