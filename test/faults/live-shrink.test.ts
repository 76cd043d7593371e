/** Shrinking on a cluster that can be damaged, with scripted runs. */
import t from 'tap'
import { shrinkLive } from '../../src/faults/live-shrink.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'

const steps = [...'abcdef'].map((name) => ({ name, for: '8s', fault: { type: 'pod-failure', selector: {} } }))
const plan = parsePlan({ name: 'p', duration: '10s', steps })
const result = (outcome, reason?, more = {}) => ({
  plan,
  verdict: { outcome, reasons: reason ? [reason] : [] },
  statements: reason ? [{ symptom: reason }] : [],
  ...more,
})
const failure = (n) => result('failed', `probe "web" failed ${n} of 10 checks, for ${n} s: timeout`, { statements: [{ symptom: 'web' }] })
const namesOf = ({ steps }) => steps.map(({ name }) => name).join('')

async function shrink(outcomeOf, options = {}) {
  const tried = []
  const run = async (candidate) => outcomeOf(tried[tried.push(namesOf(candidate)) - 1], tried)
  const shrunk = await shrinkLive(failure(9), { run, isFresh: false, runsMax: 100, signal: new AbortController().signal, ...options })
  return { ...shrunk, names: namesOf(shrunk.plan), tried }
}
const needsBandE = (names) => (/b.*e/.test(names) ? failure(names.length) : result('passed'))

t.test('it keeps the steps that cause the same symptom', async (t) => {
  const other = result('failed', 'probe "db" failed 1 of 10 checks', { statements: [{ symptom: 'db' }] })
  const shrunk = await shrink((names) => (names.includes('f') && !names.includes('b') ? other : needsBandE(names)))
  t.match(shrunk, { names: /^be$/, stopped: undefined, plan: { steps: [{ forMs: 2_000 }, { forMs: 2_000 }] } })
  t.equal((await shrink(needsBandE, { isFresh: true })).tried.lastIndexOf(''), 0)
})

t.test('damage stops it', async (t) => {
  t.match(await shrink(() => failure(1)), { names: 'abcdef', runs: 1, stopped: /without faults does not pass either.*damage/ })
  t.match(await shrink(() => result('passed', undefined, { preexisting: ['crash loop'] })), {
    runs: 1,
    stopped: /broken at its start: crash loop/,
  })
  const lasting = await shrink((_, tried) => (tried.some((names) => /b.*e/.test(names)) ? failure(1) : result('passed')))
  t.match(lasting, { names: /b.*e/, stopped: /damage/ })
  t.equal(lasting.tried.at(-1), '')
})

t.test('it says when the result may not be the smallest', async (t) => {
  t.match(await shrink(needsBandE, { runsMax: 3 }), { runs: 3, stopped: /budget of 3 runs/ })
  t.match(await shrink((names) => result(names ? 'inconclusive' : 'passed')), { names: 'abcdef', stopped: /inconclusive/ })
  const cancel = new AbortController()
  const interrupted = await shrink((names) => (names ? (cancel.abort() ?? failure(1)) : result('passed')), { signal: cancel.signal })
  t.match(interrupted, { names: 'abcdef', stopped: /interrupted/ })
})

t.test('an inconclusive run without faults is no damage', async (t) => {
  t.match(await shrink(() => result('inconclusive', 'overloaded')), { isDamaged: false, stopped: /had no result/ })
})

t.test('it keeps a loss of data, and starts with the step under which that began', async (t) => {
  const events = steps.flatMap(({ name }, i) => [
    { type: 'injected', id: name, step: name, actors: ['p'], atMs: 10_000 * i + 2_000 },
    { type: 'healed', id: name, atMs: 10_000 * i + 8_000 },
  ])
  const statements = [
    { kind: 'probe', symptom: 'web' },
    { kind: 'client', subject: 'c', symptom: 'not linearizable' },
  ]
  const staleRead = result('failed', 'stale', { statements, clients: [{ name: 'c', anomaly: {} }] })
  for (const [second, culprit] of [
    [34, 'd'],
    [39, 'e'],
  ]) {
    const writes = Array.from({ length: 60 }, (_, i) => ({ lost: Number(i === second) }))
    const lost = { ...staleRead, events, lengthMs: 60_000, clients: [{ name: 'c', loss: {} }], application: { sources: [{ writes }] } }
    const tried = []
    const run = async (one) => (tried.push(namesOf(one)) === 1 ? result('passed') : one.steps[0].forMs < 8_000 ? staleRead : lost)
    const shrunk = await shrinkLive(lost, { run, isFresh: true, runsMax: 9, signal: new AbortController().signal })
    t.strictSame(tried, ['', culprit, culprit])
    t.match(shrunk, { symptom: 'not linearizable', plan: { steps: [{ name: culprit, forMs: 8_000 }] } })
  }
})
