/**
 * The Link port is a connection between two incarnations. Frames arrive in order and at most once until the link closes, and never
 * afterwards. Different links are not ordered relative to each other. Message faults are injected here, on whole frames, so that they test
 * the system and not the codec.
 */
import type { Address } from './address.js'
import type { Envelope } from './envelope.js'

export interface Link {
  readonly peer: Address
  /** Sends a frame and takes ownership of its buffer. Does nothing on a closed link. */
  send(frame: Uint8Array<ArrayBuffer>): void
  /** Only in a simulation without message faults: delivers the envelope itself, so that neither end may change it. */
  readonly pass?: ((envelope: Envelope) => void) | undefined
  /** Must be called once, before any frame arrives. `onClose` runs once, after the last frame. */
  listen(onFrame: (frame: Uint8Array | Envelope) => void, onClose: () => void): void
  close(): void
}
