/** Runs the audit of settled() (see audit.ts) on one generated sequence, and shows that the audit notices a wrong result of settled(). */
import t from 'tap'
import type { Settled } from '../../../src/kubernetes/client/barrier.js'
import { pods } from '../../../src/kubernetes/client/resources.js'
import { podOf } from '../../support/simulated-cluster.js'
import { directed } from './directed.js'
import { auditSequence } from './sequence.js'

t.setTimeout(600_000)

directed('the audit finds a wrong result', { nodes: 1 }, async ({ t, audit, hand, create }) => {
  // Each entry but `true` makes the result of settled() wrong in one way, and must cause a finding.
  const falsified: Record<string, (settled: Settled) => Settled> = {
    true: (settled) => settled,
    omitted: (settled) => ({ ...settled, timers: [] }),
    late: (settled) => ({ ...settled, timers: settled.timers.map((timer) => ({ ...timer, inMs: timer.inMs + 500 })) }),
    unfinished: (settled) => ({ ...settled, resourceVersion: '1' }),
  }
  for (const [name, falsify] of Object.entries(falsified)) {
    await create(pods, podOf(name, { command: ['sleep', '3'] }, { restartPolicy: 'Never' }))
    await audit.check(name, 5_000, () => hand.settled().then(falsify))
    t.equal(audit.findings.splice(0).length > 0, name !== 'true', name)
  }
})

t.test('the audit finds no wrong result of settled() in a generated autoscaler sequence', async (t) => {
  const { findings, checked } = await auditSequence('2/autoscaler/0', 20_000)
  t.same(findings, [])
  t.ok(checked.ms > 60_000)
})
