/** simulateCluster(): replay, failures, and the sources of disorder that it refuses. test/support/both-modes.ts runs the handle's own tests. */

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { readFile, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { dirname } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { restartMs } from '../../src/cluster/sim/start-times.js'
import { configMaps, simulate, simulateCluster, sweep } from '../../src/library/sim.js'
import { expectCrash } from '../support/crashes.js'
import { childrenAfterRestart } from '../support/hasty-controller.js'
import { configMap, deployment, podSpec } from '../support/manifests.js'

t.setTimeout(300_000)
delete process.env.TROUPE_SEED
const small = { nodes: 0, replicas: 1 }
const thisFile = new URL(import.meta.url)
const failureOf = (options, test) =>
  simulateCluster(options, test).then(
    () => new Error('it passed'),
    (error) => error,
  )
const hashesOf = ({ runs }) => runs.map(({ hash }) => hash)

async function rollOut(cluster) {
  await cluster.apply(deployment('web', 2))
  await cluster.kill('apiserver')
  await cluster.waitFor('deployment/web', 'Available')
  return cluster.clock.now()
}

t.test('each seed gives its own run and value, and the same ones again', async (t) => {
  const first = await simulateCluster({ nodes: 1, seeds: 3, seed: 5 }, rollOut)
  t.match(first, { outcome: 'passed', runs: [{ seed: '5', value: Date }, { seed: '6' }, { seed: '7' }] })
  t.equal(new Set(hashesOf(first)).size, 3)
  const withFiles = await simulateCluster({ nodes: 1, seeds: 2, seed: 6 }, async (cluster) => {
    await readFile(thisFile)
    const value = await rollOut(cluster)
    await readFile(thisFile)
    return value
  })
  t.same(withFiles.runs, first.runs.slice(1), 'no time passes between calls')
})

t.test('calls that overlap replay, although they read files and load modules', async (t) => {
  const file = `${t.testdir({ 'a.json': JSON.stringify(configMap('a')) })}/a.json`
  const test = async (cluster) => {
    await Promise.all([cluster.apply(file), cluster.apply(configMap('b')), cluster.waitFor('cm/a', 'exists'), cluster.diagnostics()])
    await Promise.all([cluster.why('cm/a'), cluster.chaos.healAll(), cluster.clock.sleep(5)])
  }
  const [one, other] = await Promise.all([1, 2].map(() => simulateCluster({ ...small, seeds: 3 }, test)))
  t.same(hashesOf(one), hashesOf(other))
})

t.test('a failure names its seed, and TROUPE_SEED replays and traces it', async (t) => {
  const { runs } = await simulateCluster({ ...small, seeds: 4 }, (cluster) => cluster.client.create(configMap('a')))
  const test = async (cluster) => {
    const { metadata } = await cluster.client.create(configMap('a'))
    if (metadata.uid === runs[2].value.metadata.uid) throw new RangeError('unlucky')
  }
  const failure = await failureOf({ ...small, seeds: 4 }, test)
  t.match(failure, { code: 'SeedFailed', details: { seed: '3' }, cause: { name: 'RangeError' } })
  t.match(
    failure.message,
    /^Seed 3 failed \(run 3 of 4\): unlucky\n {2}RangeError at .*simulated-cluster.test.*when the test failed.*TROUPE_SEED=3/s,
  )
  process.env.TROUPE_SEED = '3'
  const replayed = await failureOf({ ...small, seeds: 4 }, test).finally(() => delete process.env.TROUPE_SEED)
  t.same(replayed.details, failure.details)
  const [, trace] = /To see its trace, open (.*)/.exec(replayed.message)
  t.match(await readFile(trace, 'utf8'), /^<!doctype html>/i)
  await rm(dirname(trace), { recursive: true })
})

t.test('a source of disorder fails the run, and its line is named', async (t) => {
  const sources = {
    'started a real timer': [() => pause(1), () => void setTimeout(() => {}, 1), () => AbortSignal.timeout(1)],
    'used Date.now': [() => Date.now()],
    'used new Date': [() => new Date()],
    'used Math.random': [(cluster) => cluster.waitFor('namespace/default', () => Math.random() < 2)],
    'used random bytes': [() => randomUUID()],
    'used a socket': [() => connect(1, '127.0.0.1').destroy()],
    'was in progress, the test called cluster.client.list': [
      (cluster) => Promise.all([cluster.clock.sleep('1m'), readFile(thisFile).then(() => cluster.client.list('pods'))]),
    ],
  }
  for (const [what, tests] of Object.entries(sources))
    for (const test of tests)
      t.match(await failureOf(small, test), {
        code: 'NotDeterministic',
        message: new RegExp(`${what}.* at .*simulated-cluster.test.[jt]s:\\d+`),
      })
})

t.test('so does a timer from before the run, and state that outlasts a run', async (t) => {
  let wake = () => {}
  const timer = setInterval(() => wake(), 1)
  t.teardown(() => clearInterval(timer))
  const racing = (cluster) => Promise.race([cluster.clock.sleep('10m'), new Promise((resolve) => (wake = resolve))])
  t.match(await failureOf(small, racing), { code: 'NotDeterministic', message: 'was in progress, the test ended' })
  let count = 0
  const counting = (cluster) => cluster.apply(configMap('a', { count: String(count++ % 2) }))
  t.match(await failureOf(small, counting), { code: 'NotDeterministic', message: 'Seed 1 gave two different runs' })
  const failing = (cluster) => counting(cluster).then(() => Promise.reject(new Error('no')))
  t.match(await failureOf(small, failing), { code: 'SeedFailed', message: 'This seed does not replay' })
})

t.test('no error is lost', async (t) => {
  const forgetful = (cluster) => void cluster.waitFor('cm/none', 'exists', { timeoutMs: 500 })
  t.match(await failureOf(small, forgetful), { code: 'SeedFailed', cause: { code: 'WaitTimeout' } })
  t.match(await failureOf(small, () => Promise.reject(undefined)), { code: 'SeedFailed' })
  t.match(await failureOf(small, (cluster) => cluster.clock.sleep('1h')), { message: 'the limit of 30 virtual minutes' })
  const controller = new AbortController()
  const aborting = () => new Promise(() => controller.abort())
  t.match(await failureOf({ ...small, signal: controller.signal }, aborting), { code: 'Aborted' })
  const { runs } = await simulateCluster(small, (cluster) => ({ cluster }))
  t.throws(() => runs[0].value.cluster.client.list('pods'), { code: 'NotRunning' })
})

t.test('nor is the error of code that the test does not await', async (t) => {
  const helper = async (cluster) => {
    await cluster.apply(configMap('a'))
    await cluster.clock.sleep('2s')
    await cluster.waitFor('cm/none', 'exists', { timeoutMs: 500 })
  }
  t.match(await failureOf(small, (cluster) => void helper(cluster)), { code: 'SeedFailed', cause: { code: 'WaitTimeout' } })
  const late = (cluster) => void cluster.clock.sleep('5s').then(() => assert.fail('late'))
  t.match(await failureOf(small, late), { code: 'SeedFailed', cause: { message: 'late' } })
  const endless = async (cluster) => {
    for (;;) await cluster.clock.sleep('7s')
  }
  t.match(await failureOf(small, (cluster) => void endless(cluster)), {
    code: 'Inconclusive',
    message: 'still calling cluster.clock.sleep()',
  })
  const raced = await simulateCluster(small, (cluster) => Promise.race([cluster.apply(configMap('a')), cluster.clock.sleep('1h')]))
  t.match(raced.notChecked.join(), 'what would follow a cluster.clock.sleep()')
})

t.test('a fault that hits nothing fails the test, unless it is optional', async (t) => {
  const fault = { type: 'api-error', code: 500, requests: { resource: 'secrets', verb: 'create' } }
  const healing = async ({ chaos }) => chaos.heal((await chaos.inject(fault)).id)
  for (const test of [({ chaos }) => chaos.inject(fault), healing])
    t.match(await failureOf(small, test), { cause: { code: 'FaultMissed' } })
  await t.resolves(simulateCluster(small, ({ chaos }) => chaos.inject({ ...fault, optional: true })))
})

t.test('a member or option that cannot exist says so', async (t) => {
  const absent = { code: 'NotSimulated', message: 'does not exist in the simulator' }
  await simulateCluster(small, async (cluster) => {
    for (const name of ['server', 'servers', 'kubeconfig', 'kubeconfigPath', 'dataDir']) t.throws(() => cluster[name], absent)
    for (const call of [() => cluster.trace(), () => cluster.cloud.instances()]) t.throws(call, absent)
    const calls = [cluster.kubeconfigFor({ user: 'a' }), cluster.tokens.list(), cluster.webhooks.install([]), cluster.logs.search()]
    calls.push(cluster.federation.members(), cluster.client.portForward('pod/a', 80), cluster.chaos.install())
    t.match(await Promise.allSettled(calls), Array(7).fill({ reason: absent }))
  })
  const invalid = [
    { dataDir: 'x' },
    { addons: 'logs' },
    { runtime: 'oci' },
    { seeds: 0 },
    { nodse: 1 },
    { nodes: -1 },
    { invariants: [{}] },
  ]
  const reconcile = async () => {}
  invalid.push({ controllers: { a: {} } }, { controllers: { scheduler: { watches: configMaps, reconcile } } })
  for (const options of invalid) await t.rejects(simulateCluster(options, reconcile), { code: 'InvalidOption' }, JSON.stringify(options))
  await t.rejects(simulateCluster(rollOut), { code: 'InvalidOption' })
})

t.test('the options of createCluster() have their effect', async (t) => {
  const options = { nodes: 2, nodeNames: ['a'], nodeLabels: ['a:tier=db'], nodeCapacity: ['cpu=3'], kubernetesVersion: '1.35', replicas: 1 }
  await simulateCluster({ ...options, apiServers: 2, disable: ['scheduler'], manifests: configMap('given') }, async (cluster) => {
    t.match(await cluster.client.get('node/a'), { metadata: { labels: { tier: 'db' } }, status: { capacity: { cpu: '3' } } })
    t.match(await cluster.client.version(), { minor: '35' })
    t.ok(await cluster.client.get('cm/given'))
    const roles = (await cluster.actors()).map(({ role }) => role)
    t.same(
      ['apiserver', 'store-replica', 'scheduler'].map((role) => roles.filter((one) => one === role).length),
      [2, 1, 0],
    )
  })
})

const controllerOf = (reconcile) => ({ ...small, controllers: { mine: { watches: configMaps, reconcile } } })
const touch = async (cluster) => {
  await cluster.apply(configMap('a'))
  await cluster.settled()
}

t.test("the user's controllers take part in waits, advances, resets and reports", async (t) => {
  const options = controllerOf(async (client, { name, namespace }, cache) => {
    if (name !== 'a' || !cache.get(configMaps, name, namespace)) return undefined
    await client.create(configMaps, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { generateName: 'tick-', namespace, labels: { tick: '' } },
    })
    return { requeueAfterMs: 3_600_000 }
  })
  await simulateCluster(options, async (cluster) => {
    const ticks = async () => (await cluster.client.list('configmaps', { labelSelector: 'tick' })).length
    await touch(cluster)
    await cluster.clock.advance('61m')
    t.equal(await ticks(), 2)
    t.match(await cluster.diagnostics(), /mine watches configmaps\n {2}mine last sent .*create configmaps in default: 201/)
    await cluster.reset()
    t.equal(await ticks(), 0)
  })
})

