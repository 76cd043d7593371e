/**
 * One step of a StatefulSet, as a function of what is observed (pkg/controller/statefulset/stateful_set_control.go). Pods are
 * made from the first ordinal up, taken away from the last down and replaced from the last down:
 *
 *   OrderedReady ──> one at a time; each waits for the one before it to be available
 *   Parallel ──────> all that are missing or too many at once; updates still go one by one
 *
 * Invariant: a pod is made only when none of its name is there, so that there is at most one of each identity.
 */
import { scaledValue } from '../../api/meta/int-or-string.js'
import type { ControllerRevision, StatefulSet, StatefulSetStatus } from '../../api/types/apps-v1.js'
import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import { availableInMs, isPodAvailable, isPodReady, isPodTerminal } from '../framework/pods.js'
import { templateOf } from '../framework/revisions.js'
import { claimsFor, isInRange, ordinalOf, podFor, repairOf, replicasOf, revisionOf, startOrdinal } from './identity.js'
import { isLeftOver, ownersToSet } from './retention.js'

export interface Observed {
  readonly set: StatefulSet
  /** Those it controls, by whatever name. */
  readonly pods: readonly Pod[]
  readonly current: ControllerRevision
  readonly update: ControllerRevision
  /** A claim of the set's namespace. */
  readonly claimOf: (name: string) => PersistentVolumeClaim | undefined
  readonly now: number
}

export type Step =
  /** With the claims it lacks. */
  | { readonly type: 'create'; readonly pod: Pod; readonly ordinal: number }
  | { readonly type: 'delete'; readonly pod: Pod }
  /** A pod that waits lacks claims. */
  | { readonly type: 'claims'; readonly pod: Pod; readonly ordinal: number }
  /** Labels, volumes or the owners of claims are not what they should be. */
  | { readonly type: 'repair'; readonly pod: Pod; readonly ordinal: number }
  /** A pod that is to go: its claims go with it, or stay. */
  | { readonly type: 'release'; readonly pod: Pod; readonly ordinal: number }

export interface Plan {
  /** What may be done side by side, stage after stage; none is begun after a failure. */
  readonly stages: readonly (readonly Step[])[]
  readonly status: StatefulSetStatus
  readonly againAfterMs?: number
}

interface Member {
  readonly ordinal: number
  /** Undefined: to be made. */
  readonly pod: Pod | undefined
}

/** A member that there is. */
interface Found extends Member {
  readonly pod: Pod
}

export function planStatefulSet(observed: Observed): Plan {
  const { set, pods } = observed
  const found = pods.flatMap((pod): Found[] => {
    const ordinal = ordinalOf(set, pod)
    return ordinal === undefined ? [] : [{ pod, ordinal }]
  })
  const byOrdinal = new Map(found.map(({ ordinal, pod }) => [ordinal, pod]))
  const members: Member[] = Array.from({ length: replicasOf(set) }, (_, i) => {
    const ordinal = startOrdinal(set) + i
    return { ordinal, pod: byOrdinal.get(ordinal) }
  })
  const surplus = found.filter(({ ordinal }) => !isInRange(set, ordinal)).sort((a, b) => b.ordinal - a.ordinal)
  const status = statusOf(observed)
  if (set.metadata.deletionTimestamp) return finish(observed, [], status)
  const isOrdered = set.spec?.podManagementPolicy !== 'Parallel'
  const stages = isOrdered ? inOrder(observed, members, surplus) : atOnce(observed, members, surplus)
  if (!stages.settled) return finish(observed, stages.steps, status)
  const outdated = outdatedPods(observed, members)
  const updated = { ...status, currentReplicas: Math.max(0, (status.currentReplicas ?? 0) - outdated.length) }
  return finish(observed, [...stages.steps, ...outdated.map((pod): Step[] => [{ type: 'delete', pod }])], updated)
}

interface Stages {
  readonly steps: readonly (readonly Step[])[]
  /** Nothing is missing or too many that would have to wait: pods of old revisions may be replaced. */
  readonly settled: boolean
}

function inOrder(observed: Observed, members: readonly Member[], surplus: readonly Found[]): Stages {
  const { set, now } = observed
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const isAvailable = (pod: Pod) => isRunningAndReady(pod) && isPodAvailable(pod, minReadySeconds, now)
  const steps: Step[][] = []
  for (const member of members) {
    steps.push(...careFor(observed, member).map((step) => [step]))
    const { pod } = member
    // Whoever comes after it waits.
    if (!pod || isPodTerminal(pod) || pod.metadata.deletionTimestamp || !isAvailable(pod)) return { steps, settled: false }
  }
  for (const one of surplus) if (hasWrongOwners(observed, one.pod, one.ordinal)) steps.push([{ type: 'release', ...one }])
  const [next] = surplus
  if (!next) return { steps, settled: true }
  // All members are available here, so the first that is not is the lowest of the surplus.
  const firstUnavailable = [...surplus].reverse().find(({ pod }) => isUnavailable(pod, minReadySeconds, now))
  const mayGo = !next.pod.metadata.deletionTimestamp && (isAvailable(next.pod) || next === firstUnavailable)
  if (mayGo) steps.push([{ type: 'delete', pod: next.pod }])
  return { steps, settled: false }
}

