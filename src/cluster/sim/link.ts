/**
 * Links between simulated actors. Frames have a seeded latency and arrive in order. When one end closes, the other end sees the close after
 * the last frame in flight.
 */
import type { Address } from '../../kernel/address.js'
import type { Envelope } from '../../kernel/envelope.js'
import type { Link } from '../../kernel/link.js'
import type { Timeline } from './timeline.js'

/** The latency model of all links. */
export interface Wire {
  /** Returns the latency of one frame in milliseconds. */
  latencyMs(from: string, to: string): number
  /** See Link.pass. Such messages are not part of the run's hash. */
  readonly skipsEncoding?: boolean
  /** Leaves the encoded messages out of the hash too, so that it is the same with and without `skipsEncoding`. */
  readonly skipsHashing?: boolean
}

export interface WireSettings {
  /** The fraction of frames that are slow. Default: 0.02. */
  readonly slowShare?: number
  /** The latency of a slow frame. Default: 2 ms. */
  readonly slowMs?: number
  /** Whether a message that no fault acts on may be passed without encoding. The hash then covers no message's contents. Default: false. */
  readonly maySkipEncoding?: boolean
}

/** Creates a wire with seeded latencies: 20 to 300 µs, and `slowMs` for slow frames. */
export function createWire(timeline: Timeline, { slowShare = 0.02, slowMs = 2, maySkipEncoding = false }: WireSettings = {}): Wire {
  const random = timeline.random.fork('wire')
  return { latencyMs: () => (random.chance(slowShare) ? slowMs : 0.02 + random.float() * 0.28), skipsHashing: maySkipEncoding }
}

class End implements Link {
  readonly peer: Address
  readonly pass: Link['pass']
  readonly #self: Address
  readonly #timeline: Timeline
  readonly #wire: Wire
  other: End | undefined
  #closed = false
  /** The arrival time of the last frame sent from this end. Later frames arrive after it. */
  #lastArrival = 0
  #onFrame: ((frame: Uint8Array | Envelope) => void) | undefined
  #onClose: (() => void) | undefined
  #early: (() => void)[] = []
  /** The link's label in the trace, and the lane that keeps its frames in order. */
  readonly #lane: string
  readonly #frameLabel: string

  constructor(self: Address, peer: Address, timeline: Timeline, wire: Wire) {
    this.#self = self
    this.peer = peer
    this.#timeline = timeline
    this.#wire = wire
    this.#lane = `${self.name}>${peer.name}`
    this.#frameLabel = `${this.#lane} frame`
    if (wire.skipsEncoding) this.pass = (envelope) => this.#transmit(envelope, undefined)
  }

  send(frame: Uint8Array<ArrayBuffer>): void {
    this.#transmit(frame, frame)
  }

  #transmit(message: Uint8Array | Envelope, frame: Uint8Array | undefined): void {
    if (!this.#closed) this.#travel(this.#frameLabel, frame, (other) => other.#arrive(() => other.#onFrame?.(message)))
  }

  listen(onFrame: (frame: Uint8Array | Envelope) => void, onClose: () => void): void {
    this.#onFrame = onFrame
    this.#onClose = onClose
    for (const run of this.#early.splice(0)) run()
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#travel(`${this.#lane} close`, undefined, (other) =>
      other.#arrive(() => {
        other.#closed = true
        other.#onClose?.()
      }),
    )
  }

  /** Drops a delivery if this end is closed, and buffers it if listen() has not been called yet. */
  #arrive(run: () => void): void {
    if (this.#closed) return
    if (this.#onFrame) run()
    else this.#early.push(run)
  }

  #travel(label: string, frame: Uint8Array | undefined, arrive: (other: End) => void): void {
    const now = this.#timeline.clock.monotonic()
    const at = Math.max(now + this.#wire.latencyMs(this.#self.name, this.peer.name), this.#lastArrival + 0.001)
    this.#lastArrival = at
    const owner = { actor: this.peer.name, lane: this.#lane, frame }
    const run = () => {
      if (frame && !this.#wire.skipsHashing) this.#timeline.note(label, frame)
      if (this.other) arrive(this.other)
    }
    this.#timeline.after(at - now, label, run, owner)
  }
}

/** Creates a link and returns its two ends. */
export function createSimLink(a: Address, b: Address, timeline: Timeline, wire: Wire): [Link, Link] {
  const ends: [End, End] = [new End(a, b, timeline, wire), new End(b, a, timeline, wire)]
  ends[0].other = ends[1]
  ends[1].other = ends[0]
  return ends
}
