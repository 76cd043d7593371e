/**
 * Heap limits start low, because V8 collects a heap with a high limit less often and the process grows. An actor whose data has outgrown
 * its limit would fail the same way after every restart, so its successor gets a higher one.
 */
import type { StartSpec } from '../host.js'

const growthFactor = 4

export class HeapLimits {
  /** By actor, or by shared thread. */
  readonly #raised = new Map<string, number>()
  readonly #defaultMiB: number
  readonly #maxMiB: number

  constructor(defaultMiB: number, maxMiB = defaultMiB) {
    this.#defaultMiB = defaultMiB
    this.#maxMiB = maxMiB
  }

  /** The limit for the actor's next start, in MiB. */
  of(spec: StartSpec): number {
    return Math.max(spec.heapMiB ?? this.#defaultMiB, this.#raised.get(keyOf(spec)) ?? 0)
  }

  /** Records that an actor started with this spec has filled its heap. */
  exhausted(spec: StartSpec): void {
    this.#raised.set(keyOf(spec), Math.min(this.#maxMiB, (spec.heapMiB ?? this.#defaultMiB) * growthFactor))
  }
}

const keyOf = ({ name, placement }: StartSpec): string => (placement?.type === 'shared' ? `thread/${placement.thread}` : name)
