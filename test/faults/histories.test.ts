/** Histories as clients print them: the reader, the models and the reports. */
import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { historyReport } from '../../src/faults/report/history-report.js'
import { HistoryReader } from '../../src/faults/verdicts/histories/history-reader.js'
import { checkLimits } from '../../src/faults/verdicts/histories/limits.js'
import { checkLinearizable } from '../../src/faults/verdicts/invariants/linearizable.js'
import { registerModel } from '../../src/faults/verdicts/invariants/models/register.js'
import { anomalyLines } from '../../src/faults/verdicts/report/history.js'
import { htmlOf } from '../../src/faults/verdicts/report/html.js'
import { noReference, reference } from '../kubernetes/api/reference.js'
import { check, generate, op, read, workloads } from './history-support.js'

const skip = noReference
t.setTimeout(300_000)

t.test('published histories have their known verdicts', { skip, timeout: 300_000 }, async (t) => {
  const text = (path) => readFileSync(reference('histories', path), 'utf8')
  const edn = (value) =>
    value === 'nil' || value === ':timed-out' ? null : JSON.parse(value.startsWith('[') ? value.replace(' ', ',') : value)
  for (const [name, legal] of text('jepsen/verdicts.txt')
    .trim()
    .split('\n')
    .map((line) => line.split(' '))) {
    const lines = [...text(`jepsen/${name}.log`).matchAll(/jepsen\.util - (\d+)\s+:(\w+)\s+:(\w+)\s+(.+)$/gm)]
    const events = lines.map(([, process, type, f, value]) => ({ process, type, f, value: edn(value) }))
    t.equal((await check('register', events)).outcome, events.length === 0 ? 'inconclusive' : legal === 'true' ? 'passed' : 'failed', name)
  }
  for (const name of readdirSync(reference('histories', 'kv'))) {
    const lines = [...text(`kv/${name}`).matchAll(/:process (\d+), :type :(\w+), :f :(\w+), :key "(.*)", :value (.*)\}$/gm)]
    const events = lines.map(([, process, type, f, key, value]) => ({ process, type, f, key, value: edn(value) }))
    t.equal((await check('key-value', events)).outcome, name.endsWith('-ok.txt') ? 'passed' : 'failed', name)
  }
})

t.test('outcomes', async (t) => {
  const joined = [...op('read', 1, 'ok', { time: 9 }), ...op('write', 1, 'ok', { time: 1 })]
  for (const [model, events, outcome, ...reasons] of [
    ['register', [], 'inconclusive', /no operations/],
    ['register', op('read', null), 'inconclusive', /no write succeeded/],
    ['register', [...op('write', 1), ...op('read', null, 'ok', { key: 'b' })], 'inconclusive', /no successful read followed/],
    ['register', [...op('write', 1), ...op('read', 1), 'panic'], 'inconclusive', /line 5 is not a JSON object/],
    ['register', [...op('write', 1), ...op('read', 2), 'panic'], 'failed', /read → 2 in line 4; the register holds 1/],
    ['register', [...op('write', 1), ...op('read', '1')], 'failed', /read → "1"/],
    ['register', [...op('write', 1), ...op('write', 2, 'fail'), ...op('read', 2)], 'failed', /read → 2/],
    ['register', [...op('write', 1), ...op('write', 2, 'info'), ...op('read', 1), ...op('read', 2)], 'passed'],
    ['register', [...op('cas', [null, 'a']), ...op('cas', ['b', 'c'])], 'failed', /cas \["b","c"\]/],
    ['register', [...op('write', 1), { process: 'nemesis', type: 'info' }, '', ...op('read', 1)], 'passed'],
    ['register', joined, 'failed', /no order/, /"time" fields are out of order/],
    ['set', [...op('add', 1), ...op('add', 2), ...op('add', 3), ...op('read', [2])], 'failed', /lacks 2 of 3 acknowledged adds: 1, 3/],
    ['set', [...op('add', 1), ...op('read', [1, 2])], 'failed', /not added: 2/],
    ['set', [...op('add', 1), ...op('read', [1, 1])], 'failed', /twice/],
    ['counter', [...op('add', 1), ...op('add', 1, 'info'), ...op('read', 2), ...op('read', 1)], 'failed', /the counter is at 2/],
    ['counter', [...op('add', 1), ...op('add', 1, 'info'), ...op('read', 3)], 'failed', /at 2 or less/],
    ['counter', [...op('add', 1), ...op('read', 2), ...op('add', 1, 'info')], 'failed', /at 1 or less/],
  ]) {
    const result = await check(model, events)
    t.matchOnly([result.outcome, result.reasons], [outcome, reasons], JSON.stringify(events))
  }
})

