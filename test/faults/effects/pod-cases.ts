/** Run by pods.test.ts, as root and as an ordinary user: the pod and node rows, and faults that end before they are healed. */
import t from 'tap'
import { loopObstacle } from '../../../src/base/machine/loop-support.js'
import { openImageStore } from '../../../src/library/index.js'
import { startCluster, until } from '../../support/cluster.js'
import { eventually, nodePortService } from '../../support/network-cluster.js'
import { programsOf } from '../../support/troupe.js'
import { claim, outputOf } from '../power-support.js'
import { pod, workload } from '../support.js'
import { injectPodFault } from './injection.js'
import { nodeRows } from './node-rows.js'
import { podRows } from './pod-rows.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 1, replicas: 1 })
const { client, chaos } = cluster
const has = { loop: !loopObstacle(), cgroups: process.getuid() === 0, tracer: process.arch === 'x64' }
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const waitFor = (name, condition) => cluster.waitFor(`pod/${name}`, condition, { timeoutMs: 200_000 })
const named = (...names) => ({ selector: { pods: { default: names } } })

const container = (name, script) => ({
  name,
  image: 'busybox',
  command: ['sh', '-c', script],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
})
const server = container('app', 'cd /data; echo >>starts; hostname >name; tr a-z A-Z <name >loud; exec httpd -f')
const serverSpec = { containers: [server], volumes: [{ name: 'data', emptyDir: {} }], terminationGracePeriodSeconds: 0 }

/** Resolves with the pod's address. */
async function start(name, spec = {}, condition = 'Ready') {
  await cluster.apply(pod(name, { labels: { app: name } }, { ...serverSpec, ...spec }))
  return (await waitFor(name, condition)).status.podIP
}

await cluster.apply(nodePortService('peer', { name: 'http', port: 80 }, { name: 'dns', port: 53, protocol: 'UDP' }))
const [victim, peer, other] = await Promise.all([
  ...['victim', 'peer', 'other'].map((name) => start(name)),
  start('finished', { containers: [container('app', 'true')], restartPolicy: 'Never' }, ({ status }) => status.phase === 'Succeeded'),
])
const variables = `VICTIM=${victim} PEER=${peer} OTHER=${other} SERVICE=${(await client.get('service/peer')).spec.clusterIP}`
const sh = async (name, script) => (await client.exec(`pod/${name}`, ['sh', '-c', `exec 2>&1; ${variables}; ${script}`])).stdout
await until('the Service responds', async () => (await sh('other', 'timeout 5 wget -qO- $SERVICE/name')) === 'peer\n', 100_000)

const run = (fault, durationMs, onEvent) =>
  chaos.run({ name: 'p', durationMs, steps: [{ name: 's', fault }] }, { workload: false, checks: false, onEvent }).result

/** Runs the action under a plan's fault. If the machine was too slow for that, it repeats with a longer plan. */
async function during(fault, action, durationMs) {
  const began = performance.now()
  let acting: Promise<{ output: string; isInTime: boolean }> | undefined
  const result = await run(fault, durationMs, ({ type }) => {
    if (type !== 'injected') return
    const isPrompt = performance.now() - began < durationMs / 2
    acting = action().then((output) => ({ output, isInTime: isPrompt && performance.now() - began < durationMs }))
  })
  if (!acting) throw new Error(result.verdict.reasons.join('; '))
  const { output, isInTime } = await acting
  return isInTime ? { ...result, output } : during(fault, action, 2 * durationMs)
}

const summaryOf = ({ verdict, steps, events }) => [verdict.outcome, steps[0].hits > 0, events.some(({ type }) => type === 'acted')]

