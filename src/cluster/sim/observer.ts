/**
 * Observes a run: every message with its full envelope, and every lifecycle event. Directed exploration and coverage use it. A run without
 * an observer pays nothing.
 */
import type { Address } from '../../kernel/address.js'
import type { Envelope } from '../../kernel/envelope.js'
import type { HostObserver, HostTraceEvent, RecordedEvent, RecordedRequest } from '../../kernel/recording.js'

/** A message as an actor sent or received it. */
export interface ObservedMessage {
  readonly actor: Address
  /** Virtual milliseconds since the start of the simulation. */
  readonly at: number
  readonly direction: 'sent' | 'received'
  readonly peer: string
  /** The method of the request that this message belongs to, or else the message's own. */
  readonly method: string | undefined
  readonly envelope: Envelope
  /** The call or stream that the message belongs to. */
  readonly origin: RecordedRequest | undefined
}

export interface Listener {
  message?(message: ObservedMessage): void
  lifecycle?(event: Exclude<HostTraceEvent, { readonly type: 'messages' | 'dropped' }>): void
}

/** Returns an observer for one run that forwards to `listener`. */
export function createObserver(listener: Listener): HostObserver {
  // The kernel describes a message and reports it in the same step, so the next report belongs to the last description.
  let last: { readonly envelope: Envelope; readonly origin: RecordedRequest | undefined } | undefined
  const forward = (actor: Address, { at, direction, peer, method }: RecordedEvent): void => {
    if (last) listener.message?.({ actor, at, direction, peer, method, ...last })
  }
  return {
    describe(envelope, origin) {
      last = { envelope, origin }
      return {}
    },
    stage(event) {
      if (event.type === 'messages') for (const one of event.events) forward(event.address, one)
      else if (event.type !== 'dropped') listener.lifecycle?.(event)
    },
  }
}
