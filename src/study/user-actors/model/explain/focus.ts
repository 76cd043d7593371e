/**
 * Separates the values that matter to a failure from "ticks". A tick is a change of a number that changes all the time and that the failed
 * property did not read, such as a heartbeat counter or a timestamp.
 */
import type { SystemDefinition } from '../../types.js'
import { isHiddenKey } from '../hidden.js'
import { overlaps, type ValueChange } from './changes.js'
import type { Read } from './reads.js'

/** A value that changes at least this often in a run is routine. */
export const routineChanges = 12

export function countsOf(keys: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1)
  return counts
}

export class Focus {
  readonly reads: readonly Read[]
  readonly #definition: SystemDefinition
  readonly #actors: readonly string[]
  readonly #counts: ReadonlyMap<string, number>
  /** The names of the numbers that keep changing in some actor. */
  readonly #ticking: ReadonlySet<string>

  /** `changes` are those of the whole run. */
  constructor(definition: SystemDefinition, reads: readonly Read[], changes: readonly ValueChange[], actors: readonly string[]) {
    this.#definition = definition
    this.reads = reads
    this.#actors = actors
    this.#counts = countsOf(changes.map(({ path }) => path.join()))
    const read = new Set(reads.map((one) => this.nameOf(one)))
    const ticks = changes.filter((change) => typeof change.after === 'number' && this.countOf(change) >= routineChanges)
    this.#ticking = new Set(ticks.map((tick) => this.nameOf(tick)).filter((name) => !read.has(name)))
  }

  /** How often the value at this path changed in the run. */
  countOf({ path }: ValueChange): number {
    return this.#counts.get(path.join()) ?? 1
  }

  isTick(change: ValueChange): boolean {
    return typeof change.after === 'number' && this.#ticking.has(this.nameOf(change))
  }

  isRead({ path }: ValueChange): boolean {
    return this.reads.some((read) => overlaps(read.path, path))
  }

  /** Leaves out the system's `hiddenValues`. */
  shown<T extends Pick<ValueChange, 'path'>>(values: readonly T[]): T[] {
    return values.filter(({ path }) => !isHiddenKey(this.#definition, path[1]))
  }

  /** Sorts the changes of values that the property read first, and ticks last. */
  sorted(changes: readonly ValueChange[]): ValueChange[] {
    const rankOf = (change: ValueChange): number => (this.isTick(change) ? 2 : this.isRead(change) ? 0 : 1)
    return changes.toSorted((a, b) => rankOf(a) - rankOf(b))
  }

  /** Names a value by its last key that is not an actor's name or an index: `beat` for `table.n1.beat`, `heardAt` for `heardAt.n1`. */
  nameOf({ path }: Pick<ValueChange, 'path'>): string {
    return path.findLast((key, i) => i <= 1 || !(this.#actors.includes(key) || /^\d+$/.test(key))) as string
  }
}
