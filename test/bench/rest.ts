/** CPU time and memory of a control plane without nodes or clients, soon after its start and later. */
import { setTimeout as pause } from 'node:timers/promises'
import { createCluster } from '../../src/library/index.js'
import { peerDirectory, startPeer } from './peer.js'
import { report, reportRatio } from './report.js'
import { ownUsage, type Usage } from './usage.js'

const bench = 'rest'
/** Seconds after the start. In the first window, idle controllers release their threads and V8 shrinks its heaps. */
const windows = [
  [5, 30],
  [30, 60],
]
const nameOf = ([from, to]: number[]) => `${from} to ${to} s after start`

async function measure(cluster, usage: () => Usage, label: string): Promise<number[]> {
  await using _running = cluster
  const rates: number[] = []
  await pause(windows[0][0] * 1000)
  for (const [from, to] of windows) {
    const before = usage().cpuMs
    await pause((to - from) * 1000)
    rates.push((usage().cpuMs - before) / (to - from))
    report({ bench, what: `CPU time per second, ${nameOf([from, to])}${label}`, unit: 'ms' }, rates.slice(-1))
  }
  report({ bench, what: `resident memory at the end${label}`, unit: 'MiB' }, [usage().residentMiB])
  return rates
}

const ours = await measure(await createCluster({ nodes: 0, runtime: 'sim', fsync: true }), ownUsage, '')
if (peerDirectory) {
  const peer = await startPeer()
  for (const [i, rate] of (await measure(peer, peer.usage, ' (upstream)')).entries())
    reportRatio(bench, `${nameOf(windows[i])}: Troupe's CPU time / upstream's`, ours[i] / rate)
}
