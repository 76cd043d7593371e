/**
 * At rest, an object has an Event of a reason if the action has happened to it, and none if it cannot have. A crash or a failed request
 * loses Events, and so does the rate limit of an object that has many. Only the reasons are compared.
 */
import { conditionIs, findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import type { ApiObject, KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { ReplicaSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Event, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { History, Life } from './history.js'
import { isTerminating } from './rule.js'
import { containersOf, fails, isKilled, isRestless, statusesOf } from './scripts.js'

/** By reason: whether the action has certainly happened, and whether it may have. */
type Actions = Readonly<Record<string, readonly [certain: unknown, possible: unknown]>>

/** Below the rate limit's burst of 25. */
const unlimitedCountMax = 20

function ofPod({ first, last, versions }: Life<Pod>): Actions {
  const states = versions.flatMap(statusesOf).flatMap(({ state }) => state ?? [])
  const waitedFor = (reason: string): boolean => states.some(({ waiting }) => waiting?.reason === reason)
  const hasRun = states.some(({ running, terminated }) => running ?? terminated?.containerID)
  const isScheduled = !first.spec?.nodeName && last.spec?.nodeName
  const wasRefused = versions.some(({ status }) => findCondition(status?.conditions, 'PodScheduled')?.reason === 'Unschedulable')
  const containers = containersOf(last)
  const hasBadHook = containers.some(({ lifecycle }) => fails(lifecycle?.postStart))
  const hasBadProbe = containers.some((one) => [one.readinessProbe, one.livenessProbe, one.startupProbe].some(fails))
  const hasProbe = containers.some((one) => one.readinessProbe ?? one.livenessProbe ?? one.startupProbe)
  const isResized = new Set(versions.map((one) => JSON.stringify(containersOf(one).map(({ resources }) => resources)))).size > 1
  const isChanged = (last.metadata.generation ?? 1) > 1
  const wasKilled = containers.some(
    (one) => isKilled(one) && statusesOf(last).some(({ name, lastState }) => name === one.name && lastState?.terminated),
  )
  const mayBeStopped =
    isChanged || last.spec?.activeDeadlineSeconds || containers.some((one) => isKilled(one) || one.restartPolicy === 'Always')
  const isOverdue = last.status?.reason === 'DeadlineExceeded'
  const pendingResize = findCondition(last.status?.conditions, 'PodResizePending')?.reason
  return {
    Scheduled: [isScheduled, isScheduled],
    FailedScheduling: [wasRefused, !first.spec?.nodeName],
    Created: [hasRun, last.spec?.nodeName],
    Started: [hasRun, last.spec?.nodeName],
    Killing: [wasKilled, mayBeStopped],
    BackOff: [waitedFor('CrashLoopBackOff') || waitedFor('ImagePullBackOff'), isChanged || isRestless(first) || containers.some(isKilled)],
    Failed: [waitedFor('ErrImagePull'), true],
    Unhealthy: [
      wasKilled && !hasBadHook && !isChanged,
      hasBadProbe || (hasProbe && (mayBeStopped || states.some(({ terminated }) => terminated))),
    ],
    FailedPostStartHook: [wasKilled && hasBadHook, containers.some(({ lifecycle }) => lifecycle?.postStart)],
    DeadlineExceeded: [isOverdue, last.spec?.activeDeadlineSeconds],
    ResizeStarted: [false, isResized],
    ResizeCompleted: [false, isResized],
    ResizeError: [false, false],
    ResizeDeferred: [pendingResize === 'Deferred', isResized],
  }
}

function ofOwner(owner: KubeObject, cluster: History): Actions {
  const created = cluster.createdBy(owner, owner.kind === 'CronJob' ? 'batch/Job' : 'Pod')
  const nearby = (kind: string): Life[] =>
    cluster.lives<KubeObject>(kind).filter(({ first }) => first.metadata.namespace === owner.metadata.namespace)
  const dependents = nearby(owner.kind === 'CronJob' ? 'batch/Job' : 'Pod')
  const hasClaims = owner.kind === 'StatefulSet' && nearby('PersistentVolumeClaim').length > 0
  const isForeign = ({ metadata }: ApiObject): boolean =>
    /-\d+$/.test(metadata.name) && !metadata.labels?.['statefulset.kubernetes.io/pod-name']
  return {
    SuccessfulCreate: [created.length > 0, created.length > 0 || hasClaims],
    SuccessfulDelete: [false, dependents.some(({ last, goneMs }) => isTerminating(last) || Number.isFinite(goneMs))],
    SuccessfulUpdate: [false, hasClaims || dependents.some(({ first }) => isForeign(first))],
  }
}

function ofJob({ last, versions }: Life<Job>): Actions {
  const { conditions } = last.status ?? {}
  const isComplete = conditionIs(conditions, 'Complete', 'True')
  const suspension = versions.some(({ status }) => conditionIs(status?.conditions, 'Suspended', 'True'))
  const resumption = versions.some(({ status }) => conditionIs(status?.conditions, 'Suspended', 'False'))
  const failure = findCondition(conditions, 'Failed')?.reason
  return {
    Completed: [isComplete, isComplete],
    Suspended: [suspension, suspension],
    Resumed: [resumption, resumption],
    ...(failure && { [failure]: [true, true] }),
  }
}

function actionsOf(object: KubeObject, cluster: History): Actions {
  switch (object.kind) {
    case 'Pod':
      return ofPod(cluster.lifeOf(object as Pod))
    case 'Job':
      return { ...ofOwner(object, cluster), ...ofJob(cluster.lifeOf(object as Job)) }
    case 'Deployment':
      return {
        ScalingReplicaSet: [cluster.createdBy<ReplicaSet>(object, 'apps/ReplicaSet').some(({ first }) => first.spec?.replicas), true],
      }
    default:
      return ['ReplicaSet', 'ReplicationController', 'StatefulSet', 'DaemonSet', 'CronJob'].includes(object.kind)
        ? ofOwner(object, cluster)
        : {}
  }
}

export function* wrongEvents(object: KubeObject, cluster: History): Iterable<string> {
  const events = cluster.eventsAbout(object)
  const isComplete = cluster.isCalm(object) && events.reduce((sum, { count = 1 }) => sum + count, 0) <= unlimitedCountMax
  const has = (reason: string): boolean => events.some((event: Event) => event.reason === reason)
  for (const [reason, [certain, possible]] of Object.entries(actionsOf(object, cluster))) {
    if (certain && isComplete && !has(reason)) yield `has no Event ${reason}`
    if (!possible && cluster.isCalm(object) && has(reason)) yield `has an Event ${reason}, but nothing of that kind has happened`
  }
}
