/** cluster.nodes. */

import { zoneLabel } from '../../../base/cluster-names.js'
import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { describeUnknownOption } from '../../../base/unknown-option.js'
import { formatTime } from '../../../kubernetes/api/meta/time.js'
import { isActorPod } from '../../../kubernetes/api/pods/actor-pods.js'
import type { Node } from '../../../kubernetes/api/types/core-v1.js'
import { csiNodes, leases, nodes, pods, type ResourceType } from '../../../kubernetes/client/resources.js'
import { isConflict } from '../../../kubernetes/client/status-error.js'
import { kubeletLabelsOf, taintOf } from '../../config/node-config.js'
import type { ClusterSettings } from '../../config/options.js'
import { type Connection, unlessMissing } from './connection.js'
import { isReady } from './is-ready.js'
import { listAll } from './list-watch.js'
import type { NodePool } from './node-pool.js'
import type { CallOptions } from './options.js'
import type { ClusterClock, ClusterNodes, NodeOptions } from './types.js'
import { watchUntil } from './wait.js'

export interface Parts {
  readonly connection: Connection
  readonly pool: NodePool
  readonly settings: ClusterSettings
  readonly clock: ClusterClock
}

const unreachable = 'node.kubernetes.io/unreachable'
const healthTaints = [unreachable, 'node.kubernetes.io/not-ready']

export function createNodes(parts: Parts): ClusterNodes {
  const { connection, pool } = parts
  const change = <T>(action: string, options: CallOptions, work: (signal: AbortSignal) => Promise<T>): Promise<T> =>
    connection.exclusive(action, options, (signal) =>
      pool.exclusive(() => {
        signal.throwIfAborted()
        return work(signal)
      }),
    )
  return {
    list: () => pool.list().map(({ name, running }) => ({ name, state: running ? 'running' : 'stopped' })),
    add: (options = {}) => connection.exclusive('add a node', options, (signal) => add(parts, options, signal)),
    stop: (name, options = {}) =>
      change(`stop node "${name}"`, options, async (signal) => {
        await pool.stop(name)
        await markUnreachable(parts, name, signal).catch(unlessMissing)
      }),
    start: (name, options = {}) =>
      change(`start node "${name}"`, options, async (signal) => {
        await pool.start(pool.get(name))
        await untilSchedulable(parts, name, signal)
      }),
    remove: (name, options = {}) =>
      change(`remove node "${name}"`, options, async (signal) => {
        const { client } = connection
        await pool.remove(name)
        for (const resource of [nodes, csiNodes] as ResourceType[]) await client.delete(resource, name, { signal }).catch(unlessMissing)
        await client.delete(leases, name, { namespace: 'kube-node-lease', signal }).catch(unlessMissing)
        // The pod garbage collector would take up to a minute.
        for (const { metadata } of await podsOn(connection, name, signal))
          await client
            .delete(pods, metadata.name, { namespace: metadata.namespace ?? '', gracePeriodSeconds: 0, signal })
            .catch(unlessMissing)
      }),
  }
}

async function add(parts: Parts, options: NodeOptions, signal: AbortSignal): Promise<Node> {
  const { connection, pool, settings } = parts
  const obstacle = pool.obstacle() ?? problemOf(options)
  if (obstacle) throw new CodedError('InvalidOption', obstacle)
  const number = await freeNumber(parts, signal)
  const { name: defaultName, podCidr } = pool.settingsOf(number)
  const { name = defaultName, labels = {}, taints = [] } = options
  if (pool.list().some((node) => node.name === name)) throw new CodedError('AlreadyExists', `node "${name}" already exists`)
  const capacity = Object.fromEntries(Object.entries(options.capacity ?? {}).map(([resource, amount]) => [resource, String(amount)]))
  const common = settings.components?.kubelet
  const spec = {
    podCIDR: podCidr,
    podCIDRs: [podCidr],
    providerID: common?.providerId,
    taints: [...(common?.taints ?? []), ...taints.map(taintOf)],
  }
  // Created here, so that the API server validates it before anything starts, and with labels that a kubelet may not set.
  await connection
    .clientFor(options)
    .create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, spec, status: { capacity } }, { signal })
  await pool.start({
    name,
    number,
    running: true,
    zone: labels[zoneLabel],
    kubelet: { capacity, labels: kubeletLabelsOf(labels, common?.labels) },
  })
  return untilSchedulable(parts, name, signal)
}

