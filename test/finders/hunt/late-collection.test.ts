/** A Widget is deleted and created again while its old dependents still exist. */
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { app, base, createApp, needsPython, repaint } from './fixtures.js'

t.setTimeout(600_000)
const optionsOf = (spec) => ({
  ...base,
  workload: [createApp(spec), { delete: 'widget/demo' }, createApp(spec)],
  faults: ['late-collection'],
})

t.test('an operator that mistakes the old dependents for those of the new Widget is found', needsPython, async (t) => {
  const result = await hunt({ ...optionsOf({}), command: app('ignored-deletion') })
  t.match(textReport(result), /garbage collector is late in "delete widget\/demo".*is missing/s)
})

t.test('an operator that creates the dependents again passes', needsPython, async (t) => {
  const result = await hunt({ ...optionsOf({ replicas: 1 }), command: app() })
  t.match(result, { outcome: 'passed', points: [{ effects: [{ measured: 3 }] }] }, 'passed', { report: textReport(result) })
})

t.test('without a deletion, the fault is never reached and the hunt is inconclusive', needsPython, async (t) => {
  const plan = { kind: 'HuntPlan', point: { fault: 'late-collection', change: 2 } }
  const result = await hunt({ ...base, command: app(), workload: [createApp(), repaint], plan })
  t.match(result, { outcome: 'inconclusive', points: [{ outcome: 'not-reached' }] })
})
