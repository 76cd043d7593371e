/** The kubelet's side of attaching: it reports status.volumesInUse, and holds pods back until their volumes are attached. */

import { rethrowInvariant } from '../../../base/assert.js'
import { asTimer } from '../../../base/clock.js'
import type { Context } from '../../../kernel/context.js'
import { attachmentName, type CsiVolumeId, uniqueVolumeName } from '../../api/volumes/attachment.js'
import type { Client } from '../../client/client.js'
import { pollUntil } from '../../client/poll.js'
import { keyOf, nodes, volumeAttachments } from '../../client/resources.js'
import type { PodState } from './pod-state.js'

const attachTimeoutMs = 120_000
const pollMs = { firstMs: 25, maxMs: 1_000 }
/** The gRPC status code. */
const resourceExhausted = 8

/** Fails the pod, so that its controller creates one that can go to another node. */
export class AttachLimitError extends Error {}

interface AttachmentParts {
  readonly context: Context
  readonly client: Client
  readonly node: string
  /** Requests an update of the Node's status. */
  readonly changed: () => void
}

export class Attachments {
  readonly #parts: AttachmentParts
  /** Unique volume names by pod UID. */
  readonly #used = new Map<string, Set<string>>()
  /** What the previous kubelet reported. Its containers may still run. */
  #inherited: readonly string[] | undefined
  #reported: readonly string[] = []

  constructor(parts: AttachmentParts) {
    this.#parts = parts
  }

  /** The next value of status.volumesInUse. */
  report(current: readonly string[] = []): string[] {
    this.#inherited ??= current
    this.#reported = [...new Set([...this.#inherited, ...[...this.#used.values()].flatMap((names) => [...names])])].sort()
    return [...this.#reported]
  }

  get hasInherited(): boolean {
    return Boolean(this.#inherited?.length)
  }

  /** Drops the previous kubelet's report once every pod with a sandbox has acquired its volumes again. */
  reconstruct(states: readonly PodState[]): void {
    if (!this.hasInherited || states.some(mayUseUnknownVolumes)) return
    this.#inherited = []
    this.#parts.changed()
  }

  /**
   * Marks the volume as in use until release(), and waits for it to be attached. Returns the attacher's metadata. With `onLimit`, a node
   * that has no room for the volume ends the wait: it is called, and AttachLimitError is thrown.
   */
  async acquire(state: PodState, volume: CsiVolumeId, onLimit?: () => Promise<void>): Promise<Readonly<Record<string, string>>> {
    const { context, client, node, changed } = this.#parts
    const name = uniqueVolumeName(volume)
    const uid = state.pod.metadata.uid ?? ''
    this.#used.set(uid, (this.#used.get(uid) ?? new Set<string>()).add(name))
    if (!this.#reported.includes(name)) changed()
    const deadline = context.clock.monotonic() + attachTimeoutMs
    const purpose = { ...asTimer(`attaching a volume of pod ${keyOf(state.pod)}`), dueAt: deadline }
    await pollUntil({ context, resource: nodes, ...pollMs, purpose }, async () => {
      if (await this.#isAttached(name)) return true
      if (state.ending) throw new Error('the pod was stopped before the volume was attached')
      if (onLimit && (await this.#isExhausted(volume))) {
        await onLimit()
        throw new AttachLimitError(`Node has reached its volume attachment limit, rejecting pod. unattached volumes=[${name}]`)
      }
      if (context.clock.monotonic() > deadline) throw new Error(`timed out waiting for ${name} to be attached to node "${node}"`)
      return false
    })
    return (await client.get(volumeAttachments, attachmentName(volume, node))).status?.attachmentMetadata ?? {}
  }

  /** Call once the pod's containers have stopped and its volumes are unmounted. */
  release(podUid: string): void {
    if (this.#used.delete(podUid)) this.#parts.changed()
  }

  async #isExhausted(volume: CsiVolumeId): Promise<boolean> {
    const { client, node } = this.#parts
    // Until the VolumeAttachment exists, the Node authorizer refuses the request.
    const attachment = await client.get(volumeAttachments, attachmentName(volume, node)).catch(rethrowInvariant)
    return attachment?.status?.attachError?.errorCode === resourceExhausted && !attachment.metadata.deletionTimestamp
  }

  async #isAttached(volume: string): Promise<boolean> {
    // A report without the volume may still be on its way to the API server.
    if (!this.#reported.includes(volume)) return false
    const { volumesInUse = [], volumesAttached = [] } = (await this.#parts.client.get(nodes, this.#parts.node)).status ?? {}
    return volumesInUse.includes(volume) && volumesAttached.some(({ name }) => name === volume)
  }
}

function mayUseUnknownVolumes({ pod, sandbox, volumes, cleanup }: PodState): boolean {
  const hasClaims = (pod.spec?.volumes ?? []).some((volume) => volume.persistentVolumeClaim ?? volume.ephemeral)
  return hasClaims && sandbox === 'ready' && volumes !== 'ready' && cleanup !== 'done'
}
