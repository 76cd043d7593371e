/**
 * A pure function that plans one step of a StatefulSet (pkg/controller/statefulset/stateful_set_control.go). Pods are created in ascending
 * ordinal order, and deleted and updated in descending order.
 *
 * - OrderedReady: one pod at a time, each after its predecessor is available.
 * - Parallel: all missing and surplus pods at once. Updates still follow the update strategy.
 *
 * A pod is created only if none with its name exists, so each identity has at most one pod. A plan is limited to a burst of pods, and its
 * cost follows the pods that exist, never spec.replicas.
 */

import { minorOf } from '../../../base/kubernetes-version.js'
import { minOf } from '../../../base/lists.js'
import { isGateOn } from '../../api/gates/history.js'
import { scaledValue } from '../../api/meta/int-or-string.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { StatefulSet, StatefulSetStatus } from '../../api/types/apps-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { burstOf, burstPodsMax } from '../framework/dependents.js'
import { availableInMs, isPodAvailable, isPodReady } from '../framework/pods.js'
import { templateOf } from '../framework/revisions.js'
import { claimsFor, identityPatch, isInRange, ordinalOf, podFor, replicasOf, revisionOf, startOrdinal } from './identity.js'
import { assertSteps } from './invariants.js'
import type { Observed, Plan, Step } from './plan.js'
import { isClaimStale, ownersToSet } from './retention.js'

interface Member {
  readonly ordinal: number
  /** Undefined if the pod does not exist yet. */
  readonly pod: Pod | undefined
}

interface ExistingMember extends Member {
  readonly pod: Pod
}

/** The existing pods whose ordinals are in the StatefulSet's range, by ordinal. */
type Members = ReadonlyMap<number, Pod>

/** Yields every member in ascending order, missing ones too. There can be billions, so the caller must stop early. */
function* ascending(set: StatefulSet, members: Members): Generator<Member> {
  for (let ordinal = startOrdinal(set); isInRange(set, ordinal); ordinal++) yield { ordinal, pod: members.get(ordinal) }
}

export function planStatefulSet(observed: Observed): Plan {
  const { set, pods } = observed
  const found = pods.flatMap((pod): ExistingMember[] => {
    const ordinal = ordinalOf(set, pod)
    return ordinal === undefined ? [] : [{ pod, ordinal }]
  })
  const members = new Map(found.filter(({ ordinal }) => isInRange(set, ordinal)).map(({ ordinal, pod }) => [ordinal, pod]))
  const surplus = found.filter(({ ordinal }) => !isInRange(set, ordinal)).sort((a, b) => b.ordinal - a.ordinal)
  const status = statusOf(observed)
  if (set.metadata.deletionTimestamp) return finish(observed, [], status)
  const isOrdered = set.spec?.podManagementPolicy !== 'Parallel'
  const stages = isOrdered ? planOrdered(observed, members, surplus) : planParallel(observed, members, surplus)
  if (stages.isPartial) return { ...finish(observed, stages.steps, status), requeueAfterMs: 0 }
  if (!stages.settled) return finish(observed, stages.steps, status)
  const outdated = outdatedPods(observed, members).slice(0, burstPodsMax)
  const updated = { ...status, currentReplicas: Math.max(0, (status.currentReplicas ?? 0) - outdated.length) }
  const deletions = outdated.map((pod): Step[] => [{ type: 'delete', pod }])
  return { ...finish(observed, [...stages.steps, ...deletions], updated), ...(outdated.length > 0 && { statusIfFailed: status }) }
}

interface Stages {
  readonly steps: readonly (readonly Step[])[]
  /** No scaling step is blocking, so the rolling update may proceed. */
  readonly settled: boolean
  /** The steps fill a burst, and the next reconcile has more to do. */
  readonly isPartial?: boolean
}

