/** Ways in which a broken controller could pass under troupe/sim and `troupe sim`, or a healthy one fail. */

import assert from 'node:assert'
import { execFile } from 'node:child_process'
import { EventEmitter } from 'node:events'
import { join } from 'node:path'
import t from 'tap'
import { assert as invariant } from '../../../src/base/assert.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate as simulateWorld } from '../../../src/cluster/sim/simulation.js'
import { assessRun, Tally } from '../../../src/cluster/sim/tally.js'
import { configMaps, directed, exhaustive, pods, secrets, simulate, sleep, sweep } from '../../../src/library/sim.js'
import { firstSeed } from '../../support/seeds.js'

const timeout = 600_000
t.setTimeout(timeout)
const plan = { name: 'calm', duration: '100ms', steps: [] }
const shop = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'shop', namespace: 'default' } }
const workload = ({ client }) => client.create(configMaps, shop)
const scenarioOf = (reconcile, more = {}) => ({
  replicas: 1,
  controllers: { mine: { watches: configMaps, reconcile: async (...args) => args[1].name === 'shop' && reconcile(...args) } },
  run: workload,
  ...more,
})
const run = (reconcile, more) => simulate(scenarioOf(reconcile, more), { plan })
const nothing = () => {}
const detached = (error) => () => void Promise.reject(error)

t.test('a bug in a controller or a scenario fails the run', { timeout }, async (t) => {
  const broken = { name: 'Mine', begin: () => ({ observe: () => undefined.length }) }
  for (const [message, reconcile, more] of [
    [/^mine crashed: .*two leaders\n {2}AssertionError/, () => assert.fail('two leaders')],
    [/reading 'data'.*\n {2}TypeError at .*verdicts/, (_, __, cache) => cache.get(configMaps, 'absent', 'default').data],
    [/add the resource to `watches`/, (_, __, cache) => cache.list(secrets)],
    [/^mine crashed: detached\n {2}TypeError/, detached(new TypeError('detached'))],
    [/^mine crashed: detached\n {2}No entry of expectedCrashes/, detached(new Error('detached')), { expectedCrashes: [] }],
    [/^Unhandled rejection in run\(\): detached/, nothing, { run: detached(new Error('detached')) }],
    [/reading 'length'.*\n {2}TypeError/, nothing, { invariants: [broken] }],
    [/finally\(\) must return a list/, nothing, { finally: nothing }],
    [/first; second/, nothing, { finally: () => ['first', 'second'] }],
  ])
    t.match(await run(reconcile, more), { outcome: 'failed', message }, String(message))
})

t.test('a run with a pod says that no program ran', { timeout }, async (t) => {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: shop.metadata, spec: { containers: [{ name: 'c', image: 'nginx' }] } }
  async function createPod(sim) {
    await workload(sim)
    await sim.settled()
    await sim.client.create(pods, pod)
  }
  const withPod = await run(nothing, { topology: 'cluster', run: createPod })
  t.match([withPod.outcome, withPod.notChecked.join()], ['passed', /no program ran/])
  t.notMatch((await run(nothing)).notChecked.join(), /no program ran/)
})

t.test("settled() waits for the cluster and for a user's controller, and names one that never finishes", { timeout }, async (t) => {
  const createPod = async (client) => void (await client.create(pods, pod).catch(() => {}))
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: shop.metadata, spec: { containers: [{ name: 'c', image: 'nginx' }] } }
  const seen = []
  async function settle(sim) {
    await sim.settled()
    await workload(sim)
    const { timers } = await sim.settled()
    seen.push((await sim.client.get(pods, 'shop', { namespace: 'default' })).status.phase, timers)
  }
  t.match(await run(createPod, { topology: 'cluster', run: settle }), { outcome: 'passed' })
  t.same(seen, ['Running', []])
  t.match(await run(() => new Promise(() => {}), { run: settle }), {
    outcome: 'failed',
    message: /did not settle.*mine: reconciling default\/shop/,
  })
})

t.test('the run ends at the event', { timeout }, async (t) => {
  const long = { plan: { ...plan, duration: '20s' } }
  for (const scenario of [scenarioOf(() => assert.fail()), scenarioOf(nothing, { run: async () => assert.fail() })]) {
    const { outcome, virtualMs } = await simulate(scenario, long)
    t.same([outcome, virtualMs < 10_000], ['failed', true])
  }
})

t.test("a broken invariant in one of Troupe's actors fails the run", { timeout }, async (t) => {
  const wrapBinding = ({ name }, binding) => {
    const init = (context, ...rest) => {
      if (context.self.incarnation === 1) context.clock.after(100, () => invariant(false, 'the log has no gap'))
      return binding.behaviour.init(context, ...rest)
    }
    return name === 'store-2' ? { ...binding, behaviour: { ...binding.behaviour, init } } : binding
  }
  const result = await simulateWorld({ seed: '1', turn: nextTurn, topology: 'store', wrapBinding }, ({ context }) =>
    sleep(context.clock, 1_000),
  )
  t.match(result, { outcome: 'failed', message: /^store-2 crashed: Assertion failed: the log has no gap/ })
})

