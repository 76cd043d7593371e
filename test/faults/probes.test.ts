/** The ways in which probes, steps and load could give a wrong verdict, in virtual time. */
import t from 'tap'
import { CodedError } from '../../src/base/errors.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { reportHtml, reportJunit, reportText } from '../support/chaos-reports.js'
import { scriptedStage } from './scripted-stage.js'

const checks = { http: { type: 'http', url: 'http://127.0.0.1' }, command: { type: 'command', command: ['check'] } }
const never = new Promise(() => {})
const during = (more = {}, check = checks.http) => ({
  duration: '20s',
  probes: [{ name: 'up', phases: 'during', every: 100, check, ...more }],
})
const after = (more = {}) => ({ probes: [{ name: 'data', phases: 'after', check: checks.command, ...more }] })

/** A scripted cluster whose probes get `response` in this window, and pass outside it. */
function outage(fromMs, toMs, response) {
  const script = scriptedStage()
  script.respond = async () => (script.clock.monotonic() >= fromMs && script.clock.monotonic() < toMs ? response : true)
  return script
}

/** A scripted cluster whose probes pass or fail in this order. The last outcome repeats. */
function inOrder(...outcomes) {
  const script = scriptedStage()
  let n = 0
  script.respond = async ({ onOutput }) => {
    onOutput(`<b>try\x1b ${++n}\n`)
    return outcomes[n - 1] ?? outcomes.at(-1)
  }
  return script
}

t.test('tolerance is a share of the time, whether checks hang or fail at once', async (t) => {
  for (const [type, check] of Object.entries(checks))
    for (const response of [never, false]) {
      const run = (tolerance) => outage(5_000, 15_000, response).run(during({ tolerance }, check))
      t.match(await run(0.49), { verdict: { outcome: 'failed', reasons: [/for 10 s of 20 s/] }, probes: [{ failedMs: 10_000 }] }, type)
      t.equal((await run(0.5)).verdict.outcome, 'passed', type)
    }
})

t.test('an outage does not grow while the probe pauses', async (t) => {
  const run = (toMs) => outage(15_000, toMs, false).run(during({ tolerance: 1, phases: ['during', 'after'] }))
  t.match(reportText(await run(19_950)), 'longest outage: at least 4.9 s')
  t.match(reportText(await run(18_000)), 'longest outage: 3 s')
})

t.test('no time is counted twice when a check overruns its interval', async (t) => {
  const script = scriptedStage()
  script.respond = () => script.wait(130).then(() => false)
  t.match(await script.run(during({ tolerance: 1 }, checks.command)), { verdict: { outcome: 'passed' }, probes: [{ failedMs: 20_000 }] })
})

t.test('a short outage does not count for the whole timeout of a hung request', async (t) => {
  t.match(await outage(5_000, 6_000, never).run(during({ tolerance: 0.1 })), {
    verdict: { outcome: 'passed' },
    probes: [{ failedMs: 1_000 }],
  })
})

t.test('a check that hangs past the end counts only until the end, and fails a probe without tolerance', async (t) => {
  const run = (tolerance) => outage(19_900, 30_000, never).run(during({ tolerance }, checks.command))
  t.match(await run(0.01), { verdict: { outcome: 'passed' }, probes: [{ failedMs: 100 }] })
  t.equal((await run(0)).verdict.outcome, 'failed')
})

t.test('abort ends the plan once hung checks have used up the tolerance', async (t) => {
  const result = await outage(1_000, 20_000, never).run(during({ tolerance: 0.1, abort: true }, checks.command))
  t.match(result, { verdict: { outcome: 'failed' }, lengthMs: 6_000 })
})

t.test('commands never overlap', async (t) => {
  const script = scriptedStage()
  let [running, most] = [0, 0]
  script.respond = async () => {
    most = Math.max(most, ++running)
    await script.wait(350)
    return --running >= 0
  }
  t.equal((await script.run(during({}, checks.command))).verdict.outcome, 'passed')
  t.equal(most, 1)
})

