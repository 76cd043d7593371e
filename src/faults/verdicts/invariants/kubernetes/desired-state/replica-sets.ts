/** A ReplicaSet or a ReplicationController owns what it selects, has the pods that it wants, and counts them in its status. */
import { findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { type LabelQuery, labelSelectorQuery, labelsQuery } from '../../../../../kubernetes/api/meta/labels.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import type { DaemonSet, ReplicaSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Pod, ReplicationController } from '../../../../../kubernetes/api/types/core-v1.js'
import { isActive, isReady } from '../pods.js'
import { type History, lagMsMax } from './history.js'
import { beside, controlledBy, differences, mayBeRefused, ownership, type Rules, selected } from './rule.js'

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

export const replicaSetRules: Rules = {
  'apps/ReplicaSet': (set: ReplicaSet, cluster) => replicated(set, labelSelectorQuery(set.spec?.selector), cluster),
  ReplicationController: (set: ReplicationController, cluster) => replicated(set, labelsQuery(set.spec?.selector ?? {}), cluster),
}
