/**
 * Decodes a watch response: newline-delimited JSON in arbitrary chunks (apimachinery's watch/streamwatcher). An ERROR event is thrown as
 * its ApiError, so that a reader handles "too old" the same way whether it came as an HTTP status or as an event.
 */

import { CodedError } from '../../base/errors.js'
import { parseExact } from '../api/codec/exact-json.js'
import type { Status } from '../api/meta/status.js'
import type { ApiObject } from './resources.js'
import { apiErrorOf } from './status-error.js'

export interface WatchEvent<T extends ApiObject = ApiObject> {
  /** What happened to the object. A BOOKMARK only reports the current resourceVersion. */
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'
  /** The new version, or the last one if the object was deleted. */
  readonly object: T
}

/** In a simulation, an empty chunk can carry events that are decoded already. They are frozen, because all informers share them. */
export interface DecodedChunk<T extends ApiObject = ApiObject> extends Uint8Array {
  readonly events?: readonly WatchEvent<T>[]
}

/** Throws an ApiError for an ERROR event, and a CodedError if the stream is broken or malformed. */
export async function* decodeWatch<T extends ApiObject>(chunks: AsyncIterable<DecodedChunk<T>>): AsyncGenerator<WatchEvent<T>> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of chunks) {
    if (chunk.events) for (const event of chunk.events) yield event
    else rest += decoder.decode(chunk, { stream: true })
    let from = 0
    for (let end = rest.indexOf('\n'); end >= 0; end = rest.indexOf('\n', from)) {
      const line = rest.slice(from, end)
      from = end + 1
      if (line.trim() !== '') yield decodeEvent<T>(line)
    }
    rest = rest.slice(from)
  }
  if (rest.trim() !== '') throw new CodedError('BadMessage', 'Cannot read a watch: it ended within an event')
}

function decodeEvent<T extends ApiObject>(line: string): WatchEvent<T> {
  let event: { type: string; object: unknown }
  try {
    event = parseExact(line) as typeof event
  } catch (cause) {
    throw new CodedError('BadMessage', 'Cannot read a watch: an event is not JSON', { cause })
  }
  switch (event.type) {
    case 'ADDED':
    case 'MODIFIED':
    case 'DELETED':
    case 'BOOKMARK':
      return { type: event.type, object: event.object as T }
    case 'ERROR':
      throw apiErrorOf(event.object as Status)
    default:
      throw new CodedError('BadMessage', `Cannot read a watch: an event is of type "${event.type}"`)
  }
}
