/**
 * Large simulated clusters: time, CPU time and resident memory for starting the nodes and running one Deployment on them, beside kwok if it
 * is given. `node dist/test/bench/scale.js NODES PODS` measures one size; without arguments, each standard size in turn.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { createCluster } from '../../src/library/index.js'
import { apiOf, until } from '../support/cluster.js'
import { runProgram } from './child.js'
import { kwokBinary, startKwok } from './kwok.js'
import { report, reportRatio } from './report.js'
import { ownUsage } from './usage.js'

const bench = 'scale'
const sizes = [
  [100, 5_000],
  [1_000, 10_000],
]
const timeoutMs = 1_800_000
const deployments = '/apis/apps/v1/namespaces/default/deployments'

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

async function measure(start, nodes: number, pods: number, label: string): Promise<{ ms: number; peakMiB: number }> {
  const startedAt = performance.now()
  await using cluster = await start()
  const upAt = performance.now()
  report({ bench, what: `${nodes} nodes up${label}`, unit: 'ms' }, [upAt - startedAt])
  if (pods > 0) await deploy(cluster.kubeconfig, pods)
  const endedAt = performance.now()
  const { cpuMs, peakMiB } = cluster.usage?.() ?? ownUsage()
  report({ bench, what: `${pods} pods available on ${nodes} nodes${label}`, unit: 'ms' }, [endedAt - upAt])
  report({ bench, what: `${nodes} nodes and ${pods} pods: CPU time${label}`, unit: 'ms' }, [cpuMs])
  report({ bench, what: `${nodes} nodes and ${pods} pods: peak resident memory${label}`, unit: 'MiB' }, [peakMiB])
  const restarted = ((await cluster.actors?.()) ?? []).filter(({ restarts }) => restarts > 0)
  if (restarted.length > 0)
    throw new Error(`Actors restarted: ${restarted.map(({ name, lastExit }) => `${name} (${lastExit})`).join(', ')}`)
  return { ms: endedAt - startedAt, peakMiB }
}

async function run(nodes: number, pods: number): Promise<void> {
  const ours = await measure(() => createCluster({ nodes, runtime: 'sim', fsync: true }), nodes, pods, '')
  if (!kwokBinary) return
  const theirs = await measure(() => startKwok(nodes, timeoutMs / 4), nodes, pods, ' (kwok)')
  reportRatio(bench, `${nodes} nodes and ${pods} pods: kwok's time / Troupe's`, theirs.ms / ours.ms)
  reportRatio(bench, `${nodes} nodes and ${pods} pods: Troupe's memory / kwok's`, ours.peakMiB / theirs.peakMiB)
}

const [nodes, pods = 0] = process.argv.slice(2).map(Number)
if (nodes !== undefined) await run(nodes, pods)
else for (const size of sizes) await runProgram(bench, size.map(String), (line) => process.stdout.write(`${line}\n`), timeoutMs)