for (const [type, variants] of Object.entries(podRows))
  for (const [variant, row] of Object.entries(variants)) {
    if (row.needs && !has[row.needs]) continue
    test(`${type}: ${variant}`, async (t) => {
      const name = row.kills || row.damages ? type : 'victim'
      if (row.kills) await start(name, { initContainers: [container('init', 'true')] })
      if (row.damages) {
        await cluster.apply(claim(name, { storageClassName: undefined }))
        await start(name, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }] })
        await outputOf(cluster, name, 'cat /data/loud')
      }
      const fault = { type, ...named(name), ...row.fault }
      const observe = () => sh(row.from ?? name, row.busy)
      const idle = await during({ ...fault, ...row.idleFault }, () => sh(row.from ?? name, row.idle ?? 'true'), 800)
      t.same(summaryOf(idle), ['inconclusive', false, false], 'with nothing to act on')
      t.same(idle.events.find(({ type }) => type === 'injected').actors.length, row.idleTargets ?? 1)

      const busy = row.kills ? await run(fault, 1_000) : await during(fault, observe, 1_800)
      t.same(summaryOf(busy), ['passed', true, true], 'with something to act on', { reasons: busy.verdict.reasons })
      if (row.hits) t.equal(busy.steps[0].hits, row.hits)
      if (row.kills) return eventually(t, observe, row.sees, 'it was restarted')
      t.match(busy.output, row.sees)
      if (!row.damages) await until('the effect is gone', async () => !row.sees.test(await observe()), 30_000)
    })
  }

const inject = (fault: object) => injectPodFault(cluster, fault)

async function lapseOf(injection) {
  await until(`${injection.fault.type} ends`, () => injection.measure().then(() => injection.lapses().length > 0), 100_000)
  await chaos.heal(injection.id)
  return { ...injection.lapses()[0], hits: injection.hits() }
}

/** Injects a fault of each mechanism, and gives each one hit. */
async function injectAll(name) {
  const faults = [
    { type: 'pod-partition', externalTargets: [`${other}:53`] },
    { type: 'pod-traffic', delay: { latency: '1ms' }, externalTargets: [peer] },
    { type: 'pod-http', target: 'Request', port: 80, abort: true },
    ...(has.tracer ? [{ type: 'pod-io-error', volumePath: '/data', methods: ['mkdir'] }] : []),
  ]
  const injections = []
  for (const fault of faults) injections.push(await inject({ ...fault, ...named(name) }))
  await sh(name, 'nslookup -type=a -retry=1 -timeout=1 a.test $OTHER; ping -c 1 $PEER; wget -qO- $OTHER; mkdir /data/a')
  return injections
}

async function assertEnded(t, injections, expected) {
  for (const injection of injections) t.match(await lapseOf(injection), { ...expected, hits: 1 }, injection.fault.type)
}

test('pod-http resets an outgoing connection from before the fault', async (t) => {
  const reply = sh('victim', `(until rm /data/go 2>/dev/null; do sleep 0.1; done; printf 'GET /name HTTP/1.0\\r\\n\\r\\n') | nc $PEER 80`)
  await until('it is connected', async () => /:0050 01 /.test(await sh('victim', 'cat /proc/net/tcp')), 100_000)
  const { id } = await chaos.inject({ type: 'pod-http', target: 'Request', port: 80, abort: true, ...named('victim') })
  await sh('victim', 'touch /data/go')
  t.notMatch(await reply, /peer/)
  await chaos.heal(id)
})

test('ends: a container restart ends only stress, and a deletion ends the rest without losing their hits', async (t) => {
  await start('short')
  const injections = await injectAll('short')
  const stress = has.cgroups && (await inject({ type: 'pod-stress', stressors: { cpu: { load: 1 } }, ...named('short') }))
  await chaos.inject({ type: 'container-kill', containerNames: ['app'], ...named('short') })
  await waitFor('short', ({ status }) => status.containerStatuses[0].restartCount === 1)
  if (stress) t.match(await lapseOf(stress), { reason: /container ended|worker was killed/, isComplete: undefined })
  for (const injection of injections) t.same([await injection.measure(), injection.lapses()], [1, []])
  const failure = await inject({ type: 'pod-failure', ...named('short') })
  await client.delete('pod/short')
  await assertEnded(t, injections, { target: 'default/short', reason: /deleted|sandbox/ })
  t.match(await lapseOf(failure), { reason: 'the pod was deleted' })
})

