/** Run by members.test.ts. The members are the pods a, b and c, each with a Service of its own. */
import { existsSync } from 'node:fs'
import t from 'tap'
import { openImageStore } from '../../src/index.js'
import { statusOf } from '../../src/node/runtime/drivers/oci/tracer/procfs.js'
import { descendants } from '../../src/node/runtime/drivers/processes.js'
import { startCluster, until } from '../support/cluster.js'
import { nodePortService } from '../support/network-cluster.js'
import { programsOf } from '../support/troupe.js'
import { injectPodFault } from './effects/injection.js'
import { pod } from './support.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 2, replicas: 1 })
const { client, chaos } = cluster
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const waitFor = (name, condition) => cluster.waitFor(`pod/${name}`, condition, { timeoutMs: 200_000 })
const inject = (fault: object) => injectPodFault(cluster, fault)
const named = (...names: string[]) => ({ pods: { default: names } })
const sh = async (name: string, script: string): Promise<string> =>
  (await client.exec(`pod/${name}`, ['sh', '-c', script], { container: 'app' })).stdout.trim()
const container = (name: string, script: string) => ({ name, image: 'busybox', command: ['sh', '-c', script] })
const server = container('app', 'cd /tmp; hostname >name; exec httpd -f')

async function start(name: string, spec: object, labels: object = {}) {
  await cluster.apply(pod(name, { labels: { app: name, ...labels } }, { containers: [server], ...spec }))
  return waitFor(name, 'Ready')
}

const selector = { labelSelectors: { tier: 'db' } }
const members = await Promise.all(
  ['a', 'b', 'c'].map(async (name, i) => {
    await cluster.apply(nodePortService(name, { port: 80 }))
    const { status } = await start(name, { nodeName: `node-${1 + (i % 2)}` }, selector.labelSelectors)
    const { spec } = await client.get(`service/${name}`)
    const { nodePort } = spec.ports[0]
    return { nodePort, addresses: [status.podIP, spec.clusterIP, `${status.hostIP}:${nodePort}`] }
  }),
)
await start('client', {})

/** A member's name appears once for each path that leads to it: direct, cluster IP and NodePort. */
async function reachedFrom(name: string): Promise<string> {
  const requests = members.flatMap(({ addresses }) => addresses).map((address) => `timeout 4 wget -qO- ${address}/name &`)
  return (await sh(name, `${requests.join(' ')} wait`)).split('\n').sort().join('')
}
const reached = (): Promise<string[]> => Promise.all(['a', 'b', 'c', 'client'].map(reachedFrom))
const everyone = 'aaabbbccc'
const untilConnected = () => until('all are connected', async () => (await reached()).every((names) => names === everyone), 100_000)

test('split: only traffic between the sides is dropped', async (t) => {
  await untilConnected()
  for (const [shape, expected, detail] of [
    ['one', ['aaa', 'bbbccc', 'bbbccc'], /^default\/a cut off from default\/b, default\/c$/],
    ['bridge', [everyone, 'aaabbb', 'aaaccc'], /^default\/[bc] cut off from default\/[bc], while default\/a reaches both sides$/],
  ]) {
    const split = await inject({ type: 'pod-split', selector, shape, around: named('a') })
    t.match(split.detail, detail)
    const fromHost = members.map(async ({ nodePort }) => (await fetch(`http://127.0.0.1:${nodePort}/name`)).text())
    t.same(await Promise.all(fromHost), ['a\n', 'b\n', 'c\n'])
    t.same(await reached(), [...expected, everyone], shape)
    t.ok((await chaos.heal(split.id)) > 0)
    await untilConnected()
  }
  const outsider = await inject({ type: 'pod-split', selector, around: named('client') })
  t.same([outsider.actors, outsider.detail], [[], 'not split: "around" matches no member'])
})

const stopped = (): number[] => descendants(process.pid).filter((pid) => statusOf(pid, 'State') === 'T')
const pause = (name: string, more: object = {}) => inject({ type: 'pod-pause', selector: named(name), ...more })

test('pause: containers, overlapping faults, and a process that was already stopped', async (t) => {
  // Kubernetes turns each $$ into $.
  const side = container('side', `setsid sleep 999 & sh -c 'kill -STOP $$$$' & wait`)
  await start('pair', { containers: [server, side], shareProcessNamespace: true })
  await until('one process has stopped itself', () => stopped().length === 1, 30_000)
  const before = stopped()
  const one = await pause('pair', { containerNames: 'side' })
  t.same([stopped().length, await sh('pair', 'wget -qO- 127.0.0.1/name')], [3, 'pair'], 'the other container runs')
  const both = await pause('pair')
  t.same([await chaos.heal(one.id), stopped().length], [1, 4], 'the later fault still holds both')
  t.same([await chaos.heal(both.id), stopped()], [2, before])
  await t.rejects(pause('pair', { containerNames: 'absent' }), /no container "absent"/)
  await pause('pair')
  await client.delete('pod/pair')
  await until('it is deleted', async () => !(await client.list('pods')).some(({ metadata }) => metadata.name === 'pair'), 100_000)
  t.same(stopped(), [])
})

test('pause: a liveness probe restarts the container, and SIGCONT is reported', async (t) => {
  const livenessProbe = { httpGet: { path: '/name', port: 80 }, periodSeconds: 1, failureThreshold: 3 }
  await start('probed', { containers: [{ ...server, livenessProbe }] })
  const killed = await pause('probed')
  await waitFor('probed', ({ status }) => status.containerStatuses[0].restartCount === 1)
  t.same([stopped(), await chaos.heal(killed.id)], [[], 1])
  t.match(killed.lapses(), [{ isComplete: true }])
  const resumed = await pause('a')
  await sh('a', 'kill -CONT 1')
  await t.rejects(chaos.heal(resumed.id), /another process resumed container "app"/)
})

// This comes last, because it ends all containers.
test('pause: no process outlasts its node or the runtime server', async (t) => {
  const crash = () => process.kill(programsOf(process.pid).findLast(({ command }) => command.includes('oci/server')).pid, 'SIGKILL')
  for (const [name, end] of [
    ['b', () => chaos.inject({ type: 'node-stop', nodes: 'node-2' })],
    ['a', crash],
  ]) {
    await pause(name)
    const pids = stopped()
    t.not(pids.length, 0)
    await end()
    await until('they have ended', () => !pids.some((pid) => existsSync(`/proc/${pid}`)), 100_000)
  }
})
