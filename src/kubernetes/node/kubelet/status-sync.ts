/**
 * Writes a pod's status to the API. Only the newest status is sent, one request at a time, with retries. It is sent as a patch, to preserve
 * conditions that others own, and includes the UID, so that it never affects a later pod of the same name. If another writer changes the
 * status, as the node controller does for an unresponsive node, it is sent again (upstream's status manager, needsReconcile).
 */

import { assert, rethrowInvariant } from '../../../base/assert.js'
import { asTimer, asWork, sleep, type Timer } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { exactJson } from '../../api/codec/exact-json.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Pod, PodStatus } from '../../api/types/core-v1.js'
import { versionOf, withCause } from '../../client/causes.js'
import type { Client } from '../../client/client.js'
import { compareResourceVersions, keyOf, pods } from '../../client/resources.js'
import { isConflict, isNotFound, reasonOf } from '../../client/status-error.js'
import { reportedStatus } from './gated-features.js'
import type { KubeletParts } from './parts.js'

export interface StatusSync {
  push(status: PodStatus): void
  /** Resolves when the last status has been sent. */
  flushed(): Promise<void>
  /** Deletes the pod's object after its last status has been sent. Rejects if the request fails. */
  deleteObject(): Promise<void>
}

/** A new pod's ContainerCreating status is held back this long, so that a quick start costs one write instead of three. */
const creatingDelayMs = 500
/** The size of a pod's spec and status from which a failed write is repeated only at upstream's period. */
const largeCharacters = 256 * 1024
const largeRetryMs = 10_000

export function createStatusSync(
  { context, client, config }: Pick<KubeletParts, 'context' | 'client' | 'config'>,
  pod: () => Pod,
  removed: AbortSignal,
): StatusSync {
  let pending: PodStatus | undefined
  let sentText = ''
  let sent: PodStatus | undefined = pod().status
  /** What the failed writes since then may have stored. */
  let unsure: PodStatus | undefined
  let running: Promise<void> | undefined
  let isSending = false
  /** The pod's resourceVersion after the last successful status write. */
  let sentVersion = ''
  let delay: Timer | undefined
  const describe = (): string => `reporting the status of pod ${keyOf(pod())}`
  removed.addEventListener('abort', () => delay?.cancel(), { once: true })

  async function send(): Promise<void> {
    assert(!isSending, 'statuses are sent one at a time, so that none overtakes a newer one')
    isSending = true
    while (pending && !context.signal.aborted && !removed.aborted) {
      const status = pending
      pending = undefined
      const { name, namespace = '', uid, resourceVersion = '' } = pod().metadata
      try {
        // Diff against the newer of the last response and the informer's copy.
        const isInformerCurrent = sentVersion === '' || compareResourceVersions(resourceVersion, sentVersion) >= 0
        const before = isInformerCurrent ? { ...sent, ...pod().status } : (sent ?? {})
        const cause = { read: versionOf(pods, pod()), fields: decidingFields(status, before), reason: statusReason(status) }
        const updated = await withCause(client, cause).patch(
          pods,
          name,
          'strategic',
          { metadata: { uid }, status: withRemovals(status, unsure ? united(before, unsure) : before) },
          { namespace, subresource: 'status' },
        )
        sent = updated.status
        unsure = undefined
        sentVersion = updated.metadata.resourceVersion ?? ''
        // The watch can deliver a later write before this response arrives.
        if (isOverwritten(status, sentVersion, pod())) pending ??= status
      } catch (error) {
        rethrowInvariant(error)
        if (
          isNotFound(error) ||
          reasonOf(error) === 'Invalid' ||
          ((isConflict(error) || reasonOf(error) === 'Forbidden') && (await isGone(client, pod())))
        ) {
          context.log.debug('pod status dropped', { pod: name, error: messageOf(error) })
          continue
        }
        pending ??= status
        unsure = united(unsure ?? {}, status)
        if (exactJson([pod().spec, status]).length > largeCharacters) {
          postpone(error)
          break
        }
        await sleep(context.clock, 200, removed, asWork(describe())).catch(() => {})
      }
    }
    assert(!pending || delay || context.signal.aborted || removed.aborted, 'a status that was not sent has a timer')
    isSending = false
    running = undefined
  }
  /** A pod with thousands of containers outgrows the store's limit for an object. Its status must not hold up its deletion. */
  function postpone(error: unknown): void {
    context.log.warn('Cannot report the status of a large pod; retrying', { pod: keyOf(pod()), error: messageOf(error) })
    delay?.cancel()
    delay = context.clock.after(largeRetryMs, flush, asTimer(describe()))
  }
  function flush(): void {
    delay?.cancel()
    delay = undefined
    if (pending) running ??= send().catch((error: unknown) => context.crash(error))
  }
  return {
    push(full) {
      const status = reportedStatus(full, config)
      const text = exactJson(status)
      if (text === sentText && (running || !isOverwritten(status, sentVersion, pod()))) return
      sentText = text
      pending = status
      const isCreating = !sent?.startTime && status.containerStatuses?.every(({ state }) => state?.waiting?.reason === 'ContainerCreating')
      const isStopping = config.skipsLastStatuses && pod().metadata.deletionTimestamp !== undefined
      if (!running && (isStopping || (isCreating && status.phase === 'Pending')))
        delay ??= context.clock.after(creatingDelayMs, flush, { kind: 'container', what: describe() })
      else flush()
      assert(!pending || running || delay, 'a new status is being sent, or has a timer')
    },
    async flushed() {
      flush()
      await running
    },
    async deleteObject() {
      if (config.skipsLastStatuses && !pod().metadata.finalizers?.length) pending = undefined
      flush()
      await running
      await deletePod(client, pod())
    },
  }
}

