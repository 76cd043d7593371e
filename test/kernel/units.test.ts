/** Unit tests of the codec, mailbox, stream ends, restart limits, strategies and tracer. */
import fc from 'fast-check'
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { decodeEnvelope, digestOf, encodeEnvelope } from '../../src/kernel/codec.js'
import type { Envelope } from '../../src/kernel/envelope.js'
import { createMailbox, laneOf } from '../../src/kernel/mailbox.js'
import { createStreamEnd, type StreamHandle } from '../../src/kernel/stream-end.js'
import { type ChildSpec, checkTree, type SupervisorSpec } from '../../src/kernel/supervision/child-spec.js'
import { createBackoff, createRestartWindow } from '../../src/kernel/supervision/restart-window.js'
import { planRestart } from '../../src/kernel/supervision/strategy.js'
import { createTracer } from '../../src/kernel/tracer.js'

const seed = Number(process.env['SEED'] ?? 1)
t.comment(`replay with SEED=${seed}`)
const check = <T>(property: fc.IProperty<T>) => fc.assert(property, { seed, numRuns: 300 })

t.test('JSON values survive encoding and decoding', async (t) => {
  check(
    fc.property(fc.jsonValue({ maxDepth: 4 }), (params) => {
      const plain = JSON.parse(JSON.stringify(params)) as unknown
      const envelope: Envelope = { type: 'cast', method: 'm', params: plain, trace: { clock: [1, 2] } }
      const back = decodeEnvelope(encodeEnvelope(envelope)) as typeof envelope
      return JSON.stringify(back.params) === JSON.stringify(plain)
    }),
  )
  t.throws(() => decodeEnvelope(new Uint8Array([9, 1, 2])), { code: 'BadMessage' })
  t.throws(() => decodeEnvelope(new Uint8Array([1, 0xc1])), { code: 'BadMessage' })
  const bytes = new Uint8Array([0, 255, 7])
  const back = decodeEnvelope(encodeEnvelope({ type: 'cast', method: 'm', params: { bytes }, trace: { clock: [] } })) as {
    params: { bytes: Uint8Array }
  }
  t.same([...back.params.bytes], [0, 255, 7], 'byte arrays are preserved')
})

t.test('frames stay intact while the encoding buffer grows and is reused', async (t) => {
  const values = [10, 100_000, 20, 3_000_000, 3_000_001, 7_000_000, 8_000_000, 70_000, 0].map((length, i) => Buffer.alloc(length, i + 1))
  const frames = values.map((params) => encodeEnvelope({ type: 'cast', method: 'm', params, trace: { clock: [1] } }))
  for (const [i, frame] of frames.entries()) t.ok(values[i].equals(decodeEnvelope(frame).params), `${values[i].length} bytes`)
})

t.test('every envelope type survives encoding and decoding', async (t) => {
  const trace = { clock: [3, 0, 2 ** 33], slot: 2 }
  const error = { code: 'Conflict', message: 'no' }
  const envelopes: readonly Envelope[] = [
    { type: 'call', id: 1, method: 'm', params: { a: [1] }, timeoutMs: 10, trace },
    { type: 'cast', method: 'm', params: null, trace: { clock: [] } },
    { type: 'result', id: 1, result: 'r', trace: { ...trace, span: 's' } },
    { type: 'failure', id: 1, error, trace },
    { type: 'cancel', id: 1, trace },
    { type: 'open', id: 1, method: 'm', params: {}, credit: 5, trace },
    { type: 'item', id: 1, side: 'opener', item: false, trace },
    { type: 'credit', id: 1, side: 'acceptor', items: 3, trace },
    { type: 'end', id: 1, side: 'opener', trace },
    { type: 'close', id: 1, side: 'opener', trace },
    { type: 'close', id: 1, side: 'acceptor', error, trace },
  ]
  for (const envelope of envelopes) t.strictSame(decodeEnvelope(encodeEnvelope(envelope)), envelope, envelope.type)
})

t.test('data that msgpackr would change or refuse survives', async (t) => {
  const long = 'x'.repeat(100)
  const values = {
    'the key __proto__': JSON.parse('{"__proto__": {"isAdmin": true}, "__proto_": 1}'),
    'constructor with toJSON': { constructor: 'a', toJSON: 'b' },
    'a byte order mark': { [`\ufeff${long}`]: [`\ufeff${long}`, '\uffff', '\uffff__proto__'] },
    '70,000 keys': Object.fromEntries(Array.from({ length: 70_000 }, (_, i) => [`k${i}`, i])),
  }
  for (const [name, value] of Object.entries(values)) {
    const params = { value, bytes: new Uint8Array([1, 2]) }
    const back = decodeEnvelope(encodeEnvelope({ type: 'cast', method: 'm', params, trace: { clock: [] } })).params
    t.ok(JSON.stringify(back.value) === JSON.stringify(value), name)
    t.same([[...back.bytes], back.value.isAdmin, digestOf(value).length], [[1, 2], undefined, 16])
  }
})

