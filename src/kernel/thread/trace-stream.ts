/**
 * A thread's side of a recording. It sends the actor's message events to the host in batches, and never blocks the actor. Unacknowledged
 * and buffered events are both bounded. Events beyond the bounds are dropped, and the next batch reports their number.
 */

import type { Address } from '../address.js'
import { createRecording, type Describe, type RecordedEvent } from '../recording.js'
import type { RunningActor } from '../running-actor.js'

/** The parameters of a recording, as sent to each thread. */
export interface RecordingSpec {
  /** Identifies the recording, so that late batches of an earlier one are ignored. */
  readonly number: number
  /** URL of a module that exports `describe` (see recording.ts). */
  readonly describer: string
  /** The origin of event times, as performance.timeOrigin + performance.now(). After a sleep, that is not the wall time. */
  readonly originMs: number
}

/** `dropped` counts the events that were lost after these. */
export interface TraceBatch {
  readonly number: number
  readonly events: readonly RecordedEvent[]
  readonly dropped: number
}

export interface TraceStream {
  /** Loads the describer and starts recording, or arranges to start when an actor is attached. */
  begin(order: RecordingSpec): Promise<void>
  attach(actor: RunningActor): void
  end(): void
  /** Acknowledges events that the host has received. */
  taken(events: number): void
  /** Sends all buffered events regardless of the bounds. Called before the thread exits. */
  flush(): void
}

/** The maximum numbers of unacknowledged events and of buffered events. */
const unacknowledgedMax = 16_384
const bufferedMax = 16_384
const batchEvents = 512
const flushMs = 20

export function createTraceStream(address: Address, post: (batch: TraceBatch) => void): TraceStream {
  let actor: RunningActor | undefined
  let current: { readonly order: RecordingSpec; readonly describe: Describe } | undefined
  let buffered: RecordedEvent[] = []
  let dropped = 0
  let unacknowledged = 0
  let timer: NodeJS.Timeout | undefined

  const send = (): void => {
    clearTimeout(timer)
    timer = undefined
    if (!current || (buffered.length === 0 && dropped === 0)) return
    unacknowledged += buffered.length
    post({ number: current.order.number, events: buffered, dropped })
    buffered = []
    dropped = 0
  }
  const sendWithinBounds = (): void => {
    timer = undefined
    if (unacknowledged < unacknowledgedMax) send()
  }
  const observe = (): void => {
    if (!actor || !current) return
    const { order, describe } = current
    const shift = performance.timeOrigin - order.originMs
    const keep = (event: RecordedEvent): void => {
      if (buffered.length >= bufferedMax) {
        dropped++
        return
      }
      buffered.push({ ...event, at: event.at + shift })
      if (buffered.length >= batchEvents) sendWithinBounds()
      else timer ??= setTimeout(sendWithinBounds, flushMs).unref()
    }
    actor.observe(createRecording(address, describe, keep))
  }
  return {
    async begin(order) {
      const { describe } = (await import(order.describer)) as { readonly describe: Describe }
      current = { order, describe }
      buffered = []
      dropped = unacknowledged = 0
      observe()
    },
    attach(running) {
      actor = running
      observe()
    },
    end() {
      actor?.observe(undefined)
      send()
      current = undefined
    },
    taken(events) {
      unacknowledged = Math.max(0, unacknowledged - events)
      if (buffered.length >= batchEvents || dropped > 0) sendWithinBounds()
    },
    flush: send,
  }
}

/** Enough for every actor of a default cluster. With a thousand nodes, a whole vector clock would outweigh most messages. */
export const unrecordedSlots = 64
