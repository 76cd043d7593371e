/**
 * Scores hunt on generated bugs in an operator that manages outside resources, test/finders/hunt/operators/bucket.mjs.
 *
 *   node dist/test/bench/hunt-mutants.js [--seed 1] [--count 20] [--results FOLDER] [--filter-only] [--harmless ID,ID]
 *
 * It takes one-line changes in the seed's order, and keeps the first `count` that pass without faults. It hunts each of those until the
 * first finding, for up to five minutes, and then the unchanged operator. Each mutant gets a line on stderr. Some mutants are harmless.
 * To leave those out, read the list that --filter-only prints, and name them in --harmless. FOLDER keeps the mutants, results and
 * reports, and a second start continues there.
 */
import { copyFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { hunt, textReport } from '../../src/library/hunt.js'
import { operators } from '../finders/hunt/fixtures.js'
import { runCalmly, startCalmCluster } from './mutation/calm-run.js'
import { mutantsOf } from './mutation/operator-sites.js'
import { savedIn } from './mutation/saved.js'
import { report, reportRatio } from './report.js'

const text = { type: 'string' } as const
const { values } = parseArgs({ options: { seed: text, count: text, results: text, harmless: text, 'filter-only': { type: 'boolean' } } })
const [seed, count] = [values.seed ?? '1', Number(values.count ?? 20)]
if (!Number.isInteger(count) || count < 1) throw new Error('--count must be a whole number above 0')
const folder = resolve(values.results ?? mkdtempSync(join(tmpdir(), 'troupe-hunt-mutants-')))
const saved = savedIn(folder)
const print = (line: string) => process.stderr.write(`${line}\n`)
const fileOf = ({ id }) => join(folder, `${id}.mjs`)
const describe = ({ id, operator, line, diff }) => `${id} line ${line}, ${operator}: ${diff.join('  ')}`

const fixtures = ['bucket.mjs', 'controller.mjs', 'cloud.mjs', 'bucket-workload.yaml'].map((file) =>
  readFileSync(join(operators, file), 'utf8'),
)
if (String(await saved('fixtures', () => fixtures)) !== String(fixtures)) throw new Error(`${folder} holds the results of another operator`)
copyFileSync(join(operators, 'controller.mjs'), join(folder, 'controller.mjs'))
const unchanged = { id: 'unchanged' }
copyFileSync(join(operators, 'bucket.mjs'), fileOf(unchanged))

async function keepMutants() {
  const cluster = await startCalmCluster()
  try {
    const { states } = await saved('reference', async () => {
      const run = await runCalmly(cluster, fileOf(unchanged))
      const problem = run.problem ?? (await runCalmly(cluster, fileOf(unchanged), run.states)).problem
      if (problem) throw new Error(`The unchanged operator fails without faults: ${problem}`)
      return run
    })
    const kept = []
    for (const mutant of mutantsOf(operators, 'bucket.mjs', seed)) {
      if (kept.length === count) break
      writeFileSync(fileOf(mutant), mutant.source)
      const { problem } = await saved(`calm-${mutant.id}`, () => runCalmly(cluster, fileOf(mutant), states))
      print(`${problem ? `dropped (${problem})` : 'kept'} | ${describe(mutant)}`)
      if (!problem) kept.push(mutant)
    }
    return kept
  } finally {
    await cluster.stop()
  }
}

/** The outcome is 'found', 'missed' or, if hunt's own runs without faults fail, 'dropped'. */
async function huntUntilFinding(mutant) {
  const stop = new AbortController()
  const began = performance.now()
  let seconds: number | undefined
  const elapsed = () => (seconds ??= Math.round((performance.now() - began) / 1000))
  function onResult({ findings }) {
    if (!findings.some(({ isBelowThreshold }) => !isBelowThreshold)) return
    elapsed()
    stop.abort()
  }
  const result = await hunt({
    command: [process.execPath, fileOf(mutant)],
    manifests: join(operators, 'bucket-crd.yaml'),
    workload: join(operators, 'bucket-workload.yaml'),
    service: [process.execPath, join(operators, 'cloud.mjs')],
    check: ['curl', '-s', '{service}/state'],
    budgetMs: 300_000,
    shrink: false,
    signal: stop.signal,
    onResult,
  }).catch((error) => {
    if (['OperatorFailed', 'NotSettled', 'NoWrites', 'WorkloadFailed'].includes(error.code)) return error
    return error.details?.result ?? Promise.reject(error)
  })
  if (result instanceof Error) return { outcome: 'dropped', seconds: elapsed(), detail: result.message.split('\n')[0] }
  writeFileSync(join(folder, `${mutant.id}.txt`), textReport(result))
  const finding = result.findings.find(({ isBelowThreshold }) => !isBelowThreshold)
  if (finding) return { outcome: 'found', seconds: elapsed(), detail: `${finding.description}: ${finding.symptoms?.join(', ')}` }
  const passed = result.points.filter(({ outcome }) => outcome === 'passed').length
  return { outcome: 'missed', seconds: elapsed(), detail: `${result.outcome}, ${passed} of ${result.points.length} points passed` }
}

async function score(kept) {
  const results = []
  for (const mutant of kept) {
    const result = await saved(`hunt-${mutant.id}`, () => huntUntilFinding(mutant))
    print(`${result.outcome} in ${result.seconds} s | ${describe(mutant)} | ${result.detail}`)
    if (result.outcome !== 'dropped') results.push(result)
  }
  const control = await saved('hunt-unchanged', () => huntUntilFinding(unchanged))
  print(`the unchanged operator, ${control.seconds} s | ${control.detail}`)
  const foundMs = results.filter(({ outcome }) => outcome === 'found').map(({ seconds }) => 1000 * seconds)
  reportRatio('hunt-mutants', `found / ${results.length} mutants of seed ${seed}`, foundMs.length / results.length)
  if (foundMs.length > 0) report({ bench: 'hunt-mutants', what: 'time to the first finding', unit: 'ms' }, foundMs)
  if (control.outcome !== 'missed') throw new Error(`The unchanged operator fails: ${control.detail}`)
}

print(`The results are in ${folder}`)
const kept = await keepMutants()
if (kept.length < count) print(`Only ${kept.length} mutants pass without faults`)
if (!values['filter-only']) await score(kept.filter(({ id }) => !values.harmless?.split(',').includes(id)))