test('ends: a replica in its grace period, and a partition from it', async (t) => {
  await cluster.apply(workload('ReplicaSet', 'web', 1, { ...serverSpec, terminationGracePeriodSeconds: 300 }))
  await cluster.waitFor('replicaset/web', ({ status }) => status?.readyReplicas === 1, { timeoutMs: 200_000 })
  const web = { selector: { labelSelectors: { app: 'web' } } }
  const own = await inject({ type: 'pod-partition', ...web })
  const replica = own.actors[0].split('/')[1]
  const fromOne = await inject({ type: 'pod-partition', ...named('victim'), target: web })
  const fromTwo = await inject({ type: 'pod-partition', ...named('victim'), target: named(replica, 'peer') })
  const kill = async () => (await inject({ type: 'pod-kill', gracePeriod: 300, ...named(replica) })).hits()
  t.same([await kill(), await kill()], [1, 0], 'deleting it again does nothing')
  t.match(await lapseOf(own), { reason: 'the pod was deleted' })
  t.match(await lapseOf(fromOne), { target: 'default/victim', reason: `its last peer, default/${replica}, was deleted` })
  await chaos.heal(fromTwo.id)
  t.same(fromTwo.lapses(), [])
})

test('ends: containers that are not restarted', async (t) => {
  const containers = [
    server,
    container('second', 'sleep 999'),
    { ...container('small', 'sleep 999'), resources: { limits: { memory: '32Mi' } } },
  ]
  await start('once', { containers, restartPolicy: 'Never' })
  if (has.tracer) {
    const skew = await inject({ type: 'pod-clock-skew', timeOffset: '1h', ...named('once') })
    await chaos.inject({ type: 'container-kill', containerNames: ['app'], ...named('once') })
    t.match(await lapseOf(skew), { reason: 'the pod no longer runs the container' })
  }
  if (has.cgroups) {
    const stress = await inject({
      type: 'pod-stress',
      stressors: { memory: { size: '64MB' } },
      containerNames: ['small'],
      ...named('once'),
    })
    t.match(await lapseOf(stress), { reason: 'the container ran out of memory', isComplete: true, hits: 1 })
  }
  t.match(await lapseOf(await inject({ type: 'pod-failure', ...named('once') })), { reason: 'the pod terminated', isComplete: true })
})

test('ends: the node stops, and then the runtime server', async (t) => {
  const injections = await injectAll('victim')
  const { id } = await chaos.inject({ type: 'node-stop', nodes: '*' })
  await assertEnded(t, injections, { reason: "the pod's sandbox was stopped" })
  await chaos.heal(id)
  await start('last')
  const partition = await inject({ type: 'pod-partition', ...named('last') })
  await sh('last', 'ping -c 1 -W 1 $SERVICE')
  await partition.measure()
  process.kill(programsOf(process.pid).findLast(({ command }) => command.includes('oci/server')).pid, 'SIGKILL')
  await assertEnded(t, [partition], { reason: 'the runtime server ended' })
})

// These come last, because they remove the other pods.
for (const [type, variants] of Object.entries(nodeRows))
  for (const [variant, row] of Object.entries(variants)) {
    if (row.needs && !has[row.needs]) continue
    test(`${type}: ${variant}`, async (t) => {
      const fault = { type, nodes: 'node-1' }
      await cluster.reset()
      if (row.objects) await cluster.apply(row.objects)
      const stop = row.idleIfStopped && (await chaos.inject(fault))
      const idle = await run(fault, 100, (event) => stop && event.type === 'injected' && void chaos.heal(stop.id))
      t.same(summaryOf(idle), ['inconclusive', false, false], 'with nothing to act on')

      await start('victim', { volumes: [{ name: 'data', ...row.volume }] })
      await sh('victim', row.before)
      const busy = await run(fault, 100)
      t.same([busy.verdict.outcome, busy.steps[0].hits], ['passed', 1], 'with something to act on', { reasons: busy.verdict.reasons })
      t.match(await outputOf(cluster, 'victim', row.busy), row.sees)
      await client.delete('pod/victim', { gracePeriodSeconds: 1 })
      await until('its volume is unmounted', async () => (await client.list('pods')).length === 0)
    })
  }
