/** Tells the values that matter to a failure from the counters and timestamps that change in every round. */
import type { SystemDefinition } from '../../types.js'
import { isHiddenKey } from '../hidden.js'
import { overlaps, type ValueChange } from './changes.js'
import type { Read } from './reads.js'

/** What changes this often is routine. */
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

  /** How often that value changed in the run. */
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

  /** What the property read comes first, and ticks come last. */
  sorted(changes: readonly ValueChange[]): ValueChange[] {
    const rankOf = (change: ValueChange): number => (this.isTick(change) ? 2 : this.isRead(change) ? 0 : 1)
    return changes.toSorted((a, b) => rankOf(a) - rankOf(b))
  }

  /** As `beat` for `table.n1.beat`, and `heardAt` for `heardAt.n1`. */
  nameOf({ path }: Pick<ValueChange, 'path'>): string {
    return path.findLast((key, i) => i <= 1 || !(this.#actors.includes(key) || /^\d+$/.test(key))) as string
  }
}
