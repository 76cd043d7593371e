/**
 * From the request that creates a cluster's first Deployment until a watch shows its pod, and shows it bound. Each sample has a new control
 * plane with one Node object and no kubelet, which has been idle for a few seconds. It is empty, or holds 3,000 pods on a second Node.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { createCluster } from '../../src/library/index.js'
import { entries } from './child.js'
import { accessOf, ask, connectAll } from './client.js'
import { connectHttp2 } from './client-http2.js'
import { peerDirectory, startPeer } from './peer.js'
import { median, reportBesidePeer, reportRatio } from './report.js'

const bench = 'first-pod'
const idleMs = 3_000
const stages = { created: '', bound: '&fieldSelector=spec.nodeName%3Dnode' }
const capacity = { cpu: '32', memory: '128Gi', pods: '110' }
const labels = { app: 'first' }
const template = { metadata: { labels }, spec: { tolerations: [{ operator: 'Exists' }], containers: [{ name: 'main', image: 'pause' }] } }
const deployment = { metadata: { name: 'first' }, spec: { selector: { matchLabels: labels }, template } }

async function addPods(connection, count: number): Promise<void> {
  const spec = { ...template.spec, nodeName: 'full' }
  await ask(connection, 'POST', '/api/v1/nodes', { metadata: { name: 'full' } })
  let next = 0
  const write = async () => {
    while (next < count) await ask(connection, 'POST', '/api/v1/namespaces/default/pods', { metadata: { name: `other-${next++}` }, spec })
  }
  await Promise.all(Array.from({ length: 16 }, write))
}

async function measure(cluster, pods: number): Promise<number[]> {
  await using _running = cluster
  const [connection] = await connectAll(accessOf(cluster.kubeconfig), 1, connectHttp2)
  await ask(connection, 'POST', '/api/v1/nodes', { metadata: { name: 'node' }, status: { capacity, allocatable: capacity } })
  if (pods > 0) await addPods(connection, pods)
  const seen = Object.values(stages).map(
    (query) =>
      new Promise<number>((resolve, reject) => {
        connection.watch(`/api/v1/pods?watch=1&resourceVersion=0&labelSelector=app${query}`, () => resolve(performance.now())).catch(reject)
      }),
  )
  await pause(idleMs)
  const sentAt = performance.now()
  await ask(connection, 'POST', '/apis/apps/v1/namespaces/default/deployments', deployment)
  const times = await Promise.all(seen)
  connection.close()
  return times.map((at) => at - sentAt)
}

const baseline = entries[1] && (await import(entries[1].href))
const options = { nodes: 0, runtime: 'sim', fsync: true, disable: ['node-lifecycle-controller'] }

for (const { pods, samples } of [
  { pods: 0, samples: 7 },
  { pods: 3_000, samples: 5 },
]) {
  const [ours, theirs, earlier] = [[], [], []]
  for (let i = 0; i < samples; i++) {
    ours.push(await measure(await createCluster(options), pods))
    if (baseline) earlier.push(await measure(await baseline.createCluster(options), pods))
    if (peerDirectory) theirs.push(await measure(await startPeer({ controllers: '*,-node-lifecycle-controller' }), pods))
  }
  for (const [i, stage] of Object.keys(stages).entries()) {
    const what = `first pod of a Deployment ${stage}${pods > 0 ? `, beside ${pods} pods` : ''}`
    const timesOf = (all) => all.map((times) => times[i])
    reportBesidePeer({ bench, what }, timesOf(ours), timesOf(theirs))
    if (baseline) reportRatio(bench, `${what} / the baseline's`, median(timesOf(ours)) / median(timesOf(earlier)))
  }
}
