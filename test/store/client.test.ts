/** The store client's retries, failover and request coalescing, mostly against scripted replicas. */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { CodedError, codeOf } from '../../src/base/errors.js'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { createTimeline } from '../../src/cluster/sim/timeline.js'
import type { Context } from '../../src/kernel/context.js'
import { createStoreClient } from '../../src/store/client.js'
import { createFailureDetector } from '../../src/store/failure-detector.js'
import { Keyspace } from '../../src/store/mvcc/keyspace.js'
import { applyTxn } from '../../src/store/mvcc/txn.js'
import type { RangeParams, WatchItem, WatchParams } from '../../src/store/protocol.js'
import { always, put, turnClock, withStore } from '../support/store-harness.js'

type Responder = (method: string, params: unknown) => Promise<unknown>

/** A context whose actors are scripted replicas, and whose clock advances 10 ms on every read. */
function fake(answer: (name: string) => Responder, watch?: (name: string, params: WatchParams) => AsyncIterable<WatchItem>): Context {
  let now = 0
  const actor = (name: string) => ({
    name,
    call: (method: string, params: unknown) => answer(name)(method, params),
    stream: (_method: string, params: WatchParams) => watch?.(name, params),
  })
  return { actor, clock: { ...turnClock, monotonic: () => (now += 10) } } as unknown as Context
}

const fails = (code: string): Promise<never> => Promise.reject(new CodedError(code, code))

t.test('a write is retried only if it definitely had no effect', async (t) => {
  for (const [code, repeated] of [
    ['NoLeader', true],
    ['ActorNotRunning', true],
    ['Overloaded', true],
    ['LeaderChanged', false],
    ['ActorDown', false],
    ['DeadlineExceeded', false],
    ['Compacted', false],
    ['BadMessage', false],
  ] as const) {
    const calls: string[] = []
    const context = fake((name) => async () => {
      calls.push(name)
      return calls.length === 1 ? fails(code) : { succeeded: true, revision: 2, results: [] }
    })
    const outcome = await createStoreClient(context, ['a', 'b'])
      .txn(put('k', ''))
      .then(() => 'ok', codeOf)
    t.same([outcome, calls], repeated ? ['ok', ['a', 'b']] : [code, ['a']], code)
  }
})

t.test('a read is retried after any replica failure, until the timeout', async (t) => {
  for (const code of ['NoLeader', 'ActorNotRunning', 'Overloaded', 'LeaderChanged', 'ActorDown', 'DeadlineExceeded']) {
    let calls = 0
    const client = createStoreClient(
      fake(() => () => {
        calls++
        return fails(code)
      }),
      ['a', 'b', 'c'],
    )
    t.equal(await client.range({ key: 'k' }, { timeoutMs: 300 }).catch(codeOf), code)
    t.ok(calls > 3, code)
  }
})

t.test('the client sticks to the replica that responds', async (t) => {
  const calls: string[] = []
  const context = fake((name) => async () => {
    calls.push(name)
    return name === 'b' ? { revision: 7 } : fails('ActorNotRunning')
  })
  const client = createStoreClient(context, ['a', 'b'])
  for (let i = 0; i < 3; i++) await client.readRevision()
  t.same(calls, ['a', 'b', 'b', 'b'])
})

t.test('concurrent readRevision calls share a request, but never one that was already sent', async (t) => {
  let revision = 1
  const replies: (() => void)[] = []
  // Each response has the revision from when its request arrived.
  const context = fake(() => () => {
    const then = revision
    return new Promise((resolve) => replies.push(() => resolve({ revision: then })))
  })
  const client = createStoreClient(context, ['a'])
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
  const early = [client.readRevision(), client.readRevision()]
  await turn()
  t.equal(replies.length, 1)
  revision = 2
  const late = [client.readRevision(), client.readRevision()]
  await turn()
  replies[0]?.()
  t.same(await Promise.all(early), [1, 1])
  await turn()
  t.equal(replies.length, 2)
  replies[1]?.()
  t.same(await Promise.all(late), [2, 2])
})

