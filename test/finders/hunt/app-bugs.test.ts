/** One planted bug for each fault and oracle that the Widget operators do not need. app-correct.test.ts hunts the fixed version. */
import t from 'tap'
import { titleOf } from '../../../src/finders/hunt/search/plans.js'
import { htmlReport, hunt, junitReport, textReport } from '../../../src/library/hunt.js'
import { app, base, createApp, huntUntilFinding, needsPython, python, repaint, savedPlan, workload } from './fixtures.js'

t.setTimeout(1_200_000)
const [plain, withPod] = [createApp(), createApp({ replicas: 1 })]
const planOf = (point) => ({ kind: 'HuntPlan', point })

for (const [bug, steps, report] of [
  ['cached-count', [withPod], /objects of kind Pod instead of 1.*The watch of pods stopped/s],
  ['logged-error', [plain], /- status.phase: "Ready".*"update widgets.example.com\/status" fails with 429/s],
  ['final-429', [plain], /ConfigMap default\/demo is missing.*fails with 429/s],
  ['error-as-absent', [plain], /Secret default\/demo has a generated value that was replaced.*"get secrets" fails with 500/s],
  ['ignored-deletion', [plain], /Secret default\/demo is missing.*Another client deleted.*--allow-drift/s],
  ['late-generation', [plain, repaint], /- data.color: "blue"\s+\+ data.color: "red".*until the next change was made/s],
  ['skip-in-rollout', [withPod, { wait: 'widget/demo', for: 'Ready' }, repaint], /\+ data.color: "red".*New pods stay pending/s],
  ['split-password', [plain], /copy of a generated value.*data.url \(a copy of Secret default\/demo: data.password\)/s],
])
  t.test(`its plan finds the ${bug} bug`, { ...needsPython }, async (t) => {
    t.match(textReport(await hunt({ ...base, command: app(bug), workload: steps, plan: savedPlan(bug) })), report)
  })

for (const [command, steps, bugs] of [
  [python, workload, ['half-created', 'blind-retry', 'dropped-conflict']],
  [app(), [withPod, repaint], ['cached-count', 'logged-error', 'final-429', 'error-as-absent', 'late-generation', 'split-password']],
])
  t.test(`a hunt does not leave out the points of ${bugs.join(', ')}`, { ...needsPython }, async (t) => {
    const { points, hidden } = await hunt({ ...base, command, workload: steps, budgetMs: 1 })
    t.ok(hidden.some(({ filter, count }) => filter === 'second-server-error' && count > 0))
    for (const bug of bugs) t.ok(points.map(({ id }) => id).includes(titleOf(savedPlan(bug)).id), bug)
  })

t.test('an edit that is not repaired is found, unless it is allowed', { ...needsPython }, async (t) => {
  const options = { ...base, command: app('create-only'), workload: [plain], faults: ['drift'], allowDrift: ['Secret', 'Service'] }
  const result = await hunt(options)
  t.match(
    textReport(result),
    /Edit data.color of ConfigMap.*\+ data.color: "red-edited".*Service matches no drift.*1 finding in 2 fault points/s,
  )
  const allowed = await hunt({ ...options, allowDrift: ['Secret/de*', 'ConfigMap:data'] })
  t.same(
    [allowed.outcome, allowed.points.map(({ description }) => description)],
    ['passed', ['Delete ConfigMap default/demo (after change 1)']],
  )
})

t.test('a restart that generates a new password is found, and no report shows a password', { ...needsPython }, async (t) => {
  const result = await hunt({ ...base, command: app('new-password'), workload: [plain], faults: ['restart'] })
  t.match(textReport(result), /Secret default\/demo has a generated value that was replaced\n.* - data.password: "<secret>"/s)
  t.ok(result.findings[0].output.includes('the new password is <secret>'))
  t.match(JSON.stringify(result.findings[0].differences), 'db://app:<secret>@demo')
  const { fingerprint: _, digests: __, ...json } = result
  for (const report of [JSON.stringify(json), htmlReport(result), junitReport(result)]) t.notMatch(report, /[0-9a-f]{16}|\w{22}==/)
})

t.test('a cloud resource that is created twice is found', { ...needsPython }, async (t) => {
  const cloud = t.testdir()
  const options = { ...base, env: { CLOUD: cloud }, workload: [plain], reset: ['sh', '-c', 'rm -f "$0"/*', cloud] }
  const plan = planOf({ fault: 'crash-before', change: 1, request: 'update widgets.example.com/status', occurrence: 1 })
  const listed = await hunt({ ...options, command: app('double-bucket'), plan, check: ['ls', cloud] })
  t.match(textReport(listed), /Outside resource "[0-9a-f]{16}" leaked/)
  t.match(listed.checked.join(), /the workload changed (?![^)]*Check)/, 'the result of the command is not a kind')
  const check = ['sh', '-c', 'test "$(ls "$0" | wc -l)" = 1', cloud]
  const asserted = await hunt({ ...options, command: app('double-bucket'), plan, check })
  t.match(textReport(asserted), '+ exit: "exited with code 1"')
  await t.rejects(hunt({ ...options, command: app(), plan, check: ['no-such-check'] }), { code: 'CheckFailed', message: /ENOENT/ })
})

for (const listing of ['consistent', 'streamed'])
  t.test(`a stale view reaches a client whose list is ${listing}`, { ...needsPython }, async (t) => {
    const options = { ...base, env: { LISTING: listing }, workload }
    const found = await huntUntilFinding({ ...options, command: [...python, 'trusted-cache'], faults: ['stale-view'] })
    t.match(textReport(found), /ConfigMap default\/demo was deleted and created again.*standby replica/s)
    const fixed = await hunt({ ...options, command: python, plan: found.findings[0].plan })
    t.equal(fixed.outcome, 'passed', textReport(fixed))
  })
