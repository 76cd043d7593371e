/**
 * The garbage collector watches every resource, and has no work for nearly all events. So its watches are woken together, a moment after
 * the first event, instead of once for each write. Only the wake-up is delayed: a watch reads the same log from the same position, and the
 * barrier still wakes it at once.
 */
import { asHeartbeat, type Clock } from '../../../base/clock.js'

const batchedInformer = 'garbage-collector-controller'
const delayMs = 10

export class WakeBatcher {
  readonly #clock: Clock
  readonly #held: (() => void)[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `wake` now, or soon if the watch belongs to the garbage collector. */
  wake(informer: string | undefined, wake: () => void): void {
    if (informer !== batchedInformer) wake()
    else if (this.#held.push(wake) === 1) this.#clock.after(delayMs, () => this.#wakeAll(), asHeartbeat)
  }

  #wakeAll(): void {
    for (const wake of this.#held.splice(0)) wake()
  }
}