t.test("a controller's bug, real timer or idleness is no pass", async (t) => {
  expectCrash(/^mine crashed/)
  t.match(
    await failureOf(
      controllerOf(async () => undefined.x),
      touch,
    ),
    { code: 'SeedFailed', message: 'mine crashed' },
  )
  t.match(
    await failureOf(
      controllerOf(() => pause(1)),
      touch,
    ),
    { code: 'NotDeterministic', message: 'Controller "mine" started a real timer' },
  )
  t.match(
    await failureOf(
      controllerOf(() => Promise.reject(new Error('no'))),
      touch,
    ),
    { code: 'Inconclusive', message: 'never completed' },
  )
})

t.test("a controller's reaction to the last write counts, in every seed", async (t) => {
  expectCrash(/^mine crashed/)
  const onLast = (reconcile) => controllerOf(async (_, { name }) => (name === 'last' ? reconcile() : undefined))
  const test = (cluster) => touch(cluster).then(() => cluster.apply(configMap('last')))
  const delayed = async (cluster) => {
    await cluster.chaos.inject({ type: 'pause', actors: ['mine'], optional: true })
    await cluster.apply(configMap('last'))
  }
  const throwing = onLast(() => undefined.x)
  for (const body of [test, delayed]) t.match(await failureOf(throwing, body), { code: 'SeedFailed', message: 'mine crashed' })
  const { runs } = await simulateCluster({ ...small, seeds: 2 }, (cluster) => cluster.client.get('namespace/default'))
  const inSecondSeed = async (cluster) => {
    await touch(cluster)
    const { metadata } = await cluster.client.get('namespace/default')
    if (metadata.uid === runs[1].value.metadata.uid) await cluster.apply(configMap('last'))
  }
  const blocking = { ...onLast(() => new Promise(() => {})), seeds: 2 }
  t.match(await failureOf(blocking, inSecondSeed), { code: 'Inconclusive', message: /^Seed 2 .*"mine" is blocked.*TROUPE_SEED=2/s })
  const begin = () => {
    const open = []
    const observe = ({ object }) => void (object.metadata.name === 'last' && open.push({ objects: ['last'], message: 'unanswered' }))
    return { observe, pending: () => open }
  }
  const pending = { ...small, seeds: 2, invariants: [{ name: 'Answered', begin }] }
  t.match(await failureOf(pending, inSecondSeed), { code: 'Inconclusive', message: /^Seed 2 .*"Answered" was still pending/s })
})

