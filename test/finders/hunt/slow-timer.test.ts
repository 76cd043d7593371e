/**
 * A wrong state that a restart repairs gets a longer wait for a timer, unless it follows an error that was never retried. The
 * times are scaled down.
 */
import { join } from 'node:path'
import t from 'tap'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { openTestbed } from '../../../src/finders/hunt/drivers/testbed.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { Baseline } from '../../../src/finders/hunt/search/baseline.js'
import { Job } from '../../../src/finders/hunt/search/job.js'
import { RepairTimer } from '../../../src/finders/hunt/search/repair-timer.js'
import { readWorkload } from '../../../src/finders/hunt/workload.js'
import { interpreter, needsPython, operators } from './fixtures.js'

t.setTimeout(600_000)
const create = { apply: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'source' }, data: { value: 'a' } } }
const wait = { wait: 'configmap/copy', for: 'exists' }
const plan = { kind: 'HuntPlan', point: { fault: 'lost-response', change: 1, request: 'patch configmaps', occurrence: 1 } }

t.test('only the default times allow the longer wait', async (t) => {
  const slowMs = (options) => new RepairTimer(resolveSettings({ command: ['x'], workload: [create], ...options })).slowTimeoutMs
  t.same([{}, { recoveryMs: 9_000 }, { recoveryMs: 1_000 }, { repairTimeoutMs: 75_000 }].map(slowMs), [330_000, 330_000, 0, 0])
})

for (const [title, behaviour, steps, slowTimeoutMs, budgetMs, outcome, note] of [
  ['a slow timer passes', 'finishes-slowly', [create], 30_000, Infinity, 'passed', /repairs some faults on a timer/],
  ['also during a wait step', 'finishes-slowly', [create, wait], 30_000, Infinity, 'passed', /repairs some faults on a timer/],
  ['no timer is a finding', 'half-retries', [create], 2_000, Infinity, 'failed', /^$/],
  ['a budget that allows no further wait makes no finding', 'finishes-slowly', [create], 30_000, 100, 'unconfirmed', /^slow-timer$/],
  ['nor does one that allows a part of it', 'half-retries', [create], 30_000, 1_500, 'unconfirmed', /^slow-timer$/],
  ['a timer within that part passes', 'finishes-slowly', [create], 300_000, 30_000, 'passed', /repairs some faults on a timer/],
  ['no new attempt is a finding within any budget', 'gives-up', [create], 3_600_000, 100, 'failed', /no new attempt within 400 ms/],
  ['also if a step waits for it', 'gives-up', [create, wait], 3_600_000, 3_000_000, 'failed', /no new attempt within 400 ms/],
  ['what a restart does not repair gets no such wait', 'trusts-draft', [create], 3_600_000, 3_000_000, 'failed', /^$/],
])
  t.test(title, { ...needsPython }, async (t) => {
    const command = [interpreter, '-S', join(operators, 'follower.py'), behaviour, join(t.testdir(), 'log')]
    const settings = resolveSettings({ command, workload: steps, settleMs: 100, recoveryMs: 200, repairTimeoutMs: 400 })
    const testbed = await openTestbed(settings, createSystemClock())
    t.teardown(() => testbed.cluster.stop().finally(() => testbed.operator.stop()))
    const baseline = new Baseline(testbed)
    Object.assign(baseline.timer, { slowTimeoutMs })
    const job = new Job({ ...testbed, workload: await readWorkload(steps, { readManifests: (objects) => objects }) }, baseline, undefined)
    baseline.add(await job.runner.record())
    const suspicions = []
    const context = {
      begun: new Set(),
      isKnown: () => false,
      claim: () => true,
      onSuspect: (_, evidence) => suspicions.push(evidence),
      onConfirming() {},
      budgetLeftMs: () => budgetMs,
    }
    const tested = await job.test(plan, context)
    t.equal(tested.outcome, outcome)
    const failures = tested.evidence?.failures.map(({ message }) => message) ?? []
    t.match([...tested.notes, ...baseline.timer.notes(), ...failures, tested.doubt ?? []].flat().join('\n'), note)
    const [duringWait, afterRun] = suspicions
    t.match(
      [duringWait, afterRun],
      Array(2).fill({ differences: [{ object: 'ConfigMap default/copy' }] }),
      'it is reported during the wait',
    )
    t.match(duringWait.timeline.map(({ source }) => source).join(), 'fault')
    t.equal(baseline.timer.waitMs, 0, 'runs with known symptoms do not wait for a slow timer')
  })
