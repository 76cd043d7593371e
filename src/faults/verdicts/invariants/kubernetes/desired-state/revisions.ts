/** A workload's current template has the highest revision, and its history stays within revisionHistoryLimit. */
import type { ApiObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import type { ControllerRevision, DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { isSame } from '../same.js'
import { isSetByUser } from '../specs.js'
import type { History } from './history.js'
import { templateOf } from './origins.js'
import { controlledBy, differences, isTerminating, nameOf, unless } from './rule.js'

export const revisionOf = ({ metadata }: ApiObject): string | undefined => metadata.labels?.['controller-revision-hash']

const annotationOf = ({ metadata }: ApiObject, name: string): number => Number(metadata.annotations?.[`deployment.kubernetes.io/${name}`])

/** Whether the owner has created all of these, and has controlled them ever since. */
export function areItsOwn(owner: ApiObject, dependents: readonly ApiObject[], cluster: History): boolean {
  return dependents.every((one) => cluster.lifeOf(one).versions.every((version) => controllerOf(version)?.uid === owner.metadata.uid))
}

/** For a Deployment whose rollout is complete. */
export function* replicaSetHistory(owner: Deployment, sets: readonly ReplicaSet[], cluster: History): Iterable<string> {
  const current = sets.find(({ spec }) => spec?.replicas)
  const limit = owner.spec?.revisionHistoryLimit ?? 10
  if (sets.length > limit + 1) yield `keeps ${sets.length - 1} old ReplicaSets, but its limit is ${limit}`
  if (!current || !areItsOwn(owner, sets, cluster)) return
  const revision = annotationOf(current, 'revision')
  if (sets.some((one) => one !== current && !(annotationOf(one, 'revision') < revision)))
    yield 'has an old ReplicaSet without a lower revision'
  yield* differences({
    'its revision': [annotationOf(owner, 'revision'), revision],
    'the desired-replicas of its ReplicaSet': [annotationOf(current, 'desired-replicas'), owner.spec?.replicas],
    'the minReadySeconds of its ReplicaSet': [current.spec?.minReadySeconds, owner.spec?.minReadySeconds],
  })
}

/** As upstream, a StatefulSet does not watch its revisions, so the rules hold only while nobody else has changed them. */
export function* revisionHistory(owner: StatefulSet | DaemonSet, cluster: History): Iterable<string> {
  const revisions = controlledBy<ControllerRevision>(owner, 'apps/ControllerRevision', cluster)
  const isEdited = (one: ControllerRevision): boolean =>
    isTerminating(one) || isSetByUser(one, 'revision') || !cluster.lifeOf(one).keeps(({ metadata }) => metadata.labels)
  if (revisions.some(isEdited) || !areItsOwn(owner, revisions, cluster)) return
  const current = revisions.find((one) => isSame(templateOf(one), owner.spec?.template))
  // Under faults a create can arrive late, with a number that has been given again.
  if (!current || !cluster.isCalm(current)) return
  const { updateRevision = nameOf(current), currentRevision } = (owner as StatefulSet).status ?? {}
  const inUse = [currentRevision, ...controlledBy<Pod>(owner, 'Pod', cluster).map(revisionOf)]
  const unused = revisions.filter((one) => one !== current && !inUse.includes(revisionOf(one) ?? nameOf(one)))
  yield* unless({
    'has an old revision with the highest number': revisions.every((one) => one === current || one.revision < current.revision),
    'has more revisions than its limit': unused.length <= (owner.spec?.revisionHistoryLimit ?? 10),
    'has an updateRevision with another template': updateRevision === nameOf(current),
  })
}