function planOrdered(observed: Observed, members: Members, surplus: readonly ExistingMember[]): Stages {
  const { set, now } = observed
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const isAvailable = (pod: Pod) => isRunningAndReady(pod) && isPodAvailable(pod, minReadySeconds, now)
  const steps: Step[][] = []
  for (const member of ascending(set, members)) {
    if (steps.length >= burstPodsMax) return { steps, settled: false, isPartial: true }
    steps.push(...planMember(observed, member).map((step) => [step]))
    const { pod } = member
    // Higher ordinals wait for this pod.
    if (!pod || isPodTerminal(pod) || pod.metadata.deletionTimestamp || !isAvailable(pod)) return { steps, settled: false }
  }
  for (const one of surplus) {
    if (steps.length >= burstPodsMax) return { steps, settled: false, isPartial: true }
    if (hasWrongOwners(observed, one.pod, one.ordinal)) steps.push([{ type: 'release', ...one }])
  }
  const [next] = surplus
  if (!next) return { steps, settled: true }
  // All members are available here, so the first unavailable pod can only be a surplus pod.
  const firstUnavailable = [...surplus].reverse().find(({ pod }) => isUnavailable(pod, minReadySeconds, now))
  const canDelete = !next.pod.metadata.deletionTimestamp && (isAvailable(next.pod) || next === firstUnavailable)
  if (canDelete) steps.push([{ type: 'delete', pod: next.pod }])
  return { steps, settled: false }
}

function planParallel(observed: Observed, members: Members, surplus: readonly ExistingMember[]): Stages {
  const scaling = planMembers(observed, members)
  const isUnreleased = ({ pod, ordinal }: ExistingMember): boolean => hasWrongOwners(observed, pod, ordinal)
  const leaving = surplus.filter((one) => !one.pod.metadata.deletionTimestamp || isUnreleased(one))
  const burst = leaving.slice(0, burstPodsMax)
  const steps: Step[][] = [
    scaling.steps,
    burst.filter(isUnreleased).map((one) => ({ type: 'release', ...one })),
    burst.filter(({ pod }) => !pod.metadata.deletionTimestamp).map(({ pod }) => ({ type: 'delete', pod })),
  ]
  const isPartial = scaling.isPartial || burst.length < leaving.length
  return { steps: steps.filter((stage) => stage.some(({ type }) => type !== 'keep')), settled: !isPartial, isPartial }
}

/** Returns one step for each member in ascending order, until a burst of them has work. */
function planMembers(observed: Observed, members: Members): { steps: Step[]; isPartial: boolean } {
  const { set } = observed
  const steps: Step[] = []
  let room = burstOf(replicasOf(set), set.spec)
  for (const member of ascending(set, members)) {
    const [step] = planMember(observed, member)
    if (step && room === 0) return { steps, isPartial: true }
    if (step) room--
    // The batches of a slow start also count the members that need nothing, which decides how many are tried when one fails.
    steps.push(step ?? { type: 'keep' })
  }
  return { steps, isPartial: false }
}

/** Returns the steps that one member needs, regardless of the others. */
function planMember(observed: Observed, { pod, ordinal }: Member): Step[] {
  const { set, claimOf } = observed
  if (!pod) {
    const made = newPod(observed, ordinal)
    const hasLeftOver = claimsFor(set, ordinal).some(({ claimName }) => {
      const existing = claimOf(claimName)
      return existing !== undefined && isClaimStale(existing, set, made)
    })
    return hasLeftOver ? [] : [{ type: 'create', pod: made, ordinal }]
  }
  // Recreate a terminal pod whether it succeeded or failed, because an eviction or a node reboot can end it in either phase.
  if (isPodTerminal(pod)) return pod.metadata.deletionTimestamp ? [] : [{ type: 'delete', pod }]
  if (pod.status?.phase === 'Pending' && claimsFor(set, ordinal).some(({ claimName }) => !claimOf(claimName)))
    return [{ type: 'claims', pod, ordinal }]
  const isSettled = set.spec?.podManagementPolicy === 'Parallel' || (isRunningAndReady(pod) && !pod.metadata.deletionTimestamp)
  if (isSettled && (identityPatch(set, pod, ordinal) || hasWrongOwners(observed, pod, ordinal))) return [{ type: 'repair', pod, ordinal }]
  return []
}

