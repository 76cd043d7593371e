/**
 * Simulates the attachment of disks. A disk is attached to one node for as long as a pod on that node uses it, and pods on other nodes
 * wait. For example, a Deployment's rollout stalls if its new pod lands on another node than the old pod that has the disk.
 */

import { type ClusterState, describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../kubernetes/api/types/core-v1.js'
import { classOfClaim } from '../../kubernetes/api/volumes/matching.js'
import { inlineDiskOf, isDiskDriver, isInTreeDisk, provisionerAnnotation, zonalDrivers } from './disk-drivers.js'
import { annotationOf, containersIn, isBatch, isKind, podSpecOf, replicasOf, valueAt } from './objects.js'
import { nodeOf, type PodTracker, type TrackedPod } from './pod-tracker.js'
import type { RehearsalSpec } from './rehearsal-spec.js'

/** A volume that is meant for one node at a time. */
export interface Disk {
  readonly id: string
  /** The name of the claim, or else that of the pod's volume. */
  readonly name: string
  /** Whether the input shows that only one node can attach the disk. If that is unknown, the simulation lets several nodes use it. */
  readonly isExclusive: boolean
  /** Whether a real cluster would tie it, and so its pods, to one zone. */
  readonly isZonal?: boolean
  /** Whether it is provisioned only when its first pod has a node (WaitForFirstConsumer). */
  readonly waitsForPod?: boolean
}

/** Whether a container uses the volume. The kubelet does not wait for other volumes. */
const isMounted = ({ spec }: Pod, volume: Volume): boolean =>
  containersIn(spec ?? { containers: [] }).some(({ volumeMounts = [], volumeDevices = [] }) =>
    [...volumeMounts, ...volumeDevices].some(({ name }) => name === volume.name),
  )

function diskWithoutClaim(volume: Volume): Disk | undefined {
  const id = inlineDiskOf(volume)
  return id ? { id, name: volume.name, isExclusive: true } : undefined
}

/** How long a new pod waits, so that a pod with precedence can attach their shared disk first. See #yields(). */
const yieldMs = 5_000

interface DiskParts {
  readonly cluster: ClusterState
  readonly pods: PodTracker
  readonly spec: RehearsalSpec
  /** The workloads, in the order of their creation. */
  workloads(): readonly KubeObject[]
}

export class Disks {
  readonly #now: () => number
  readonly #run: DiskParts
  /** The `spec.attachRequired` of each CSIDriver in the input, by name. */
  readonly #attachRequired: ReadonlyMap<string, boolean>
  /** The node that last attached each disk. */
  readonly #nodes = new Map<string, string>()

  constructor(run: DiskParts, now: () => number) {
    this.#now = now
    this.#run = run
    const { release, upgrade } = run.spec
    const drivers = [...release.passive, ...(upgrade?.passive ?? [])].filter((one) => isKind(one, 'storage.k8s.io/CSIDriver'))
    this.#attachRequired = new Map(drivers.map((one) => [one.metadata.name, valueAt(one, 'spec', 'attachRequired') !== false]))
  }

  /** Returns the disks among a pod's volumes. */
  of(pod: Pod): Disk[] {
    return pod.spec?.volumes?.flatMap((volume) => this.#diskOf(pod, volume) ?? []) ?? []
  }

  isUsedBy(pod: Pod, { id }: Disk): boolean {
    return !isPodTerminal(pod) && this.of(pod).some((disk) => disk.id === id)
  }

  /** Called by the kubelet before it mounts a volume. Throws if the pod must wait, and the kubelet then retries. */
  attach(pod: Pod, volume: Volume): void {
    const disk = this.#diskOf(pod, volume)
    if (!disk?.isExclusive) return
    const holders = this.#holders(pod, disk).map((one) => one.pod.metadata.name)
    if (holders.length > 0) throw new Error(`Multi-Attach error: Volume is already used by pod(s) ${holders.join(', ')}`)
    if (this.#yields(pod, disk)) throw new Error('the volume is not attached yet')
    this.#nodes.set(disk.id, pod.spec?.nodeName ?? '')
  }

  /** Whether another node has a disk that this scheduled pod needs. */
  isWaiting({ pod, state }: TrackedPod): boolean {
    return state === 'starting' && this.of(pod).some((disk) => this.#holders(pod, disk).length > 0)
  }

  /**
   * Whether a pod must let another pod attach the disk first. Workloads that start together race for the disk, and the seed must not decide
   * which of them is reported as stuck. So a Job always loses, and among other workloads the one that was created first wins.
   */
  #yields(pod: Pod, disk: Disk): boolean {
    const { pods } = this.#run
    if (this.#now() >= pods.createdMs(pod) + yieldMs) return false
    if (controllerOf(pod)?.kind === 'Job') return true
    if (this.#nodes.get(disk.id) === pod.spec?.nodeName) return false
    const usesDisk = (workload: KubeObject): boolean =>
      this.isUsedBy({ ...pod, metadata: workload.metadata, spec: podSpecOf(workload) }, disk)
    const winner = this.#run.workloads().find((one) => !isBatch(one) && replicasOf(one) > 0 && usesDisk(one))
    if (!winner) return false
    const belongsToWinner = pods.present(describeObject(winner)).some((one) => one.pod.metadata.uid === pod.metadata.uid)
    return !belongsToWinner
  }

  /** Returns the pods that keep the disk attached to another node than this pod's. */
  #holders(pod: Pod, disk: Disk): TrackedPod[] {
    const node = this.#nodes.get(disk.id)
    if (node === undefined || node === pod.spec?.nodeName) return []
    return this.#run.pods.present().filter((one) => nodeOf(one) === node && this.isUsedBy(one.pod, disk))
  }

  #diskOf(pod: Pod, volume: Volume): Disk | undefined {
    const claimName = volume.persistentVolumeClaim?.claimName
    const claim = claimName && this.#run.cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', pod.metadata.namespace, claimName)
    const disk = claim ? this.#diskOfClaim(claim) : diskWithoutClaim(volume)
    return disk?.isExclusive && !isMounted(pod, volume) ? undefined : disk
  }

  /** Returns undefined if the claim's volume is known to allow several nodes. */
  #diskOfClaim(claim: PersistentVolumeClaim): Disk | undefined {
    const { namespace, name } = claim.metadata
    const volume = this.#run.cluster.get<PersistentVolume>('PersistentVolume', undefined, claim.spec?.volumeName ?? '')
    const source = volume?.spec ?? {}
    // As in upstream's IsMultiAttachAllowed(), the access modes of a bound volume override those of its claim.
    const allowsManyNodes = (volume ?? claim).spec?.accessModes?.some((mode) => mode.endsWith('Many'))
    if (allowsManyNodes || source.nfs) return undefined
    // A dynamically provisioned volume is named after its claim, and its class has the real driver.
    const isDynamic = !volume || volume.metadata.name === `pvc-${claim.metadata.uid}`
    const storageClass = this.#run.cluster.get<KubeObject>('storage.k8s.io/StorageClass', undefined, classOfClaim(claim))
    const driver = isDynamic && storageClass ? annotationOf(storageClass, provisionerAnnotation) : (source.csi?.driver ?? '')
    const attachRequired = this.#attachRequired.get(driver)
    if (attachRequired === false) return undefined
    return {
      id: `${namespace}/${name}`,
      name,
      isExclusive: attachRequired ?? (isDiskDriver(driver) || isInTreeDisk(source)),
      waitsForPod: isDynamic && storageClass?.['volumeBindingMode'] === 'WaitForFirstConsumer',
      isZonal: isDynamic && zonalDrivers.includes(driver),
    }
  }
}
