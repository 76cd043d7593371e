/**
 * A chaos search with several jobs, with scripted runs in virtual time. A job is a worker with its own cluster, and a try is one run of one
 * plan. A side job is any job but the first. An anomaly is a failure in which the history of a client violates its model.
 */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { JobCost } from '../../../src/faults/verdicts/search/load.js'
import { search } from '../../../src/finders/chaos/tries/run.js'
import { reasonForOneJob } from '../../../src/finders/chaos/tries/sharing.js'
import { scriptedStage } from '../../faults/scripted-stage.js'

const planWith = (client, more = {}) =>
  parsePlan({ name: 'p', duration: '1s', clients: [{ name: 'c', model: 'set', command: 'c', ...client }], ...more })
const [inPod, onHost] = [planWith({ pod: 'client' }), planWith({})]
const result = (outcome, more = {}) => ({
  verdict: { outcome, reasons: outcome === 'passed' ? [] : ['a probe'] },
  statements: outcome === 'failed' ? [{ symptom: 'a probe' }] : [],
  events: [{ type: 'phase', phase: 'during' }],
  steps: [{ injections: 1, hits: 1 }],
  ...more,
})
const [failure, anomaly] = [result('failed'), result('failed', { clients: [{ anomaly: {} }] })]

/**
 * Runs a search over the plans "a" to "z", of which a, b and c are required. A job's set-up takes 10 s, and a run takes 60 s unless
 * `lengthsMs` has another length for its plan.
 * - `resultOf(run)` returns the result of a run, or false for a pass. `run.jobs` is the number of open jobs at its start or end, whichever
 * is larger.
 * - `slowdown(jobs, ms)` returns the factor by which load slows the machine down, given the number of open jobs and the time.
 * - `room` is the number of jobs that the machine has room for, and `side` overrides the methods of the side jobs.
 * Returns the search's result with these additions: `passed` has the runs of the passed tries and `names` their letters, `repeats` has the
 * runs that were made to confirm a failure, and `limits` has each limit on jobs that the search reported.
 */
async function searchWith({
  base = inPod,
  resultOf = () => false,
  slowdown = () => 1,
  room = 3,
  lengthsMs = {},
  budgetMs = 300_000,
  side = {},
  signal = new AbortController().signal,
}) {
  const { clock } = scriptedStage()
  const candidates = [...'abcdefghijklmnopqrstuvwxyz'].map((title) => ({ title, required: title < 'd', plan: { ...base, name: title } }))
  const [runs, limits] = [[], []]
  let open = 1
  const job = {
    plansFor: () => sleep(clock, 10_000).then(() => ({ candidates, skipped: [], missing: [] })),
    async run({ name }, _title, ofTry) {
      const run = { name, number: ofTry?.number, jobs: open }
      runs.push(run)
      await sleep(clock, lengthsMs[name] ?? 60_000, ofTry?.signal).catch(() => {})
      Object.assign(run, { jobs: Math.max(run.jobs, open), jobsAtEnd: open })
      return ofTry?.signal.aborted ? result('aborted') : resultOf(run) || result('passed')
    },
  }
  const sideJobs = async () => ({
    ...{ clock, jobsMax: 8, isFixed: false },
    hasRoom: (jobs) => jobs < room,
    onLimit: (jobsMax) => limits.push(jobsMax),
    open: () => open++ && { ...job, close: async () => void open--, ...side },
  })
  const load = { clock, slowdown: () => slowdown(open, clock.monotonic()) }
  let found = null
  const isOutOfTime = () => clock.monotonic() >= budgetMs
  void search(base, { ...job, sideJobs, load, isOutOfTime, isFresh: true, allowPartial: false, signal }).then((one) => (found = one))
  for (await turn(); !found; await turn()) clock.step()
  if (open > 1 || clock.pending() > 0) throw new Error('The search has left a job or a timer behind')
  const passed = found.tries.filter(({ outcome }) => outcome === 'passed').map((one) => runs.find(({ number }) => number === one.number))
  return { ...found, limits, passed, repeats: runs.filter(({ number }) => !number), names: passed.map(({ name }) => name).join('') }
}

