/** The cluster for an operator in pods: one oci node for the installation, and by default simulated nodes for the pods that it creates. */

import { nodeNamesOf } from '../../../../cluster/config/node-names.js'
import type { ClusterOptions } from '../../../../cluster/config/options.js'
import { readManifests } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { NodePool } from '../../../../cluster/threads/handle/node-pool.js'
import { openImageStore } from '../../../../cluster/threads/images.js'
import type { Started } from '../../../../cluster/threads/lifecycle.js'
import type { Cluster } from '../../../../cluster/threads/types.js'
import { operatorNode } from '../../operator/pod-template.js'
import { planRelease, type Release } from '../../operator/release.js'
import { type Settings, simulatesPods } from '../../options.js'
import { renderChart } from './helm.js'

export async function importImages({ dataDir }: Cluster, { images = [], signal }: Settings): Promise<void> {
  if (images.length === 0) return
  const store = await openImageStore({ dataDir })
  try {
    for (const archive of images) await store.import(archive, { signal })
  } finally {
    await store.close()
  }
}

const namesOf = ({ cluster }: Settings): string[] => nodeNamesOf(cluster?.nodes ?? 1, cluster?.nodeNames)

/** `port` is the gateway's. Simulated nodes are left out here, and started by addNodes(). */
export function podClusterOptions(settings: Settings, port: number): ClusterOptions {
  const hostLoopbackPorts = [...(settings.cluster?.hostLoopbackPorts ?? []), port]
  return { runtime: 'oci', hostLoopbackPorts, manifests: [], ...(simulatesPods(settings) && { skipNodes: namesOf(settings) }) }
}

/** These nodes have a pool of their own, so cluster.reset() leaves them running. */
export async function addNodes(cluster: Cluster, system: Started, settings: Settings): Promise<void> {
  const pool = new NodePool(system)
  const names = namesOf(settings)
  const simulated = simulatesPods(settings) ? names.map((name, i) => ({ name, number: i + 1, kubelet: { runtime: 'sim' as const } })) : []
  const taints = [{ key: operatorNode, effect: 'NoSchedule' as const }]
  const own = { name: operatorNode, number: names.length + 1, kubelet: { taints, maxRestartDelayMs: 0 } }
  for (const node of [...simulated, own]) await pool.start({ ...node, running: true })
  for (const { name } of [...simulated, own]) await cluster.waitFor(`node/${name}`, 'Ready', { timeoutMs: settings.installTimeoutMs })
}

export async function readRelease({ transport, signal }: Started, settings: Settings): Promise<Release> {
  const manifests = await readManifests(settings.manifests ?? [], signal)
  if (settings.chart === undefined) return planRelease(settings, manifests, undefined)
  const { body } = await transport.request({ method: 'GET', path: '/version' }, { signal })
  return planRelease(settings, manifests, await renderChart(settings, JSON.parse(Buffer.from(body).toString()).gitVersion, manifests))
}
