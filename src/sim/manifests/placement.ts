/** Chooses among the nodes on which a pod fits, where the scheduler's own choice could decide a result by luck. */
import { controllerOf } from '../../api/meta/owner-references.js'
import type { NodeInfo } from '../../api/scheduling/node-info.js'
import type { Pod } from '../../api/types/core-v1.js'
import { grouped } from '../../base/lists.js'
import { isActive } from '../../checks/invariants/kubernetes/pods.js'
import { isKind } from './objects.js'
import { nodeOf, type TrackedPod } from './pod-tracker.js'
import type { Rehearsal } from './rehearsal.js'

const schedulerActor = 'scheduler'

/** Only a StatefulSet's pods differ from each other. */
const slotOf = ({ owner, workload, pod }: TrackedPod): string =>
  owner.kind === 'StatefulSet' ? `${workload} ${pod.metadata.name}` : workload

/** A pod has the same key as its replacement. */
function replacementKeyOf(pod: Pod): string {
  const controller = controllerOf(pod)
  return `${controller?.uid} ${controller?.kind === 'StatefulSet' ? pod.metadata.name : ''}`
}

/** Removes one occurrence, and returns whether there was one. */
const take = (nodes: string[], node: string): boolean => nodes.includes(node) && nodes.splice(nodes.indexOf(node), 1).length > 0

export class Placement {
  readonly #run: Rehearsal
  /** The nodes of each slot's pods. */
  #saved: ReadonlyMap<string, readonly string[]> = new Map()
  /** By replacementKeyOf(), the nodes that restore() has yet to fill. */
  readonly #vacancies = new Map<string, string[]>()

  constructor(run: Rehearsal) {
    this.#run = run
  }

  get isRestoring(): boolean {
    return this.#vacancies.size > 0
  }

  save(): void {
    this.#saved = new Map([...this.#movable()].map(([slot, pods]) => [slot, pods.map(nodeOf)]))
  }

  /** Replaces the pods that have moved since save(). One that no longer fits on its node goes where the scheduler puts it. */
  async restore(step: string): Promise<void> {
    const run = this.#run
    const moved = [...this.#movable()].flatMap(([slot, pods]) => {
      const vacant = [...(this.#saved.get(slot) ?? [])]
      const surplus = pods.filter((one) => !take(vacant, nodeOf(one))).slice(0, vacant.length)
      for (const { pod } of surplus) this.#vacancies.set(replacementKeyOf(pod), vacant)
      return surplus
    })
    if (moved.length === 0) return
    run.ledger.beginPhase(step, 'restore placement')
    // The old pods could keep their replacements off a node.
    await run.sim.supervisor.stopChild(schedulerActor)
    await run.deletePods(moved)
    await run.sim.supervisor.restart(schedulerActor)
    await run.settle()
    this.#vacancies.clear()
  }

  preferNodes(pod: Pod, feasible: readonly NodeInfo[]): readonly NodeInfo[] {
    const vacant = this.#vacancies.get(replacementKeyOf(pod)) ?? []
    const saved = feasible.find(({ name }) => take(vacant, name))
    return saved ? [saved] : this.#awayFromDisks(pod, feasible)
  }

  /** The scheduler ignores where a disk is attached. A pod that prefers to be beside others does not get there by luck, though. */
  #awayFromDisks(pod: Pod, feasible: readonly NodeInfo[]): readonly NodeInfo[] {
    const { disks, pods, spec } = this.#run
    if (pod.spec?.affinity?.podAffinity?.preferredDuringSchedulingIgnoredDuringExecution?.length) return feasible
    const zoneOf = ({ name }: NodeInfo): string | undefined => pods.nodes.get(name)?.zone
    for (const disk of disks.of(pod)) {
      const holder = feasible.find((node) => [...node.pods.values()].some((one) => isActive(one.pod) && disks.isUsedBy(one.pod, disk)))
      if (!holder) continue
      // An assumed node stands for all the nodes of its zone.
      const others = feasible.filter((node) => node !== holder && !(disk.isZonal && spec.hasOwnNodes && zoneOf(node) !== zoneOf(holder)))
      return others.length > 0 ? others : [holder]
    }
    return feasible
  }

  #movable(): Map<string, TrackedPod[]> {
    const { pods, broken } = this.#run
    const isMovable = ({ owner, workload, state }: TrackedPod): boolean =>
      state === 'ready' &&
      !broken.has(workload) &&
      isKind(owner, 'apps/Deployment', 'apps/StatefulSet', 'apps/ReplicaSet', 'ReplicationController')
    return grouped(pods.present().filter(isMovable), slotOf)
  }
}
