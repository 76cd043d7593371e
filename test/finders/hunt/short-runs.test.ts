/** Runs that cover only the faulted change, and repairs on a timer. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { interpreter, needsPython, operators } from './fixtures.js'

t.setTimeout(1_200_000)
const set = (value) => ({ apply: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'source' }, data: { value } } })
const base = { faults: ['lost-response'], settleMs: 160, recoveryMs: 300, repairTimeoutMs: 600, shrink: false, jobs: 1 }

/** `lives` has the values that each process saw. */
function test(title, behaviour, values, options, check) {
  t.test(title, { ...needsPython }, async (t) => {
    const log = join(t.testdir(), 'log')
    const progress = []
    const command = [interpreter, '-S', join(operators, 'follower.py'), behaviour, log]
    const result = await hunt({ ...base, command, workload: [...values].map(set), onProgress: (one) => progress.push(one), ...options })
    check(t, { ...result, progress, report: textReport(result, { verbose: true }), lives: readFileSync(log, 'utf8').trim().split('\n') })
  })
}

test('a short run covers one change, and the result says so', 'correct', 'abcd', {}, (t, { lives, report, progress }) => {
  t.same([...new Set(lives)].sort(), ['a', 'ab', 'abcd', 'bc', 'cd'])
  t.match(report, /Not checked: .*the whole workload: 7 short runs .*\(--whole-runs makes all\).*\nOutcome: passed/s)
  t.same([progress[0].remainingMs, progress.at(-1).remainingMs > 0], [undefined, true], 'the time left is known after a point')
})

for (const options of [{ wholeRuns: true }, { reset: ['true'] }])
  test(`with ${Object.keys(options)}, damage that shows at a later change is found`, 'hangs-after-b', 'abc', options, (t, { report }) => {
    t.match(report, /Fault: .*change 2.*\nOutcome: failed/s)
    t.notMatch(report, 'short run')
  })

test('a restart gets a whole run', 'correct', 'abc', { faults: ['restart'] }, (t, { points }) =>
  t.same(
    points.map(({ outcome, isShort }) => [outcome, isShort]),
    Array(3).fill(['passed', undefined]),
  ),
)

for (const behaviour of ['remembers', 'retries-if-it-saw-a'])
  test(`what only a checkpoint causes is no finding: ${behaviour}`, behaviour, 'abc', {}, (t, { report }) =>
    t.match(report, /acted differently when it was started just before change 3.*\nOutcome: passed/s),
  )

test('symptoms are confirmed once, by a whole run', 'gives-up', 'abcd', { jobs: 2 }, (t, { findings, points, progress }) => {
  t.same([findings.length, points.filter(({ outcome }) => outcome === 'failed').length], [2, 4], 'the copy is missing, or outdated')
  t.equal(progress.filter(({ phase }) => phase === 'confirming').length, 2)
  for (const { timeline } of findings) t.match(timeline.find(({ source }) => source === 'workload').message, 'Change 1')
})

for (const waits of [[], [{ wait: 'configmap/copy', for: 'exists' }]]) {
  const options = { workload: [set('a'), ...waits], repairTimeoutMs: undefined }
  test(`a repair on a timer passes, with ${waits.length} wait steps`, 'retries-late', '', options, (t, { report }) =>
    t.match(report, /repairs some faults on a timer.*\nOutcome: passed/s),
  )
}

test('a repair that never comes is a finding', 'gives-up', 'a', {}, (t, { report }) => {
  t.match(report, /copy is missing.*no new attempt within 600 ms.*raise --repair-timeout.*\nOutcome: failed/s)
  t.notMatch(report, 'repairs some faults')
})

test('a repair that needs the application is inconclusive with simulated pods', 'needs-application', 'a', {}, (t, { report }) =>
  t.match(report, /Not reached: .*may need real pods.*\nOutcome: inconclusive/s),
)

for (const [title, point] of [
  [
    'a repair that needs the application, as a later change does',
    { fault: 'lost-response', change: 1, request: 'patch configmaps', occurrence: 1 },
  ],
  ['work that is deferred until a change that needs the application', { fault: 'missed-event', change: 2, through: 3 }],
])
  test(`inconclusive: ${title}`, 'needs-application', 'abc', { faults: undefined, plan: { kind: 'HuntPlan', point } }, (t, { report }) =>
    t.match(report, /Not reached: .*may need real pods.*\nOutcome: inconclusive/s),
  )

test('a connection that also fails without faults excuses no missing object', 'always-misses-application', 'a', {}, (t, { report }) =>
  t.match(report, /copy is missing.*\nOutcome: failed/s),
)
