/** Pod and node faults on the process runtime, with one node in the cluster's process and one joined node. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { joinCluster } from '../../src/library/join.js'
import { startCluster, until } from '../support/cluster.js'
import { mesh, pod } from './support.js'

const timeout = 300_000
t.setTimeout(2 * timeout)
const test = (name, body) => t.test(name, { timeout }, body)
const dataDir = mkdtempSync(join(tmpdir(), 'chaos-node-'))
t.teardown(() => rmSync(dataDir, { recursive: true }))
const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'process' })
const { chaos } = cluster
const { server, token, caCertHash } = await cluster.tokens.create()
t.teardown((await joinCluster({ server, token, caCertHash, runtime: 'process', nodeName: 'extra', dataDir })).stop)

const waitFor = (name, condition) => cluster.waitFor(`pod/${name}`, condition, { timeoutMs: 120_000 })
const named = (...names) => ({ mode: 'all', selector: { pods: { default: names } } })
const run = (spec) => chaos.run(mesh('PodChaos', { ...spec, duration: '100ms' }), { workload: false }).result

/** Resolves with the host's pids of the pod's shell and its wrappers. The pod itself may be in a PID namespace. */
async function start(name, nodeName = 'node-1') {
  const marker = `${dataDir}/${name}`
  const containers = [{ name: 'app', image: 'busybox', command: ['sh', '-c', `sleep 600; echo ${marker}`] }]
  await cluster.apply(pod(name, {}, { nodeName, containers }))
  await waitFor(name, 'Ready')
  return until('the process runs', () => {
    const pids = readdirSync('/proc').filter((pid) => commandOf(pid).includes(marker))
    return pids.length > 0 && pids
  })
}

function commandOf(pid) {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
  } catch {
    return ''
  }
}

const isAlive = (pids) => pids.some(commandOf)
const [killed, failed, local, remote] = await Promise.all([start('killed'), start('failed'), start('local'), start('remote', 'extra')])
const ended = (pids) => until('the process has ended', () => !isAlive(pids))

test('container-kill ends the process, and the container restarts', async (t) => {
  t.ok(isAlive(killed))
  t.equal((await run({ action: 'container-kill', containerNames: ['app'], ...named('killed') })).verdict.outcome, 'passed')
  await ended(killed)
  const { status } = await waitFor('killed', ({ status }) => status.containerStatuses[0].restartCount === 1)
  t.equal(status.containerStatuses[0].lastState.terminated.exitCode, 137)
})

test('pod-failure keeps the process down until it is healed', async (t) => {
  const { id } = await chaos.inject({ type: 'pod-failure', ...named('failed') })
  await waitFor('failed', ({ status }) => /pod-failure/.test(status.containerStatuses[0].state.waiting?.message))
  // The runtime reports the exit of the wrapper, which can precede that of its child.
  await t.resolves(ended(failed))
  await chaos.heal(id)
  await waitFor('failed', 'Ready')
})

test('a fault that needs the kubelet refuses a pod on a joined node, whatever the mode picks', async (t) => {
  const message = /into default\/remote: node "extra" has no kubelet in this cluster's process/
  for (const fault of [{ type: 'pod-failure' }, { type: 'container-kill', containerNames: ['app'] }])
    for (const mode of ['all', 'one'])
      await t.rejects(chaos.inject({ ...fault, ...named('local', 'remote'), mode }), { code: 'InjectionFailed', message })
  await t.rejects(run({ action: 'pod-failure', ...named('remote') }), { code: 'InvalidPlan', message })
  t.ok(isAlive(local) && isAlive(remote), 'no pod was affected')
})

test('node faults refuse a joined node, also when a wildcard matches it', async (t) => {
  for (const type of ['node-stop', 'node-partition'])
    for (const nodes of ['extra', '*']) {
      const refusal = { code: 'InvalidPlan', message: /node "extra", which has no kubelet in this cluster's process/ }
      await t.rejects(chaos.inject({ type, nodes }), refusal)
      await t.rejects(chaos.run({ name: 'p', duration: '1ms', settle: '1ms', steps: [{ fault: { type, nodes } }] }).result, refusal)
    }
  t.same(await chaos.healAll(), [])
})

test('pod-kill works on both nodes', async (t) => {
  t.match(await run({ action: 'pod-kill', ...named('local', 'remote') }), { verdict: { outcome: 'passed' }, steps: [{ hits: 2 }] })
  await Promise.all([ended(local), ended(remote)])
})