t.test('an after check that passes on a retry is in every report, with its output', async (t) => {
  const result = await inOrder(false, false, true).run(after())
  t.match(result, {
    verdict: { outcome: 'passed' },
    probes: [{ looks: 3, failures: 2, lastOutput: /try. 2/ }],
    warnings: [/failed 2 of 3/],
  })
  t.match(
    result.events.filter(({ type }) => type === 'probe'),
    [1, 2, 3].map((n) => ({ ok: n === 3, output: `try\x1b ${n}` })),
  )
  t.match(reportText(result), /^Output: +probe "data".*\n +<b>try {2}2$/m)
  t.match(reportHtml(result), /<pre>&lt;b&gt;try. 1/)
  t.match(reportJunit(result), /probe &#34;data&#34; after the plan, last failure:\n(.*\n)? +&#60;b&#62;try/)
})

t.test('a strict probe is not retried, and successThreshold requires several checks', async (t) => {
  t.match(await inOrder(false, true).run(after({ strict: true })), { verdict: { outcome: 'failed' }, probes: [{ looks: 1 }] })
  const third = () => inOrder(true, true, false, true)
  t.match(await third().run(after({ strict: true, successThreshold: 3 })), { verdict: { outcome: 'failed', reasons: [/try {2}3$/] } })
  t.match(await third().run(after({ successThreshold: 3 })), { verdict: { outcome: 'passed' }, probes: [{ looks: 6, failures: 1 }] })
})

t.test('probe settings that would have no effect are refused or reported', async (t) => {
  const parse = (more) => () => parsePlan({ name: 'p', ...during(more) })
  t.throws(parse({ strict: true, tolerance: 0.1 }), /tolerance must be 0/)
  t.throws(parse({ successThreshold: 2 }), /successThreshold applies only/)
  const absent = after({ strict: true, check: { type: 'object', path: '/x', exists: false, field: 'a', equals: 1 } })
  t.match((await inOrder(true).run(absent)).warnings, [/check.field has no effect with exists: false/])
  t.match((await inOrder(true).run(after({ tolerance: 0.1 }))).warnings, [/tolerance has no effect without the phase "during"/])
  const plan = parsePlan({ name: 'p', duration: 1, stableFor: '3s', ...after({ strict: true, successThreshold: 2 }) })
  t.same(parsePlan(JSON.parse(JSON.stringify(plan))), plan)
})

t.test('a probe that cannot start is inconclusive in every phase, and is an error in JUnit', async (t) => {
  for (const phases of ['before', 'during', 'after']) {
    const script = scriptedStage()
    script.respond = () => Promise.reject(new CodedError('InvalidPlan', 'Cannot run "check"'))
    const result = await script.run(after({ phases, tolerance: phases === 'during' ? 1 : 0 }))
    t.match(result.verdict, { outcome: 'inconclusive', reasons: [/Cannot run "check"/] }, phases)
    t.equal(result.steps.length, phases === 'before' ? 0 : 1)
    t.match(reportJunit(result), /failures="0" errors="2"/)
  }
})

t.test('probes and steps that never ran are not shown as passed', async (t) => {
  const result = await inOrder(false).run({
    probes: ['before', 'after'].map((phases) => ({ name: phases, phases, check: checks.command })),
  })
  t.equal(result.verdict.outcome, 'aborted')
  t.ok(result.notChecked.includes('probe "after" never ran after the plan') && result.notChecked.includes('whether the cluster recovers'))
  t.match(reportJunit(result), /1-kill&#34;"><skipped\/>[\s\S]*after&#34;"><skipped\/>/)
})

t.test('a fault that falls between two checks is reported', async (t) => {
  const steps = [1_200, 2_900].map((at) => ({ name: `at ${at}`, at, for: 300, fault: { type: 'pause', actors: 'scheduler' } }))
  const { notChecked } = await scriptedStage().run({ ...during({ every: '1s' }), steps })
  t.ok(notChecked.includes('probe "up" made no check while these steps were active: "at 1200"'))
})

t.test('a fault that cannot be injected or healed is inconclusive, and does not hide a failure', async (t) => {
  const steps = [{ name: 's', fault: { type: 'pause', actors: 'scheduler' } }]
  for (const [broken, passes, outcome, reason] of [
    ['fault', true, 'inconclusive', /^Cannot inject step "s": no/],
    ['fault', false, 'failed', /^probe "data" failed/],
    ['heal', false, 'inconclusive', /^Cannot heal step "s"/],
  ]) {
    const script = inOrder(passes)
    script.stage.faults[broken] = () => Promise.reject(new Error('no'))
    const result = await script.run({ steps, ...after() })
    t.match(result.verdict, { outcome, reasons: [reason] })
    t.match(reportText(result), /Cannot (inject|heal) step "s"/)
  }
})

t.test('cancelling ends a hung check at once in every phase, and is no failure', async (t) => {
  for (const phases of ['before', 'during', 'after']) {
    const script = outage(0, 60_000, never)
    const cancel = new AbortController()
    script.at(7_000, () => cancel.abort())
    const result = await script.run(after({ phases, timeout: '1m' }), { signal: cancel.signal })
    t.match(result, { verdict: { outcome: 'aborted', reasons: ['the run was cancelled'] }, lengthMs: 7_000 }, phases)
    t.equal(script.clock.pending(), 0, 'no timer is left')
  }
})

t.test('a crash that no fault caused is in the report', async (t) => {
  const script = scriptedStage()
  script.crashes.push({ actor: 'dns', message: 'before the run' })
  script.at(100, () => script.crashes.push({ actor: 'apiserver', message: 'TypeError' }))
  t.same((await script.run({})).warnings, ['"apiserver" crashed, and no fault caused it: TypeError'])
})

t.test('under load', async (t) => {
  const slowed = (slowdown, takesMs) => {
    const script = Object.assign(scriptedStage(), { slowdown })
    script.respond = () => script.wait(takesMs).then(() => true)
    return script
  }
  const outcomeOf = async (script, plan) => (await script.run(plan)).verdict.outcome

  t.test('checks that are slow are inconclusive, and fail on an idle machine', async (t) => {
    for (const plan of [during(), after(), after({ strict: true })]) {
      t.equal(await outcomeOf(slowed(4, 6_000), plan), 'inconclusive')
      t.equal(await outcomeOf(slowed(1, 6_000), plan), 'failed')
    }
  })

  t.test('a real outage still fails', async (t) => {
    t.equal(await outcomeOf(Object.assign(outage(5_000, 15_000, never), { slowdown: 8 }), during({ tolerance: 0.1 })), 'failed')
    t.equal(await outcomeOf(slowed(8, 1e6), after()), 'failed')
  })

  t.test('an after probe that passes too late is inconclusive', async (t) => {
    const late = (slowdown) => outcomeOf(Object.assign(outage(0, 20_000, false), { slowdown }), { settle: '10s', ...after() })
    t.same([await late(4), await late(1)], ['inconclusive', 'failed'])
  })

  t.test('a stalled process makes a probe inconclusive', async (t) => {
    const script = slowed(1, 50)
    script.at(2_020, () => script.clock.stall(10_000))
    t.match(await script.run(during({ tolerance: 0.1 })), {
      verdict: { outcome: 'inconclusive', reasons: [/stalled/] },
      probes: [{ failures: 0 }],
    })
  })

  t.test('a fault that a stall cut short is inconclusive', async (t) => {
    for (const stallsAt of [500, 1_100]) {
      const script = scriptedStage()
      script.at(stallsAt, () => script.clock.stall(4_000))
      const { verdict } = await script.run({ steps: [{ at: '1s', fault: { type: 'pause', actors: 'scheduler' } }] })
      t.match(verdict, { outcome: 'inconclusive', reasons: [/was active for only/] })
    }
  })
})
