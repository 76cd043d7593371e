/**
 * Every checker is proved by a bug on purpose that it catches in a simulated run: for each the cheapest one that is known
 * (mutants.json) is played, from the seed that is known to find it on, until the checker speaks; without the bug the same runs pass.
 *
 *   MUTANTS=all node dist/test/sim/mutants.test.js           all that can be found by chance
 *   MUTANTS=votes-twice node dist/test/sim/mutants.test.js   this one
 *   WRITE_TABLE=1 node dist/test/sim/mutants.test.js         writes the table of docs/internals/mutants.md anew
 */

import { setMaxListeners } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import type { KubeObject } from '../../src/api/meta/object.js'
import { kubernetesInvariants } from '../../src/chaos/invariants/kubernetes/catalogue.js'
import { objectWatchGuarantees } from '../../src/chaos/invariants/object-watch.js'
import { raftInvariants } from '../../src/chaos/invariants/raft.js'
import { storeInvariants } from '../../src/chaos/invariants/store-judge.js'
import { watchGuarantees } from '../../src/chaos/invariants/watch-guarantees.js'
import { parsePlan } from '../../src/chaos/parse-plan.js'
import { nextTurn } from '../../src/kernel/thread/platform.js'
import { calmPlan } from '../../src/sim/directed/prepare.js'
import { mutants } from '../../src/sim/mutants.js'
import { playScenario } from '../../src/sim/play.js'
import { playRun, type RunSpec } from '../../src/sim/run.js'
import { scenarioOf } from '../../src/sim/scenarios/catalogue.js'

/** What seeds-to-find.ts told of one mutant. */
interface Found {
  readonly mutant: string
  readonly scenario: string
  /** The first that finds it; absent: none of so many does. */
  readonly seed?: number
  readonly seeds?: number
  /** Who said so, as a run tells it: the first three. */
  readonly invariants?: readonly string[]
  /** Of the processor, to find it. */
  readonly seconds: number
  /** The faults, in place of those that the seed draws. */
  readonly plan?: object
  /** Whether it takes a run without faults to compare with. */
  readonly twice?: boolean
}

const found = JSON.parse(readFileSync('test/sim/mutants.json', 'utf8')) as readonly Found[]
const known = new Map(found.map((one) => [one.mutant, one]))
const checkers = [
  ...[...storeInvariants, ...watchGuarantees, ...raftInvariants, ...objectWatchGuarantees, ...kubernetesInvariants].map(({ name }) => name),
  'SameEndState',
]
const chosen = process.env['MUTANTS']
setMaxListeners(0)
t.setTimeout(3_600_000)

/** The known one first. A change of the simulator changes what a seed is: the one that finds it may be another by now. */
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

const told = (message: string): string[] => [...message.matchAll(/^(\w+):/gm)].map(([, name]) => name ?? '')

/** Plays the tour without faults and again with a crash, which must leave no trace. */
async function playTwice(mutant: string, seed: string): Promise<string> {
  const play = { scenario: scenarioOf('tour'), seed, mutants: mutant ? [mutant] : [] }
  let reference: readonly KubeObject[] = []
  const calm = await playScenario(
    { ...play, options: { plan: calmPlan(seed), onEnd: (objects) => (reference = objects) } },
    { turn: nextTurn },
  )
  if (!calm.result.ok) return calm.result.message
  const steps = [{ name: 'crash', at: '2s', fault: { type: 'kill', actors: 'deployment-controller' } }]
  const plan = parsePlan({ name: 'crash', stage: 'sim', seed, duration: '3s', steps })
  const { result } = await playScenario({ ...play, options: { plan, reference } }, { turn: nextTurn })
  return result.message
}

/** A seed with which one of `wanted` speaks. */
async function search(one: Found, wanted: readonly string[]): Promise<number | undefined> {
  for (const seed of seedsOf(one)) {
    const message = one.twice ? await playTwice(one.mutant, String(seed)) : (await playRun(specOf(one, seed), { turn: nextTurn })).message
    // Without a checker it is the run's end that tells: somebody does not come back.
    if (wanted.length === 0 ? message !== '' : told(message).some((name) => wanted.includes(name))) return seed
  }
  return undefined
}

