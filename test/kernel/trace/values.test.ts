/** Message values and actors' states: their limits, every format, and what must stay out of a cluster's trace. */
import t from 'tap'
import { formatColumns } from '../../../src/kernel/trace/columns.js'
import { describe } from '../../../src/kernel/trace/describe.js'
import { firstDivergence } from '../../../src/kernel/trace/difference.js'
import { formatTrace, parseTrace } from '../../../src/kernel/trace/file.js'
import { involvedActors, openingEvent } from '../../../src/kernel/trace/focus.js'
import { formatMermaid } from '../../../src/kernel/trace/mermaid.js'
import { packTrace, unpackTrace } from '../../../src/kernel/trace/pack.js'
import { formatPerfetto } from '../../../src/kernel/trace/perfetto.js'
import { keepTrace } from '../../../src/kernel/trace/recorder.js'
import { readRun } from '../../../src/kernel/trace/run.js'
import { formatShiviz } from '../../../src/kernel/trace/shiviz.js'
import { formatStateChange, stateAt } from '../../../src/kernel/trace/states.js'
import { encodeValue } from '../../../src/kernel/trace/value.js'
import { Model } from '../../../src/kernel/trace/viewer/model.js'
import { secrets } from '../../../src/kubernetes/client/resources.js'
import { supervisor, worker } from '../../../src/study/user-actors/definition.js'
import { recordPaxos, recordSystem } from './paxos-run.js'
import { recordRun } from './recorded-run.js'

const paxos = await recordPaxos()
const run = readRun(paxos.header, paxos.records)

t.test('both ends of a call and of its result record the value, whatever its fields are called', async (t) => {
  const same = [
    { n: 12, accepted: { n: 11, log: ['APPLE', [1]] } },
    ...[[1, 2], 'text', '', 0, false, null],
    { key: '/registry/pods/default/web', value: { a: 1 }, token: 'mine' },
    { method: 'GET', path: '/api/v1/namespaces/default/pods/web', more: [1] },
    { status: 200, headers: { a: 'b' }, success: [{ type: 'put' }] },
  ]
  const cases = [...same.map((value) => [value, value]), [{ data: Uint8Array.of(10, 255) }, { data: '<2 bytes 0aff>' }]]
  const { records } = await recordSystem(() => ({
    root: supervisor({ mirror: worker(() => ({ echo: (value) => value })) }),
    async scenario(system) {
      for (const [value] of cases) await system.actor('mirror').call('echo', value)
    },
  }))
  const messages = records.filter(({ method }) => method === 'echo')
  t.strictSame(
    messages.map(({ value }) => JSON.parse(value)),
    cases.flatMap(([, shown]) => [shown, shown, shown, shown]),
  )
  t.equal(messages[0].detail, 'n 12 accepted {n: 11, log: ["APPLE", [1]]}')
  t.notOk(messages.some(({ objects }) => objects))
})

t.test('a value is valid JSON of bounded size, and marks what it leaves out', async (t) => {
  const cycle = {}
  cycle.left = cycle.right = cycle
  const wide = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [i, 'x'.repeat(500)]))
  for (const value of [cycle, wide, 'x'.repeat(1e6), new Array(1e6).fill(1), new Uint8Array(1e6)]) {
    const text = encodeValue(value)
    t.ok(text.length < 11_000 && text.includes('…'), `${text.length} characters`)
    t.doesNotThrow(() => JSON.parse(text))
  }
  t.equal(
    encodeValue([new Map([['a', new Set([1])]]), new Date(0), 2n ** 70n, Number.NaN, undefined, { gone: undefined }]),
    '[{"a":[1]},"1970-01-01T00:00:00.000Z","1180591620717411303424","NaN",null,{}]',
  )
  const trace = keepTrace()
  trace.state(0, 'a', JSON.stringify({ log: new Array(1e5).fill('entry') }))
  t.match(JSON.parse(trace.records[0].value).log.at(-1), '99800 more')
})

