/** Why a workload does not have all of its pods up to date and available. */

import { findCondition } from '../../api/meta/conditions.js'
import { matchesLabels } from '../../api/meta/labels.js'
import type { ApiObject } from '../../api/meta/object.js'
import { controllerOf } from '../../api/meta/owner-references.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import { queryOf } from '../../api/scheduling/pod-info.js'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../api/types/apps-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import { type Work, workOf } from '../work.js'
import {
  apps,
  core,
  type Finding,
  followAll,
  type Inquiry,
  isActive,
  isReady,
  named,
  owned,
  type Rule,
  routine,
  unobserved,
} from './inquiry.js'
import { lastRefusal, refused } from './refusals.js'
import { deploymentStrategy, statefulSetStrategy } from './strategies.js'

export const deploymentRule: Rule<Deployment> = async (inquiry, deployment, object) => {
  const { spec, status } = deployment
  const { replicas = 0, updatedReplicas: updated = 0, availableReplicas: available = 0 } = status ?? {}
  const awaits = workOf('deployment-controller', 'ReplicaSet')
  const progress = findCondition(status?.conditions, 'Progressing')
  if (progress?.reason === 'ReplicaSetCreateError')
    return [await refused(inquiry, object, 'create its ReplicaSet', progress.message, awaits)]
  const paused = { object, reason: 'Paused', message: 'is paused, so it rolls out no new template', setIn: 'spec.paused' }
  if (!isObserved(deployment)) return [await unobserved(inquiry, object, awaits), ...(spec?.paused ? [paused] : [])]
  const wanted = spec?.replicas ?? 1
  const sets = await owned<ReplicaSet>(inquiry, apps('ReplicaSet'), deployment)
  const current = sets.find((set) => revisionOf(set) === revisionOf(deployment))
  if (replicas === wanted && updated === wanted && available >= wanted) {
    if (current) return inquiry.follow(apps('ReplicaSet'), current)
    const isKnown = (await inquiry.list(apps('ReplicaSet'), object.namespace)) !== undefined
    return isKnown && wanted > 0 ? [{ ...routine(object, 'has lost its ReplicaSet', awaits), stuck: true }] : []
  }
  const message = `${counts(wanted, available, updated)}${replicas > updated ? `, ${replicas - updated} old` : ''}`
  if (spec?.paused && (replicas > updated || !revisionOf(deployment)))
    return [{ ...paused, message: `${message}, and is paused`, stuck: true }]
  const blockers = await replicaSetWaits(inquiry, deployment, sets, current)
  const finding = { object, reason: 'Incomplete', message, blockers, awaits: blockers.length > 0 ? [] : awaits }
  if (progress?.reason !== 'ProgressDeadlineExceeded') return [finding]
  return [{ ...finding, reason: progress.reason, message: `is past its progress deadline, and ${message}`, stuck: true }]
}

async function replicaSetWaits(
  inquiry: Inquiry,
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  current?: ReplicaSet,
): Promise<Finding[]> {
  const { spec, status } = deployment
  const blockers: Finding[] = []
  // The broken pods of an old revision do not hold up a rollout, unless they cannot be removed.
  for (const set of sets)
    if (set === current || !isObserved(set) || (set.status?.replicas ?? 0) > (set.spec?.replicas ?? 1))
      blockers.push(...(await inquiry.follow(apps('ReplicaSet'), set)))
  if (spec?.strategy?.type === 'Recreate' && !status?.updatedReplicas)
    for (const set of sets) blockers.push(...(await podsOf(inquiry, set, (pod) => isTerminating(pod) && !isPodTerminal(pod))))
  const old: Pod[] = []
  for (const set of sets) if (set !== current) old.push(...(await owned<Pod>(inquiry, core('Pod'), set)))
  return [...blockers, ...deploymentStrategy(deployment, old, blockers)]
}

/** Also for a ReplicationController. */
export const replicaSetRule: Rule<ReplicaSet> = async (inquiry, set, object) => {
  const work = controllerWork(object, set)
  if (!isObserved(set)) return [await unobserved(inquiry, object, work)]
  const wanted = set.spec?.replicas ?? 1
  const { existing: replicas, available } = await recount(inquiry, set, {
    existing: set.status?.replicas ?? 0,
    available: set.status?.availableReplicas ?? 0,
  })
  if (replicas === wanted && set.status?.replicas === wanted && available >= wanted) return []
  const failure = replicas === wanted ? undefined : failureOf(set)
  const refusals = failure
    ? [await refused(inquiry, object, replicas > wanted ? 'delete a pod' : 'create a pod', failure.message, work)]
    : []
  const blockers = await podsOf(inquiry, set, (pod) => !isTerminating(pod))
  const awaits = !failure && (replicas !== wanted || blockers.length === 0) ? work : []
  return failure && blockers.length === 0
    ? refusals
    : [...refusals, { object, reason: 'Incomplete', message: `${counts(wanted, available)}${minReadyOf(set)}`, blockers, awaits }]
}

