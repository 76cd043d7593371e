import t from 'tap'
import { createRandom } from '../../../../src/base/random.js'
import { affectedShare } from '../../../../src/kubernetes/node/faults/drivers/traffic.js'
import { maxHeldPackets, PacketQueue } from '../../../../src/kubernetes/node/faults/packet-queue.js'

const numbers = (count) => Array.from({ length: count }, (_, i) => i)

/** Adds packets at time 0, numbered by `link`, and returns them as they leave, each with its time. */
function through(effects, count, seed = 1) {
  const queue = new PacketQueue(effects, createRandom(seed))
  const frame = Buffer.alloc(100)
  for (const link of numbers(count)) queue.add({ link, frame }, 0)
  const sent = []
  for (let at = queue.nextDueMs; at !== undefined; at = queue.nextDueMs) sent.push(...queue.takeDue(at).map((one) => ({ ...one, at })))
  return sent
}
const order = (sent) => sent.map(({ link }) => link)
const times = (sent) => sent.map(({ at }) => at)
const near = (t, found, expected, margin) => t.ok(Math.abs(found - expected) <= margin, `${found} is about ${expected}`)

t.test('a packet is held for the latency, and order is kept', async (t) => {
  const queue = new PacketQueue({ delay: { latency: 100 } }, createRandom(1))
  for (const link of numbers(50)) queue.add({ link, frame: new Uint8Array(60) }, link < 49 ? 5 : 6)
  t.same(queue.takeDue(104.9), [])
  t.same(order(queue.takeDue(105)), numbers(49))
  t.equal(queue.nextDueMs, 106)
})

t.test('jitter spreads the delay both ways, reorders, and never goes below zero', async (t) => {
  const sent = through({ delay: { latency: 100, jitter: 20 } }, 2000)
  near(t, sent[0].at, 80.5, 0.5)
  near(t, sent.at(-1).at, 119.5, 0.5)
  t.notSame(order(sent), numbers(2000))
  t.equal(through({ delay: { latency: 1, jitter: 50 } }, 100)[0].at, 0)
})

t.test('correlation keeps a delay close to the one before', async (t) => {
  const largestStep = (correlation) => {
    const at = times(through({ delay: { latency: 100, jitter: 50, correlation } }, 500).sort((a, b) => a.link - b.link))
    return Math.max(...at.slice(1).map((one, i) => Math.abs(one - at[i])))
  }
  t.ok(largestStep(90) <= 10)
  t.ok(largestStep(0) > 80)
})

t.test('loss and duplication happen at their rates', async (t) => {
  near(t, through({ loss: { loss: 25 } }, 4000).length, 3000, 100)
  near(t, through({ duplicate: { duplicate: 25 } }, 4000).length, 5000, 100)
  t.same(through({ loss: { loss: 100, correlation: 50 } }, 1000), [])
  t.same(order(through({ duplicate: { duplicate: 100 } }, 2)), [0, 0, 1, 1])
  t.same(order(through({ loss: { loss: 0 }, duplicate: { duplicate: 0 } }, 1000)), numbers(1000))
})

t.test('corruption flips one bit after the Ethernet header, in a copy', async (t) => {
  const bitsOf = (bytes) => [...bytes].map((byte) => byte.toString(2).replaceAll('0', '')).join('').length
  const sent = through({ corrupt: { corrupt: 100 } }, 1000)
  t.same([...new Set(sent.map(({ frame }) => `${bitsOf(frame.subarray(0, 14))} ${bitsOf(frame)}`))], ['0 1'])
  near(t, through({ corrupt: { corrupt: 10 } }, 2000).filter(({ frame }) => bitsOf(frame) > 0).length, 200, 50)
})

t.test('a reordered packet skips the delay, once in each gap', async (t) => {
  const reordered = (reorder, count) => order(through({ delay: { latency: 10, reorder } }, count).filter(({ at }) => at === 0))
  t.same(reordered({ reorder: 100, gap: 5 }, 16), [4, 9, 14])
  near(t, reordered({ reorder: 25, gap: 0 }, 2000).length, 500, 70)
})

t.test('a rate spaces packets by their size, after the delay', async (t) => {
  t.same(times(through({ rate: { rate: '1kbps' }, delay: { latency: 7 } }, 3)), [107, 207, 307])
  t.same(times(through({ rate: { rate: '8Kbit' } }, 2)), [100, 200])
  t.same(times(through({ rate: { rate: '0mbps' } }, 2)), [0, 0])
  t.throws(() => through({ rate: { rate: 'fast' } }, 1), /"fast" is not a rate/)
})

t.test('a full queue drops the newest packets', async (t) => {
  t.equal(order(through({ delay: { latency: 1 } }, maxHeldPackets + 5)).join(), numbers(maxHeldPackets).join())
})

t.test('the seed decides', async (t) => {
  const effects = { delay: { latency: 10, jitter: 5 }, loss: { loss: 10 }, duplicate: { duplicate: 10 }, corrupt: { corrupt: 10 } }
  t.same(through(effects, 50, 7), through(effects, 50, 7))
  t.notSame(order(through(effects, 50, 7)), order(through(effects, 50, 8)))
})

t.test('only a packet that is changed is a hit, and counts once', async (t) => {
  const hits = (effects) => {
    const queue = new PacketQueue(effects, createRandom(1))
    for (const link of numbers(1000)) queue.add({ link, frame: Buffer.alloc(100) }, 0)
    const count = queue.takeHits()
    t.equal(queue.takeHits(), 0)
    near(t, count, 1000 * affectedShare(effects), 50)
    return count
  }
  t.equal(hits({ delay: { latency: 0 }, rate: { rate: '0bps' } }), 0)
  t.equal(hits({ delay: { latency: 1 }, duplicate: { duplicate: 100 } }), 1000)
  t.equal(hits({ loss: { loss: 30 } }), 1000 - through({ loss: { loss: 30 } }, 1000).length)
  near(t, hits({ corrupt: { corrupt: 50 }, duplicate: { duplicate: 50 } }), 750, 50)
})