t.test("the built-in invariants find a controller's hot loop, but not the test's", async (t) => {
  const count = (client, n) => client.patch(configMaps, 'a', 'merge', { data: { n: String(n) } }, { namespace: 'default' })
  const looping = controllerOf(async (client, { name }, cache) => {
    if (name === 'a') await count(client, Number(cache.get(configMaps, 'a', 'default').data?.n ?? 0) + 1)
  })
  t.match(await failureOf(looping, touch), { code: 'SeedFailed', message: 'NoHotLoop' })
  await simulateCluster({ nodes: 1, replicas: 1 }, async (cluster) => {
    for (let n = 0; n < 130; n++) await cluster.apply(configMap('a', { n: String(n) }))
    await cluster.apply(deployment('stuck', 1, podSpec({ nodeSelector: { no: 'node' } })))
    await cluster.clock.sleep('130s')
  })
})

t.test("the user's invariants see every change, also after a reset", async (t) => {
  const observe = ({ object }) => (object.metadata.name === 'b' ? [{ objects: ['b'], message: 'exists' }] : [])
  const test = async (cluster) => {
    await touch(cluster)
    await cluster.reset()
    await cluster.apply(configMap('b'))
  }
  const withChecker = (checker) => ({ ...small, invariants: [{ name: 'NoB', begin: () => checker }] })
  t.match(await failureOf(withChecker({ observe }), test), { code: 'SeedFailed', message: 'NoB: b: exists' })
  t.match(await failureOf(withChecker({ observe: () => undefined.x }), test), { code: 'SeedFailed', cause: { name: 'TypeError' } })
  t.match(await failureOf(withChecker({}), test), { code: 'Inconclusive', message: 'never evaluated' })
})

