/** A client must recover and read its data back, and the reports show what it saw. In virtual time. */
import t from 'tap'
import { checkHistory } from '../../src/faults/verdicts/histories/check-history.js'
import { HistoryReader } from '../../src/faults/verdicts/histories/history-reader.js'
import { reportHtml, reportJunit, reportText } from '../support/chaos-reports.js'
import { scriptedStage } from './scripted-stage.js'

/** [read, write, the value of write number n, the next state] */
const models = {
  register: ['read', 'write', (n) => n, (_state, value) => value],
  'key-value': ['get', 'append', (n) => `${n},`, (state, value) => (state ?? '') + value],
  set: ['read', 'add', (n) => n, (state, value) => [...(state ?? []), value]],
  counter: ['read', 'add', () => 1, (state, value) => (state ?? 0) + value],
}
const kill = (name, at) => ({ name, at, fault: { type: 'kill', actors: 'scheduler' } })

/**
 * Runs a client of a correct store with the keys a and b. From the second kill on, at about 3 s, `behave` decides each operation: an outcome,
 * 'skip', 'hang', or the milliseconds that it takes.
 */
function run(behave, { model = 'set', keysOf = (_round) => ['a', 'b'], readsAtEnd = false, pauseMs = 210, fromMs = 3_020 } = {}) {
  const { stage, clock, wait, run } = scriptedStage()
  const [read, write, nthValue, apply] = models[model]
  stage.command = async (_command, { onOutput, closeStdin }) => {
    const [data, hung] = [new Map(), new Set()]
    const perform = async (key, value, isLast = false) => {
      const [isRead, ms] = [value === null, clock.monotonic()]
      const how = (ms >= fromMs && behave({ key, isRead, ms, isLast })) || 'ok'
      const process = key + isRead
      if (how === 'skip' || hung.has(process)) return
      const print = (type, value) => onOutput(`${JSON.stringify({ process, type, f: isRead ? read : write, key, value })}\n`, 'stdout')
      print('invoke', value)
      if (how === 'hang') return hung.add(process)
      await wait(typeof how === 'number' ? how : 10)
      if (how === 'fail' || how === 'info') return print(how)
      if (!isRead) data.set(key, apply(data.get(key), value))
      print('ok', value ?? data.get(key) ?? null)
    }
    for (let round = 1; !closeStdin.aborted; round++, await wait(pauseMs))
      for (const key of keysOf(round)) for (const value of [nthValue(round), null]) await perform(key, value)
    for (const key of readsAtEnd ? data.keys() : []) await perform(key, null, true)
    return 0
  }
  return run({
    settle: '20s',
    observe: 0,
    steps: [kill('first', '1s'), kill('second', '3s')],
    clients: [{ name: 'c', model, command: 'c' }],
  })
}

function check(model, text) {
  const reader = new HistoryReader(model)
  reader.write(text)
  return checkHistory(reader)
}
const withoutMarks = (history) => history.replace(/^.*nemesis.*\n/gm, '')

t.test('each model gets the right verdict, and the saved history gets the same', async (t) => {
  const cases = {
    healthy: [() => 'ok', 'passed'],
    'recovers late': [({ ms }) => ms < 22_000 && 'fail', 'passed'],
    'is silent while it reconnects': [({ ms }) => ms < 22_000 && 'skip', 'passed'],
    'one key recovers late': [({ ms, key }) => key === 'a' && ms < 22_000 && 'fail', 'passed'],
    'never recovers': [() => 'fail', 'failed', /did not recover: none of the last \d+ writes.*reads/],
    'writes never recover': [({ isRead }) => !isRead && 'info', 'failed', /\d writes succeeded/],
    'reads never recover': [({ isRead }) => isRead && 'fail', 'failed', /\d reads succeeded/],
    'one key stays read-only': [({ isRead, key }) => !isRead && key === 'a' && 'fail', 'failed', /writes of the key "a"/],
    'one key is not read again': [({ isRead, key }) => isRead && key === 'b' && 'skip', 'inconclusive', /did not read 1 of 2 keys \("b"\)/],
    'goes silent': [() => 'skip', 'inconclusive', /did not read 2 of 2 keys/],
    'gives up writing': [({ isRead, ms }) => !isRead && (ms < 4_000 ? 'fail' : 'skip'), 'inconclusive', /no write succeeded after/],
    'one process hangs': [({ isRead, key }) => !isRead && key === 'a' && 'hang', 'inconclusive', /never completed/],
  }
  for (const model of Object.keys(models))
    for (const [title, [behave, outcome, ...reasons]] of Object.entries(cases)) {
      const { verdict, clients } = await run(behave, { model })
      const { name: _name, history, ...live } = clients[0]
      t.match(verdict, { outcome, reasons }, `${model}: ${title}`)
      if (reasons.length === 0) t.strictSame(verdict.reasons, [], title)
      t.same(await check(model, history), live)
    }
})

