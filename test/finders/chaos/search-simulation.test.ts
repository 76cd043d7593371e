/** How a search combines its simulated runs and its live tries. Both are scripted, and take virtual time. */
import t from 'tap'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { whyNoSimulation } from '../../../src/finders/chaos/settings.js'
import { mergeSearches, shardOf } from '../../../src/finders/chaos/shards.js'
import { search } from '../../../src/finders/chaos/tries/run.js'
import { simulatedRunsDefault as required, SimulatedSearch } from '../../../src/finders/chaos/tries/simulation.js'
import { SimulatorTurns } from '../../../src/finders/chaos/tries/turns.js'

/** The required simulated runs take a minute, and so do the six strong plans. */
const simulatedMs = 60_000 / required
const tryMs = 10_000
const failure = { outcome: 'failed', message: 'Linearizable: a write is lost\ndetails' }

/**
 * `simulate` and `live` get the number of a run in their part, and can return what differs from a pass. `turns` has a letter for each
 * try, and `-` for each turn of the simulator.
 */
async function searchWith({ simulate = () => {}, live = () => {}, budgetMs, seed = '1', threads = 3, ...options } = {}) {
  const base = parsePlan({ name: 'p', seed, duration: '1s' })
  const candidates = [...'abcdefgh'].map((title) => ({
    title,
    required: title < 'g',
    plan: parsePlan({ ...base, steps: [{ name: title, fault: { type: 'kill', actors: 'scheduler' } }] }),
  }))
  const offered = { candidates, skipped: [], missing: [] }
  const stop = new AbortController()
  const seeds = []
  let nowMs = 0
  let turns = ''
  let tries = 0
  let simulating = 0
  let saved = {}
  async function runSimulated({ seed }) {
    const number = seeds.push(seed)
    if (!turns.endsWith('-')) turns += '-'
    nowMs += simulatedMs
    simulating++
    try {
      await new Promise(setImmediate)
      const result = await simulate(number, stop)
      stop.signal.throwIfAborted()
      return { seed, outcome: 'passed', ...result }
    } finally {
      simulating--
    }
  }
  async function run(plan) {
    if (simulating > 0) throw new Error('a try ran beside the simulator')
    turns += plan.steps[0].name
    nowMs += tryMs
    const verdict = { outcome: 'passed', reasons: [], ...live(++tries) }
    const events = [{ type: 'phase', phase: 'during' }]
    return { plan, verdict, events, steps: [{ injections: 1, hits: 1 }], statements: [], probes: [], recoveries: [] }
  }
  const simulator = { threads, signal: stop.signal, run: runSimulated, replayOf: (spec) => `replay ${spec.seed}` }
  const simulated = new SimulatedSearch(simulator, seed, options.shard, options.earlier?.simulation)
  const found = await search(base, {
    plansFor: async () => offered,
    run,
    simulation: new SimulatorTurns(simulated, { clock: { now: () => nowMs }, budgetMs, spentMs: () => nowMs, onProgress() {} }),
    endsWhenDone: budgetMs === undefined,
    isOutOfTime: () => nowMs >= budgetMs,
    isFresh: true,
    allowPartial: false,
    signal: stop.signal,
    onProgress: async (progress) => (saved = JSON.parse(JSON.stringify(progress))),
    ...options,
  })
  const shard = options.shard && shardOf(options.shard, { base, settings: {}, objects: [], offered, found, isFinished: true })
  return { ...found, turns, seeds, saved, report: { ...found.run, search: { ...found, searchMs: nowMs, shard } } }
}

t.test('without a budget, it does the required work of both parts and no more', async (t) => {
  const found = await searchWith()
  t.strictSame([found.outcome, found.turns, found.seeds.length], ['passed', '-abcdef', required])
  t.match(found.checked.slice(0, 2), [`${required} simulated runs`, 'a'])
  t.equal((await searchWith({ allowPartial: true })).turns, '-abcdef')
  t.ok(found.seeds.every((seed, i) => seed === String(Number(found.simulation.firstSeed) + i)))
  t.strictSame((await searchWith({ threads: 1 })).seeds, found.seeds)
  t.notOk((await searchWith({ seed: '2' })).seeds.some((seed) => found.seeds.includes(seed)))
})

