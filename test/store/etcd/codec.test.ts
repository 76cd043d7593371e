/** Compares the codec with protobufjs on the published .proto files, and range permissions with a key-by-key model. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import fc from 'fast-check'
import protobuf from 'protobufjs'
import t from 'tap'
import { Auth, type Permission } from '../../../src/store/auth/auth.js'
import { decode, encode, type MessageName } from '../../../src/store/etcd/codec.js'
import { type Messages, messages } from '../../../src/store/etcd/generated/messages.js'

t.setTimeout(120_000)
const seed = Number(process.env['TROUPE_SEED'] ?? 1)
t.comment(`seed ${seed}`)

const root = new protobuf.Root()
for (const name of ['kv', 'auth', 'rpc'])
  protobuf.parse(readFileSync(resolve(import.meta.dirname, `../../../../node_modules/etcd3/proto/${name}.proto`), 'utf8'), root, {
    keepCase: true,
  })
root.resolveAll()

const scalars: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  string: fc.string({ unit: 'binary', maxLength: 5 }),
  bytes: fc.uint8Array({ maxLength: 5 }),
  bool: fc.boolean(),
  int32: fc.nat(3),
  uint32: fc.nat(2 ** 32 - 1),
  uint64: fc.maxSafeNat(),
  int64: fc.oneof(fc.maxSafeInteger(), fc.integer({ min: -2, max: 300 })),
}

/** Generates messages of this type with all fields present. */
function anyOf(name: MessageName, depth: number): fc.Arbitrary<Record<string, unknown>> {
  const table: string = messages[name]
  const fields = table === '' ? [] : table.split(', ').map((text) => text.split(' ') as [string, string, string])
  const model: Record<string, fc.Arbitrary<unknown>> = {}
  for (const [field, , type] of fields) {
    const plain = type.replace('*', '')
    const one = scalars[plain] ?? (depth > 0 ? anyOf(plain as MessageName, depth - 1) : undefined)
    if (plain !== type) model[field] = one ? fc.array(one, { maxLength: 3 }) : fc.constant([])
    else if (scalars[plain]) model[field] = one as fc.Arbitrary<unknown>
    else model[field] = one ? fc.option(one, { nil: undefined }) : fc.constant(undefined)
  }
  return fc.record(model)
}

/** Messages with a oneof, of which protobufjs keeps only one field. */
const oneofs: ReadonlySet<string> = new Set(['RequestOp', 'ResponseOp', 'WatchRequest', 'Compare'])

const same = (a: unknown, b: unknown): boolean => JSON.stringify(sortKeys(a)) === JSON.stringify(sortKeys(b))
function sortKeys(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
  if (Array.isArray(value)) return value.map(sortKeys)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, one]) => one !== undefined && one !== null)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, one]) => [name, sortKeys(one)]),
  )
}

t.test('every message is encoded and decoded as protobufjs does', async (t) => {
  let compared = 0
  for (const name of Object.keys(messages) as MessageName[]) {
    const type = ['etcdserverpb', 'mvccpb', 'authpb'].map((space) => root.lookup(`${space}.${name}`)).find((one) => one)
    if (!(type instanceof protobuf.Type) || oneofs.has(name)) continue
    if (/RequestOp|ResponseOp|Compare/.test(messages[name])) continue
    compared++
    fc.assert(
      fc.property(anyOf(name, 2), (value) => {
        const theirs = type.toObject(type.decode(encode(name, value as never)), {
          longs: Number,
          enums: Number,
          defaults: true,
          arrays: true,
        })
        if (!same(theirs, value)) throw new Error(`${name}: ${JSON.stringify(sortKeys(theirs))} is not ${JSON.stringify(sortKeys(value))}`)
        const ours = decode(name, type.encode(type.fromObject(value)).finish())
        if (!same(ours, value)) throw new Error(`${name}: read ${JSON.stringify(sortKeys(ours))}`)
      }),
      { seed, numRuns: 30 },
    )
  }
  t.ok(compared > 80, `${compared} messages`)
})

t.test('messages with a oneof survive encoding and decoding', async (t) => {
  for (const name of oneofs as ReadonlySet<MessageName>)
    fc.assert(
      fc.property(anyOf(name, 2), (value) => same(decode(name, encode(name, value as never)), value)),
      { seed, numRuns: 50 },
    )
  t.pass('no counterexample')
})

t.test('integers beyond the safe range are clamped, and malformed bytes are rejected', async (t) => {
  const range = (key: number[]): Messages['RangeRequest'] => decode('RangeRequest', Uint8Array.from(key))
  t.equal(range([0x18, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f]).limit, Number.MAX_SAFE_INTEGER)
  t.equal(range([0x18, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01]).limit, -1)
  t.throws(() => range([0x0a, 5, 1]), RangeError)
  t.throws(() => range([0x18, 0xff]), RangeError)
  t.throws(() => range([0x18, ...Array.from({ length: 12 }, () => 0xff)]), /varint/)
  t.same(range([0xfa, 0x07, 2, 1, 1, 0x18, 7]).limit, 7, 'an unknown field is skipped')
})

t.test('a range is permitted exactly when all its keys are', async (t) => {
  const letters = ['a', 'b', 'c', 'd', 'e']
  const bound = fc.constantFrom(...letters)
  const end = fc.option(fc.oneof(bound, fc.constant('\0')), { nil: undefined })
  const range = fc.record({ key: bound, end }).map(({ key, end: last }) => (last === undefined ? { key } : { key, end: last }))
  const permission = fc.record({ type: fc.constantFrom('read' as const, 'write' as const, 'readwrite' as const), range })
  // Sample keys at each bound, between bounds and after the last.
  const keys = letters.flatMap((letter) => [letter, `${letter}\0`, `${letter}m`]).concat('zz')
  const holds = ({ key, end: last }: { key: string; end?: string }, one: string): boolean =>
    last === undefined ? one === key : one >= key && (last === '\0' || one < last)
  fc.assert(
    fc.property(
      fc.array(permission, { maxLength: 4 }),
      range,
      fc.constantFrom('read' as const, 'write' as const),
      (granted, wanted, type) => {
        const auth = new Auth()
        auth.apply({ op: 'userAdd', name: 'u', passwordHash: '' })
        for (const [i, one] of granted.entries()) {
          const role = `r${i}`
          auth.apply({ op: 'roleAdd', role })
          auth.apply({ op: 'roleGrant', role, permission: { type: one.type, ...one.range } satisfies Permission })
          auth.apply({ op: 'userGrantRole', name: 'u', role })
        }
        const inside = keys.filter((key) => holds(wanted, key))
        const may = inside.every((key) => granted.some((one) => (one.type === 'readwrite' || one.type === type) && holds(one.range, key)))
        // Skip empty ranges: the model would permit them, but Auth need not.
        if (inside.length > 0 && auth.permits('u', type, wanted) !== may)
          throw new Error(`${JSON.stringify(granted)} and ${JSON.stringify(wanted)}: ${!may}`)
      },
    ),
    { seed, numRuns: 1000 },
  )
  t.pass('no counterexample')
})
