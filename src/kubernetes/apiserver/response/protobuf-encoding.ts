/**
 * Encodes responses as protobuf: built-in kinds, and the metadata of any kind. Each object is encoded once for all clients, and lists and
 * watch events are assembled from those messages (api/codec/protobuf-frames.ts).
 */

import type { Clock } from '../../../base/clock.js'
import { encodeMessage } from '../../api/codec/protobuf.js'
import { envelopeOf, fieldOf, listFrame, listOf, type TypeMeta, watchFrame } from '../../api/codec/protobuf-frames.js'
import type { Kind } from '../../api/kind.js'
import { apiVersionOf, parseApiVersion } from '../../api/meta/object.js'
import type { Status } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import type { HandlerResult, Served, ServedEvent } from '../pipeline/request.js'
import { createPacer } from '../watch-cache/pacer.js'
import { listChunks } from './list-stream.js'
import { notAcceptable } from './negotiation.js'

/** Set if the client requested PartialObjectMetadata. Table has no protobuf form. */
type Partial = { readonly version: string } | undefined

export interface ProtobufEncoder {
  object(served: Served, partial: Partial): Uint8Array
  list(result: Extract<HandlerResult, { type: 'list' }>, partial: Partial): Uint8Array
  streamList(result: Extract<HandlerResult, { type: 'list' }>, partial: Partial, clock: Clock): AsyncIterable<Uint8Array>
  /** Encodes a Status or a discovery document. */
  document(value: MetaDocument): Uint8Array
  /** One frame of a watch. */
  event(event: ServedEvent, partial: Partial): Uint8Array
  /** The ERROR frame that ends a watch. */
  error(status: Status): Uint8Array
}

/** A value of a meta.k8s.io/v1 kind. The core group's discovery documents have no apiVersion. */
export interface MetaDocument {
  readonly kind: string
  readonly apiVersion?: string
}

export const protobufType = 'application/vnd.kubernetes.protobuf'

const partialType = (version: string, kind = 'PartialObjectMetadata'): TypeMeta => ({ apiVersion: `meta.k8s.io/${version}`, kind })

const listType = (kind: Kind, partial: Partial): TypeMeta =>
  partial ? partialType(partial.version, 'PartialObjectMetadataList') : { apiVersion: apiVersionOf(kind), kind: kind.listKind }

/** Create one per registry. An encoded message is cached for as long as its decoded object lives. */
export function createProtobufEncoder(registry: Registry): ProtobufEncoder {
  const messages = new WeakMap<object, Uint8Array>()
  const partials = new WeakMap<object, Uint8Array>()
  const meta = (name: string): ObjectSchema => registry.schemas.object(`io.k8s.apimachinery.pkg.apis.meta.v1.${name}`)

  const messageOf = (served: Served): Uint8Array =>
    memoize(messages, served, () => {
      const { apiVersion, kind } = served.object
      // Another program may have stored the object, with any apiVersion.
      const groupVersion = parseApiVersion(apiVersion)
      const schema = groupVersion && registry.schemas.findKind({ ...groupVersion, kind })
      if (!schema) throw notAcceptable(`object ${kind} has no protobuf form`)
      return encodeMessage(served.object, schema)
    })
  const partialOf = (served: Served): Uint8Array =>
    memoize(partials, served, () => fieldOf(1, encodeMessage({ ...served.object.metadata }, meta('ObjectMeta'))))

  const object = (served: Served, partial: Partial): Uint8Array =>
    partial ? envelopeOf(partialType(partial.version), partialOf(served)) : envelopeOf(served.object, messageOf(served))
  const document = (value: MetaDocument): Uint8Array =>
    envelopeOf({ apiVersion: value.apiVersion ?? '', kind: value.kind }, encodeMessage({ ...value }, meta(value.kind)))
  return {
    object,
    list: ({ kind, metadata, items }, partial) => listOf(listType(kind, partial), metadata, items.map(partial ? partialOf : messageOf)),
    async *streamList({ kind, metadata, items }, partial, clock) {
      const item = (served: Served): Uint8Array => fieldOf(2, partial ? partialOf(served) : messageOf(served))
      // The envelope begins with the total length, which takes a pass of its own.
      const pace = createPacer(clock)
      let itemBytes = 0
      for (const served of items) {
        itemBytes += item(served).length
        await pace(served.size ?? 0)
      }
      yield* listChunks(items, { ...listFrame(listType(kind, partial), metadata, itemBytes), item }, clock)
    },
    document,
    event: ({ type, served }, partial) => watchFrame(type, object(served, partial)),
    error: (value) => watchFrame('ERROR', document(value)),
  }
}

function memoize<T>(known: WeakMap<object, T>, served: Served, make: () => T): T {
  let value = known.get(served.object)
  if (value === undefined) known.set(served.object, (value = make()))
  return value
}
