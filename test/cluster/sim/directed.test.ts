/**
 * Directed exploration finds the bug that each pattern targets, reports nothing for correct controllers, and replays a failure by its point
 * number.
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { injectionPoints, runPoint } from '../../../src/cluster/sim/directed/explore.js'
import { scenarioOf, scenarios } from '../../../src/cluster/sim/scenarios/catalog.js'
import type { Scenario } from '../../../src/cluster/sim/scenarios/scenario.js'
import { checkPlan } from '../../../src/faults/plan/check-plan.js'
import { byVariety } from '../../../src/faults/verdicts/search/variety.js'
import type { TargetActor } from '../../../src/faults/vocabulary.js'
import { type Client, configMaps, directed, type OwnController, type OwnScenario, simulate, sleep } from '../../../src/library/sim.js'

const namespace = 'default'
const labels = { app: 'shop' }
const configMap = (name: string, data: Record<string, string>, more: Record<string, string> = {}) => ({
  apiVersion: 'v1' as const,
  kind: 'ConfigMap' as const,
  metadata: { name, namespace, labels: more },
  data,
})
const copyOf = (client: Client) => client.get(configMaps, 'shop-copy', { namespace }).catch(() => undefined)
const ignoreNotFound = (error: unknown) => {
  if (!/not found/.test(String(error))) throw error
}
const ignoreAlreadyExists = (error: unknown) => {
  if (!/already exists/.test(String(error))) throw error
}

/** A scenario that creates the `shop` ConfigMap and waits for the controller's work. */
const opening = (shopkeeper: OwnController, isDone: (client: Client) => Promise<boolean>): OwnScenario => ({
  controllers: { shopkeeper },
  replicas: 1,
  async run({ client, until }) {
    await until('the shop is open', async () => {
      const found = await client.get(configMaps, 'shop', { namespace }).catch(() => undefined)
      return (found ?? (await client.create(configMaps, configMap('shop', { sells: 'tea' }, labels)))) !== undefined
    })
    await until('all is done', () => isDone(client))
  },
})

/** A controller that makes two writes. Unless it is careful, it skips the second if the first already exists. */
const inTwoSteps = (careful: boolean): OwnScenario =>
  opening(
    {
      watches: configMaps,
      async reconcile(client, { name }, cache) {
        if (name !== 'shop' || !cache.get(configMaps, name, namespace)) return
        const begun = await client.get(configMaps, 'lease', { namespace }).catch(ignoreNotFound)
        if (begun && !careful) return
        if (!begun) await client.create(configMaps, configMap('lease', {}))
        await client.create(configMaps, configMap('sign', {})).catch(ignoreAlreadyExists)
      },
    },
    async (client) => (await client.list(configMaps, { namespace })).items.some(({ metadata }) => metadata.name === 'lease'),
  )

t.test('crash points find a non-resumable pair of writes, and the point number replays the failure', { timeout: 300_000 }, async (t) => {
  const buggy = inTwoSteps(false)
  const { failed, runs } = await directed(buggy)
  t.ok(runs >= 10, `${runs} points`)
  t.ok(failed.length > 0)
  t.ok(
    failed.some(({ about = '' }) => /shopkeeper crashes after it creates configmaps default\/lease/.test(about)),
    failed.map(({ about }) => about).join('\n'),
  )
  const [first] = failed
  if (!first) return
  const again = await simulate(buggy, first.replay)
  t.equal(again.hash, first.hash, `seed ${first.seed} ${first.strategy}`)
  t.equal(again.message, first.message)
})

t.test('without the bug no point fails, and every fault takes effect', { timeout: 300_000 }, async (t) => {
  const inconclusive: string[] = []
  const { failed } = await directed(inTwoSteps(true), {
    onRun: (run) => {
      if (run.outcome === 'inconclusive' || run.hasIdleFault) inconclusive.push(`${run.strategy}: ${run.about}`)
    },
  })
  t.same(
    failed.map(({ strategy, about, message }) => `${strategy}: ${about}: ${message}`),
    [],
  )
  t.same(inconclusive, [])
})

