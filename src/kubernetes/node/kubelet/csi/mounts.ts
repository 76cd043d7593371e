/**
 * Stages and publishes CSI volumes, and undoes both. Each call is recorded on disk before it is made, so that a later kubelet can undo
 * it even when the pod is gone from the API. CSI calls are idempotent, so a set-up repeats them and does not trust the record.
 */

import { codeOf, messageOf } from '../../../../base/errors.js'
import { kubeletPath } from '../../../../base/node-layout.js'
import type { PersistentVolume, Volume } from '../../../api/types/core-v1.js'
import type { EventRecorder } from '../../../client/events.js'
import { csiDrivers } from '../../../client/resources.js'
import type { Attachments } from '../attachments.js'
import { completeResize } from '../expansion.js'
import type { PluginRegistry } from '../plugin-registry.js'
import { type PodState, podReference } from '../pod-state.js'
import { devicePath, inPodDirectory } from '../volume-layout.js'
import type { MountedVolume, Volumes } from '../volumes.js'
import type { CsiHost, MountRecord } from './host.js'
import type { NodeParts } from './node-info.js'
import { Plugins } from './plugins.js'
import {
  checkLifecycleMode,
  commonFields,
  describeVolume,
  needsOwnership,
  type Publication,
  publishRequestOf,
  type RequestParts,
  stageRequestOf,
} from './requests.js'

interface CsiParts extends NodeParts, RequestParts {
  readonly attachments: Attachments
  readonly recorder: EventRecorder
  readonly volumes: Volumes
}

/** After these failures, the driver may still be carrying out the call. */
const uncertainCodes = ['Cancelled', 'DeadlineExceeded', 'Unavailable', 'ResourceExhausted', 'Aborted']

export class CsiMounts {
  readonly plugins: Plugins
  readonly #parts: CsiParts
  readonly #host: CsiHost
  readonly #records: Map<string, MountRecord>
  /** What this kubelet has published, by the record's key. */
  readonly #published = new Map<string, Publication>()
  /** The last operation on each volume. CSI allows one at a time. */
  readonly #operations = new Map<string, Promise<void>>()

  constructor(parts: CsiParts, host: CsiHost, registry: PluginRegistry) {
    this.plugins = new Plugins(parts, host, registry)
    this.#parts = parts
    this.#host = host
    this.#records = new Map(host.inherited)
  }

