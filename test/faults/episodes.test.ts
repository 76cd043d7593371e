/**
 * The simulator's search and the search on a live cluster draw actor faults from the same generator. This file checks the plans of both.
 */
import t from 'tap'
import { themeNames } from '../../src/cluster/sim/scenarios/everything/generated/themes.js'
import { drawPlan } from '../../src/cluster/sim/scenarios/everything/plan.js'
import { shapeOf } from '../../src/cluster/sim/scenarios/everything/shape.js'
import { slices } from '../../src/cluster/sim/scenarios/everything/slices.js'
import { treeOf } from '../../src/cluster/sim/tree.js'
import { workersOf } from '../../src/cluster/threads/topology/placement.js'
import { actorPlans } from '../../src/faults/candidates/actor-plans.js'
import { actorTypes } from '../../src/faults/candidates/fault-groups.js'
import { faultCatalog, faultTypes } from '../../src/faults/catalog.js'
import { allContests, contestedControllers } from '../../src/faults/contention/contention.js'
import { checkPlan } from '../../src/faults/plan/check-plan.js'
import { lyingReplicaOf } from '../../src/faults/plan/episodes.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'

const named = (role, ...names) => names.map((name) => ({ name, role, running: true }))
const replicasOf = (count) => named('store-replica', ...Array.from({ length: count }, (_, i) => `store-${i + 1}`))
const clusterOf = ({ replicas = 3, apiServers = 2 } = {}) => [
  ...replicasOf(replicas),
  ...named('apiserver', ...['apiserver', 'apiserver-2', 'apiserver-3'].slice(0, apiServers)),
  ...named('scheduler', 'scheduler'),
  ...named(
    'controller',
    ...contestedControllers,
    'deployment-controller',
    'garbage-collector-controller',
    'endpointslice-controller',
    'job-controller',
    'ttl-controller',
  ),
  ...named('kubelet', 'kubelet-node-1'),
]
const seeds = Array.from({ length: 400 }, (_, i) => String(i + 1))
const typesOf = (plans) => [...new Set(plans.flatMap(({ steps }) => steps.map(({ fault }) => fault.type)))].sort()
const safe = faultTypes.filter((type) => faultCatalog[type].within !== 'unsafe' && faultCatalog[type].layer !== 'operation')

const simulated = seeds.map((seed) => {
  const shape = shapeOf(seed)
  const actors = workersOf(treeOf(shape.settings)).map(({ start: { name, role } }) => ({ name, role, running: true }))
  return { shape, actors, plan: drawPlan({ faultTarget: { actors: () => actors } }, seed, shape) }
})
const live = (seed, actors = clusterOf(), types = actorTypes) => actorPlans(actors, parsePlan({ name: 'p', duration: 1, seed }), types)

t.test('the simulator draws every safe fault that it supports', async (t) => {
  const drawn = [
    ...typesOf(simulated.map(({ plan }) => plan)),
    ...simulated.flatMap(({ shape }) => shape.types.filter((type) => type === 'pod-kill')),
  ]
  t.strictSame([...new Set(drawn)].sort(), safe.filter((type) => faultCatalog[type].stages.includes('sim')).sort())
  t.strictSame(
    simulated.filter(({ plan, actors }) => checkPlan(plan, 'sim', actors).within !== 'safe'),
    [],
  )
})

t.test("the simulator's plans have repeated faults, and faults that restarts and responses trigger", async (t) => {
  const steps = simulated.flatMap(({ plan }) => plan.steps)
  t.ok(steps.some(({ times }) => times > 1))
  t.ok(steps.some(({ when }) => when?.event === 'running' && when.actors[0].endsWith('-controller')))
  t.ok(steps.some(({ when }) => when?.moment === 'after'))
  const clusters = simulated.filter(({ shape }) => shape.settings.apiServers > 1)
  t.ok(clusters.filter(({ shape }) => shape.lagMs > 0).length > clusters.length / 2, 'one API server usually lags')
})

t.test('consecutive seeds take turns, and other seeds are spread over the same kinds of run', async (t) => {
  const nameOf = ({ kind, slice }) => slice?.name ?? kind
  const everyName = [...new Set(['store', 'cluster', ...slices.map(({ name }) => name)])].sort()
  const namesIn = (shapes) => [...new Set(shapes.map(nameOf))].sort()
  for (const first of [0, 7, 250]) {
    const shapes = simulated.slice(first, first + 87).map(({ shape }) => shape)
    const counts = ['cluster', 'store', 'slice'].map((kind) => shapes.filter((shape) => shape.kind === kind).length)
    const rewinds = shapes.filter(({ kind }) => kind === 'cluster').map(({ rewind }) => rewind)
    t.strictSame([counts, namesIn(shapes), new Set(rewinds).size], [[9, 30, 48], everyName, 3])
  }
  t.strictSame(namesIn(seeds.map((seed) => shapeOf(`text-${seed}`))), everyName)
  for (const seed of ['', '0', '-1', '1.5', '9'.repeat(30)]) t.ok(everyName.includes(nameOf(shapeOf(seed))), `seed "${seed}"`)
})

t.test('the slices have all contests and all themes', async (t) => {
  t.strictSame([...new Set(slices.flatMap(({ themes }) => themes))].sort(), themeNames.toSorted())
  t.strictSame([...new Set(slices.flatMap(({ contests }) => contests))].sort(), allContests.map(({ name }) => name).sort())
})

t.test('the required plans of a live search have every safe fault of the components', async (t) => {
  const ofComponents = safe.filter((type) => !['pod', 'node'].includes(faultCatalog[type].layer)).sort()
  for (const seed of seeds.slice(0, 30)) {
    const { candidates } = live(seed)
    const required = candidates.filter((one) => one.required).map(({ plan }) => plan)
    t.strictSame([typesOf(required), required.length], [ofComponents, 6], `seed ${seed}`)
    t.strictSame(
      candidates.filter(({ plan }) => checkPlan(plan, 'threads', clusterOf()).within !== 'safe'),
      [],
    )
  }
})

t.test('a live search draws only the chosen types, and names those that the cluster rules out', async (t) => {
  for (const type of actorTypes) t.strictSame(typesOf(live('1', clusterOf(), [type]).candidates.map(({ plan }) => plan)), [type])
  const { skipped } = live('1', clusterOf({ replicas: 1 }))
  t.strictSame(skipped.map((line) => line.split(':')[0]).sort(), ['disk-lost-fsync', 'drop', 'duplicate', 'reorder'])
})

t.test('with disk-lost-fsync, plans have no faults on other replicas or on the links between replicas', async (t) => {
  const plans = [
    ...simulated.map(({ plan }) => plan),
    ...seeds.slice(0, 20).flatMap((seed) => live(seed).candidates.map(({ plan }) => plan)),
  ]
  // The "liar" is the replica whose disk ignores fsync. A fault on another replica would be a second failure, which Raft need not survive.
  const lying = plans.filter(({ steps }) => lyingReplicaOf(steps))
  const isReplica = (name) => name.startsWith('store-')
  const isSecondFailure = ({ actors = [], from = [], to = [], a = from, b = to }, liar) =>
    actors.some((name) => isReplica(name) && name !== liar) || (a.some(isReplica) && b.some(isReplica))
  t.ok(lying.length > 50)
  t.strictSame(
    lying.flatMap(({ steps }) => steps.filter(({ fault }) => isSecondFailure(fault, lyingReplicaOf(steps)))),
    [],
  )
})
