/** A watch's events, with callbacks for each batch and for the end. */
import { Feed, type later, type over } from '../../../base/feed.js'
import type { ServedEvent } from './request.js'

export type Batch = readonly ServedEvent[]

export class ObservedFeed extends Feed<Batch> {
  readonly #source: Feed<Batch>
  readonly #onBatch: (batch: Batch) => void
  #onClose: (() => void) | undefined

  constructor(source: Feed<Batch>, onBatch: (batch: Batch) => void, onClose: () => void) {
    super()
    this.#source = source
    this.#onBatch = onBatch
    this.#onClose = onClose
  }

  take(wake: () => void): Batch | typeof later | typeof over {
    const batch = this.#source.take(wake)
    if (typeof batch !== 'symbol') this.#onBatch(batch)
    return batch
  }

  close(): void {
    this.#source.close()
    this.#onClose?.()
    this.#onClose = undefined
  }
}
