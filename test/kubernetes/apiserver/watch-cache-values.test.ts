/** Which values the watch cache copies out of the store's messages. */
import t from 'tap'
import { createTimeline } from '../../../src/cluster/sim/timeline.js'
import { createWatchCache } from '../../../src/kubernetes/apiserver/watch-cache/watch-cache.js'

const kind = { storage: 'configmaps', namespaced: true }
const keyOf = (name: string) => `/registry/configmaps/default/${name}`

/** A value of `size` letters in a message of 1,000 bytes. */
function itemOf(name: string, size: number, modRevision: number) {
  return { key: keyOf(name), value: new Uint8Array(1_000).fill(0x61).subarray(10, 10 + size), modRevision }
}

for (const isClaimedLate of [false, true])
  t.test(`a value is copied unless it nearly fills its message (resource known ${isClaimedLate ? 'late' : 'early'})`, async (t) => {
    const listed = [itemOf('listed-large', 950, 1), itemOf('listed-small', 400, 1)]
    const watched = [itemOf('watched-large', 950, 2), itemOf('watched-small', 400, 2)]
    const stopping = new AbortController()
    const store = {
      readRevision: async () => 2,
      range: async () => ({ items: listed, more: false }),
      async *watch() {
        yield { revision: 2, events: watched.map((item) => ({ type: 'put', item })) }
        await cache.filled
        stopping.abort()
      },
    }
    const { clock } = createTimeline({ seed: 1, turn: (run) => void setImmediate(run) })
    const cache = createWatchCache({ context: { clock, signal: stopping.signal }, store, formOf: () => ({}) })
    if (!isClaimedLate) cache.resource(kind)
    await cache.run()
    const maps = cache.resource(kind)
    const items = [...listed, ...watched]
    // Overwrite the messages. Only a cached value that still shares its message's memory changes.
    for (const { value } of items) value.fill(0x62)
    const shared = items.filter(({ key }) => maps.get(key).text.startsWith('b')).map(({ key }) => key)
    t.strictSame(shared, [keyOf('listed-large'), keyOf('watched-large')])
  })
