/**
 * The changes of every revision since the compact revision, which watches read. Revisions are consecutive, apart from the gaps that
 * restores leave, so a lookup is an array index.
 *
 * Recent revisions keep their events, which all watchers share. There may be a million older revisions that are seldom read. These keep
 * only references to the changed keys, and their events are rebuilt from the keys' versions.
 */
import { assert } from '../../base/assert.js'
import type { KeyValue, StoreEvent } from '../protocol.js'
import { type Change, eventOf } from './change.js'
import type { KeyVersions } from './key-versions.js'
import { atOrAfter, gapAround, ordinalOfRevision, type RevisionGap } from './revision-gaps.js'

/** A recent change. Its events are created on first use. */
export class FreshChange implements Change {
  readonly key: KeyVersions
  readonly #item: KeyValue
  readonly #previous: KeyValue | undefined
  #event: StoreEvent | undefined
  #full: StoreEvent | undefined

  constructor(key: KeyVersions, item: KeyValue, previous: KeyValue | undefined) {
    this.key = key
    this.#item = item
    this.#previous = previous
  }

  get order(): string {
    return this.key.order
  }

  get event(): StoreEvent {
    this.#event ??= eventOf(this.#item)
    return this.#event
  }

  get full(): StoreEvent {
    this.#full ??= this.#previous ? { ...this.event, previous: this.#previous } : this.event
    return this.#full
  }
}

/** The stored form of a revision. Most have one change, which is stored without an array to save memory. */
type StoredRevision = FreshChange | KeyVersions | readonly (FreshChange | KeyVersions)[]

const nothing: readonly Change[] = []

/**
 * Revisions are stored in chunks of this length. A single array of a million would be copied whenever it grew, and scanned in one go by the
 * garbage collector. Only the last two chunks hold FreshChanges.
 */
const chunkLength = 1024

export class History {
  #first: number
  #last: number
  /** The ordinal of the revision at which the first chunk starts. */
  #begin: number
  #gaps: readonly RevisionGap[]
  readonly #chunks: StoredRevision[][] = []

  /** An empty history whose first revision will be `first`. */
  constructor(first: number, gaps: readonly RevisionGap[] = []) {
    this.#gaps = gaps
    this.#first = first
    this.#last = first - 1
    this.#begin = ordinalOfRevision(gaps, this.next)
  }

  /** In order. They are kept after a compaction. */
  get gaps(): readonly RevisionGap[] {
    return this.#gaps
  }

  /** The oldest retained revision, or `next` if the history is empty. */
  get first(): number {
    return atOrAfter(this.#gaps, this.#first)
  }

  /** The revision of the next write. */
  get next(): number {
    return this.after(this.#last)
  }

  /** The revision that follows this one. */
  after(revision: number): number {
    return atOrAfter(this.#gaps, revision + 1)
  }

  /** Makes `next` the revision of the next write. If there has been no write since the last gap, the new gap replaces it. */
  skipTo(next: number): void {
    assert(next > this.#last, `revision ${next} is after ${this.#last}`)
    this.#gaps = [...this.#gaps.filter((gap) => gap.next <= this.#last), { after: this.#last, next }]
  }

  /** The newest revision. */
  get last(): number {
    return this.#last
  }

  push(revision: number, changes: readonly FreshChange[]): void {
    assert(revision === this.next, `revision ${revision} follows ${this.#last}`)
    this.#last = revision
    const stored = changes.length === 1 ? (changes[0] as FreshChange) : changes
    const chunk = this.#chunks[Math.floor(this.#offsetOf(revision) / chunkLength)]
    if (chunk) {
      chunk.push(stored)
      return
    }
    const before = this.#chunks[this.#chunks.length - 2]
    for (const [i, one] of before?.entries() ?? []) (before as StoredRevision[])[i] = keysOnly(one)
    this.#chunks.push([stored])
  }

  /** Returns a revision's changes, or none if it is not retained. Below the compact revision, only their keys are safe to read. */
  at(revision: number): readonly Change[] {
    if (revision < this.#first || revision > this.#last || gapAround(this.#gaps, revision)) return nothing
    const offset = this.#offsetOf(revision)
    const stored = this.#chunks[Math.floor(offset / chunkLength)]?.[offset % chunkLength] ?? []
    // Fast path: every watcher reads the newest revisions.
    if (stored instanceof FreshChange) return [stored]
    return (isSingle(stored) ? [stored] : stored).map((one) => (one instanceof FreshChange ? one : one.changeAt(revision)))
  }

  /** Drops the revisions below `revision`. */
  dropBefore(revision: number): void {
    const first = atOrAfter(this.#gaps, Math.min(revision, this.#last + 1))
    if (first <= this.#first) return
    const whole = Math.floor(this.#offsetOf(first) / chunkLength)
    this.#chunks.splice(0, whole)
    this.#begin += whole * chunkLength
    this.#chunks[0]?.fill([], 0, this.#offsetOf(first))
    this.#first = first
  }

  #offsetOf(revision: number): number {
    return ordinalOfRevision(this.#gaps, revision) - this.#begin
  }
}

function isSingle(stored: StoredRevision): stored is FreshChange | KeyVersions {
  return !Array.isArray(stored)
}

/** Reduces an old revision to its keys. If it changed a key twice, its events cannot be rebuilt, so it is kept whole. */
function keysOnly(stored: StoredRevision): StoredRevision {
  if (stored instanceof FreshChange) return stored.key
  if (isSingle(stored)) return stored
  const keys = new Set(stored.map((one) => (one instanceof FreshChange ? one.key : one)))
  return keys.size === stored.length ? [...keys] : stored
}
