/** The decisions of a search, with scripted runs. */
import t from 'tap'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { textOf } from '../../../src/faults/verdicts/report/text.js'
import { searchReport } from '../../../src/finders/chaos/tries/report.js'
import { search, verdictOnly } from '../../../src/finders/chaos/tries/run.js'

const base = parsePlan({ name: 'p', duration: '1s', clients: [{ name: 'c', model: 'set', command: 'c' }] })
const candidates = [...'abc'].map((title) => ({
  title,
  required: title !== 'c',
  plan: parsePlan({ ...base, steps: [{ name: title, fault: { type: 'pod-kill', selector: {} } }] }),
}))
const result = (outcome, reason?, more = {}) => ({
  verdict: { outcome, reasons: reason ? [reason] : [] },
  statements: outcome === 'failed' ? [{ symptom: reason }] : [],
  events: [{ type: 'phase', phase: 'during' }],
  steps: [{ injections: 1, hits: 1 }],
  ...more,
})
const failure = result('failed', 'probe "web" failed 1 of 9 checks')

/** `runs` has a letter for each run, and `-` for one without faults. The budget lasts for `runsMax` runs. */
async function searchWith(resultOf, { runsMax = 7, ...options } = {}) {
  let runs = ''
  const found = await search(base, {
    plansFor: async () => ({ candidates, skipped: [], missing: [] }),
    run: async ({ steps }) => resultOf((runs += steps[0]?.name ?? '-')) || result('passed'),
    isOutOfTime: () => runs.length >= runsMax,
    isFresh: true,
    allowPartial: false,
    signal: new AbortController().signal,
    ...options,
  })
  return { ...found, summary: `${runs} ${found.outcome}` }
}
const summaryOf = async (...args) => (await searchWith(...args)).summary

t.test('it passes only after the strong faults', async (t) => {
  t.equal(await summaryOf(() => false), 'abcabca passed')
  t.match(await searchWith(() => false, { runsMax: 2 }), { summary: 'ab passed', notChecked: ['1 of 3 plans'] })
  t.match(await searchWith(() => false, { runsMax: 1 }), { summary: 'a inconclusive', reasons: [/strong fault: b/] })
  t.equal(await summaryOf(() => false, { runsMax: 1, allowPartial: true }), 'a passed')
  t.equal(await summaryOf((runs) => runs.endsWith('b') && result('inconclusive', 'load')), 'abbcabb inconclusive')
  const partly = result('passed', undefined, { steps: [{ hits: 1 }, { name: 'a', hits: 0 }] })
  t.match((await searchWith(() => partly)).notChecked.join('\n'), 'a fault of try 1 that never got to act: delete the pods in default')
  const idle = result('inconclusive', 'idle', { steps: [{ injections: 1, hits: 0 }] })
  t.equal(await summaryOf(() => idle, { allowPartial: true }), 'aabbcaa inconclusive')
})

t.test('each contest needs a winner in some try, and each history a complete check', async (t) => {
  const contention = (rounds, more = {}) => ({
    contention: { contests: [{ name: 'quotas', rounds, operations: 9 }], resumedEvents: 1, violations: [], doubts: [], ...more },
  })
  const passed = (rounds) => result('passed', undefined, contention(rounds))
  t.equal(await summaryOf((runs) => passed(Number(runs === 'ab'))), 'abcabca passed')
  t.match((await searchWith(() => passed(0))).reasons.join(), 'contention for quotas')
  const stuck = result('inconclusive', 'stuck', contention(1, { doubts: ['stuck'] }))
  t.equal(await summaryOf((runs) => (runs === 'abc' ? stuck : passed(1))), 'abcabca inconclusive')
  t.equal(await summaryOf((runs) => runs === 'ab' && { ...failure, ...contention(1, { violations: [{}] }) }), 'ab failed')
})

t.test('one try needs no winner, and only the plan itself excuses a contest from the search', async (t) => {
  const contests = ['quotas', 'volumes'].map((name, rounds) => ({ name, rounds, operations: 9 }))
  const contention = { contests, resumedEvents: 1, violations: [], doubts: [] }
  for (const [name, outcome] of Object.entries({ quotas: 'passed', volumes: 'inconclusive' })) {
    const plan = { ...candidates[0].plan, contention: true, optionalContests: [name] }
    const found = await search(plan, {
      plansFor: async () => ({ candidates: [{ ...candidates[0], plan }], skipped: [], missing: [] }),
      run: async ({ optionalContests }) => result(optionalContests.includes('*') ? 'passed' : 'inconclusive', undefined, { contention }),
      isOutOfTime: () => true,
      isFresh: true,
      allowPartial: false,
      signal: new AbortController().signal,
    })
    t.equal(found.outcome, outcome)
  }
})

