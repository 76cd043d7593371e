// Plots how long a rollout takes if an actor is killed as it begins. With the argument "threads", it measures a cluster on threads.
import { createCluster } from 'troupe'
import { simulateCluster } from 'troupe/sim'

const seeds = 20
const template = { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'nginx' }] } }
const spec = { replicas: 2, selector: { matchLabels: { app: 'web' } }, template }
const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec }
const options = { nodes: 1, manifests: web }

async function rollOut(cluster, victim) {
  const actor = victim === 'store leader' ? (await cluster.store.status()).leader : victim
  await cluster.client.patch('deployment/web', { spec: { replicas: 4 } })
  const began = cluster.clock.now()
  if (victim !== 'nobody') await cluster.kill(actor)
  await cluster.waitFor('deployment/web', ({ status }) => status.readyReplicas === 4)
  return cluster.clock.now() - began
}

async function onThreads(test) {
  const cluster = await createCluster({ ...options, runtime: 'sim' })
  const times = []
  while (times.length < seeds) times.push(await cluster.reset().then(() => test(cluster)))
  await cluster.stop()
  return times
}
const simulated = async (test) => (await simulateCluster({ ...options, seeds }, test)).runs.map(({ value }) => value)
const measure = process.argv[2] === 'threads' ? onThreads : simulated

// Each digit counts the runs that took about that long.
const columnOf = (ms) => Math.round(15 * Math.log10(Math.max(10, ms) / 10))
console.log(`${'KILLED'.padEnd(22)}   MEDIAN  ${['10 ms', '100 ms', '1 s', '10 s'].map((label) => label.padEnd(15)).join('')}`)
for (const victim of ['nobody', 'deployment-controller', 'scheduler', 'kubelet-node-1', 'store leader', 'apiserver']) {
  const times = (await measure((cluster) => rollOut(cluster, victim))).sort((a, b) => a - b)
  const counts = Array.from({ length: 50 }, (_, column) => Math.min(9, times.filter((ms) => columnOf(ms) === column).length))
  console.log(`${victim.padEnd(22)}${String(times[seeds / 2]).padStart(6)} ms  ${counts.map((count) => count || '.').join('')}`)
}