t.test('vector clocks survive encoding and decoding', async () => {
  const entry = fc.oneof(
    fc.nat(),
    fc.maxSafeNat(),
    fc.nat(52).map((bits) => 2 ** bits),
    fc.nat(52).map((bits) => 2 ** bits - 1),
  )
  check(
    fc.property(fc.array(entry, { maxLength: 60 }), (clock) => {
      const envelope: Envelope = { type: 'end', id: 1, side: 'opener', trace: { clock } }
      return JSON.stringify(decodeEnvelope(encodeEnvelope(envelope)).trace.clock) === JSON.stringify(clock)
    }),
  )
})

t.test('a mailbox serves its control lane first, keeps order within a lane and rejects messages beyond its limit', async (t) => {
  const mailbox = createMailbox<string>(2)
  t.ok(mailbox.offer('d1', 'data'))
  t.ok(mailbox.offer('d2', 'data'))
  t.notOk(mailbox.offer('d3', 'data'))
  t.ok(mailbox.offer('i1', 'credited'), 'stream items are never rejected')
  t.ok(mailbox.offer('c1', 'control'))
  t.ok(mailbox.offer('c2', 'control'))
  t.same(
    [1, 2, 3, 4, 5, 6].map(() => mailbox.take()),
    ['c1', 'c2', 'd1', 'd2', 'i1', undefined],
  )
})

t.test('items of the streams that an actor opened alternate with its incoming requests', async (t) => {
  const mailbox = createMailbox<string>(8)
  const envelopes = {
    call1: { type: 'call' },
    call2: { type: 'call' },
    upload: { type: 'item', side: 'opener' },
    call3: { type: 'call' },
    call4: { type: 'call' },
    event1: { type: 'item', side: 'acceptor' },
    event2: { type: 'item', side: 'acceptor' },
    closed: { type: 'close', side: 'acceptor' },
    result: { type: 'result' },
  }
  for (const [name, envelope] of Object.entries(envelopes)) mailbox.offer(name, laneOf(envelope))
  t.equal(mailbox.size, 9)
  t.same(
    Object.keys(envelopes).map(() => mailbox.take()),
    ['result', 'event1', 'call1', 'event2', 'call2', 'closed', 'upload', 'call3', 'call4'],
  )
})

/** Two ends of a stream, connected by a wire that delivers one message per deliver() call. */
function wired(window: number): { a: StreamHandle; b: StreamHandle; deliver: () => boolean; inFlight: () => number } {
  const wire: (() => void)[] = []
  let ends: { a: StreamHandle; b: StreamHandle } | undefined
  const to = (end: 'a' | 'b') => ({
    item: (item: unknown) => void wire.push(() => ends?.[end].incoming.item(item)),
    credit: (items: number) => void wire.push(() => ends?.[end].incoming.credit(items)),
    end: () => void wire.push(() => ends?.[end].incoming.end()),
    close: (error?: { code: string; message: string }) => void wire.push(() => ends?.[end].incoming.close(error)),
  })
  ends = { a: createStreamEnd(to('b'), { credit: window, window }), b: createStreamEnd(to('a'), { credit: window, window }) }
  return {
    ...ends,
    deliver() {
      const next = wire.shift()
      next?.()
      return next !== undefined
    },
    inFlight: () => wire.length,
  }
}

t.test('a stream delivers every item once and in order under any timing, and closes at both ends', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.integer({ min: 1, max: 8 }),
      fc.integer({ min: 0, max: 40 }),
      fc.infiniteStream(fc.boolean()),
      async (window, count, choices) => {
        const { a, b, deliver } = wired(window)
        const got: unknown[] = []
        let most = 0
        let sentCount = 0
        const sending = (async () => {
          for (let i = 0; i < count; i++) {
            await a.send(i)
            sentCount++
            most = Math.max(most, sentCount - got.length)
          }
          a.end()
        })()
        b.end()
        const reading = (async () => {
          for await (const item of b) got.push(item)
        })()
        let over = false
        void Promise.all([sending, reading, a.closed, b.closed]).then(() => {
          over = true
        })
        for (let i = 0; i < 5000 && !over; i++) {
          if (choices.next().value) deliver()
          await Promise.resolve()
        }
        return over && got.length === count && got.every((item, i) => item === i) && most <= window + 1
      },
    ),
    { seed, numRuns: 100 },
  )
})

