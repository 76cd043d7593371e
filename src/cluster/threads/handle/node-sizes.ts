/**
 * Ensures that the Nodes show the capacity and reservations of this start. Waiting for Ready is not enough, because a Node from an earlier
 * start is already Ready, with its old status.
 */
import { CodedError } from '../../../base/errors.js'
import { getOwn } from '../../../base/records.js'
import { nodes } from '../../../kubernetes/client/resources.js'
import type { KubeletProtocol } from '../../../kubernetes/node/kubelet/protocol.js'
import type { KubeletSettings } from '../../config/kubelet-settings.js'
import type { Connection } from './connection.js'
import type { NodePool } from './node-pool.js'
import type { ClusterParts } from './parts.js'

/** The names of the resources that each node's kubelet reports. */
type ResourcesByNode = Record<string, readonly string[]>

const sizeSettings: (keyof KubeletSettings)[] = ['capacity', 'systemReserved', 'kubeReserved', 'evictionHard', 'maxPods', 'podsPerCore']

/**
 * Waits for each kubelet's size report, and removes from its Node the resources that only an earlier start set. Throws 'InvalidOption' if
 * one of the initial nodes reserves too much.
 */
export async function applyNodeSizes(cluster: ClusterParts, { client }: Connection, pool: NodePool, signal: AbortSignal): Promise<void> {
  const { settings, options, dataDir, context, supervisor, startTimeoutMs: timeoutMs } = cluster
  const earlier = options.dataDir ? ((await dataDir.readState())['nodeResources'] as ResourcesByNode | undefined) : undefined
  const hasSizes = settings.components?.nodeKubelets || sizeSettings.some((name) => settings.components?.kubelet[name] !== undefined)
  if (!hasSizes && !earlier) return
  const current: ResourcesByNode = {}
  for (const { name, kubelet: added } of pool.list().filter(({ running }) => running)) {
    await supervisor.incarnation(`kubelet-${name}`)?.ready
    const { resources, problem } = await context.actor<KubeletProtocol>(`kubelet-${name}`).call('sizeReport', {}, { timeoutMs, signal })
    if (problem && !added) throw new CodedError('InvalidOption', `${name}: ${problem}`, { details: { option: 'kubelet' } })
    current[name] = resources
    const dropped = getOwn(earlier, name)?.filter((resource) => !resources.includes(resource)) ?? []
    if (dropped.length === 0) continue
    const removal = Object.fromEntries(dropped.map((resource) => [resource, null]))
    await client.patch(nodes, name, 'merge', { status: { capacity: removal, allocatable: removal } }, { subresource: 'status', signal })
  }
  if (options.dataDir) await dataDir.writeState({ ...(await dataDir.readState()), nodeResources: hasSizes ? current : undefined })
}
