/**
 * Narrows the scheduler's choice among the nodes on which a pod fits, so that luck does not decide a result. It does so in two cases:
 *
 * - Rollouts and drains move pods. restore() brings them back, so that the loss of a node is tested on the installed placement.
 * - A pod that shares a disk works if it happens to land on the disk's node. It is sent to another node, which shows the problem.
 */

import { grouped } from '../../base/lists.js'
import { isActive } from '../../faults/verdicts/invariants/kubernetes/pods.js'
import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import type { NodeInfo } from '../../kubernetes/api/scheduling/node-info.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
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

/** The time that a real provisioner is assumed to take. During that time, the scheduler puts all pods of the new volume on one node. */
const provisioningMs = 500

/** Returns a pod's slot, a key that interchangeable pods share. A Deployment has one slot, and a StatefulSet has one for each pod. */
const slotOf = ({ owner, workload, pod }: TrackedPod): string =>
  owner.kind === 'StatefulSet' ? `${workload} ${pod.metadata.name}` : workload

/** A key that a pod shares with its replacement. Unlike slotOf(), it works for a pod that the tracker has not seen yet. */
function replacementKeyOf(pod: Pod): string {
  const controller = controllerOf(pod)
  return `${controller?.uid} ${controller?.kind === 'StatefulSet' ? pod.metadata.name : ''}`
}

/** Removes one occurrence of a node from the list, and returns whether there was one. */
function take(nodes: string[], node: string): boolean {
  const index = nodes.indexOf(node)
  if (index >= 0) nodes.splice(index, 1)
  return index >= 0
}

export class Placement {
  readonly #run: PlacementParts
  /** The nodes on which each slot's pods ran at the time of save(). */
  #saved: ReadonlyMap<string, readonly string[]> = new Map()
  /** The saved nodes that still wait for a replacement pod during restore(), keyed by replacementKeyOf(). */
  readonly #vacancies = new Map<string, string[]>()
  /** When the first pod of each disk was created. */
  readonly #firstUseMs = new Map<string, number>()

  constructor(run: PlacementParts) {
    this.#run = run
  }

  get isRestoring(): boolean {
    return this.#vacancies.size > 0
  }

  /** Remembers the current node of each pod. */
  save(): void {
    this.#saved = new Map([...this.#movable()].map(([slot, pods]) => [slot, pods.map(nodeOf)]))
  }

  /** Calls `replace` with the pods that have moved since save(), and meanwhile steers their replacements back. */
  async restore(replace: (moved: readonly TrackedPod[]) => Promise<void>): Promise<void> {
    const moved = [...this.#movable()].flatMap(([slot, pods]) => {
      const vacant = [...(this.#saved.get(slot) ?? [])]
      // Each pod that is still on a saved node removes that node from `vacant`. The remaining nodes are those that have lost their pod.
      const misplaced = pods.filter((one) => !take(vacant, nodeOf(one)))
      const returning = misplaced.slice(0, vacant.length)
      for (const { pod } of returning) this.#vacancies.set(replacementKeyOf(pod), vacant)
      return returning
    })
    if (moved.length > 0) await replace(moved)
    this.#vacancies.clear()
  }

  /** Called by the scheduler with the nodes on which a pod fits. Returns those among which it may choose. */
  preferNodes(pod: Pod, feasible: readonly NodeInfo[]): readonly NodeInfo[] {
    const vacant = this.#vacancies.get(replacementKeyOf(pod)) ?? []
    const saved = feasible.find(({ name }) => take(vacant, name))
    return saved ? [saved] : this.#awayFromDisks(pod, feasible)
  }

  /** Leaves out the node on which another pod uses one of this pod's disks, if the pod could run elsewhere. */
  #awayFromDisks(pod: Pod, feasible: readonly NodeInfo[]): readonly NodeInfo[] {
    const { disks, pods, spec } = this.#run
    // A pod with a preferred affinity lands beside the others by design, and not by luck.
    if (pod.spec?.affinity?.podAffinity?.preferredDuringSchedulingIgnoredDuringExecution?.length) return feasible
    const zoneOf = ({ name }: NodeInfo): string | undefined => pods.nodes.get(name)?.zone
    for (const disk of disks.of(pod)) {
      const firstUseMs = this.#firstUseMs.get(disk.id) ?? pods.createdMs(pod)
      this.#firstUseMs.set(disk.id, firstUseMs)
      const holder = feasible.find((node) => [...node.pods.values()].some((one) => isActive(one.pod) && disks.isUsedBy(one.pod, disk)))
      if (!holder) continue
      const isBeingProvisioned = disk.waitsForPod && pods.createdMs(pod) < firstUseMs + provisioningMs
      if (isBeingProvisioned) return [holder]
      // An assumed zone may have just one node where the real zone has several. So the pod is kept in the disk's zone only if the input has
      // its own Nodes.
      const staysInZone = disk.isZonal && spec.hasOwnNodes
      const others = feasible.filter((node) => node !== holder && (!staysInZone || zoneOf(node) === zoneOf(holder)))
      return others.length > 0 ? others : [holder]
    }
    return feasible
  }

  /** Returns the ready pods that their controller could replace on another node, by slot. */
  #movable(): Map<string, TrackedPod[]> {
    const { pods, broken } = this.#run
    const isMovable = ({ owner, workload, state }: TrackedPod): boolean =>
      state === 'ready' &&
      !broken.has(workload) &&
      isKind(owner, 'apps/Deployment', 'apps/StatefulSet', 'apps/ReplicaSet', 'ReplicationController')
    return grouped(pods.present().filter(isMovable), slotOf)
  }
}