t.test('without a budget, it repeats a try that has no result, but not for ever', async (t) => {
  const late = { outcome: 'inconclusive', reasons: ['late'] }
  t.has(await searchWith({ live: (number) => number < 4 && late }), { outcome: 'passed', turns: '-aaaabcdef' })
  t.match(await searchWith({ live: () => late }), { outcome: 'inconclusive', tries: { length: 18 } })
})

t.test('a budget limits both parts, and a large one is shared evenly', async (t) => {
  const short = await searchWith({ budgetMs: 100_000 })
  t.match(short, { outcome: 'inconclusive', turns: /^-abcde$/, reasons: [/no result for \d+ of \d+ simulated runs/, /strong fault: f/] })
  t.match(await searchWith({ budgetMs: 115_000 }), { outcome: 'inconclusive', turns: /^-abcdef$/, reasons: { length: 1 } })
  t.match(await searchWith({ budgetMs: 100_000, allowPartial: true }), { outcome: 'passed', notChecked: [/simulated runs/] })
  const long = await searchWith({ budgetMs: 600_000 })
  t.equal(long.outcome, 'passed')
  t.ok(Math.abs(long.seeds.length * simulatedMs - long.tries.length * tryMs) <= 2 * tryMs, long.turns)
})

t.test('a simulated failure fails the search, and is the run that its reports show', async (t) => {
  const saves = []
  const slowly = () => new Promise((resolve) => setImmediate(() => setImmediate(resolve, failure)))
  const simulate = (number) => (number === 5 ? slowly() : number === 6 && failure)
  const found = await searchWith({ simulate, allowPartial: true, onFailure: async (soFar) => saves.push(soFar.run.outcome) })
  t.strictSame(found.reasons, [`the simulated run of seed ${found.seeds[4]}: Linearizable: a write is lost`], 'the lowest seed')
  t.strictSame([found.outcome, found.turns, saves], ['failed', '-', ['failed']])
  t.match(found.run.verdict.reasons.at(-1), `replay ${found.seeds[4]}`)
  const later = await searchWith({ simulate: (number) => number === 2 * required && failure, budgetMs: 600_000 })
  t.match(later, { outcome: 'failed', turns: /a.*-$/, run: { stage: 'sim', outcome: 'failed' } })
})

t.test('a simulated run that is inconclusive or crashes prevents a pass', async (t) => {
  for (const [reason, result] of Object.entries({
    'the check gave up': () => ({ outcome: 'inconclusive', unchecked: ['the check gave up'] }),
    'an actor crashed': () => ({ crashes: [{ expected: false }] }),
    'it ended without a result: no memory': () => Promise.reject(new Error('no memory')),
  })) {
    const found = await searchWith({ simulate: (number) => number === 3 && result(), budgetMs: 600_000, allowPartial: true })
    const seed = found.seeds[2]
    t.strictSame(found.reasons, [`the simulated run of seed ${seed}: ${reason}. Replay it with: replay ${seed}`])
    t.equal(found.outcome, 'inconclusive')
  }
})

t.test('a simulated run that has only missed a goal is replaced once, by one of its kind', async (t) => {
  const cutShort = { outcome: 'inconclusive', unchecked: ['cut short'], goals: [{ measured: 0, unmet: 'cut short' }] }
  const searchAfter = (...results) => searchWith({ simulate: (number) => results[number - 1], threads: 1 })
  const replaced = await searchAfter(cutShort)
  t.match(replaced, { outcome: 'passed', seeds: { length: required + 1 } })
  t.equal((replaced.seeds[1] - replaced.seeds[0]) % required, 0)
  t.equal((await searchAfter(cutShort, cutShort)).outcome, 'inconclusive')
  t.equal((await searchAfter(cutShort, failure)).outcome, 'failed')
  t.equal((await searchAfter({ ...cutShort, unchecked: ['cut short', 'the check gave up'] })).outcome, 'inconclusive')
  t.equal((await searchAfter({ ...cutShort, crashes: [{ expected: false }] })).outcome, 'inconclusive')
})

