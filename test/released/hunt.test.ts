/** The plans of commit 3b4467b reproduce their findings, a hunt of 0bc0581a resumes, and the findings of 86567b78 keep their ids. */
import { join } from 'node:path'
import t from 'tap'
import { readAccepted } from '../../src/finders/hunt/search/accepted.js'
import { symptomOfKey } from '../../src/finders/hunt/search/finding-id.js'
import { Findings } from '../../src/finders/hunt/search/findings.js'
import { readPlan } from '../../src/finders/hunt/search/plans.js'
import { migrateResult } from '../../src/finders/hunt/stored-result.js'
import { readDocument } from '../../src/kubernetes/client/drivers/user-file.js'
import { htmlReport, junitReport, mergeHunts, textReport } from '../../src/library/hunt.js'
import { interpreter, needsPython } from '../finders/hunt/fixtures.js'
import { huntIn } from './run-hunt.js'
import { unpack } from './unpack.js'

t.setTimeout(600_000)

const plans = unpack('3b4467b-plans')

t.test('each shape of point is read whole', async (t) => {
  for (const bug of ['half-created', 'trusted-cache', 'edge-triggered'])
    t.strictSame(
      await readPlan(join(plans.dir, bug, 'finding-1.yaml'), { readDocument }),
      plans.json(`${bug}/result.json`).findings[0].plan,
    )
})

t.test('a plan reproduces its finding', needsPython, async (t) => {
  const bug = 'half-created'
  const [old] = plans.json(`${bug}/result.json`).findings
  const flags = `--workload ${bug}/workload.json --plan ${bug}/finding-1.yaml`
  const [found] = (await huntIn(plans.dir, flags, [interpreter, '-S', 'widget.py', bug])).findings
  const summary = ({ plan, differences }) => [plan.point, differences.map(({ object, type }) => `${object} ${type}`)]
  t.strictSame(summary(found), summary(old))
})

t.test('the reports take a result of 3b4467b', async (t) => {
  for (const report of [textReport, htmlReport, junitReport])
    for (const part of ['ConfigMap default/demo', 'Troupe 0.1.0', 'interrupted-1528061aede2', 'without their harm'])
      t.match(report(plans.json('half-created/result.json')), part)
})

t.test('a stored `verdict` is read as the `outcome`', async (t) => {
  const mergeable = [
    unpack('0bc0581a-hunt').json('hunt-results/hunt-result.json'),
    unpack('86567b78-hunt').json('blind-retry/hunt-result.json'),
  ]
  for (const old of [plans.json('half-created/result.json'), ...mergeable]) {
    const result = migrateResult(old)
    t.same([result.outcome, 'verdict' in result], ['failed', false])
    t.match(textReport(old), /^Outcome: failed /m)
    for (const line of old.checked ?? []) t.match(textReport(old, { verbose: true }), line)
  }
  for (const old of mergeable) t.has(mergeHunts([old]), { outcome: 'failed', points: old.points })
})

t.test('a resumed hunt keeps its points and findings', needsPython, async (t) => {
  const { dir, json } = unpack('0bc0581a-hunt')
  const old = json('hunt-results/hunt-result.json')
  const { points, findings, notes } = await huntIn(dir, '--workload workload.json --faults crash-after --resume', old.command)
  t.strictSame(
    { points, findings },
    { points: old.points, findings: [{ id: 'interrupted-1528061aede2', harm: 'data-loss', ...old.findings[0] }] },
  )
  t.match(notes.join('\n'), `Resumed: ${old.points.length} points`)
  t.match(notes.join('\n'), 'without their harm')
})

// accepted.test.ts finds them again in real hunts.
t.test('the symptoms and plans of 86567b78 give the ids in its file of accepted findings', async (t) => {
  const { dir, json } = unpack('86567b78-hunt')
  const entries = await readAccepted(join(dir, 'hunt-accepted.yaml'), readDocument)
  t.strictSame(
    entries,
    json('accepted/hunt-result.json').accepted.map(({ status: _, gap: __, ...entry }) => entry),
  )
  const ids = []
  for (const { bug } of json('hunts.json'))
    for (const [i, old] of json(`${bug}/hunt-result.json`).findings.entries()) {
      const plan = await readPlan(join(dir, bug, `finding-${i + 1}.yaml`), { readDocument })
      t.strictSame(plan, old.plan, bug)
      const found = new Findings([], { accepted: entries, failOn: 'unrepaired-edit', varies: () => false })
      found.add(plan, old.symptoms.map(symptomOfKey), {})
      ids.push(found.list().find(({ accepted }) => accepted)?.id)
    }
  t.strictSame(ids.sort(), entries.map(({ id }) => id).sort())
})
