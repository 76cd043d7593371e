/**
 * A reference model of the key space, kept as simple as possible: it copies the whole state for every revision, and every lookup is a full
 * scan.
 */
import { CodedError } from '../../../../../base/errors.js'
import type {
  KeyValue,
  NestedOperation,
  NestedResult,
  NestedTxn,
  NestedTxnResult,
  Range,
  RangeCompare,
  RangeParams,
  RangeResult,
  StoreEvent,
} from '../../../../../store/protocol.js'

const encoder = new TextEncoder()

function byteOrder(a: ArrayLike<number>, b: ArrayLike<number>): number {
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  return (a[at] ?? -1) - (b[at] ?? -1)
}

/** A lone surrogate stands for a byte that is not valid UTF-8. */
const bytesOf = (key: string): number[] =>
  [...key].flatMap((one) => (/\p{Surrogate}/u.test(one) ? one.charCodeAt(0) - 0xdc00 : [...encoder.encode(one)]))

export function utf8Order(a: string, b: string): number {
  if (/[\u0080-\uffff]/.test(a) && /[\u0080-\uffff]/.test(b)) return byteOrder(bytesOf(a), bytesOf(b))
  return a < b ? -1 : Number(a > b)
}

export function within(key: string, { key: from, end }: Range): boolean {
  if (end === undefined) return key === from
  return utf8Order(key, from) >= 0 && (end === '\0' || utf8Order(key, end) < 0)
}

function sifted(items: KeyValue[], range: RangeParams): KeyValue[] {
  const { minModRevision = 0, maxModRevision = 0, minCreateRevision = 0, maxCreateRevision = 0 } = range
  return items.filter(
    (item) =>
      item.modRevision >= minModRevision &&
      item.modRevision <= (maxModRevision || Number.POSITIVE_INFINITY) &&
      item.createRevision >= minCreateRevision &&
      item.createRevision <= (maxCreateRevision || Number.POSITIVE_INFINITY),
  )
}

function sorted(items: KeyValue[], sort: RangeParams['sort']): KeyValue[] {
  if (!sort) return items
  const { by, descending } = sort
  const order = (a: KeyValue, b: KeyValue): number =>
    by === 'key' ? utf8Order(a.key, b.key) : by === 'value' ? byteOrder(a.value, b.value) : a[by] - b[by]
  return [...items].sort((a, b) => (descending ? -order(a, b) : order(a, b)))
}

export class NaiveStore {
  revision = 1
  compacted = 0
  /** The state after each revision that has changed it. Before the first, it is empty. */
  readonly states = new Map<number, Map<string, KeyValue>>()
  readonly log = new Map<number, StoreEvent[]>()
  /** The IDs of existing leases. If undefined, any lease ID is accepted. */
  leases: Set<number> | undefined

  /** Creates an empty store, or a copy of `from`. */
  constructor(from?: NaiveStore) {
    if (!from) return
    this.revision = from.revision
    this.compacted = from.compacted
    this.states = new Map([...from.states].map(([revision, state]) => [revision, new Map(state)]))
    this.log = new Map([...from.log].map(([revision, events]) => [revision, [...events]]))
  }

  stateAt(revision: number): Map<string, KeyValue> {
    return this.states.get(revision) ?? new Map()
  }

  refuse(revision: number): void {
    if (revision > this.revision) throw new CodedError('FutureRevision', '')
    if (revision > 0 && revision < this.compacted) throw new CodedError('Compacted', '')
  }

  range(state: Map<string, KeyValue>, now: number, { revision = 0, limit = 0, keysOnly, countOnly, ...range }: RangeParams): RangeResult {
    const from = revision === 0 ? state : this.stateAt(revision)
    const all = [...from.values()].filter(({ key }) => within(key, range)).sort((a, b) => utf8Order(a.key, b.key))
    const left = sorted(sifted(all, range), range.sort)
    const items = countOnly
      ? []
      : left.slice(0, limit || left.length).map((item) => (keysOnly ? { ...item, value: new Uint8Array() } : item))
    return { revision: now, items, more: !countOnly && items.length < left.length, count: all.length }
  }

