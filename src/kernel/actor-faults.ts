/** Applies the injected faults of the 'actor' layer, which pause the message loop, slow it down, or break the actor's thread. */
import { createFaultSet, type FaultSet, type FaultSpec } from './faults.js'
import type { Platform } from './platform.js'

export class ActorFaults {
  /** The actor's faults of every layer. */
  readonly active: FaultSet
  readonly #platform: Platform
  readonly #postponed: (() => void)[] = []

  constructor(platform: Platform) {
    this.#platform = platform
    this.active = createFaultSet((id, count) => platform.faultHit?.(id, count))
  }

  inject(spec: FaultSpec): void {
    this.active.apply(spec)
    const isFatal = spec.layer === 'actor' && (spec.type === 'hang' || spec.type === 'out-of-memory')
    if (!isFatal) return
    this.active.hit(spec.id)
    this.#platform.injectFatalFault?.(spec)
  }

  get isPaused(): boolean {
    return this.active.of('actor').some(({ type }) => type === 'pause')
  }

  get delayPerMessageMs(): number {
    return this.active.of('actor').reduce((sum, fault) => sum + (fault.type === 'slow' ? fault.perMessageMs : 0), 0)
  }

  /**
   * Call it when a message arrives. It counts a hit, which is evidence that a fault took effect, for each fault that will delay the
   * message.
   */
  countArrival(): void {
    this.#hitAll('pause')
    this.#hitAll('slow')
  }

  /** Queues a callback that came due during a pause, until takePostponed() collects it. */
  postpone(run: () => void): void {
    this.#hitAll('pause')
    this.#postponed.push(run)
  }

  takePostponed(): (() => void)[] {
    return this.#postponed.splice(0)
  }

  /** Describes the faults that block the actor, for its health report. */
  problems(): string[] {
    const cutOff = this.active.of('message').flatMap(({ type, peers }) => (type === 'cut' || type === 'clog' ? peers : []))
    return [
      ...(this.isPaused ? ['It is paused by an injected fault'] : []),
      ...(cutOff.length > 0 ? [`An injected fault blocks its messages to ${cutOff.join(', ')}`] : []),
    ]
  }

  #hitAll(type: 'pause' | 'slow'): void {
    for (const fault of this.active.of('actor')) if (fault.type === type) this.active.hit(fault.id)
  }
}
