/** Why a node is not ready or takes no pods. */

import { conditionIs, findCondition } from '../../api/meta/conditions.js'
import { isActorPod } from '../../api/pods/actor-pods.js'
import { unschedulableTaint } from '../../api/scheduling/taints.js'
import type { Deployment } from '../../api/types/apps-v1.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { type Work, workOf } from '../work.js'
import {
  type Finding,
  type Inquiry,
  isActive,
  isOverdue,
  missing,
  nodeNamed,
  type Rule,
  routine,
  selectedPods,
  withDetail,
} from './inquiry.js'

/** The taints of a node that is down. Admission adds tolerations for them to each pod, and the node's Ready condition explains them. */
export const outageTaints = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']
const pressures = ['MemoryPressure', 'DiskPressure', 'PIDPressure', 'NetworkUnavailable']

/** The component that writes a scheduled pod's status. */
export const reporterOf = (pod: Pod): string => (isActorPod(pod) ? 'system-addon' : `kubelet-${pod.spec?.nodeName}`)

export const kubeletWork = (pod: Pod): Work[] =>
  workOf(reporterOf(pod), 'Pod', 'ConfigMap', 'Secret', 'ServiceAccount', 'PersistentVolumeClaim', 'PersistentVolume')

const heartbeat = (node: string): Work[] => [{ component: `kubelet-${node}`, kinds: ['Lease'], due: 'interval' }]

export const nodeRule: Rule<Node> = async (inquiry, node, object) => {
  const { spec, status } = node
  if (!conditionIs(status?.conditions, 'Ready', 'True')) return readinessRule(inquiry, node, object)
  const found = (status?.conditions ?? [])
    .filter((one) => one.status === 'True' && pressures.includes(one.type))
    .map(({ type, message }): Finding => ({ object, reason: 'Condition', message: withDetail(`has ${type}`, message), stuck: true }))
  for (const { key } of spec?.taints ?? []) {
    const finding = { object, reason: 'NotObserved', message: `waits for a controller to remove the taint ${key}` }
    if (outageTaints.includes(key) || (key === unschedulableTaint.key && !spec?.unschedulable))
      found.push({ ...finding, awaits: workOf('node-lifecycle-controller') })
    if (key === 'node.cloudprovider.kubernetes.io/uninitialized') found.push({ ...finding, awaits: workOf('cloud-addon') })
  }
  return found
}

const readinessRule: Rule<Node> = async (inquiry, { metadata, status }, object) => {
  const ready = findCondition(status?.conditions, 'Ready')
  if (ready?.status === 'True') return []
  const stuck = ready?.status === 'Unknown' || isOverdue(inquiry, ready?.lastTransitionTime ?? metadata.creationTimestamp)
  return [{ object, reason: 'NodeNotReady', message: withDetail('is not ready', ready?.message), stuck, awaits: heartbeat(object.name) }]
}

export const nodeUpkeepRule: Rule<Node> = async (_, { spec }, object) => [
  routine(object, 'is still marked Ready, but sends no heartbeats', heartbeat(object.name)),
  ...(spec?.podCIDR ? [] : [routine(object, 'has no pod CIDR', workOf('node-ipam-controller'))]),
]

/** Reports that the pod's node is missing or not ready. A Terminating node is not reported, because it still runs pods. */
export async function nodeOf(inquiry: Inquiry, { spec }: Pod): Promise<Finding[]> {
  const name = nodeNamed(spec?.nodeName ?? '')
  const node = await inquiry.get<Node>(name)
  if (node === 'absent') return [{ ...missing(name), awaits: workOf('pod-garbage-collector-controller', 'Pod') }]
  return node === 'forbidden' ? [] : readinessRule(inquiry, node, name)
}

/** Reports impaired kubelets of a workload's pods. Such pods still count as ready until their node has missed its heartbeats. */
export const kubeletsRule: Rule<Deployment> = async (inquiry, { spec }, object) => {
  const pods = (await selectedPods(inquiry, object.namespace, spec?.selector)).filter(isActive)
  const awaits = [...new Set(pods.filter(({ spec }) => spec?.nodeName).map(reporterOf))].flatMap((one) => workOf(one))
  return [routine(object, 'has pods whose status may be out of date', awaits)]
}