t.test('a controller that does not work is reported', { timeout }, async (t) => {
  let calls = 0
  const once = await run(() => ++calls === 1 && detached(new Error('once'))())
  t.match(once, { outcome: 'passed', crashes: [{ actor: 'mine', message: 'once', count: 1, expected: false }] })
  t.match(await run(() => Promise.reject(new Error('quota'))), {
    outcome: 'passed',
    warnings: [/default\/shop keeps failing: quota/],
  })
  t.match(await run(() => new Promise(nothing)), {
    outcome: 'inconclusive',
    notChecked: [/is blocked/],
    warnings: [/default\/shop has not returned/],
  })
  const deaf = { controllers: { mine: { watches: secrets, reconcile: nothing } } }
  t.match(await run(nothing, deaf), { outcome: 'inconclusive', unchecked: [/"mine" never reconciled/] })
  await t.rejects(directed(scenarioOf(nothing, deaf)), { code: 'NoPoints' })
})

t.test('a pass needs a measurement of each controller and invariant', { timeout }, async (t) => {
  const checking = (checker) => ({ invariants: [{ name: 'Mine', begin: () => checker }] })
  const passed = await run(nothing, checking({ finish: nothing }))
  t.equal(passed.outcome, 'passed')
  t.match(passed.checked.join('\n'), /on \d+ changes.*controller "mine": \d+ of.*"Mine" \(evaluations: 1\)/s)
  const failing = { controllers: { mine: { watches: configMaps, reconcile: () => Promise.reject(new Error('quota')) } } }
  for (const [reason, more] of [
    [/"Mine" was never evaluated/, checking({ check: () => [{ objects: [], message: 'broken' }] })],
    [/"Mine" was still pending at the end: no copy/, checking({ tick: nothing, pending: () => [{ objects: [], message: 'no copy' }] })],
    [/"mine" never completed a reconcile/, failing],
  ])
    t.match(await run(nothing, more), { outcome: 'inconclusive', notChecked: [reason], unchecked: [reason] }, String(reason))
})

t.test('a search passes only on conclusive runs', { timeout }, async (t) => {
  const twice = (reconcile) => sweep(scenarioOf(reconcile), { plan, seeds: 2 })
  t.match(await twice(nothing), { outcome: 'passed', checked: ['2 of 2 seeds passed'], notChecked: [/no steps/] })
  t.has(await twice(() => assert.fail()), { outcome: 'failed' })
  let calls = 0
  t.match(await twice(() => ++calls === 1 && void setTimeout(nothing)), {
    outcome: 'inconclusive',
    notChecked: [/in some runs: .*real timer/],
  })
  t.match(await directed('race', { points: 1 }), {
    outcome: 'inconclusive',
    checked: [/ends like the run without/, /1 of 1 crash-after/],
    notChecked: [/points did not run. Run all with --points \d+/],
  })
  const tally = new Tally()
  const add = (group, measured) => tally.add(group, assessRun(undefined, [{ measured, unmet: 'idle' }]))
  t.equal(tally.assess().outcome, 'inconclusive')
  add('crashes', 0)
  add('stale views', 0)
  t.equal(tally.assess().outcome, 'inconclusive')
  add('crashes', 1)
  t.has(tally.assess(), { outcome: 'passed', notChecked: ['1 of 2 crashes were inconclusive', '1 of 1 stale views were inconclusive'] })
})

t.test('no other run makes up for an escape, in any wording', async (t) => {
  for (const [kind, outcome] of Object.entries({ escape: 'inconclusive', step: 'passed' })) {
    const tally = new Tally()
    for (const one of [{ measured: 1 }, { kind, measured: 0 }]) tally.add('seeds', assessRun(undefined, [{ ...one, unmet: 'x' }]))
    t.equal(tally.assess().outcome, outcome)
  }
})

t.test('a simulation keeps the listener limit of the process, and does not exceed it', { timeout }, async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  await simulate('race')
  t.same([EventEmitter.defaultMaxListeners, warnings()], [10, []])
})

t.test('a built-in scenario passes on a seed whose random steps have no effect', { timeout }, async (t) => {
  const { outcome, checked, notChecked } = await firstSeed(
    'a run without a random fault',
    (seed) => simulate('race', { seed }),
    ({ notChecked }) => notChecked.some((line) => /never took effect/.test(line)),
    300,
  )
  t.match([outcome, checked, notChecked], ['passed', [/step "kill-adder-a"/], [/never took effect/]])
})