export const statefulSetRule: Rule<StatefulSet> = async (inquiry, set, object) => {
  const { replicas: wanted = 1, updateStrategy } = set.spec ?? {}
  const { replicas: existing = 0, availableReplicas: available = 0, updatedReplicas: updated = 0 } = set.status ?? {}
  const partition = updateStrategy?.rollingUpdate?.partition ?? 0
  const waits = await rollout(inquiry, set, object, { wanted, existing, available, updated, partition })
  return [...waits, ...statefulSetStrategy(set, await owned<Pod>(inquiry, core('Pod'), set), waits)]
}

type Progress = Readonly<Record<'wanted' | 'existing' | 'available' | 'updated' | 'partition', number>>

export async function rollout(inquiry: Inquiry, set: StatefulSet | DaemonSet, object: ObjectName, progress: Progress): Promise<Finding[]> {
  const work = controllerWork(object, set)
  if (!isObserved(set)) return [await unobserved(inquiry, object, work)]
  const { wanted, existing, updated, partition } = progress
  const { available } = await recount(inquiry, set, progress)
  const message = `${counts(wanted, available, updated)}${available < wanted ? minReadyOf(set) : ''}`
  // A DaemonSet's counts leave out the pods on a node that is down.
  const blockers = [...(await podsOf(inquiry, set, () => true)), ...(await namesakes(inquiry, set, object))]
  if (existing === wanted && available >= wanted && blockers.length === 0) {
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
  const refusals = existing !== wanted || updated < wanted ? await lastRefusal(inquiry, set, object, work) : []
  const awaits = blockers.length > 0 ? [] : work
  return refusals.length > 0 && blockers.length === 0
    ? refusals
    : [...refusals, { object, reason: 'Incomplete', message, blockers, awaits }]
}

function controllerWork({ kind }: ObjectName, { spec }: ReplicaSet | StatefulSet | DaemonSet): Work[] {
  const kinds = ['Pod', 'ControllerRevision', 'PersistentVolumeClaim', 'Node']
  const work = { component: `${kind.toLowerCase()}-controller`, kinds }
  return [spec?.minReadySeconds ? { ...work, due: 'time' } : work]
}

/** The pods that have a name which a StatefulSet needs, and that it cannot adopt. */
async function namesakes(inquiry: Inquiry, set: ApiObject, { kind, namespace, name }: ObjectName): Promise<Finding[]> {
  if (kind !== 'StatefulSet') return []
  const { replicas = 1, ordinals, selector } = (set as StatefulSet).spec ?? {}
  return ((await inquiry.list<Pod>(core('Pod'), namespace)) ?? []).flatMap((pod) => {
    const [, parent, ordinal] = /^(.+)-(0|[1-9]\d*)$/.exec(pod.metadata.name) ?? []
    const index = Number(ordinal) - (ordinals?.start ?? 0)
    const owner = controllerOf(pod)
    const isOwn = owner ? owner.uid === set.metadata.uid : matchesLabels(queryOf(selector), pod.metadata.labels)
    if (parent !== name || index < 0 || index >= replicas || isOwn) return []
    const message = 'has a name that the StatefulSet needs, but the StatefulSet does not control it'
    return { object: named(core('Pod'), pod), reason: 'NameTaken', message, stuck: !isTerminating(pod) }
  })
}

/** A status is only as recent as its controller, so the pods are counted too. */
async function recount(inquiry: Inquiry, owner: ApiObject, reported: Pick<Progress, 'existing' | 'available'>): Promise<typeof reported> {
  if (!(await inquiry.list(core('Pod'), owner.metadata.namespace ?? ''))) return reported
  const pods = (await owned<Pod>(inquiry, core('Pod'), owner)).filter(isActive)
  return { existing: pods.length, available: Math.min(reported.available, pods.filter(isReady).length) }
}

const minReadyOf = ({ spec }: ReplicaSet | StatefulSet | DaemonSet): string =>
  spec?.minReadySeconds ? ` (minReadySeconds is ${spec.minReadySeconds})` : ''

async function podsOf(inquiry: Inquiry, owner: ApiObject, matters: (pod: Pod) => boolean): Promise<Finding[]> {
  const pods = (await owned<Pod>(inquiry, core('Pod'), owner)).filter((pod) => isTerminating(pod) || !(isReady(pod) || isPodTerminal(pod)))
  return followAll(inquiry, core('Pod'), pods.filter(matters))
}

const isTerminating = ({ metadata }: Pod): boolean => metadata.deletionTimestamp !== undefined
const failureOf = ({ status }: ReplicaSet) => findCondition(status?.conditions, 'ReplicaFailure')
const revisionOf = ({ metadata }: ApiObject): string | undefined => metadata.annotations?.['deployment.kubernetes.io/revision']
const isObserved = ({ metadata, status }: Deployment | ReplicaSet | StatefulSet | DaemonSet): boolean =>
  (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0)
const counts = (wanted: number, available: number, updated?: number): string =>
  `has ${available} of ${wanted} pods available${updated === undefined ? '' : `, ${updated} up to date`}`
