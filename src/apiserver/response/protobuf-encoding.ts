/**
 * Answers as protobuf, for the kinds that have it: the built-in ones, and the metadata of all. An object's message is made
 * once, whoever reads it, and lists and watches are put together from messages. Next: api/codec/protobuf-frames.ts.
 */
import { encodeMessage } from '../../api/codec/protobuf.js'
import { envelopeOf, fieldOf, listOf, type TypeMeta, watchFrame } from '../../api/codec/protobuf-frames.js'
import { apiVersionOf, parseApiVersion } from '../../api/meta/object.js'
import type { Status } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import { defined } from '../../base/assert.js'
import type { Answer, Served, ServedEvent } from '../pipeline/request.js'
import { notAcceptable } from './negotiation.js'

/** A form of meta.k8s.io that is asked for in place of the kind's own; Table has none in protobuf. */
type Partial = { readonly version: string } | undefined

export interface ProtobufEncoder {
  object(served: Served, partial: Partial): Uint8Array
  list(answer: Extract<Answer, { type: 'list' }>, partial: Partial): Uint8Array
  /** What meta.k8s.io/v1 defines: a Status, a document of discovery. */
  document(value: MetaDocument): Uint8Array
  /** One frame of a watch. */
  event(event: ServedEvent, partial: Partial): Uint8Array
  /** The frame that tells why a watch ends. */
  error(status: Status): Uint8Array
}

/** A value of one of meta.k8s.io/v1's own kinds; discovery's of the core group name no apiVersion. */
export interface MetaDocument {
  readonly kind: string
  readonly apiVersion?: string
}

export const protobufType = 'application/vnd.kubernetes.protobuf'

const partialType = (version: string, kind = 'PartialObjectMetadata'): TypeMeta => ({ apiVersion: `meta.k8s.io/${version}`, kind })

/** One for each registry: what it has encoded is kept as long as the objects are. */
export function createProtobufEncoder(registry: Registry): ProtobufEncoder {
  const messages = new WeakMap<Served, Uint8Array>()
  const partials = new WeakMap<Served, Uint8Array>()
  const meta = (name: string): ObjectSchema => registry.schemas.object(`io.k8s.apimachinery.pkg.apis.meta.v1.${name}`)

  const messageOf = (served: Served): Uint8Array =>
    remember(messages, served, () => {
      const { apiVersion, kind } = served.object
      const schema = registry.schemas.findKind({ ...defined(parseApiVersion(apiVersion), 'served objects name their version'), kind })
      if (!schema) throw notAcceptable(`object ${kind} has no protobuf form`)
      return encodeMessage(served.object, schema)
    })
  const partialOf = (served: Served): Uint8Array =>
    remember(partials, served, () => fieldOf(1, encodeMessage({ ...served.object.metadata }, meta('ObjectMeta'))))

  const object = (served: Served, partial: Partial): Uint8Array =>
    partial ? envelopeOf(partialType(partial.version), partialOf(served)) : envelopeOf(served.object, messageOf(served))
  const document = (value: MetaDocument): Uint8Array =>
    envelopeOf({ apiVersion: value.apiVersion ?? '', kind: value.kind }, encodeMessage({ ...value }, meta(value.kind)))
  return {
    object,
    list: ({ kind, metadata, items }, partial) =>
      partial
        ? listOf(partialType(partial.version, 'PartialObjectMetadataList'), metadata, items.map(partialOf))
        : listOf({ apiVersion: apiVersionOf(kind), kind: kind.listKind }, metadata, items.map(messageOf)),
    document,
    event: ({ type, served }, partial) => watchFrame(type, object(served, partial)),
    error: (value) => watchFrame('ERROR', document(value)),
  }
}

function remember<T>(known: WeakMap<Served, T>, served: Served, make: () => T): T {
  let value = known.get(served)
  if (value === undefined) known.set(served, (value = make()))
  return value
}
