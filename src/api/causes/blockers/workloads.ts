/** Why a workload does not have all of its pods up to date and available. */
import { findCondition } from '../../meta/conditions.js'
import type { ApiObject } from '../../meta/object.js'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../types/apps-v1.js'
import type { Job } from '../../types/batch-v1.js'
import type { Pod, ResourceQuota } from '../../types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import {
  apps,
  core,
  type Finding,
  followAll,
  hasEnded,
  type Inquiry,
  isReady,
  lastEvent,
  named,
  owned,
  type Rule,
  unobserved,
  withDetail,
} from './inquiry.js'
import { replacementRule } from './replacements.js'
import { daemonSetStrategy, deploymentStrategy } from './strategies.js'

export const deploymentRule: Rule<Deployment> = async (inquiry, deployment, object) => {
  const { spec, status } = deployment
  const { replicas = 0, updatedReplicas: updated = 0, availableReplicas: available = 0 } = status ?? {}
  const progress = findCondition(status?.conditions, 'Progressing')
  if (progress?.reason === 'ReplicaSetCreateError') return [await refused(inquiry, object, 'create its ReplicaSet', progress.message)]
  if (!isObserved(deployment)) return [unobserved(object)]
  const wanted = spec?.replicas ?? 1
  const sets = await owned<ReplicaSet>(inquiry, apps('ReplicaSet'), deployment)
  const current = sets.find((set) => revisionOf(set) === revisionOf(deployment))
  if (replicas === wanted && updated === wanted && available >= wanted)
    return current ? replacementRule(inquiry, current, named(apps('ReplicaSet'), current)) : []
  const message = `${counts(wanted, available, updated)}${replicas > updated ? `, ${replicas - updated} old` : ''}`
  if (spec?.paused && (replicas > updated || !revisionOf(deployment)))
    return [{ object, reason: 'Paused', message: `${message}, and is paused`, stuck: true, setIn: 'spec.paused' }]
  const blockers: Finding[] = []
  // The broken pods of an old revision do not hold up a rollout, unless they cannot be removed.
  for (const set of sets)
    if (set === current || failureOf(set)?.reason === 'FailedDelete') blockers.push(...(await inquiry.follow(apps('ReplicaSet'), set)))
  if (spec?.strategy?.type === 'Recreate' && updated === 0)
    for (const set of sets) blockers.push(...(await podsOf(inquiry, set, (pod) => isTerminating(pod) && !hasEnded(pod))))
  const old: Pod[] = []
  for (const set of sets) if (set !== current) old.push(...(await owned<Pod>(inquiry, core('Pod'), set)))
  blockers.push(...deploymentStrategy(deployment, old, blockers))
  if (progress?.reason !== 'ProgressDeadlineExceeded') return [{ object, reason: 'Incomplete', message, blockers }]
  return [{ object, reason: progress.reason, message: `is past its progress deadline, and ${message}`, stuck: true, blockers }]
}

/** Also for a ReplicationController. */
export const replicaSetRule: Rule<ReplicaSet> = async (inquiry, set, object) => {
  if (!isObserved(set)) return [unobserved(object)]
  const [wanted, { replicas = 0, availableReplicas: available = 0 }] = [set.spec?.replicas ?? 1, set.status ?? { replicas: 0 }]
  if (replicas === wanted && available >= wanted) return []
  const failure = replicas === wanted ? undefined : failureOf(set)
  const refusals = failure ? [await refused(inquiry, object, replicas > wanted ? 'delete a pod' : 'create a pod', failure.message)] : []
  const blockers = await podsOf(inquiry, set, (pod) => !isTerminating(pod))
  return failure && blockers.length === 0
    ? refusals
    : [...refusals, { object, reason: 'Incomplete', message: counts(wanted, available), blockers }]
}

export const statefulSetRule: Rule<StatefulSet> = (inquiry, set, object) => {
  const { replicas: wanted = 1, updateStrategy } = set.spec ?? {}
  const { replicas: existing = 0, availableReplicas: available = 0, updatedReplicas: updated = 0 } = set.status ?? {}
  return rollout(inquiry, set, object, { wanted, existing, available, updated, partition: updateStrategy?.rollingUpdate?.partition ?? 0 })
}

export const daemonSetRule: Rule<DaemonSet> = async (inquiry, set, object) => {
  const { desiredNumberScheduled: wanted = 0, currentNumberScheduled: existing = 0 } = set.status ?? {}
  const { numberAvailable: available = 0, updatedNumberScheduled: updated = 0 } = set.status ?? {}
  const waits = await rollout(inquiry, set, object, { wanted, existing, available, updated, partition: 0 })
  return [...waits, ...daemonSetStrategy(set, await owned<Pod>(inquiry, core('Pod'), set), waits)]
}

