/**
 * A reduction lets the exhaustive search skip redundant orders of steps. With each reduction, the system's properties must still be
 * evaluated on exactly the same states as without it. TROUPE_SEED selects other generated systems.
 */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createRandom } from '../../../src/base/random.js'
import { check, defineSystem, supervisor, worker } from '../../../src/library/actors.js'
import { modelScope } from '../../../src/study/user-actors/drivers/model-scope.js'
import { type ExploreOptions, explore } from '../../../src/study/user-actors/model/exhaustive/explore.js'
import { withModel } from '../../../src/study/user-actors/model/model.js'
import { follow } from '../../../src/study/user-actors/model/runs.js'
import type { SystemDefinition } from '../../../src/study/user-actors/types.js'
import { generatedSystem } from './generated.js'

const timeout = 600_000
t.setTimeout(timeout)
const systems = 100
const firstSeed = Number(process.env['TROUPE_SEED'] ?? 1) * systems
const environment = { seed: '1', turn: nextTurn, rejectionScope: modelScope }
const variants = {
  sleepSets: { sleepSets: true },
  postponedFaults: { postponedFaults: true },
  symmetry: { symmetry: true },
  all: undefined,
}

/** Searches the system. In the result, `values` has every state that a property saw, and `endings` has the states that `eventually` saw. */
async function search(system: SystemDefinition, merge: boolean, options: ExploreOptions) {
  const [values, endings] = [new Set<string>(), new Set<string>()]
  const noting = (seen: Set<string>) => ({ note: (states) => Boolean(seen.add(JSON.stringify(states))) })
  const watched = { ...system, sometimes: noting(values), ...(system.eventually && { eventually: noting(endings) }) }
  const explored = await withModel(watched, { ...environment, merge }, (model) => explore(model, options))
  return { ...explored, values, endings }
}

const difference = (one: Set<string>, other: Set<string>): string[] =>
  [...one, ...other].filter((text) => one.has(text) !== other.has(text)).slice(0, 3)

t.test('each reduction reaches the same states as the full search, on generated systems', { timeout }, async (t) => {
  const reduced = { sleepSets: 0, postponedFaults: 0, symmetry: 0, all: 0 }
  let complete = 0
  for (let seed = firstSeed; seed < firstSeed + systems; seed++) {
    const [system, merge] = [{ ...generatedSystem(seed), ...(seed % 3 > 0 && { eventually: {} }) }, seed % 2 === 0]
    const probe = await search(system, merge, { reductions: {}, states: 5_000 })
    const depth = probe.limit && probe.depth
    const plain = probe.limit ? await search(system, merge, { reductions: {}, depth }) : probe
    complete += Number(!plain.limit)
    for (const [name, reductions] of Object.entries(variants)) {
      const found = await search(system, merge, { reductions, depth })
      t.same(
        [difference(found.values, plain.values), difference(found.endings, plain.endings), found.failed, found.inconclusive],
        [[], [], undefined, plain.inconclusive],
        `seed ${seed}, ${name}`,
      )
      if (name === 'sleepSets') t.equal(found.states, plain.states, `seed ${seed}: sleep sets skip no state`)
      reduced[name] += Number(found.transitions < plain.transitions)
    }
    const forbidden = createRandom(seed).pick([...plain.values])
    const planted = { ...system, invariants: { planted: (states) => JSON.stringify(states) !== forbidden } }
    const { failed } = await search(planted, merge, { depth })
    const replayed = await withModel(planted, environment, async (model) => follow(model, await model.start(), failed ?? [], false))
    t.equal(replayed.verdict?.property, 'planted', `seed ${seed}: the schedule to a forbidden state replays`)
  }
  t.ok(Math.min(complete, ...Object.values(reduced)) >= systems / 5, JSON.stringify({ complete, reduced }))
})

t.test('a message loop that runs for ever after one dropped message is reported', async (t) => {
  const looper = ({ actor, expose }) => {
    const state = { isStopped: false }
    expose(() => state)
    actor('looper').cast('loop')
    return { loop: () => state.isStopped || actor('looper').cast('loop'), stop: () => (state.isStopped = true) }
  }
  const root = supervisor({ stopper: worker(({ actor }) => actor('looper').cast('stop') ?? {}), looper: worker(looper) })
  const summaryWith = async (drops: number) =>
    (await check(defineSystem({ root, scenario() {}, faults: { drops }, completeState: true }), { exhaustive: true })).summary
  t.notMatch(await summaryWith(0), 'Inconclusive')
  t.match(await summaryWith(1), 'circle for ever')
})

t.test('a crash in a broadcast reaches only its first receivers, although they are interchangeable', async (t) => {
  const node = worker(({ storage }) => ({ put: () => storage.set('has', true) }))
  const hub = worker(({ actor }) => ({ go: () => [...'xyz'].map((name) => actor(name).cast('put')) }))
  const base = {
    root: supervisor({ x: node, y: node, z: node, hub }),
    faults: { crashes: 1, crashable: ['hub'] },
    scenario: ({ actor }) => actor('hub').cast('go'),
  }
  const exhaust = (holds) => check(defineSystem({ ...base, eventually: { holds } }), { exhaustive: true })
  t.match(await exhaust(({ x, z }) => !z.has || x.has === true), { outcome: 'passed', summary: 'x, y, z as interchangeable' })
  t.equal((await exhaust(({ x, z }) => !x.has || z.has === true)).outcome, 'failed')
})