/** Reports whether the pod was deleted or replaced by another of the same name. A conflict alone does not prove that. */
async function isGone(client: Client, pod: Pod): Promise<boolean> {
  const { name, namespace = '', uid } = pod.metadata
  try {
    return (await client.get(pods, name, { namespace })).metadata.uid !== uid
  } catch (error) {
    rethrowInvariant(error)
    if (reasonOf(error) !== 'Forbidden') return isNotFound(error)
    // A 403 can mean that the name now belongs to a pod on another node, but it has other causes too. This node's own pods show which.
    const fieldSelector = `spec.nodeName=${pod.spec?.nodeName},metadata.name=${name}`
    return client.list(pods, { namespace, fieldSelector }).then(
      ({ items }) => !items.some(({ metadata }) => metadata.uid === uid),
      () => false,
    )
  }
}

/** Reports whether another writer has changed the phase or a condition since the last status write. */
function isOverwritten(status: PodStatus, sentVersion: string, { metadata, status: current }: Pod): boolean {
  if (sentVersion === '' || compareResourceVersions(metadata.resourceVersion ?? '', sentVersion) <= 0) return false
  const differs = (status.conditions ?? []).some((own) => current?.conditions?.find(({ type }) => type === own.type)?.status !== own.status)
  return differs || current?.phase !== status.phase
}

async function deletePod(client: Client, pod: Pod): Promise<void> {
  const { name, namespace = '', uid } = pod.metadata
  try {
    const cause = { read: versionOf(pods, pod), fields: [deletionField], reason: 'its containers had stopped' }
    await withCause(client, cause).delete(pods, name, {
      namespace,
      gracePeriodSeconds: 0,
      ...(uid ? { preconditions: { uid } } : {}),
    })
  } catch (error) {
    if (!isNotFound(error) && !(isConflict(error) && (await isGone(client, pod)))) throw error
  }
}

/** The reason for `troupe why`. It has no messages, because they can quote a container's output. */
function statusReason({ reason, initContainerStatuses = [], containerStatuses = [] }: PodStatus): string | undefined {
  if (reason) return reason
  for (const { name, state } of [...initContainerStatuses, ...containerStatuses]) {
    if (state?.terminated?.exitCode) return `container ${name} exited with code ${state.terminated.exitCode}`
    if (state?.waiting?.reason && state.waiting.reason !== 'PodInitializing') return `container ${name} was in ${state.waiting.reason}`
  }
  return undefined
}

const deletionField = 'metadata.deletionTimestamp'

/** The fields of a pod that can explain its new status. A later toleration, for example, does not explain a container's exit. */
function decidingFields(status: PodStatus, before: PodStatus): string[] {
  if (status.reason === 'DeadlineExceeded') return ['spec.activeDeadlineSeconds']
  if (!semanticallyEqual(status.ephemeralContainerStatuses, before.ephemeralContainerStatuses))
    return ['spec.ephemeralContainers', deletionField]
  return ['spec.nodeName', 'spec.containers', 'spec.initContainers', 'spec.resources', deletionField]
}

const optionalFields = ['reason', 'message', 'podIP', 'containerStatuses', 'initContainerStatuses'] as const
const mergedByIp = ['podIPs', 'hostIPs'] as const

/** Returns a status with every field, condition and address that either has. */
function united(a: PodStatus, b: PodStatus): PodStatus {
  const merged = <T>(key: keyof T, ...lists: (readonly T[] | undefined)[]): T[] => {
    const byKey = new Map<unknown, T>()
    for (const item of lists.flatMap((list) => list ?? [])) byKey.set(item[key], { ...byKey.get(item[key]), ...item })
    return [...byKey.values()]
  }
  return { ...a, ...b, conditions: merged('type', a.conditions, b.conditions), podIPs: merged('ip', a.podIPs, b.podIPs) }
}

/** Returns a patch that sets the status and deletes what `before` had and the status lacks. */
function withRemovals(status: PodStatus, before: PodStatus): Record<string, unknown> {
  const patch: Record<string, unknown> = { ...status }
  for (const field of optionalFields) if (before[field] !== undefined && status[field] === undefined) patch[field] = null
  // Conditions are merged by type and field by field, so a dropped reason or message needs an explicit null.
  const conditions = status.conditions?.map((condition) => {
    const known = before.conditions?.find(({ type }) => type === condition.type)
    const gone = (['reason', 'message'] as const).filter((field) => known?.[field] !== undefined && condition[field] === undefined)
    return { ...condition, ...Object.fromEntries(gone.map((field) => [field, null])) }
  })
  const finishedResizes = (before.conditions ?? []).filter(
    ({ type }) => type.startsWith('PodResize') && !status.conditions?.some((each) => each.type === type),
  )
  patch['conditions'] = [...(conditions ?? []), ...finishedResizes.map(({ type }) => ({ type, $patch: 'delete' }))]
  for (const field of mergedByIp) {
    const gone = (before[field] ?? []).filter(({ ip }) => !(status[field] ?? []).some((each) => each.ip === ip))
    if (gone.length) patch[field] = [...(status[field] ?? []), ...gone.map(({ ip }) => ({ ip, $patch: 'delete' }))]
  }
  return patch
}