t.test('correct clients of other styles pass without using up settle', async (t) => {
  const styles = {
    'reads only at the end': [({ isRead, isLast }) => isRead && !isLast && 'skip', { readsAtEnd: true, fromMs: 0 }],
    'new keys all the time': [() => 'ok', { readsAtEnd: true, keysOf: (round) => [`k${round}`] }],
    'one of many keys at a time': [() => 'ok', { keysOf: (round) => [`k${round % 15}`] }],
    'stops writing': [({ isRead }) => !isRead && 'skip'],
    'frequent conflicts': [({ ms }) => ms % 70 < 20 && 'fail'],
    slow: [() => 'ok', { pauseMs: 4_000 }],
  }
  for (const [title, [behave, options]] of Object.entries(styles)) {
    const { verdict, lengthMs } = await run(behave, options)
    t.same([verdict.outcome, verdict.reasons, lengthMs < 15_000], ['passed', [], true], title)
  }
})

t.test('a pass states what the client showed and what it could not', async (t) => {
  const { checked, notChecked } = await run(() => 'ok', { model: 'register' })
  t.match(checked.join('\n'), /client "c": read all 2 keys after the last fault/)
  t.match(notChecked.join('\n'), /keys survived the last fault: overwritten/)
  const idle = await run(({ ms }) => ms < 6_000 && 'skip', { fromMs: 500 })
  t.match(idle.verdict, { outcome: 'inconclusive', reasons: [/no operation ran during the faults/] })
  const reader = await run(({ isRead }) => !isRead && 'skip', { fromMs: 0, pauseMs: 5_000 })
  t.match(reader.verdict, { outcome: 'inconclusive', reasons: [/no successful write within 60 s, before any fault/] })
})

t.test("histories without the run's marks", async (t) => {
  const historyOf = async (behave) => (await run(behave)).clients[0].history
  const [good, bad, silent] = [await historyOf(() => 'ok'), await historyOf(() => 'fail'), await historyOf(() => 'skip')]
  const asJepsen = (history) => history.replace(/^.*"(healed|settled|timeout|end)".*\n/gm, '').replaceAll(',"troupe":true', '')
  t.match(await check('set', withoutMarks(good)), { outcome: 'passed', notChecked: [/recovery from faults/] })
  t.match(await check('set', withoutMarks(bad)), { outcome: 'inconclusive', reasons: [/did not recover/] })
  t.match(await check('set', asJepsen(good)), { outcome: 'passed' })
  t.match(await check('set', asJepsen(silent)), { outcome: 'inconclusive', reasons: [/did not read/] })
  t.match(await check('set', good.replace(/.*\n$/, '')), { outcome: 'inconclusive', reasons: [/stops before the end/] })
})

t.test('an outage is shown under the fault that began it', async (t) => {
  const outages = {
    errors: ({ ms }) => ms < 13_000 && 'fail',
    'only writes fail': ({ ms, isRead }) => !isRead && ms < 13_000 && 'fail',
    'a blocked request': ({ ms }) => ms < 13_000 && 13_000 - ms,
  }
  for (const [title, behave] of Object.entries(outages)) {
    const result = await run(behave)
    const { steps, withoutFaults } = result.application
    const calm = { operations: [{ failed: 0, medianMs: 10, p99Ms: 10, longestOutageMs: 0 }] }
    t.has([steps[0], withoutFaults], [calm, calm], title)
    t.equal(Math.round(steps[1].operations[0].longestOutageMs / 1_000), 10)
    t.match(reportText(result), /^Application: operations failed: \d+ of \d+; longest outage: [\d.]+ s.*^Outcome: passed/ms)
    t.match(reportHtml(result), /<h2>Application.* s<\/b><span>longest outage.*Troupe's own components.*actor crashes/s)
    t.match(reportJunit(result), /\n +second .* [\d.]+ s\n/)
  }
  t.match(reportText(await run(() => 'fail')), /longest outage, not over: 22/)
})

t.test('a report claims no figures that nothing measured', async (t) => {
  const probes = [{ name: 'p', check: { type: 'command', command: 'p' } }]
  const { application: _, ...withoutRun } = await run(() => 'ok')
  for (const [result, note] of [
    [await scriptedStage().run({}), /Nothing observed an application/],
    [await scriptedStage().run({ probes, steps: [kill('k', '1s')] }), /No client or probe used the application under the faults/],
    [withoutRun, /No plan ran/],
  ])
    for (const report of [reportText, reportHtml, reportJunit]) {
      t.match(report(result), note)
      t.notMatch(report(result), /longest outage|container restarts/)
    }
  t.equal(reportText(await run(() => 'skip')).match(/did not read/g).length, 1)
})

t.test('the reports show the unit of hits and the time really in force', async (t) => {
  const result = await scriptedStage().run({ steps: [kill('s', 0)] })
  result.plan.steps[0].fault = { type: 'node-stop', nodes: ['a'] }
  Object.assign(result.steps[0], { hits: 2, inForceMs: 1_500, plannedMs: 4_000, optional: true })
  Object.assign(
    result.events.find(({ type }) => type === 'healed'),
    { atMs: 4_000, inForceMs: 1_500 },
  )
  t.match(reportText(result), /s \(optional\): 2 × running node stopped, in force for 1.5 s of 4 s/)
  t.match(reportHtml(result), /<rect class="fault"[^>]*><title>[^<]*\(1.5 s\).*<td>1.5 s of 4 s/s)
})
