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
import type { Node, PersistentVolumeClaim, Pod, ReplicationController, ResourceQuota } from '../../../../../kubernetes/api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../../../../kubernetes/api/types/policy-v1.js'
import { nodeOf } from '../daemon-set-per-node.js'
import { isActive, isReady } from '../pods.js'
import { isSame } from '../same.js'
import { isSetByUser } from '../specs.js'
import { type History, lagMsMax } from './history.js'
import { replicaSetHistory, revisionHistory, revisionOf } from './revisions.js'
import { beside, controlledBy, differences, isTerminating, mayBeRefused, nameOf, type Rules, selected } from './rule.js'

/** Checks adoption and release among `all`. */
function ownership<T extends ApiObject>(owner: ApiObject, query: LabelQuery, all: readonly T[]): Iterable<string> {
  const live = all.filter((object) => !isTerminating(object))
  const owned = live.filter((object) => controllerOf(object)?.uid === owner.metadata.uid)
  const wanted = selected(query, live).filter((object) => owned.includes(object) || !controllerOf(object))
  return differences({ 'what it owns': [owned.map(nameOf), wanted.map(nameOf)] })
}

function* replicated(set: ReplicaSet | ReplicationController, query: LabelQuery, cluster: History): Iterable<string> {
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
    'the reason of ReplicaFailure': [findCondition(status?.conditions, 'ReplicaFailure')?.reason, isShort ? 'FailedCreate' : undefined],
  })
  if (!(isShort && mayBeRefused(set, spec?.template?.spec, cluster)))
    yield* differences({ 'the number of active pods': [active.length, spec?.replicas] })
}

function* deployment(owner: Deployment, cluster: History): Iterable<string> {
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
    unavailableReplicas: [status?.unavailableReplicas, Math.max(0, total((set) => set.spec?.replicas) - (status?.availableReplicas ?? 0))],
  })
  yield* deploymentConditions(owner)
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
    Progressing: [findCondition(status?.conditions, 'Progressing')?.reason, 'NewReplicaSetAvailable'],
    ReplicaFailure: [conditionIs(status?.conditions, 'ReplicaFailure', 'True'), false],
  })
  yield* replicaSetHistory(owner, sets, cluster)
}

function* deploymentConditions({ spec, status }: Deployment): Iterable<string> {
  const { replicas = 1, strategy, paused, progressDeadlineSeconds = 600 } = spec ?? {}
  const { maxSurge = 0, maxUnavailable = 0 } = strategy?.rollingUpdate ?? {}
  const hasNoRoom = strategy?.rollingUpdate && scaledValue(maxSurge, replicas, true) + scaledValue(maxUnavailable, replicas, false) === 0
  const needed = replicas - (hasNoRoom ? 1 : scaledValue(maxUnavailable, replicas, false))
  yield* differences({ Available: [conditionIs(status?.conditions, 'Available', 'True'), (status?.availableReplicas ?? 0) >= needed] })
  const { reason = '' } = findCondition(status?.conditions, 'Progressing') ?? {}
  if (reason === 'ProgressDeadlineExceeded') return
  yield* differences({ 'being shown as paused': [reason === 'DeploymentPaused', paused === true] })
  if (!paused && reason !== 'NewReplicaSetAvailable' && progressDeadlineSeconds < 10) yield 'outlives its progressDeadlineSeconds'
}

const isServing = (pod: Pod): boolean => isActive(pod) && isReady(pod)

/** As upstream, the controller tries for ever to add the volume to a pod that it has adopted, and a pod's volumes are immutable. */
function lacksClaim({ spec }: StatefulSet, pod: Pod): boolean {
  const claimIn = (volume: string): string | undefined =>
    pod.spec?.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName
  return (spec?.volumeClaimTemplates ?? []).map(nameOf).some((name) => claimIn(name) !== `${name}-${nameOf(pod)}`)
}

function* statefulSet(set: StatefulSet, cluster: History): Iterable<string> {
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
    currentReplicas: [status?.currentReplicas, pods.filter((pod) => revisionOf(pod) === status?.currentRevision).length],
  })
  if (!pods.every(isServing)) return
  const names = Array.from({ length: spec.replicas ?? 1 }, (_, i) => `${metadata.name}-${(spec.ordinals?.start ?? 0) + i}`)
  if (pods.some((pod) => names.includes(nameOf(pod)) && lacksClaim(set, pod))) return
  yield* differences({ 'the list of its pods': [pods.map(nameOf), names] })
  const { type, rollingUpdate } = spec.updateStrategy ?? {}
  const reached = type === 'RollingUpdate' ? names.slice(rollingUpdate?.partition ?? 0) : []
  const outdated = pods.filter((pod) => reached.includes(nameOf(pod)) && revisionOf(pod) !== status?.updateRevision)
  yield* differences({ 'the list of outdated pods': [outdated.map(nameOf), []] })
  if (type === 'RollingUpdate' && !rollingUpdate?.partition)
    yield* differences({ currentRevision: [status?.currentRevision, status?.updateRevision] })
  yield* revisionHistory(set, cluster)
  yield* claimOwners(set, names, cluster)
}