t.test('closing a stream settles all pending sends and reads', async (t) => {
  const { a, b, deliver } = wired(1)
  await a.send(1)
  const blocked = a.send(2)
  const reader = b[Symbol.asyncIterator]()
  const first = reader.next()
  a.close(new Error('broken'))
  while (deliver());
  await t.rejects(blocked, { code: 'Internal' })
  t.same(await first, { done: false, value: 1 }, 'items that arrived earlier can still be read')
  await t.rejects(reader.next(), { code: 'Internal' })
  t.match((await b.closed).error, { code: 'Internal', message: 'broken' })
  await t.rejects(b.send(1), { code: 'Internal' })
  t.notOk(b.trySend(1))
})

t.test('restarts are counted per period, and back off exponentially', async (t) => {
  const window = createRestartWindow({ intensity: 2, periodMs: 1000 })
  t.same(
    [0, 100, 200].map((at) => window.allow(at)),
    [true, true, false],
  )
  t.ok(createRestartWindow({ intensity: 1, periodMs: 1000 }).allow(0))
  const later = createRestartWindow({ intensity: 1, periodMs: 1000 })
  t.same(
    [0, 1000, 2000].map((at) => later.allow(at)),
    [true, true, true],
    'restarts older than the period do not count',
  )
  const backoff = createBackoff({ minMs: 0, maxMs: 100, jitter: 0, resetAfterMs: 5000 }, createRandom(1))
  t.same(
    [0, 0, 0, 0, 0, 0, 0].map((ran) => backoff.next(ran)),
    [0, 10, 20, 40, 80, 100, 100],
  )
  t.equal(backoff.next(5000), 0, 'the backoff resets after a long run')
})

const child = (name: string, restart: 'permanent' | 'transient' | 'temporary' = 'permanent'): ChildSpec => ({
  type: 'worker',
  start: { role: 'r', name, entry: 'e', config: {} },
  restart,
  shutdownMs: 1,
  startMs: 1,
})

t.test('each strategy selects the children to stop and start', async (t) => {
  const children = [child('a'), child('b'), child('c')]
  const crash = { type: 'crashed', message: '' } as const
  t.same(planRestart('one-for-one', children, 1, crash), { stop: [], start: [1] })
  t.same(planRestart('rest-for-one', children, 1, crash), { stop: [2], start: [1, 2] })
  t.same(planRestart('one-for-all', children, 1, crash), { stop: [2, 0], start: [0, 1, 2] })
  t.equal(planRestart('one-for-one', [child('a', 'temporary')], 0, crash), undefined)
  t.equal(planRestart('one-for-one', [child('a', 'transient')], 0, { type: 'shutdown', message: '' }), undefined)
  t.ok(planRestart('one-for-one', [child('a', 'transient')], 0, crash))
})

t.test('an invalid tree is rejected', async (t) => {
  const tree = (children: ChildSpec[], more: Partial<SupervisorSpec> = {}): SupervisorSpec => ({
    type: 'supervisor',
    name: 'root',
    strategy: 'one-for-one',
    intensity: 1,
    periodMs: 5,
    backoff: { minMs: 0, maxMs: 1, jitter: 0, resetAfterMs: 1 },
    order: 'sequential',
    children,
    ...more,
  })
  t.doesNotThrow(() => checkTree(tree([child('a'), child('b')])))
  t.throws(() => checkTree(tree([child('a'), child('a')])), { code: 'InvalidChildSpec' })
  t.throws(() => checkTree(tree([child('root')])), { code: 'InvalidChildSpec' })
  t.throws(() => checkTree(tree([], { periodMs: 0 })), { code: 'InvalidChildSpec' })
})

t.test('vector clocks preserve happened-before, including across restarts', async (t) => {
  const a = createTracer(0, 1, () => 0)
  const b = createTracer(1, 1, () => 0)
  const sent = a.send()
  b.receive(sent)
  const relayed = b.send()
  t.ok((relayed.clock[0] as number) >= (sent.clock[0] as number), "b's clock includes a's send")
  const again = createTracer(0, 2, () => 0).send()
  t.ok((again.clock[0] as number) > (a.send().clock[0] as number), "a successor's events come after its predecessor's")
})
