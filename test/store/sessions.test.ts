/**
 * A write that has an id (a session and a sequence number) is applied at most once. Its client learns either the write's true outcome or
 * that the outcome is unknown.
 */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { codeOf } from '../../src/base/errors.js'
import { bounds } from '../../src/store/bounds.js'
import { createStoreClient } from '../../src/store/client.js'
import { Sessions } from '../../src/store/sessions.js'
import { put, withStore } from '../support/store-harness.js'

const resolving = { resolvesOutcome: true }
const settings = { snapshotEntries: 10, catchUpEntries: 2 }

t.test('outcomes and cancellations survive snapshots and a power cut', async (t) => {
  await withStore({ seed: 1, settings }, async ({ context, client, powerCut, leader }) => {
    const call = async (method, params) => context.actor(await leader()).call(method, params)
    const { session } = await call('openSession', {})
    const [applied, delayed] = [1, 2].map((sequence) => ({ session, sequence, oldestPending: 1 }))
    const { revision } = await call('txn', { ...put('k', 'same'), id: applied })
    await t.rejects(call('resolveWrite', delayed), { code: 'NotApplied' })
    for (let i = 0; i < 50; i++) await client.txn(put('other', ''))
    await powerCut()
    t.strictSame(await call('resolveWrite', applied), { succeeded: true, revision })
    t.has(await call('txn', { ...put('k', 'same'), id: applied }), { revision }, 'a duplicate gets the first outcome')
    await t.rejects(call('txn', { ...put('k', 'same'), id: delayed }), { code: 'NotApplied' })
    t.equal((await client.range({ key: 'k' })).items[0].version, 1)
    const other = await call('openSession', {})
    await t.rejects(call('resolveWrite', { ...applied, ...other }), { code: 'NotApplied' }, "another session's number is another write")
  })
})

t.test('under crashes, a key has as many versions as writes were acknowledged', async (t) => {
  const seen = new Set()
  for (const seed of [1, 2, 3])
    await withStore({ seed, settings }, async ({ context, client, names, clock, random, kill, start, leader }) => {
      const revisions = []
      let isOver = false
      const writers = names.map(async () => {
        const own = createStoreClient(context, random.shuffle(names))
        while (!isOver) {
          const result = await own.txn(put('k', 'same'), resolving).catch((error) => void seen.add(codeOf(error)))
          if (result) revisions.push(result.revision)
          if (result?.results.length === 0) seen.add('resolved')
        }
      })
      for (let i = 0; i < 8; i++) {
        await leader()
        await sleep(clock, random.between(20, 60))
        const name = random.pick(names)
        kill(name, true)
        await start(name)
      }
      isOver = true
      await Promise.all(writers)
      t.equal((await client.range({ key: 'k' })).items[0].version, revisions.length, `seed ${seed}`)
      t.equal(new Set(revisions).size, revisions.length)
    })
  t.strictSame([...seen].sort(), ['NotApplied', 'resolved'])
})

t.test('a client whose session has expired opens another', async (t) => {
  await withStore({ seed: 1, replicas: 1 }, async ({ context, client }) => {
    await client.txn(put('k', ''), resolving)
    for (let i = 0; i < bounds.sessionsMax; i++) await context.actor('store-1').call('openSession', {})
    await t.rejects(client.txn(put('k', ''), resolving), { code: 'NotApplied' })
    await client.txn(put('k', ''), resolving)
    t.equal((await client.range({ key: 'k' })).items[0].version, 2)
  })
})

t.test('the outcome stays unknown if the store does not come back', async (t) => {
  await withStore({ seed: 1, replicas: 1 }, async ({ client, clock, kill, faults }) => {
    await client.txn(put('k', ''), resolving)
    await faults.fault('store-1', { id: 'pause', layer: 'actor', type: 'pause' })
    const outcome = client.txn(put('k', ''), resolving).catch(codeOf)
    await sleep(clock, 100)
    kill('store-1')
    t.equal(await outcome, 'ActorDown')
  })
})

t.test('memory is bounded, and a forgotten write is never reported as not applied', async (t) => {
  const sessions = new Sessions()
  const [busy, idle] = [sessions.open(), sessions.open()]
  const id = (sequence, oldestPending = 1) => ({ session: busy, sequence, oldestPending })
  const write = (one) => sessions.admit(one) ?? sessions.record(one, { succeeded: true, revision: one.sequence })
  for (let sequence = 1; sequence <= bounds.sessionWritesMax + 1; sequence++) write(id(sequence))
  t.throws(() => sessions.resolve(id(1)), { code: 'SessionExpired' })
  for (let i = 1; i < bounds.sessionsMax; i++) sessions.open()
  t.throws(() => sessions.resolve({ ...id(1), session: idle }), { code: 'SessionExpired' })
  t.equal(sessions.resolve(id(2)).revision, 2, 'the older session stays, because it was used more recently')
  write(id(bounds.sessionWritesMax + 2, bounds.sessionWritesMax + 1))
  t.equal(sessions.data().open.at(-1).outcomes.length, 2)
})
