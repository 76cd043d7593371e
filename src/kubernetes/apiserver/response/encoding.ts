/**
 * Encodes handler results as JSON or YAML, reusing each object's cached JSON. Conversion to Table and PartialObjectMetadata happens here,
 * so handlers need not know about it. See protobuf-encoding.ts for protobuf and watch-encoding.ts for watches.
 */

import { unreachable } from '../../../base/assert.js'
import type { Clock } from '../../../base/clock.js'
import { exactJson, parseExact } from '../../api/codec/exact-json.js'
import { internalPackage } from '../../api/codec/go-names.js'
import type { Kind } from '../../api/kind.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { type ApiError, badRequest, type Status } from '../../api/meta/status.js'
import type { FollowedWatch } from '../metrics/requests.js'
import type { HandlerResult, Served } from '../pipeline/request.js'
import { isIndentable } from './indenting.js'
import { listBytes } from './list-bytes.js'
import { jsonParts, type ListText, listChunks, prettyParts, yamlParts } from './list-stream.js'
import type { Negotiated } from './negotiation.js'
import { notAcceptable } from './negotiation.js'
import { type MetaDocument, type ProtobufEncoder, protobufType } from './protobuf-encoding.js'
import { type Columns, type IncludeObject, partialOf, tableOf, tableText } from './table.js'

/** The encoding settings of one response. */
export interface Encoding extends Negotiated {
  readonly include: IncludeObject
  /** False for a custom resource. */
  readonly builtIn: boolean
  readonly clock: Clock
  /** Leave managedFields out of JSON watch events. */
  readonly omitsManagedFields?: boolean
  readonly toYaml: (value: unknown) => string
  readonly protobuf: ProtobufEncoder
  /** Reports an error, other than an ApiError, that ended a watch. */
  readonly failed: (error: unknown) => void
  /** Starts a watch's metrics. Absent if the response cannot be a watch. */
  readonly follow?: () => FollowedWatch
}

export interface Encoded {
  readonly status: number
  readonly contentType: string
  readonly body: string | Uint8Array
}

/** The settings needed to encode a Status or a discovery document. */
export type DocumentEncoding = Pick<Encoding, 'format' | 'pretty' | 'toYaml' | 'protobuf'>

/** Parses the includeObject parameter. Throws ApiError 400. */
export function includeObjectOf(query: URLSearchParams): IncludeObject {
  const include = query.get('includeObject') ?? ''
  if (include === '') return 'Metadata'
  if (include === 'None' || include === 'Metadata' || include === 'Object') return include
  const why = `includeObject: Invalid value: ${JSON.stringify(include)}: must be 'Metadata', 'Object', 'None', or empty`
  throw badRequest(`Unable to convert to Table as requested: ${why}`)
}

export function encodeObject(result: Extract<HandlerResult, { type: 'object' }>, encoding: Encoding): Encoded {
  if (encoding.format === 'protobuf') {
    if (encoding.transform?.as === 'PartialObjectMetadataList') throw notAList(result.served)
    return { status: result.code, contentType: protobufType, body: encoding.protobuf.object(result.served, encoding.transform) }
  }
  return finish(result.code, objectText(result.served, result.columns ?? result.kind?.strategy, encoding, true), encoding)
}

type ListResult = Extract<HandlerResult, { type: 'list' }>

export function encodeList(result: ListResult, encoding: Encoding): Encoded {
  const { transform, format, pretty } = encoding
  const { head, textOf } = listText(result, encoding)
  if (isProtobufList(encoding)) return { status: 200, contentType: protobufType, body: encoding.protobuf.list(result, transform) }
  if (transform || format === 'yaml' || pretty) return finish(200, `${head}${result.items.map(textOf).join(',')}]}`, encoding)
  return { status: 200, contentType: 'application/json', body: listBytes(head, result.items, textOf) }
}

/** Like encodeList(), but in chunks. */
export function streamList(result: ListResult, encoding: Encoding): { contentType: string; chunks: AsyncIterable<Uint8Array> } {
  const { transform, format, pretty, clock } = encoding
  const text = listText(result, encoding)
  if (isProtobufList(encoding)) return { contentType: protobufType, chunks: encoding.protobuf.streamList(result, transform, clock) }
  if (format === 'yaml')
    return { contentType: 'application/yaml', chunks: listChunks(result.items, yamlParts(text, encoding.toYaml), clock) }
  return { contentType: 'application/json', chunks: listChunks(result.items, pretty ? prettyParts(text) : jsonParts(text), clock) }
}

