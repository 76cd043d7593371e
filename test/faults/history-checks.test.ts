/** The models' own checks, against a search without shortcuts, and the export of transactions. HISTORY_SEEDS sets the number of seeds. */
import t from 'tap'
import { historyFiles } from '../../src/faults/verdicts/histories/elle.js'
import { asKeyValue, asRegister } from '../../src/faults/verdicts/histories/translate.js'
import { checkLinearizable } from '../../src/faults/verdicts/invariants/linearizable.js'
import { check, copyOf, generate, mismatch, op, read, specifications, workloads } from './history-support.js'

t.setTimeout(300_000)
const seeds = Number(process.env['HISTORY_SEEDS'] ?? 100)
const each = (f, ...values) => values.flatMap((value) => op(f, value))
const claimsLinearizability = ({ checked }) => checked.some((line) => line.startsWith('linearizability'))

function isLinearizable(model, events) {
  const { initial, apply } = specifications[model]
  const key = (state) => JSON.stringify(state instanceof Set ? [...state].sort() : state)
  const spec = {
    initial,
    apply: (state, { f, value }) => (([state, output]) => ({ state, output }))(apply(copyOf(state), f, value)),
    accepts: (expected, seen) => (seen === undefined ? expected !== mismatch : expected === seen || key(expected) === key(seen ?? initial)),
    changesNothing: () => false,
    key,
  }
  // A drain is not atomic: a dequeue with an unknown outcome can take a value in the middle of it.
  const single = events.flatMap((event) => (event.f !== 'drain' ? event : event.type === 'ok' ? each('dequeue', ...event.value, null) : []))
  return checkLinearizable(spec, read(model, single).operations).verdict === 'ok'
}

t.test('no check fails a linearizable history, or calls another one linearizable', async (t) => {
  for (const [name, workload] of Object.entries(workloads)) {
    const [differing, counts] = [[], { passed: 0, failed: 0, inconclusive: 0 }]
    for (let seed = 0; seed < seeds; seed++) {
      const all = generate(workload, `${name}/${seed}`, { operations: 11, workers: 2 + (seed % 3), wrong: 0.2 })
      const events = seed % 2 === 0 ? all : all.slice(0, -4)
      const result = await check(workload.model, events)
      counts[result.outcome]++
      const hasFailed = result.outcome === 'failed'
      if (isLinearizable(workload.model, events) ? hasFailed : !hasFailed && claimsLinearizability(result)) differing.push(seed)
    }
    t.same(differing, [], name)
    t.ok(counts.passed > seeds / 10 && counts.failed > seeds / 10, JSON.stringify(counts))
  }
})

t.test('long histories with many unknown outcomes are decided without the search', async (t) => {
  for (const name of [
    'register',
    'register with cas',
    'appends',
    'repeated appends',
    'puts and appends',
    'set',
    'counter',
    'mixed counter',
    'queue',
  ]) {
    const run = (wrong) =>
      check(workloads[name].model, generate(workloads[name], 1, { operations: 1_000, workers: 20, reads: 0.1, wrong }), { stepsMax: 1 })
    const good = await run(0)
    t.same([good.outcome, claimsLinearizability(good), (await run(0.2)).outcome], ['passed', name !== 'mixed counter', 'failed'], name)
  }
})