t.test('the search runs as many jobs as the machine has room for, and they share the plans', async (t) => {
  t.has(await searchWith({ room: 1 }), { outcome: 'passed', names: 'abcde' })
  t.has(await searchWith({ room: 3 }), { outcome: 'passed', names: 'abcdefghijklmn' })
})

t.test('a pass under overload does not count', async (t) => {
  const slowdown = (jobs) => (jobs > 1 ? 4 : 1)
  const short = await searchWith({ slowdown, budgetMs: 60_000 })
  t.equal(short.outcome, 'inconclusive')
  const hidden = await searchWith({ slowdown, budgetMs: 600_000, resultOf: ({ name, jobs }) => name === 'b' && jobs === 1 && anomaly })
  t.has(hidden, { outcome: 'failed', limits: [2, 1] }, 'a bug that the load hides is found')
  t.same(
    new Set([...short.passed, ...hidden.passed].map(({ jobsAtEnd }) => jobsAtEnd)),
    new Set([1]),
    'a try passes only if the load has gone',
  )
  const burst = await searchWith({ slowdown: (_, ms) => (ms > 40_000 && ms < 58_000 ? 8 : 1) })
  t.match(burst, { outcome: 'passed', tries: [{ reasons: [/overloaded/] }], names: /^abc/ })
  t.equal(burst.passed.at(-1).jobs, 3, 'the jobs return after a burst')
})

t.test('optional plans get no further job while a required try runs', async (t) => {
  const long = { room: 5, lengthsMs: { c: 140_000 } }
  const crowded = await searchWith({ ...long, budgetMs: 160_000, slowdown: (jobs) => (jobs > 3 ? 8 : 1) })
  t.has(crowded, { outcome: 'passed', passed: { 2: { name: 'c', number: 3, jobs: 3 } } })
  t.equal((await searchWith(long)).passed.at(-1).jobs, 5, 'more jobs start once the required tries have ended')
})

t.test('an overloaded try ends at once, which leaves time to repeat it', async (t) => {
  const slowdown = (_, ms) => (ms > 40_000 && ms < 58_000 ? 8 : 1)
  t.match(await searchWith({ slowdown, lengthsMs: { c: 140_000 }, budgetMs: 120_000 }), { outcome: 'passed', names: /^abc/ })
})

t.test('a single job passes under moderate load, but under heavy load only an anomaly counts', async (t) => {
  const alone = (slowdown, more = {}) => searchWith({ slowdown, room: 1, ...more })
  t.has(await alone(() => 3), { outcome: 'passed', names: 'abcde' }, 'a busy application still passes')
  t.has(await alone(() => 8), { outcome: 'inconclusive', names: '', limits: { length: 0 } })
  t.has(await alone((_, ms) => (ms < 70_000 ? 8 : 1)), { outcome: 'passed', names: 'abcd' })
  const base = { ...inPod, contention: true }
  t.equal((await alone(() => 8, { base })).names, 'abcde', 'competing clients may fill the cores')
  t.equal((await alone(() => 8, { base, room: 2, budgetMs: 60_000 })).names, '', 'such a run does not count if other tries run beside it')
  t.equal((await alone(() => 8, { resultOf: () => failure })).outcome, 'inconclusive')
  t.equal((await alone((_, ms) => (ms < 70_000 ? 8 : 1), { resultOf: () => failure })).outcome, 'failed')
  t.equal((await alone(() => 8, { resultOf: () => anomaly })).outcome, 'failed', 'load does not explain an anomaly')
})