/**
 * Uses the current revision below the partition or, without rollingUpdate parameters, below status.currentReplicas. Otherwise uses the
 * update revision.
 */
function newPod({ set, current, update }: Observed, ordinal: number): Pod {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {}
  const kept = rollingUpdate ? (rollingUpdate.partition ?? 0) : type === 'RollingUpdate' ? (set.status?.currentReplicas ?? 0) : 0
  const revision = ordinal < startOrdinal(set) + kept ? current : update
  return podFor(set, templateOf(revision), revision.metadata.name, ordinal)
}

function hasWrongOwners({ set, claimOf }: Observed, pod: Pod, ordinal: number): boolean {
  return claimsFor(set, ordinal).some(({ claimName }) => {
    const existing = claimOf(claimName)
    return existing !== undefined && ownersToSet(existing, set, pod) !== undefined
  })
}

/** Returns the outdated pods that may be replaced now, highest ordinal first. */
function outdatedPods({ set, update, now, gates = {} }: Observed, members: Members): Pod[] {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {}
  if (type === 'OnDelete') return []
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const isMissing = (pod: Pod | undefined) => !pod || isUnavailable(pod, minReadySeconds, now)
  const isOld = (pod: Pod) => revisionOf(pod) !== update.metadata.name && !pod.metadata.deletionTimestamp && !isPodTerminal(pod)
  const firstReached = startOrdinal(set) + (rollingUpdate?.partition ?? 0)
  const replacesBroken = minorOf(gates.kubernetesVersion) >= 37 && isGateOn('MaxUnavailableStatefulSet', gates)
  if (rollingUpdate?.maxUnavailable !== undefined || replacesBroken) {
    const most = Math.max(1, scaledValue(rollingUpdate?.maxUnavailable ?? 1, replicasOf(set), false))
    const available = [...members.values()].filter((pod) => !isMissing(pod)).length
    const spare = Math.max(0, most - (replicasOf(set) - available))
    const reached = [...members].filter(([ordinal]) => ordinal >= firstReached).sort(([a], [b]) => b - a)
    const old = reached.map(([, pod]) => pod).filter(isOld)
    // Replacing a pod that is already unavailable costs nothing.
    const isBroken = (pod: Pod) => replacesBroken && isMissing(pod)
    return [...old.filter(isBroken), ...old.filter((pod) => !isBroken(pod)).slice(0, spare)]
  }
  for (let ordinal = startOrdinal(set) + replicasOf(set) - 1; ordinal >= firstReached; ordinal--) {
    const pod = members.get(ordinal)
    if (pod && isOld(pod)) return [pod]
    if (isMissing(pod)) return []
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

/** Completes the plan. Once all pods are updated and ready, the update revision becomes the current revision. */
function finish(observed: Observed, stages: Plan['stages'], status: StatefulSetStatus): Plan {
  assertSteps(observed, stages.flat())
  const { set, pods, now, gates } = observed
  const wanted = replicasOf(set)
  const isComplete =
    (set.spec?.updateStrategy?.type === 'RollingUpdate' || minorOf(gates?.kubernetesVersion) >= 37) &&
    [status.updatedReplicas, status.readyReplicas, status.replicas].every((count) => count === wanted)
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const waits = pods.flatMap((pod) => availableInMs(pod, minReadySeconds, now) || [])
  return {
    stages,
    status: isComplete ? { ...status, currentReplicas: wanted, currentRevision: status.updateRevision } : status,
    // No event signals that minReadySeconds has passed, so requeue for that time.
    ...(waits.length > 0 ? { requeueAfterMs: minOf(waits) + 1 } : {}),
  }
}