  holds(state: Map<string, KeyValue>, compare: RangeCompare): boolean {
    const items = [...state.values()].filter(({ key }) => within(key, compare))
    return items.length === 0 ? this.holdsOf(undefined, compare) : items.every((item) => this.holdsOf(item, compare))
  }

  holdsOf(item: KeyValue | undefined, { target, is, value }: RangeCompare): boolean {
    if (target === 'value' && !item) return false
    const order = target === 'value' ? byteOrder(item?.value as Uint8Array, value as Uint8Array) : (item?.[target] ?? 0) - (value as number)
    return is === '=' ? order === 0 : is === '!=' ? order !== 0 : is === '<' ? order < 0 : order > 0
  }

  /** Calls `visit` for every operation in the branches that the transaction takes, without applying any. */
  walk(state: Map<string, KeyValue>, { compare, success, failure }: NestedTxn, visit: (one: NestedOperation) => void): void {
    for (const one of compare.every((each) => this.holds(state, each)) ? success : failure) {
      visit(one)
      if (one.type === 'txn') this.walk(state, one, visit)
    }
  }

  txn(txn: NestedTxn): NestedTxnResult {
    const before = this.stateAt(this.revision)
    const state = new Map(before)
    const events: StoreEvent[] = []
    this.walk(before, txn, (one) => {
      if (one.type === 'put' && (one.ignoreValue || one.ignoreLease) && !before.has(one.key)) throw new CodedError('KeyNotFound', '')
      if (one.type === 'put' && one.lease && this.leases && !this.leases.has(one.lease)) throw new CodedError('LeaseNotFound', '')
    })
    this.walk(before, txn, (one) => {
      if (one.type === 'range') this.refuse(one.revision ?? 0)
    })
    const run = ({ compare, success, failure }: NestedTxn): Omit<NestedTxnResult, 'revision'> => {
      const succeeded = compare.every((one) => this.holds(before, one))
      return { succeeded, results: (succeeded ? success : failure).map((one) => this.apply(state, events, one, run)) }
    }
    const { succeeded, results } = run(txn)
    if (events.length > 0) {
      this.revision++
      this.states.set(this.revision, state)
      this.log.set(this.revision, events)
    }
    return { succeeded, revision: this.revision, results }
  }

  apply(
    state: Map<string, KeyValue>,
    events: StoreEvent[],
    one: NestedOperation,
    run: (txn: NestedTxn) => Omit<NestedTxnResult, 'revision'>,
  ): NestedResult {
    const modRevision = this.revision + 1
    if (one.type === 'txn') {
      const { succeeded, results } = run(one)
      return { type: 'txn', succeeded, revision: this.revision, results }
    }
    if (one.type === 'range') return { type: 'range', ...this.range(state, events.length > 0 ? modRevision : this.revision, one) }
    if (one.type === 'put') {
      const previous = state.get(one.key)
      const item: KeyValue = {
        key: one.key,
        value: one.ignoreValue && previous ? previous.value : one.value,
        createRevision: previous?.createRevision ?? modRevision,
        modRevision,
        version: (previous?.version ?? 0) + 1,
        lease: one.ignoreLease && previous ? previous.lease : (one.lease ?? 0),
      }
      state.set(one.key, item)
      events.push({ type: 'put', item, ...(previous ? { previous } : {}) })
      return { type: 'put', ...(one.previous && previous ? { previous } : {}) }
    }
    const found = [...state.values()].filter(({ key }) => within(key, one)).sort((a, b) => utf8Order(a.key, b.key))
    for (const previous of found) {
      state.delete(previous.key)
      events.push({
        type: 'delete',
        item: { key: previous.key, value: new Uint8Array(), createRevision: 0, modRevision, version: 0, lease: 0 },
        previous,
      })
    }
    return { type: 'delete', deleted: found.length, previous: one.previous ? found : [] }
  }

  compact(revision: number): void {
    if (revision <= this.compacted) throw new CodedError('Compacted', '')
    if (revision > this.revision) throw new CodedError('FutureRevision', '')
    this.compacted = revision
  }

  /** Returns the events grouped by revision, starting at `first`. */
  events(first: number): StoreEvent[][] {
    return [...this.log].filter(([revision]) => revision >= first).map(([, events]) => events)
  }
}
