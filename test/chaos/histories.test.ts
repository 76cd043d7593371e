/** Histories as clients print them: the reader, the four models and the reports. */
import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { checkHistory } from '../../src/chaos/clients/check-history.js'
import { HistoryReader } from '../../src/chaos/clients/history-reader.js'
import { checkLinearizable } from '../../src/chaos/invariants/linearizable.js'
import { registerModel } from '../../src/chaos/invariants/models/register.js'
import { anomalyLines } from '../../src/chaos/report/history.js'
import { reportHistoryHtml } from '../../src/chaos/report/html.js'
import { noReference, reference } from '../api/reference.js'

const skip = noReference
t.setTimeout(300_000)

function read(model, events) {
  const reader = new HistoryReader(model)
  reader.write(events.map((event) => (typeof event === 'string' ? event : JSON.stringify(event))).join('\n'))
  reader.end()
  return reader
}
const check = (model, events, options?) => checkHistory(read(model, events), options)
const op = (f, value, type = 'ok', more = {}) => ['invoke', type].map((type) => ({ process: 0, type, f, value, ...more }))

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

/** Sequential specifications without any shortcut: [state, f, value] → [state, result]. */
const plain = {
  register: [null, (state, f, value) => (f === 'read' ? [state, state] : [value, null])],
  'key-value': ['', (state, f, value) => (f === 'get' ? [state, state] : [f === 'put' ? value : state + value, null])],
  set: [[], (state, f, value) => (f === 'read' ? [state, state] : [[...new Set([...state, value])].sort(), null])],
  counter: [0, (state, f, value) => (f === 'read' ? [state, state] : [state + value, null])],
}

/** A concurrent run of `plain`, in which a write is dropped or a read is stale with the given probability. */
function generate(model, random, { length, wrong, unknown = 0.2, values = 4 }) {
  let [state, apply] = plain[model]
  const [events, open, states] = [[], new Map(), [state]]
  while (events.length < length) {
    const process = random.below(3)
    const pending = open.get(process)
    if (!pending) {
      const isRead = random.chance(model === 'set' && length > 100 ? 0.02 : 0.4)
      const write = { register: 'write', 'key-value': random.pick(['put', 'append']) }[model] ?? 'add'
      const value =
        model === 'key-value' ? `<${random.below(values)}>` : model === 'counter' ? random.pick([1, 1, 2, -1]) : random.below(values)
      const event = { process, f: isRead ? (model === 'key-value' ? 'get' : 'read') : write, value: isRead ? null : value }
      open.set(process, { event, isRead, type: random.chance(unknown) ? 'info' : 'ok' })
      events.push({ ...event, type: 'invoke' })
    } else if (!('result' in pending)) {
      const [next, result] = apply(random.chance(wrong) ? random.pick(states) : state, pending.event.f, pending.event.value)
      if (!pending.isRead && (pending.type === 'ok' || random.chance(0.5))) states.push((state = next))
      pending.result = result
    } else {
      events.push({ ...pending.event, type: pending.type, value: pending.result })
      open.delete(process)
    }
  }
  return events
}

function isLinearizable(model, events) {
  const [initial, apply] = plain[model]
  const spec = {
    initial,
    apply: (state, { f, value }) => (([state, output]) => ({ state, output }))(apply(state, f, value)),
    accepts: (expected, seen) => JSON.stringify(expected) === JSON.stringify(seen ?? null),
    changesNothing: () => false,
    key: (state) => JSON.stringify(state),
  }
  return checkLinearizable(spec, read(model, events).operations).verdict === 'ok'
}

t.test('the shortcuts of each model agree with a plain search', async (t) => {
  for (const model of Object.keys(plain)) {
    const counts = { legal: 0, illegal: 0, differing: [] }
    for (let seed = 0; seed < 400; seed++) {
      const events = generate(model, createRandom(`${model}/${seed}`), { length: 24, wrong: 0.2 })
      const [isLegal, hasFailed] = [isLinearizable(model, events), (await check(model, events)).outcome === 'failed']
      counts[hasFailed ? 'illegal' : 'legal']++
      const isRelaxed = model === 'counter' && read(model, events).operations.some(({ outcome }) => outcome === 'unknown')
      if (isLegal ? hasFailed : !hasFailed && !isRelaxed) counts.differing.push(seed)
    }
    t.same(counts.differing, [], model)
    t.ok(counts.legal > 40 && counts.illegal > 40, JSON.stringify(counts))
  }
})

