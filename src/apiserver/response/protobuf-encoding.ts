/**
 * Answers as protobuf, for the kinds that have it: the built-in ones, and the metadata of all. An object's message is made
 * once, whoever reads it, and lists and watches are put together from messages. Next: api/codec/protobuf-frames.ts.
 */

import { encodeMessage } from '../../api/codec/protobuf.js'
import { envelopeOf, fieldOf, listFrame, listOf, type TypeMeta, watchFrame } from '../../api/codec/protobuf-frames.js'
import type { Kind } from '../../api/kind.js'
import { apiVersionOf, parseApiVersion } from '../../api/meta/object.js'
import type { Status } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import { defined } from '../../base/assert.js'
import type { Clock } from '../../base/clock.js'
import type { Answer, Served, ServedEvent } from '../pipeline/request.js'
import { createPacer } from '../watch-cache/pacer.js'
import { listChunks } from './list-stream.js'
import { notAcceptable } from './negotiation.js'

/** A form of meta.k8s.io that is asked for in place of the kind's own; Table has none in protobuf. */
type Partial = { readonly version: string } | undefined

export interface ProtobufEncoder {
  object(served: Served, partial: Partial): Uint8Array
  list(answer: Extract<Answer, { type: 'list' }>, partial: Partial): Uint8Array
  streamList(answer: Extract<Answer, { type: 'list' }>, partial: Partial, clock: Clock): AsyncIterable<Uint8Array>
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

const listType = (kind: Kind, partial: Partial): TypeMeta =>
  partial ? partialType(partial.version, 'PartialObjectMetadataList') : { apiVersion: apiVersionOf(kind), kind: kind.listKind }

/** One for each registry: what it has encoded is kept as long as the decoded objects are. */
export function createProtobufEncoder(registry: Registry): ProtobufEncoder {
  const messages = new WeakMap<object, Uint8Array>()
  const partials = new WeakMap<object, Uint8Array>()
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

function remember<T>(known: WeakMap<object, T>, served: Served, make: () => T): T {
  let value = known.get(served.object)
  if (value === undefined) known.set(served.object, (value = make()))
  return value
}
