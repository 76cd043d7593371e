/**
 * Encodes watch events: one line each in JSON, or one frame each in protobuf. An event is encoded once for all watchers that use the same
 * format. An ApiError thrown by the event feed becomes an ERROR event.
 */

import { joinBytes } from '../../../base/bytes.js'
import { Feed, later, over } from '../../../base/feed.js'
import { unframed } from '../../api/codec/protobuf-frames.js'
import type { Kind } from '../../api/kind.js'
import { ApiError, type Status } from '../../api/meta/status.js'
import type { FollowedWatch } from '../metrics/requests.js'
import type { HandlerResult, Served, ServedEvent } from '../pipeline/request.js'
import { withoutManagedFields } from '../watch-cache/stored-text.js'
import { type Encoding, objectText } from './encoding.js'
import { protobufType } from './protobuf-encoding.js'
import { tableOf } from './table.js'

/** Produces one chunk per batch of events. */
export class EncodedWatch extends Feed<Uint8Array> {
  readonly #result: Extract<HandlerResult, { type: 'watch' }>
  readonly #encoding: Encoding
  #followed: FollowedWatch | undefined
  #isFirst = true
  #isOver = false

  constructor(result: Extract<HandlerResult, { type: 'watch' }>, encoding: Encoding) {
    super()
    this.#result = result
    this.#encoding = encoding
  }

  take(wake: () => void): Uint8Array | typeof later | typeof over {
    if (this.#isOver) return over
    this.#followed ??= this.#encoding.follow?.()
    try {
      const batch = this.#result.events.take(wake)
      return batch === later || batch === over ? batch : this.#encode(batch)
    } catch (error) {
      this.#isOver = true
      if (error instanceof ApiError) return this.#error(error.status)
      this.#encoding.failed(error)
      throw error
    }
  }

  close(): void {
    this.#isOver = true
    this.#result.events.close()
    this.#followed?.ended()
    this.#followed = undefined
  }

  #encode(batch: readonly ServedEvent[]): Uint8Array {
    this.#followed?.sent(batch.length)
    const parts = batch.map((event) => {
      const bytes = eventBytes(event, this.#result.kind, this.#encoding, this.#isFirst)
      this.#isFirst = false
      return bytes
    })
    return parts.length === 1 ? (parts[0] as Uint8Array) : joined(parts)
  }

  #error(status: Status): Uint8Array {
    const { format, protobuf } = this.#encoding
    return format === 'protobuf' ? protobuf.error(status) : lineOf('ERROR', JSON.stringify(status))
  }
}

export function watchContentType({ format }: Pick<Encoding, 'format'>): string {
  return format === 'protobuf' ? `${protobufType};stream=watch` : 'application/json'
}

/** Splits a chunk into one WebSocket message per event. */
export function* messagesOf(chunk: Uint8Array, { format }: Pick<Encoding, 'format'>): Generator<string | Uint8Array> {
  if (format === 'protobuf') yield* unframed(chunk)
  else for (const line of new TextDecoder().decode(chunk).split('\n')) if (line !== '') yield line
}

/** The last joined batch. Watchers that the same events woke can share its bytes. */
let last = { parts: [] as readonly Uint8Array[], bytes: new Uint8Array(0) }
const lastBytesMax = 256 * 1024

function joined(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === last.parts.length && parts.every((part, i) => part === last.parts[i])) return last.bytes
  const bytes = joinBytes(parts)
  if (bytes.length <= lastBytesMax) last = { parts, bytes }
  return bytes
}

const encoder = new TextEncoder()
const lineOf = (type: string, object: string): Uint8Array => encoder.encode(`{"type":"${type}","object":${object}}\n`)

/** Recently encoded events by object and form. All watchers need the same ones at nearly the same time. */
let recent = new WeakMap<Served, Map<string, Uint8Array>>()
let recentBytes = 0
const recentBytesMax = 4 * 1024 * 1024

function eventBytes(event: ServedEvent, kind: Kind, encoding: Encoding, first: boolean): Uint8Array {
  const { format, transform } = encoding
  // Table events are not cached: their ages change, and only the first has column definitions.
  if (transform?.as === 'Table') return lineOf(event.type, eventObject(event, kind, encoding, first))
  const known = formsOf(event.served)
  const form = `${event.type} ${format} ${transform?.version} ${encoding.omitsManagedFields}`
  let bytes = known.get(form)
  if (!bytes) {
    bytes =
      format === 'protobuf' ? encoding.protobuf.event(event, transform) : lineOf(event.type, eventObject(event, kind, encoding, first))
    known.set(form, bytes)
    recentBytes += bytes.length
  }
  return bytes
}

function formsOf(served: Served): Map<string, Uint8Array> {
  let forms = recent.get(served)
  if (forms) return forms
  if (recentBytes > recentBytesMax) {
    recent = new WeakMap()
    recentBytes = 0
  }
  recent.set(served, (forms = new Map()))
  return forms
}

function eventObject({ type, served }: ServedEvent, kind: Kind, encoding: Encoding, first: boolean): string {
  const { transform } = encoding
  if (type === 'BOOKMARK' && transform?.as === 'Table') {
    const options = { version: transform.version, include: encoding.include, now: encoding.clock.now(), headers: first }
    const { resourceVersion, annotations } = served.object.metadata
    // Only a row can carry the annotation that ends the initial events. A bookmark has nothing to print in its cells.
    const { columns, row } = kind.strategy ?? {}
    const blank = columns && row ? { columns, row: () => columns.map(() => '') } : undefined
    return tableOf(blank, { resourceVersion }, annotations ? [served] : [], options)
  }
  const text = objectText(served, kind.strategy, encoding, first)
  return encoding.omitsManagedFields ? withoutManagedFields(text) : text
}
