/**
 * Answers to bytes: the object's own JSON, put together from text that was encoded once, or one of meta.k8s.io's forms.
 * Table and PartialObjectMetadata are made here, so no handler knows of them.
 * Next: protobuf-encoding.ts for the same in protobuf, watch-encoding.ts for watches.
 */

import { exactJson, parseExact } from '../../api/codec/exact-json.js'
import { internalPackage } from '../../api/codec/go-names.js'
import type { Kind } from '../../api/kind.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { type ApiError, badRequest, type Status } from '../../api/meta/status.js'
import { unreachable } from '../../base/assert.js'
import type { Clock } from '../../base/clock.js'
import type { FollowedWatch } from '../metrics/requests.js'
import type { Answer, Served } from '../pipeline/request.js'
import { listBytes } from './list-bytes.js'
import { jsonParts, type ListText, listChunks, prettyParts, yamlParts } from './list-stream.js'
import type { Negotiated } from './negotiation.js'
import { notAcceptable } from './negotiation.js'
import { type MetaDocument, type ProtobufEncoder, protobufType } from './protobuf-encoding.js'
import { type Columns, type IncludeObject, partialOf, tableOf, tableText } from './table.js'

/** How one request's answer is to be encoded. */
export interface Encoding extends Negotiated {
  readonly include: IncludeObject
  /** A kind of the published API, not a custom resource. */
  readonly builtIn: boolean
  readonly clock: Clock
  /** Leave managedFields out of JSON watch events. */
  readonly omitsManagedFields?: boolean
  readonly toYaml: (value: unknown) => string
  readonly protobuf: ProtobufEncoder
  /** Told of what breaks a watch and is no ApiError. */
  readonly failed: (error: unknown) => void
  /** Called when a watch begins; absent where there are none. */
  readonly follow?: () => FollowedWatch
}

export interface Encoded {
  readonly status: number
  readonly contentType: string
  readonly body: string | Uint8Array
}

/** What it takes to write what is no object. */
export type DocumentEncoding = Pick<Encoding, 'format' | 'pretty' | 'toYaml' | 'protobuf'>

/** The includeObject of a query. Throws ApiError 400. */
export function includeObjectOf(query: URLSearchParams): IncludeObject {
  const include = query.get('includeObject') ?? ''
  if (include === '') return 'Metadata'
  if (include === 'None' || include === 'Metadata' || include === 'Object') return include
  const why = `includeObject: Invalid value: ${JSON.stringify(include)}: must be 'Metadata', 'Object', 'None', or empty`
  throw badRequest(`Unable to convert to Table as requested: ${why}`)
}

export function encodeObject(answer: Extract<Answer, { type: 'object' }>, encoding: Encoding): Encoded {
  if (encoding.format === 'protobuf') {
    if (encoding.transform?.as === 'PartialObjectMetadataList') throw notAList(answer.served)
    return { status: answer.code, contentType: protobufType, body: encoding.protobuf.object(answer.served, encoding.transform) }
  }
  return finish(answer.code, objectText(answer.served, answer.columns ?? answer.kind?.strategy, encoding, true), encoding)
}

type ListAnswer = Extract<Answer, { type: 'list' }>

export function encodeList(answer: ListAnswer, encoding: Encoding): Encoded {
  const { transform, format, pretty } = encoding
  const { head, textOf } = listText(answer, encoding)
  if (isProtobufList(encoding)) return { status: 200, contentType: protobufType, body: encoding.protobuf.list(answer, transform) }
  if (transform || format === 'yaml' || pretty) return finish(200, `${head}${answer.items.map(textOf).join(',')}]}`, encoding)
  return { status: 200, contentType: 'application/json', body: listBytes(head, answer.items, textOf) }
}

/** The same list in chunks. */
export function streamList(answer: ListAnswer, encoding: Encoding): { contentType: string; chunks: AsyncIterable<Uint8Array> } {
  const { transform, format, pretty, clock } = encoding
  const text = listText(answer, encoding)
  if (isProtobufList(encoding)) return { contentType: protobufType, chunks: encoding.protobuf.streamList(answer, transform, clock) }
  if (format === 'yaml')
    return { contentType: 'application/yaml', chunks: listChunks(answer.items, yamlParts(text, encoding.toYaml), clock) }
  return { contentType: 'application/json', chunks: listChunks(answer.items, pretty ? prettyParts(text) : jsonParts(text), clock) }
}

const isProtobufList = ({ format, transform }: Encoding): boolean => format === 'protobuf' && transform?.as !== 'Table'

/** Throws 406 for a form that a list does not have. */
function listText(answer: ListAnswer, encoding: Encoding): ListText {
  const { kind, metadata } = answer
  if (!encoding.transform) return plainList(answer, encoding)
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

/** A Status, or a document of discovery. */
export function encodeDocument(code: number, value: MetaDocument, encoding: DocumentEncoding): Encoded {
  if (encoding.format === 'protobuf') return { status: code, contentType: protobufType, body: encoding.protobuf.document(value) }
  return finish(code, JSON.stringify(value), encoding)
}

/** The JSON of one object, in the form that is asked for; `headers`: a Table tells its columns. */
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

/** What Go calls a list inside the server. */
function goType({ group, listKind }: Kind, builtIn: boolean): string {
  return builtIn ? `*${internalPackage(group)}.${listKind}` : '*unstructured.UnstructuredList'
}

function notAList({ object }: Served): ApiError {
  return notAcceptable(`you requested PartialObjectMetadataList, but the requested object is not a list (${object.kind})`)
}

/** Built-in lists carry no kind and apiVersion in their items, lists of custom resources do. */
function plainList({ kind, metadata }: ListAnswer, encoding: Encoding): ListText {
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
  if (format === 'yaml') return { status, contentType: 'application/yaml', body: toYaml(parseExact(text)) }
  return { status, contentType: 'application/json', body: pretty ? exactJson(parseExact(text), 2) : `${text}\n` }
}
