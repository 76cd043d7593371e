/** The shards that 0.5.0 stored merge into the result that 0.5.0 made of them. */
import t from 'tap'
import { troupeVersion } from '../../src/base/version.js'
import { mergeSearches } from '../../src/finders/chaos/shards.js'
import { mergeHunts } from '../../src/finders/hunt/search/shards.js'
import { unpack } from './unpack.js'

const { json } = unpack('93893610-shards')

t.test('a hunt', async (t) => {
  const [passed, failed] = [1, 2].map((number) => json(`hunt-${number}/hunt-result.json`))
  const { verdict, ...merged } = json('hunt-merged.json')
  t.strictSame(mergeHunts([failed, passed]), { ...merged, outcome: verdict, troupeVersion })
  t.match(mergeHunts([passed]), { outcome: 'inconclusive', notChecked: ['There is no result of shard 2/2.'] })
})

t.test('a chaos search', async (t) => {
  const [first, second] = [1, 2].map((number) => json(`chaos-${number}.json`))
  const merged = json('chaos-merged.json')
  t.strictSame(mergeSearches([second, first]), { ...merged, search: { ...merged.search, troupeVersion } })
  t.match(mergeSearches([first]), { outcome: 'inconclusive', search: { reasons: ['There is no result of shard 2/2.'] } })
})
