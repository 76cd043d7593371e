/** Clients and probes in the cluster, in virtual time: when they start and end, and what counts as a verdict. */
import t from 'tap'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { formatPlan } from '../../src/faults/plan/plan.js'
import { planOf } from '../../src/faults/resources/experiment.js'
import { reportJunit } from '../support/chaos-reports.js'
import { scriptedStage } from './scripted-stage.js'

const client = { name: 'c', model: 'register', command: 'client' }
const steps = [{ at: '1s', fault: { type: 'kill', actors: 'scheduler' } }]

/** `program` is the client. `work(ms)` writes and reads until then, or until stdin is closed. */
async function run(program, options?) {
  const stage = scriptedStage()
  let signal: AbortSignal
  stage.stage.command = (_command, { onOutput, closeStdin, ...rest }) => {
    signal = rest.signal
    const op = (f, value, outcome = 'ok') => {
      for (const type of ['invoke', outcome]) onOutput(`${JSON.stringify({ process: 0, type, f, value })}\n`, 'stdout')
    }
    const work = async (untilMs = Number.POSITIVE_INFINITY, outcome?, fs = ['write', 'read']) => {
      for (; !closeStdin.aborted && !signal.aborted && stage.clock.monotonic() < untilMs; await stage.wait(100))
        for (const f of fs) op(f, 1, outcome)
    }
    return program({ op, work, onOutput, wait: stage.wait }).then((code = 0) => code)
  }
  const result = await stage.run({ steps, clients: [client] }, options)
  return { ...result, wasKilled: signal.aborted }
}

const never = () => new Promise(() => {})

