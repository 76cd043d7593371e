/** The soak's cluster, and its checkpoints with the objects that each must restore. */
import { addonCatalog } from '../../../src/kubernetes/addons/catalog.js'
import { until } from '../../support/until.js'
import { differences, listEverything } from './compare.js'
import { createBaseWorkloads, createLaterWorkloads } from './objects.js'

const gates = { 'feature-gates': 'ClusterTrustBundle=true,GenericWorkload=true,StorageVersionMigrator=true' }
const apis = ['certificates.k8s.io/v1beta1', 'scheduling.k8s.io/v1alpha2', 'storagemigration.k8s.io/v1beta1']

/** Turns on the optional controllers and every add-on. */
export const soakOptions = {
  nodes: 2,
  runtime: 'sim',
  addons: addonCatalog.map(({ name }) => name),
  kubeApiServer: { ...gates, 'runtime-config': apis.map((api) => `${api}=true`).join() },
  kubeControllerManager: { ...gates, 'allocate-node-cidrs': true },
}

/** Lists the cluster once it has not changed for a second. This also works on releases without settled(). */
async function listAtRest(cluster) {
  await cluster.settled?.()
  let [previous, changedAt] = [new Map(), 0]
  return until('the cluster is at rest', async () => {
    const current = await listEverything(cluster)
    if (differences(previous, current).length > 0) changedAt = performance.now()
    previous = current
    return performance.now() - changedAt > 1000 && current
  })
}

async function take(cluster, name) {
  for (;;) {
    const objects = await listAtRest(cluster)
    const checkpoint = await cluster.checkpoint()
    if (differences(objects, await listEverything(cluster)).length === 0) return { name, checkpoint, objects, replaced: new Set() }
  }
}

/** Call it on a new cluster, which it leaves at the checkpoint `later`. */
export async function takeCheckpoints(cluster) {
  const initial = { name: 'default', checkpoint: undefined, objects: await listAtRest(cluster), replaced: new Set() }
  await createBaseWorkloads(cluster)
  const base = await take(cluster, 'base')
  await createLaterWorkloads(cluster)
  return { initial, base, later: await take(cluster, 'later') }
}
