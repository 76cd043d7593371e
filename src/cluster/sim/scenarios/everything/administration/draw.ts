/** Draws the administrator's transactions and reads, and says which of them are invalid. */
import type { Random } from '../../../../../base/random.js'
import type { NestedOperation, NestedTxn, Range, RangeCompare, RangeParams } from '../../../../../store/protocol.js'
import { within } from './naive-store.js'

/** The limits that the store documents. */
export const bounds = { txnOperationsMax: 128, requestBytesMax: 4 * 1024 * 1024, keyBytesMax: 4_096, sessionsMax: 64 }
/** No other client's key follows these. */
export const ownKeys = { key: 'x/', end: '\0' }
export const leaseIds = [7, 8, Number.MAX_SAFE_INTEGER]

/** Each side of every limit of UTF-8, and byte sequences that are not valid: truncated, too long, of a surrogate, or out of range. */
const oddNames = [
  ...['\0', '\x7f', '\x80', '\u07ff', '\u0800', '\ud7ff', '\ue000', '\ufeff', '\uffff', '\u{10000}', '\u{10ffff}'],
  ...['80', 'ff', 'c2', 'c180', 'e282', 'e09f80', 'eda080', 'f09f98', 'f08f8080', 'f4908080', 'f5808080'].map((hex) =>
    hex.replace(/../g, (byte) => String.fromCharCode(0xdc00 + Number.parseInt(byte, 16))),
  ),
]

const filled = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte)
let largeValue: Uint8Array | undefined
export const tooLarge = (): Uint8Array => (largeValue ??= new Uint8Array(bounds.requestBytesMax))
export const put = (key: string, value = filled(1, 1)): NestedOperation => ({ type: 'put', key, value })
export const txnOf = (success: readonly NestedOperation[]): NestedTxn => ({ compare: [], success, failure: [] })

const badRanges = [
  ...[{ key: '' }, { key: 1 }, { end: 1 }, { key: '\ud800' }, { end: '\udc00' }, { key: '\udcc3\udca9' }],
  ...['key', 'end'].map((field) => ({ [field]: 'x'.repeat(bounds.keyBytesMax + 1) })),
]
const counts = ['revision', 'limit', 'minModRevision', 'maxModRevision', 'minCreateRevision', 'maxCreateRevision']
/** Fields that make a read, a put or a comparison invalid. */
const flaws = {
  range: [...badRanges, ...counts.flatMap((field) => [{ [field]: -1 }, { [field]: 0.5 }]), { sort: { by: 'size' } }],
  put: [
    ...badRanges.filter((range) => 'key' in range),
    ...[{ value: 'text' }, { lease: -1 }, { ignoreValue: true }, { ignoreLease: true, lease: 7 }, { type: 'get' }],
  ],
  compare: [...badRanges, { is: '>=' }, { target: 'size' }, { target: 'value' }, { value: -1 }],
}

const writesOf = (one: NestedOperation): NestedOperation[] =>
  one.type === 'txn' ? [...one.success, ...one.failure].flatMap(writesOf) : [one]

/** Whether some choice of branches would put a key that it also puts or deletes elsewhere. */
export function writesTwice({ success, failure }: NestedTxn): boolean {
  const overlap = (a: NestedOperation, b: NestedOperation): boolean =>
    a.type === 'put' && (b.type === 'put' || b.type === 'delete') && within(a.key, b)
  const collide = (a: NestedOperation, b: NestedOperation): boolean =>
    a === b ? a.type === 'txn' && writesTwice(a) : writesOf(a).some((one) => writesOf(b).some((other) => overlap(one, other)))
  return [success, failure].some((branch) => branch.some((a) => branch.some((b) => collide(a, b))))
}

export const hasPut = (txn: NestedTxn): boolean => writesOf({ type: 'txn', ...txn }).some(({ type }) => type === 'put')

export class Drawing {
  readonly #random: Random
  readonly #keys: readonly string[]
  readonly #revision: () => number

  constructor(random: Random, revision: () => number) {
    const oddName = (): string => `${random.pick(oddNames)}${random.pick(['', '-'])}`
    const names = ['a', 'a/', 'b', 'c'.repeat(bounds.keyBytesMax - 2), ...Array.from({ length: 5 }, () => `${oddName()}-${oddName()}`)]
    this.#random = random
    this.#keys = names.map((name) => ownKeys.key + name)
    this.#revision = revision
  }

