/** The text of a hunt's report, and its replay command. No cluster runs here. */
import t from 'tap'
import { HuntOutput } from '../../../src/cli/hunt-output.js'
import { replayCommand } from '../../../src/cli/hunt-replay.js'
import { textOf } from '../../../src/faults/verdicts/report/text.js'
import { huntReport, plansOf } from '../../../src/finders/hunt/report/report.js'

const plan = { kind: 'HuntPlan', point: { fault: 'crash-after', change: 1 } }
const evidence = {
  differences: [{ object: 'ConfigMap default/a', type: 'changed', fields: [{ path: 'data.color', expected: '"red"', actual: '"blue"' }] }],
  failures: [],
  steps: ['apply a', 'patch a', 'delete a'],
  timeline: [
    { atMs: 1, source: 'fault', kind: 'fault', message: 'Killed the operator' },
    { atMs: 2, source: 'workload', kind: 'change', message: 'Change 3: delete a' },
  ],
  output: ['a line of the log'],
}
const point = { id: 'a', fault: 'crash-after', description: 'Crash after x', symptoms: ['ConfigMap default/a: data.color'] }
const finding = { ...point, ...evidence, id: 'interrupted-0123456789ab', harm: 'misconfiguration', plan: { ...plan, omitChanges: [1] } }
const empty = { command: [], findings: [], points: [], varying: [], notes: [], checked: [], notChecked: [], durationMs: 1 }
const textFor = (result, options?) =>
  textOf(
    huntReport({ ...empty, ...result }, (name) => `replay ${name}`),
    options,
  )

t.test('a finding has what is wrong, the steps that it needs, the evidence and the replay command, in this order', async (t) => {
  const result = { outcome: 'failed', findings: [finding], repairWaitMs: 30_000 }
  const steps = /Steps: +Change 2: patch a\n +Fault: Crash after x\n +Change 3: delete a\n/.source
  const text = textFor(result)
  t.match(text, new RegExp(`^ConfigMap default/a differs\n.*${steps}.*"red".*Killed the operator.*within 30 ?s.*replay finding-1`, 's'))
  t.notMatch(text, 'a line of the log')
  t.match(textFor(result, { verbose: true }), 'a line of the log')
})

t.test('a failure that was seen once has the same parts, once for its symptoms, and says what would confirm it', async (t) => {
  const seen = { ...point, outcome: 'unconfirmed', plan, doubt: 'overloaded' }
  const result = {
    outcome: 'inconclusive',
    points: [
      { ...seen, id: 'b', description: 'Crash after y' },
      { ...seen, evidence },
    ],
  }
  const text = textFor(result)
  t.match(
    text,
    /^Unconfirmed: ConfigMap default.a differs\n.*Crash after x.*"blue".*Killed.*Crash after y.*quieter machine.*replay unconfirmed-1/s,
  )
  t.equal(text.match(/^Unconfirmed/gm).length, 1)
  t.same([...plansOf({ ...empty, ...result })], [['unconfirmed-1', plan]])
})

t.test('an unconfirmed point of an earlier release has only its symptoms', async (t) => {
  const text = textFor({ outcome: 'inconclusive', points: [{ ...point, outcome: 'unconfirmed' }] })
  t.match(text, /^Unconfirmed: ConfigMap default.a: data.color\n.*Crash after x.*--resume/s)
  t.notMatch(text, 'Replay')
})

t.test('a pass is short, and names its faults in words', async (t) => {
  const points = ['crash-after', 'crash-before', 'stale-view'].map((fault) => ({ ...point, fault, outcome: 'passed' }))
  const many = Array.from({ length: 30 }, (_, i) => `a limit that has the number ${i}`)
  const text = textFor({ outcome: 'passed', points, checked: many, notChecked: many, varying: many })
  t.match(text.split('\n'), [/^Checked: .*crashes \(2\), stale caches \(1\)/, /^Not checked: /, /1$/, /2$/, /27 more/, /^Outcome: passed/])
})

t.test('the replay command keeps the flags that describe the operator, and no credential', async (t) => {
  const search = { faults: ['drift'], jobs: 4, budget: 600_000, resume: true, junit: 'a.xml', out: 'hunt-results', ignore: [] }
  const flags = { manifests: ['a.yaml', 'b c.yaml'], inCluster: true, nodes: 3, settle: 160, repairTimeout: 2_000, ...search }
  t.equal(
    replayCommand(flags, ['bin/manager', '-v'], 'p.yaml', false),
    "troupe hunt --manifests a.yaml --manifests 'b c.yaml' --in-cluster --nodes 3 --settle 160ms --repair-timeout 2s --plan p.yaml -- bin/manager -v",
  )
  const secret = { check: 'PASSWORD=correct-horse ./list', set: ['seed=battery-staple'] }
  t.match(replayCommand(secret, [], 'p.yaml', false), "--check 'PASSWORD=<secret> ./list' --set seed=battery-staple --plan")
  t.notMatch(replayCommand(secret, [], 'p.yaml', true), /horse|staple/)
})

t.test('the JSON may be uploaded, so its replay command is that of a saved report', async (t) => {
  const flags = { set: ['seed=battery-staple'] }
  const output = new HuntOutput({ resultFile: 'result.json', replayCommand: (file, _, isSaved) => replayCommand(flags, [], file, isSaved) })
  const writes = t.capture(process.stdout, 'write', () => true)
  output.print({ ...empty, outcome: 'failed', findings: [finding] }, { json: true }, undefined)
  writes.restore()
  t.match(writes.args()[0][0], /--set \S*seed=<secret>/)
})
