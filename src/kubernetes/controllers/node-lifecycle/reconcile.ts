/** Pure functions that compute the conditions, taints and labels that a node should have (pkg/controller/nodelifecycle). */

import { formatTime } from '../../api/meta/time.js'
import type { Node, NodeCondition, Taint } from '../../api/types/core-v1.js'
import { sameTaint, taintKeys } from '../framework/taints.js'

/** How long a node may go without a heartbeat before it becomes Unknown (--node-monitor-grace-period, the default since 1.32). */
export const graceMs = 50_000
/** The grace period of a node that has never reported its status (--node-startup-grace-period). */
export const startupGraceMs = 60_000

const kubeletConditions: readonly string[] = ['Ready', 'MemoryPressure', 'DiskPressure', 'PIDPressure']

export function nodeCondition({ status }: Node, type: string): NodeCondition | undefined {
  return status?.conditions?.find((condition) => condition.type === type)
}

/** Returns the conditions of an unresponsive node, or undefined if they are already Unknown. `now` is wall-clock time. */
export function unknownConditions(node: Node, now: number): NodeCondition[] | undefined {
  const conditions = [...(node.status?.conditions ?? [])]
  let changed = false
  for (const type of kubeletConditions) {
    const at = conditions.findIndex((condition) => condition.type === type)
    const current = conditions[at]
    if (!current) {
      const lastHeartbeatTime = node.metadata.creationTimestamp
      conditions.push({
        type,
        status: 'Unknown',
        reason: 'NodeStatusNeverUpdated',
        message: 'Kubelet never posted node status.',
        lastHeartbeatTime,
        lastTransitionTime: formatTime(now),
      })
      changed = true
    } else if (current.status !== 'Unknown') {
      conditions[at] = {
        ...current,
        status: 'Unknown',
        reason: 'NodeStatusUnknown',
        message: 'Kubelet stopped posting node status.',
        lastTransitionTime: formatTime(now),
      }
      changed = true
    }
  }
  return changed ? conditions : undefined
}

const noScheduleByCondition: readonly (readonly [type: string, status: string, key: string])[] = [
  ['Ready', 'False', taintKeys.notReady],
  ['Ready', 'Unknown', taintKeys.unreachable],
  ['MemoryPressure', 'True', taintKeys.memoryPressure],
  ['DiskPressure', 'True', taintKeys.diskPressure],
  ['NetworkUnavailable', 'True', taintKeys.networkUnavailable],
  ['PIDPressure', 'True', taintKeys.pidPressure],
]
const noScheduleKeys: ReadonlySet<string> = new Set([...noScheduleByCondition.map(([, , key]) => key), taintKeys.unschedulable])
const noExecuteKeys: ReadonlySet<string> = new Set([taintKeys.notReady, taintKeys.unreachable])

/** Returns the key of the NoExecute taint that the node's Ready condition calls for. */
export function wantedNoExecute(node: Node): string | undefined {
  switch (nodeCondition(node, 'Ready')?.status) {
    case 'False':
      return taintKeys.notReady
    case 'True':
      return undefined
    default:
      return nodeCondition(node, 'Ready') ? taintKeys.unreachable : undefined
  }
}

/**
 * Returns all taints that the node should have. `mayEvict` allows adding a NoExecute taint. An existing one is kept or swapped regardless.
 */
export function wantedTaints(node: Node, mayEvict: boolean, now: number): Taint[] {
  const current = node.spec?.taints ?? []
  const wanted: Taint[] = noScheduleByCondition
    .filter(([type, status]) => nodeCondition(node, type)?.status === status)
    .map(([, , key]) => ({ key, effect: 'NoSchedule' }))
  if (node.spec?.unschedulable) wanted.push({ key: taintKeys.unschedulable, effect: 'NoSchedule' })
  const execute = wantedNoExecute(node)
  const has = current.some(({ key, effect }) => effect === 'NoExecute' && noExecuteKeys.has(key))
  if (execute && (has || mayEvict)) wanted.push({ key: execute, effect: 'NoExecute' })
  const ours = ({ key, effect }: Taint) =>
    (effect === 'NoSchedule' && noScheduleKeys.has(key)) || (effect === 'NoExecute' && noExecuteKeys.has(key))
  const kept = current.filter((taint) => !ours(taint) || wanted.some((one) => sameTaint(one, taint)))
  const added = wanted
    .filter((one) => !current.some((taint) => sameTaint(one, taint)))
    .map((taint) => ({ ...taint, timeAdded: formatTime(now) }))
  return [...kept, ...added]
}

/** The deprecated beta labels that are missing or differ from their stable counterparts. */
export function outdatedLabels({ metadata: { labels = {} } }: Node): Record<string, string> {
  const outdated: Record<string, string> = {}
  for (const key of ['kubernetes.io/os', 'kubernetes.io/arch']) {
    const value = labels[key]
    if (value !== undefined && labels[`beta.${key}`] !== value) outdated[`beta.${key}`] = value
  }
  return outdated
}

/** `taints` without the NoExecute taints that this controller manages. */
export function withoutEvictionTaints(taints: readonly Taint[]): Taint[] {
  return taints.filter(({ key, effect }) => effect !== 'NoExecute' || !noExecuteKeys.has(key))
}