  async setUp(state: PodState, podVolume: Volume, persistent: PersistentVolume | undefined): Promise<MountedVolume> {
    const { objects, attachments, config } = this.#parts
    const described = describeVolume(state.pod, podVolume, persistent, this.#host)
    const { source, target } = described
    const driverSpec = (await objects.get(csiDrivers, '', source.driver))?.spec ?? {}
    checkLifecycleMode(described, driverSpec)
    const plugin = await this.plugins.get(source.driver)
    const onLimit = driverSpec.nodeAllocatableUpdatePeriodSeconds ? () => this.plugins.updateLimit(source.driver) : undefined
    const publishContext = persistent && driverSpec.attachRequired !== false ? await attachments.acquire(state, source, onLimit) : {}
    const staging = plugin.supports('stage') ? described.staging : undefined
    const volume: Publication = { ...described, staging, driverSpec, publishContext }
    const record: MountRecord = { podUid: state.pod.metadata.uid ?? '', driver: source.driver, volumeId: source.volumeHandle, staging }
    const key = this.#host.sha256(target)
    if ((this.#records.get(key) ?? record).volumeId !== record.volumeId)
      throw new Error('an inline volume and a PersistentVolume of this pod have the same name')
    await this.#exclusively(record, async () => {
      const stage = staging && (await stageRequestOf(this.#parts, volume, plugin))
      if (stage) await this.#recorded(key, record, () => plugin.call('NodeStageVolume', stage))
      const publish = await publishRequestOf(this.#parts, volume, plugin)
      await this.#recorded(key, { ...record, target }, () => plugin.call('NodePublishVolume', publish))
      this.#published.set(key, volume)
    })
    if (persistent?.spec?.volumeMode === 'Block')
      await this.#parts.volumes.link(
        inPodDirectory(config, state.pod, devicePath('csi', persistent.metadata.name)),
        `${kubeletPath}/${target}`,
      )
    const readOnly = volume.readOnly || podVolume.persistentVolumeClaim?.readOnly === true
    return { hostPath: `${config.directory}/${target}`, readOnly, managed: needsOwnership(volume, plugin), mounted: true }
  }

  /** Call once the pod's containers have stopped. Its directory must stay until this has resolved. */
  async tearDown({ pod }: PodState): Promise<void> {
    const own = [...this.#records].filter(([, { podUid }]) => podUid === pod.metadata.uid)
    try {
      await Promise.all(own.map(([key, record]) => this.#exclusively(record, () => this.#undo(key))))
    } catch (error) {
      this.#parts.recorder.event(podReference(pod), 'Warning', 'FailedUnMount', `UnmountVolume.TearDown failed: ${messageOf(error)}`)
      throw error
    }
  }

  /** Starts to tear down the volumes of pods that this node no longer has. */
  removeOrphans(isKnown: (podUid: string) => boolean): void {
    const failed = (error: unknown) => this.#parts.context.log.debug('orphaned volume not unmounted', { error: messageOf(error) })
    for (const [key, record] of this.#records)
      if (!isKnown(record.podUid) && !this.#operations.has(volumeKey(record)))
        void this.#exclusively(record, () => this.#undo(key).catch(failed))
  }

  holds(podUid: string): boolean {
    return [...this.#records.values()].some((record) => record.podUid === podUid)
  }

  /** Whether the previous kubelet's mounts have all been taken over or undone. Until then, nothing may be detached. */
  isRecovered(): boolean {
    return [...this.#host.inherited.keys()].every((key) => this.#published.has(key) || !this.#records.has(key))
  }

  /** Publishes again for drivers with requiresRepublish, and completes resizes. */
  async refresh(): Promise<void> {
    await Promise.all([...this.#records].map(([key, record]) => this.#exclusively(record, () => this.#refresh(key))))
  }

  async #refresh(key: string): Promise<void> {
    const volume = this.#published.get(key)
    if (!volume) return
    const plugin = await this.plugins.get(volume.source.driver)
    const warn = (error: unknown) =>
      this.#parts.recorder.event(
        podReference(volume.pod),
        'Warning',
        'FailedMount',
        `Volume "${volume.source.volumeHandle}": ${messageOf(error)}`,
      )
    const republish = async () => plugin.call('NodePublishVolume', await publishRequestOf(this.#parts, volume, plugin))
    if (volume.driverSpec.requiresRepublish) await republish().catch(warn)
    if (!volume.persistent || volume.readOnly || !plugin.supports('expand')) return
    const grow = async (requiredBytes: number) => {
      const common = await commonFields(this.#parts, volume, plugin, volume.source.nodeExpandSecretRef)
      await plugin.call('NodeExpandVolume', { ...common, capacity: { requiredBytes } })
    }
    await completeResize(this.#parts, volume.pod, volume.persistent, 'resizer', grow)
  }

  /** A first call that the driver has refused needs no undoing, so the pod can be deleted even if the driver would refuse that too. */
  async #recorded(key: string, record: MountRecord, call: () => Promise<unknown>): Promise<void> {
    const before = this.#records.get(key)
    await this.#save(key, { ...before, ...record })
    try {
      await call()
    } catch (error) {
      if (!uncertainCodes.includes(codeOf(error) ?? '')) await this.#save(key, before)
      throw error
    }
  }

  async #undo(key: string): Promise<void> {
    const record = this.#records.get(key)
    if (!record) return
    this.#published.delete(key)
    const { volumeId, staging, target } = record
    const { call, root } = await this.plugins.get(record.driver)
    const ignoreDeleted = (error: unknown) => codeOf(error) === 'NotFound' || Promise.reject(error)
    if (target) {
      await call('NodeUnpublishVolume', { volumeId, targetPath: `${root}/${target}` }).catch(ignoreDeleted)
      await this.#host.prune(target)
    }
    if (staging && ![...this.#records.values()].some((other) => other !== record && other.staging === staging)) {
      await call('NodeUnstageVolume', { volumeId, stagingPath: `${root}/${staging}` }).catch(ignoreDeleted)
      await this.#host.prune(staging)
    }
    await this.#save(key, undefined)
  }

  async #save(key: string, record: MountRecord | undefined): Promise<void> {
    await this.#host.save(key, record)
    if (record) this.#records.set(key, record)
    else this.#records.delete(key)
  }

  async #exclusively(record: MountRecord, operation: () => Promise<void>): Promise<void> {
    const key = volumeKey(record)
    const own = this.#operations.get(key)?.then(operation, operation) ?? operation()
    this.#operations.set(key, own)
    await own.finally(() => this.#operations.get(key) === own && this.#operations.delete(key))
  }
}

const volumeKey = ({ driver, volumeId }: MountRecord): string => `${driver}^${volumeId}`