t.test('there are random faults only on request, and they must begin during the test', async (t) => {
  const waiting = async (cluster) => {
    await cluster.apply(deployment('web', 2))
    await cluster.clock.sleep('2s')
    await cluster.waitFor('deployment/web', 'Available')
  }
  t.match((await simulateCluster({ nodes: 1 }, waiting)).runs, [{ faults: undefined }])
  t.match((await simulateCluster({ nodes: 1, seeds: 3, faultsMs: 2_000 }, waiting)).runs, Array(3).fill({ faults: String }))
  t.match(await failureOf({ ...small, faultsMs: 2_000 }, () => {}), {
    code: 'Inconclusive',
    message: 'No fault began before the test had ended',
  })
})

t.test('a restart takes as long as its role does on threads, and now and then much longer', async (t) => {
  const timeOfRestart = async (cluster, actor) => {
    await cluster.checkpoint()
    const began = cluster.clock.now()
    await cluster.kill(actor)
    for await (const { name, type } of cluster.events) if (name === actor && type === 'running') break
    return cluster.clock.now() - began
  }
  await simulateCluster(small, async (cluster) => {
    const times = { scheduler: [], apiserver: [] }
    for (let round = 0; round < 15; round++)
      for (const actor of ['scheduler', 'apiserver']) times[actor].push(await timeOfRestart(cluster, actor))
    const [scheduler, apiserver] = Object.values(times).map((all) => all.sort((a, b) => a - b)[7])
    t.ok(scheduler >= 15 && scheduler <= 80 && apiserver >= 115 && apiserver <= 500, `${scheduler} and ${apiserver} ms`)
  })
  const random = createRandom('restarts')
  const long = Array.from({ length: 1_000 }, () => restartMs('scheduler', random)).filter((ms) => ms >= 1_000)
  t.ok(long.length > 60 && long.length < 140 && Math.max(...long) <= 10_000)
})

