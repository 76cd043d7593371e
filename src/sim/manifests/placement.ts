/** Chooses among the nodes on which a pod fits, where the scheduler's own choice could decide a result by luck. */
import { controllerOf } from '../../api/meta/owner-references.js'
import type { NodeInfo } from '../../api/scheduling/node-info.js'
import type { Pod } from '../../api/types/core-v1.js'
import { grouped } from '../../base/lists.js'
import { isActive } from '../../checks/invariants/kubernetes/pods.js'
import type { Disks } from './disks.js'
import { isKind } from './objects.js'
import { nodeOf, type PodTracker, type TrackedPod } from './pod-tracker.js'
import type { RehearsalSpec } from './rehearsal-spec.js'

interface PlacementParts {
  readonly spec: RehearsalSpec
  readonly pods: PodTracker
  readonly disks: Disks
  readonly broken: ReadonlySet<string>
}

/** While a volume is provisioned for one node, the scheduler puts all its pods there. That takes longer than with the built-in provisioner. */
const provisioningMs = 500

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
  readonly #run: PlacementParts
  /** The nodes of each slot's pods. */
  #saved: ReadonlyMap<string, readonly string[]> = new Map()
  /** By replacementKeyOf(), the nodes that restore() has yet to fill. */
  readonly #vacancies = new Map<string, string[]>()
  /** When the first pod of each disk was created. */
  readonly #firstUseMs = new Map<string, number>()

  constructor(run: PlacementParts) {
    this.#run = run
  }

  get isRestoring(): boolean {
    return this.#vacancies.size > 0
  }

  save(): void {
    this.#saved = new Map([...this.#movable()].map(([slot, pods]) => [slot, pods.map(nodeOf)]))
  }

  /** Calls `replace` with the pods that have moved since save(), and meanwhile steers their replacements back. */
  async restore(replace: (moved: readonly TrackedPod[]) => Promise<void>): Promise<void> {
    const moved = [...this.#movable()].flatMap(([slot, pods]) => {
      const vacant = [...(this.#saved.get(slot) ?? [])]
      const surplus = pods.filter((one) => !take(vacant, nodeOf(one))).slice(0, vacant.length)
      for (const { pod } of surplus) this.#vacancies.set(replacementKeyOf(pod), vacant)
      return surplus
    })
    if (moved.length > 0) await replace(moved)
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
      const firstUseMs = this.#firstUseMs.get(disk.id) ?? pods.createdMs(pod)
      this.#firstUseMs.set(disk.id, firstUseMs)
      const holder = feasible.find((node) => [...node.pods.values()].some((one) => isActive(one.pod) && disks.isUsedBy(one.pod, disk)))
      if (!holder) continue
      if (disk.waitsForPod && pods.createdMs(pod) < firstUseMs + provisioningMs) return [holder]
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
