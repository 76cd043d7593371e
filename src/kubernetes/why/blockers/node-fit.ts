/** What keeps a pod off one node, whatever runs on the others: labels, taints, host ports and resources. */
import { matchesRequiredNodeAffinity } from '../../api/meta/node-selector.js'
import { Quantity } from '../../api/meta/quantity.js'
import { isPortTaken } from '../../api/scheduling/host-ports.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import { unschedulableTaint, untoleratedTaint } from '../../api/scheduling/taints.js'
import type { Node, NodeSelector, Pod, Taint } from '../../api/types/core-v1.js'
import { taintField, taintText } from '../members.js'
import { core, type Finding, named } from './inquiry.js'
import type { Obstacle } from './layout.js'

export const nodeSelectorText = ({ nodeSelectorTerms = [] }: NodeSelector): string =>
  nodeSelectorTerms
    .map(({ matchExpressions = [], matchFields = [] }) =>
      [...matchExpressions, ...matchFields]
        .map(({ key, operator, values }) => `${key} ${operator}${values?.length ? ` (${values})` : ''}`)
        .join(' and '),
    )
    .join(' or ')

/** Empty if the pod selects every node. */
export function selectionText({ spec }: Pod): string {
  const pairs = Object.entries(spec?.nodeSelector ?? {})
    .map((pair) => pair.join('='))
    .join(',')
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  return [pairs && `the nodeSelector ${pairs}`, required && `the node affinity ${nodeSelectorText(required)}`].filter(Boolean).join(' and ')
}

export function unselected(pod: Pod, node: Node): Finding[] {
  if (matchesRequiredNodeAffinity(pod, node)) return []
  return [{ object: named(core('Node'), node), reason: 'NodeSelector', message: `does not match ${selectionText(pod)}` }]
}

export const tainted = (node: Node, taint: Taint): Finding => ({
  object: named(core('Node'), node),
  reason: 'Tainted',
  message: `has the taint ${taintText(taint)}`,
  setIn: taintField(taint),
})

/** The cordon or taint that the pod does not tolerate. */
export function closure({ spec }: Pod, node: Node): Finding[] {
  if (node.spec?.unschedulable && untoleratedTaint([unschedulableTaint], spec?.tolerations))
    return [{ object: named(core('Node'), node), reason: 'Cordoned', message: 'is cordoned', setIn: 'spec.unschedulable' }]
  const taint = untoleratedTaint(node.spec?.taints, spec?.tolerations)
  return taint ? [tainted(node, taint)] : []
}

export const heldBy = ({ pod }: PodInfo, reason: string, message: string, closed: readonly NodeView[]): Obstacle => ({
  finding: { object: named(core('Pod'), pod), reason, message },
  holder: pod,
  closed,
})

export const isExtended = (resource: string): boolean => resource.includes('/')

/** `mayLack` names the resources that a node need not advertise. */
export function capacityObstacles(pod: PodInfo, node: NodeView, mayLack: (resource: string) => boolean): Obstacle[] {
  const ports = pod.hostPorts.flatMap((wanted) =>
    [...node.pods.values()]
      .filter(({ hostPorts }) => isPortTaken(hostPorts, wanted))
      .map((other) => heldBy(other, 'HostPort', `holds hostPort ${wanted.port}/${wanted.protocol} on ${node.name}`, [node])),
  )
  const resources = [...pod.requests.keys(), 'pods'].filter((resource) => node.allocatable.get(resource) || !mayLack(resource))
  return [...ports, ...resources.flatMap((resource) => shortage(pod, node, resource))]
}

/** Names as many pods as would have to leave. Those that are leaving come first, then the pod's likely predecessors, then the largest. */
function shortage(pod: PodInfo, node: NodeView, resource: string): Obstacle[] {
  const share = ({ requests }: PodInfo): number => (resource === 'pods' ? 1 : (requests.get(resource) ?? 0))
  const capacity = node.allocatable.get(resource) ?? 0
  let lack = share(pod) + (resource === 'pods' ? node.pods.size : (node.requested.get(resource) ?? 0)) - capacity
  if (share(pod) === 0 || lack <= 0) return []
  const [wanted, total] = [share(pod), capacity].map((amount) => amountText(resource, amount))
  if (share(pod) > capacity) {
    const message = `has ${total} ${resource} allocatable, and the pod requests ${wanted}`
    return [{ finding: { object: named(core('Node'), node.node), reason: 'TooSmall', message }, closed: [node] }]
  }
  const rank = (other: PodInfo): number => (other.terminating ? 2 : Number(workloadKey(other) === workloadKey(pod)))
  const found: Obstacle[] = []
  for (const other of [...node.pods.values()].filter(share).sort((a, b) => rank(b) - rank(a) || share(b) - share(a))) {
    if (lack <= 0) break
    lack -= share(other)
    const priority = other.priority > pod.priority ? ` at the higher priority ${other.priority}` : ''
    const message = `holds ${amountText(resource, share(other))} of the ${total} ${resource} of ${node.name}${priority}, and ${wanted} more does not fit`
    found.push(heldBy(other, 'ResourcesHeld', message, [node]))
  }
  return found
}

/** Equal for the pods of all revisions of a workload. */
const workloadKey = ({ namespace, name, labels, pod }: PodInfo): string =>
  `${namespace}/${pod.metadata.generateName?.replace(`-${labels['pod-template-hash']}-`, '-') ?? name}`

const amountText = (resource: string, amount: number): string =>
  String(
    resource === 'cpu' ? Quantity.ofMilli(amount) : Quantity.of(amount, amount % 2 ** 20 === 0 || amount % 1000 ? 'BinarySI' : 'DecimalSI'),
  )
