/** Operations as plan steps: in the simulator, and a command on a scripted stage. */
import t from 'tap'
import { checkApiCall } from '../../src/cluster/threads/control/restrictions.js'
import { runPlan } from '../../src/faults/nemesis.js'
import { describeFault, describeStep } from '../../src/faults/plan/describe-fault.js'
import { parseFault } from '../../src/faults/plan/parse-fault.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { requiredRights } from '../../src/faults/resources/rights.js'
import { deployments, nodes, pods } from '../../src/kubernetes/client/resources.js'
import { scriptedStage } from './scripted-stage.js'
import { runScenario, tools } from './sim-support.js'

const podSpec = { containers: [{ name: 'app', image: 'app:1' }] }
function workload(kind, name, spec = {}, more = {}) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { ...podSpec, ...more } }
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec: { selector: { matchLabels: labels }, template, ...spec } }
}
const budget = (minAvailable) => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'web' },
  spec: { minAvailable, selector: { matchLabels: { app: 'web' } } },
})

const scenario = (name, body) =>
  t.test(name, async (t) => {
    const play = async (sim) => {
      const run = async (fault, { signal, steps = [] } = {}) => {
        const plan = parsePlan({ name: 'p', duration: steps.length > 0 ? '4s' : 10, steps: [...steps, { name: 's', at: 5, fault }] })
        const result = await runPlan(sim.faultTarget, plan, { workload: false, signal })
        return { ...result.verdict, hits: result.steps.at(-1).hits }
      }
      const uids = async (app) => (await sim.client.list(pods, { labelSelector: `app=${app}` })).items.map(({ metadata }) => metadata.uid)
      const cordoned = async () =>
        (await sim.client.list(nodes)).items.flatMap(({ spec, metadata }) => (spec.unschedulable ? metadata.name : []))
      await sim.settled()
      await body(t, { sim, run, uids, cordoned, apply: (...manifests) => run({ type: 'apply', manifests, timeout: '8s' }) })
    }
    await runScenario('1', play, 2)
  })

scenario('a rollout runs to its end, or fails the run', async (t, { sim, run, apply, uids }) => {
  const all = [
    workload('Deployment', 'web', { replicas: 2 }),
    workload('StatefulSet', 'db', { replicas: 2 }),
    workload('DaemonSet', 'agent'),
  ]
  t.match(await apply(...all), { outcome: 'passed', hits: 3 })
  t.match(await apply(...all), { outcome: 'inconclusive', reasons: [/never took effect/] })
  for (const { kind, metadata } of all) {
    const before = await uids(metadata.name)
    t.match(await run({ type: 'rolling-restart', workload: `${kind}/${metadata.name}` }), { outcome: 'passed', hits: 2 }, kind)
    t.same(
      (await uids(metadata.name)).map((uid) => before.includes(uid)),
      [false, false],
    )
  }
  t.match(await run({ type: 'scale', workload: 'sts/db', replicas: 1, restore: true }), { outcome: 'passed', hits: 2 })
  const steps = [{ fault: { type: 'api-error', code: 500, requests: { resource: 'deployments/scale' } } }]
  t.match(await run({ type: 'scale', workload: 'deploy/web', replicas: 1, timeout: '3s' }, { steps }), { outcome: 'passed', hits: 1 })
  t.same([(await uids('db')).length, (await uids('web')).length], [2, 1])

  const stuck = await apply(workload('Deployment', 'web', {}, { nodeSelector: { disk: 'none' } }))
  t.match(stuck, { outcome: 'failed', reasons: [/did not finish within 8 s: Deployment default\/web.*not scheduled/] })
  t.match(await apply(workload('StatefulSet', 'db', { serviceName: 'other' })), { outcome: 'failed', reasons: [/was refused.*Forbidden/] })
  t.match(await apply(workload('Widget', 'w')), { outcome: 'failed', reasons: [/no kind "Widget"/] })
  t.match(await run({ type: 'rolling-restart', workload: 'deploy/typo' }), { outcome: 'inconclusive', reasons: [/"typo" not found/] })
  await sim.client.patch(deployments, 'web', 'merge', { spec: { paused: true } }, { namespace: 'default' })
  t.match(await run({ type: 'rolling-restart', workload: 'deploy/web' }), { outcome: 'inconclusive', reasons: [/is paused/] })
  await t.rejects(run({ type: 'command', command: 'true' }), /mode "sim" does not support/)
  await t.rejects(run({ type: 'apply', manifests: 'app.yaml' }), /is a path/)
  await t.rejects(tools(sim).put({ type: 'drain', nodes: '*' }), /only as a step/)
})

scenario('a drain obeys budgets, and always uncordons', async (t, { sim, run, apply, uids, cordoned }) => {
  const drain = { type: 'drain', nodes: '*', hold: 0 }
  await apply(workload('Deployment', 'web', { replicas: 2 }), workload('DaemonSet', 'agent'), budget(2))
  const [web, agents] = [await uids('web'), await uids('agent')]
  t.match(await run({ ...drain, timeout: '2s' }), { outcome: 'failed', hits: 0, reasons: [/not evicted.*budget web needs 2 healthy pods/] })
  const cancel = new AbortController()
  const blocked = run(drain, { signal: cancel.signal })
  await sim.until('the cordon', async () => (await cordoned()).length === 1)
  cancel.abort()
  t.match(await blocked, { outcome: 'aborted' })
  t.same([await uids('web'), await cordoned()], [web, []])

  await apply(budget(1))
  t.match(await run(drain), { outcome: 'passed' })
  t.same([(await uids('web')).filter((uid) => web.includes(uid)), await uids('agent'), await cordoned()], [[], agents, []])

  const spec = { ...podSpec, nodeName: 'node-2', volumes: [{ name: 'v', emptyDir: {} }] }
  await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'bare' }, spec })
  await sim.client.patch(nodes, 'node-2', 'merge', { spec: { unschedulable: true } })
  const second = { ...drain, nodes: 'node-2' }
  t.match(await run(second), { outcome: 'inconclusive', hits: 0, reasons: [/bare has no controller/] })
  t.match(await run({ ...second, force: true }), { outcome: 'inconclusive', hits: 0, reasons: [/has an emptyDir/] })
  t.match(await run({ ...second, force: true, deleteEmptyDirData: true }), { outcome: 'passed' })
  t.same(await cordoned(), ['node-2'], 'an earlier cordon stays')
})

