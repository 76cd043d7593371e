/**
 * Finds two kinds of endless loop: a workload whose pods are replaced for ever (pod-churn), and one that is scaled up and down for ever
 * (autoscaler-conflict). The cluster would never come to rest, so the watch deletes the cause after reporting it.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { some } from '../../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { podSpecOf, podSpecPath, replicasOf } from '../objects.js'
import { nodeOf, type TrackedPod } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'
import { sizeLimits } from '../rehearsal-spec.js'

/** How often a workload's size may change direction. The rehearsal's own steps cause fewer reversals than this. */
const reversalsMax = 10
/** The limits on the pods that a run creates in total, and on those that exist at once. */
const createdMax = 20 * sizeLimits.pods
const presentMax = 4 * sizeLimits.pods

export class LoopWatch implements Watcher {
  readonly #run: Rehearsal
  /** For each autoscaled workload, the direction of its last change of size, and how often that has reversed. */
  readonly #scalings = new Map<string, { readonly isUp: boolean; readonly reversals: number }>()

  constructor(run: Rehearsal) {
    this.#run = run
  }

  /** Ends a run that creates too many pods, in case a loop escapes both rules. */
  onPod({ states }: TrackedPod): void {
    const { pods, sim } = this.#run
    const isNew = states.length === 1
    if (!isNew) return
    if (pods.all.length > createdMax) sim.context.crash(new Error(`more than ${createdMax} pods were created`))
    if (pods.present().length > presentMax) sim.context.crash(new Error(`there were more than ${presentMax} pods at once`))
  }

  onChurn(tracked: TrackedPod): void {
    const { broken, ledger, installer, sim } = this.#run
    const { owner, workload, pod } = tracked
    if (broken.has(workload)) return
    broken.add(workload)
    const isPinned = Boolean(podSpecOf(owner).nodeName)
    // A pod that its kubelet rejects has a reason in its status. Otherwise a taint has evicted it.
    const schedulingField = pod.status?.reason ? [] : ['tolerations']
    const loss = pod.status?.reason
      ? `${nodeOf(tracked)} rejects each with the reason ${pod.status.reason}`
      : `a taint of ${nodeOf(tracked)} evicts each`
    sim.context.spawn('end the churn', async () => {
      ledger.add({
        rule: 'pod-churn',
        object: owner,
        field: [...podSpecPath(owner), ...(isPinned ? ['nodeName'] : schedulingField)],
        message: `${workload} replaces its pods without end, because ${loss}.`,
        remedy: isPinned
          ? "nodeName bypasses the scheduler. Use a nodeSelector instead, and tolerate the node's taints."
          : 'Keep the pods off that node, or tolerate its taint without tolerationSeconds.',
        why: await ledger.why(owner),
      })
      // The ReplicaSets would go on creating pods until the garbage collector reached them.
      const replicaSets = this.#run.cluster.dependents(owner.metadata.uid ?? '', 'apps/ReplicaSet')
      await Promise.all([owner, ...replicaSets].map((one) => installer.delete(one)))
    })
  }

  /** Counts the reversals in the size of each autoscaled workload. */
  onObject(object: KubeObject, previous: KubeObject | undefined): void {
    const { ledger, installer, sim } = this.#run
    if (!previous || replicasOf(previous) === replicasOf(object)) return
    const name = describeObject(object)
    const isUp = replicasOf(object) > replicasOf(previous)
    const autoscalers = this.#run.autoscalers(object)
    if (!autoscalers[0]) return
    ledger.observe(`${name} goes from ${replicasOf(previous)} to ${replicasOf(object)} replicas`, object)
    const last = this.#scalings.get(name) ?? { isUp, reversals: 0 }
    const reversals = last.reversals + Number(last.isUp !== isUp)
    this.#scalings.set(name, { isUp, reversals })
    if (reversals <= reversalsMax) return
    this.#scalings.delete(name)
    const [first, second] = autoscalers
    sim.context.spawn('end the fight', async () => {
      ledger.add({
        rule: 'autoscaler-conflict',
        object: first,
        workloads: [name],
        field: ['spec', second ? 'scaleTargetRef' : 'behavior'],
        message: `${name} is scaled up and down without end by ${some(autoscalers.map(describeObject))}.`,
        remedy: second ? 'Give the workload one autoscaler. It can have several metrics.' : 'Lengthen the stabilization windows.',
        why: await ledger.why(first),
      })
      await Promise.all(autoscalers.map((one) => installer.delete(one)))
    })
  }
}
