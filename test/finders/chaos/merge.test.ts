/** The merge of a chaos search's shards. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { shardOf } from '../../../src/finders/chaos/shards.js'
import { search } from '../../../src/finders/chaos/tries/run.js'
import { mergeChaosSearches } from '../../../src/library/index.js'
import { troupe } from '../../support/troupe.js'

/**
 * Searches one shard with scripted runs, and returns what `--json` would print. Each letter of `titles` is one plan, whose only step is
 * named after that letter. The plans whose letters are in `failing` fail.
 */
async function shard(id, { titles = 'abcdef', failing = '', seed = '1', isFinished = true, runsMax = 9, objects = [], ...settings } = {}) {
  const base = parsePlan({ name: 'p', seed, duration: '1s' })
  const candidates = [...titles].map((title) => ({
    title,
    required: true,
    plan: parsePlan({ ...base, steps: [{ name: title, fault: { type: 'pod-kill', selector: {} } }] }),
  }))
  const offered = { candidates, skipped: [], missing: [] }
  let runs = 0
  async function run(plan) {
    runs++
    const isFailing = failing.includes(plan.steps[0].name)
    const verdict = { outcome: isFailing ? 'failed' : 'passed', within: 'safe', reasons: isFailing ? ['probe "web" failed'] : [] }
    const events = [{ type: 'phase', phase: 'during', atMs: 0 }]
    const steps = plan.steps.map(({ name }) => ({ name, injections: 1, hits: 1 }))
    const statements = verdict.reasons.map((symptom) => ({ symptom }))
    return { plan, verdict, statements, stage: 'threads', startedAt: 0, lengthMs: 1, events, steps, probes: [], recoveries: [] }
  }
  const limits = { isOutOfTime: () => runs >= runsMax, signal: new AbortController().signal }
  const found = await search(base, {
    plansFor: async () => offered,
    run,
    isFresh: true,
    allowPartial: false,
    shard: id,
    ...limits,
    ...settings,
  })
  const { run: shown, ...summary } = found
  return { ...shown, search: { ...summary, searchMs: 1, shard: shardOf(id, { base, settings, objects, offered, found, isFinished }) } }
}

t.test('a merge passes only if it has each finished shard of the same search exactly once', async (t) => {
  const [first, second] = [await shard('1/2'), await shard('2/2')]
  const { search } = await mergeChaosSearches([second, first])
  t.same([search.outcome, new Set(search.tries.map(({ title }) => title)).size], ['passed', 6])
  t.notMatch(search.notChecked.join(), 'other shards')
  const ofFirst = first.search.tries[0].title
  // Each case has the results that are merged with the first shard, and the reason why that merge is inconclusive.
  const others = [
    [[], 'no result of shard 2/2'],
    [[second, second], 'more than once'],
    [[await shard('2/2', { seed: '2' })], 'These differ: the seed'],
    [[await shard('2/2', { objects: [{}] })], 'These differ: manifests'],
    [[await shard('2/2', { nodes: 5 })], 'These differ: options'],
    [[await shard('2/2', { isFinished: false })], 'did not finish'],
    [[await shard('2/2', { titles: 'abcdefghijkl', runsMax: 1 })], 'shard 2/2: no result for a strong fault'],
    [[await shard('2/2', { titles: 'abcdefghijkl', runsMax: 20 })], 'which its own shard did not require'],
    [[{ ...second, search: { ...second.search, shard: undefined } }], 'Troupe 0.4.0 or earlier'],
  ]
  const failed = await shard('1/2', { failing: ofFirst })
  for (const [rest, reason] of others) {
    const merged = await mergeChaosSearches([first, ...rest])
    t.same([merged.search.outcome, merged.verdict.outcome], ['inconclusive', 'inconclusive'], reason)
    t.match(merged.search.reasons.join(), reason)
    const found = await mergeChaosSearches([...rest, failed])
    t.match(found, { verdict: { outcome: 'failed' }, search: { outcome: 'failed' }, plan: { steps: [{ name: ofFirst }] } })
    t.equal(found.search.tries.at(-1).outcome, 'failed')
  }
  const named = await Promise.all(['1/2', '2/2'].map((id) => shard(id, { faults: ['pod-kill', 'drain'] })))
  t.same((await mergeChaosSearches(named)).search.reasons, ['drain acted in no shard'])
  await t.rejects(mergeChaosSearches([{}]), { code: 'InvalidOption' })
})

t.test('the command merges a real shard, and saves the plan that failed', { timeout: 300_000 }, async (t) => {
  const dir = t.testdir()
  const file = (name) => join(dir, name)
  const real = await troupe(['chaos', 'search', '--seed', '1', '--shard', '1/2', '--budget', '1s', '--report', file('1.html'), '--json'])
  writeFileSync(file('1.json'), real.stdout)
  const merge = (...names) => troupe(['merge', ...names.map(file), '--out', file('all'), '--junit', file('all.xml')])
  const alone = await merge('1.json')
  t.match(alone, { code: 7, stdout: 'There is no result of shard 2/2' })
  t.notMatch(alone.stdout, 'did not finish')
  t.match(readFileSync(file('all.xml'), 'utf8'), 'errors="1"')
  t.match(readFileSync(file('all/report.html'), 'utf8'), 'There is no result of shard 2/2')
  const failed = await shard('2/2', { failing: 'abcdef' })
  writeFileSync(file('2.json'), JSON.stringify(failed))
  t.match(await merge('1.json', '2.json'), { code: 6, stdout: 'probe "web" failed' })
  t.same(parsePlan(JSON.parse(readFileSync(file('all/finding-1.json'), 'utf8'))), failed.plan)
})
