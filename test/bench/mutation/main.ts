/**
 * Scores the search of actor faults on generated bugs. See src/cluster/sim/mutants/README.md#generated-mutants. Run it in the checkout's root.
 *
 * With `--list`, it prints the drawn mutants for labelling, and runs nothing. Otherwise it keeps its builds and results in FOLDER, and
 * continues there when it is started again. It prints one JSON line for each mutant, and then the score. With `--live`, it also runs the
 * first N harmful mutants through the search on threads.
 */
import { readFileSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { buildWithMutants, commitOf, extract, inTemporaryCopy } from './copy.js'
import { parseLabels, scoreOf } from './labels.js'
import { searchLive } from './live.js'
import { savedIn } from './saved.js'
import { CalmRuns, reference, searchFor } from './simulated.js'
import { drawSites, oneLine } from './sites.js'

const usage = `Usage: [--revision COMMIT] [--seed SEED] [--count N] [--ids ID,...] --list
       [--revision COMMIT] [--seed SEED] [--count N] [--ids ID,...] [--seconds N] [--jobs N] [--live N] FOLDER`
/** Many mutants fail without faults, and spare ones take their places in the sample. */
const drawnPerWanted = 4

const text = (value) => ({ type: 'string', default: value })
const numbers = { count: text('60'), seconds: text('60'), jobs: text('1'), live: text('0') }
const { values, positionals } = parseArgs({
  options: { revision: text('HEAD'), seed: text('1'), ids: { type: 'string' }, list: { type: 'boolean' }, ...numbers },
  allowPositionals: true,
})
const ids = values.ids?.split(',')
const count = ids?.length ?? Number(values.count)
const [seconds, jobs, liveCount] = [values.seconds, values.jobs, values.live].map(Number)
if (positionals.length !== (values.list ? 0 : 1) || !(count > 0 && seconds > 0 && jobs > 0 && liveCount >= 0)) throw new Error(usage)
const commit = commitOf(values.revision)
const labels = parseLabels(readFileSync('test/bench/mutation/labels.tsv', 'utf8'))
const print = (line) => process.stdout.write(`${line}\n`)

async function draw(root) {
  const all = await drawSites(root, values.seed)
  const named = (id) => {
    const site = all.find((one) => one.id === id)
    if (!site) throw new Error(`Commit ${commit.slice(0, 8)} has no mutant ${id}`)
    return site
  }
  return ids?.map(named) ?? all.slice(0, drawnPerWanted * count)
}

async function list() {
  print('id\tlabel\tarea\tplace\toperator\tcode\treplacement')
  for (const { id, area, file, line, operator, find, replace } of await inTemporaryCopy(commit, draw))
    print([id, labels.get(id) ?? '?', area, `${file}:${line}`, operator, oneLine(find), oneLine(replace)].join('\t'))
}

function requireLabels(sites) {
  const missing = sites.filter(({ id }) => !labels.has(id)).map(({ id }) => id)
  if (missing.length > 0) throw new Error(`Label these mutants in labels.tsv before they run. --list prints them: ${missing.join(', ')}`)
}

/** Tries mutants in order until `count` of them are not easy. A result keeps the label that its mutant had when it ran. */
async function tryInOrder(copy, sites, recorded, saved) {
  const results = []
  let next = 0
  async function work() {
    const calm = new CalmRuns()
    const attempt = async (site) => {
      requireLabels([site])
      const label = labels.get(site.id)
      const early = (await calm.try(copy, site, recorded)) ?? (label === 'harmless' ? { outcome: 'left out' } : undefined)
      return { label, ...(early ?? (await searchFor(copy, site, recorded, seconds))) }
    }
    const easyCount = () => results.filter(({ outcome }) => outcome === 'easy').length
    try {
      while (next < Math.min(sites.length, count + easyCount())) {
        const at = next++
        const { id, area, operator, file, line, find, replace } = sites[at]
        results[at] = { id, area, operator, at: `${file}:${line}`, find, replace, ...(await saved(id, () => attempt(sites[at]))) }
        if (results[at].label !== labels.get(id))
          process.stderr.write(`The label of ${id} changed after its run. The earlier one counts.\n`)
        print(JSON.stringify(results[at]))
      }
    } finally {
      await calm.close()
    }
  }
  const failure = (await Promise.allSettled(Array.from({ length: jobs }, work))).find(({ status }) => status === 'rejected')
  if (failure) throw failure.reason
  return results
}

async function measure(folder) {
  const copy = join(folder, 'copy')
  const saved = savedIn(folder)
  const wanted = { commit, seed: values.seed, count, seconds, ids }
  if (JSON.stringify(await saved('sample', () => wanted)) !== JSON.stringify(wanted))
    throw new Error(`${folder} holds the results of another commit, seed, count, time or list of ids`)
  const sites = await saved('sites', async () => {
    rmSync(copy, { recursive: true, force: true })
    extract(commit, copy)
    const drawn = await draw(copy)
    requireLabels(drawn.slice(0, count))
    await buildWithMutants(copy, drawn)
    return drawn
  })
  const recorded = await saved('reference', () => reference(copy, seconds))
  for (const { spec, ok, message } of [...recorded.calm, ...recorded.search])
    if (!ok) process.stderr.write(`Seed ${spec.seed} of ${spec.scenario} fails without a mutant, and is left out: ${message}\n`)
  const results = await tryInOrder(copy, sites, recorded, saved)
  const score = scoreOf(results, count)
  print(JSON.stringify({ ...wanted, runs: recorded.search.length, ...score }))
  if (score.kept < count && !ids) throw new Error(`Only ${score.kept} of the ${sites.length} mutants pass without faults`)
  const harmful = sites.filter((_site, at) => results[at]?.label === 'harmful' && results[at].outcome !== 'easy')
  for (const site of harmful.slice(0, liveCount))
    print(JSON.stringify({ id: site.id, live: await saved(`live-${site.id}`, () => searchLive(commit, join(folder, 'live'), site)) }))
}

await (values.list ? list() : measure(resolve(positionals[0])))
