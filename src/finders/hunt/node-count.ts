/** Recognises a workload whose anti-affinity needs more nodes. Nodes are part of the state that runs share, so the hunt then starts again. */

import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../faults/verdicts/invariants/kinds.js'
import { isActive } from '../../faults/verdicts/invariants/kubernetes/pods.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { podInfoOf } from '../../kubernetes/api/scheduling/pod-info.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { operatorNode } from './operator/pod-template.js'

/** Few steps, because each one repeats the learning. A workload often grows from three members to five. */
const nodeCounts = [5, 9, 16]

export class TooFewNodes extends Error {
  readonly nodes: number

  constructor(nodes: number, pod: Pod) {
    super(
      `The hunt uses ${nodes} nodes, because anti-affinity kept ${describeObject(pod)} from being scheduled. --nodes ${nodes} saves this restart.`,
    )
    this.nodes = nodes
  }
}

const repels = (pod: Pod, other: Pod): boolean =>
  podInfoOf(pod).requiredAntiAffinity.some((term) => term.matches(podInfoOf(other), undefined))

/** Throws TooFewNodes if every node has a pod that an unschedulable pod must avoid. */
export function checkNodes(objects: readonly KubeObject[]): void {
  const nodes = objects.filter(({ kind, metadata }) => kind === 'Node' && metadata.name !== operatorNode)
  const pods = objects.flatMap((object) => ofKind('Pod', object) ?? []).filter(isActive)
  const blocked = pods.find(
    (pod) =>
      pod.status?.conditions?.some(({ reason }) => reason === 'Unschedulable') &&
      nodes.every(({ metadata }) =>
        pods.some((other) => other.spec?.nodeName === metadata.name && (repels(pod, other) || repels(other, pod))),
      ),
  )
  const count = nodeCounts.find((one) => one > nodes.length)
  if (blocked && count && nodes.length > 0) throw new TooFewNodes(count, blocked)
}
