/**
 * Proves each checker with a planted bug. For each checker, the cheapest known mutant (mutants.json) is run, starting with the seed known
 * to expose it, until the checker reports it. The same runs must pass without the bug.
 *
 *   MUTANTS=all node dist/test/cluster/sim/mutants.test.js           run every mutant that a seed can find
 *   MUTANTS=votes-twice node dist/test/cluster/sim/mutants.test.js   run one mutant
 *   UPDATE=1 node dist/test/cluster/sim/mutants.test.js              regenerate the table in src/cluster/sim/mutants/README.md
 */

import { setMaxListeners } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { referencePlan } from '../../../src/cluster/sim/directed/prepare.js'
import { mutants } from '../../../src/cluster/sim/mutants/catalog.js'
import { executeRun, type RunSpec } from '../../../src/cluster/sim/run.js'
import { runScenario } from '../../../src/cluster/sim/run-scenario.js'
import { scenarioOf } from '../../../src/cluster/sim/scenarios/catalog.js'
import { commitLogInvariants } from '../../../src/cluster/sim/scenarios/everything/invariants.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { storeInvariants } from '../../../src/faults/verdicts/invariants/check-store.js'
import { selfTestInvariants } from '../../../src/faults/verdicts/invariants/kubernetes/catalog.js'
import { objectWatchGuarantees } from '../../../src/faults/verdicts/invariants/object-watch.js'
import { raftInvariants } from '../../../src/faults/verdicts/invariants/raft.js'
import { watchGuarantees } from '../../../src/faults/verdicts/invariants/watch-guarantees.js'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'

/** The result of seeds-to-find.ts for one mutant. */
interface Found {
  readonly mutant: string
  readonly scenario: string
  /** The first seed that exposes it. Absent if none of `seeds` does. */
  readonly seed?: number
  readonly seeds?: number
  /** The first three invariants that the run reported. */
  readonly invariants?: readonly string[]
  /** The CPU time needed to find it. */
  readonly seconds: number
  /** The faults to inject, instead of a random plan. */
  readonly plan?: object
  /** Whether it needs a reference run without faults. */
  readonly twice?: boolean
}

const found = JSON.parse(readFileSync('test/cluster/sim/mutants.json', 'utf8')) as readonly Found[]
const known = new Map(found.map((one) => [one.mutant, one]))
const checkers = [
  ...[
    ...storeInvariants,
    ...watchGuarantees,
    ...raftInvariants,
    ...objectWatchGuarantees,
    ...selfTestInvariants,
    ...commitLogInvariants,
  ].map(({ name }) => name),
  'SameEndState',
  'MajorityServes',
  'StoppedWatchEnds',
]
const chosen = process.env['MUTANTS']
setMaxListeners(0)
t.setTimeout(3_600_000)

/** Starts with the known seed. Others follow, because a change to the simulator changes what each seed does. */
function seedsOf({ seed = 1 }: Found): number[] {
  const others = Array.from({ length: Math.max(8, 3 * seed) }, (_, i) => i + 1).filter((one) => one !== seed)
  return [seed, ...others]
}

function specOf({ scenario, plan, mutant }: Found, seed: number, bug = true): RunSpec {
  return {
    seed: String(seed),
    scenario,
    plan: plan && parsePlan(plan),
    mutants: bug ? [mutant] : [],
  }
}

const reportedInvariants = (message: string): string[] => [...message.matchAll(/^(\w+):/gm)].map(([, name]) => name ?? '')

/** Runs the tour without faults and then with a crash. Both runs must end in the same state. */
async function runWithReference(mutant: string, seed: string): Promise<string> {
  const request = { scenario: scenarioOf('tour'), seed, mutants: mutant ? [mutant] : [] }
  let reference: readonly KubeObject[] = []
  const baseline = await runScenario(
    {
      ...request,
      options: { plan: referencePlan(seed), isReference: true },
      listener: { finalObjects: (objects) => (reference = objects) },
    },
    { turn: nextTurn },
  )
  if (baseline.result.outcome === 'failed') return baseline.result.message
  const steps = [{ name: 'crash', at: '2s', fault: { type: 'kill', actors: 'deployment-controller' } }]
  const plan = parsePlan({ name: 'crash', stage: 'sim', seed, duration: '3s', steps })
  const { result } = await runScenario({ ...request, options: { plan, reference } }, { turn: nextTurn })
  return result.message
}

/** Returns a seed with which one of the `wanted` checkers reports a violation. */
async function search(one: Found, wanted: readonly string[]): Promise<number | undefined> {
  for (const seed of seedsOf(one)) {
    const message = one.twice
      ? await runWithReference(one.mutant, String(seed))
      : (await executeRun(specOf(one, seed), { turn: nextTurn })).message
    // A mutant without a checker shows as a failed run, such as an actor that never recovers.
    if (wanted.length === 0 ? message !== '' : reportedInvariants(message).some((name) => wanted.includes(name))) return seed
  }
  return undefined
}