const isProtobufList = ({ format, transform }: Encoding): boolean => format === 'protobuf' && transform?.as !== 'Table'

/** Throws 406 if a list cannot be converted to the requested form. */
function listText(result: ListResult, encoding: Encoding): ListText {
  const { kind, metadata } = result
  if (!encoding.transform) return plainList(result, encoding)
  const { as, version } = encoding.transform
  if (as === 'Table')
    return tableText(kind.strategy, metadata, { version, include: encoding.include, now: encoding.clock.now(), headers: true })
  if (as === 'PartialObjectMetadata')
    throw notAcceptable(`you requested PartialObjectMetadata, but the requested object is a list (${goType(kind, encoding.builtIn)})`)
  const head = `{"kind":"PartialObjectMetadataList","apiVersion":"meta.k8s.io/${version}","metadata":${JSON.stringify(metadata)},"items":[`
  return { head, textOf: (served) => partialOf(served, version) }
}

export function encodeStatus(status: Status, encoding: DocumentEncoding): Encoded {
  return encodeDocument(status.code ?? 200, status, encoding)
}

/** Encodes a Status or a discovery document. */
export function encodeDocument(code: number, value: MetaDocument, encoding: DocumentEncoding): Encoded {
  if (encoding.format === 'protobuf') return { status: code, contentType: protobufType, body: encoding.protobuf.document(value) }
  return finish(code, JSON.stringify(value), encoding)
}

/** Returns one object's JSON in the negotiated form. With `headers`, a Table includes its column definitions. */
export function objectText(served: Served, columns: Columns | undefined, encoding: Encoding, headers: boolean): string {
  const { transform } = encoding
  switch (transform?.as) {
    case undefined:
      return served.json()
    case 'Table': {
      const { resourceVersion } = served.object.metadata
      const options = { version: transform.version, include: encoding.include, now: encoding.clock.now(), headers }
      return tableOf(columns, resourceVersion ? { resourceVersion } : {}, [served], options)
    }
    case 'PartialObjectMetadata':
      return partialOf(served, transform.version)
    case 'PartialObjectMetadataList':
      throw notAList(served)
    default:
      return unreachable(transform as never)
  }
}

/** The Go type of upstream's internal list, for an error message. */
function goType({ group, listKind }: Kind, builtIn: boolean): string {
  return builtIn ? `*${internalPackage(group)}.${listKind}` : '*unstructured.UnstructuredList'
}

function notAList({ object }: Served): ApiError {
  return notAcceptable(`you requested PartialObjectMetadataList, but the requested object is not a list (${object.kind})`)
}

/** Items of built-in lists omit kind and apiVersion. Items of custom resource lists keep them. */
function plainList({ kind, metadata }: ListResult, encoding: Encoding): ListText {
  const { builtIn } = encoding
  const apiVersion = apiVersionOf(kind)
  const own = builtIn ? metadata : { continue: '', ...metadata }
  const head = `{"kind":"${kind.listKind}","apiVersion":"${apiVersion}","metadata":${JSON.stringify(own)},"items":[`
  const prefix = `{"kind":"${kind.kind}","apiVersion":"${apiVersion}",`
  const textOf = (served: Served): string => (builtIn ? withoutType(served, prefix) : served.json())
  return { head, textOf }
}

function withoutType(served: Served, prefix: string): string {
  const text = served.json()
  if (text.startsWith(prefix)) return `{${text.slice(prefix.length)}`
  const { kind: _kind, apiVersion: _apiVersion, ...rest } = served.object
  return exactJson(rest)
}

function finish(status: number, text: string, { format, pretty, toYaml }: DocumentEncoding): Encoded {
  const contentType = format === 'yaml' ? 'application/yaml' : 'application/json'
  const document = format === 'yaml' || pretty ? parseExact(text) : undefined
  if (document === undefined || !isIndentable(document)) return { status, contentType, body: `${text}\n` }
  return { status, contentType, body: format === 'yaml' ? toYaml(document) : exactJson(document, 2) }
}
