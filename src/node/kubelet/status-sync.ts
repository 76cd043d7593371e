/**
 * Sends a pod's status to the API: only the newest, one request at a time, retried until it arrives. It patches, so that conditions
 * owned by others are left alone, and names the uid, so that a later pod of the same name is never touched. If someone else changes
 * the status, as the node controller does for a silent node, it is sent again (upstream's status manager, needsReconcile).
 */

import { exactJson } from '../../api/codec/exact-json.js'
import type { Pod, PodStatus } from '../../api/types/core-v1.js'
import { sleep, type Timer } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { compareResourceVersions, pods } from '../../client/resources.js'
import { isConflict, isNotFound, reasonOf } from '../../client/status-error.js'
import type { KubeletParts } from './parts.js'

export interface StatusSync {
  push(status: PodStatus): void
  /** Deletes the object once its last status has been sent; resolves when it is gone. Rejects when asking failed. */
  deleteObject(): Promise<void>
}

/** A new pod's ContainerCreating status is held back this long, so that a quick start costs one write instead of three. */
const creatingDelayMs = 500

export function createStatusSync({ context, client }: Pick<KubeletParts, 'context' | 'client'>, pod: () => Pod): StatusSync {
  let wanted: PodStatus | undefined
  let sentText = ''
  let sent: PodStatus | undefined = pod().status
  let running: Promise<void> | undefined
  /** The pod's resourceVersion when the last status had arrived. */
  let sentVersion = ''
  let delay: Timer | undefined

  /** Whether there is nobody to tell: no pod, or another one of the same name. A conflict alone does not say so. */
  async function isGone(): Promise<boolean> {
    const { name, namespace = '', uid } = pod().metadata
    try {
      return (await client.get(pods, name, { namespace })).metadata.uid !== uid
    } catch (error) {
      // A Pod of this name on another node is none of this node's: it may not be read.
      return isNotFound(error) || reasonOf(error) === 'Forbidden'
    }
  }

  /** Whether the API has been told otherwise since the status arrived there. */
  function isContradicted(status: PodStatus): boolean {
    const { metadata, status: shown } = pod()
    if (sentVersion === '' || compareResourceVersions(metadata.resourceVersion ?? '', sentVersion) <= 0) return false
    const differs = (status.conditions ?? []).some((own) => shown?.conditions?.find(({ type }) => type === own.type)?.status !== own.status)
    return differs || shown?.phase !== status.phase
  }

  async function send(): Promise<void> {
    while (wanted && !context.signal.aborted) {
      const status = wanted
      wanted = undefined
      const { name, namespace = '', uid, resourceVersion = '' } = pod().metadata
      try {
        // The newer of what the API answered last and what the informer has heard.
        const isHeard = sentVersion === '' || compareResourceVersions(resourceVersion, sentVersion) >= 0
        const before = isHeard ? { ...sent, ...pod().status } : (sent ?? {})
        const updated = await client.patch(
          pods,
          name,
          'strategic',
          { metadata: { uid }, status: withRemovals(status, before) },
          { namespace, subresource: 'status' },
        )
        sent = updated.status
        sentVersion = updated.metadata.resourceVersion ?? ''
        // The watch can deliver a later write before this response arrives.
        if (isContradicted(status)) wanted ??= status
      } catch (error) {
        if (
          isNotFound(error) ||
          reasonOf(error) === 'Invalid' ||
          ((isConflict(error) || reasonOf(error) === 'Forbidden') && (await isGone()))
        ) {
          context.log.debug('pod status dropped', { pod: name, error: messageOf(error) })
          continue
        }
        wanted ??= status
        await sleep(context.clock, 200, context.signal).catch(() => {})
      }
    }
    running = undefined
  }
  function flush(): void {
    delay?.cancel()
    delay = undefined
    if (wanted) running ??= send()
  }
  return {
    push(status) {
      const text = exactJson(status)
      if (text === sentText && (running || !isContradicted(status))) return
      sentText = text
      wanted = status
      const isCreating = !sent?.startTime && status.containerStatuses?.every(({ state }) => state?.waiting?.reason === 'ContainerCreating')
      if (isCreating && !running && status.phase === 'Pending') delay ??= context.clock.after(creatingDelayMs, flush)
      else flush()
    },
    async deleteObject() {
      await running
      const { name, namespace = '', uid } = pod().metadata
      try {
        await client.delete(pods, name, { namespace, gracePeriodSeconds: 0, ...(uid ? { preconditions: { uid } } : {}) })
      } catch (error) {
        if (!isNotFound(error) && !(isConflict(error) && (await isGone()))) throw error
      }
    },
  }
}

const optionalFields = ['reason', 'message', 'podIP'] as const
const mergedByIp = ['podIPs', 'hostIPs'] as const

/** The patch that also takes away what was there and is not any more. */
function withRemovals(status: PodStatus, before: PodStatus): Record<string, unknown> {
  const patch: Record<string, unknown> = { ...status }
  for (const field of optionalFields) if (before[field] !== undefined && status[field] === undefined) patch[field] = null
  // Conditions are merged by type, field by field: what one says no more has to be taken back.
  const conditions = status.conditions?.map((condition) => {
    const known = before.conditions?.find(({ type }) => type === condition.type)
    const gone = (['reason', 'message'] as const).filter((field) => known?.[field] !== undefined && condition[field] === undefined)
    return { ...condition, ...Object.fromEntries(gone.map((field) => [field, null])) }
  })
  const over = (before.conditions ?? []).filter(
    ({ type }) => type.startsWith('PodResize') && !status.conditions?.some((each) => each.type === type),
  )
  patch['conditions'] = [...(conditions ?? []), ...over.map(({ type }) => ({ type, $patch: 'delete' }))]
  for (const field of mergedByIp) {
    const gone = (before[field] ?? []).filter(({ ip }) => !(status[field] ?? []).some((each) => each.ip === ip))
    if (gone.length) patch[field] = [...(status[field] ?? []), ...gone.map(({ ip }) => ({ ip, $patch: 'delete' }))]
  }
  return patch
}
