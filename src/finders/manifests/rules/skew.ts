/**
 * Finds running pods that exceed the maxSkew of a DoNotSchedule spread constraint. The scheduler enforces the constraint only when it
 * places a pod, so removing pods in a rollout or by scaling down can leave the others uneven.
 */

import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { isActive } from '../../../faults/verdicts/invariants/kubernetes/pods.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { NodeInfo } from '../../../kubernetes/api/scheduling/node-info.js'
import { podInfoOf } from '../../../kubernetes/api/scheduling/pod-info.js'
import { constraint, countSpreads, least } from '../../../kubernetes/api/scheduling/spread.js'
import type { Node, PodSpec, TopologySpreadConstraint } from '../../../kubernetes/api/types/core-v1.js'
import type { Problem } from '../ledger.js'
import { podSpecOf, podSpecPath } from '../objects.js'
import { nodeOf } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'

interface Skew {
  /** The position of the violated constraint in `topologySpreadConstraints`. */
  readonly index: number
  readonly description: string
}

const hardConstraints = (spec: PodSpec | undefined): TopologySpreadConstraint[] =>
  spec?.topologySpreadConstraints?.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule') ?? []

export const mustSpread = (workload: KubeObject): boolean => hardConstraints(podSpecOf(workload)).length > 0

/** The nodes with their active pods, in the form that the scheduler's code takes. */
function nodeInfosOf({ pods, cluster }: Rehearsal): NodeInfo[] {
  const active = pods.present().filter(({ pod }) => isActive(pod))
  const byNode = grouped(active, nodeOf)
  return cluster.all<Node>('Node').map((node) => {
    const podInfos = byNode.get(node.metadata.name)?.map(({ pod }) => podInfoOf(pod))
    return new NodeInfo(node, podInfos)
  })
}

/** Returns the first violated constraint of the workload's newest pod. It counts the pods in each domain as the scheduler does. */
export function skewOf(run: Rehearsal, workload: KubeObject): Skew | undefined {
  const newest = run.pods.present(describeObject(workload)).findLast(({ pod }) => isActive(pod))?.pod
  const hard = hardConstraints(newest?.spec)
  if (!newest || hard.length === 0) return undefined
  const info = podInfoOf(newest)
  const constraints = hard.map((one) => constraint(one, info.labels))
  for (const [i, spread] of countSpreads(constraints, info, nodeInfosOf(run)).entries()) {
    const { key, maxSkew } = spread.constraint
    const domains = [...spread.pods].map(([name, pods]) => ({ name, pods })).sort((a, b) => b.pods - a.pods)
    const fullest = domains[0]
    const emptiest = domains.at(-1)
    if (!fullest || !emptiest || fullest.pods - least(spread) <= maxSkew) continue
    return {
      index: newest.spec?.topologySpreadConstraints?.indexOf(hard[i] as TopologySpreadConstraint) ?? 0,
      description: `${fullest.pods} pods in ${fullest.name} and ${emptiest.pods} in ${emptiest.name}, although its maxSkew over ${key} is ${maxSkew}`,
    }
  }
  return undefined
}

const occasions = { 'install-skew': 'the installation', 'rollout-skew': 'a rollout', 'scale-skew': 'scaling down' }
const remedies = {
  'install-skew': "Make the constraint's labelSelector match only this workload's pods.",
  'rollout-skew': 'Add matchLabelKeys: [pod-template-hash] to the constraint, so that the old pods do not count.',
  'scale-skew':
    'A ReplicaSet ignores the constraint when it removes pods. Remove one at a time from zones with the same number of nodes, raise maxSkew, or run the descheduler.',
}

/** Reports the workload under `rule` if it is skewed, and resolves with whether it is. */
export async function checkSkew(
  run: Rehearsal,
  workload: KubeObject,
  rule: keyof typeof remedies,
  { isNote = false }: Pick<Problem, 'isNote'> = {},
): Promise<boolean> {
  const skew = skewOf(run, workload)
  if (!skew) return false
  run.ledger.add({
    rule,
    object: workload,
    isNote,
    field: [...podSpecPath(workload), 'topologySpreadConstraints', skew.index],
    message: `After ${occasions[rule]}, ${describeObject(workload)} has ${skew.description}.`,
    remedy:
      workload.kind === 'Deployment' || rule === 'install-skew'
        ? remedies[rule]
        : 'Nothing moves running pods. Raise maxSkew, or run the descheduler.',
    why: await run.ledger.why(workload),
    fromMs: run.ledger.now(),
  })
  return true
}