function problemOf({ name, labels, taints = [], capacity, timeoutMs: _, signal: __, ...rest }: NodeOptions): string | undefined {
  const [unknown] = Object.keys(rest)
  if (unknown !== undefined) return describeUnknownOption([unknown], ['name', 'labels', 'taints', 'capacity', 'timeoutMs', 'signal'])
  // It becomes a label value, and part of actor names and paths.
  if (name !== undefined && !/^[a-z0-9]([-a-z0-9]{0,48}[a-z0-9])?$/.test(name))
    return 'name must be at most 50 lower-case letters, digits and dashes'
  if ([labels, capacity].some((one) => one !== undefined && !isRecord(one))) return 'labels and capacity must be objects'
  return Array.isArray(taints) ? undefined : 'taints must be an array'
}

/** The lowest number above the initial nodes whose default name and pod range no Node has. */
async function freeNumber({ connection, pool, settings }: Parts, signal: AbortSignal): Promise<number> {
  const { items } = await listAll(connection, nodes, { signal })
  const taken = new Set([
    ...items.flatMap(({ metadata, spec }) => [metadata.name, spec?.podCIDR]),
    ...pool.list().map(({ number }) => number),
  ])
  for (let number = settings.nodes.length + 1; ; number++) {
    if (taken.has(number)) continue
    const { name, podCidr } = pool.settingsOf(number)
    if (!taken.has(name) && !taken.has(podCidr)) return number
  }
}

const hasLifecycleController = ({ components }: ClusterSettings): boolean =>
  !components?.controllersOff.includes('node-lifecycle-controller')

async function untilSchedulable({ connection, settings }: Parts, name: string, signal: AbortSignal): Promise<Node> {
  const isTainted = ({ spec }: Node) => hasLifecycleController(settings) && spec?.taints?.some(({ key }) => healthTaints.includes(key))
  return (await watchUntil(
    connection,
    { resource: nodes, name, namespace: '' },
    signal,
    (node) => node && isReady(node) && !isTainted(node),
  )) as Node
}

const podsOn = async (connection: Connection, node: string, signal: AbortSignal) =>
  (await listAll(connection, pods, { fieldSelector: `spec.nodeName=${node}`, signal })).items

/** Writes now what the node lifecycle controller would write after its grace period, which clock.advance() does not shorten. */
export async function markUnreachable({ connection, settings, clock }: Parts, name: string, signal: AbortSignal): Promise<void> {
  const { client } = connection
  const now = formatTime(clock.now().getTime())
  const unknown = {
    status: 'Unknown',
    reason: 'NodeStatusUnknown',
    message: 'Kubelet stopped posting node status.',
    lastTransitionTime: now,
  }
  const conditions = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure'].map((type) => ({ type, ...unknown }))
  await client.patch(nodes, name, 'strategic', { status: { conditions } }, { subresource: 'status', signal })
  const notReady = { status: { conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: now }] } }
  for (const { metadata } of (await podsOn(connection, name, signal)).filter((pod) => isReady(pod) && !isActorPod(pod)))
    await client
      .patch(pods, metadata.name, 'strategic', notReady, { namespace: metadata.namespace ?? '', subresource: 'status', signal })
      .catch(unlessMissing)
  // Kubernetes evicts nothing while all nodes are down.
  if (!hasLifecycleController(settings) || !(await listAll(connection, nodes, { signal })).items.some(isReady)) return
  for (;;) {
    const node = await client.get(nodes, name, { signal })
    const taints = node.spec?.taints ?? []
    const missing = (['NoSchedule', 'NoExecute'] as const).filter(
      (effect) => !taints.some((one) => one.key === unreachable && one.effect === effect),
    )
    const spec = { ...node.spec, taints: [...taints, ...missing.map((effect) => ({ key: unreachable, effect, timeAdded: now }))] }
    try {
      await client.update(nodes, { ...node, spec }, { signal })
      return
    } catch (error) {
      if (!isConflict(error)) throw error
    }
  }
}
