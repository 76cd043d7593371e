/** The manifest check still matches the ids of 0.3.0, so a file of accepted findings from then keeps working. */
import { join } from 'node:path'
import t from 'tap'
import { checkManifests } from '../../src/library/sim.js'
import { unpack } from './unpack.js'

t.setTimeout(290_000)

const { dir, json } = unpack('511416de-manifests')

t.test('the findings that were accepted under 0.3.0 stay accepted', async (t) => {
  const options = { seeds: 1, shrink: false, steps: ['restart', 'drain'], accepted: join(dir, 'accepted.yaml') }
  const summaryOf = ({ outcome, accepted, findings }) => ({
    outcome,
    accepted,
    findings: findings.map(({ id, rule, object, accepted }) => ({ id: id.split('/', 4).join('/'), rule, object, accepted })),
  })
  t.same(summaryOf(await checkManifests(join(dir, 'app.yaml'), options)), summaryOf(json('result.json')))
})
