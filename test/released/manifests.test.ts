/** The manifest check gives the findings of 0.3.0 their ids again, so a file of accepted findings still accepts them. */
import { join } from 'node:path'
import t from 'tap'
import { checkManifests } from '../../src/entry/sim.js'
import { unpack } from './unpack.js'

t.setTimeout(290_000)

const { dir, json } = unpack('511416de-manifests')

t.test('the accepted findings', async (t) => {
  const options = { seeds: 1, shrink: false, steps: ['restart', 'drain'], accepted: join(dir, 'accepted.yaml') }
  const summaryOf = ({ outcome, accepted, findings }) => ({
    outcome,
    accepted,
    findings: findings.map(({ id, rule, object, accepted }) => ({ id, rule, object, accepted })),
  })
  t.same(summaryOf(await checkManifests(join(dir, 'app.yaml'), options)), summaryOf(json('result.json')))
})
