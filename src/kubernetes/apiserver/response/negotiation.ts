/**
 * Content negotiation. The clauses of the Accept header are tried in order of quality, and the first supported one wins
 * (apiserver/pkg/endpoints/handlers/negotiation). Custom resources support protobuf only for their metadata, and Tables not at all.
 */

import { getOwn } from '../../../base/records.js'
import { ApiError } from '../../api/meta/status.js'

export type Format = 'json' | 'yaml' | 'protobuf'

/** The negotiated response format. */
export interface Negotiated {
  readonly format: Format
  /** Convert the result to this meta.k8s.io kind. */
  readonly transform?: { readonly as: 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList'; readonly version: string }
  readonly pretty: boolean
}

export interface Negotiable {
  /** Whether a Table is supported. It is not for the review kinds. */
  readonly table: boolean
  /** Whether the response is a watch stream, which YAML cannot frame. */
  readonly watch: boolean
  /** Built-in kinds support protobuf, and their routes declare the media types that they produce. */
  readonly builtIn: boolean
  /** A collection's route also produces the watch media types. */
  readonly collection?: boolean
  /** A discovery document, which cannot be converted to a Table or PartialObjectMetadata. */
  readonly document?: boolean
  /** Whether upstream's router checks the Accept header first. Default: `builtIn`. */
  readonly routed?: boolean
}

interface Clause {
  readonly type: string
  readonly params: ReadonlyMap<string, string>
  readonly quality: number
}

const plainJson: Negotiated = { format: 'json', pretty: false }
const prettyJson: Negotiated = { format: 'json', pretty: true }
/** Common Accept headers, which need no parsing. */
const common: ReadonlySet<string> = new Set(['', '*/*', 'application/json', 'application/json, */*'])
const formats: Readonly<Record<string, Format>> = {
  'application/json': 'json',
  'application/yaml': 'yaml',
  'application/vnd.kubernetes.protobuf': 'protobuf',
  '*/*': 'json',
  'application/*': 'json',
}
/** Returns undefined for an unsupported media type. */
export const formatOf = (type: string): Format | undefined => getOwn(formats, type)

const accepted = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf']
const acceptedStreams = ['application/json;stream=watch', 'application/vnd.kubernetes.protobuf;stream=watch']

/** Throws ApiError 406. `pretty` is the query parameter. If it is absent, curl, Wget and browsers get indented JSON. */
export function negotiate(headers: Readonly<Record<string, string>>, pretty: string | null, of: Negotiable): Negotiated {
  const accept = headers.accept ?? ''
  const indent = isPretty(pretty, headers['user-agent'])
  if (common.has(accept)) return indent ? prettyJson : plainJson
  const clauses = parseAccept(accept)
  const types = of.collection ? [...accepted, ...acceptedStreams] : accepted
  if (of.routed ?? of.builtIn) checkProduced(clauses, accepted, types)
  for (const { type, params } of clauses) {
    const format = getOwn(formats, type)
    if (!format || !streams(format, params.get('stream'))) continue
    const transform = transformOf(params)
    if (transform === 'unknown') continue
    const own = transform === 'none'
    if (of.document && !own) continue
    if (format === 'protobuf' ? (own ? !of.builtIn : transform.as === 'Table') : !own && transform.as === 'Table' && !of.table) continue
    if (of.watch && format === 'yaml') throw onlyAccepted(acceptedStreams)
    return { format, ...(own ? {} : { transform }), pretty: indent || params.get('pretty') === '1' }
  }
  throw onlyAccepted(accepted)
}

/** Chooses the format of an error: the first acceptable one without a conversion, or else indented JSON. */
export function negotiateError(headers: Readonly<Record<string, string>>, pretty: string | null): Pick<Negotiated, 'format' | 'pretty'> {
  const accept = headers.accept ?? ''
  const plain = common.has(accept) ? { type: '*/*', params: new Map<string, string>() } : parseAccept(accept).find(isPlain)
  if (!plain) return prettyJson
  return {
    format: getOwn(formats, plain.type) ?? 'json',
    pretty: isPretty(pretty, headers['user-agent']) || plain.params.get('pretty') === '1',
  }
}

function isPlain({ type, params }: Clause): boolean {
  const format = getOwn(formats, type)
  return format !== undefined && streams(format, params.get('stream')) && transformOf(params) === 'none'
}

/** Whether a clause's `stream` parameter is supported. Only `watch` is, and not for YAML. */
function streams(format: Format, stream: string | undefined): boolean {
  return !stream || (stream === 'watch' && format !== 'yaml')
}

/** Throws the 406 of upstream's router if no clause matches a `produced` type. `advertised` lists the types for the message. */
function checkProduced(clauses: readonly Clause[], produced: readonly string[], advertised: readonly string[]): void {
  if (clauses.length === 0 || clauses.some(({ type }) => type === '*/*' || produced.includes(type))) return
  throw new ApiError(406, 'NotAcceptable', `406: Not Acceptable\n\nAvailable representations: ${advertised.join(', ')}`, {})
}

/** Throws 406 unless the client accepts JSON. */
export function checkJsonAccepted(accept: string | undefined): void {
  checkProduced(parseAccept(accept ?? ''), ['application/json'], ['application/json'])
}

function onlyAccepted(types: readonly string[]): ApiError {
  return notAcceptable(`only the following media types are accepted: ${types.join(', ')}`)
}

export function notAcceptable(message: string): ApiError {
  return new ApiError(406, 'NotAcceptable', message)
}

/** Parses an Accept header, highest quality first. Clauses of equal quality keep their order. */
export function parseAccept(accept: string): Clause[] {
  const clauses = accept.split(',').map((text) => {
    const [type = '', ...rest] = text.split(';').map((part) => part.trim())
    const params = new Map(rest.map((part) => splitParam(part)))
    const quality = Number(params.get('q') ?? '1')
    return { type: type.toLowerCase(), params, quality: Number.isNaN(quality) ? 0 : quality }
  })
  return clauses.filter(({ type }) => type !== '').sort((a, b) => b.quality - a.quality)
}

function splitParam(part: string): [string, string] {
  const at = part.indexOf('=')
  if (at < 0) return [part.toLowerCase(), '']
  return [
    part.slice(0, at).trim().toLowerCase(),
    part
      .slice(at + 1)
      .trim()
      .replace(/^"|"$/g, ''),
  ]
}

function transformOf(params: ReadonlyMap<string, string>): 'none' | 'unknown' | NonNullable<Negotiated['transform']> {
  const as = params.get('as')
  if (as === undefined) return params.has('g') || params.has('v') ? 'unknown' : 'none'
  const version = params.get('v') ?? ''
  if (params.get('g') !== 'meta.k8s.io' || !(version === 'v1' || version === 'v1beta1')) return 'unknown'
  return as === 'Table' || as === 'PartialObjectMetadata' || as === 'PartialObjectMetadataList' ? { as, version } : 'unknown'
}

function isPretty(query: string | null, userAgent: string | undefined): boolean {
  if (query) return /^(1|t|T|true|TRUE|True)$/.test(query)
  return userAgent !== undefined && (userAgent.startsWith('curl') || userAgent.startsWith('Wget') || userAgent.startsWith('Mozilla/5.0'))
}