t.test('the faults wait for a slow client, and its last read counts', async (t) => {
  const { verdict, events, clients } = await run(({ work, wait }) => wait(20_000).then(() => work()))
  t.equal(verdict.outcome, 'passed')
  t.ok(events.find(({ type }) => type === 'injected').atMs >= 21_000)
  t.match(clients, [{ name: 'c', history: /^\{"process":0,"type":"invoke"/ }])
  const lost = await run(({ work, op }) => work().then(() => op('read', null)))
  t.match(lost.verdict, { outcome: 'failed', reasons: [/^client "c": not linearizable/] })
  t.match(reportJunit(lost), /name="client &#34;c&#34;"><failure/)
})

t.test('a client that shows too little is never a pass', async (t) => {
  for (const [program, reason] of [
    [async () => {}, /exited with 0 before its stdin was closed/],
    [never, /no successful operation within 60 s/],
    [() => Promise.reject(new Error('ENOENT')), /could not run: ENOENT/],
    [({ work }) => work(3_000), /exited with 0 before/],
    [({ work, onOutput }) => work().then(() => onOutput('boom\n', 'stderr') ?? 3), /exited with 3: boom/],
    [({ work }) => work().then(never), /did not exit within 60 s/],
    [({ work, onOutput }) => work(3_000).then(() => onOutput('log\n', 'stdout') ?? work()), /line \d+ is not a JSON object/],
    [({ work, onOutput }) => work().then(() => onOutput('{"pro', 'stdout')), /line \d+ is not a JSON object/],
    [({ work }) => work(500).then(() => work(undefined, 'ok', ['write'])), /did not read its data after the observation/],
  ])
    t.match((await run(program)).verdict, { outcome: 'inconclusive', reasons: [reason] }, reason.source)
})

t.test('a violation before a crash fails the run, and a cancelled run kills the client', async (t) => {
  t.equal((await run(({ work, op }) => work(2_000).then(() => op('read', 2) ?? 1))).verdict.outcome, 'failed')
  const cancel = new AbortController()
  const cancelled = await run(({ work }) => work(2_000).then(() => cancel.abort() ?? never()), { signal: cancel.signal })
  t.match(cancelled, { verdict: { outcome: 'aborted' }, wasKilled: true, clients: [{ outcome: 'inconclusive' }] })
})

t.test('a Service probe outlives the API server, and a slow lookup is not a failure', async (t) => {
  for (const [apiDownAtMs, outcome] of [
    [2_000, 'passed'],
    [0, 'inconclusive'],
  ]) {
    const { stage, clock, run } = scriptedStage()
    const service = { status: 200, headers: {}, body: Buffer.from('{"spec":{"clusterIP":"10.96.0.9","ports":[{"port":80}]}}') }
    stage.transport.request = async () => (clock.monotonic() < apiDownAtMs ? service : never())
    stage.nodes.runtime = 'oci'
    stage.pods = { request: async ({ host, port }) => (`${host}:${port}` === '10.96.0.9:80' ? 200 : 500) }
    const { verdict } = await run({ probes: [{ name: 'p', phases: 'during', check: { type: 'http', service: 'web' } }] })
    t.equal(verdict.outcome, outcome)
  }
})

t.test('a runtime that would pass without checking is refused', async (t) => {
  const { stage, run } = scriptedStage()
  stage.pods = {}
  await t.rejects(run({ probes: [{ name: 'p', check: { type: 'exec', pod: 'a', command: 'false' } }] }), /needs real pods/)
  await t.rejects(run({ clients: [{ ...client, pod: 'a' }] }), /clients\[0\].pod needs real pods/)
  stage.nodes.runtime = 'process'
  await t.rejects(run({ probes: [{ name: 'p', check: { type: 'tcp', service: 'a' } }] }), /needs the oci runtime/)
})

const probes = (...checks) => ({ probes: checks.map((check, i) => ({ name: `p${i}`, check })) })
const inShop = {
  clients: [{ ...client, pod: { namespace: 'shop', labels: { app: 'a' }, container: 'c' } }],
  ...probes({ type: 'http', service: 'shop/a', port: 'web', from: 'shop/b' }, { type: 'exec', pod: 'shop/a', command: 'true' }),
}

t.test('parsing', async (t) => {
  const plan = parsePlan({ name: 'p', duration: 1, ...inShop })
  t.same(parsePlan(JSON.parse(formatPlan(plan))), plan)
  for (const [fields, message] of [
    [{ clients: [client, client] }, /unique names/],
    [{ clients: [{ ...client, name: '../a' }] }, /clients\[0\].name/],
    [{ clients: [{ ...client, pod: { labels: {} } }] }, /either "name" or "labels"/],
    [{ clients: [{ ...client, pod: 'a/../b' }] }, /not a valid Kubernetes name/],
    [probes({ type: 'http', service: 'a', url: 'http://a' }), /url is an unknown field/],
    [probes({ type: 'http', service: 'a', path: '/a\r\nb' }), /URL-encoded/],
    [probes({ type: 'tcp', service: 'a', from: { name: 'b', container: 'c' } }), /from.container/],
  ])
    t.throws(() => parsePlan({ name: 'p', duration: 1, ...fields }), message)
})

t.test('a ChaosPlan resource gains neither the host nor other namespaces', async (t) => {
  const of = (spec) =>
    planOf({
      apiVersion: 'troupe.dev/v1alpha1',
      kind: 'ChaosPlan',
      metadata: { name: 'p', namespace: 'shop' },
      spec: { duration: 1, ...spec },
    })
  t.equal(of(inShop).plan.clients.length, 1)
  t.equal(of(probes({ type: 'command', command: 'true' })).plan.probes.length, 1)
  t.throws(() => of({ clients: [client] }), /cannot run a client on the host/)
  for (const spec of [
    { clients: [{ ...client, pod: 'kube-system/a' }] },
    probes({ type: 'exec', pod: 'a', command: 'true' }),
    probes({ type: 'tcp', service: 'other/a' }),
    probes({ type: 'tcp', service: 'shop/a', from: { namespace: 'other', labels: { a: 'b' } } }),
  ])
    t.throws(() => of(spec), /can use only its own, "shop"/)
})
