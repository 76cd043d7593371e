/** Each fault twice: with something to act on, where the operator must see it, and with nothing, where its point must not pass. */
import { join } from 'node:path'
import t from 'tap'
import { openTestbed } from '../../src/hunt/drivers/testbed.js'
import { faults } from '../../src/hunt/faults/catalog.js'
import { resolveSettings } from '../../src/hunt/options.js'
import { textReport } from '../../src/hunt/report-text.js'
import { Baseline } from '../../src/hunt/search/baseline.js'
import { Job } from '../../src/hunt/search/job.js'
import { JobPool } from '../../src/hunt/search/job-pool.js'
import { Search } from '../../src/hunt/search/search.js'
import { outcomeByEffects } from '../../src/hunt/search/tester.js'
import { readWorkload } from '../../src/hunt/workload.js'
import { createSystemClock } from '../../src/kernel/thread/platform.js'
import { interpreter, needsPython, operators } from './fixtures.js'

t.setTimeout(600_000)
const configMap = (metadata) => ({ apply: { apiVersion: 'v1', kind: 'ConfigMap', metadata } })
/** The operator's label selector hides change 1. */
const steps = [
  configMap({ name: 'other' }),
  configMap({ name: 'source', labels: { v: '1' } }),
  { patch: 'configmap/source', merge: { metadata: { labels: { v: '2' } } } },
]
const create = { change: 2, request: 'create secrets', occurrence: 1 }
const update = { change: 3, request: 'update secrets', occurrence: 1 }

/** A point, what the operator prints under it, and the fields that leave it with nothing to act on. */
const rows = {
  'crash-after': [create, /creating(?!.*created).*leading with secret 1/s, { change: 1 }],
  'crash-before': [create, /creating.*leading with secret None/s, { change: 1 }],
  'lost-response': [create, /creating(?!.*creating).*reconcile failed: (?!POST)/s, { change: 1 }],
  'slow-response': [create, /creating.*ADDED secrets.*created/s, { change: 1 }],
  conflict: [update, /reconcile failed: PUT 409/, { change: 2, request: 'patch secrets' }],
  'stale-view': [{ change: 2, resources: 'changed' }, /leading with secret 2.*listed configmaps 1/s, { change: 3 }],
  'missed-event': [{ change: 2, through: 2 }, /^(?!.*ADDED configmaps).*410.*listed configmaps 1/s, { change: 1, through: 1 }],
  'api-error': [{ ...create, code: 503 }, /reconcile failed: POST 503/, { change: 1 }],
  'lagging-cache': [{ ...create, resource: 'secrets' }, /MODIFIED configmaps 1.*ADDED secrets/s, { ...update, resource: 'configmaps' }],
  drift: [{ change: 2, object: 'Secret default/copy' }, /DELETED secrets/, { change: 1 }],
  'early-change': [create, /created 1 for 2/, update],
  'unready-pods': [{ change: 2 }, /updating, pod on None/, { change: 3 }],
  restart: [{ change: 2 }, /leading with secret 1/, { change: 4 }],
  'hand-over': [{ change: 3 }, /\[(\d)\] leading.*\[(?!\1)\d\] leading/s, { change: 4 }],
  'deposed-leader': [{ change: 3 }, /continued, leads: False/, { change: 4 }],
}

t.same(Object.keys(rows).sort(), Object.keys(faults).sort(), 'every fault has a row')

t.test('on one testbed', { ...needsPython }, async (t) => {
  const command = [interpreter, '-S', join(operators, 'witness.py')]
  const chosen = ['missed-event', 'drift']
  const settings = resolveSettings({
    command,
    workload: steps,
    replicas: 2,
    faults: chosen,
    allowDrift: ['*'],
    settleMs: 160,
    recoveryMs: 500,
  })
  const clock = createSystemClock()
  const testbed = await openTestbed(settings, clock)
  t.teardown(() => testbed.cluster.stop().finally(() => testbed.operator.stop()))
  const job = new Job(
    { ...testbed, workload: await readWorkload(steps, { readManifests: (objects) => objects }) },
    new Baseline(testbed),
    undefined,
  )

  const result = await new Search(new JobPool([job]), { settings, clock, began: clock.monotonic() }).run()
  t.same(
    result.points.map(({ outcome }) => outcome),
    ['passed', 'passed', 'passed'],
    'a candidate without an effect is no point',
  )
  t.match(textReport(result), /missed-event \(events withheld: \d+\).*\nNot checked: .*\(change 1\): no events withheld/)
  t.match(result, { outcome: 'inconclusive', verdict: 'inconclusive', notChecked: [/^The fault drift has nothing to act on/] })

  async function check(title, plan, seen, expected) {
    const run = await job.runner.attempt(plan, { isPatient: expected === 'passed' })
    const found = [job.runner.baseline.symptoms(run), outcomeByEffects(run).outcome, seen.test(run.output.join('\n'))]
    t.same(found, [[], expected, expected === 'passed'], title, { output: run.output })
  }
  for (const [fault, [point, seen, idle]] of Object.entries(rows)) {
    await check(`${fault} acts`, { point: { fault, ...point } }, seen, 'passed')
    await check(`${fault} has nothing to act on`, { point: { fault, ...point, ...idle } }, seen, 'not-reached')
  }
  const morePoints = [{ fault: 'restart', change: 4 }]
  await check('a plan needs each of its points', { point: { fault: 'conflict', ...update }, morePoints }, rows.restart[1], 'not-reached')
})
