/** Runs the operator through successive versions of the sample, and records the cluster after each. */

import { sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { NamespaceOptions } from '../../../cluster/threads/handle/options.js'
import { mergePatchOf } from '../../../faults/verdicts/merge-patch.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { connectionErrorsOf, unansweredOf } from '../connection-errors.js'
import { Run } from '../run.js'
import { type Testbed, untilIdle } from '../testbed.js'
import type { Step } from '../workload.js'
import { hasPodInTransit, podsBlockingRollback } from './pods.js'
import { isRejection, type Subject } from './subject.js'

/** One state of the sample in a trial. */
export interface Version {
  readonly description: string
  /** Absent to delete the object. */
  readonly object?: Unstructured
  /** How much longer to wait once the cluster is at rest. The wait ends early when `isEnough` holds. */
  readonly patienceMs?: number
  isEnough?(snapshot: Snapshot): boolean
}

export interface Snapshot {
  readonly objects: readonly KubeObject[]
  /** Whether the API server rejected a write of the operator as invalid since the previous version. */
  readonly hasInvalidWrite: boolean
  /** The failed connections in the operator's last lines of output, if pods are simulated. */
  readonly connectionErrors: readonly string[]
  /** The resources whose status may be stale, because the operator could not reach their application. See Unanswered. */
  readonly cutOff?: readonly string[] | undefined
}

export interface Trial {
  readonly run: Run
  /** The cluster before the first version. */
  readonly start: readonly KubeObject[]
  /** One for each version, until one was rejected or the run failed. */
  readonly snapshots: readonly Snapshot[]
  /** Why the API server or a webhook rejected a version, if one did. */
  readonly rejection: string | undefined
  /** Pods were still starting or stopping when a snapshot was taken. */
  readonly isUnfinished: boolean
  /** Whether hunt deleted pods that blocked a StatefulSet's rollback. */
  readonly hasForcedRollback: boolean
  /** Why the run ended early. */
  readonly error: string | undefined
  /** Whether the run ended early after the operator had waited for a CPU for longer than it ran. */
  readonly isStarved: boolean
  /** The latest time within any version's `patienceMs` at which an object still changed. */
  readonly lateMs: number
}

const pollMs = 50
/** The steps do the waiting, so the run need not. */
const runSettleMs = 40

export async function runTrial(testbed: Testbed, subject: Subject, settleMs: number, versions: readonly Version[]): Promise<Trial> {
  const { observer, clock } = testbed
  const snapshots: Snapshot[] = []
  const result = {
    start: [] as readonly KubeObject[],
    rejection: undefined as string | undefined,
    isUnfinished: false,
    hasForcedRollback: false,
    isStarved: false,
    lateMs: 0,
  }
  async function step(
    { object, patienceMs = 0, isEnough }: Version,
    previous: Unstructured | undefined,
    options: NamespaceOptions,
  ): Promise<void> {
    if (result.rejection !== undefined) return
    if (!previous) result.start = observer.objects()
    const offset = run.timeline.length
    result.rejection = await write(testbed, subject, [previous, object], options)
    if (result.rejection !== undefined) return
    let snapshot = await snapshotAtRest(offset)
    const began = clock.monotonic()
    while (!isEnough?.(snapshot) && clock.monotonic() < began + patienceMs) {
      const hasChanged = await untilChange(testbed, began + patienceMs, run.signal)
      if (hasChanged) result.lateMs = Math.max(result.lateMs, clock.monotonic() - began)
      snapshot = await snapshotAtRest(offset)
    }
    snapshots.push(snapshot)
  }
  async function snapshotAtRest(offset: number): Promise<Snapshot> {
    const outcome = await settle(testbed, settleMs, run.signal).catch((error: unknown) => {
      result.isStarved = codeOf(error) === 'NotSettled' && testbed.operator.isStarved()
      throw error
    })
    result.isUnfinished ||= outcome.isUnfinished
    result.hasForcedRollback ||= outcome.hasForcedRollback
    const hasInvalidWrite = run.timeline.slice(offset).some(({ status }) => status === 400 || status === 422)
    return {
      objects: observer.objects(),
      hasInvalidWrite,
      connectionErrors: connectionErrorsOf(testbed),
      cutOff: unansweredOf(testbed)?.cutOff,
    }
  }
  const steps = versions.map(
    (version, i): Step => ({
      description: version.description,
      names: [subject.object.metadata.name],
      run: (_, options) => step(version, versions[i - 1]?.object, options),
    }),
  )
  const run: Run = new Run({ ...testbed, workload: { steps } }, { settleMs: runSettleMs, isTolerant: true })
  await run.execute()
  const isCutShort = snapshots.length < versions.length && result.rejection === undefined
  const error = isCutShort ? (run.failures[0]?.message ?? 'the run ended early') : undefined
  return { ...result, run, snapshots, error }
}

/** Creates, updates or deletes the resource. Returns the reason if that is rejected. */
async function write(
  { cluster }: Testbed,
  subject: Subject,
  [previous, object]: readonly (Unstructured | undefined)[],
  options: NamespaceOptions,
): Promise<string | undefined> {
  try {
    if (!object) await cluster.delete(subject.object, { ...options, wait: false })
    else if (previous) await cluster.client.patch(object, mergePatchOf(previous, object), options)
    else await cluster.apply([...subject.others, object], options)
    return undefined
  } catch (error) {
    if (!isRejection(error)) throw error
    return messageOf(error)
  }
}

/** Resolves with true when any object changes, and with false at the deadline. */
async function untilChange({ observer, clock }: Testbed, deadline: number, signal: AbortSignal): Promise<boolean> {
  const seen = observer.lastChange
  while (seen === observer.lastChange && clock.monotonic() < deadline) await sleep(clock, pollMs, signal)
  return seen !== observer.lastChange
}

/** Waits until the operator is idle and no pod is starting or stopping. It deletes the pods that block a StatefulSet's rollback. */
async function settle(testbed: Testbed, idleMs: number, signal: AbortSignal): Promise<Pick<Trial, 'isUnfinished' | 'hasForcedRollback'>> {
  const { cluster, observer, clock, settings } = testbed
  const deadline = clock.monotonic() + settings.timeoutMs
  let hasForcedRollback = false
  const isInTransit = (): boolean => hasPodInTransit(observer.objects())
  while (clock.monotonic() < deadline + idleMs) {
    await untilIdle(testbed, () => idleMs, signal, isInTransit)
    const blocking = isInTransit() ? undefined : podsBlockingRollback(observer.objects())
    if (blocking?.length === 0) return { isUnfinished: false, hasForcedRollback }
    hasForcedRollback ||= blocking !== undefined
    for (const pod of blocking ?? [])
      await cluster.client
        .delete(pod, { signal })
        .catch((error: unknown) => (codeOf(error) === 'NotFound' ? undefined : Promise.reject(error)))
    await sleep(clock, pollMs, signal)
  }
  return { isUnfinished: true, hasForcedRollback }
}