t.test('a failure must repeat, unless a history proves it', async (t) => {
  t.equal(await summaryOf((runs) => runs.endsWith('b') && failure), 'abb failed')
  t.equal(await summaryOf(() => failure, { runsMax: 1 }), 'aa failed', 'even after the budget')
  t.equal(await summaryOf((runs) => ['a', 'aaab'].includes(runs) && failure), 'aaab failed', 'in a later try')
  const once = await searchWith((runs) => runs === 'ab' && failure, { allowPartial: true })
  t.match(once, { summary: 'abbbcab inconclusive', reasons: [/not repeated/], run: failure })
  t.equal(await summaryOf((runs) => runs === 'ab' && { ...failure, clients: [{ anomaly: {} }] }), 'ab failed')
})

t.test('on kept data, it does not blame a fault for what an earlier run left', async (t) => {
  const kept = { isFresh: false }
  t.match(await searchWith((runs) => runs !== '-' && failure, kept), { summary: '-- inconclusive', reasons: [/new keys/] })
  t.equal(await summaryOf((runs) => runs.includes('b') && failure, kept), '--ab- failed')
  t.equal(
    await summaryOf((runs) => (runs.endsWith('b') ? result('inconclusive') : runs.includes('b') && failure), kept),
    '--ab- inconclusive',
  )
})

t.test('a search that ends early never passes', async (t) => {
  const cancel = new AbortController()
  t.equal(await summaryOf((runs) => runs === 'abc' && cancel.abort(), { signal: cancel.signal }), 'abc inconclusive')
  t.equal(await summaryOf((runs) => runs === 'abc' && Promise.reject(new Error('no image'))), 'abc inconclusive')
  t.match(await searchWith(() => result('inconclusive', 'no write', { events: [] })), { summary: 'a inconclusive', reasons: [/no write/] })
})

t.test('only a run without faults that shows damage confirms a failure', async (t) => {
  const after = async (control) => (await searchWith((runs) => ({ '--a': failure, '--a-': control })[runs], { isFresh: false })).outcome
  const probes = (failures) => ({ probes: [{ phase: 'before', looks: 3, failures }] })
  t.equal(await after(result('inconclusive', 'overloaded')), 'inconclusive')
  t.equal(await after(result('aborted', 'reset', probes(2))), 'inconclusive')
  t.equal(await after(result('aborted', 'not healthy', probes(3))), 'failed')
})

t.test('a strong or named fault that did not run prevents a pass', async (t) => {
  const plansFor = async () => ({ candidates, skipped: [], missing: [{ fault: 'power-loss', reason: 'it needs root' }] })
  const passing = (options) => searchWith(() => false, options)
  t.match(await passing({ plansFor }), { outcome: 'inconclusive', reasons: [/needs root.*--faults no-power-loss/] })
  t.equal((await passing({ plansFor, allowPartial: true })).outcome, 'passed')
  t.equal((await passing({ plansFor, allowPartial: true, faults: ['pod-kill', 'power-loss'] })).outcome, 'inconclusive')
  t.equal((await passing({ faults: ['pod-kill'] })).outcome, 'passed')
  t.match((await passing({ faults: ['pod-kill', 'file-damage'] })).reasons, [/^file-damage had nothing/])
  for (const outcome of ['passed', 'inconclusive']) {
    const missed = result(outcome, undefined, { steps: [{ name: 'b', injections: 1, hits: 0 }] })
    t.match((await searchWith((runs) => runs.endsWith('b') && missed)).reasons, [/strong fault: b/], 'a kill that missed')
  }
})

t.test('a failure is saved before it is confirmed, and announced after it is saved', async (t) => {
  const log = []
  await searchWith((runs) => log.push(runs) && failure, {
    onFailure: async ({ tries }) => log.push(`saved ${tries[0].outcome}`),
    onFinding: () => log.push('found'),
  })
  t.strictSame(log, ['a', 'saved unconfirmed', 'aa', 'saved failed', 'found'])
})

t.test('what the deadline cuts short has neither passed nor been confirmed', async (t) => {
  const cutAt = (last, others = {}) => {
    const deadline = new AbortController()
    return searchWith((runs) => (runs === last ? (deadline.abort() ?? result('aborted', 'cancelled')) : others[runs]), {
      deadline: deadline.signal,
    })
  }
  t.match(await cutAt('ab'), { summary: 'ab inconclusive', reasons: [/strong fault: b/] })
  const late = await cutAt('abc')
  t.has(late, { summary: 'abc passed', shown: 'Try 2: b' })
  t.strictSame(late.checked, ['a', 'b'])
  t.ok(late.notChecked.includes('c: the time budget ended it'))
  t.match(await cutAt('abcc', { abc: failure }), { summary: 'abcc inconclusive', run: failure })
  const deadline = new AbortController()
  const doubtful = (runs) => (runs === '--abc' ? result('inconclusive') : runs === '--abc-' && (deadline.abort() ?? result('aborted')))
  t.match((await searchWith(doubtful, { isFresh: false, deadline: deadline.signal })).reasons, [/check for damage/])
  const early = await searchWith(() => false, {
    deadline: AbortSignal.abort(),
    plansFor: () => Promise.reject(new Error('aborted')),
    allowPartial: true,
  })
  t.match(early, { summary: /^ inconclusive/, reasons: [/before the first try/] })
})