t.test('a resumed search makes each run that has not passed', async (t) => {
  const { seeds } = await searchWith()
  const interrupted = await searchWith({ simulate: (number, stop) => number === 10 && stop.abort(), allowPartial: true })
  t.has(interrupted, { outcome: 'inconclusive', turns: '-', reasons: ['the search was interrupted'] })
  t.has(await searchWith({ earlier: interrupted.saved }), { outcome: 'passed', simulation: { passed: required } })
  t.strictSame((await searchWith({ earlier: interrupted.saved })).seeds, seeds.slice(9))

  const failed = await searchWith({ simulate: (number) => number === 1 && failure })
  t.equal((await searchWith({ earlier: failed.saved })).seeds[0], seeds[0])
  t.match((await searchWith({ earlier: failed.saved, budgetMs: 0, allowPartial: true })).reasons, [/failed in the earlier search/])

  const { simulation: _, ...withoutSimulation } = (await searchWith()).saved
  t.match(await searchWith({ earlier: withoutSimulation }), { outcome: 'passed', seeds: { length: required }, tries: { length: 7 } })
})

t.test('a progress file that cannot be written ends all simulated runs', async (t) => {
  const found = await searchWith({ onProgress: () => Promise.reject(new Error('the disk is full')) })
  t.match(found, { outcome: 'inconclusive', reasons: [/the disk is full/] })
  t.strictSame(found.simulation.others, [])
  t.ok(found.seeds.length < required)
})

t.test('shards divide the simulated runs, and their merge keeps a failure', async (t) => {
  const shards = (options) => Promise.all(['1/2', '2/2'].map((shard) => searchWith({ shard, ...options })))
  const [first, second] = await shards()
  t.strictSame([...first.seeds, ...second.seeds].slice(0, required), (await searchWith()).seeds)
  const ofBoth = 2 * Math.ceil(required / 2)
  t.has(mergeSearches([second.report, first.report]).search, { outcome: 'passed', simulation: { passed: ofBoth, required: ofBoth } })
  const seeds = (await shards({ budgetMs: 600_000 })).flatMap((one) => one.seeds)
  t.equal(new Set(seeds).size, seeds.length)

  const [, failed] = await shards({ simulate: () => failure })
  const merged = mergeSearches([first.report, failed.report])
  t.has(merged, { outcome: 'failed', search: { outcome: 'failed', reasons: failed.reasons } })
  const [, doubtful] = await shards({ simulate: (number) => number === 1 && { outcome: 'inconclusive', message: 'gave up' } })
  t.equal(mergeSearches([first.report, doubtful.report]).outcome, 'inconclusive')
})

t.test('the simulator is left out if it cannot do what the options ask for', async (t) => {
  const reasonOf = (settings, plan?) => whyNoSimulation({ ephemeral: true, ...settings }, { probes: [], ...plan })
  for (const settings of [{}, { faults: ['actors'] }, { nodes: 5 }]) t.equal(reasonOf(settings), undefined)
  for (const faults of [['kill'], ['actors', 'no-hang']]) t.match(reasonOf({ faults }), 'some faults')
  t.match(reasonOf({ ephemeral: false }), 'running cluster')
  t.match(reasonOf({ manifests: ['app.yaml'], faults: ['actors'] }), 'your application')
  for (const plan of [{ probes: [{}] }, { clients: [{}] }]) t.match(reasonOf({}, plan), 'your probes and clients')
})