t.test('a failure is confirmed only by a repeat with no other job running', async (t) => {
  const crowded = await searchWith({ resultOf: ({ jobs }) => jobs > 1 && failure, budgetMs: 400_000 })
  t.match(crowded, { outcome: 'inconclusive', repeats: [{ jobs: 1 }, { jobs: 1 }], names: /^bc/ })
  const real = await searchWith({ resultOf: ({ name }) => name === 'b' && failure })
  t.has(real, { outcome: 'failed', shown: 'Try 2: b', repeats: { length: 1, 0: { jobs: 1 } } })
  for (const [failures, outcome] of [
    [2, 'inconclusive'],
    [3, 'failed'],
  ]) {
    let left = failures
    t.equal(
      (await searchWith({ slowdown: () => 2.5, resultOf: () => left-- > 0 && failure })).outcome,
      outcome,
      'a failure under overload must repeat twice',
    )
  }
})

t.test('an anomaly needs no confirmation, unless the clients run on the host and so share files', async (t) => {
  const resultOf = ({ jobs }) => jobs > 1 && anomaly
  t.has(await searchWith({ resultOf }), { outcome: 'failed', repeats: { length: 0 } })
  t.equal((await searchWith({ resultOf, base: onHost })).outcome, 'inconclusive')
  t.equal((await searchWith({ resultOf: () => anomaly, base: onHost })).outcome, 'failed')
})

t.test('the first job takes over the plans of a side job that cannot run them', async (t) => {
  const broken = () => Promise.reject(new Error('no loop device'))
  for (const side of [
    { plansFor: broken },
    { run: broken },
    { run: async () => result('aborted', { events: [] }) },
    { run: async () => anomaly, hasMissedNetwork: () => true },
    { hasMissedNetwork: () => true },
  ]) {
    const { outcome, names, limits } = await searchWith({ side, room: 2, budgetMs: 400_000 })
    t.match({ outcome, names: [...names].sort().join(''), limits }, { outcome: 'passed', names: /^abcd/, limits: [1] })
  }
})

t.test('a failure that did not count prevents a pass until its plan has run again', async (t) => {
  let hasFailed = false
  const resultOf = ({ name }) => (hasFailed = name === 'd') && failure
  const found = await searchWith({ resultOf, side: { hasMissedNetwork: () => hasFailed }, room: 2, budgetMs: 120_000 })
  t.match(found, { outcome: 'inconclusive', names: 'abc', reasons: [/not repeated with it: d/] })
})

t.test('an interrupt ends all jobs', async (t) => {
  const cancel = new AbortController()
  t.match((await searchWith({ signal: cancel.signal, resultOf: () => cancel.abort() })).reasons, [/interrupted/])
})

t.test('reasonForOneJob() names the files, ports or outside services that parallel tries would share', async (t) => {
  const reasonOf = (kind, spec) => reasonForOneJob(onHost, 'oci', [{ apiVersion: 'v1', kind, metadata: { name: 'x' }, spec }])
  t.equal(reasonOf('Service', { type: 'NodePort' }), undefined)
  t.match(reasonOf('Service', { type: 'ExternalName' }), /outside/)
  t.match(reasonOf('Pod', { containers: [{ args: ['host.troupe.internal:80'] }] }), /outside/)
  t.match(reasonOf('Pod', { volumes: [{ hostPath: { path: '/data' } }] }), /files/)
  t.match(reasonOf('PersistentVolume', {}), /files/)
  t.match(reasonForOneJob(inPod, 'process', []), /process runtime/)
  t.match(reasonForOneJob(onHost, 'sim', []), /ports/)
  t.match(
    reasonForOneJob(planWith({}, { probes: [{ name: 'web', check: { type: 'http', url: 'http://localhost' } }] }), 'oci', []),
    /"url"/,
  )
})

t.test("a job's cost is averaged over the whole search, so an idle interval does not erase it", async (t) => {
  let [now, idle] = [5_000, 0]
  const cost = new JobCost({ idleShare: () => idle }, { monotonic: () => now })
  const after = (ms, jobs, idleShare) => {
    now += ms
    idle = idleShare
    return cost.sample(jobs)
  }
  t.equal(after(0, 1, 0), 1, 'nothing is known yet')
  t.equal(after(10_000, 1, 0.75), 0.25)
  t.equal(after(10_000, 2, 0.5), 0.25)
  t.equal(after(10_000, 2, 1), 0.15)
})