t.test('a long history with many unknown outcomes is decided', async (t) => {
  for (const model of Object.keys(plain)) {
    const options = { length: 6_000, unknown: 0.1, values: 1e9 }
    t.equal((await check(model, generate(model, createRandom(1), { ...options, wrong: 0 }))).outcome, 'passed', model)
    t.equal((await check(model, generate(model, createRandom(1), { ...options, wrong: 0.01 }))).outcome, 'failed', model)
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
    ['register', [...op('write', 1), ...op('read', '1')], 'failed'],
    ['register', [...op('write', 1), ...op('write', 2, 'fail'), ...op('read', 2)], 'failed'],
    ['register', [...op('write', 1), ...op('write', 2, 'info'), ...op('read', 1), ...op('read', 2)], 'passed'],
    ['register', [...op('cas', [null, 'a']), ...op('cas', ['b', 'c'])], 'failed', /cas \["b","c"\]/],
    ['register', [...op('write', 1), { process: 'nemesis', type: 'info' }, '', ...op('read', 1)], 'passed'],
    ['register', joined, 'failed', /no order/, /"time" fields are out of order/],
    ['set', [...op('add', 1), ...op('add', 2), ...op('add', 3), ...op('read', [2])], 'failed', /lacks 2 of 3 acknowledged adds: 1, 3/],
    ['set', [...op('add', 1), ...op('read', [1, 2])], 'failed', /not added: 2/],
    ['set', [...op('add', 1), ...op('read', [1, 1])], 'failed', /twice/],
    ['counter', [...op('add', 1), ...op('add', 1, 'info'), ...op('read', 2), ...op('read', 1)], 'failed', /the counter is at 2/],
    ['counter', [...op('add', 1), ...op('add', 1, 'info'), ...op('read', 3)], 'failed'],
    ['counter', [...op('add', 1), ...op('read', 2), ...op('add', 1, 'info')], 'failed'],
  ])
    t.match(await check(model, events), { outcome, reasons }, JSON.stringify(events))
})

t.test('a search that ends early is not a pass', async (t) => {
  const events = generate('register', createRandom(1), { length: 20_000, wrong: 0, unknown: 0 })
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
    [['x'.repeat(5 * 2 ** 20)], /longer than 4 MiB/],
    [['\n'.repeat(200_001)], /limit of 200000 lines/],
    [Array(33).fill(' '.repeat(2 ** 20)), /limit of 32 MiB/],
  ])
    t.match(read('register', events).problem, problem)
  const split = new HistoryReader('register')
  for (const character of `${JSON.stringify(invoke)}\r\n${JSON.stringify(ok)}\n`) split.write(character)
  t.match(split, { problem: undefined, operations: [{ outcome: 'ok', call: 1, return: 2 }] })
})

t.test("the reports show the operations, and a client's text stays text", async (t) => {
  const more = { process: '<b>\u001b[2J', key: '<i>' }
  const result = await check('register', [...op('write', '<script>', 'ok', more), ...op('read', 'old', 'ok', more)])
  t.same(anomalyLines(result.anomaly), [
    '  lines 1-2  process <b> [2J: write "<script>"',
    '✗ lines 3-4  process <b> [2J: read → "old" (expected "<script>")',
  ])
  const stale = await check('register', [...[1, 2, 3, 4, 5, 6, 7, 8].flatMap((value) => op('write', value)), ...op('read', 1)])
  t.match(anomalyLines(stale.anomaly)[0], /lines 1-2 .*write 1/)
  const html = reportHistoryHtml('h', result)
  t.match(html, /<rect class="acknowledged".*<rect class="down"/s)
  t.notMatch(html, /<script>|<b>|<i>/)
})
