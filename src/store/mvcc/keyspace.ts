/**
 * The multi-version keyspace: every key with its versions since the compact revision, and the revision history that watches read. It
 * follows etcd's server/storage/mvcc. The empty store is at revision 1, each writing transaction takes the next revision, a deletion leaves
 * a tombstone, and a read can use any revision from the compact revision on. A restored store skips some revisions (revision-gaps.ts).
 *
 * A KeyValue is created by a write and then shared by versions, responses and events, so it must never be modified. Only its value may be
 * moved to other memory.
 *
 * Invariants (see check()):
 * - No version is above the current revision, or above the next one during a write.
 * - createRevision <= modRevision.
 * - `keys` counts the keys whose newest version is not a tombstone, and `hash` is the sum of their hashes.
 */
import { assert } from '../../base/assert.js'
import { CodedError } from '../../base/errors.js'
import { bounds } from '../bounds.js'
import { crc32c } from '../crc32c.js'
import type { KeyValue, Range, RangeParams, RangeResult } from '../protocol.js'
import { FreshChange, History } from './history.js'
import { KeyIndex } from './key-index.js'
import { keyOf, type OrderRange, orderOf, orderRange } from './key-order.js'
import { KeyVersions } from './key-versions.js'
import { atOrAfter, gapAround, type RevisionGap } from './revision-gaps.js'
import { isSortedOrFiltered, selectRange } from './selection.js'
import { ValueMemory } from './value-memory.js'
import { VersionTable } from './version-table.js'

const nothing = new Uint8Array(0)

export class Keyspace {
  readonly #index = new KeyIndex<KeyVersions>()
  readonly #table = new VersionTable()
  #history: History
  #revision: number
  #compactRevision = 0
  #live = 0
  #hash = 0
  #pins = 0
  #bytes = 0
  /** The keys attached to each lease, in order form. */
  readonly #leased = new Map<number, Set<string>>()
  /** The changes of the current write, until commit(). */
  #pending: FreshChange[] = []
  #commitsEachKey = false
  readonly #memory = new ValueMemory()
  /** The key from which value defragmentation continues after a compaction. Undefined when it is not running. */
  #defragmentFrom: string | undefined

  /** Creates an empty keyspace. Pass a revision other than 1 to restore into it. */
  constructor(revision = 1, gaps: readonly RevisionGap[] = []) {
    this.#revision = revision
    this.#history = new History(revision + 1, gaps)
  }

  get revision(): number {
    return this.#revision
  }

  /** 0 until the first compaction. */
  get compactRevision(): number {
    return this.#compactRevision
  }

  /** The number of live keys. */
  get keys(): number {
    return this.#live
  }

  /** The sum of the live keys' checksums, modulo 2^32. It does not depend on the order of the writes. */
  get hash(): number {
    return this.#hash
  }

  get history(): History {
    return this.#history
  }

  /** The size of all retained versions: keys, values and a fixed overhead for each. */
  get bytes(): number {
    return this.#bytes
  }

