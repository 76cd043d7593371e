/**
 * The lessor expires leases on the leader. It logs checkpoints of a lease's remaining time, so that a new leader does not start the full
 * TTL again. A renewal must therefore clear the checkpoint (set it to 0), or a change of leader would shorten the renewed lease.
 */
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { Leases } from '../../src/store/lease/leases.js'
import { createLessor } from '../../src/store/lease/lessor.js'

/**
 * Returns a leader's lessor with one lease of 10 s, of which 8 s have passed, so it has just proposed a checkpoint. Each proposal waits in
 * `proposed` until the test calls its commit() or lose().
 */
function leading() {
  const [clock, leases, proposed] = [{ now: 0 }, new Leases(), []]
  const checkpoint = (list) =>
    new Promise((resolve, reject) => {
      const commit = () => resolve(list.map(({ id, remaining }) => leases.checkpoint(id, remaining)))
      proposed.push({ list, commit, lose: () => reject(new Error('lost')) })
    })
  const lessor = createLessor({
    monotonic: () => clock.now,
    leases: () => leases,
    end: async () => {},
    checkpoint,
    extensionMs: 0,
    checkpointMs: 8_000,
  })
  leases.observer = lessor
  lessor.promote()
  leases.grant(1, 10)
  clock.now = 8_000
  lessor.tick()
  return { clock, leases, lessor, proposed }
}

t.test('a renewal is acknowledged only after it has cleared a checkpoint, even one that is not yet committed', async (t) => {
  for (const isApplied of [true, false]) {
    const { leases, lessor, proposed } = leading()
    if (isApplied) proposed.shift().commit()
    let isAcknowledged = false
    const renewal = Promise.resolve(lessor.renew(1)).then(() => (isAcknowledged = true))
    await setImmediate()
    t.equal(isAcknowledged, false)
    for (const one of proposed) one.commit()
    await renewal
    t.equal(leases.get(1).remaining, 0)
  }
})

t.test('a renewal fails if it cannot clear the checkpoint; the next one clears it, and the third needs no write', async (t) => {
  const { lessor, proposed } = leading()
  proposed.shift().commit()
  const lost = Promise.resolve(lessor.renew(1))
  proposed.shift().lose()
  await t.rejects(lost)
  const second = lessor.renew(1)
  proposed.shift().commit()
  t.same([await second, await lessor.renew(1), proposed], [10, 10, []])
})

t.test("a new leader that applies the previous leader's renewal late gives the lease its full TTL", async (t) => {
  const { leases, lessor, proposed } = leading()
  proposed.shift().commit()
  lessor.demote()
  lessor.promote()
  t.equal(lessor.left(1), 2_000)
  leases.checkpoint(1, 0)
  t.equal(lessor.left(1), 10_000)
})

t.test('frequent renewals do not make checkpoints more frequent', async (t) => {
  const { clock, lessor, proposed } = leading()
  let writes = 0
  for (let second = 8; second < 200; second++) {
    clock.now = second * 1_000
    lessor.tick()
    const renewal = lessor.renew(1)
    for (const one of proposed.splice(0)) {
      writes += one.list.length
      one.commit()
    }
    await renewal
  }
  t.equal(writes, 48, 'one checkpoint and one clearing in every eight seconds')
})