  /** A recent revision, or the next one. */
  revision(): number {
    return Math.max(1, this.#revision() + 1 - this.#random.below(this.#random.pick([3, 12])))
  }

  range(): Range {
    const random = this.#random
    const key = random.pick(this.#keys)
    return random.pick([{ key }, { key }, { key, end: random.pick(this.#keys) }, { key, end: '\0' }, ownKeys])
  }

  read(): RangeParams {
    const random = this.#random
    const by = random.pick(['key', 'version', 'createRevision', 'modRevision', 'value'] as const)
    const options = [
      ...counts.map((field) => ({ [field]: field === 'limit' ? random.below(4) : this.revision() })),
      ...[{ keysOnly: true }, { countOnly: true }, { sort: { by } }, { sort: { by, descending: true } }],
    ]
    return Object.assign({ ...(random.chance(0.5) ? ownKeys : this.range()) }, ...random.shuffle(options).slice(0, random.below(4)))
  }

  /** A branch has at most one nested transaction, because etcd misses some overlaps between two. */
  txn(depth = 2): NestedTxn {
    const random = this.#random
    const some = <T>(most: number, draw: () => T): T[] => Array.from({ length: random.between(0, most) }, draw)
    const nested = (): NestedOperation[] => (depth > 0 && random.chance(0.25) ? [{ type: 'txn', ...this.txn(depth - 1) }] : [])
    const branch = (most: number): NestedOperation[] => random.shuffle([...some(most, () => this.#operation()), ...nested()])
    return { compare: some(2, () => this.#compare()), success: branch(3), failure: branch(2) }
  }

  /** As many puts as a transaction may have. */
  bulk(): NestedTxn {
    const group = this.#random.below(1_000)
    return txnOf(Array.from({ length: bounds.txnOperationsMax }, (_, i) => put(`x/a/${i}/${group}`)))
  }

  invalidRead(): RangeParams {
    return { ...ownKeys, ...this.#random.pick(flaws.range) } as RangeParams
  }

  /** A transaction with one flaw, in any branch and at any depth. */
  invalidTxn(): NestedTxn {
    const random = this.#random
    const { success: full } = this.bulk()
    let txn = random.pick([
      txnOf([{ type: 'range', ...this.invalidRead() }]),
      txnOf([{ ...put('x/a'), ...random.pick(flaws.put) } as NestedOperation]),
      txnOf([{ type: 'delete', key: 'x/a', ...random.pick(badRanges) } as NestedOperation]),
      { ...txnOf([]), compare: [{ key: 'x/a', target: 'version', is: '=', value: 0, ...random.pick(flaws.compare) }] },
      { ...txnOf([]), [random.pick(['compare', 'success', 'failure'])]: 1 },
      random.pick([txnOf([...full, put('x/b')]), txnOf([{ type: 'txn', ...txnOf(full) }])]),
      txnOf([put('x/a', tooLarge())]),
    ]) as NestedTxn
    while (random.chance(0.4)) txn = { ...txnOf([]), [random.pick(['success', 'failure'])]: [{ type: 'txn', ...txn }] }
    return txn
  }

  #value(): Uint8Array {
    const random = this.#random
    return filled(random.chance(0.97) ? random.below(3) : random.pick([130, 1_500, 33_000]), random.between(1, 2))
  }

  #operation(): NestedOperation {
    const random = this.#random
    const previous = random.chance(0.5)
    if (random.chance(0.15)) return { type: 'delete', ...this.range(), previous }
    if (random.chance(0.3)) return { type: 'range', ...this.read() }
    const lease = random.pick(leaseIds)
    const more = random.pick([{}, {}, {}, { lease }, { lease }, { ignoreLease: true }, { ignoreValue: true, value: filled(0, 0) }])
    return { type: 'put', key: random.pick(this.#keys), value: this.#value(), previous, ...more }
  }

  #compare(): RangeCompare {
    const random = this.#random
    const values = {
      version: random.below(3),
      createRevision: this.revision(),
      modRevision: this.revision(),
      value: this.#value(),
      lease: random.pick([0, ...leaseIds]),
    }
    const target = random.pick(Object.keys(values)) as RangeCompare['target']
    return { ...this.range(), target, is: random.pick(['=', '!=', '<', '>'] as const), value: values[target] }
  }
}