t.test('a command must succeed in time, and probes go on until it ends', async (t) => {
  const run = async ({ code = 0, timeout = '1m', upUntilMs = 1e9 }) => {
    const script = scriptedStage()
    script.respond = async () => script.clock.monotonic() < upUntilMs
    script.stage.command = (_command, { signal }) =>
      new Promise((resolve) => {
        signal.addEventListener('abort', () => resolve(128))
        script.at(20_000, () => resolve(code))
      })
    const probes = [{ name: 'web', phases: 'during', check: { type: 'http', url: 'http://web' } }]
    return (await script.run({ probes, steps: [{ fault: { type: 'command', command: 'upgrade', timeout } }] })).verdict
  }
  t.match(await run({}), { outcome: 'passed' })
  t.match(await run({ code: 3 }), { outcome: 'failed', reasons: [/upgrade exited with 3/] })
  t.match(await run({ timeout: '10s' }), { outcome: 'failed', reasons: [/did not finish within 10 s/] })
  t.match(await run({ upUntilMs: 15_000 }), { outcome: 'failed', reasons: [/^probe "web" failed/] })
})

t.test('an operation needs the rights that kubectl would, or an administrator', async (t) => {
  const planOf = (fault) => ({ name: 'p', duration: 1, steps: [{ fault }] })
  const metadata = { name: 'p', namespace: 'team' }
  const rights = (fault) =>
    requiredRights({ apiVersion: 'troupe.dev/v1alpha1', kind: 'ChaosPlan', metadata, spec: { ...planOf(fault), workload: false } })
  t.match(rights({ type: 'rolling-restart', workload: 'sts/db', namespace: 'other' }), [
    { verb: 'patch', group: 'apps', resource: 'statefulsets', namespace: 'other', name: 'db' },
    { verb: 'create', resource: 'chaosplans', namespace: 'other' },
  ])
  t.match(rights({ type: 'scale', workload: 'deploy/web', replicas: 0 }), [{ subresource: 'scale', namespace: 'default' }])
  t.match(rights({ type: 'command', command: 'true', pod: 'team/db' }), [{ subresource: 'exec', name: 'db' }])
  const onHost = { type: 'command', command: 'true' }
  for (const fault of [onHost, { type: 'drain', nodes: '*' }, { type: 'apply', manifests: [budget(1)] }])
    t.match(rights(fault), [{ type: 'administrator' }], fault.type)
  const hidden = { fault: { type: 'kill', actors: '*' }, ifPods: { names: { default: 'a' }, step: { fault: onHost } } }
  for (const plan of [planOf(onHost), { ...planOf(onHost), steps: [hidden] }])
    t.throws(() => checkApiCall('chaos.run', { plan }, 1), { code: 'NotRemote' })
})

t.test('mistakes are refused', async (t) => {
  t.throws(() => parseFault({ type: 'scale', workload: 'ds/a', replicas: 1 }), /cannot be scaled/)
  t.throws(() => parseFault({ type: 'rolling-restart', workload: 'deploy/../x' }), /must be deployment\/NAME/)
  t.throws(() => parseFault({ type: 'apply', manifests: [{ apiVersion: 'v1' }] }), /manifests\[0\].kind is missing/)
  t.throws(() => parsePlan({ name: 'p', duration: 9, steps: [{ for: 1, fault: { type: 'drain', nodes: '*' } }] }), /runs until it is done/)
})

t.test('faults and operations are described in words', async (t) => {
  const selector = { labelSelectors: { app: 'db' } }
  for (const [words, fault] of Object.entries({
    'delete one of the pods in default with app=db (grace period 5)': { type: 'pod-kill', selector, mode: 'one', gracePeriod: 5 },
    'drop the packets of a/b (target the pods in default with app=db)': {
      type: 'pod-partition',
      selector: { pods: { a: 'b' } },
      target: { selector },
    },
    'drain the nodes in the zone a (hold 2 s; force)': { type: 'drain', zones: 'a', hold: '2s', force: true },
    'reject the requests of the API clients (code 500; verb get)': { type: 'api-error', code: 500, requests: { verb: 'get' } },
  }))
    t.equal(describeFault(parseFault(fault)), words)
})

t.test('a step says when it starts', async (t) => {
  const fault = { type: 'out-of-memory', actors: 'store-2' }
  const steps = [
    { name: 'a', fault, when: { requests: { verb: 'write' }, count: 3, moment: 'after' } },
    {
      name: 'b',
      fault: { type: 'clog', from: 'store-1', to: 'apiserver' },
      at: '20ms',
      for: '1s',
      when: { actors: 'store-1', event: 'running' },
    },
  ]
  t.same(parsePlan({ name: 'p', duration: '5s', steps }).steps.map(describeStep), [
    'a when write 3 of the API clients is done, but not answered: exhaust the memory of store-2',
    'b 20 ms after store-1 starts for 1 s: hold the messages of store-1 to apiserver',
  ])
})
