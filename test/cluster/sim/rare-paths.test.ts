/**
 * Proves rare paths with planted bugs: a run whose only fault is that path must find the bug, and must pass once the path is removed. A
 * paused write and a pause between requests have no such bug. SEED sets the first seed, and RUNS the most runs for each path.
 *
 * Guards against: refusal-is-conflict, read-joins-earlier-read, stalled-cache-serves, rebuild-keeps-old-state, cache-reads-first-page, informer-reads-first-page, ended-watch-not-reopened, late-key-dropped, failed-reconcile-dropped, clean-up-not-retried, late-start-hides-exit
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createRandom } from '../../../src/base/random.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { drawRareSteps } from '../../../src/cluster/sim/scenarios/everything/rare-paths.js'
import { shapeOf } from '../../../src/cluster/sim/scenarios/everything/shape.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { minimize } from '../../../src/finders/minimize.js'

const timeout = 900_000
setMaxListeners(0)
t.setTimeout(timeout)
const run = (spec) => executeRun({ scenario: 'everything', ...spec }, { turn: nextTurn })
const seeds = Array.from({ length: 30_000 }, (_, i) => String(Number(process.env['SEED'] ?? 1) + i))
const runsMax = Number(process.env['RUNS'] ?? 60)

const isApi = ({ slice }) => slice?.themes.length === 0
const hasTheme = (theme) => (shape) => shape.slice?.themes.includes(theme)
/** A plan without steps would turn the rare paths off. */
const noEffect = { at: 0, fault: { type: 'delay', from: 'store-replica', to: 'store-replica', delayMs: 0 }, optional: true }
const planOf = (seed, steps) => parsePlan({ name: 'rare', stage: 'sim', seed, duration: shapeOf(seed).faultsMs, steps })

const proofs = {
  'response-late': { mutant: 'read-joins-earlier-read', where: isApi, beside: 'cache-stalls' },
  'store-refuses': { mutant: 'refusal-is-conflict', where: isApi },
  'outcome-unknown': { mutant: 'write-known-by-content', where: isApi },
  'cache-stalls': { mutant: 'stalled-cache-serves', where: isApi },
  'cache-rebuilt': { mutant: 'rebuild-keeps-old-state', where: isApi },
  // The store is listed only when an API server starts.
  'small-store-pages': {
    mutant: 'cache-reads-first-page',
    where: isApi,
    step: { at: 1_000, fault: { type: 'kill', actors: 'apiserver' } },
  },
  'small-list-pages': { mutant: 'informer-reads-first-page', where: hasTheme('services') },
  'short-watches': { mutant: 'ended-watch-not-reopened', where: hasTheme('services') },
  'runtime-slow': { mutant: 'late-start-hides-exit', where: hasTheme('batch') },
  'runtime-down': { mutant: 'clean-up-not-retried', where: hasTheme('services') },
  'timers-late': { mutant: 'late-key-dropped', where: hasTheme('workloads') },
}

/** Yields pairs of runs: one with only this path, and one without it. The paths have the first numbers of `--skip-faults`. */
function* pairsOf(name) {
  const { mutant, where, beside, step = noEffect } = proofs[name]
  for (const seed of seeds) {
    const shape = shapeOf(seed)
    const numberOf = (wanted) => shape.rarePaths.findIndex((path) => path.name === wanted) + 1
    if (!numberOf(name) || (beside && !numberOf(beside)) || !where(shape)) continue
    const skip = shape.rarePaths.map((_, i) => i + 1).filter((one) => one !== numberOf(beside))
    const without = { seed, mutants: [mutant], plan: planOf(seed, [step]), skip }
    yield [{ ...without, skip: skip.filter((one) => one !== numberOf(name)) }, without]
  }
}

/** Returns the first pair whose first run fails and whose second does not, and the number of pairs that were tried. */
async function search(pairs) {
  let tried = 0
  for (const [spec, without] of pairs) {
    if (++tried > runsMax) break
    const result = await run(spec)
    if (result.outcome === 'failed' && (await run(without)).outcome !== 'failed') return { spec, result, tried }
  }
  return undefined
}

const describe = (found) => found && `seed ${found.spec.seed}, run ${found.tried}: ${found.result.message.slice(0, 120)}`

for (const [name, { mutant }] of Object.entries(proofs))
  t.test(`${name} finds ${mutant}`, { timeout }, async (t) => {
    const found = await search(pairsOf(name))
    t.ok(found, describe(found))
  })

const stepProofs = {
  'a spurious conflict': { mutant: 'failed-reconcile-dropped', is: ({ code }) => code === 409 },
  'a failed request': { mutant: 'failed-reconcile-dropped', is: ({ code }) => code === 500 },
  'an expired watch': { mutant: 'relist-keeps-deleted', is: ({ requests }) => requests.verb[0] === 'watch' },
}

function* stepPairsOf({ mutant, is }) {
  for (const seed of seeds) {
    const shape = shapeOf(seed)
    if (!hasTheme('services')(shape) || shape.rarePaths.length > 0) continue
    const steps = drawRareSteps(createRandom(seed), shape.slice.controllers).filter(({ fault }) => is(fault))
    if (steps.length > 0) yield [steps, []].map((some) => ({ seed, mutants: [mutant], plan: planOf(seed, some) }))
  }
}

for (const [name, proof] of Object.entries(stepProofs))
  t.test(`${name} finds ${proof.mutant}`, { timeout }, async (t) => {
    const found = await search(stepPairsOf(proof))
    t.ok(found, describe(found))
  })

t.test('shrinking keeps the rare path that a failure needs, and removes the others', { timeout }, async (t) => {
  const { spec } = await search([...pairsOf('store-refuses')].filter(([{ seed }]) => shapeOf(seed).rarePaths.length > 1))
  const withAll = { ...spec, skip: undefined }
  const smallest = await minimize(withAll, await run(withAll), run, 8)
  const { injected, requests = [] } = smallest.result
  const kept = injected.filter((_, i) => !smallest.spec.skip.includes(i + 1) && !requests.includes(i + 1))
  t.match(kept.join('\n'), /^store-refuses \(a call to the store fails without effect; probability [\d.]+\)$/)
})
