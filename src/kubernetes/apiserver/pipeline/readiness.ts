/** Tracks whether the server is ready: the watch cache has synced, the bootstrap objects exist, and it is not shutting down. */

import type { Context } from '../../../kernel/context.js'
import { ApiError } from '../../api/meta/status.js'
import { within } from './call.js'

/** How long an early request waits for readiness before it gets a 503. */
const maxWaitMs = 10_000
const retryAfterSeconds = 1

export class Readiness {
  readonly #context: Context
  readonly #synced: Promise<void>
  readonly #isLeaving: () => boolean
  #ready = false

  /**
   * `synced` resolves when the server is ready. If it rejects, the actor crashes elsewhere. `isLeaving` reports whether shutdown has been
   * requested.
   */
  constructor(context: Context, synced: Promise<void>, isLeaving = () => false) {
    this.#context = context
    this.#isLeaving = isLeaving
    this.#synced = synced.then(
      () => {
        this.#ready = true
      },
      () => {},
    )
  }

  get isReady(): boolean {
    return this.#ready
  }

  /** Returns undefined if the server is already ready. Rejects with ApiError 503. */
  wait(): Promise<void> | undefined {
    if (this.#ready) return undefined
    const { clock } = this.#context
    return within(
      (ms, run) => clock.after(ms, run),
      maxWaitMs,
      this.#synced,
      () => new ApiError(503, 'ServiceUnavailable', 'apiserver not ready', { retryAfterSeconds }),
    )
  }

  /** Throws once shutdown has been requested. */
  checkOpen(): void {
    if (this.#context.signal.aborted || this.#isLeaving()) throw new Error('process is shutting down')
  }
}
