/**
 * Holds the data that plugins keep between the extension points of one cycle, under typed keys. Preemption works on clones, so a key whose
 * value changes after PreFilter must provide `clone`.
 */

export interface StateKey<T> {
  readonly name: string
  /** Omit it for an immutable value, which clones share. */
  readonly clone?: (value: T) => T
}

export class CycleState {
  readonly #values = new Map<object, { readonly value: unknown; clone(): unknown }>()
  /** Plugins whose PreFilter returned Skip. Their Filter, AddPod and RemovePod are not called for this pod. */
  readonly skippedFilters: Set<string>
  /** Plugins whose PreScore returned Skip. */
  readonly skippedScores: Set<string>

  constructor(skippedFilters = new Set<string>(), skippedScores = new Set<string>()) {
    this.skippedFilters = skippedFilters
    this.skippedScores = skippedScores
  }

  write<T>(key: StateKey<T>, value: T): void {
    this.#values.set(key, { value, clone: () => (key.clone ? key.clone(value) : value) })
  }

  read<T>(key: StateKey<T>): T | undefined {
    return this.#values.get(key)?.value as T | undefined
  }

  clone(): CycleState {
    const copy = new CycleState(new Set(this.skippedFilters), new Set(this.skippedScores))
    for (const [key, held] of this.#values) copy.write(key as StateKey<unknown>, held.clone())
    return copy
  }
}
