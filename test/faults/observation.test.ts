/** The observation period between the faults and a client's final read, in virtual time. */
import t from 'tap'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { scriptedStage } from './scripted-stage.js'

/** The faults end at 5 s. The client adds to a set, and by default reads it only at its end. */
function run({ wipeAtMs = 0, fails = (_ms) => false, readsUntilMs = 0, prepare = (_script) => {}, plan = {}, options = {} }) {
  const script = scriptedStage()
  const { stage, clock, wait, at } = script
  const data = []
  if (wipeAtMs) at(wipeAtMs, () => data.splice(0))
  prepare(script)
  stage.command = async (_command, { onOutput, closeStdin }) => {
    const perform = (f, type, value) => {
      for (const one of ['invoke', type]) onOutput(`${JSON.stringify({ process: 0, type: one, f, value })}\n`, 'stdout')
    }
    for (let n = 1; !closeStdin.aborted; n++, await wait(500)) {
      const isOk = !fails(clock.monotonic())
      if (isOk) data.push(n)
      perform('add', isOk ? 'ok' : 'fail', n)
      if (clock.monotonic() < readsUntilMs) perform('read', 'ok', data)
    }
    if (!readsUntilMs) perform('read', 'ok', data)
    return 0
  }
  return script.run({ settle: '10s', clients: [{ name: 'c', model: 'set', command: 'c' }], ...plan }, options)
}

t.test('a loss after a 30 s timer fails the run, and a pass states how long it observed', async (t) => {
  t.equal((await run({ wipeAtMs: 37_000 })).outcome, 'failed')
  const { outcome, observation, checked, notChecked } = await run({ wipeAtMs: 55_000 })
  t.equal(outcome, 'passed')
  t.match(observation, { periodMs: 35_000, quietMs: 35_000 })
  t.match(checked.join('\n'), /went on for 35(\.\d+)? s after the faults, the last 35 s without errors/)
  t.match(notChecked.join('\n'), /lost later than 35/)
  for (const plan of [{ observe: '1m' }, { stableFor: '1m' }]) t.equal((await run({ wipeAtMs: 55_000, plan })).outcome, 'failed')
})

t.test('errors, restarts and changes of role start it again', async (t) => {
  const metadata = { name: 'db', namespace: 'default', uid: 'u' }
  const pod = (role, restartCount) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, labels: { role } },
    spec: { containers: [{ name: 'db' }] },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [{ name: 'db', restartCount }] },
  })
  const lease = (holderIdentity) => ({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec: { holderIdentity } })
  const change = (before, after) => ({
    prepare({ store, at }) {
      store.put(before)
      at(30_000, () => store.put(after))
    },
  })
  for (const [lastChange, cause] of Object.entries({
    'an error of client "c"': { fails: (ms) => ms === 30_000 },
    'a restart': change(pod('a', 0), pod('a', 1)),
    'new labels': change(pod('a', 0), pod('b', 0)),
    'a new holder': change(lease('a'), lease('b')),
  }))
    t.match(await run({ wipeAtMs: 55_000, ...cause }), { clients: [{ outcome: 'failed' }], observation: { lastChange } }, lastChange)
})

t.test('it gives up on an application that is never at rest, and says so', async (t) => {
  const { outcome, warnings, checked } = await run({ fails: (ms) => ms % 7_000 === 500 })
  t.equal(outcome, 'passed')
  t.match(warnings, [/never at rest for 35 s; the last event was an error/])
  t.notMatch(checked.join(), 'without errors')
})

t.test('it excuses no client', async (t) => {
  const unrecovered = { outcome: 'failed', reasons: [/did not recover/] }
  t.match((await run({ fails: (ms) => ms > 30_000 })).verdict, unrecovered, 'that breaks in the period')
  t.match((await run({ fails: (ms) => ms > 1_000 && ms < 30_000 })).verdict, unrecovered, 'that recovers after settle')
  t.match((await run({ readsUntilMs: 20_000, wipeAtMs: 30_000 })).verdict, {
    outcome: 'inconclusive',
    reasons: [/did not read its data after the observation period/],
  })
  const cancel = new AbortController()
  const cancelled = await run({ prepare: ({ at }) => at(20_000, () => cancel.abort()), options: { signal: cancel.signal } })
  t.equal(cancelled.verdict.outcome, 'aborted')
})

t.test('a plan without clients or faults has none', async (t) => {
  for (const plan of [{ clients: [] }, { steps: [] }, { observe: 0 }]) {
    const { outcome, observation, lengthMs } = await run({ plan })
    t.same([outcome, observation, lengthMs < 10_000], ['passed', undefined, true])
  }
  t.throws(() => parsePlan({ name: 'p', duration: 1, observe: '1s' }), /observe applies only to a plan with clients/)
})