/** For each checker the cheapest mutant that it is known to catch; a mutant stands for all the checkers that it needs. */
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
  t.equal(new Set(mutants.map(({ name }) => name)).size, mutants.length, 'names are given once')
  t.same(
    mutants.filter(({ name }) => !known.has(name)).map(({ name }) => name),
    [],
    'what finds it is known of every one',
  )
  t.same(
    found.filter(({ mutant }) => !mutants.some(({ name }) => name === mutant)).map(({ mutant }) => mutant),
    [],
    'the table has no others',
  )
  t.same(
    checkers.filter((checker) => !found.some(({ invariants }) => invariants?.includes(checker))),
    [],
    'every checker is known to catch one',
  )
  const scripts = scriptsOf()
  t.same(
    found.filter(({ mutant, seed }) => seed === undefined && !scripts.has(mutant)).map(({ mutant }) => mutant),
    [],
    'what chance does not find a script does',
  )
})

t.test('the page shows the table', async (t) => {
  const page = 'docs/internals/mutants.md'
  const text = readFileSync(page, 'utf8')
  const next = text.replace(/(<!-- table -->\n)[\s\S]*(<!-- \/table -->)/, (_, begin: string, end: string) => `${begin}${table()}${end}`)
  if (process.env['WRITE_TABLE']) writeFileSync(page, next)
  else t.equal(text, next, 'WRITE_TABLE=1 writes it anew')
})

const played =
  chosen === 'all' ? new Map(found.filter(({ seed }) => seed !== undefined).map((one) => [one, one.invariants ?? []])) : representatives()
const wanted = [...played].filter(([{ mutant }]) => chosen === undefined || chosen === 'all' || chosen === mutant)

t.test('each checker catches the bug that is made for it', { timeout: 1_800_000 }, async (t) => {
  for (const [one, catchers] of wanted) {
    const seed = await search(one, catchers)
    t.ok(seed, `${one.mutant}: ${catchers.join(', ')}, ${one.scenario}, seed ${seed ?? seedsOf(one).join(', ')}`)
  }
})

t.test('without the bugs the same runs pass', { timeout: 1_800_000 }, async (t) => {
  // One that is played twice stands for those of its scenario that are played once.
  const once = wanted.map(([one]) => one).sort((a, b) => Number(a.twice ?? false) - Number(b.twice ?? false))
  const sound = new Map(once.map((one) => [JSON.stringify([one.scenario, one.plan]), one]))
  for (const one of sound.values()) {
    const message = one.twice ? await playTwice('', '1') : (await playRun(specOf(one, 1, false), { turn: nextTurn })).message
    t.equal(message, '', one.scenario)
  }
})

/** The scripts of Raft that guard against each of its mutants. */
function scriptsOf(): ReadonlyMap<string, readonly string[]> {
  const scripts = new Map<string, string[]>()
  const directory = 'test/raft/scripts'
  for (const file of readdirSync(directory).sort()) {
    const guards = /^Guards against: (.*)$/m.exec(readFileSync(join(directory, file), 'utf8'))?.[1] ?? ''
    for (const mutant of guards.split(/,\s*/).filter(Boolean))
      scripts.set(mutant, [...(scripts.get(mutant) ?? []), file.replace(/\.md$/, '')])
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
        ? `${one?.scenario}, none of ${one?.seeds} seeds`
        : `${one.scenario}, ${one.seed}${one.plan ? ' with a plan' : one.twice ? ', with and without faults' : ''}`
    return `| ${layer} | \`${name}\` | ${about} | ${by} | ${where} |`
  })
  return ['', '| Layer | Mutant | Bug | Detected by | Scenario and seed |', '| --- | --- | --- | --- | --- |', ...rows, '', ''].join('\n')
}
