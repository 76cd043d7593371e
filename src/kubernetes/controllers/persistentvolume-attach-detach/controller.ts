/**
 * Attaches CSI volumes to the nodes of their pods through VolumeAttachments (pkg/controller/volume/attachdetach).
 *
 * A kubelet mounts a volume only after it has seen it in both volumesInUse and volumesAttached of its Node. This controller detaches
 * a volume only after removing it from volumesAttached of a Node version that does not have it in use. Unless it is forced, a detach
 * therefore never takes away a mounted volume.
 */

import { findNamed, memoized } from '../../../base/memo.js'
import type { Node, PersistentVolume, Pod } from '../../api/types/core-v1.js'
import { attachmentName, type CsiVolumeId, parseUniqueVolumeName } from '../../api/volumes/attachment.js'
import { nodes, volumeAttachments } from '../../client/resources.js'
import type { Controller, ControllerKit, ReconcileResult } from '../framework/controller.js'
import { VolumeCaches } from './caches.js'
import { attachDetachDefinition } from './definition.js'

const maxWaitForUnmountMs = 6 * 60_000
const outOfServiceTaint = 'node.kubernetes.io/out-of-service'

export const attachDetachController: Controller = {
  name: attachDetachDefinition.name,
  component: 'attachdetach-controller',
  start(kit) {
    const caches = new VolumeCaches(kit)
    const volumes = new Map<string, VolumeReconciler>()
    return async (key, kit) => {
      const id = parseUniqueVolumeName(key)
      if (!id) return undefined
      if (caches.holders(id).size + caches.users(id).size === 0) {
        volumes.delete(key)
        return undefined
      }
      const volume = volumes.get(key) ?? new VolumeReconciler(kit, caches, key, id)
      volumes.set(key, volume)
      return volume.reconcile(kit)
    }
  },
}

const volumesInUse = memoized(({ status }: Node) => new Set(status?.volumesInUse))

class VolumeReconciler {
  /** That of the latest reconcile, so that each write names its own cause. */
  #kit: ControllerKit
  readonly #caches: VolumeCaches
  readonly #key: string
  readonly #id: CsiVolumeId
  /** By node. As upstream, the wait for a forced detach starts again when the controller restarts. */
  readonly #unwantedSince = new Map<string, number>()
  /** The last warning for each cached pod. */
  readonly #warned = new WeakMap<Pod, string>()
  #users: readonly Pod[] = []

  constructor(kit: ControllerKit, caches: VolumeCaches, key: string, id: CsiVolumeId) {
    this.#kit = kit
    this.#caches = caches
    this.#key = key
    this.#id = id
  }

  async reconcile(kit: ControllerKit): Promise<ReconcileResult> {
    this.#kit = kit
    const [volume] = this.#caches.persistentVolumes(this.#id)
    const users = this.#caches.users(this.#id, this.#users)
    this.#users = [...users.values()].flat()
    const holders = this.#caches.holders(this.#id)
    for (const node of this.#unwantedSince.keys()) if (users.has(node) || !holders.has(node)) this.#unwantedSince.delete(node)
    let requeueAfterMs = Infinity
    for (const node of [...holders].filter((name) => !users.has(name))) {
      const waitMs = this.#timeUntilDetach(node)
      if (waitMs > 0) requeueAfterMs = Math.min(requeueAfterMs, waitMs)
      else await this.#detach(node)
    }
    for (const [node, pods] of users) {
      if (!volume) break
      if (holders.size === 0 || holders.has(node) || volume.spec?.accessModes?.some((mode) => mode.endsWith('Many'))) {
        holders.add(node)
        await this.#attach(volume, node, pods)
      } else {
        const blockers = [...holders].flatMap((other) => users.get(other) ?? [])
        for (const pod of pods)
          this.#warn(pod, `Multi-Attach error for volume "${volume.metadata.name}" ${describeBlockers(pod, blockers)}`)
      }
    }
    return Number.isFinite(requeueAfterMs) ? { requeueAfterMs } : {}
  }

  #timeUntilDetach(name: string): number {
    const node = this.#caches.nodes.cache.get(name)
    if (!node || !volumesInUse(node).has(this.#key) || node.spec?.taints?.some(({ key }) => key === outOfServiceTaint)) return 0
    const now = this.#kit.context.clock.monotonic()
    const since = this.#unwantedSince.get(name) ?? now
    this.#unwantedSince.set(name, since)
    const isReady = node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
    return isReady || this.#kit.settings.disableForceDetach ? Infinity : since + maxWaitForUnmountMs - now
  }

  async #detach(node: string): Promise<void> {
    await this.#report(this.#caches.nodes.cache.get(node), false)
    const attachment = this.#caches.attachments.cache.get(attachmentName(this.#id, node))
    if (!attachment || attachment.metadata.deletionTimestamp) return
    const { name, uid = '' } = attachment.metadata
    await this.#kit.client.delete(volumeAttachments, name, { preconditions: { uid } })
    this.#kit.writes.deleted(this.#key, this.#caches.attachments, attachment)
  }

  async #attach({ metadata }: PersistentVolume, node: string, pods: readonly Pod[]): Promise<void> {
    const attachment = this.#caches.attachments.cache.get(attachmentName(this.#id, node))
    const isAttached = attachment?.status?.attached === true && !attachment.metadata.deletionTimestamp
    const changed = await this.#report(this.#caches.nodes.cache.get(node), isAttached)
    if (!attachment) return this.#requestAttachment(metadata.name, node)
    const error = attachment.status?.attachError?.message
    for (const pod of pods)
      if (isAttached && changed)
        this.#kit.events.event(pod, 'Normal', 'SuccessfulAttachVolume', `AttachVolume.Attach succeeded for volume "${metadata.name}" `)
      else if (!isAttached && error) this.#warn(pod, `AttachVolume.Attach failed for volume "${metadata.name}" : ${error}`)
  }

