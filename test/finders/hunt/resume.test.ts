/** What a resumed hunt keeps of the earlier one. No cluster runs here. */
import t from 'tap'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { symptomOfKey } from '../../../src/finders/hunt/search/finding-id.js'
import { findMismatch } from '../../../src/finders/hunt/search/learning.js'
import { Ledger } from '../../../src/finders/hunt/search/ledger.js'

const rules = { accepted: [], failOn: 'unrepaired-edit', varies: () => false }
const plans = [1, 2, 3].map((change) => ({ kind: 'HuntPlan', description: `Restart ${change}`, point: { fault: 'restart', change } }))

t.test('an unconfirmed point is tested first, and keeps its evidence until then', async (t) => {
  const evidence = { differences: [], failures: [], timeline: [], output: ['a line'] }
  const earlier = new Ledger(undefined, rules)
  earlier.open(plans)
  earlier.add(plans[0], { outcome: 'passed' })
  earlier.suspect(plans[2], { symptoms: [symptomOfKey('Secret a: missing')], evidence })
  const resumed = new Ledger({ points: earlier.points, findings: [] }, rules)
  t.same(resumed.open(plans), [plans[2], plans[1]])
  t.has(resumed.points, [{ outcome: 'passed' }, { outcome: 'unconfirmed', evidence, plan: plans[2] }, { outcome: 'skipped' }])
})

/** A run that ends with one ConfigMap. */
function run({ color = 'red', token = 'same', reads = [], calls = [] } = {}) {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { color, token } }
  const requests = reads.map((label) => ({ change: 0, request: { label } }))
  return { states: [{ objects: [object], deleted: [] }], requests, calls, writes: [], events: [], changes: [], failures: [], checker: {} }
}

async function verify(saved, fresh, resume?) {
  const notes = new Set()
  const testbed = { settings: { resume, ignore: [] }, read: createFieldReader([]), observer: { secrets: new SecretValues() }, notes }
  const mismatch = await findMismatch({ runs: saved }, testbed, async () => fresh.shift())
  return { reason: mismatch?.reason ?? 'kept', notes: [...notes].join(), unused: fresh.length }
}

t.test('the saved runs are given up only for a difference that two fresh runs share', async (t) => {
  const saved = [run(), run(), run()]
  const [blue, reading] = [run({ color: 'blue' }), run({ reads: ['get secrets'] })]
  const refused = run({ calls: [{ change: 1, label: 'PUT /a', isWrite: true, status: 401 }] })
  t.has(await verify(saved, [run(), run()], 'result'), { reason: 'kept', unused: 1 })
  t.has(await verify(saved, [blue, run()], 'result'), { reason: 'kept' })
  t.has(await verify(saved, [reading, run()]), { reason: 'kept' })
  t.match(await verify(saved, [blue, blue], 'result'), { reason: 'data.color' })
  t.match(await verify(saved, [refused, refused], 'result'), { reason: 'NoRefusedWrites' })
  t.match(await verify(saved, [reading, reading]), { reason: 'get secrets' })
  t.match(await verify(saved, [reading, reading], 'result'), { reason: 'kept', notes: /other requests .*get secrets/ })
})

t.test('a value that differs between clusters, but not between runs, does not make a resumed hunt learn again', async (t) => {
  const saved = ['one', 'two', 'three'].map((token) => run({ token }))
  t.has(await verify(saved, [run({ token: 'four' }), run({ token: 'four' })], 'result'), { reason: 'kept', unused: 1 })
})
