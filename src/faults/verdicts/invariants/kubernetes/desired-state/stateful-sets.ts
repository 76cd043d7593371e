import { labelSelectorQuery } from '../../../../../kubernetes/api/meta/labels.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import type { StatefulSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { PersistentVolumeClaim, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { isActive, isReady } from '../pods.js'
import { isSetByUser } from '../specs.js'
import type { History } from './history.js'
import { revisionHistory, revisionOf } from './revisions.js'
import { beside, controlledBy, differences, isTerminating, mayBeRefused, nameOf, ownership, type Rules } from './rule.js'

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

export const statefulSetRules: Rules = { 'apps/StatefulSet': statefulSet }