/** An edge-triggered controller copies a shop only when it first sees it, so it misses a delete followed by a re-create. */
const replaced = (levelTriggered: boolean): OwnScenario => {
  const shops = new Set<string>()
  return {
    replicas: 1,
    controllers: {
      shopkeeper: {
        watches: configMaps,
        async reconcile(client, { name }, cache) {
          if (name !== 'shop') return
          const shop = cache.get(configMaps, name, namespace)
          if (!shop) {
            shops.delete(name)
            await client.delete(configMaps, 'shop-copy', { namespace }).catch(ignoreNotFound)
          } else if (levelTriggered || !shops.has(name)) {
            const found = await copyOf(client)
            if (!found) await client.create(configMaps, configMap('shop-copy', shop.data ?? {}))
            else if (found.data?.['sells'] !== shop.data?.['sells']) await client.update(configMaps, { ...found, data: shop.data ?? {} })
            shops.add(name)
          }
        },
      },
    },
    async run({ client, context, until }) {
      shops.clear()
      const open = (sells: string) => async () => {
        const found = await client.get(configMaps, 'shop', { namespace }).catch(() => undefined)
        return (found ?? (await client.create(configMaps, configMap('shop', { sells }, labels)))) !== undefined
      }
      await until('the shop is open', open('tea'))
      await until('there is a copy', async () => (await copyOf(client))?.data?.['sells'] === 'tea')
      await until('it is closed', async () => {
        await client.delete(configMaps, 'shop', { namespace }).catch(ignoreNotFound)
        return true
      })
      await sleep(context.clock, 200)
      await until('another one is open', open('coffee'))
    },
  }
}

t.test('missed-event points find an edge-triggered controller', { timeout: 300_000 }, async (t) => {
  const unseen = /does not see that configmaps default\/shop was deleted/
  const { failed } = await directed(replaced(false), { untilFail: true })
  t.ok(
    failed.some(({ about = '', message }) => unseen.test(about) && /SameEndState/.test(message)),
    failed.map(({ about }) => about).join('\n') || 'nothing failed',
  )
})

t.test('a whole cluster has thousands of valid points, ordered with one of each kind first', { timeout: 300_000 }, async (t) => {
  setMaxListeners(0)
  const storm = scenarioOf('storm')
  let actors: readonly TargetActor[] = []
  const scenario: Scenario = {
    ...storm,
    run(sim, options) {
      actors = sim.faultTarget.actors()
      return storm.run(sim, options)
    },
  }
  const { points } = await injectionPoints({ seed: '1', scenario }, { turn: nextTurn })
  t.ok(points.length > 1_000, `${points.length} points`)
  for (const { plan } of points) checkPlan(plan, 'sim', actors)
  const order = byVariety(points)
  t.same(
    [...order].sort((a, b) => a.number - b.number),
    points,
  )
  for (const field of ['pattern', 'kind'] as const) {
    const all = new Set(points.map((point) => point[field]))
    t.same(new Set(order.slice(0, all.size).map((point) => point[field])), all, `one of each ${field} first`)
  }
  // Hide one of the scenario's own writes from a controller.
  const unseen = points.find(({ about }) => /deployment-controller does not see that deployments.apps default\/web/.test(about))
  const { result, chaos } = await runPoint({ seed: '1', scenario, number: unseen?.number ?? 0 }, { turn: nextTurn })
  t.equal(result.message, '')
  t.equal(chaos?.verdict.outcome, 'passed')
})

t.test('invalid scenarios, targets and points are rejected', async (t) => {
  const supported = scenarios.filter((one) => one.directed).map(({ name }) => `"${name}"`)
  await t.rejects(directed('crashes'), {
    code: 'InvalidOption',
    message: `use ${supported.join(', ')} or a module that exports \`scenario\``,
  })
  await t.rejects(directed(inTwoSteps(true), { targets: ['nobody'] }), { code: 'InvalidOption', message: /"nobody".*shopkeeper/ })
  await t.rejects(simulate(inTwoSteps(true), { strategy: 'directed:999' }), { code: 'InvalidOption' })
  for (const [scenario, message] of [
    [{}, /`run\(sim\)`/],
    [{ run: 1 }, /`run\(sim\)`/],
    [{ run() {}, topology: 'none' }, /topology must be/],
    [{ run() {}, cost: 1 }, /"cost"/],
    [{ run() {}, controllers: { a: {} } }, /reconcile/],
    [{ run() {}, controllers: { a: { reconcile() {} } } }, /watches/],
  ] as const)
    await t.rejects(simulate(scenario as unknown as OwnScenario), { code: 'InvalidScenario', message })
  let calls = 0
  const undecided: OwnScenario = {
    replicas: 1,
    async run({ client }) {
      await client.create(configMaps, configMap(`a${++calls}`, {}))
    },
  }
  await t.rejects(directed(undecided), { code: 'NotDeterministic' })
  const broken: OwnScenario = { replicas: 1, run: async () => {}, finally: () => ['it is never good'] }
  await t.rejects(directed(broken), { code: 'ReferenceFailed', message: /never good/ })
})