function atOnce(observed: Observed, members: readonly Member[], surplus: readonly Found[]): Stages {
  const steps: Step[][] = [
    members.flatMap((member) => careFor(observed, member)),
    surplus.filter(({ pod, ordinal }) => hasWrongOwners(observed, pod, ordinal)).map((one) => ({ type: 'release', ...one })),
    surplus.filter(({ pod }) => !pod.metadata.deletionTimestamp).map(({ pod }) => ({ type: 'delete', pod })),
  ]
  return { steps: steps.filter(({ length }) => length > 0), settled: true }
}

/** What one member needs now, whatever the others do. */
function careFor(observed: Observed, { pod, ordinal }: Member): Step[] {
  const { set, claimOf } = observed
  if (!pod) {
    const made = newPod(observed, ordinal)
    const hasLeftOver = claimsFor(set, ordinal).some(({ claim }) => {
      const there = claimOf(claim.metadata.name)
      return there !== undefined && isLeftOver(there, set, made)
    })
    return hasLeftOver ? [] : [{ type: 'create', pod: made, ordinal }]
  }
  // One that has ended is made anew whatever its end was: an eviction or a reboot is told by nothing else.
  if (isPodTerminal(pod)) return pod.metadata.deletionTimestamp ? [] : [{ type: 'delete', pod }]
  if (pod.status?.phase === 'Pending' && claimsFor(set, ordinal).some(({ claim }) => !claimOf(claim.metadata.name)))
    return [{ type: 'claims', pod, ordinal }]
  const isSettled = set.spec?.podManagementPolicy === 'Parallel' || (isRunningAndReady(pod) && !pod.metadata.deletionTimestamp)
  if (isSettled && (repairOf(set, pod, ordinal) || hasWrongOwners(observed, pod, ordinal))) return [{ type: 'repair', pod, ordinal }]
  return []
}

/** Ordinals below the partition, and those that an update without parameters has not reached, are made as they were. */
function newPod({ set, current, update }: Observed, ordinal: number): Pod {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {}
  const kept = rollingUpdate ? (rollingUpdate.partition ?? 0) : type === 'RollingUpdate' ? (set.status?.currentReplicas ?? 0) : 0
  const revision = ordinal < startOrdinal(set) + kept ? current : update
  return podFor(set, templateOf(revision), revision.metadata.name, ordinal)
}

function hasWrongOwners({ set, claimOf }: Observed, pod: Pod, ordinal: number): boolean {
  return claimsFor(set, ordinal).some(({ claim }) => {
    const there = claimOf(claim.metadata.name)
    return there !== undefined && ownersToSet(there, set, pod) !== undefined
  })
}

/** Pods of old revisions that may be replaced now, the last ordinal first. */
function outdatedPods({ set, update, now }: Observed, members: readonly Member[]): Pod[] {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {}
  if (type === 'OnDelete') return []
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const isMissing = ({ pod }: Member) => !pod || isUnavailable(pod, minReadySeconds, now)
  const isOld = (pod: Pod) => revisionOf(pod) !== update.metadata.name && !pod.metadata.deletionTimestamp && !isPodTerminal(pod)
  const reached = members.slice(rollingUpdate?.partition ?? 0).reverse()
  if (rollingUpdate?.maxUnavailable !== undefined) {
    const most = Math.max(1, scaledValue(rollingUpdate.maxUnavailable, members.length, false))
    const spare = Math.max(0, most - members.filter(isMissing).length)
    return reached.flatMap(({ pod }) => (pod && isOld(pod) ? [pod] : [])).slice(0, spare)
  }
  for (const member of reached) {
    if (member.pod && isOld(member.pod)) return [member.pod]
    if (isMissing(member)) return []
  }
  return []
}

function isRunningAndReady(pod: Pod): boolean {
  return pod.status?.phase === 'Running' && isPodReady(pod)
}

function isUnavailable(pod: Pod, minReadySeconds: number, now: number): boolean {
  return pod.metadata.deletionTimestamp !== undefined || !isPodAvailable(pod, minReadySeconds, now)
}

function statusOf({ set, pods, current, update, now }: Observed): StatefulSetStatus {
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const ready = pods.filter(isRunningAndReady)
  const staying = pods.filter(({ metadata }) => !metadata.deletionTimestamp)
  return {
    observedGeneration: set.metadata.generation,
    replicas: pods.length,
    readyReplicas: ready.length,
    availableReplicas: ready.filter((pod) => isPodAvailable(pod, minReadySeconds, now)).length,
    currentReplicas: staying.filter((pod) => revisionOf(pod) === current.metadata.name).length,
    updatedReplicas: staying.filter((pod) => revisionOf(pod) === update.metadata.name).length,
    currentRevision: current.metadata.name,
    updateRevision: update.metadata.name,
  }
}

/** A rolling update is over when all pods are ready and of its revision, which is the current one then. */
function finish({ set, pods, now }: Observed, stages: Plan['stages'], status: StatefulSetStatus): Plan {
  const wanted = replicasOf(set)
  const isOver =
    set.spec?.updateStrategy?.type === 'RollingUpdate' &&
    [status.updatedReplicas, status.readyReplicas, status.replicas].every((count) => count === wanted)
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const waits = pods.flatMap((pod) => availableInMs(pod, minReadySeconds, now) || [])
  return {
    stages,
    status: isOver ? { ...status, currentReplicas: wanted, currentRevision: status.updateRevision } : status,
    // A pod becomes available by the passing of time alone.
    ...(waits.length > 0 ? { againAfterMs: Math.min(...waits) + 1 } : {}),
  }
}