t.test('an anomaly is named, and only a write that the last read lacks is lost', async (t) => {
  const [appends, enqueues] = [each('append', 'a', 'b', 'c'), each('enqueue', 1, 2, 3)]
  const other = [...op('write', 1, 'ok', { key: 'k' }), ...op('read', null, 'ok', { key: 'k' })]
  const second = { lost: 1, acknowledged: 3, lines: [3] }
  for (const [model, events, reason, loss] of [
    ['key-value', [appends, each('get', 'ac')], /lacks 1 of 3 acknowledged appends: "b"/, second],
    ['key-value', [appends, each('get', 'a', 'abc')], /line 8 lacks 2 of 3/],
    ['key-value', [appends, each('get', 'abbc')], /duplicated values: "b"/],
    ['key-value', [appends, op('append', 'x', 'fail'), each('get', 'abxc')], /unexpected text.*"xc"/],
    ['key-value', [appends, each('get', 'acb')], /reordered: append "b".*append "c"/],
    ['key-value', [appends, op('put', 'p'), op('append', 'd'), op('get', 'p')], /lacks 1 of 1/, { lost: 1, acknowledged: 5, lines: [9] }],
    ['set', [each('add', 1, 2, 3), each('read', [1, 3])], /lacks 1 of 3/, second],
    ['set', [each('add', 1), each('read', [], [1])], /lacks 1 of 1/],
    ['register', [each('write', 1, 2), each('read', 1), other], /no order/, { lost: 2, acknowledged: 3, lines: [3, 7] }],
    ['counter', [each('add', 1, 1, 1), each('read', 1)], /at 3 or more/, { lost: 2, acknowledged: 3, atLeast: true, lines: [] }],
    ['counter', [each('add', 2, -1), each('read', 2)], /at 1 or less/],
    ['counter', [op('add', 5, 'info'), op('read', 5), op('add', 2), op('read', 5)], /at 7 or more/],
    ['queue', [enqueues, each('drain', [1, 3])], /1 of 3 acknowledged enqueues never came out: 2/, second],
    ['queue', [enqueues, op('dequeue', null, 'info'), op('drain', [3])], /at most 1/, { ...second, atLeast: true, lines: [1, 3] }],
    ['queue', [enqueues, each('dequeue', 1, 1)], /duplicated value 1/],
    ['queue', [enqueues, each('dequeue', '1')], /unexpected value "1"/],
    ['queue', [enqueues, each('dequeue', 2, 1)], /reordered/],
    ['queue', [enqueues, each('drain', [1, 3, 2])], /reordered/],
    ['queue', [enqueues, each('dequeue', 2)], /skipped 1/],
    ['queue', [enqueues, each('dequeue', null, 1, 2, 3)], /empty while it held 1/],
  ]) {
    const result = await check(model, events.flat())
    t.match(result, { outcome: 'failed', reasons: [reason] }, `${model}: ${reason}`)
    t.same(result.loss, loss)
    t.equal((await check(model, events.flat(), { stepsMax: 0 })).outcome, 'failed', 'without the search')
  }
})

t.test('a register with unique values has its anomaly named without the search', async (t) => {
  for (const [events, reason] of [
    [[each('write', 1, 2, 3, 4, 5), each('read', 1, 5)], /the read in line 12 lacks 4 of/],
    [[op('read', 1), op('write', 1)], /reordered/],
    [[op('write', 1), op('cas', [1, 2]), op('cas', [1, 3])], /line 6 replaced 1, which the cas in line 4 also replaced/],
    [[op('write', 1), op('cas', [1, 2], 'info'), op('cas', [1, 3]), op('read', 2)], /which the cas in line 3 also replaced/],
    [[op('write', 1), op('read', '1')], /found "1", which the register never held/],
    [[op('cas', [1, 2], 'info'), op('cas', [2, 1], 'info'), op('read', 1)], /found 1, which the register never held/],
  ])
    t.match(await check('register', events.flat(), { stepsMax: 0 }), { outcome: 'failed', reasons: [reason] }, `${reason}`)
})

t.test("the search's memory for a step does not grow with the history", async (t) => {
  const operations = 20_000
  const neverValid = op('cas', ['absent', 1], 'info')
  for (const [model, translate, events] of [
    ['register', asRegister, [neverValid, ...Array(operations).fill(op('write', 1)), op('read', 1)]],
    ['key-value', asKeyValue, [...Array(operations).fill(op('append', 'a')), op('get', 'a'.repeat(operations))]],
  ]) {
    const translation = translate(read(model, events.flat()).operations)
    t.equal(checkLinearizable(translation.model, translation.operations, { bytesMax: operations * 500 }).verdict, 'ok', model)
  }
})

t.test('a cas without a response does not slow down the rest of the search', async (t) => {
  const operations = 5_000
  const retries = generate(workloads['increments by cas'], 1, { operations })
  const unchanged = Array(operations / 2).fill([op('write', 1), op('cas', [1, 1], 'info')])
  for (const events of [retries, [...unchanged.flat(2), ...op('read', 1)]])
    t.equal((await check('register', events, { stepsMax: 3 * operations })).outcome, 'passed')
  const twice = [op('write', 1), op('cas', [1, 2], 'info'), op('read', 2), op('cas', [1, 2])]
  t.match((await check('register', twice.flat())).reasons, [/cas \[1,2\] in line 8; the register holds 2/])
})