t.test('a healthy controller passes although its backoff is longer than the idle time', { timeout }, async (t) => {
  let calls = 0
  const reconcile = (client) =>
    ++calls <= 11 ? Promise.reject(new Error('busy')) : client.patch(configMaps, 'shop', 'merge', { data: { done: 'yes' } }, shop.metadata)
  const result = await run(reconcile, { finally: (objects) => (objects.some(({ data }) => data?.done) ? [] : ['not done']) })
  t.same([result.message, result.crashes, result.warnings, result.unchecked], ['', undefined, undefined, undefined])
})

t.test('a search that would test nothing, or ignore a field, is refused', async (t) => {
  const scenario = scenarioOf(nothing)
  for (const [search, message] of [
    [() => sweep(scenario, {}), /seeds must be a positive integer/],
    [() => sweep(scenario, { seeds: 0 }), /seeds is 0, it must be/],
    [() => directed(scenario, { points: 0 }), /points is 0/],
    [() => exhaustive(scenario, { ordersMax: 0 }), /ordersMax is 0/],
    [() => simulate({ run: workload, controllers: { a: { watches: secrets, own: [], reconcile: nothing } } }), /unknown field "own"/],
    [() => simulate({ run: workload, mask: { kind: [] } }), /unknown field "kind" of mask/],
    [() => sweep(scenario, { seeds: 2, signal: AbortSignal.abort() }), /aborted/],
    [() => exhaustive(scenario, { signal: AbortSignal.abort() }), /aborted/],
  ])
    await t.rejects(search(), { message }, String(message))
})

t.test('an exhaustive search says whether it was complete', { timeout }, async (t) => {
  const { orders } = await exhaustive('race', { depth: 1 })
  t.has(await exhaustive('race', { depth: 1, ordersMax: orders }), { orders, complete: true, outcome: 'passed' })
  t.has(await exhaustive('race', { depth: 1, ordersMax: orders - 1 }), { orders: orders - 1, complete: false, outcome: 'inconclusive' })
})

t.test('troupe sim', { timeout }, async (t) => {
  const system = (handler, scenario = "system.actor('a').cast('go')") => `
    import assert from 'node:assert'
    import { defineSystem, supervisor, worker } from 'troupe/actors'
    export default defineSystem({ root: supervisor({ a: worker(() => ({ go() { ${handler} } })) }), async scenario(system) { ${scenario} } })`
  const cwd = t.testdir({
    'assert.mjs': system("assert(false, 'Agreement broken')"),
    'throw.mjs': system("throw new Error('disk full')"),
    'exit.mjs': system('process.exit(0)'),
    'idle.mjs': system('', "await system.drop('a', 'a')"),
  })
  const main = join(import.meta.dirname, '../../../src/cli/main.js')
  const never = JSON.stringify({
    ...plan,
    steps: [{ fault: { type: 'api-error', code: 500, requests: { resource: ['secrets'] } }, for: '50ms' }],
  })
  for (const [args, code, output] of [
    [
      ['--scenario-file', 'assert.mjs'],
      6,
      /^a crashed: Agreement broken\n(.*\n)* {2}Evidence: +AssertionError at .*assert.mjs:4:\d+\n.*FAILED .*\n {2}Replay: /,
    ],
    [
      ['--scenario-file', 'throw.mjs', '--seeds', '2'],
      0,
      /ok, but an actor crashed .*\n {2}Crash: +a: disk full\n.*2 with a crashed actor/s,
    ],
    [['--scenario-file', 'throw.mjs', '--strategy', 'exhaustive'], 0, /Crash: a: disk full/],
    [['--scenario-file', 'exit.mjs'], 1, /exited before the simulation had a result/],
    [['--scenario-file', 'exit.mjs', '--seeds', '2'], 1, /Seed 1 ended without a result.*\nReplay: /],
    [
      ['--scenario-file', 'idle.mjs', '--seeds', '2'],
      7,
      /^seed 1 {2}INCONCLUSIVE .*\n(.*\n)? {2}Not checked: drop\(\) of casts from a to a(?!.*seed 2)/s,
    ],
    [['--scenario', 'race', '--plan', never], 7, /INCONCLUSIVE .*\n(.*\n)? {2}Not checked: /],
    [['--scenario', 'race', '--strategy', 'directed', '--plan', never], 2, /Cannot use --plan/],
    [['--scenario', 'race', '--strategy', 'exhaustive', '--plan', never], 2, /Cannot use --plan/],
    [['--scenario', 'race', '--strategy', 'exhaustive', '--orders', '1', '--json'], 7, /"outcome":"inconclusive".*limit of runs/],
    [['--scenario-file', 'assert.mjs', '--seeds', '2', '--json'], 6, /"problem":{"status":"failed".*"title":"Replay".*"report":{/s],
  ]) {
    const [exit, text] = await new Promise((resolve) =>
      execFile(process.execPath, [main, 'sim', ...args], { cwd }, (error, stdout, stderr) => resolve([error?.code ?? 0, stdout + stderr])),
    )
    t.match({ exit, text }, { exit: code, text: output }, args.join(' '))
  }
})
