/** Decides whether the objects that set up a test are ready, and whether they can still become ready. */
import { conditionIs, findCondition } from '../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Event, Pod } from '../../kubernetes/api/types/core-v1.js'
import { describeObject, groupKindOf } from './invariants/cluster-state.js'
import { ofKind } from './invariants/kinds.js'
import { unconverged } from './invariants/kubernetes/convergence.js'
import { containersOf, describeProblem, hasCompleted } from './invariants/pod-health.js'

export interface Unready {
  readonly message: string
  /** True if the object has failed permanently, so that waiting longer is useless. */
  readonly isFinal?: boolean
}

const waitAnnotation = 'troupe.dev/wait'

/** Whether the set-up waits for an object: a workload, pod or Job, unless it is a suspended Job or has `troupe.dev/wait: "false"`. */
export function isAwaited(object: KubeObject): boolean {
  if (object.metadata.annotations?.[waitAnnotation] === 'false' || ofKind('batch/Job', object)?.spec?.suspend) return false
  return object.apiVersion === 'apps/v1' || ['Pod', 'batch/Job'].includes(groupKindOf(object))
}

/** Returns why an applied object is not ready, or undefined if it is ready. `current` is its latest version, or undefined if it is gone. */
export function whyUnready(applied: KubeObject, current: KubeObject | undefined, events: readonly Event[]): Unready | undefined {
  const name = describeObject(applied)
  if (!current) {
    // ttlSecondsAfterFinished can delete a Job before its last status is seen.
    const own = events.filter(({ involvedObject }) => involvedObject.uid === applied.metadata.uid)
    if (own.some(({ reason }) => reason === 'Completed')) return undefined
    const warning = own.findLast(({ type, reason }) => type === 'Warning' && reason !== 'FailedCreate')
    return warning ? { message: `${name} failed: ${warning.message}`, isFinal: true } : { message: `${name} was deleted` }
  }
  const pod = ofKind('Pod', current)
  const job = ofKind('batch/Job', current)
  if (pod) {
    const isDone = conditionIs(pod.status?.conditions, 'Ready', 'True') || hasCompleted(pod)
    return isDone ? undefined : { message: describeProblem(pod), isFinal: pod.status?.phase === 'Failed' }
  }
  if (job) {
    const failed = findCondition(job.status?.conditions, 'Failed')
    if (failed?.status === 'True') return { message: `${name} failed: ${failed.message}`, isFinal: true }
    const message = `${name} has not completed (if it should keep running, annotate it with ${waitAnnotation}: "false")`
    return conditionIs(job.status?.conditions, 'Complete', 'True') ? undefined : { message }
  }
  const lack = unconverged(current)
  return lack ? { message: `${name} is not ready: ${lack}` } : undefined
}

/** The error that keeps a pod from starting. Undefined if it only needs time. */
export function obstacleOf(pod: Pod): string | undefined {
  const scheduled = findCondition(pod.status?.conditions, 'PodScheduled')
  if (scheduled?.reason === 'Unschedulable') return `pod ${pod.metadata.name} cannot be scheduled: ${scheduled.message}`
  const broken = containersOf(pod).find(({ state: { waiting, terminated } = {} }) =>
    waiting ? !['ContainerCreating', 'PodInitializing'].includes(waiting.reason ?? '') : terminated?.exitCode,
  )
  return broken && [describeProblem(pod), broken.state?.waiting?.message ?? []].flat().join(': ')
}

/** Returns the latest FailedCreate Event of each owner that has created nothing since. `events` must be ordered by their last change. */
export function refusalsIn(events: readonly Event[]): Event[] {
  const creations = events.filter(({ reason }) => reason === 'FailedCreate' || reason === 'SuccessfulCreate')
  return [...new Map(creations.map((one) => [one.involvedObject.uid, one])).values()].filter(({ type }) => type === 'Warning')
}
