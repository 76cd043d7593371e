/** A disruption budget and a quota count the objects that they limit. */
import { findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { scaledValue } from '../../../../../kubernetes/api/meta/int-or-string.js'
import { labelSelectorQuery } from '../../../../../kubernetes/api/meta/labels.js'
import type { ApiObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { ReplicaSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Pod, ResourceQuota } from '../../../../../kubernetes/api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../../../../kubernetes/api/types/policy-v1.js'
import { isActive, isReady } from '../pods.js'
import { isSame } from '../same.js'
import { type History, lagMsMax } from './history.js'
import { beside, differences, isTerminating, nameOf, type Rules, selected } from './rule.js'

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

export const limitRules: Rules = { 'policy/PodDisruptionBudget': budget, ResourceQuota: quota }
