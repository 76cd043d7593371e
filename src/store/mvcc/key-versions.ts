/**
 * All versions of one key since the compact revision. The newest is an object that reads and events share. Older ones are rows of a
 * VersionTable, and are turned into objects on demand.
 *
 * Versions are sorted by modRevision. Two can share one, because nested transactions can put and then delete a key in a single revision. An
 * item with version 0 is a tombstone.
 */
import { assert } from '../../base/assert.js'
import type { KeyValue, StoreEvent } from '../protocol.js'
import { type Change, eventOf } from './change.js'
import type { VersionTable } from './version-table.js'

export class KeyVersions {
  readonly order: string
  /** The hash of the newest version, or 0 for a tombstone. It is signed, because V8 boxes larger 32-bit numbers on the heap. */
  hash = 0
  readonly #table: VersionTable
  /** Row numbers in the table, oldest first. The last element is always an object, and the first may be. */
  readonly #versions: (KeyValue | number)[]

  constructor(order: string, first: KeyValue, table: VersionTable) {
    this.order = order
    this.#table = table
    // The literal allocates room for exactly one version, which is all that most keys have.
    this.#versions = [first]
  }

  get length(): number {
    return this.#versions.length
  }

  /** The newest version, which may be a tombstone. */
  get newest(): KeyValue | undefined {
    return this.#versions[this.#versions.length - 1] as KeyValue | undefined
  }

  /** The newest version, unless the key was deleted. */
  get live(): KeyValue | undefined {
    const item = this.newest
    return item && item.version > 0 ? item : undefined
  }

  /** The version that a read at `revision` sees, if any. */
  liveAt(revision: number): KeyValue | undefined {
    const position = this.positionAt(revision)
    if (position < 0) return undefined
    const item = this.at(position)
    return item.version > 0 ? item : undefined
  }

  /** Returns the position of the newest version at or below `revision`, or -1 if there is none. */
  positionAt(revision: number): number {
    let low = 0
    let high = this.#versions.length
    if (high > 0 && this.#revisionAt(high - 1) <= revision) return high - 1
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#revisionAt(middle) <= revision) low = middle + 1
      else high = middle
    }
    return low - 1
  }

  /** Returns the version at a position. Position 0 is the oldest. */
  at(position: number): KeyValue {
    const version = this.#versions[position] as KeyValue | number
    return typeof version === 'number' ? this.#table.get(version, (this.newest as KeyValue).key) : version
  }

  add(item: KeyValue): void {
    const last = this.#versions.length - 1
    this.#versions[last] = this.#table.add(this.#versions[last] as KeyValue)
    this.#versions.push(item)
  }

  /**
   * Returns the change made by `revision`, which must have changed this key exactly once. Its events can be read only at or above the
   * compact revision.
   */
  changeAt(revision: number): Change {
    return new PastChange(this, revision)
  }

  /** Removes and returns the versions that no read at `revision` - 1 or later can see. */
  forgetBefore(revision: number): KeyValue[] {
    const seen = this.positionAt(revision - 1)
    if (seen < 0) return []
    const oldest = this.at(seen)
    const end = oldest.version === 0 ? seen + 1 : seen
    const gone = Array.from({ length: end }, (_, position) => this.at(position))
    // Turn the oldest remaining version into an object, because its row would keep the table from freeing old rows.
    if (end === seen) this.#replace(seen, oldest)
    for (const version of this.#versions.splice(0, end)) if (typeof version === 'number') this.#table.free(version)
    return gone
  }

  /** Replaces each value with the copy that `move` returns. */
  moveValues(move: (value: Uint8Array) => Uint8Array): void {
    for (const [position, version] of this.#versions.entries()) {
      const { value } = this.at(position)
      const moved = move(value)
      if (moved === value) continue
      if (typeof version === 'number') this.#table.move(version, moved)
      // This is the only mutation of an item, and it is safe because the bytes are equal.
      else (version as { value: Uint8Array }).value = moved
    }
  }

  #revisionAt(position: number): number {
    const version = this.#versions[position] as KeyValue | number
    return typeof version === 'number' ? this.#table.modRevision(version) : version.modRevision
  }

  #replace(position: number, item: KeyValue): void {
    const version = this.#versions[position]
    if (typeof version !== 'number') return
    this.#table.free(version)
    this.#versions[position] = item
  }
}

/** An old change. Its events are built on demand, because usually only its key is read. */
class PastChange implements Change {
  readonly #key: KeyVersions
  readonly #revision: number

  constructor(key: KeyVersions, revision: number) {
    this.#key = key
    this.#revision = revision
  }

  get order(): string {
    return this.#key.order
  }

  get event(): StoreEvent {
    return eventOf(this.#key.at(this.#position()))
  }

  get full(): StoreEvent {
    const position = this.#position()
    const previous = position > 0 ? this.#key.at(position - 1) : undefined
    const event = eventOf(this.#key.at(position))
    return previous && previous.version > 0 ? { ...event, previous } : event
  }

  #position(): number {
    const position = this.#key.positionAt(this.#revision)
    assert(position >= 0 && this.#key.at(position).modRevision === this.#revision, 'the revision changed the key')
    return position
  }
}
