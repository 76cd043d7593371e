/** Faults that span changes, on one workload: each shows its own bug, and the correct operator passes them all. */

import { join } from 'node:path'
import t from 'tap'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { openTestbed } from '../../../src/finders/hunt/drivers/testbed.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { Baseline } from '../../../src/finders/hunt/search/baseline.js'
import { Job } from '../../../src/finders/hunt/search/job.js'
import { outcomeByEffects } from '../../../src/finders/hunt/search/tester.js'
import { keyOf } from '../../../src/finders/hunt/symptoms.js'
import { readWorkload } from '../../../src/finders/hunt/workload.js'
import { operators } from './fixtures.js'

t.setTimeout(600_000)
const apply = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'demo' }, data: { size: '1', color: 'red' } }
const patch = (data) => ({ patch: 'configmap/demo', merge: { data } })
const steps = [
  { apply },
  patch({ color: 'blue' }),
  patch({ size: '3' }),
  { wait: 'secret/demo', field: 'metadata.labels.size', equals: '3' },
  patch({ size: '2' }),
  { delete: 'configmap/demo' },
  { apply },
]
const bugs = [
  [/^Restart after change 2 .* from before/, 'Secret default/demo: recreated'],
  [/\(change 3\) through change 4/, 'Secret default/demo: metadata.labels.size'],
  [/^Slow response/, 'CreatedAfterFinalizing'],
]

for (const mode of ['buggy', 'correct'])
  t.test(`the ${mode} operator`, async (t) => {
    const command = [process.execPath, join(operators, 'sizer.mjs'), mode]
    const settings = resolveSettings({ command, workload: steps, settleMs: 160, recoveryMs: 300, repairTimeoutMs: 600 })
    const testbed = await openTestbed(settings, createSystemClock())
    t.teardown(() => testbed.cluster.stop().finally(() => testbed.operator.stop()))
    const baseline = new Baseline(testbed)
    const job = new Job({ ...testbed, workload: await readWorkload(steps, { readManifests: (objects) => objects }) }, baseline, undefined)
    baseline.add(await job.runner.record())
    const plans = await job.plans(() => {})
    async function test(plan) {
      const run = await job.runner.attempt(plan, { mayBeShort: true })
      return baseline.symptoms(run).map(keyOf).join() || outcomeByEffects(run).outcome
    }
    for (const [title, symptom] of bugs)
      t.equal(await test(plans.find(({ description }) => title.test(description))), mode === 'buggy' ? symptom : 'passed', title.source)
    if (mode === 'buggy') {
      const [title, symptom] = bugs[1]
      // As when another job's run without faults ends during this point's own.
      job.runner.isRightWithoutFault = async () => baseline.addVarying([symptom]) ?? true
      const context = {
        begun: new Set(['missed-event']),
        isKnown: () => false,
        claim: () => true,
        onSuspect() {},
        onConfirming() {},
        budgetLeftMs: () => 1e9,
      }
      const { outcome } = await job.test(
        plans.find(({ description }) => title.test(description)),
        context,
      )
      return t.equal(outcome, 'passed', 'a symptom that turns out to vary is no finding')
    }
    const missed = (through) => test({ point: { fault: 'missed-event', change: 5, through } })
    t.equal(await missed(5), 'passed', 'a deletion that waits for its finalizer can be missed')
    t.equal(await missed(6), 'not-reached', 'a span that it cuts short does not pass')
  })