t.test('a try that had not recovered prevents a pass, until its plan has a result', async (t) => {
  const deadline = new AbortController()
  const stuck = (outcome) => result(outcome, 'cancelled', { unrecovered: '20s after the faults: a pod is missing' })
  const cut = await searchWith((runs) => runs === 'abc' && (deadline.abort() ?? stuck('aborted')), {
    deadline: deadline.signal,
    allowPartial: true,
  })
  t.match(cut, { summary: 'abc inconclusive', reasons: [/had not recovered 20s after the faults: a pod is missing \(c\)/] })
  t.equal(await summaryOf((runs) => runs === 'abc' && stuck('inconclusive'), { runsMax: 5 }), 'abcab inconclusive')
  t.equal(await summaryOf((runs) => runs === 'abc' && stuck('inconclusive')), 'abcabca passed')
})

t.test('the shards divide the plans', async (t) => {
  const many = [...'abcdefghij'].map((title) => ({
    title,
    required: true,
    plan: { ...base, steps: [{ ...candidates[0].plan.steps[0], name: title }] },
  }))
  const plansFor = async () => ({ candidates: many, skipped: [], missing: [] })
  const shards = await Promise.all(['1/2', '2/2'].map((shard) => searchWith(() => false, { plansFor, shard, runsMax: 10 })))
  const titles = shards.map(({ tries }) => [...new Set(tries.map(({ title }) => title))])
  t.equal(titles.flat().sort().join(''), 'abcdefghij')
  for (const [i, { outcome, notChecked }] of shards.entries())
    t.strictSame([outcome, notChecked], ['passed', [`${titles[1 - i].length} plans of other shards`]])
  await t.rejects(
    searchWith(() => false, { shard: '1/9999' }),
    { code: 'InvalidOption', message: /none of the 3 plans/ },
  )
})

t.test('a resumed search keeps the results, and tries the other plans and the failures again', async (t) => {
  let earlier: unknown
  const onProgress = async (progress) => void (earlier = structuredClone(progress))
  t.equal(await summaryOf(() => false, { runsMax: 1, onProgress }), 'a inconclusive')
  const second = await searchWith(() => false, { runsMax: 3, earlier, onProgress })
  t.strictSame([second.summary, second.tries.map(({ number }) => number)], ['bca passed', [1, 2, 3, 4]])
  t.equal(await summaryOf(() => failure, { earlier, onProgress }), 'bb failed')
  t.match(await searchWith(() => result('inconclusive', 'load'), { runsMax: 1, earlier }), { reasons: [/earlier search failed.*: b/] })
  t.equal(await summaryOf(() => false, { runsMax: 1, earlier }), 'b passed')
  const unexplained = await searchWith(() => false, { runsMax: 1, earlier: { ...earlier, unexplained: ['c'] } })
  t.match(unexplained, { summary: 'b inconclusive', reasons: [/was not repeated with it: c/] })
})

t.test('the summary of a long search fits on a screen, and counts what it leaves out', async (t) => {
  const many = Array.from({ length: 60 }, (_, i) => ({ ...candidates[2], title: `plan ${i}` }))
  const found = await searchWith(() => false, {
    runsMax: 60,
    plansFor: async () => ({ candidates: many, skipped: many.map(({ title }) => title), missing: [] }),
  })
  t.match(
    textOf(searchReport(verdictOnly(base, 'passed', [], 0), found)),
    /^Checked: +plan 0; .* and \d+ more\nNot checked: (.*\n){3} +\(\d+ more lines\)\nOutcome: passed [^\n]*$/,
  )
})

t.test('a plan that has a result in a later try is not also listed as unchecked', async (t) => {
  const { checked, notChecked } = await searchWith((runs) => runs.length === 1 && result('inconclusive', 'load'))
  t.strictSame([checked.includes('a'), notChecked], [true, []])
})

t.test('a lost write leads the failure, and needs no second run', async (t) => {
  const anomaly = { summary: 'the read in line 9 lacks 2', operations: [] }
  const clients = [{ name: 'c', anomaly, loss: { lost: 2, acknowledged: 5 } }]
  const { reasons } = await searchWith(() => result('failed', `not linearizable: ${anomaly.summary}`, { clients }))
  t.strictSame(reasons, ['a: 2 of 5 acknowledged writes were lost (client "c")'])
})
