/** The rollouts that wait for a new pod, while their strategy keeps the old pod that is in its way. */
import { scaledValue } from '../../api/meta/int-or-string.js'
import { resolveFenceposts } from '../../api/meta/rolling-update.js'
import type { DaemonSet, Deployment, StatefulSet } from '../../api/types/apps-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { historyKey } from '../history.js'
import { apps, core, type Finding, flatten, isActive, isReady, listed, named } from './inquiry.js'

/** `waits` is what the new ReplicaSet waits for. */
export function deploymentStrategy(deployment: Deployment, old: readonly Pod[], waits: readonly Finding[]): Finding[] {
  const { replicas = 1, strategy } = deployment.spec ?? {}
  const finding = { object: named(apps('Deployment'), deployment), reason: 'UpdateStrategy', setIn: 'spec.strategy' }
  if (strategy?.type === 'Recreate') {
    const isHeld = !deployment.status?.updatedReplicas && waits.some(({ object }) => object.kind === 'Pod')
    return isHeld ? [{ ...finding, message: 'starts no new pod until the old ones have stopped, because its strategy is Recreate' }] : []
  }
  const kept = inTheWay(old, waits)
  if (!kept) return []
  const { unavailable } = resolveFenceposts(deployment)
  if ((deployment.status?.availableReplicas ?? 0) > replicas - unavailable) return []
  const given = strategy?.rollingUpdate?.maxUnavailable
  const message = `${keeps(kept, unavailable)}${typeof given === 'string' ? ` (${given} of ${replicas})` : ''}`
  return [{ ...finding, message }]
}

export function daemonSetStrategy(set: DaemonSet, pods: readonly Pod[], waits: readonly Finding[]): Finding[] {
  const { desiredNumberScheduled = 0, updatedNumberScheduled = 0 } = set.status ?? {}
  const surges = scaledValue(set.spec?.updateStrategy?.rollingUpdate?.maxSurge ?? 0, 1, true) > 0
  const kept = surges && updatedNumberScheduled < desiredNumberScheduled && inTheWay(pods, waits)
  return kept
    ? [{ object: named(apps('DaemonSet'), set), reason: 'UpdateStrategy', message: keeps(kept, 0), setIn: 'spec.updateStrategy' }]
    : []
}

/** A corrected template does not reach a broken pod, because the controller waits for that pod first. */
export function statefulSetStrategy(set: StatefulSet, pods: readonly Pod[], waits: readonly Finding[]): Finding[] {
  const broken = new Set(flatten(waits).flatMap(({ object, stuck }) => (stuck && object.kind === 'Pod' ? object.name : [])))
  const isOld = ({ metadata }: Pod): boolean => metadata.labels?.['controller-revision-hash'] !== set.status?.updateRevision
  const kept = pods.filter((pod) => isActive(pod) && isOld(pod) && broken.has(pod.metadata.name)).map(({ metadata }) => metadata.name)
  const message = `has a newer template than Pod ${listed(kept)}, but does not replace a pod that is not ready until you delete it`
  const isHeld = kept.length > 0 && set.spec?.podManagementPolicy !== 'Parallel' && !set.spec?.updateStrategy?.rollingUpdate?.partition
  return isHeld ? [{ object: named(apps('StatefulSet'), set), reason: 'UpdateStrategy', message }] : []
}

const keeps = (names: string, unavailable: number): string =>
  `keeps the old Pod ${names} until a new pod is available, because its strategy has maxUnavailable ${unavailable}`

/** Spread constraints and quotas count pods without naming one. */
function inTheWay(old: readonly Pod[], waits: readonly Finding[]): string {
  const all = flatten(waits)
  const keys = new Set(all.map(({ object }) => historyKey(object)))
  const areCounted = all.some(({ reason }) => reason === 'TopologySpread' || reason === 'Quota')
  const kept = old.filter((pod) => isActive(pod) && isReady(pod) && (areCounted || keys.has(historyKey(named(core('Pod'), pod)))))
  return listed(kept.map(({ metadata }) => metadata.name))
}
