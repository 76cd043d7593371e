/** A leader election candidate with a fake client and clock. The test plays the other hosts by editing the Lease. */
import t from 'tap'
import { ApiError } from '../../../src/kubernetes/api/meta/status.js'
import { defaultElection } from '../../../src/kubernetes/client/leadership.js'
import { Candidate } from '../../../src/kubernetes/controllers/framework/election/candidate.js'

const { signal } = new AbortController()
const otherTime = '2000-01-01T00:00:00.000000Z'

/** The candidate 'a'. `harness.spec` is the stored Lease, and `harness.beforeWrite` can fail or delay a write. */
function setUp(spec = undefined) {
  const harness = { spec, changes: [], beforeWrite() {} }
  const timers = new Set()
  let time = 0
  const clock = {
    now: () => time,
    monotonic: () => time,
    after(delayMs, run) {
      const timer = { at: time + delayMs, run }
      timers.add(timer)
      return { cancel: () => timers.delete(timer) }
    },
  }
  const advance = (ms) => {
    time += ms
    for (const timer of timers) if (timer.at <= time && timers.delete(timer)) timer.run()
  }
  const write = async (_resource, lease) => {
    harness.beforeWrite()
    harness.spec = lease.spec
  }
  const get = async () => (harness.spec ? { spec: harness.spec } : Promise.reject(new ApiError(404, 'NotFound', 'no Lease')))
  const candidate = new Candidate({
    client: { get, create: write, update: write },
    clock,
    identity: 'a',
    election: defaultElection('test'),
    onChange: (term) => harness.changes.push(term ? 'began' : 'ended'),
  })
  return { harness, candidate, advance }
}

const failWith = (error) => () => {
  throw error
}

t.test('a renewal continues the term, and resign() frees the Lease', async (t) => {
  const { harness, candidate, advance } = setUp()
  await candidate.attempt(signal)
  const { term } = candidate
  advance(9000)
  await candidate.attempt(signal)
  advance(9000)
  t.equal(candidate.term, term)
  t.same(harness.changes, ['began'])
  await candidate.resign({ signal })
  t.equal(harness.spec.holderIdentity, '')
  t.same(harness.changes, ['began', 'ended'])
})

for (const [title, takeover] of [
  ['another holder', { holderIdentity: 'b' }],
  ['the same holder with another acquireTime', { acquireTime: otherTime }],
])
  for (const [method, act] of [
    ['attempt', (candidate) => candidate.attempt(signal)],
    ['resign', (candidate) => candidate.resign({ signal })],
  ])
    t.test(`${method}() ends the term and does not write the Lease of ${title}`, async (t) => {
      const { harness, candidate } = setUp()
      await candidate.attempt(signal)
      const taken = { ...harness.spec, ...takeover }
      harness.spec = { ...taken }
      await act(candidate)
      t.equal(candidate.term, undefined)
      t.same(harness.changes, ['began', 'ended'])
      t.same(harness.spec, taken)
    })

t.test('a standby takes the Lease only after seeing it unchanged for its whole duration', async (t) => {
  const { harness, candidate, advance } = setUp({ holderIdentity: 'b', acquireTime: otherTime, leaseDurationSeconds: 15 })
  await candidate.attempt(signal)
  advance(14_999)
  await candidate.attempt(signal)
  t.same(harness.changes, [])
  advance(1)
  await candidate.attempt(signal)
  t.same(harness.changes, ['began'])
})

t.test('a renewal that succeeds after the term has ended does not revive it', async (t) => {
  const { harness, candidate, advance } = setUp()
  await candidate.attempt(signal)
  advance(9000)
  harness.beforeWrite = () => advance(2000)
  await candidate.attempt(signal)
  t.equal(candidate.term, undefined)
  t.same(harness.changes, ['began', 'ended'])
})

t.test('a write that loses a race begins no term, and any other failure is reported', async (t) => {
  for (const [spec, reason] of [
    [undefined, 'AlreadyExists'],
    [{ holderIdentity: '' }, 'Conflict'],
  ]) {
    const { harness, candidate } = setUp(spec)
    harness.beforeWrite = failWith(new ApiError(409, reason, 'another host wrote first'))
    await t.resolves(candidate.attempt(signal), reason)
    for (const error of [new ApiError(403, 'Forbidden', 'not allowed'), new Error('connection reset')]) {
      harness.beforeWrite = failWith(error)
      await t.rejects(candidate.attempt(signal), { message: error.message })
    }
    t.same(harness.changes, [])
  }
})