  async #requestAttachment(persistentVolumeName: string, nodeName: string): Promise<void> {
    const { client, writes } = this.#kit
    try {
      const created = await client.create(volumeAttachments, {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'VolumeAttachment',
        metadata: { name: attachmentName(this.#id, nodeName) },
        spec: { attacher: this.#id.driver, nodeName, source: { persistentVolumeName } },
      })
      writes.wrote(this.#key, this.#caches.attachments, created)
    } catch (error) {
      // It may exist now, and then no other node may get the volume.
      writes.unknown(this.#key, this.#caches.attachments)
      throw error
    }
  }

  /** Updates status.volumesAttached of exactly this version of the Node. Returns whether it had to. */
  async #report(node: Node | undefined, isAttached: boolean): Promise<boolean> {
    const current = node?.status?.volumesAttached ?? []
    if (!node || (findNamed(current, this.#key) !== undefined) === isAttached) return false
    const volumesAttached = isAttached
      ? [...current, { name: this.#key, devicePath: '' }]
      : current.filter(({ name }) => name !== this.#key && !this.#isLeftOver(node, name))
    const { name, resourceVersion } = node.metadata
    const patch = { metadata: { resourceVersion }, status: { volumesAttached } }
    this.#kit.writes.wrote(
      this.#key,
      this.#caches.nodes,
      await this.#kit.client.patch(nodes, name, 'merge', patch, { subresource: 'status' }),
    )
    return true
  }

  /** The Node lists a volume that is neither attached nor in use. All of those go in one write, since a write for each costs the whole list. */
  #isLeftOver(node: Node, key: string): boolean {
    const id = parseUniqueVolumeName(key)
    if (!id || volumesInUse(node).has(key)) return false
    return this.#caches.attachments.cache.get(attachmentName(id, node.metadata.name)) === undefined
  }

  #warn(pod: Pod, message: string): void {
    if (this.#warned.get(pod) !== message) this.#kit.events.event(pod, 'Warning', 'FailedAttachVolume', message)
    this.#warned.set(pod, message)
  }
}

/** Pods of other namespaces are counted, not named. */
function describeBlockers(pod: Pod, blockers: readonly Pod[]): string {
  if (blockers.length === 0) return "Volume is already exclusively attached to one node and can't be attached to another"
  const names = blockers.flatMap(({ metadata }) => (metadata.namespace === pod.metadata.namespace ? [metadata.name] : []))
  const hidden = blockers.length - names.length
  const parts = [names.length > 0 && `pod(s) ${names.join(', ')}`, hidden > 0 && `${hidden} pod(s) in different namespaces`]
  return `Volume is already used by ${parts.filter(Boolean).join(' and ')}`
}