t.test('a state is no event, and belongs to the receive that changed it', async (t) => {
  t.notOk(run.records.some(({ kind }) => kind === 'state'))
  const accept = run.records.findIndex(({ kind, actor, method }) => kind === 'received' && actor === 'a1' && method === 'accept')
  t.equal(formatStateChange(run.states.byEvent.get(accept)), 'accepted: null → {n: 1, value: "APPLE"}')
  t.equal(stateAt(run.states, 'a1', accept - 1).value, '{"promised":1,"accepted":null}')

  const event = (at, kind, value) => ({ at, kind, value, actor: 'a', slot: 0, clock: [] })
  const { states } = readRun({}, [event(0, 'started'), event(0, 'state', '1'), event(5, 'state', '2'), event(9, 'note')])
  t.same([stateAt(states, 'a', 0).value, stateAt(states, 'a', 1).value], ['1', '2'], 'a later change is not shown early')
  t.notOk(states.byEvent.has(1), 'nor is it attributed to another event')
})

t.test('every format keeps values and states', async (t) => {
  const text = formatTrace(paxos)
  t.same(parseTrace(text).records, paxos.records)
  t.equal(formatTrace(unpackTrace(JSON.parse(JSON.stringify(packTrace(paxos))))), text)
  t.throws(() => parseTrace(text.replace(/("kind":"state"),"value":".*?}"/, '$1')), { code: 'TraceDamaged', message: /"value" is missing/ })
  // The model checker's records have no detail.
  const bare = readRun(
    paxos.header,
    paxos.records.map(({ detail, ...record }) => (record.value ? record : { ...record, detail })),
  )
  for (const format of [formatColumns, formatMermaid, formatShiviz, formatPerfetto]) {
    t.match(format(bare), /quorum\W+a1/, format.name)
    t.match(format(bare), 'promised: 1 → 2', format.name)
  }
  const other = parseTrace(text.replace('\\"promised\\":2', '\\"promised\\":3'))
  t.same(firstDivergence(paxos.records, other.records).fields, ['value'])
})

t.test("a user's system opens at its violation with every actor", async (t) => {
  const first = openingEvent(run)
  t.equal(run.records[first].kind, 'violation')
  t.same([...involvedActors(run, first)].sort(), ['a1', 'a2', 'a3', 'learner', 'p1', 'p2', 'scenario'])
})

t.test('a duplicated message has an arrow for each receive', async (t) => {
  const message = (at, kind, actor, peer, clock) => ({ at, kind, actor, peer, slot: actor === 'a' ? 0 : 1, type: 'cast', sent: 1, clock })
  const records = [
    message(0, 'sent', 'a', 'b', [1]),
    ...Array.from({ length: 600 }, (_, i) => message(1, 'received', 'b', 'a', [1, i + 1])),
  ]
  const model = new Model(readRun({}, records))
  t.equal(model.arrows(0, 10).length, 600)
  t.equal(model.arrows(591, 600).length, 10)
})

t.test("a cluster's trace has no values, Secret data or tokens", async (t) => {
  const data = btoa('hunter2-hunter2')
  const file = await recordRun('1', async ({ client }) => {
    await client.create(secrets, { metadata: { name: 'login', namespace: 'default' }, data: { password: data } })
    await client.list(secrets, {})
  })
  t.match(formatTrace(file), 'secrets/default/login')
  t.notMatch(formatTrace(file), new RegExp(`hunter2|${data}|"value"`))
  const call = (params) => describe({ type: 'call', method: 'any', params }, undefined, 'cluster')
  t.same(call({ user: 'ann', password: 'x', token: 'x', privateKey: 'x', nested: { a: 'x' } }), { detail: 'user ann' })
  t.equal(call({ method: 'POST', path: '/exec?command=x&tty=1&access_token=x' }).detail, 'POST /exec?command=…&tty=1&access_token=…')
})
