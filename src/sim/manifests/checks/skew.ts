/** Finds running pods that exceed the maxSkew of a DoNotSchedule constraint. */
import type { KubeObject } from '../../../api/meta/object.js'
import { NodeInfo } from '../../../api/scheduling/node-info.js'
import { podInfoOf } from '../../../api/scheduling/pod-info.js'
import { constraint, countSpreads, least } from '../../../api/scheduling/spread.js'
import type { Node, PodSpec, TopologySpreadConstraint } from '../../../api/types/core-v1.js'
import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { isActive } from '../../../checks/invariants/kubernetes/pods.js'
import { podSpecOf, podSpecPath } from '../objects.js'
import { nodeOf } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'

interface Skew {
  /** Of the constraint. */
  readonly index: number
  readonly description: string
}

const hardConstraints = (spec: PodSpec | undefined): TopologySpreadConstraint[] =>
  spec?.topologySpreadConstraints?.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule') ?? []

export const mustSpread = (workload: KubeObject): boolean => hardConstraints(podSpecOf(workload)).length > 0

export function skewOf({ pods, cluster }: Rehearsal, workload: KubeObject): Skew | undefined {
  const newest = pods.present(describeObject(workload)).findLast(({ pod }) => isActive(pod))?.pod
  const hard = hardConstraints(newest?.spec)
  if (!newest || hard.length === 0) return undefined
  const byNode = grouped(
    pods.present().filter(({ pod }) => isActive(pod)),
    nodeOf,
  )
  const nodes = cluster.all<Node>('Node').map(
    (node) =>
      new NodeInfo(
        node,
        byNode.get(node.metadata.name)?.map(({ pod }) => podInfoOf(pod)),
      ),
  )
  const info = podInfoOf(newest)
  for (const [i, spread] of countSpreads(
    hard.map((one) => constraint(one, info.labels)),
    info,
    nodes,
  ).entries()) {
    const { key, maxSkew } = spread.constraint
    const counts = [...spread.pods].sort((a, b) => b[1] - a[1])
    const [fullest, emptiest] = [counts[0], counts.at(-1)]
    if (!fullest || !emptiest || fullest[1] - least(spread) <= maxSkew) continue
    return {
      index: newest.spec?.topologySpreadConstraints?.indexOf(hard[i] as TopologySpreadConstraint) ?? 0,
      description: `${fullest[1]} pods in ${fullest[0]} and ${emptiest[1]} in ${emptiest[0]}, although its maxSkew over ${key} is ${maxSkew}`,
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

/** Resolves with whether the workload is skewed. */
export async function checkSkew(run: Rehearsal, workload: KubeObject, rule: keyof typeof remedies, isNote = false): Promise<boolean> {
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
