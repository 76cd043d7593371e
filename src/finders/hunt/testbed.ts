/** What all runs of a hunt share, and how they wait for the cluster to become idle. */

import { type Clock, sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import type { Checkpoint } from '../../cluster/threads/handle/types.js'
import type { Started } from '../../cluster/threads/lifecycle.js'
import type { Cluster } from '../../cluster/threads/types.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import type { Hidden } from '../../faults/verdicts/hidden.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import { hasPodInTransit } from './explore/pods.js'
import type { FieldReader } from './fields.js'
import type { Observer } from './observer.js'
import type { OperatorNetwork } from './operator/network.js'
import type { Operator } from './operator.js'
import type { Settings } from './options.js'
import { hasPendingContainer } from './pending-containers.js'
import type { Launcher } from './ports.js'
import type { OutsideService } from './service/http.js'
import type { WorkQueues } from './work-queues.js'
import type { Workload } from './workload.js'

export interface Testbed {
  readonly launcher: Launcher
  readonly settings: Settings
  readonly workload: Workload
  readonly cluster: Cluster
  readonly system: Started
  readonly checkpoint: Checkpoint
  readonly clock: Clock
  readonly observer: Observer
  readonly operator: Operator
  /** Absent for an operator in pods, which have their own network. */
  readonly network?: OperatorNetwork
  readonly queues?: WorkQueues
  readonly service?: OutsideService | undefined
  readonly read: FieldReader
  /** For the report. */
  readonly notes: Set<string>
  readonly hidden: Hidden
  /** Waits for Troupe's own actors. False if they are still busy after some seconds, although no fault hinders them. */
  settle(signal: AbortSignal): Promise<boolean>
}

const tickMs = 20
/** After this much idle time, the operator is sampled less often. */
const longIdleMs = 1_000
const longTickMs = 100
/** Idle time counts on from here only when the last change has reached every watcher. */
const drainAfterMs = 100
/** Jobs compete for the CPUs, so an operator that mostly waits for one gets more time. */
const starvedTimeoutsMax = 3

/**
 * Waits until no compared field has changed for `neededMs()`, which is evaluated again after each change. Time counts only while the
 * operator is idle, so a slow machine makes the wait longer instead of cutting work short. Returns the longest pause between changes.
 * `isEnough` ends the wait even if the operator is busy.
 */
export async function untilIdle(testbed: Testbed, neededMs: () => number, signal: AbortSignal, isEnough = () => false): Promise<number> {
  const { observer, operator, clock, settings } = testbed
  const began = clock.monotonic()
  await observer.catchUp()
  let seen = observer.lastChange
  let progress = operator.progress
  let idleMs = 0
  let longestMs = 0
  let goalMs: number | undefined
  while (!isEnough()) {
    const stepMs = idleMs < longIdleMs ? tickMs : longTickMs
    await sleep(clock, stepMs, signal)
    const isLast = goalMs !== undefined && idleMs + stepMs >= goalMs
    const hasChanged = (): boolean => seen !== observer.lastChange || progress !== operator.progress
    let isBusy = hasChanged() || operator.isStarting() || operator.isBusy()
    if (!isBusy && (isLast || idleMs === drainAfterMs)) {
      const isSettled = await testbed.settle(signal)
      await observer.catchUp()
      isBusy = !isSettled || operator.isBusy()
    }
    if (hasChanged() || operator.isStarting()) {
      longestMs = Math.max(longestMs, idleMs)
      seen = observer.lastChange
      progress = operator.progress
      idleMs = 0
      goalMs = undefined
    } else if (!isBusy) {
      idleMs += stepMs
      goalMs ??= neededMs()
      if (idleMs >= goalMs) return longestMs
      continue
    }
    // A repair on a timer may come after a pause that is longer than the timeout.
    const timeouts = (clock.monotonic() - began - 2 * Math.max(idleMs, longestMs)) / settings.timeoutMs
    if (timeouts > 1 && (timeouts > starvedTimeoutsMax || !operator.isStarved())) throw notSettled(testbed, began)
  }
  return longestMs
}

/** False if the workload does not ask for this wait, no pod was starting or stopping, or some still are at the deadline. */
export async function untilPodsRest({ workload, observer, read, clock }: Testbed, deadline: number, signal: AbortSignal): Promise<boolean> {
  const isMoving = (): boolean => hasPodInTransit(observer.objects().filter((object) => object.kind === 'Event' || read(object)))
  if (!('steps' in workload && workload.waitsForPods && isMoving())) return false
  while (isMoving() && clock.monotonic() < deadline) await sleep(clock, 5 * tickMs, signal)
  return !isMoving()
}

/** False if no container was about to start or exit, or one still is at the deadline. */
export async function untilContainersRest({ observer, read, clock }: Testbed, deadline: number, signal: AbortSignal): Promise<boolean> {
  const isPending = (): boolean => {
    const latest = [...new Map(observer.events.map((event) => [event.key, event])).values()]
    const events = latest.filter(({ object }) => object.kind !== 'Pod' || read(object))
    return hasPendingContainer(events, clock.monotonic())
  }
  if (!isPending()) return false
  while (clock.monotonic() < deadline) {
    await sleep(clock, tickMs, signal)
    if (!isPending()) return true
  }
  return false
}

function notSettled({ operator, observer: { lastChange }, settings }: Testbed, began: number): CodedError {
  const limit = formatDuration(settings.timeoutMs)
  const options = { details: { isTimeout: true } }
  if (!operator.isConnected)
    return new CodedError(
      'OperatorFailed',
      `The operator sent no API request within ${limit}. It must read $KUBECONFIG, or be given {kubeconfig} as an argument. If it did connect to a cluster, that was another one, so check your own.`,
      options,
    )
  if (!lastChange || lastChange.timeMs < began + settings.timeoutMs / 2)
    return new CodedError('NotSettled', `The operator did not settle within ${limit}: it keeps computing or sending requests`, options)
  const { path } = lastChange
  const rule = `${lastChange.object.kind}${path ? `:${path}` : ''}`
  return new CodedError(
    'NotSettled',
    `The operator did not settle within ${limit}: ${describeObject(lastChange.object)} keeps changing. If that is intended, ignore "${rule}".`,
    options,
  )
}

export async function closeTestbed({ cluster, operator, network, service }: Omit<Testbed, 'workload'>): Promise<void> {
  await cluster
    .stop()
    .finally(() => operator.stop())
    .finally(() => service?.close())
  network?.share()
}