/** As upstream, the controller does not watch for changes to claims, so the rule holds for those whose owners only it has set. */
function* claimOwners(set: StatefulSet, members: readonly string[], cluster: History): Iterable<string> {
  const { volumeClaimTemplates = [], persistentVolumeClaimRetentionPolicy: policy } = set.spec ?? {}
  for (const name of volumeClaimTemplates.flatMap((template) => members.map((pod) => `${nameOf(template)}-${pod}`))) {
    const claim = cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', set.metadata.namespace, name)
    const life = claim && cluster.lifeOf(claim)
    if (!life || !cluster.isCalm(set) || life.createdMs < cluster.lifeOf(set).createdMs || isSetByUser(claim, 'spec', 'accessModes'))
      continue
    if (life.versions.some(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid !== set.metadata.uid))) continue
    const wasOwned = life.versions.some(controllerOf)
    const isOwned = controllerOf(claim) !== undefined
    if (policy?.whenDeleted === 'Delete' ? !wasOwned : isOwned) yield `has not applied its retention policy to the claim ${name}`
  }
}

function* daemonSet(set: DaemonSet, cluster: History): Iterable<string> {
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
  if (pods.some((pod) => isPodTerminal(pod) && !isTerminating(pod))) yield 'keeps a pod that has ended'
  // As upstream, a NoSchedule taint leaves the counts as they are until the next reconcile.
  if (allowed.length > wanted.length) return
  // So does its removal, if a finalizer holds an ended pod on the node (syncNodeUpdate in daemon_controller.go).
  const hasOnlyHeldPods = (node: string): boolean =>
    pods.filter((pod) => nodeOf(pod) === node).every((pod) => isPodTerminal(pod) && isTerminating(pod))
  if (wanted.some(hasOnlyHeldPods)) return
  yield* differences({ desiredNumberScheduled: [status?.desiredNumberScheduled, wanted.length] })
  if (!pods.every(isActive)) return
  yield* differences({
    currentNumberScheduled: [status?.currentNumberScheduled, wanted.length],
    numberMisscheduled: [status?.numberMisscheduled, 0],
    numberUnavailable: [status?.numberUnavailable, wanted.length - (status?.numberAvailable ?? 0)],
  })
  const ready = pods.filter(isReady).length
  if (pods.length === wanted.length)
    yield* differences({ numberReady: [status?.numberReady, ready], numberAvailable: [status?.numberAvailable, ready] })
  if (ready < pods.length) return
  yield* differences({ 'the number of its pods': [pods.length, wanted.length] })
  yield* revisionHistory(set, cluster)
  if (spec.updateStrategy?.type === 'RollingUpdate')
    yield* differences({ updatedNumberScheduled: [status?.updatedNumberScheduled, wanted.length] })
}

/** The sum of the replicas that the pods' controllers want, or undefined if one is gone or has no scale. A Deployment stands for its ReplicaSets. */
function scaleOf(pods: readonly Pod[], cluster: History): number | undefined {
  const controller = (object: ApiObject): ReplicaSet | undefined => cluster.byUid(controllerOf(object)?.uid ?? '')
  const owners = pods.filter(controllerOf).map(controller)
  const scaled = new Set(owners.map((owner) => (owner && controllerOf(owner)?.kind === 'Deployment' ? controller(owner) : owner)))
  const sum = [...scaled].reduce((total, owner) => total + (owner?.spec?.replicas ?? Number.NaN), 0)
  return Number.isNaN(sum) ? undefined : sum
}

