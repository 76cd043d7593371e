/**
 * Writes the PodScheduled condition and nominatedNodeName of unscheduled pods, in the background so that cycles never wait. Pending updates
 * for a pod are merged, and one that changes nothing is skipped.
 */

import { rethrowInvariant } from '../../base/assert.js'
import { messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import { formatTime } from '../api/meta/time.js'
import type { PodInfo } from '../api/scheduling/pod-info.js'
import type { PodCondition } from '../api/types/core-v1.js'
import { versionOf, withCause } from '../client/causes.js'
import type { Client } from '../client/client.js'
import { pods } from '../client/resources.js'
import { isConflict, isNotFound } from '../client/status-error.js'
import { createWorkQueue } from '../client/workqueue.js'

const workers = 8

interface StatusUpdate {
  readonly reason?: string
  readonly message?: string
  /** '' clears the nomination, and undefined keeps it. */
  readonly nominatedNode?: string
}

export interface StatusWriter {
  /** Sets PodScheduled=False with the reason and message, and updates the nomination. */
  update(pod: PodInfo, change: StatusUpdate): void
}

export interface StatusWriterOptions {
  readonly context: Context
  readonly client: Client
  /** Returns the latest version of a pod. */
  readonly pod: (key: string) => PodInfo | undefined
}

export function createStatusWriter({ context, client, pod: newest }: StatusWriterOptions): StatusWriter {
  const queue = createWorkQueue(context.clock)
  context.activity.declare(queue.tasks, context.signal)
  const updates = new Map<string, { readonly uid: string; readonly change: StatusUpdate }>()
  context.signal.addEventListener('abort', () => queue.shutDown(), { once: true })

  async function write(key: string): Promise<void> {
    const wanted = updates.get(key)
    const pod = newest(key)
    updates.delete(key)
    if (!wanted || !pod || pod.uid !== wanted.uid || pod.pod.spec?.nodeName) return
    const status = statusPatch(pod, wanted.change, context.clock.now())
    if (!status) return
    try {
      const { name, namespace, uid } = pod
      await withCause(client, { read: versionOf(pods, pod.pod) }).patch(
        pods,
        name,
        'strategic',
        // The pod may be bound while this request is on its way.
        { metadata: { uid, resourceVersion: pod.pod.metadata.resourceVersion }, status },
        { namespace, subresource: 'status', signal: context.signal },
      )
      queue.forget(key)
    } catch (error) {
      rethrowInvariant(error)
      if (context.signal.aborted || isNotFound(error)) return
      if (!isConflict(error)) context.log.warn('cannot write pod status', { pod: key, error: messageOf(error) })
      if (!updates.has(key)) updates.set(key, wanted)
      queue.addRateLimited(key)
    }
  }
  async function work(): Promise<void> {
    for (let key = await queue.next(); key !== undefined; key = await queue.next()) {
      await write(key)
      queue.done(key)
    }
  }
  context.spawn('pod statuses', async () => {
    await Promise.all(Array.from({ length: workers }, work))
  })
  return {
    update({ key, uid }, change) {
      const before = updates.get(key)
      updates.set(key, { uid, change: before?.uid === uid ? { ...before.change, ...change } : change })
      queue.add(key)
    },
  }
}

/** Returns the status patch, or undefined if nothing changes. */
function statusPatch({ pod }: PodInfo, { reason, message, nominatedNode }: StatusUpdate, now: number): Record<string, unknown> | undefined {
  const patch: Record<string, unknown> = {}
  const known = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled')
  if (reason !== undefined && !(known?.status === 'False' && known.reason === reason && (known.message ?? '') === (message ?? ''))) {
    const condition: PodCondition = { type: 'PodScheduled', status: 'False', reason, message }
    if (known?.status !== 'False') condition.lastTransitionTime = formatTime(now)
    if (pod.metadata.generation !== undefined) condition.observedGeneration = pod.metadata.generation
    patch.conditions = [condition]
  }
  if (nominatedNode !== undefined && nominatedNode !== (pod.status?.nominatedNodeName ?? ''))
    patch.nominatedNodeName = nominatedNode === '' ? null : nominatedNode
  return Object.keys(patch).length === 0 ? undefined : patch
}
