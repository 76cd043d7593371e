/**
 * Serves /openapi/v2 as one document, and /openapi/v3 as an index of per-group documents whose URLs contain a hash, so that clients can
 * cache them forever (kube-openapi handler and handler3). The documents are built on first request.
 */
import { ApiError } from '../../api/meta/status.js'
import { type CompiledOpenApi, type OtherDocuments, withCustomResources } from '../../api/openapi/compile.js'
import type { Json } from '../../api/openapi/definitions.js'
import { encodeGnosticV3 } from '../../api/openapi/gnostic-v3.js'
import type { Registry } from '../../api/registry.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import type { HandlerResult } from '../pipeline/request.js'
import { parseAccept } from '../response/negotiation.js'

/** Builds the documents of the built-in kinds. It takes about a second, so it runs on another thread. */
export type CompileOpenApi = () => Promise<CompiledOpenApi>

export interface OpenApi {
  serve(path: string, query: URLSearchParams, headers: Readonly<Record<string, string>>): Promise<HandlerResult | undefined>
}

interface Document {
  readonly body: Uint8Array
  readonly hash: string
}

interface Documents {
  readonly v2: () => Document & { readonly protobuf: Uint8Array }
  readonly v3: ReadonlyMap<string, Document>
  /** The body of /openapi/v3. */
  readonly index: Uint8Array
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const protobufV2 = [
  'application/com.github.proto-openapi.spec.v2@v1.0+protobuf',
  'application/com.github.proto-openapi.spec.v2.v1.0+protobuf',
]
/** The Content-Type for both spellings, because Go's parser rejects the '@' in the older one. */
const protobufV2Type = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'
const protobufV3 = [
  'application/com.github.proto-openapi.spec.v3@v1.0+protobuf',
  'application/com.github.proto-openapi.spec.v3.v1.0+protobuf',
]
const protobufV3Type = 'application/com.github.proto-openapi.spec.v3.v1.0+protobuf'
const yearMs = 365 * 24 * 3600 * 1000

export interface OpenApiPorts {
  readonly compile: CompileOpenApi
  /** Provides the custom resources that exist at the time of each request. */
  readonly registry: Registry
  /** The documents of extension servers. */
  readonly others: () => readonly OtherDocuments[]
  readonly hash: (text: string) => string
  /** Milliseconds since the epoch. */
  readonly now: () => number
}

/** The documents of built-in kinds are compiled only once. */
export function createOpenApi({ compile, registry, others, hash, now }: OpenApiPorts): OpenApi {
  let compiled: Promise<CompiledOpenApi> | undefined
  let documents: Documents | undefined
  let builtFrom: readonly (ObjectSchema | OtherDocuments)[] = []
  const hashes = new WeakMap<Uint8Array, string>()
  const document = (body: Uint8Array): Document => {
    const known = hashes.get(body) ?? hash(decoder.decode(body))
    hashes.set(body, known)
    return { body, hash: known }
  }
  function make(base: CompiledOpenApi): Documents {
    const { v2, v3 } = withCustomResources(base, registry, others())
    const all = new Map(v3.map(([path, json]) => [path, document(json)]))
    const paths = Object.fromEntries([...all].map(([path, one]) => [path, { serverRelativeURL: `/openapi/v3/${path}?hash=${one.hash}` }]))
    let second: ReturnType<Documents['v2']> | undefined
    const whole = (): ReturnType<Documents['v2']> => {
      const { json, protobuf } = v2()
      return { ...document(json), protobuf }
    }
    return { v2: () => (second ??= whole()), v3: all, index: encoder.encode(JSON.stringify({ paths })) }
  }
  /** Rebuilds the documents if a CRD or an extension server has changed. */
  function current(base: CompiledOpenApi): Documents {
    const custom = [...registry.kinds()].filter(({ versions }) => versions !== undefined).map(({ schema }) => schema)
    const parts = [...custom, ...others()]
    if (!documents || parts.length !== builtFrom.length || parts.some((part, i) => part !== builtFrom[i])) documents = make(base)
    builtFrom = parts
    return documents
  }
  return {
    async serve(path, query, headers) {
      compiled ??= compile()
      const base = await compiled.catch((error: unknown) => {
        // Retry at the next request.
        compiled = undefined
        throw error
      })
      const { v2, v3, index } = current(base)
      if (path === '/openapi/v2') return serveV2(v2(), headers)
      const under = path.slice('/openapi/v3'.length + 1)
      if (under === '') return { type: 'bytes', code: 200, headers: { 'content-type': 'application/json' }, body: index }
      const one = v3.get(under)
      return one && serveV3(under, one, query.get('hash'), headers, now())
    },
  }
}

function serveV2({ body, hash, protobuf }: ReturnType<Documents['v2']>, headers: Readonly<Record<string, string>>): HandlerResult {
  for (const { type } of parseAccept(headers.accept || '*/*')) {
    if (protobufV2.includes(type))
      return withEtag(protobuf, { 'content-type': protobufV2Type, etag: `"${hash}-pb"`, vary: 'Accept' }, headers)
    if (isJson(type)) return withEtag(body, { 'content-type': 'application/json', etag: `"${hash}"`, vary: 'Accept' }, headers)
  }
  throw new ApiError(406, 'NotAcceptable', `only the following media types are accepted: application/json, ${protobufV2[1]}`)
}

function serveV3(
  path: string,
  { body, hash }: Document,
  requested: string | null,
  headers: Readonly<Record<string, string>>,
  now: number,
): HandlerResult {
  const wanted = parseAccept(headers.accept || '*/*').find(({ type }) => isJson(type) || protobufV3.includes(type))
  if (!wanted) throw new ApiError(406, 'NotAcceptable', `only the following media types are accepted: application/json, ${protobufV3Type}`)
  if (requested !== null && requested !== hash)
    return {
      type: 'bytes',
      code: 301,
      headers: { location: `/openapi/v3/${path}?hash=${hash}`, 'cache-control': 'no-cache, no-store' },
      body: new Uint8Array(0),
    }
  const caching =
    requested === null
      ? { 'cache-control': 'no-cache, private' }
      : { 'cache-control': 'public, immutable', expires: httpDate(now + yearMs) }
  const form = isJson(wanted.type) ? { type: 'application/json', body } : { type: protobufV3Type, body: inProtobuf(body) }
  return withEtag(form.body, { 'content-type': form.type, etag: `"${hash}"`, vary: 'Accept', ...caching }, headers)
}

const messages = new WeakMap<Uint8Array, Uint8Array>()

/** Encodes a v3 document as protobuf. Few clients need this, so it is done on demand and cached with the document. */
function inProtobuf(json: Uint8Array): Uint8Array {
  let message = messages.get(json)
  if (!message) messages.set(json, (message = encodeGnosticV3(JSON.parse(decoder.decode(json)) as Json)))
  return message
}

function withEtag(body: Uint8Array, headers: Record<string, string>, requested: Readonly<Record<string, string>>): HandlerResult {
  if (requested['if-none-match'] !== headers.etag) return { type: 'bytes', code: 200, headers, body }
  return { type: 'bytes', code: 304, headers, body: new Uint8Array(0) }
}

function isJson(type: string): boolean {
  return type === 'application/json' || type === '*/*' || type === 'application/*'
}

function httpDate(ms: number): string {
  return new Date(ms).toUTCString()
}
