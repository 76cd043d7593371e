/** An actor's side of poison message detection (poison.ts): it recognizes parked messages, and names the message behind a crash. */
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

  /** A thread that hangs cannot name its message afterwards. So after an unexplained crash, the host learns of each one in advance. */
  beforeHandling(message: Message): void {
    if (this.#isWatched && isRequest(message.envelope)) this.#platform.currentMessage?.(culpritIn(message))
  }

  afterHandling(message: Message): void {
    if (this.#isWatched && isRequest(message.envelope)) this.#platform.currentMessage?.(undefined)
  }
}

/** Undefined for a message that starts no handler, such as a response. */
export function culpritIn({ session, envelope }: Message): Culprit | undefined {
  return isRequest(envelope) ? culpritOf(envelope, formatAddress(session.peer)) : undefined
}
