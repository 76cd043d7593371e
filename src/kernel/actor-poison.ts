/**
 * The actor's side of poison message detection (poison.ts). It recognizes parked messages, which are rejected for a while because they
 * crashed the actor repeatedly, and it identifies the message that caused a crash.
 */
import { formatAddress } from './address.js'
import { digestOf } from './codec.js'
import type { Platform } from './platform.js'
import { type Culprit, culpritOf, isRequest, type PoisonState, type RequestEnvelope } from './poison.js'
import type { Message } from './session.js'

export class PoisonGuard {
  readonly #platform: Platform
  readonly #isWatched: boolean
  /** Expiry times by method, then by digest. Methods without a parked message skip the cost of hashing. */
  readonly #parkedUntil = new Map<string, Map<string, number>>()

  constructor(platform: Platform, state: PoisonState | undefined) {
    this.#platform = platform
    this.#isWatched = state?.watch ?? false
    if (state) this.park(state.parked)
  }

  /** Replaces the list of parked messages. */
  park(parked: PoisonState['parked']): void {
    this.#parkedUntil.clear()
    for (const { method, digest, forMs } of parked) {
      const digests = this.#parkedUntil.get(method) ?? new Map<string, number>()
      this.#parkedUntil.set(method, digests.set(digest, this.#platform.clock.monotonic() + forMs))
    }
  }

  blocks({ type, method, params }: RequestEnvelope): boolean {
    const until = this.#parkedUntil.get(method)?.get(digestOf([type, method, params]))
    return until !== undefined && this.#platform.clock.monotonic() < until
  }

  /**
   * Reports the message that is about to be handled to the host, because a thread that hangs cannot report it afterwards. The host turns
   * this on (`watch`) only after a crash that no message was blamed for.
   */
  beforeHandling(message: Message): void {
    if (this.#isWatched && isRequest(message.envelope)) this.#platform.currentMessage?.(culpritIn(message))
  }

  afterHandling(message: Message): void {
    if (this.#isWatched && isRequest(message.envelope)) this.#platform.currentMessage?.(undefined)
  }
}

/** Describes a message so that a crash can be blamed on it. Returns undefined for a message that starts no handler, such as a response. */
export function culpritIn({ session, envelope }: Message): Culprit | undefined {
  return isRequest(envelope) ? culpritOf(envelope, formatAddress(session.peer)) : undefined
}
