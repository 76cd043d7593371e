/** Which step an outage counts for, and how the reports show lost writes. In virtual time. */
import t from 'tap'
import { applicationOf } from '../../src/faults/application.js'
import { bandsOf } from '../../src/faults/report/charts.js'
import { historyReport } from '../../src/faults/report/history-report.js'
import { htmlOf } from '../../src/faults/verdicts/report/html.js'
import { reportHtml, reportText } from '../support/chaos-reports.js'
import { op, read } from './history-support.js'
import { scriptedStage } from './scripted-stage.js'

t.test('a step has the whole of an outage that it can have begun, and its own part of any other', async (t) => {
  // The fault is confirmed at 20 s, and the first request that fails begins at 16 s.
  for (const [title, usualMs, failedAfterMs, tookMs, isCaused] of [
    ['a slow request that the fault cuts off', 4_500, 4_100, 0, true],
    ['a slow injection', 10, 10, 4_200, true],
    ['a slow request that failed before the fault', 4_500, 500, 0, false],
    ['a quick request that hung before the fault', 10, 4_100, 0, false],
  ]) {
    const events = [
      { type: 'injected', step: 's', id: '1', actors: ['a'], atMs: 20_000, tookMs },
      { type: 'healed', id: '1', atMs: 25_000 },
    ]
    const samples = [
      ...[0, 5_000, 26_000].map((atMs) => ({ atMs, ms: usualMs, ok: true })),
      { atMs: 16_000, ms: failedAfterMs, ok: false },
      { atMs: 22_000, ms: 1, ok: false },
    ]
    const { steps, withoutFaults } = applicationOf({ plan: { probes: [] }, events, lengthMs: 40_000 }, 0, [{ source: 'c', samples }])
    t.same(
      [steps[0], withoutFaults].map(({ operations }) => operations[0].longestOutageMs),
      isCaused ? [10_000 + usualMs, 0] : [5_000, 10_000 + usualMs],
      title,
    )
  }
})

/** A client adds the time to a set every 50 ms. `change` turns the elements into its last read. */
function run(change) {
  const { stage, clock, wait, run } = scriptedStage()
  stage.command = async (_command, { onOutput, closeStdin }) => {
    const print = (events) => onOutput(events.map((event) => `${JSON.stringify(event)}\n`).join(''), 'stdout')
    const added = []
    for (; !closeStdin.aborted; await wait(50)) {
      added.push(clock.monotonic())
      print(op('add', added.at(-1)))
    }
    print(op('read', change(added)))
    return 0
  }
  const steps = [{ name: '<u>', at: '2s', fault: { type: 'kill', actors: 'scheduler' } }]
  return run({ steps, clients: [{ name: 'c', model: 'set', command: 'c' }] })
}

t.test('the reports lead with lost writes, and draw them against the faults', async (t) => {
  const result = await run((added) => added.filter((ms) => ms < 1_000 || ms >= 2_000))
  const [client] = result.clients
  t.match(
    reportText(result),
    /^20 of \d+ acknowledged writes were lost.*\nApplication: +acknowledged writes lost: 20 of.*\nOutcome: failed/s,
  )
  t.match(reportHtml(result), /Failed: 20 of \d+ acknowledged writes were lost.*<circle class="lost"/s)
  for (const html of [reportHtml(result), htmlOf(historyReport('h', client, read('set', [client.history])))]) {
    const xs = (kind) => [...html.matchAll(new RegExp(`<rect class="${kind}" x="([\\d.]+)`, 'g'))].map(([, x]) => Number(x))
    t.match(html, /<div class="cards"><div class="alarm"><b>20 of/)
    t.ok(Math.abs(xs('fault')[0] - xs('lost').at(-1)) < 25, 'the loss ends at the fault')
    t.notMatch(html, /<u>/)
  }
})

t.test('the reports claim no loss where there is none', async (t) => {
  const invented = reportHtml(await run((added) => [...added, -1]))
  t.match(invented, /class="alarm"><b>1 of 1<\/b><span>clients that read wrong data.*<circle class="lost"/s)
  t.notMatch(invented, /writes lost|Lost writes/)
  t.notMatch(reportHtml(await run((added) => added)), /class="(alarm|lost)"/)
})

t.test('a fault is drawn from the start of its injection', async (t) => {
  const events = [
    { type: 'injected', step: 's', id: '1', fault: { type: 'kill', actors: ['a'] }, actors: ['a'], atMs: 9_000, tookMs: 4_000 },
  ]
  t.equal(bandsOf({ plan: { steps: [] }, events, recoveries: [], lengthMs: 10_000 })[0].fromMs, 5_000)
})
