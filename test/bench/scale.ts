/**
 * Large simulated clusters: time, CPU time and resident memory for starting the nodes and for running one Deployment on them, and
 * CPU use at rest. `node dist/test/bench/scale.js NODES PODS` measures one size; without arguments, each standard size in turn.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { createCluster } from '../../src/index.js'
import { apiOf, until } from '../support/cluster.js'
import { runProgram } from './child.js'
import { peerDirectory, startPeer } from './peer.js'
import { report, reportRatio } from './report.js'

const bench = 'scale'
const sizes = [
  [0, 0],
  [100, 5_000],
  [1_000, 10_000],
]
const timeoutMs = 600_000
const deployments = '/apis/apps/v1/namespaces/default/deployments'

function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

async function measure<T>(what: string, run: () => Promise<T>): Promise<T> {
  const [startedAt, cpuBefore] = [performance.now(), cpuMs()]
  const result = await run()
  report({ bench, what, unit: 'ms' }, [performance.now() - startedAt])
  report({ bench, what: `${what}: CPU time`, unit: 'ms' }, [cpuMs() - cpuBefore])
  report({ bench, what: `${what}: peak resident memory`, unit: 'MiB' }, [process.resourceUsage().maxRSS / 1024])
  return result
}

async function deploy(kubeconfig: string, replicas: number): Promise<void> {
  const api = apiOf(kubeconfig)
  const labels = { app: 'scale' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'pause', image: 'pause' }] } }
  const spec = { replicas, selector: { matchLabels: labels }, template }
  const created = await api.request('POST', deployments, { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'scale' }, spec })
  if (created.status !== 201) throw new Error(created.text)
  const isAvailable = async () => {
    await pause(200)
    return (await api.request('GET', `${deployments}/scale`)).body.status.availableReplicas === replicas
  }
  await until('all pods are available', isAvailable, timeoutMs)
  api.close()
}

/** Linux counts in ticks of 10 ms. */
function childrenCpuMs(): number {
  const pids = execFileSync('pgrep', ['-P', String(process.pid)], { encoding: 'utf8' }).match(/\d+/g)
  const ticks = pids.flatMap((pid) => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 13))
  return ticks.reduce((sum, one) => sum + 10 * Number(one), 0)
}

/** Waits first for idle controllers to release their threads and for V8 to shrink its heaps. */
async function cpuAtRest(what: string, readCpuMs: () => number): Promise<number> {
  await pause(30_000)
  const [seconds, before] = [30, readCpuMs()]
  await pause(seconds * 1000)
  const perSecond = (readCpuMs() - before) / seconds
  report({ bench, what: `${what} at rest: CPU time per second`, unit: 'ms' }, [perSecond])
  return perSecond
}

async function measureRest(what: string): Promise<void> {
  const ours = await cpuAtRest(what, cpuMs)
  report({ bench, what: `${what} at rest: resident memory`, unit: 'MiB' }, [process.memoryUsage.rss() / 2 ** 20])
  if (!peerDirectory) return
  await using _peer = await startPeer()
  reportRatio(bench, `${what} at rest: upstream's CPU time / Troupe's`, (await cpuAtRest(`upstream's ${what}`, childrenCpuMs)) / ours)
}

async function run(nodes: number, pods: number): Promise<void> {
  const size = nodes === 0 ? 'control plane' : `${nodes} nodes`
  await using cluster = await measure(`${size} up`, () => createCluster({ nodes, runtime: 'sim' }))
  if (pods === 0) await measureRest(size)
  else await measure(`${pods} pods available on ${size}`, () => deploy(cluster.kubeconfig, pods))
  const restarted = (await cluster.actors()).filter(({ restarts }) => restarts > 0)
  if (restarted.length > 0)
    throw new Error(`Actors restarted: ${restarted.map(({ name, lastExit }) => `${name} (${lastExit})`).join(', ')}`)
}

const [nodes, pods = 0] = process.argv.slice(2).map(Number)
if (nodes !== undefined) await run(nodes, pods)
else for (const size of sizes) await runProgram(bench, size.map(String), (line) => process.stdout.write(`${line}\n`), timeoutMs)
