/** The HTML report of a manifest check, and its chart. */
import t from 'tap'
import { podChart } from '../../../src/finders/manifests/report/chart.js'
import { manifestReportHtml } from '../../../src/finders/manifests/report/formats.js'
import { clockTime, compressedAxis } from '../../../src/finders/manifests/report/time-axis.js'
import { madeUpFinding, madeUpResult, madeUpRun } from '../../support/manifest-results.js'

const run = madeUpRun()
const figuresOf = (html: string) => html.match(/<figure>.*?<\/figure>/gs) ?? []
const rowsOf = (chart: string) =>
  Object.fromEntries(
    chart
      .split('<g class="row"')
      .slice(1)
      .map((row) => [/<title>(.*?)</.exec(row)[1], row]),
  )

t.test('shows every part of a result', async (t) => {
  const location = { file: 'templates/app.yaml', line: 9, renderedBy: 'helm' }
  const result = madeUpResult(run, {
    findings: [madeUpFinding(run, { accepted: 'staging only', location }), madeUpFinding(run)],
    notes: [madeUpFinding(run, { location: { file: 'objects' }, workloads: [] })],
    accepted: [{ id: 'other', reason: 'known', status: 'untested', gap: 'no drain ran' }],
  })
  const html = manifestReportHtml(result, { replayOf: ({ replay }) => `troupe sim --seed ${replay.seed}` })
  t.match(html, /Failed: .*1 finding, 1 accepted, 1 note/)
  t.match(
    html,
    /app\.yaml:17.*spec\.template\.spec\.affinity.*node-1 stops.*fits no node.*Use a preferred.*troupe sim --seed 1.*no-recovery\/default/s,
  )
  t.match(html, /Findings that do not fail it.*line 9 of helm's output.*staging only.*Notes.*>objects<.*Untested entry.*no drain ran/s)
  t.match(html, /Assumed.*default\/tls.*Checked.*every drain.*Not checked.*container images/s)
  t.equal(html.match(/class="finding failing"/g).length, 1)
  t.equal(figuresOf(html).length, 3, 'a note without workloads has no chart')
  t.notMatch(html, /undefined|NaN|Infinity|Not shown|<script|href=|src=/)
  t.match(manifestReportHtml(result, { replayHint: 'pipe them' }), /seed&quot;:&quot;1.*drain.*\n\(pipe them/)
  const empty = { seed: '1', phases: [], nodes: [], pods: [] }
  t.match(
    manifestReportHtml({ ...result, outcome: 'inconclusive', findings: [], timelines: [empty] }),
    /Inconclusive: container images.*none to draw/s,
  )
})

t.test('a finding has the chart of its own run and workloads', async (t) => {
  const other = madeUpRun({ nodes: 4, seed: '2' })
  const result = madeUpResult(run, { findings: [madeUpFinding(other, { timeline: 1 })], timelines: [run, other] })
  const [own, overview] = figuresOf(manifestReportHtml(result))
  const rows = rowsOf(own)
  t.same(Object.keys(rows), ['node-1', 'node-4', 'node-2', 'node-3', 'Unscheduled'], 'by zone')
  t.match(rows['node-1'], /class="cordoned".*class="stopped".*app0-pod-0 /s)
  t.notMatch(rows['node-2'], /class="(stopped|pending)"|app0-pod-0 /)
  t.match(rows.Unscheduled, 'app0-waiting')
  t.notMatch(own, 'app1-pod')
  t.match(overview, /seed 1.*>Drain node-2<.*app1-pod/s)
  const lost = { name: 'lost', workload: 'Pod default/lost', node: 'absent', states: [{ atMs: 5, state: 'starting' }] }
  t.match(rowsOf(podChart({ ...run, pods: [lost] })).absent, 'class="starting"')
})

t.test("a finding's chart ends with its story", async (t) => {
  const chart = podChart(run, madeUpFinding(run, { story: [{ atMs: run.nodes[0].states[1].atMs, text: 'The drain is blocked.' }] }))
  t.match(chart, /class="cordoned".*Not shown: the run after the story/s)
  const [evictedLater] = /<title>app0-pod-6 .*?<\/g>/s.exec(rowsOf(chart)['node-1'])
  t.notMatch(evictedLater, 'terminating')
})

t.test('the axis keeps a burst visible between idle minutes', async (t) => {
  const x = compressedAxis([0, 600_000], [300_000, 300_005], 100)
  t.same([x(-1), x(600_001)], [0, 100])
  t.ok(x(300_005) - x(300_000) > 5)
  t.ok(x(300_000) > 30, 'a longer wait is still wider')
  t.same([59_999.7, 365_120].map(clockTime), ['1:00.000', '6:05.120'])
})

t.test("users' text stays text", async (t) => {
  const result = madeUpResult(run, {
    notes: [madeUpFinding(run, { accepted: 'a' })],
    accepted: [{ id: 'a', reason: 'b', status: 'stale' }],
  })
  const marked = JSON.parse(JSON.stringify(result), (key, value) =>
    typeof value === 'string' && !['state', 'outcome'].includes(key) ? `'"<u>${value}` : value,
  )
  for (const options of [{}, { replayOf: () => '<u>', replayHint: '<u>' }]) {
    const html = manifestReportHtml(marked, options)
    t.equal(figuresOf(html).length, 3)
    t.notMatch(html, /<u\b|'"/)
  }
})

t.test('a large result has a bounded page, which says what it leaves out', async (t) => {
  const large = madeUpRun({ nodes: 50, workloads: 25, replicas: 20, restarts: 4 })
  t.ok(large.pods.length > 3_000)
  const findings = Array.from({ length: 100 }, (_, i) => madeUpFinding(large, { workloads: [`Deployment default/app${i % 25}`] }))
  const html = manifestReportHtml(madeUpResult(large, { findings }))
  const figures = figuresOf(html)
  t.ok(html.length < 2_000_000, `${html.length} characters`)
  t.equal(figures.length, 101)
  t.match(figures[0], /Not shown: the start of the run; 38 nodes with \w+ of these pods/)
  t.match(rowsOf(figures[0])['node-1'], 'class="stopped"')
  t.match(figures[100], /too many pods to draw each.*the titles of \d+ narrow phases/)
  t.equal(Object.keys(rowsOf(figures[100])).length, 51)

  const story = Array(100).fill(madeUpFinding(run).story[1])
  const many = Array(250).fill(madeUpFinding(run, { story, message: 'x'.repeat(50_000) }))
  const capped = manifestReportHtml(madeUpResult(run, { findings: many, notes: many }))
  t.ok(capped.length < 5_000_000, `${capped.length} characters`)
  for (const part of ['Not shown: 50 more', 'Not shown: 70 lines', '49000 more characters', 'This chart is left out'])
    t.ok(capped.includes(part), part)
})