t.test('all pages of a range are read at one revision', async (t) => {
  const keyspace = new Keyspace()
  for (let i = 0; i < 12; i++) applyTxn(keyspace, put(`k${String(i).padStart(2, '0')}`, 'x'.repeat(1024 * 1024)))
  let pages = 0
  const context = fake(() => async (_method, params) => {
    const page = keyspace.range(params as RangeParams)
    if (pages++ === 0) applyTxn(keyspace, always({ type: 'delete', key: 'k11' }, { type: 'put', key: 'k12', value: new Uint8Array(1) }))
    return page
  })
  const { items, count, more, revision } = await createStoreClient(context, ['a']).range({ key: 'k', end: 'l' })
  t.ok(pages > 1)
  t.same([items.length, items.at(-1)?.key, count, more, revision], [12, 'k11', 12, false, 13])
})

t.test('a watch resumes on another replica from its position', async (t) => {
  const opened: string[] = []
  const event = (revision: number): WatchItem => ({
    revision,
    events: [
      {
        type: 'put',
        item: { key: 'k', value: new Uint8Array(), createRevision: 2, modRevision: revision, version: revision, lease: 0 },
      },
    ],
  })
  const context = fake(
    () => async () => ({ revision: 4 }),
    async function* (name, { startRevision = 0 }) {
      opened.push(`${name}@${startRevision}`)
      yield { revision: startRevision - 1, events: [] }
      if (opened.length === 3) throw new CodedError('Compacted', 'gone')
      yield event(startRevision)
      throw new CodedError('ActorDown', 'died')
    },
  )
  const items: WatchItem[] = []
  let ended: string | undefined
  try {
    for await (const item of createStoreClient(context, ['a', 'b']).watch({ key: 'k' })) items.push(item)
  } catch (error) {
    ended = codeOf(error)
  }
  t.same(opened, ['a@5', 'b@6', 'a@7'])
  t.same(
    items.map((item) => `${item.revision}:${item.events.length}`),
    ['4:0', '5:1', '6:1'],
    'the reader sees only one initial item',
  )
  t.equal(ended, 'Compacted')
})

t.test('reads, writes and watches leave a paused replica within seconds', async (t) => {
  await withStore({ seed: 'silence' }, async ({ client, clock, faults, leader }) => {
    await leader()
    const seen: number[] = []
    const ended = new AbortController()
    const watching = (async () => {
      for await (const { events } of client.watch({ key: 'k' }, { signal: ended.signal }))
        for (const { item } of events) seen.push(item.modRevision)
    })()
    const { revision: first } = await client.txn(put('k', 'before'))
    // The client is using the first replica. Pausing it keeps its links open, but it stops responding.
    await faults.fault('store-1', { id: 'still', layer: 'actor', type: 'pause' })
    const began = clock.monotonic()
    const answers = await Promise.all([client.txn(put('other', 'lost')).catch(codeOf), client.range({ key: 'k' })])
    t.ok(clock.monotonic() - began < 4_000, `it took ${clock.monotonic() - began} ms`)
    t.match(
      answers,
      ['DeadlineExceeded', { items: [{ modRevision: first }] }],
      "the write's outcome is unknown, and the read is retried elsewhere",
    )
    const { revision: second } = await client.txn(put('k', 'after'))
    while (seen.length < 2) await sleep(clock, 20)
    t.same(seen, [first, second])
    t.ok(clock.monotonic() - began < 5_000)

    ended.abort()
    await watching
  })
})

t.test('a slow request is not abandoned while its replica answers probes', async (t) => {
  const timeline = createTimeline({ seed: 'hearing', turn: nextTurn })
  const { clock } = timeline
  const askers = 50
  let calls = 0
  const answers: string[] = []
  for (let i = 0; i < askers; i++) {
    const detector = createFailureDetector({ name: 'a', clock }, async () => void calls++)
    void sleep(clock, i / 7)
      .then(() => detector.guard(sleep(clock, 20_000).then(() => 'late')))
      .then((text) => answers.push(text))
  }
  t.ok(await timeline.run(() => answers.length === askers, { virtualMs: 21_000, events: 100 * askers }))
  t.same(new Set(answers), new Set(['late']))
  t.ok(calls > 5 * askers, `probed ${calls} times`)
})
