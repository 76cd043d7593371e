/** Reports what would go on for ever, and ends it, so that the other workloads can still be checked. */
import type { KubeObject } from '../../../api/meta/object.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { some } from '../../../checks/report/parts.js'
import { podSpecOf, podSpecPath, replicasOf } from '../objects.js'
import { nodeOf, type TrackedPod } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'
import { sizeLimits } from '../rehearsal-spec.js'

/** More changes of direction than all steps together ask for. */
const reversalsMax = 10
const createdMax = 20 * sizeLimits.pods

export class LoopWatch implements Watcher {
  readonly #run: Rehearsal
  readonly #scalings = new Map<string, { readonly isUp: boolean; readonly reversals: number }>()

  constructor(run: Rehearsal) {
    this.#run = run
  }

  onPod({ states }: TrackedPod): void {
    const { pods, sim } = this.#run
    if (states.length > 1) return
    if (pods.all.length > createdMax) sim.context.crash(new Error(`more than ${createdMax} pods were created`))
    if (pods.present().length > 4 * sizeLimits.pods)
      sim.context.crash(new Error(`there were more than ${4 * sizeLimits.pods} pods at once`))
  }

  onChurn(tracked: TrackedPod): void {
    const { broken, ledger, installer, sim } = this.#run
    const { owner, workload, pod } = tracked
    if (broken.has(workload)) return
    broken.add(workload)
    const isPinned = Boolean(podSpecOf(owner).nodeName)
    const loss = pod.status?.reason
      ? `${nodeOf(tracked)} rejects each with the reason ${pod.status.reason}`
      : `a taint of ${nodeOf(tracked)} evicts each`
    sim.context.spawn('end the churn', async () => {
      ledger.add({
        rule: 'pod-churn',
        object: owner,
        field: [...podSpecPath(owner), ...(isPinned ? ['nodeName'] : pod.status?.reason ? [] : ['tolerations'])],
        message: `${workload} replaces its pods without end, because ${loss}.`,
        remedy: isPinned
          ? "nodeName bypasses the scheduler. Use a nodeSelector instead, and tolerate the node's taints."
          : 'Keep the pods off that node, or tolerate its taint without tolerationSeconds.',
        why: await ledger.why(owner),
      })
      // The garbage collector would take a while to stop a ReplicaSet.
      await Promise.all(
        [owner, ...this.#run.cluster.dependents(owner.metadata.uid ?? '', 'apps/ReplicaSet')].map((one) => installer.delete(one)),
      )
    })
  }

  onObject(object: KubeObject, previous: KubeObject | undefined): void {
    const { ledger, installer, sim } = this.#run
    if (!previous || replicasOf(previous) === replicasOf(object)) return
    const [name, isUp, autoscalers] = [describeObject(object), replicasOf(object) > replicasOf(previous), this.#run.autoscalers(object)]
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
