/**
 * Scores the search of actor faults on generated bugs. See src/cluster/sim/mutants/README.md#generated-mutants. Run it in the checkout's root:
 *
 *   node dist/test/bench/mutation/main.js [--revision COMMIT] [--seed SEED] [--count N] [--jobs N] [--live N] FOLDER
 *
 * It keeps its builds and results in FOLDER, and continues there when it is started again. It prints one JSON line for each mutant, and
 * then the score. With `--live`, it also runs the first N harmful mutants through the search on threads.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildWithMutants, extract } from './copy.js'
import { searchLive } from './live.js'
import { savedIn } from './saved.js'
import { reference, tryMutant } from './simulated.js'
import { areas, drawSites } from './sites.js'

const text = (value) => ({ type: 'string', default: value })
const { values, positionals } = parseArgs({
  options: { revision: text('HEAD'), seed: text('1'), count: text('60'), jobs: text('1'), live: text('0') },
  allowPositionals: true,
})
const [count, jobs, liveCount] = [values.count, values.jobs, values.live].map(Number)
if (positionals.length !== 1 || !(count > 0 && jobs > 0 && liveCount >= 0))
  throw new Error('Usage: [--revision COMMIT] [--seed SEED] [--count N] [--jobs N] [--live N] FOLDER')
const folder = resolve(positionals[0])
const copy = join(folder, 'copy')
const commit = execFileSync('git', ['rev-parse', values.revision], { encoding: 'utf8' }).trim()
const saved = savedIn(folder)

const wanted = { commit, seed: values.seed, count }
if (JSON.stringify(await saved('sample', () => wanted)) !== JSON.stringify(wanted))
  throw new Error(`${folder} holds the results of another commit, seed or count`)

const sites = await saved('sites', async () => {
  rmSync(copy, { recursive: true, force: true })
  extract(commit, copy)
  // Three times as many as wanted, because many fail without faults.
  const drawn = await drawSites(copy, values.seed, Math.ceil((3 * count) / Object.keys(areas).length))
  buildWithMutants(copy, drawn)
  return drawn
})
const recorded = await saved('reference', () => reference(copy))
for (const { spec, ok, message } of [...recorded.calm, ...recorded.search])
  if (!ok) process.stderr.write(`Seed ${spec.seed} of ${spec.scenario} fails without a mutant, and is left out: ${message}\n`)

/** Maps the id of each reviewed survivor to its label, such as 'harmless'. */
const labels = new Map(
  readFileSync('test/bench/mutation/labels.tsv', 'utf8')
    .split('\n')
    .map((line) => line.split('\t').slice(0, 2)),
)

const results = []
const kept = () => results.filter((one) => one && one.outcome !== 'easy')
let next = 0
async function work() {
  while (kept().length < count && next < sites.length) {
    const [at, site] = [next, sites[next++]]
    const { id, area, operator, file, line, find, replace } = site
    results[at] = { site, ...(await saved(id, () => tryMutant(copy, site, recorded))), label: labels.get(id) }
    process.stdout.write(
      `${JSON.stringify({ id, area, operator, at: `${file}:${line}`, find, replace, ...results[at], site: undefined })}\n`,
    )
  }
}
await Promise.all(Array.from({ length: jobs }, work))

const sample = kept().slice(0, count)
const missed = sample.filter(({ outcome }) => outcome !== 'found')
// If the search fails on a harmless mutant, that is a false alarm. The mutant counts neither as harmful nor as found.
const harmful = sample.filter(({ outcome, label }) => label !== 'harmless' && (outcome === 'found' || label))
const score = {
  ...wanted,
  runs: recorded.search.length,
  easy: results.slice(0, results.indexOf(sample.at(-1))).filter(({ outcome }) => outcome === 'easy').length,
  kept: sample.length,
  harmful: harmful.length,
  found: harmful.filter(({ outcome }) => outcome === 'found').length,
  unlabelled: missed.filter(({ label }) => !label).map(({ site }) => site.id),
}
process.stdout.write(`${JSON.stringify(score)}\n`)
if (sample.length < count) throw new Error(`Only ${sample.length} of the ${sites.length} mutants pass without faults`)
if (liveCount > 0 && score.unlabelled.length > 0) throw new Error('Label the survivors in labels.tsv first, to choose the harmful ones')
for (const { site } of harmful.slice(0, liveCount)) {
  const live = await saved(`live-${site.id}`, () => searchLive(commit, join(folder, 'live'), site))
  process.stdout.write(`${JSON.stringify({ id: site.id, live })}\n`)
}