/** Picks the cheapest known mutant for each checker, reusing mutants that are already picked. */
function representatives(): Map<Found, string[]> {
  const picked = new Map<Found, string[]>()
  for (const checker of checkers) {
    const able = found.filter(({ invariants }) => invariants?.includes(checker)).sort((a, b) => a.seconds - b.seconds)
    const one = able.find((candidate) => picked.has(candidate)) ?? able[0]
    if (one) picked.set(one, [...(picked.get(one) ?? []), checker])
  }
  return picked
}

t.test('every mutant is in the table, and every checker has one', async (t) => {
  t.equal(new Set(mutants.map(({ name }) => name)).size, mutants.length, 'names are unique')
  t.same(
    mutants.filter(({ name }) => !known.has(name)).map(({ name }) => name),
    [],
    'mutants.json lists every mutant',
  )
  t.same(
    found.filter(({ mutant }) => !mutants.some(({ name }) => name === mutant)).map(({ mutant }) => mutant),
    [],
    'mutants.json lists no unknown mutant',
  )
  t.same(
    checkers.filter((checker) => !found.some(({ invariants }) => invariants?.includes(checker))),
    [],
    'every checker detects a mutant',
  )
  const scripts = scriptsOf()
  t.same(
    found.filter(({ mutant, seed }) => seed === undefined && !scripts.has(mutant)).map(({ mutant }) => mutant),
    [],
    'a script detects each mutant that no seed finds',
  )
})

t.test('the page shows the table', async (t) => {
  const page = 'src/cluster/sim/mutants/README.md'
  const text = readFileSync(page, 'utf8')
  const next = text.replace(/(<!-- table -->\n)[\s\S]*(<!-- \/table -->)/, (_, begin: string, end: string) => `${begin}${table()}${end}`)
  if (process.env['UPDATE']) writeFileSync(page, next)
  else t.equal(text, next, 'regenerate it with UPDATE=1')
})

const selected =
  chosen !== undefined
    ? new Map(found.filter(({ seed }) => seed !== undefined).map((one) => [one, one.invariants ?? []]))
    : representatives()
const wanted = [...selected].filter(([{ mutant }]) => chosen === undefined || chosen === 'all' || chosen === mutant)

t.test('each checker detects its planted bug', { timeout: 1_800_000 }, async (t) => {
  for (const [one, catchers] of wanted) {
    const seed = await search(one, catchers)
    t.ok(seed, `${one.mutant}: ${catchers.join(', ')}, ${one.scenario}, seed ${seed ?? seedsOf(one).join(', ')}`)
  }
})

t.test('without the bugs the same runs pass', { timeout: 1_800_000 }, async (t) => {
  // A mutant with a reference run also covers the single runs of its scenario.
  const once = wanted.map(([one]) => one).sort((a, b) => Number(a.twice ?? false) - Number(b.twice ?? false))
  const sound = new Map(once.map((one) => [JSON.stringify([one.scenario, one.plan]), one]))
  for (const one of sound.values()) {
    const message = one.twice ? await runWithReference('', '1') : (await executeRun(specOf(one, 1, false), { turn: nextTurn })).message
    t.equal(message, '', one.scenario)
  }
})

/** Maps each mutant to the scripts that guard against it: Raft's scripts, and other tests that script a sequence of faults. */
function scriptsOf(): ReadonlyMap<string, readonly string[]> {
  const scripts = new Map<string, string[]>()
  const directory = 'test/store/raft/scripts'
  const paths = [
    ...readdirSync(directory)
      .sort()
      .map((file) => join(directory, file)),
    'test/cluster/sim/rare-paths.test.ts',
    'test/store/lying-disk.test.ts',
    'test/kubernetes/apiserver/lagging-server.test.ts',
    'test/kubernetes/controllers/lagging-collector.test.ts',
    'test/kubernetes/controllers/changing-selectors.test.ts',
  ]
  for (const path of paths) {
    const guards = /^(?: \* )?Guards against: (.*)$/m.exec(readFileSync(path, 'utf8'))?.[1] ?? ''
    for (const mutant of guards.split(/,\s*/).filter(Boolean))
      scripts.set(mutant, [...(scripts.get(mutant) ?? []), basename(path).replace(/\..*/, '')])
  }
  return scripts
}

function table(): string {
  const scripts = scriptsOf()
  const rows = mutants.map(({ name, layer, about }) => {
    const one = known.get(name)
    const by =
      one?.seed === undefined
        ? `script ${(scripts.get(name) ?? []).join(', ')}`
        : [...new Set(one.invariants)].join(', ') || 'the plan fails'
    const where =
      one?.seed === undefined
        ? 'none'
        : `${one.scenario}, ${one.seed}${one.plan ? ' with a plan' : one.twice ? ', with and without faults' : ''}`
    return `| ${layer} | \`${name}\` | ${about} | ${by} | ${where} |`
  })
  return ['', '| Layer | Mutant | Bug | Detected by | Scenario and seed |', '| --- | --- | --- | --- | --- |', ...rows, '', ''].join('\n')
}
