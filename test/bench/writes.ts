/**
 * Write throughput of a cluster with three synced replicas, against that of the build in `--baseline DIR`. Each connection creates, updates
 * and deletes one ConfigMap after another. The clusters take turns in many short slices from their warm-up on, so that a difference of a
 * few percent shows on a noisy machine.
 */

import { entryIn } from './checkout.js'
import { accessOf, ask, connectAll } from './client.js'
import { connectHttp2 } from './client-http2.js'
import { report, reportRatio } from './report.js'
import { configMap, pathOf } from './requests.js'

const bench = 'writes'
const [slices, sliceMs] = [60, 250]
const loads = [
  ...[1, 16, 64].map((count) => ({ count, watchers: 0 })),
  ...[1, 16].flatMap((count) => [1, 50].map((watchers) => ({ count, watchers }))),
]
const path = pathOf('default')
const baseline = process.env['TROUPE_BENCH_BASELINE']
const entries = [new URL('../../src/library/index.js', import.meta.url), ...(baseline ? [entryIn(baseline)] : [])]
const sum = (values: number[]): number => values.reduce((a, b) => a + b, 0)

async function writesPerSecond(connections): Promise<number> {
  const began = performance.now()
  let writes = 0
  const write = async (to, i) => {
    for (const name = `cm-${i}`; performance.now() < began + sliceMs; writes += 3) {
      await ask(to, 'POST', path, configMap(name))
      await ask(to, 'PUT', `${path}/${name}`, { ...configMap(name), data: { key: 'y'.repeat(100) } })
      await ask(to, 'DELETE', `${path}/${name}`)
    }
  }
  await Promise.all(connections.map(write))
  return (writes * 1000) / (performance.now() - began)
}

/** Resolves with the rates of each cluster's slices. */
async function measure(clusters, count: number, watchers: number): Promise<number[][]> {
  const sides = []
  for (const { kubeconfig } of clusters) {
    const connections = await connectAll(accessOf(kubeconfig), count, connectHttp2)
    const watching = await connectAll(accessOf(kubeconfig), watchers, connectHttp2)
    for (const connection of watching) await connection.watch(`${path}?watch=1`, () => {})
    sides.push({ connections, watching, rates: [] })
  }
  for (let slice = 0; slice < slices; slice++)
    for (const { connections, rates } of slice % 2 === 0 ? sides : sides.toReversed()) rates.push(await writesPerSecond(connections))
  for (const connection of sides.flatMap(({ connections, watching }) => [...connections, ...watching])) connection.close()
  return sides.map(({ rates }) => rates)
}

const clusters = await Promise.all(entries.map(async ({ href }) => (await import(href)).createCluster({ runtime: 'sim', fsync: true })))
try {
  await measure(clusters, 16, 1)
  for (const { count, watchers } of loads) {
    const [ours, theirs] = await measure(clusters, count, watchers)
    const what = `writes with ${count} in flight${watchers > 0 ? `, watched by ${watchers}` : ''}`
    report({ bench, what, unit: '1/s' }, ours)
    if (theirs) reportRatio(bench, `${what} / the baseline's`, sum(ours) / sum(theirs))
  }
} finally {
  await Promise.all(clusters.map((cluster) => cluster.stop()))
}
