/**
 * The steps after a node is chosen: Reserve and Permit, then the binding cycle (kube-scheduler schedule_one.go bindingCycle). Binding runs
 * concurrently with other pods' scheduling cycles, which see the pod as assumed on its node.
 *
 * Afterwards the pod is either bound and in the cache, or forgotten and requeued unless it was deleted.
 */

import { assert, InvariantError } from '../../base/assert.js'
import type { Clock } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { versionOf } from '../client/causes.js'
import { pods } from '../client/resources.js'
import type { Cache } from './cache.js'
import { bindCause } from './framework/cause.js'
import type { CycleState } from './framework/cycle-state.js'
import type { Framework } from './framework/runtime.js'
import { failed, isRejected, type Status, success } from './framework/status.js'
import type { QueuedPod, SchedulingQueue } from './queue.js'

export interface BindingOptions {
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly cache: Cache
  readonly queue: SchedulingQueue
  readonly bound: (entry: QueuedPod, node: string) => void
  /** Called when a pod was not bound, after its reservations are rolled back. */
  readonly failed: (entry: QueuedPod, status: Status) => void
}

export interface Placement {
  readonly framework: Framework
  readonly entry: QueuedPod
  readonly state: CycleState
  readonly node: string
}

/**
 * Assumes the pod on its node and runs Reserve and Permit, as the end of the scheduling cycle. On failure it rolls back and returns the
 * status.
 */
export function assumeAndReserve(options: Pick<BindingOptions, 'cache'>, placement: Placement): Status {
  const { framework, entry, state, node } = placement
  options.cache.assume(entry.pod, node)
  assert(options.cache.snapshot().get(node)?.pods.has(entry.pod.uid), 'later cycles see an assumed pod on its node')
  const reserved = framework.reserve(state, entry.pod, node)
  const status = reserved.code === 'Success' ? framework.permit(state, entry.pod, node) : reserved
  if (status.code === 'Success' || status.code === 'Wait') return success
  unreserve(options, placement)
  return status
}

/** Like assumeAndReserve(), but also reports and requeues a pod that fails. */
export function reserve(options: BindingOptions, placement: Placement): boolean {
  const status = assumeAndReserve(options, placement)
  if (status.code === 'Success') return true
  handleFailure(options, placement.entry, status)
  return false
}

/** Waits on Permit, then runs PreBind, Bind and PostBind. Rejects only on a bug. */
export async function bind(options: BindingOptions, placement: Placement): Promise<void> {
  const { framework, entry, state, node } = placement
  const { pod } = entry
  const permitted = await framework.permitted(pod.uid)
  if (permitted.code !== 'Success') return rollBack(options, placement, permitted)
  options.queue.done(entry)
  state.write(bindCause, { ...state.read(bindCause), trigger: entry.trigger, read: versionOf(pods, pod.pod) })
  const status = await attempt(options, async () => {
    const prepared = await framework.preBind(state, pod, node)
    return prepared.code === 'Success' ? await framework.bind(state, pod, node) : prepared
  })
  if (options.signal.aborted) return
  if (status.code !== 'Success') return rollBack(options, placement, status)
  options.cache.bound(pod.uid, options.clock.monotonic())
  options.bound(entry, node)
  framework.postBind(state, pod, node)
}

async function attempt({ signal }: BindingOptions, run: () => Promise<Status>): Promise<Status> {
  try {
    return await run()
  } catch (error) {
    if (error instanceof InvariantError && !signal.aborted) throw error
    return failed(messageOf(error))
  }
}

/** Undoes assumeAndReserve(). */
export function unreserve({ cache }: Pick<BindingOptions, 'cache'>, { framework, entry, state, node }: Placement): void {
  framework.unreserve(state, entry.pod, node)
  cache.forget(entry.pod.uid)
}

function rollBack(options: BindingOptions, placement: Placement, status: Status): void {
  unreserve(options, placement)
  handleFailure(options, placement.entry, status)
}

function handleFailure(options: BindingOptions, entry: QueuedPod, status: Status): void {
  const { pod } = entry
  assert(status.code !== 'Success' && !options.cache.isAssumed(pod.uid), 'a pod that was not bound gives up its node')
  options.failed(entry, status)
  // For other pods, this is the same as an assigned pod leaving the node.
  options.queue.move({ type: 'AssignedPod', action: 'Delete', old: pod.pod }, isRejected(status) ? pod.uid : undefined)
}
