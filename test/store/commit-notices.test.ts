/** The leader holds back the notice of a commit from followers without clients, and no client can tell. All times are virtual. */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { storeActor } from '../../src/store/actor.js'
import { put, withStore } from '../support/store-harness.js'

const tickMs = 50
/** Far below a tick, and above the simulated network's and disk's delays. */
const promptMs = 25

function test(title, scenario) {
  t.test(title, async (t) => {
    for (let seed = 1; seed <= 8; seed++) {
      const casts = { count: 0 }
      const init = async (...args) => {
        const instance = await storeActor.init(...args)
        const raft = (...message) => {
          casts.count++
          instance.casts.raft(...message)
        }
        return { ...instance, casts: { raft } }
      }
      await withStore({ seed, replicas: seed % 4 === 0 ? 5 : 3, storeActor: { ...storeActor, init } }, async (harness) => {
        await harness.client.txn(put('a', 'first'))
        const leader = await harness.leader()
        const followers = harness.names.filter((name) => name !== leader)
        const call = (name, method, params) => harness.context.actor(name).call(method, params)
        await scenario(t, { ...harness, casts, leader, followers, call })
      })
    }
  })
}

test('a write costs an append and a response for each follower, and all have applied it a tick later', async (t, harness) => {
  const { clock, casts, leader, followers, call, status } = harness
  const writes = 100
  const before = casts.count
  let revision = 0
  for (let i = 0; i < writes; i++) ({ revision } = await call(leader, 'txn', put('a', `${i}`)))
  t.ok((casts.count - before) / writes / followers.length < 3, `${casts.count - before} casts`)
  await sleep(clock, tickMs + promptMs)
  for (const name of followers) t.equal((await status(name)).revision, revision)
})

test('on any replica, a write is prompt and a read has the last write', async (t, { clock, random, names, call }) => {
  const [stale, late] = [[], []]
  const timed = async (...request) => {
    const sentAt = clock.monotonic()
    const result = await call(random.pick(names), ...request)
    if (clock.monotonic() - sentAt > promptMs) late.push(`${request[0]} after ${clock.monotonic() - sentAt} ms`)
    return result
  }
  for (let i = 0; i < 60; i++) {
    const { revision } = await timed('txn', put('a', `${i}`))
    if ((await timed('range', { key: 'a' })).items[0].modRevision !== revision) stale.push(i)
    if (random.chance(0.3)) await sleep(clock, random.below(2 * tickMs))
  }
  t.same(stale, [])
  // A follower applies only what it has synced, and a simulated disk is slow now and then.
  t.ok(late.length <= 2, `late: ${late}`)
})

test("a follower's watch does not wait for a tick", async (t, { clock, random, context, leader, followers, call }) => {
  const items = context.actor(random.pick(followers)).stream('watch', { key: 'b' })[Symbol.asyncIterator]()
  await items.next()
  const delays = []
  for (let i = 0; i < 20; i++) {
    await sleep(clock, random.below(2 * tickMs))
    const sentAt = clock.monotonic()
    const { revision } = await call(leader, 'txn', put('b', `${i}`))
    while ((await items.next()).value.revision < revision);
    delays.push(clock.monotonic() - sentAt)
  }
  t.ok(Math.max(...delays) < promptMs, `${delays}`)
})
