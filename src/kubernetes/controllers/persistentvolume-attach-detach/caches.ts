/** The attach-detach controller's caches, viewed by volume. Queue keys are unique volume names. */

import { isPodTerminal } from '../../api/pods/phase.js'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import type { CSIDriver, VolumeAttachment } from '../../api/types/storage-v1.js'
import { attachmentName, type CsiVolumeId, uniqueVolumeName } from '../../api/volumes/attachment.js'
import { claimNames, isOwnClaim } from '../../api/volumes/claim-users.js'
import type { Informer } from '../../client/informer.js'
import * as api from '../../client/resources.js'
import { watchClaimUsers } from '../framework/claim-users.js'
import type { ControllerKit } from '../framework/controller.js'
import { enqueueKeys } from '../framework/enqueue.js'

const managedAnnotation = 'volumes.kubernetes.io/controller-managed-attach-detach'

const keysOfVolume = (volume: PersistentVolume | undefined): string[] => (volume?.spec?.csi ? [uniqueVolumeName(volume.spec.csi)] : [])
const reportedVolumes = (node: Node | undefined): string[] => node?.status?.volumesAttached?.map(({ name }) => name) ?? []

export class VolumeCaches {
  readonly nodes: Informer<Node>
  readonly attachments: Informer<VolumeAttachment>
  readonly #volumes: Informer<PersistentVolume>
  readonly #claims: Informer<PersistentVolumeClaim>
  readonly #drivers: Informer<CSIDriver>
  readonly #pods: Informer<Pod>

  constructor(kit: ControllerKit) {
    this.nodes = kit.watch(api.nodes, { indexes: { volume: reportedVolumes } })
    this.attachments = kit.watch(api.volumeAttachments, {
      indexes: { source: ({ spec }) => [spec.source.persistentVolumeName ?? ''], node: ({ spec }) => [spec.nodeName] },
    })
    this.#volumes = kit.watch(api.persistentVolumes, { indexes: { volume: keysOfVolume } })
    this.#claims = kit.watch(api.persistentVolumeClaims)
    this.#drivers = kit.watch(api.csiDrivers)
    this.#pods = watchClaimUsers(kit)

    const ofName = (name = '') => keysOfVolume(this.#volumes.cache.get(name))
    const ofClaim = (claim: PersistentVolumeClaim | undefined) => ofName(claim?.spec?.volumeName)
    const ofPod = (pod: Pod) => claimNames(pod).flatMap((name) => ofClaim(this.#claims.cache.get(`${pod.metadata.namespace}/${name}`)))
    const ofNode = (name = '') => [
      ...this.attachments.cache.byIndex('node', name).flatMap(({ spec }) => ofName(spec.source.persistentVolumeName)),
      ...reportedVolumes(this.nodes.cache.get(name)),
    ]
    const all = () => this.#volumes.cache.list().flatMap(keysOfVolume)
    enqueueKeys(kit, this.#volumes, keysOfVolume)
    enqueueKeys(kit, this.#claims, ofClaim)
    // A pod's claim may be gone, so the volumes of its node are checked too.
    enqueueKeys(kit, this.#pods, (pod) => (claimNames(pod).length > 0 ? [...ofPod(pod), ...ofNode(pod.spec?.nodeName)] : []))
    enqueueKeys(kit, this.#drivers, all)
    enqueueKeys(kit, this.attachments, ({ spec }) => [
      ...ofName(spec.source.persistentVolumeName),
      ...reportedVolumes(this.nodes.cache.get(spec.nodeName)),
    ])
    // A kubelet lists a volume as in use before it waits for it, which covers pods that were seen before their Node.
    enqueueKeys(kit, this.nodes, (node) => [...reportedVolumes(node), ...(node.status?.volumesInUse ?? [])])
  }

  /** Several PersistentVolumes may name the same volume. */
  persistentVolumes(id: CsiVolumeId): PersistentVolume[] {
    return this.#volumes.cache.byIndex('volume', uniqueVolumeName(id))
  }

  /** The pods that need the volume attached, by node. As upstream, the `earlier` users keep it even if their claim has lost its binding. */
  users(id: CsiVolumeId, earlier: readonly Pod[] = []): Map<string, Pod[]> {
    const byNode = new Map<string, Pod[]>()
    if (this.#drivers.cache.get(id.driver)?.spec.attachRequired === false) return byNode
    const bound = this.persistentVolumes(id).flatMap((volume) => this.#podsOf(volume))
    for (const pod of new Set([...bound, ...earlier.flatMap((old) => this.#latest(old) ?? [])])) {
      const node = pod.spec?.nodeName ?? ''
      const isManaged = this.nodes.cache.get(node)?.metadata.annotations?.[managedAnnotation] !== undefined
      if (isManaged && !isPodTerminal(pod)) byNode.set(node, [...(byNode.get(node) ?? []), pod])
    }
    return byNode
  }

  /** The nodes to which the volume is, or may be, attached. */
  holders(id: CsiVolumeId): Set<string> {
    const requested = this.persistentVolumes(id)
      .flatMap(({ metadata }) => this.attachments.cache.byIndex('source', metadata.name))
      .filter(({ metadata, spec }) => metadata.name === attachmentName(id, spec.nodeName))
    const reporting = this.nodes.cache.byIndex('volume', uniqueVolumeName(id))
    return new Set([...requested.map(({ spec }) => spec.nodeName), ...reporting.map(({ metadata }) => metadata.name)])
  }

  #latest(old: Pod): Pod | undefined {
    const pod = this.#pods.cache.get(api.keyOf(old))
    return pod?.metadata.uid === old.metadata.uid ? pod : undefined
  }

  #podsOf({ metadata, spec }: PersistentVolume): Pod[] {
    const { namespace, name, uid } = spec?.claimRef ?? {}
    const claim = this.#claims.cache.get(`${namespace}/${name}`)
    if (claim?.status?.phase !== 'Bound' || claim.metadata.uid !== uid || claim.spec?.volumeName !== metadata.name) return []
    return this.#pods.cache
      .byIndex('claim', api.keyOf(claim))
      .filter((pod) => isOwnClaim(pod, claim) || pod.spec?.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === name))
  }
}
