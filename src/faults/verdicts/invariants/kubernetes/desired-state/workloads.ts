/** A workload owns what it selects, has the pods that it wants, and counts them in its status. Budgets and quotas count them too. */
import { conditionIs, findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { scaledValue } from '../../../../../kubernetes/api/meta/int-or-string.js'
import { type LabelQuery, labelSelectorQuery, labelsQuery } from '../../../../../kubernetes/api/meta/labels.js'
import { matchesRequiredNodeAffinity } from '../../../../../kubernetes/api/meta/node-selector.js'
import type { ApiObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import { untoleratedTaint } from '../../../../../kubernetes/api/scheduling/taints.js'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { CronJob, Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Node, Pod, PodSpec, ReplicationController, ResourceQuota } from '../../../../../kubernetes/api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../../../../kubernetes/api/types/policy-v1.js'
import type { ClusterState } from '../../cluster-state.js'
import { nodeOf } from '../daemon-set-per-node.js'
import { isActive, isReady } from '../pods.js'
import { isSame } from '../same.js'
import { beside, controlledBy, differences, isFinished, isTerminating, nameOf, type Rules, selected } from './rule.js'

/** Whether admission may refuse what the owner creates: a quota is used up or demands requests, or the pods name something missing. */
function mayBeRefused(owner: ApiObject, pod: PodSpec | undefined, cluster: ClusterState): boolean {
  const isLimiting = ({ spec, status }: ResourceQuota): boolean =>
    Object.entries(spec?.hard ?? {}).some(([name, hard]) => name.includes('cpu') || !(Number(status?.used?.[name]) < Number(hard)))
  const { serviceAccountName = 'default', priorityClassName } = pod ?? {}
  return (
    beside<ResourceQuota>(owner, 'ResourceQuota', cluster).some(isLimiting) ||
    !cluster.get('ServiceAccount', owner.metadata.namespace, serviceAccountName) ||
    (priorityClassName !== undefined && !cluster.get('scheduling.k8s.io/PriorityClass', undefined, priorityClassName))
  )
}

/** Checks adoption and release among `all`. */
function ownership<T extends ApiObject>(owner: ApiObject, query: LabelQuery, all: readonly T[]): Iterable<string> {
  const live = all.filter((object) => !isTerminating(object))
  const owned = live.filter((object) => controllerOf(object)?.uid === owner.metadata.uid)
  const wanted = selected(query, live).filter((object) => owned.includes(object) || !controllerOf(object))
  return differences({ 'what it owns': [owned.map(nameOf), wanted.map(nameOf)] })
}

function* replicated(set: ReplicaSet | ReplicationController, query: LabelQuery, cluster: ClusterState): Iterable<string> {
  const { metadata, spec, status } = set
  const active = controlledBy<Pod>(set, 'Pod', cluster).filter(isActive)
  const ready = active.filter(isReady).length
  const isShort = active.length < (spec?.replicas ?? 1)
  yield* ownership(set, query, beside<Pod>(set, 'Pod', cluster).filter(isActive))
  yield* differences({
    observedGeneration: [status?.observedGeneration, metadata.generation],
    'status.replicas': [status?.replicas, active.length],
    readyReplicas: [status?.readyReplicas, ready],
    availableReplicas: [status?.availableReplicas, ready],
    fullyLabeledReplicas: [status?.fullyLabeledReplicas, selected(labelsQuery(spec?.template?.metadata?.labels ?? {}), active).length],
    ReplicaFailure: [conditionIs(status?.conditions, 'ReplicaFailure', 'True'), isShort],
  })
  if (!(isShort && mayBeRefused(set, spec?.template?.spec, cluster)))
    yield* differences({ 'the number of active pods': [active.length, spec?.replicas] })
}

function* deployment(owner: Deployment, cluster: ClusterState): Iterable<string> {
  const { metadata, spec, status } = owner
  if (!spec || mayBeRefused(owner, spec.template.spec, cluster)) return
  const sets = controlledBy<ReplicaSet>(owner, 'apps/ReplicaSet', cluster)
  const total = (count: (set: ReplicaSet) => number | undefined): number => sets.reduce((sum, set) => sum + (count(set) ?? 0), 0)
  yield* ownership(owner, labelSelectorQuery(spec.selector), beside(owner, 'apps/ReplicaSet', cluster))
  yield* differences({
    observedGeneration: [status?.observedGeneration, metadata.generation],
    'status.replicas': [status?.replicas, total((set) => set.status?.replicas)],
    readyReplicas: [status?.readyReplicas, total((set) => set.status?.readyReplicas)],
    availableReplicas: [status?.availableReplicas, total((set) => set.status?.availableReplicas)],
  })
  const isHealthy = (set: ReplicaSet): boolean =>
    !isTerminating(set) &&
    (set.status?.availableReplicas ?? 0) === set.spec?.replicas &&
    controlledBy<Pod>(set, 'Pod', cluster).every(isActive)
  if (spec.paused || !sets.every(isHealthy)) return
  const current = sets.filter((set) => isSame(set.spec?.template?.spec, spec.template.spec))
  yield* differences({
    'the size of its ReplicaSets': [total((set) => set.spec?.replicas), spec.replicas],
    'the size of those with its template': [total((set) => (current.includes(set) ? set.spec?.replicas : 0)), spec.replicas],
    updatedReplicas: [status?.updatedReplicas, spec.replicas],
    Available: [conditionIs(status?.conditions, 'Available', 'True'), true],
  })
}

const revisionOf = ({ metadata }: Pod): string | undefined => metadata.labels?.['controller-revision-hash']
const isServing = (pod: Pod): boolean => isActive(pod) && isReady(pod)

/** As upstream, the controller tries for ever to add the volume to a pod that it has adopted, and a pod's volumes are immutable. */
function lacksClaim({ spec }: StatefulSet, pod: Pod): boolean {
  const claimIn = (volume: string): string | undefined =>
    pod.spec?.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName
  return (spec?.volumeClaimTemplates ?? []).map(nameOf).some((name) => claimIn(name) !== `${name}-${nameOf(pod)}`)
}

function* statefulSet(set: StatefulSet, cluster: ClusterState): Iterable<string> {
  const { metadata, spec, status } = set
  if (!spec || mayBeRefused(set, spec.template.spec, cluster)) return
  const pods = controlledBy<Pod>(set, 'Pod', cluster)
  const members = beside<Pod>(set, 'Pod', cluster).filter(
    (pod) => nameOf(pod).replace(/-\d+$/, '') === metadata.name && nameOf(pod) !== metadata.name,
  )
  yield* ownership(set, labelSelectorQuery(spec.selector), members)
  // Any pod or claim that is in the way stops the controller, which may then leave the status as it is.
  const isInTheWay = (pod: Pod): boolean => !pods.includes(pod) || isTerminating(pod)
  if (members.some(isInTheWay) || beside(set, 'PersistentVolumeClaim', cluster).some(isTerminating)) return
  yield* differences({
    observedGeneration: [status?.observedGeneration, metadata.generation],
    'status.replicas': [status?.replicas, pods.length],
    readyReplicas: [status?.readyReplicas, pods.filter(isReady).length],
    availableReplicas: [status?.availableReplicas, pods.filter(isReady).length],
    updatedReplicas: [status?.updatedReplicas, pods.filter((pod) => revisionOf(pod) === status?.updateRevision).length],
  })
  if (!pods.every(isServing)) return
  const names = Array.from({ length: spec.replicas ?? 1 }, (_, i) => `${metadata.name}-${(spec.ordinals?.start ?? 0) + i}`)
  if (pods.some((pod) => names.includes(nameOf(pod)) && lacksClaim(set, pod))) return
  yield* differences({ 'the list of its pods': [pods.map(nameOf), names] })
  const { type, rollingUpdate } = spec.updateStrategy ?? {}
  if (type === 'RollingUpdate' && !rollingUpdate?.partition)
    yield* differences({ updatedReplicas: [status?.updatedReplicas, names.length] })
}

function* daemonSet(set: DaemonSet, cluster: ClusterState): Iterable<string> {
  const { metadata, spec, status } = set
  if (!spec || mayBeRefused(set, spec.template.spec, cluster)) return
  const pods = controlledBy<Pod>(set, 'Pod', cluster)
  const tolerations = spec.template.spec?.tolerations
  const admits = (node: Node, effects: readonly string[]): boolean => {
    const taints = node.spec?.taints?.filter(({ key, effect }) => effects.includes(effect) && !key.startsWith('node.kubernetes.io/'))
    return matchesRequiredNodeAffinity(spec.template as Pod, node) && !untoleratedTaint(taints, tolerations)
  }
  const nodes = cluster.all<Node>('Node')
  // The controller tolerates some of the taints of a node in trouble.
  if (nodes.some(({ status }) => !conditionIs(status?.conditions, 'Ready', 'True'))) return
  const wanted = nodes.filter((node) => admits(node, ['NoSchedule', 'NoExecute'])).map(nameOf)
  const allowed = nodes.filter((node) => admits(node, ['NoExecute'])).map(nameOf)
  yield* ownership(set, labelSelectorQuery(spec.selector), beside(set, 'Pod', cluster))
  yield* differences({
    observedGeneration: [status?.observedGeneration, metadata.generation],
    'the list of nodes without a pod': [wanted.filter((node) => !pods.some((pod) => nodeOf(pod) === node)), []],
    'the list of misplaced pods': [
      pods.filter((pod) => isActive(pod) && pod.spec?.nodeName && !allowed.includes(pod.spec.nodeName)).map(nameOf),
      [],
    ],
  })
  // As upstream, a NoSchedule taint leaves the counts as they are until the next reconcile.
  if (allowed.length > wanted.length) return
  // So does its removal, if a finalizer holds an ended pod on the node (syncNodeUpdate in daemon_controller.go).
  const hasOnlyHeldPods = (node: string): boolean =>
    pods.filter((pod) => nodeOf(pod) === node).every((pod) => isPodTerminal(pod) && isTerminating(pod))
  if (wanted.some(hasOnlyHeldPods)) return
  yield* differences({ desiredNumberScheduled: [status?.desiredNumberScheduled, wanted.length] })
  if (!pods.every(isServing)) return
  yield* differences({ numberReady: [status?.numberReady, wanted.length], numberAvailable: [status?.numberAvailable, wanted.length] })
  if (spec.updateStrategy?.type === 'RollingUpdate')
    yield* differences({ updatedNumberScheduled: [status?.updatedNumberScheduled, wanted.length] })
}

function* job(owner: Job, cluster: ClusterState): Iterable<string> {
  const { spec, status } = owner
  if (!spec) return
  const pods = controlledBy<Pod>(owner, 'Pod', cluster)
  const active = pods.filter(isActive)
  if (isFinished(owner)) {
    if (spec.ttlSecondsAfterFinished !== undefined) yield 'has finished, and outlives its ttlSecondsAfterFinished'
    return yield* differences({ 'status.active': [status?.active, 0] })
  }
  yield* differences({
    'status.active': [status?.active, active.length],
    'status.ready': [status?.ready, active.filter(isReady).length],
    'status.terminating': [status?.terminating, pods.filter((pod) => isTerminating(pod) && !isPodTerminal(pod)).length],
    Suspended: [conditionIs(status?.conditions, 'Suspended', 'True'), spec.suspend],
  })
  const { succeeded = 0, failed = 0, failedIndexes } = status ?? {}
  const { parallelism = 1, completions, backoffLimit = 6, activeDeadlineSeconds } = spec
  const remaining = completions === undefined ? (succeeded > 0 ? 0 : parallelism) : completions - succeeded
  const isDone = (completions === undefined ? succeeded > 0 : remaining <= 0) && active.length === 0
  if (isDone || failed > backoffLimit || (activeDeadlineSeconds !== undefined && !spec.suspend)) yield 'should have finished'
  else if (spec.suspend) yield* differences({ 'the number of active pods': [active.length, 0] })
  else if (remaining > 0 && !failedIndexes && !mayBeRefused(owner, spec.template.spec, cluster))
    yield* differences({ 'the number of active pods': [active.length, Math.min(parallelism, remaining)] })
}

function* cronJob(owner: CronJob, cluster: ClusterState): Iterable<string> {
  const { spec, status } = owner
  const jobs = controlledBy<Job>(owner, 'batch/Job', cluster)
  const ended = (status?.active ?? []).filter(({ uid = '' }) => {
    const started = cluster.byUid<Job>(uid)
    return !started || (jobs.includes(started) && isFinished(started))
  })
  yield* differences({ 'the list of ended Jobs in status.active': [ended.map(({ name }) => name), []] })
  for (const [type, limit = 0] of Object.entries({ Complete: spec?.successfulJobsHistoryLimit, Failed: spec?.failedJobsHistoryLimit })) {
    const kept = jobs.filter((one) => !isTerminating(one) && conditionIs(one.status?.conditions, type, 'True')).length
    if (kept > limit) yield `keeps ${kept} Jobs that are ${type}, but its limit is ${limit}`
  }
}

function* budget(owner: PodDisruptionBudget, cluster: ClusterState): Iterable<string> {
  const { metadata, spec, status } = owner
  // The controller fails if it cannot tell how many pods an owner wants, and then allows nothing.
  if (findCondition(status?.conditions, 'DisruptionAllowed')?.reason === 'SyncFailed')
    return yield* differences({ disruptionsAllowed: [status?.disruptionsAllowed, 0] })
  const pods = selected(labelSelectorQuery(spec?.selector), beside<Pod>(owner, 'Pod', cluster))
  const healthy = pods.filter((pod) => isReady(pod) && !isTerminating(pod) && !status?.disruptedPods?.[nameOf(pod)]).length
  const { expectedPods = 0, desiredHealthy = 0 } = status ?? {}
  const { minAvailable, maxUnavailable } = spec ?? {}
  const desired =
    maxUnavailable === undefined
      ? scaledValue(minAvailable ?? 0, expectedPods, true)
      : expectedPods - scaledValue(maxUnavailable, expectedPods, true)
  if (typeof minAvailable === 'number') yield* differences({ expectedPods: [expectedPods, pods.length] })
  yield* differences({
    observedGeneration: [status?.observedGeneration, metadata.generation],
    currentHealthy: [status?.currentHealthy, healthy],
    desiredHealthy: [desiredHealthy, Math.max(0, desired)],
    disruptionsAllowed: [status?.disruptionsAllowed, expectedPods > 0 ? Math.max(0, healthy - desiredHealthy) : 0],
  })
}

/** The usage is not checked, because an API server that has not seen a new quota charges nothing, and the recount is minutes later. */
function quota({ spec, status }: ResourceQuota): Iterable<string> {
  const limitsOf = (hard: object = {}): string[] => Object.entries(hard).map((entry) => entry.join('='))
  return differences({
    'status.hard': [limitsOf(status?.hard), limitsOf(spec?.hard)],
    'what status.used counts': [Object.keys(status?.used ?? {}), Object.keys(spec?.hard ?? {})],
  })
}

export const workloadRules: Rules = {
  'apps/ReplicaSet': (set: ReplicaSet, cluster) => replicated(set, labelSelectorQuery(set.spec?.selector), cluster),
  ReplicationController: (set: ReplicationController, cluster) => replicated(set, labelsQuery(set.spec?.selector ?? {}), cluster),
  'apps/Deployment': deployment,
  'apps/StatefulSet': statefulSet,
  'apps/DaemonSet': daemonSet,
  'batch/Job': job,
  'batch/CronJob': cronJob,
  'policy/PodDisruptionBudget': budget,
  ResourceQuota: quota,
}
