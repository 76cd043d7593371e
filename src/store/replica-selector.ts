/** Chooses the replica that a client uses. It stays with one until that fails or is persistently slow, and then moves to the next. */
import type { Clock } from '../base/clock.js'
import type { ActorRef, Context } from '../kernel/context.js'
import { createFailureDetector, type FailureDetector } from './failure-detector.js'
import type { StoreProtocol } from './protocol.js'

export interface ReplicaHandle {
  readonly ref: ActorRef<StoreProtocol>
  readonly detector: FailureDetector
}

/** A call that takes longer is slow. One that waits for an election is usually faster. */
const slowMs = 750
/** Two slow calls within this time make the client move, unless they overlap. One pause or election delays all calls in progress. */
const slowWindowMs = 10_000
/** How long a watch may run without a call that measures the latency. */
const sampleMs = 3_000

export class ReplicaSelector {
  readonly #clock: Clock
  readonly #handles: readonly ReplicaHandle[]
  #at = 0
  #measuredAt: number
  #isSampling = false
  #slowCallEnded = Number.NEGATIVE_INFINITY

  constructor(context: Context, replicas: readonly string[]) {
    this.#clock = context.clock
    this.#measuredAt = context.clock.monotonic()
    this.#handles = replicas.map((name) => {
      const ref = context.actor<StoreProtocol>(name)
      return { ref, detector: createFailureDetector({ name, clock: context.clock }, () => ref.call('status', {})) }
    })
  }

  get current(): ReplicaHandle {
    return this.#handles[this.#at] as ReplicaHandle
  }

  /** Moves on, if this is still the current replica. The watches move too, because callers wait for them to show what a call returned. */
  leave(replica: ReplicaHandle): void {
    if (replica !== this.current || this.#handles.length === 1) return
    this.#at = (this.#at + 1) % this.#handles.length
    this.#slowCallEnded = Number.NEGATIVE_INFINITY
    replica.detector.abandonStreams()
  }

  /** Call it for each item of a watch. A steady stream of items does not show how late they are. */
  sample(): void {
    const replica = this.current
    const now = this.#clock.monotonic()
    if (this.#isSampling || now - this.#measuredAt < sampleMs || this.#handles.length === 1) return
    this.#isSampling = true
    void replica.ref
      .call('status', {}, { timeoutMs: sampleMs })
      .then(
        () => this.responded(replica, now),
        () => this.leave(replica),
      )
      .then(() => {
        this.#isSampling = false
        this.#measuredAt = this.#clock.monotonic()
      })
  }

  responded(replica: ReplicaHandle, sentAt: number): void {
    const now = this.#clock.monotonic()
    this.#measuredAt = now
    if (now - sentAt <= slowMs || replica !== this.current || sentAt < this.#slowCallEnded) return
    if (sentAt - this.#slowCallEnded <= slowWindowMs) this.leave(replica)
    else this.#slowCallEnded = now
  }
}
