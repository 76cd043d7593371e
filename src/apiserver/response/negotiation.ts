/**
 * What form an answer takes: the Accept header is walked clause by clause in order of quality, and the first that can be
 * served wins (apiserver/pkg/endpoints/handlers/negotiation). Custom resources have no protobuf but that of their
 * metadata, and a Table has none at all. Next: encoding.ts, which makes the bytes.
 */

import { ApiError } from '../../api/meta/status.js'
import { getOwn } from '../../base/records.js'

export type Format = 'json' | 'yaml' | 'protobuf'

/** How a client wants its answer. */
export interface Negotiated {
  readonly format: Format
  /** A meta.k8s.io form in place of the kind's own. */
  readonly transform?: { readonly as: 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList'; readonly version: string }
  readonly pretty: boolean
}

export interface Negotiable {
  /** Whether Table may be asked for; the review kinds have none. */
  readonly table: boolean
  /** A watch: a sequence of events, which YAML cannot frame. */
  readonly watch: boolean
  /** A built-in kind: its objects can be written as protobuf, and its routes name the types they produce. */
  readonly builtIn: boolean
  /** A collection, which can be watched too. */
  readonly collection?: boolean
  /** A document about the API: it has no other form. */
  readonly document?: boolean
  /** Whether a router looks at the types first; as builtIn unless it is given. */
  readonly routed?: boolean
}

interface Clause {
  readonly type: string
  readonly params: ReadonlyMap<string, string>
  readonly quality: number
}

const plainJson: Negotiated = { format: 'json', pretty: false }
const prettyJson: Negotiated = { format: 'json', pretty: true }
/** What most requests send, answered without parsing. */
const common: ReadonlySet<string> = new Set(['', '*/*', 'application/json', 'application/json, */*'])
const formats: Readonly<Record<string, Format>> = {
  'application/json': 'json',
  'application/yaml': 'yaml',
  'application/vnd.kubernetes.protobuf': 'protobuf',
  '*/*': 'json',
  'application/*': 'json',
}
/** The form that a media type stands for; undefined for what is not spoken. */
export const formatOf = (type: string): Format | undefined => getOwn(formats, type)

const accepted = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf']
const acceptedStreams = ['application/json;stream=watch', 'application/vnd.kubernetes.protobuf;stream=watch']

/** Throws ApiError 406. `pretty` is the query parameter; without it what looks like a person's client gets indented JSON. */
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

/** The form of an error: that of a plain answer where the client takes one, else JSON for people. */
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

/** Whether a clause's `stream` can be had: only watches are streamed, and not as YAML. */
function streams(format: Format, stream: string | undefined): boolean {
  return !stream || (stream === 'watch' && format !== 'yaml')
}

/** Throws the 406 of a router that knows which types a path produces; `told` are those that it names. */
function checkProduced(clauses: readonly Clause[], produced: readonly string[], told: readonly string[]): void {
  if (clauses.length === 0 || clauses.some(({ type }) => type === '*/*' || produced.includes(type))) return
  throw new ApiError(406, 'NotAcceptable', `406: Not Acceptable\n\nAvailable representations: ${told.join(', ')}`, {})
}

/** Throws the 406 for a document that is only there as JSON. */
export function checkJsonAccepted(accept: string | undefined): void {
  checkProduced(parseAccept(accept ?? ''), ['application/json'], ['application/json'])
}

function onlyAccepted(types: readonly string[]): ApiError {
  return notAcceptable(`only the following media types are accepted: ${types.join(', ')}`)
}

export function notAcceptable(message: string): ApiError {
  return new ApiError(406, 'NotAcceptable', message)
}

/** The clauses of an Accept header, best first; equal qualities stay in the order they were written. */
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