  /** Returns the keys attached to a lease, sorted. */
  leaseKeys(lease: number): string[] {
    return [...(this.#leased.get(lease) ?? [])].sort().map(keyOf)
  }

  /** Returns the error that a read at `revision` would get, if any. Revision 0 means the newest. */
  readError(revision: number): CodedError | undefined {
    if (revision === 0) return undefined
    const gap = gapAround(this.#history.gaps, revision)
    if (gap) return skipped(gap)
    if (revision > this.#revision) return new CodedError('FutureRevision', 'mvcc: required revision is a future revision')
    if (revision < this.#compactRevision) return compacted(this.#compactRevision)
    return undefined
  }

  /** Returns the current version of a key, or undefined if the key does not exist. */
  get(key: string): KeyValue | undefined {
    return this.#index.get(orderOf(key))?.live
  }

  /** Throws code 'Compacted' or 'FutureRevision'. The result exceeds `bytesMax` by at most one item. */
  range(params: RangeParams, bytesMax: number = bounds.rangeBytesMax): RangeResult {
    // Sorting and filtering need the whole range.
    if (isSortedOrFiltered(params)) return selectRange(params, bytesMax, (all) => this.#range(all, Number.POSITIVE_INFINITY))
    return this.#range(params, bytesMax)
  }

  #range(params: RangeParams, bytesMax: number): RangeResult {
    const { revision = 0, limit = 0, keysOnly = false, countOnly = false, skipCount = false } = params
    const error = this.readError(revision)
    if (error) throw error
    const items: KeyValue[] = []
    let count = 0
    let room = bytesMax
    const visit = (versions: KeyVersions): boolean => {
      const item = revision === 0 ? versions.live : versions.liveAt(revision)
      if (!item) return true
      count++
      if (countOnly) return true
      if ((limit > 0 && items.length >= limit) || room <= 0) return !skipCount
      items.push(keysOnly ? { ...item, value: nothing } : item)
      room -= item.key.length + (keysOnly ? 64 : item.value.length + 64)
      return true
    }
    if (params.end === undefined) {
      const versions = this.#index.get(orderOf(params.key))
      if (versions) visit(versions)
    } else this.#index.scan(orderRange(params), visit)
    return { revision: this.#readRevision(), items, more: !countOnly && count > items.length, count }
  }

  /** Puts a key as part of the current write, without copying `value`. Returns the previous version. */
  put(key: string, value: Uint8Array, lease: number): KeyValue | undefined {
    const order = orderOf(key)
    const last = this.#index.get(order)?.newest
    const previous = last && last.version > 0 ? last : undefined
    const modRevision = this.#history.next
    const item: KeyValue = {
      // Share one key string among all versions, which are retained until compaction.
      key: last?.key ?? key,
      value,
      createRevision: previous?.createRevision ?? modRevision,
      modRevision,
      version: (previous?.version ?? 0) + 1,
      lease,
    }
    this.#write(order, item, previous)
    return previous
  }

  /** Deletes a range as part of the current write. Returns the last versions of the deleted keys. */
  delete(range: Range): KeyValue[] {
    const found: KeyValue[] = []
    const collect = ({ live }: KeyVersions): boolean => {
      if (live) found.push(live)
      return true
    }
    if (range.end === undefined) {
      const versions = this.#index.get(orderOf(range.key))
      if (versions) collect(versions)
    } else this.#index.scan(orderRange(range), collect)
    for (const previous of found) {
      const modRevision = this.#history.next
      const item: KeyValue = { key: previous.key, value: nothing, createRevision: 0, modRevision, version: 0, lease: 0 }
      this.#write(orderOf(previous.key), item, previous)
    }
    return found
  }

  /** Makes each change of the current write a revision of its own. Call it before the first change. */
  commitEachKey(): void {
    this.#commitsEachKey = true
  }

  /** Finishes the current write. Its changes, if there are any, become one revision. Returns the resulting revision. */
  commit(): number {
    this.#commitsEachKey = false
    return this.#commitPending()
  }

  #commitPending(): number {
    if (this.#pending.length === 0) return this.#revision
    this.#revision = this.#history.next
    this.#history.push(this.#revision, this.#pending)
    this.#pending = []
    return this.#revision
  }

  /**
   * Discards the versions that no read at `revision` or later can see. The state just before `revision` is kept too, so that a watch from
   * `revision` can report previous values. Throws 'FutureRevision', or 'Compacted' unless `revision` is above the last compaction.
   */
  compact(revision: number): void {
    if (revision <= this.#compactRevision) throw compacted(this.#compactRevision)
    if (revision > this.#revision) throw new CodedError('FutureRevision', 'mvcc: required revision is a future revision')
    this.#compactRevision = atOrAfter(this.#history.gaps, revision)
    this.trim()
  }

  /**
   * Frees compacted data incrementally, and returns whether work remains. Clients cannot observe its progress. It first drops the old
   * versions of the keys that changed below the compact revision. Then it moves surviving values out of buffers that are now mostly unused.
   */
  trim(): boolean {
    if (this.#pins > 0) return false
    const { first } = this.#history
    if (first >= this.#compactRevision) return this.#defragment()
    const end = atOrAfter(this.#history.gaps, Math.min(this.#compactRevision, first + bounds.trimRevisionsMax))
    for (let revision = first; revision < end; revision = this.#history.after(revision))
      for (const { order } of this.#history.at(revision)) {
        const versions = this.#index.get(order)
        for (const item of versions?.forgetBefore(this.#compactRevision) ?? []) {
          this.#bytes -= sizeOf(item)
          this.#memory.remove(item.value)
        }
        if (versions?.length === 0) this.#index.remove(order)
      }
    this.#history.dropBefore(end)
    if (end === this.#compactRevision) this.#defragmentFrom = ''
    return true
  }

  /** Defragments the values of the next few keys. Returns whether work remains. */
  #defragment(): boolean {
    if (this.#defragmentFrom === undefined) return false
    let left = bounds.trimRevisionsMax
    let last: string | undefined
    this.#index.scan({ low: this.#defragmentFrom, high: undefined }, (versions) => {
      versions.moveValues((value) => this.#memory.relocate(value))
      left -= versions.length
      last = versions.order
      return left > 0
    })
    this.#defragmentFrom = left > 0 || last === undefined ? undefined : `${last}\0`
    if (this.#defragmentFrom !== undefined) return true
    this.#memory.collect()
    return false
  }

  /**
   * Suspends trimming until the returned function is called, so that a snapshot can be written incrementally. Reads still obey the compact
   * revision.
   */
  pin(): () => void {
    this.#pins++
    let pinned = true
    return () => {
      if (!pinned) return
      pinned = false
      this.#pins--
      this.trim()
    }
  }

  /** Scans up to `count` keys after `after`, and returns their versions as of just before `revision`. These form the base of a snapshot. */
  baseAfter(after: string | undefined, revision: number, count: number): { readonly items: KeyValue[]; readonly last: string | undefined } {
    const range: OrderRange = { low: after === undefined ? '' : `${orderOf(after)}\0`, high: undefined }
    const items: KeyValue[] = []
    let seen = 0
    let last: string | undefined
    this.#index.scan(range, (versions) => {
      const item = versions.liveAt(revision - 1)
      if (item) items.push(item)
      last = keyOf(versions.order)
      return ++seen < count
    })
    return { items, last: seen < count ? undefined : last }
  }

  /** Adds an item while a keyspace is being restored. Keys may come in any order, but only once each. */
  restore(item: KeyValue): void {
    const hash = itemHash(item)
    const order = orderOf(item.key)
    this.#begin(order, item).hash = hash
    this.#bytes += sizeOf(item)
    this.#memory.add(item.value)
    if (item.lease !== 0) this.#attach(item.lease, order)
    this.#live++
    this.#hash = (this.#hash + hash) >>> 0
  }

  /** @internal Asserts the invariants. */
  check(): void {
    this.#index.check()
    let keys = 0
    let hash = 0
    let bytes = 0
    let leased = 0
    let values = 0
    this.#index.scan({ low: '', high: undefined }, (versions) => {
      assert(versions.length > 0, 'a key has a version')
      let before = 0
      for (let position = 0; position < versions.length; position++) {
        const item = versions.at(position)
        assert(orderOf(item.key) === versions.order && item.modRevision >= before && item.modRevision <= this.#revision, 'versions ascend')
        assert(item.createRevision <= item.modRevision, 'a key is created before it is changed')
        before = item.modRevision
        bytes += sizeOf(item)
        values += item.value.length
      }
      const item = versions.live
      assert(versions.hash === (item ? itemHash(item) : 0), 'the hash of a key is that of its newest version')
      if (item) keys++
      if (item && item.lease !== 0) {
        leased++
        assert(this.#leased.get(item.lease)?.has(versions.order), 'a lease knows its keys')
      }
      hash = (hash + versions.hash) >>> 0
      return true
    })
    assert(keys === this.#live, 'live keys are counted')
    assert(bytes === this.#bytes, 'bytes are counted')
    assert(values === this.#memory.used, 'the memory of all values is known')
    assert(leased === [...this.#leased.values()].reduce((sum, { size }) => sum + size, 0), 'a lease knows no other keys')
    assert(hash === this.#hash, 'the hash is the sum of those of the keys')
    assert(this.#history.last === this.#revision, 'history reaches the revision')
  }

  /**
   * Returns a checksum of every version visible between the compact revision and `revision`. Replicas with the same compact revision get
   * the same result, however far they have trimmed. Throws the error of readError().
   */
  hashAt(revision: number): number {
    const error = this.readError(revision)
    if (error) throw error
    let crc = 0
    this.#index.scan({ low: '', high: undefined }, (versions) => {
      const end = versions.positionAt(revision)
      const seen = versions.positionAt(this.#compactRevision)
      const first = versions.liveAt(this.#compactRevision) ? seen : seen + 1
      for (let position = first; position <= end; position++)
        crc = (Math.imul(crc ^ itemHash(versions.at(position)), 0x9e3779b1) >>> 0) ^ (crc >>> 15)
      return true
    })
    return crc >>> 0
  }

  #attach(lease: number, order: string): void {
    const keys = this.#leased.get(lease)
    if (keys) keys.add(order)
    else this.#leased.set(lease, new Set([order]))
  }

  #detach(lease: number, order: string): void {
    const keys = this.#leased.get(lease)
    keys?.delete(order)
    if (keys?.size === 0) this.#leased.delete(lease)
  }

  /** The revision that a read reports. Inside a write that has changed something, this is the next revision. */
  #readRevision(): number {
    return this.#pending.length > 0 ? this.#history.next : this.#revision
  }

  #begin(order: string, first: KeyValue): KeyVersions {
    const versions = new KeyVersions(order, first, this.#table)
    this.#index.insert(versions)
    return versions
  }

  #write(order: string, item: KeyValue, previous: KeyValue | undefined): void {
    let versions = this.#index.get(order)
    if (versions) versions.add(item)
    else versions = this.#begin(order, item)
    this.#bytes += sizeOf(item)
    this.#memory.add(item.value)
    if (previous && previous.lease !== 0) this.#detach(previous.lease, order)
    if (item.lease !== 0) this.#attach(item.lease, order)
    const hash = item.version === 0 ? 0 : itemHash(item)
    this.#hash = (this.#hash - versions.hash + hash) >>> 0
    versions.hash = hash
    this.#live += (item.version === 0 ? 0 : 1) - (previous ? 1 : 0)
    this.#pending.push(new FreshChange(versions, item, previous))
    if (this.#commitsEachKey) this.#commitPending()
  }
}

/** The accounted size of a version, including a fixed overhead. */
function sizeOf({ key, value }: KeyValue): number {
  return key.length + value.length + 64
}

function compacted(compactRevision: number): CodedError {
  return new CodedError('Compacted', 'mvcc: required revision has been compacted', { details: { compactRevision } })
}

function skipped(gap: RevisionGap): CodedError {
  const message = `mvcc: required revision has been compacted: the store was restored at revision ${gap.after}, and continues at ${gap.next}`
  return new CodedError('Compacted', message, { details: { compactRevision: gap.next, gap } })
}

const scratch = new Uint8Array(40)
const scratchView = new DataView(scratch.buffer)

/** Returns a signed 32-bit checksum of all fields of an item. */
function itemHash({ key, value, createRevision, modRevision, version, lease }: KeyValue): number {
  scratchView.setFloat64(0, createRevision)
  scratchView.setFloat64(8, modRevision)
  scratchView.setFloat64(16, version)
  scratchView.setFloat64(24, lease)
  scratchView.setFloat64(32, value.length)
  return crc32c(value, mixKey(crc32c(scratch) | 0, key)) | 0
}

/** Apart from itemHash(), because its loop makes V8 optimize the function that holds it, in every replica as it starts. */
function mixKey(seed: number, key: string): number {
  let hash = seed
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x9e3779b1) ^ (hash >>> 15)
  return hash
}