t.test('a verdict states what the history cannot show', async (t) => {
  const [enqueues, fault] = [each('enqueue', 1, 2, 3), { process: 'nemesis', type: 'info' }]
  const [invoke, ok] = op('drain', [1, 3], 'ok', { process: 1 })
  for (const [model, events, outcome, note] of [
    ['queue', [enqueues, fault, op('dequeue', 1)], 'inconclusive', /did not drain its data/],
    ['queue', [enqueues, op('dequeue', 1)], 'passed', /2 of the acknowledged writes, which no drain followed/],
    ['queue', [enqueues, fault, op('dequeue', null, 'info'), each('dequeue', 2, 3, null)], 'passed', /1 of 3 .* may have taken/],
    ['queue', [enqueues, op('drain', null, 'info'), op('drain', [])], 'inconclusive', /a drain with an unknown outcome/],
    ['queue', [enqueues, invoke, op('drain', [2]), ok], 'passed', /linearizability of a queue/],
    ['counter', [op('add', 1), op('add', 5, 'info'), op('read', 3)], 'passed', /linearizability of a counter/],
    ['counter', [each('add', 2 ** 53 - 1, 2, -2), op('read', 2 ** 53 - 1)], 'inconclusive', /2\^53/],
  ]) {
    const result = await check(model, events.flat())
    t.match([result.outcome, result.notChecked.join('\n')], [outcome, note], `${note}`)
  }
})

t.test('appends without a separator are searched along the reads', async (t) => {
  const events = generate({ model: 'key-value', write: (n) => ['append', `${n}`] }, 1, { operations: 100, reads: 0, unknown: 0 })
  t.equal((await check('key-value', events, { stepsMax: 20_000 })).outcome, 'passed')
  t.match(await check('key-value', events, { stepsMax: 1 }), { outcome: 'inconclusive', reasons: [/separator/] })
})

t.test('transactions are saved for Elle, and never pass', async (t) => {
  const txn = (process, type, value) => `{"process":"${process}","type":"${type}","f":"txn","value":${value}}`
  const events = [
    txn('a', 'invoke', '[["append",1,1]]'),
    txn('b', 'invoke', '[["r",1,null],["append","\\"",2]]'),
    '{"process":"nemesis","type":"info"}',
    txn('a', 'info', 'null'),
    txn('b', 'ok', '[["r",1,[1]],["append","\\"",2]]'),
    txn('a', 'invoke', '[["r",1,null]]'),
  ]
  const history = `${events.join('\n')}\n`
  t.same(Object.fromEntries(historyFiles({ name: 'c', model: 'list-append', history })), {
    'c.jsonl': history,
    'c.edn': `{:index 0, :type :invoke, :process 0, :f :txn, :value [[:append "1" 1]]}
{:index 1, :type :invoke, :process 1, :f :txn, :value [[:r "1" nil] [:append "\\"" 2]]}
{:index 2, :type :info, :process 0, :f :txn, :value [[:append "1" 1]]}
{:index 3, :type :ok, :process 1, :f :txn, :value [[:r "1" [1]] [:append "\\"" 2]]}
{:index 4, :type :invoke, :process 2, :f :txn, :value [[:r "1" nil]]}
{:index 5, :type :info, :process 2, :f :txn, :value [[:r "1" nil]]}
`,
  })
  t.same(historyFiles({ name: 'c', model: 'set', history: '' }), [['c.jsonl', '']])
  const result = await check('list-append', events)
  t.match(result, { outcome: 'inconclusive', reasons: [/does not check the isolation/] })
  t.same(result.checked, [])
  const write = txn('a', 'invoke', '[["w",1,1]]')
  for (const [lines, problem] of [
    [events, /line 1 .* must be a list of \["w"/],
    [[write, txn('a', 'ok', 'null')], /line 2 has the "value" null/],
    [[write, txn('a', 'ok', '[["w",1,2]]')], /line 2 has another/],
    [op('txn', [['w', 1, 1]], 'ok', { key: 'k' }), /"key" "k", but it must be left out/],
  ])
    t.match(read('rw-register', lines).problem, problem)
})