export const jobRule: Rule<Job> = async (inquiry, job, object) => {
  if (job.status?.conditions?.some(({ type, status }) => status === 'True' && (type === 'Complete' || type === 'Failed'))) return []
  if (job.spec?.suspend) return [{ object, reason: 'Suspended', message: 'is suspended', setIn: 'spec.suspend' }]
  if (!job.status?.active) return lastRefusal(inquiry, job, object)
  const blockers = await podsOf(inquiry, job, (pod) => !isTerminating(pod))
  return blockers.length > 0 ? [{ object, reason: 'Incomplete', message: 'waits for its pods', blockers }] : []
}

type Progress = Readonly<Record<'wanted' | 'existing' | 'available' | 'updated' | 'partition', number>>

async function rollout(inquiry: Inquiry, set: StatefulSet | DaemonSet, object: ObjectName, progress: Progress): Promise<Finding[]> {
  if (!isObserved(set)) return [unobserved(object)]
  const { wanted, existing, available, updated, partition } = progress
  const message = counts(wanted, available, updated)
  if (existing === wanted && available >= wanted) {
    if (updated >= wanted) return []
    const held = set.spec?.updateStrategy?.type === 'OnDelete' ? 'OnDelete' : updated >= wanted - partition && `partition ${partition}`
    if (held)
      return [
        {
          object,
          reason: 'UpdateStrategy',
          message: `${message}: its updateStrategy (${held}) keeps the rest`,
          setIn: 'spec.updateStrategy',
        },
      ]
  }
  const refusals = existing !== wanted || updated < wanted ? await lastRefusal(inquiry, set, object) : []
  const blockers = await podsOf(inquiry, set, () => true)
  return refusals.length > 0 && blockers.length === 0 ? refusals : [...refusals, { object, reason: 'Incomplete', message, blockers }]
}

/** These kinds report a refused request only in an Event. Events are rate limited, so a success is recognized by a newer pod. */
async function lastRefusal(inquiry: Inquiry, owner: ApiObject, object: ObjectName): Promise<Finding[]> {
  const event = await lastEvent(inquiry, owner, /^(Failed|Successful)(Create|Delete)$/)
  if (event?.type !== 'Warning') return []
  const pods = await owned<Pod>(inquiry, core('Pod'), owner)
  if (pods.some(({ metadata }) => (metadata.creationTimestamp ?? '') > (event.lastTimestamp ?? ''))) return []
  return [await refused(inquiry, object, event.reason === 'FailedDelete' ? 'delete a pod' : 'create a pod', event.message)]
}

async function refused(inquiry: Inquiry, object: ObjectName, action: string, error: string | undefined): Promise<Finding> {
  const finding = { object, reason: 'Refused', message: withDetail(`cannot ${action}`, error), stuck: true }
  const [, name] = /(?:exceeded|failed) quota: ([a-z0-9.-]+)/.exec(error ?? '') ?? []
  if (!name) return finding
  const quotaName = { ...core('ResourceQuota'), namespace: object.namespace, name }
  const quota = await inquiry.get<ResourceQuota>(quotaName)
  if (quota === 'forbidden') return finding
  const limits = /limited: (\S+)/.exec(error ?? '')?.[1]?.split(',') ?? []
  const hard = quota === 'absent' ? [] : Object.entries(quota.spec?.hard ?? {})
  if (quota === 'absent' || limits.some((limit) => !hard.some((pair) => pair.join('=') === limit)))
    return { ...finding, message: withDetail(`will try again to ${action}, now that the quota has changed`, error), stuck: false }
  const usage = hard.map(([key, limit]) => `${quota.status?.used?.[key] ?? 0} of ${limit} ${key}`)
  return { ...finding, blockers: [{ object: quotaName, reason: 'Quota', message: `has ${usage.join(', ')} in use`, setIn: 'spec.hard' }] }
}

async function podsOf(inquiry: Inquiry, owner: ApiObject, matters: (pod: Pod) => boolean): Promise<Finding[]> {
  const pods = (await owned<Pod>(inquiry, core('Pod'), owner)).filter((pod) => isTerminating(pod) || !(isReady(pod) || hasEnded(pod)))
  return followAll(inquiry, core('Pod'), pods.filter(matters))
}

const isTerminating = ({ metadata }: Pod): boolean => metadata.deletionTimestamp !== undefined
const failureOf = ({ status }: ReplicaSet) => findCondition(status?.conditions, 'ReplicaFailure')
const revisionOf = ({ metadata }: ApiObject): string | undefined => metadata.annotations?.['deployment.kubernetes.io/revision']
const isObserved = ({ metadata, status }: Deployment | ReplicaSet | StatefulSet | DaemonSet): boolean =>
  (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0)
const counts = (wanted: number, available: number, updated?: number): string =>
  `has ${available} of ${wanted} pods available${updated === undefined ? '' : `, ${updated} up to date`}`
