/**
 * Speeds up a simulation. It decodes each watch event once for all informers, and delivers a burst of events together. A controller then
 * reconciles once for the burst, as it does on a real cluster whose requests take some milliseconds. This works only in a run whose
 * messages are not encoded, because the decoded events travel as a property of the chunk.
 */

import { defined } from '../../../base/assert.js'
import type { Clock, Timer } from '../../../base/clock.js'
import { deepFreeze } from '../../../base/records.js'
import type { Address } from '../../../kernel/address.js'
import type { Stream } from '../../../kernel/stream.js'
import { parseExact } from '../../../kubernetes/api/codec/exact-json.js'
import { omitManagedFieldsHeader } from '../../../kubernetes/api/meta/headers.js'
import type { apiServerActor } from '../../../kubernetes/apiserver/actor.js'
import type { ApiFrame } from '../../../kubernetes/apiserver/protocol.js'
import type { DecodedChunk, WatchEvent } from '../../../kubernetes/client/watch-stream.js'

type ApiServer = typeof apiServerActor
type ResponseStream = Stream<unknown, ApiFrame>

/** These controllers react to what other controllers write, so their events are delayed until the others have finished. */
const lateControllers = ['deployment-controller', 'disruption-controller']
const delayMsOf = ({ name }: Address): number => (lateControllers.includes(name) ? 25 : name.endsWith('-controller') ? 5 : 1)

export function withSharedWatches(server: ApiServer): ApiServer {
  return {
    ...server,
    async init(context, config, ports) {
      const instance = await server.init(context, config, ports)
      const { open } = defined(instance.streams, 'an API server serves streams')
      const batchers = new Map<string, Batcher>()
      const openShared: typeof open = async (request, stream, received) => {
        const isInformer = request.headers?.[omitManagedFieldsHeader] !== undefined
        if (!isInformer) return open(request, stream, received)
        const batcher = batchers.get(received.from.name) ?? new Batcher(context.clock, delayMsOf(received.from))
        batchers.set(received.from.name, batcher)
        await open(request, { ...stream, send: async (frame) => batcher.add(stream, frame) }, received)
        batcher.flush()
      }
      return { ...instance, streams: { open: openShared } }
    },
  }
}

/** Holds back the events of one actor's watches. */
class Batcher {
  readonly #clock: Clock
  readonly #delayMs: number
  readonly #held = new Map<ResponseStream, WatchEvent[]>()
  #timer: Timer | undefined

  constructor(clock: Clock, delayMs: number) {
    this.#clock = clock
    this.#delayMs = delayMs
  }

  add(stream: ResponseStream, frame: ApiFrame): Promise<void> | undefined {
    const events = 'bytes' in frame ? eventsIn(frame.bytes) : undefined
    if (!events) {
      this.flush()
      return stream.send(frame)
    }
    const held = this.#held.get(stream) ?? []
    held.push(...events)
    this.#held.set(stream, held)
    // Two types of event are sent at once. A bookmark is, because the barrier that detects an idle cluster waits for it. A deletion is,
    // because a new object of the same name in the same batch would hide it.
    if (events.some(({ type }) => type === 'BOOKMARK' || type === 'DELETED')) this.flush()
    else this.#timer ??= this.#clock.after(this.#delayMs, () => this.flush())
    return undefined
  }

  flush(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const [stream, events] of this.#held) {
      const bytes: DecodedChunk = Object.assign(new Uint8Array(0), { events })
      // A send to a closed stream can be ignored, because the handler that serves the watch notices the close itself.
      stream.send({ bytes }).catch(() => {})
    }
    this.#held.clear()
  }
}

const decoder = new TextDecoder()
const eventTypes: readonly string[] = ['ADDED', 'MODIFIED', 'DELETED', 'BOOKMARK']
/** The decoded events of each chunk. The API server sends the same chunk to all watchers of an event, so it is decoded only once. */
const decoded = new WeakMap<Uint8Array, readonly WatchEvent[]>()

/** Decodes the watch events in a chunk. Returns undefined for anything else, such as an error, which the client then decodes as usual. */
function eventsIn(chunk: Uint8Array): readonly WatchEvent[] | undefined {
  const known = decoded.get(chunk)
  if (known) return known
  const text = decoder.decode(chunk)
  if (!text.startsWith('{"type":')) return undefined
  const events = text
    .trimEnd()
    .split('\n')
    .map((line) => parseExact(line) as WatchEvent)
  if (!events.every(({ type }) => eventTypes.includes(type))) return undefined
  for (const { object } of events) delete object.metadata.managedFields
  decoded.set(chunk, deepFreeze(events))
  return events
}