function* budget(owner: PodDisruptionBudget, cluster: History): Iterable<string> {
  const { metadata, spec, status } = owner
  const pods = selected(labelSelectorQuery(spec?.selector), beside<Pod>(owner, 'Pod', cluster))
  const expected = typeof spec?.minAvailable === 'number' ? pods.length : scaleOf(pods, cluster)
  const hasFailed = findCondition(status?.conditions, 'DisruptionAllowed')?.reason === 'SyncFailed'
  // The controller fails if it cannot tell how many pods an owner wants, and then allows nothing.
  if (expected === undefined)
    return yield* differences({ disruptionsAllowed: [status?.disruptionsAllowed, 0], SyncFailed: [hasFailed, true] })
  const healthy = pods.filter((pod) => isReady(pod) && !isTerminating(pod) && !status?.disruptedPods?.[nameOf(pod)]).length
  const { expectedPods = 0, desiredHealthy = 0 } = status ?? {}
  const { minAvailable, maxUnavailable } = spec ?? {}
  const desired =
    maxUnavailable === undefined
      ? scaledValue(minAvailable ?? 0, expectedPods, true)
      : expectedPods - scaledValue(maxUnavailable, expectedPods, true)
  yield* differences({
    SyncFailed: [hasFailed, false],
    expectedPods: [expectedPods, expected],
    observedGeneration: [status?.observedGeneration, metadata.generation],
    currentHealthy: [status?.currentHealthy, healthy],
    desiredHealthy: [desiredHealthy, Math.max(0, desired)],
    disruptionsAllowed: [status?.disruptionsAllowed, expectedPods > 0 ? Math.max(0, healthy - desiredHealthy) : 0],
  })
}

/** Checks a write of a workload: a pod is available only after its minReadySeconds, less the second that a timestamp can lose. */
export function* earlyAvailability(set: ReplicaSet & DaemonSet, before: ReplicaSet & DaemonSet, cluster: History): Iterable<string> {
  const countOf = ({ status }: typeof set): number => status?.availableReplicas ?? status?.numberAvailable ?? 0
  if (countOf(set) <= countOf(before) || !cluster.hasTrueClocks || !cluster.isCalm(set)) return
  const seconds = Math.min(...cluster.lifeOf(set).versions.map(({ spec }) => spec?.minReadySeconds ?? 0))
  const readyBeforeMs = cluster.timeMs - 1000 * (seconds - 1) + lagMsMax
  const own = cluster.lives<Pod>('Pod').filter(({ versions }) => versions.some((pod) => controllerOf(pod)?.uid === set.metadata.uid))
  const available = own.filter((life) => life.firstMs(isReady) <= readyBeforeMs || !cluster.isCalm(life.last)).length
  if (countOf(set) > available) yield `counts ${countOf(set)} available pods, but only ${available} have been ready for long enough`
}

/** Checks a write of a Deployment: it times out only when it has made no progress for progressDeadlineSeconds. */
export function* earlyTimeOut(owner: Deployment, before: Deployment): Iterable<string> {
  const [was, is] = [before, owner].map(({ status }) => findCondition(status?.conditions, 'Progressing'))
  if (is?.reason !== 'ProgressDeadlineExceeded' || was?.reason === is.reason) return
  const seconds = (Date.parse(is.lastUpdateTime ?? '') - Date.parse(was?.lastUpdateTime ?? '')) / 1000
  if (!(seconds >= (owner.spec?.progressDeadlineSeconds ?? 600))) yield `has timed out ${seconds} s after its last progress`
}

const countedKinds: Readonly<Record<string, string>> = {
  pods: 'Pod',
  services: 'Service',
  persistentvolumeclaims: 'PersistentVolumeClaim',
  'count/replicasets.apps': 'apps/ReplicaSet',
  'count/jobs.batch': 'batch/Job',
}

/**
 * Checks the write in which the controller recounts a quota for new limits. At other times the usage can be off for minutes, as upstream:
 * a create is charged even if it then fails, and an API server that has not seen a new quota charges nothing.
 */
export function* wrongUsage(owner: ResourceQuota, before: ResourceQuota, cluster: History): Iterable<string> {
  const sinceMs = cluster.timeMs - lagMsMax
  if (isSame(owner.status?.hard, before.status?.hard) || owner.spec?.scopes || sinceMs < cluster.recoveredMs) return
  for (const [name, used] of Object.entries(owner.status?.used ?? {})) {
    const lives = cluster.lives<Pod>(countedKinds[name] ?? '').filter(({ first }) => first.metadata.namespace === owner.metadata.namespace)
    const recent = lives.filter(({ goneMs }) => goneMs >= sinceMs)
    const certain = recent.filter(
      ({ createdMs, goneMs, last }) => createdMs < sinceMs && goneMs > cluster.timeMs && (name !== 'pods' || isActive(last)),
    )
    const possible = recent.filter((life) => name !== 'pods' || !life.since(sinceMs).every(isPodTerminal))
    const isRight = !countedKinds[name] || (Number(used) >= certain.length && Number(used) <= possible.length)
    if (!isRight) yield `counts ${used} ${name}, but its namespace has ${certain.length}`
  }
}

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
  'policy/PodDisruptionBudget': budget,
  ResourceQuota: quota,
}
