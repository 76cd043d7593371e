/** Several replicas of a command, with leader election and a pod's environment. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { base, interpreter, needsPython, operators, widget } from './fixtures.js'

t.setTimeout(900_000)
const hasNamespaces = spawnSync('unshare', [process.getuid?.() === 0 ? '-m' : '-Urm', 'true']).status === 0
const needs = { ...needsPython, skip: needsPython.skip || (!hasNamespaces && 'inCluster needs the mount namespaces of Linux') }
const workload = [{ apply: widget }, { patch: 'widget/demo', merge: { spec: { size: 2 } } }]
const elected = (bug: string) => ({
  ...base,
  command: [interpreter, '-S', join(operators, '../leader-operator.py'), bug],
  inCluster: true,
  replicas: 2,
})
const planOf = (fault: string, change: number) => ({ kind: 'HuntPlan', description: fault, point: { fault, change } })

t.test('a deposed leader that keeps writing is found', { ...needs }, async (t) => {
  const result = await hunt({ ...elected('zombie'), workload: workload.slice(0, 1), plan: planOf('deposed-leader', 1) })
  t.match(result.findings, [{ failures: [{ check: 'DeposedLeaderWrote', message: /create secrets/ }] }], textReport(result))
})

t.test('a standby that fills its cache before it leads is found', { ...needs }, async (t) => {
  const result = await hunt({ ...elected('early-cache'), workload, plan: planOf('hand-over', 2) })
  t.match(result.findings, [{ differences: [{ object: /^Secret/, type: 'extra' }] }], textReport(result))
})

t.test('two correct replicas pass', { ...needs }, async (t) => {
  const faults = ['hand-over', 'deposed-leader', 'crash-after', 'lost-response']
  const result = await hunt({ ...elected('none'), workload, faults })
  t.equal(result.outcome, 'passed', textReport(result))
  t.same(new Set(result.points.map(({ fault }) => fault)), new Set(faults))
})
