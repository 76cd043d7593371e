/** Why a DaemonSet does not have an available pod on each node. */
import type { DaemonSet } from '../../api/types/apps-v1.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { core, type Finding, type Inquiry, listed, owned, type Rule } from './inquiry.js'
import { closure, unselected } from './node-fit.js'
import { daemonSetStrategy } from './strategies.js'
import { rollout } from './workloads.js'

/** The DaemonSet controller adds tolerations for these taints to each pod. */
const toleratedTaints = ['disk-pressure', 'memory-pressure', 'pid-pressure', 'unschedulable'].map((name) => `node.kubernetes.io/${name}`)

export const daemonSetRule: Rule<DaemonSet> = async (inquiry, set, object) => {
  const { desiredNumberScheduled = 0, currentNumberScheduled: existing = 0 } = set.status ?? {}
  const { numberAvailable: available = 0, updatedNumberScheduled: updated = 0 } = set.status ?? {}
  // The status does not count a new node until the controller has seen it, so the eligible nodes are also counted here.
  const wanted = Math.max(desiredNumberScheduled, (await exclusionsOf(inquiry, set)).filter(({ length }) => length === 0).length)
  const waits = await rollout(inquiry, set, object, { wanted, existing, available, updated, partition: 0 })
  return [...waits, ...daemonSetStrategy(set, await owned<Pod>(inquiry, core('Pod'), set), waits)]
}

export const excludedNodesRule: Rule<DaemonSet> = async (inquiry, set, object) => {
  const used = new Set((await owned<Pod>(inquiry, core('Pod'), set)).map(({ spec }) => spec?.nodeName))
  const exclusions = await exclusionsOf(inquiry, set)
  const blockers = exclusions.flat().filter((one) => !used.has(one.object.name))
  if (blockers.length === 0) return []
  const message = `wants no pod on ${listed(blockers.map((one) => one.object.name))}`
  return [{ object, reason: 'NodesExcluded', message, stuck: blockers.length === exclusions.length, blockers }]
}

/** Returns one list for each node. It holds the first reason why the node gets no pod, and is empty if the node should have a pod. */
async function exclusionsOf(inquiry: Inquiry, { metadata, spec }: DaemonSet): Promise<Finding[][]> {
  const template = spec?.template.spec ?? { containers: [] }
  const keys = [...toleratedTaints, ...(template.hostNetwork ? ['node.kubernetes.io/network-unavailable'] : [])]
  const tolerations = [
    ...(template.tolerations ?? []),
    ...keys.map((key) => ({ key, operator: 'Exists' as const, effect: 'NoSchedule' as const })),
  ]
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { ...template, tolerations } }
  return ((await inquiry.list<Node>(core('Node'), '')) ?? [])
    .filter((node) => !template.nodeName || template.nodeName === node.metadata.name)
    .map((node) => [...unselected(pod, node), ...closure(pod, node)].slice(0, 1))
}
