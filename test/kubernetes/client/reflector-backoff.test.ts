/** How soon a cache of a resource that never changes is watched again after its API server has returned. */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createTimeline } from '../../../src/cluster/sim/timeline.js'
import { ApiError } from '../../../src/kubernetes/api/meta/status.js'
import { createReflector } from '../../../src/kubernetes/client/reflector.js'
import { configMaps } from '../../../src/kubernetes/client/resources.js'

/**
 * Runs a reflector whose n-th watch fails when `watch(n, clock)` rejects. Resolves with the pause, in ms, before each of its first 20
 * watches.
 */
async function pausesWith(watch) {
  const timeline = createTimeline({ seed: 1, turn: nextTurn })
  const { clock, random } = timeline
  const pauses = []
  let endedAt = clock.monotonic()
  async function* events() {
    yield await watch(pauses.push(clock.monotonic() - endedAt), clock).finally(() => (endedAt = clock.monotonic()))
  }
  const client = { list: async () => ({ items: [], resourceVersion: '1', continue: '' }), watch: async () => events() }
  const [sink, log] = [{ listing() {}, replace() {} }, { debug() {} }]
  void createReflector({ client, resource: configMaps, sink, clock, random, log, signal: new AbortController().signal }).run()
  await timeline.run(() => pauses.length === 20, { virtualMs: 3_600_000 })
  return pauses
}
const broken = () => Promise.reject(new Error('no response'))
const expired = () => Promise.reject(new ApiError(410, 'Expired', 'too old resource version'))

t.test('the back-off does not grow if each watch lasts a while before it fails', async (t) => {
  t.ok((await pausesWith((_, clock) => sleep(clock, 5_000).then(broken)))[19] < 100)
})

t.test('the first 410 after a long outage is retried at once, but repeated 410s are backed off', async (t) => {
  const pauses = await pausesWith((n) => (n <= 10 ? broken() : expired()))
  t.strictSame([pauses[10] > 1_000, pauses[11] < 100, pauses[19] > 1_000], [true, true, true])
})
