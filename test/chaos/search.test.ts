/** The decisions of a search, with scripted runs. */
import t from 'tap'
import { parsePlan } from '../../src/chaos/plan/parse-plan.js'
import { search } from '../../src/chaos/search/search.js'

const base = parsePlan({ name: 'p', duration: '1s', clients: [{ name: 'c', model: 'set', command: 'c' }] })
const candidates = [...'abc'].map((title) => ({
  title,
  required: title !== 'c',
  plan: parsePlan({ ...base, steps: [{ name: title, fault: { type: 'pod-kill', selector: {} } }] }),
}))
const result = (outcome, reason?, more = {}) => ({
  verdict: { outcome, reasons: reason ? [reason] : [] },
  events: [{ type: 'phase', phase: 'during' }],
  steps: [{ injections: 1, hits: 1 }],
  ...more,
})
const failure = result('failed', 'probe "web" failed 1 of 9 checks')

/** `runs` has a letter for each run, and `-` for one without faults. The budget lasts for `runsMax` runs. */
async function searchWith(resultOf, { runsMax = 7, ...options } = {}) {
  let runs = ''
  const found = await search(base, {
    plansFor: async () => ({ candidates, skipped: [] }),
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
  const partly = result('passed', undefined, { steps: [{ hits: 1 }, { name: 'second', hits: 0 }] })
  t.match((await searchWith(() => partly)).notChecked, ['a: step "second" had no effect'])
  const idle = result('inconclusive', 'idle', { steps: [{ injections: 1, hits: 0 }] })
  t.equal(await summaryOf(() => idle, { allowPartial: true }), 'abcabca inconclusive')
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
  t.equal(await summaryOf((runs) => runs === 'ab' && { ...failure, ...contention(1, { violations: [{}] }) }), 'abbb failed')
})

t.test('a failure must repeat, unless a history proves it', async (t) => {
  t.equal(await summaryOf((runs) => runs.endsWith('b') && failure), 'abb failed')
  t.equal(await summaryOf(() => failure, { runsMax: 1 }), 'aa failed', 'even after the budget')
  t.equal(await summaryOf((runs) => ['a', 'aaab'].includes(runs) && failure), 'aaab failed', 'in a later try')
  const once = await searchWith((runs) => runs === 'ab' && failure, { allowPartial: true })
  t.match(once, { summary: 'abbbcab inconclusive', reasons: [/not repeated/], run: failure })
  t.equal(await summaryOf((runs) => runs === 'ab' && { ...failure, clients: [{ anomaly: {} }] }), 'abbb failed')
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