t.test('seeds find a race between a restart and a time-out, and replay it', async (t) => {
  const test = async (cluster) => assert.equal(await childrenAfterRestart(cluster), 1, 'a second child')
  const failure = await failureOf({ ...small, seeds: 500 }, test)
  t.match(failure, { code: 'SeedFailed', message: /a second child.*TROUPE_SEED/s })
  t.same((await failureOf({ ...small, seed: failure.details.seed }, test)).details, failure.details)
})

t.test('a sweep returns the value of each run, of a scenario and of a module with a test', async (t) => {
  const run = async ({ context }) => context.random.below(1e9)
  const { values } = await sweep({ run, faultsMs: 300 }, { seeds: 2 })
  t.same(values, [(await simulate({ run, faultsMs: 300 })).value, (await simulate({ run, faultsMs: 300 }, { seed: '2' })).value])
  t.equal(new Set(values).size, 2)
  const test = async (cluster) => (await cluster.client.get('namespace/default')).metadata.uid
  const module = `export const test = ${test}; export const options = ${JSON.stringify(small)}`
  const folder = t.testdir({ 'uid.mjs': module, 'seeded.mjs': module.replace('{"nodes"', '{"seeds":2,"nodes"') })
  const { runs } = await simulateCluster({ ...small, seeds: 2 }, test)
  t.same(
    (await sweep(pathToFileURL(`${folder}/uid.mjs`), { seeds: 2 })).values,
    runs.map(({ value }) => value),
  )
  await t.rejects(simulate(pathToFileURL(`${folder}/seeded.mjs`)), { code: 'InvalidScenario', message: '`seeds`' })
})
