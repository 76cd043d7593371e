/**
 * Serves API discovery. It selects a document from src/kubernetes/api/discovery by path and Accept header, and supports ETags for the aggregated one
 * (apiserver/pkg/endpoints/discovery/aggregated).
 */

import { unreachable } from '../../../base/assert.js'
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
import { isGateOn } from '../../api/gates/history.js'
import { apiVersionOf } from '../../api/meta/object.js'
import type { Registry } from '../../api/registry.js'
import { type DiscoveredServer, withDiscovery, withGroups } from '../aggregation/discovery.js'
import type { HandlerResult } from '../pipeline/request.js'
import { noSuchResource } from '../pipeline/router.js'
import { encodeDocument } from '../response/encoding.js'
import { type Format, formatOf, negotiate, parseAccept } from '../response/negotiation.js'
import { type MetaDocument, type ProtobufEncoder, protobufType } from '../response/protobuf-encoding.js'

export interface Discovery {
  /** Serves a path under /api or /apis. Returns undefined if there is no such document. */
  serve(path: string, query: URLSearchParams, headers: Readonly<Record<string, string>>): HandlerResult | undefined
  /** The discovery paths, for the index at /. */
  paths(): readonly string[]
}

type AggregatedVersion = 'v2' | 'v2beta1'

/** The media type parameters of aggregated discovery. */
const aggregatedParams = (version: AggregatedVersion): string => `;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`
const encoder = new TextEncoder()

export interface DiscoveryOptions {
  readonly registry: Registry
  readonly extensions: { all(): readonly DiscoveredServer[] }
  readonly protobuf: ProtobufEncoder
  /** The host:port at which clients reach the server. */
  readonly serverAddress: () => string
  /** Computes an ETag. */
  readonly hash: (text: string) => string
}

/** Requests for an unsupported media type fail with ApiError 406. */
export function createDiscovery({ registry, extensions, protobuf, serverAddress, hash }: DiscoveryOptions): Discovery {
  const versions: readonly AggregatedVersion[] = isGateOn('AggregatedDiscoveryRemoveBetaType', registry.gates) ? ['v2'] : ['v2', 'v2beta1']
  /** Caches each path's last aggregated document and its ETag, because controllers poll it and it rarely changes. */
  const cached = new Map<
    string,
    { readonly kinds: unknown; readonly list: ApiGroupDiscoveryList; readonly text: string; readonly etag: string }
  >()
  function aggregated(path: string, version: AggregatedVersion) {
    const last = cached.get(path + version)
    const others = path === '/api' ? [] : extensions.all()
    // An extension server's resources can change at any time.
    const kinds = others.length === 0 ? registry.kinds() : undefined
    if (kinds && last?.kinds === kinds) return last
    const own = aggregatedDiscovery(registry, path === '/api' ? 'api' : 'apis', version)
    const list = path === '/api' ? own : { ...own, items: withDiscovery(own.items, others) }
    const text = JSON.stringify(list)
    const document = { kinds, list, text, etag: last?.text === text ? last.etag : hash(text) }
    cached.set(path + version, document)
    return document
  }
  return {
    serve(path, query, headers) {
      const form = path === '/api' || path === '/apis' ? aggregatedForm(headers.accept, versions) : undefined
      if (form) {
        const { list, text, etag } = aggregated(path, form.version)
        return withEtag(() => inFormat(form.format, list, text), etag, headers['if-none-match'], form.version)
      }
      const [root = '', ...parts] = path.split('/').slice(1)
      const document = documentAt({ registry, others: extensions.all() }, [root, ...parts], serverAddress())
      // An unknown version of a built-in group gets a Status, not the plain-text 404.
      if (!document && parts.length > (root === 'apis' ? 1 : 0) && registry.hasBuiltIn(root === 'apis' ? (parts[0] as string) : ''))
        throw noSuchResource()
      if (!document) return undefined
      const routed = root === 'api' || (parts.length > 1 && registry.hasBuiltIn(parts[0] as string))
      const negotiated = negotiate(headers, query.get('pretty'), { table: false, watch: false, builtIn: true, document: true, routed })
      const { contentType, body } = encodeDocument(200, document, { ...negotiated, toYaml, protobuf })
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

/** Returns the format and version if the first supported Accept clause requests aggregated discovery. */
function aggregatedForm(accept: string | undefined, versions: readonly AggregatedVersion[]) {
  for (const { type, params } of parseAccept(accept ?? '')) {
    const format = formatOf(type)
    if (!format) continue
    if (!params.has('as') && !params.has('g')) return undefined
    const version = versions.find((one) => one === params.get('v'))
    if (version && params.get('as') === 'APIGroupDiscoveryList' && params.get('g') === 'apidiscovery.k8s.io') return { format, version }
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

function withEtag(
  make: () => ReturnType<typeof inFormat>,
  hash: string,
  known: string | undefined,
  version: AggregatedVersion,
): HandlerResult {
  const headers = { etag: `"${hash}"`, vary: 'Accept', 'cache-control': 'public' }
  if (known === headers.etag) return { type: 'bytes', code: 304, headers, body: new Uint8Array(0) }
  const { contentType, body } = make()
  return { type: 'bytes', code: 200, headers: { 'content-type': `${contentType}${aggregatedParams(version)}`, ...headers }, body }
}
