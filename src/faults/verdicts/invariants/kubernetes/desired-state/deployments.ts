/** A Deployment rolls its template out through its ReplicaSets, and reports the progress. */
import { conditionIs, findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { scaledValue } from '../../../../../kubernetes/api/meta/int-or-string.js'
import { labelSelectorQuery } from '../../../../../kubernetes/api/meta/labels.js'
import type { Deployment, ReplicaSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { isActive } from '../pods.js'
import { isSame } from '../same.js'
import type { History } from './history.js'
import { replicaSetHistory } from './revisions.js'
import { beside, controlledBy, differences, isTerminating, mayBeRefused, ownership, type Rules } from './rule.js'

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

/** Checks a write of a Deployment: it times out only when it has made no progress for progressDeadlineSeconds. */
export function* earlyTimeOut(owner: Deployment, before: Deployment): Iterable<string> {
  const [was, is] = [before, owner].map(({ status }) => findCondition(status?.conditions, 'Progressing'))
  if (is?.reason !== 'ProgressDeadlineExceeded' || was?.reason === is.reason) return
  const seconds = (Date.parse(is.lastUpdateTime ?? '') - Date.parse(was?.lastUpdateTime ?? '')) / 1000
  if (!(seconds >= (owner.spec?.progressDeadlineSeconds ?? 600))) yield `has timed out ${seconds} s after its last progress`
}

export const deploymentRules: Rules = { 'apps/Deployment': deployment }
