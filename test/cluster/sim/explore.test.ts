/** Swarm testing, exhaustive exploration and coverage. */
import t from 'tap'
import { mergeCoverage, missing } from '../../../src/cluster/sim/coverage.js'
import { swarmOf } from '../../../src/cluster/sim/swarm.js'
import { type Client, configMaps, exhaustive, type OwnScenario, simulate, sweep } from '../../../src/library/sim.js'
import { firstSeed } from '../../support/seeds.js'

const namespace = 'default'
const actors = [
  { name: 'store-1', role: 'store-replica', running: true },
  { name: 'store-2', role: 'store-replica', running: true },
  { name: 'store-3', role: 'store-replica', running: true },
  { name: 'apiserver', role: 'apiserver', running: true },
]

t.test('the seed determines a swarm configuration, and configurations vary', async (t) => {
  const plan = (seed: string) => swarmOf(seed).draw({ seed, stage: 'sim', actors, durationMs: 5_000 })
  const seeds = Array.from({ length: 60 }, (_, n) => String(n))
  t.same(seeds.map(plan), seeds.map(plan))
  t.equal(swarmOf('a').description, swarmOf('a').description)
  const kinds = seeds.map((seed) => new Set(plan(seed).steps.map(({ fault }) => fault.type)).size)
  t.ok(kinds.includes(0), 'some seeds have no faults')
  t.ok(Math.max(...kinds) >= 5, 'some seeds have many fault types')
  const strategies = new Set(seeds.map((seed) => swarmOf(seed).strategy.split(':')[0]))
  t.same([...strategies].sort(), ['delay', 'fair-pct', 'pct', 'random'])
  t.equal(new Set(seeds.map((seed) => swarmOf(seed).nodes)).size, 4)

  const once = await simulate('store', { seed: '3', strategy: 'swarm' })
  t.equal(once.outcome, 'passed', once.message)
  t.equal((await simulate('store', once.replay)).hash, once.hash)
})

t.test("Raft's invariants hold in every interleaving of an election", { timeout: 300_000 }, async (t) => {
  const orders: number[] = []
  const few = await exhaustive('election', { depth: 5 })
  t.has(few, { outcome: 'passed', complete: true, cutShort: true, failed: undefined })
  t.ok(few.orders >= 6, `${few.orders} orders`)
  const bounded = await exhaustive('election', { depth: 12, ordersMax: 10 })
  t.has(bounded, { outcome: 'inconclusive', orders: 10, complete: false, cutShort: true, failed: undefined })
  for (const depth of [1, 2, 3]) orders.push((await exhaustive('election', { depth })).orders)
  t.ok(
    orders.every((count, at) => count > (orders[at - 1] ?? 0) && count < few.orders),
    `more decisions give more interleavings: ${orders}`,
  )
  await t.rejects(exhaustive('storm'), { code: 'InvalidOption' })
})

/** Two controllers increment a counter, with or without a resourceVersion precondition. */
const adding = (onCondition: boolean): OwnScenario => {
  const adder = (name: string) => ({
    watches: configMaps,
    async reconcile(client: Client, request: { readonly name: string }) {
      if (request.name !== 'number') return
      const number = await client.get(configMaps, 'number', { namespace })
      if (number.data?.[name]) return
      const data = { value: String(Number(number.data?.['value']) + 1), [name]: 'added' }
      if (onCondition) await client.update(configMaps, { ...number, data: { ...number.data, ...data } })
      else await client.patch(configMaps, 'number', 'merge', { data }, { namespace })
    },
  })
  const names = ['a', 'b']
  return {
    replicas: 1,
    controllers: Object.fromEntries(names.map((name) => [name, adder(name)])),
    async run({ client, until }) {
      await client.create(configMaps, {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'number', namespace },
        data: { value: '0' },
      })
      await until('both have added', async () => {
        const { data } = await client.get(configMaps, 'number', { namespace })
        return names.every((name) => data?.[name])
      })
    },
    finally: (objects) => {
      const number = objects.find(({ metadata }) => metadata.name === 'number') as { data?: { value?: string } } | undefined
      return number?.data?.value === '2' ? [] : [`the number is ${number?.data?.value}`]
    },
  }
}

t.test('exhaustive exploration finds an interleaving that loses an update', { timeout: 300_000 }, async (t) => {
  // With most seeds the first order already loses it, and then nothing is explored.
  const { failed } = await firstSeed(
    'a failure after a first order that passes',
    (seed) => exhaustive(adding(false), { seed, depth: 8, ordersMax: 60 }),
    ({ failed, orders }) => failed !== undefined && orders > 1,
    300,
  )
  t.match(failed.result.message, /the number is 1/)
  const sound = await exhaustive(adding(true), { depth: 3 })
  t.equal(sound.failed, undefined)
  t.equal(sound.complete, true)
})

t.test('coverage counts deliveries by role and state, and does not change the run', { timeout: 300_000 }, async (t) => {
  const plain = await simulate('store', { seed: '5' })
  const { coverage, hash } = await simulate('store', { seed: '5', coverage: true })
  t.equal(hash, plain.hash, 'observing does not change the hash')
  t.equal(plain.coverage, undefined)
  t.ok(coverage, 'coverage is returned on request')
  if (!coverage) return
  const { delivered, known, ended, faults } = coverage
  t.ok((delivered['store-replica\tfollower\traft append'] ?? 0) > 0)
  t.ok((delivered['store-replica\tleader\traft appendResponse'] ?? 0) > 0)
  t.ok((delivered['store-replica\tleader\ttxn'] ?? 0) > 0)
  t.ok(known['store-replica']?.includes('raft timeoutNow'))
  t.ok(Object.keys(ended).length + Object.keys(faults).length > 0)
  const never = missing(coverage)
  t.ok(never.some(({ message }) => message === 'raft propose' || message === 'raft timeoutNow'))
  t.notOk(never.some(({ state, message }) => state === '*' && message === 'raft append'))
  const both = mergeCoverage(coverage, coverage)
  t.equal(both.delivered['store-replica\tleader\ttxn'], 2 * (delivered['store-replica\tleader\ttxn'] ?? 0))
  t.same(missing(both), never)
})

t.test('a sweep runs consecutive seeds', async (t) => {
  const seen: string[] = []
  const { runs, failed } = await sweep('election', { seed: '7', seeds: 3, onRun: ({ seed }) => seen.push(seed) })
  t.same([runs, failed, seen], [3, [], ['7', '8', '9']])
})