t.test('a search that ends early is not a pass', async (t) => {
  const events = generate(workloads['register with repeats'], 1, { operations: 10_000, unknown: 0 })
  t.match(await check('register', events, { stepsMax: 100 }), { outcome: 'inconclusive', reasons: [/limit of 100 steps/] })
  t.match(await check('register', events, { pause: async () => false }), { outcome: 'inconclusive', reasons: [/cancelled/] })
  const writes = Array.from({ length: 10_000 }, (_, i) => ({
    input: { type: 'write', value: i },
    output: { type: 'done' },
    outcome: 'ok',
    call: i,
    return: i,
  }))
  t.equal(checkLinearizable(registerModel, writes, { bytesMax: 1_000 }).verdict, 'unknown')
})

t.test('a malformed line is named', async (t) => {
  const [invoke, ok] = op('write', 1)
  for (const [events, problem] of [
    [['[1]'], /line 1 is not a JSON object/],
    [[{ ...invoke, process: undefined }], /has no "process"/],
    [[{ ...invoke, type: 'constructor' }], /must be one of invoke, ok, fail, info/],
    [[{ ...invoke, f: 'toString' }], /must be one of read, write, cas in the model register/],
    [[{ ...invoke, value: 2 ** 60 }], /below 2\^53/],
    [[{ ...invoke, key: {} }], /"key"/],
    [[invoke, invoke], /line 2 invokes .* line 1 has not completed/],
    [[ok], /has invoked none/],
    [[invoke, { ...ok, value: 2 }], /line 2 has another/],
    [[invoke, { ...ok, key: 'b' }], /line 2 has another/],
    [op('read', undefined), /line 2 has no "value"/],
    [['x'.repeat(17 * 2 ** 20)], /longer than 16 MiB/],
    [['\n'.repeat(400_001)], /limit of 400000 lines/],
    [Array(33).fill(' '.repeat(2 ** 20)), /limit of 32 MiB/],
  ])
    t.match(read('register', events).problem, problem)
  const split = new HistoryReader('register')
  for (const character of `${JSON.stringify(invoke)}\r\n${JSON.stringify(ok)}\n`) split.write(character)
  t.match(split, { problem: undefined, operations: [{ outcome: 'ok', call: 1, return: 2 }] })
})

t.test('the limits of a saved history are checked without parsing it, and marks do not count', async (t) => {
  const reader = new HistoryReader('set')
  reader.mark({ f: 'end' })
  const full = `${'not JSON\n'.repeat(400_000)}${reader.lines[0]}\n`
  t.equal(checkLimits(full), undefined)
  t.equal(checkLimits(`${full}{"process":"nemesis","key":"troupe"}`), 'line 400002 exceeds the limit of 400000 lines for a history')
  const longest = 'x'.repeat(16 * 2 ** 20)
  t.equal(checkLimits(`${longest}\n${longest}\nx`), 'line 3 exceeds the limit of 32 MiB for a history')
  t.equal(checkLimits(`${longest}x`), 'line 1 is longer than 16 MiB')
})

t.test("the reports show the operations, and a client's text stays text", async (t) => {
  const more = { process: '<u>\u001b[2J', key: '<i>' }
  const result = await check('register', [...op('write', '<script>', 'ok', more), ...op('read', 'old', 'ok', more)])
  t.same(anomalyLines(result.anomaly), [
    '  lines 1-2  process <u> [2J: write "<script>"',
    '✗ lines 3-4  process <u> [2J: read → "old" (expected "<script>")',
  ])
  const stale = await check('register', [...[1, 2, 3, 4, 5, 6, 7, 8].flatMap((value) => op('write', value)), ...op('read', 1)])
  t.match(anomalyLines(stale.anomaly)[0], /lines 1-2 .*write 1/)
  const html = htmlOf(historyReport('h', result))
  t.match(html, /<rect class="acknowledged".*<rect class="down"/s)
  t.notMatch(html, /<script>|<u>|<i>/)
})
