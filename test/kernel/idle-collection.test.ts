/** A thread collects its garbage only when it has been idle for a while after work, and only if that is quick. */
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { whenIdleAfterWork } from '../../src/kernel/thread/idle-collection.js'

const MiB = 2 ** 20
const utilizations = { busy: 0.9, light: 0.3, idle: 0.02 }

/** Returns the indexes of the periods, of 500 ms each, after which it collects. */
function collections(periods, heapMiB = 100) {
  const found = []
  let at = 0
  const take = whenIdleAfterWork(() => found.push(at))
  for (; at < periods.length; at++) take({ ms: 500, utilization: utilizations[periods[at]], heapBytes: heapMiB * MiB })
  return found
}

t.test('each busy spell gets one collection, after two idle seconds', async (t) => {
  const random = createRandom(1)
  const periods = Array.from({ length: 5_000 }, () => (random.chance(0.75) ? 'idle' : random.pick(['busy', 'light'])))
  const spells = periods.map((one) => one[0]).join('')
  const expected = [...spells.matchAll(/b.*?iiii/g)].map(({ index, 0: spell }) => index + spell.length - 1)
  t.ok(expected.length > 100)
  t.strictSame(collections(periods), expected)
})

t.test('a small heap is not worth it, and a large one would block the thread for too long', async (t) => {
  const periods = ['busy', 'idle', 'idle', 'idle', 'idle']
  t.strictSame(
    [8, 100, 300].map((heapMiB) => collections(periods, heapMiB)),
    [[], [4], []],
  )
})
