/** Why a pod is not started or not ready. */

import { conditionIs, findCondition } from '../../api/meta/conditions.js'
import { actorOfPod, allControllers } from '../../api/pods/actor-pods.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Pod, Probe } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import { workOf } from '../work.js'
import { containerEvents, exitText, failingContainer, probeOf, recentRestarts, sourceInError, statusesOf } from './containers.js'
import {
  type Finding,
  type Inquiry,
  isOverdue,
  isReady,
  lastEvent,
  listed,
  type Rule,
  routine,
  unobserved,
  waitingFor,
  withDetail,
} from './inquiry.js'
import { kubeletWork, nodeOf, reporterOf } from './nodes.js'
import { evictingTaints, rejectionRule } from './replacements.js'
import { claimsOf, unscheduledRule } from './unscheduled.js'
import { podVolumesRule } from './volumes.js'

export const podRule: Rule<Pod> = async (inquiry, pod, object) => {
  if (isPodTerminal(pod) || isReady(pod)) return []
  return (pod.spec?.nodeName ? scheduledRule : unscheduledRule)(inquiry, pod, object)
}

function waitsForActor(pod: Pod, object: ObjectName, actor: string): Finding {
  const message = withDetail('stands for an actor, and is not ready', findCondition(pod.status?.conditions, 'Ready')?.message)
  const stuck = statusesOf(pod).some(({ state }) => state?.waiting?.reason === 'Unsupported')
  const awaits = [...workOf(actor === allControllers ? 'controller' : actor), ...kubeletWork(pod)]
  return { object, reason: 'NotReady', message, stuck, awaits }
}

const scheduledRule: Rule<Pod> = async (inquiry, pod, object) => {
  const actor = actorOfPod(pod)
  if (actor) return [waitsForActor(pod, object, actor)]
  const node = await nodeOf(inquiry, pod)
  if (node.length > 0) return [{ object, reason: 'NodeUnavailable', message: 'is not ready, and waits for its node', blockers: node }]
  if (isAheadOfKubelet(pod) && statusesOf(pod).length > 0) return [await unobserved(inquiry, object, kubeletWork(pod))]
  const found: Finding[] = []
  for (const status of statusesOf(pod)) found.push(...(await failingContainer(inquiry, pod, status, object)))
  if (found.length > 0) return found
  const wait =
    pod.status?.phase === 'Running'
      ? (partlyFinished(inquiry, pod, object) ?? (await unready(inquiry, pod, object)))
      : await starting(inquiry, pod, object)
  return [wait.blockers?.length || wait.reason === 'ReadinessGated' ? wait : { ...wait, awaits: kubeletWork(pod) }]
}

export const failureRule: Rule<Pod> = async (inquiry, pod, object) => {
  const { phase, reason, message } = pod.status ?? {}
  const rejection = await rejectionRule(inquiry, pod, object)
  if (phase !== 'Failed' || rejection.length > 0) return rejection
  const exits = statusesOf(pod).flatMap((one) => (one.state?.terminated?.exitCode ? `container ${one.name} ${exitText(one)}` : []))
  const detail = reason ? withDetail(reason, message) : [message ?? [], exits].flat().join('; ')
  return [{ object, reason: 'Failed', message: withDetail('has failed', detail), stuck: true }]
}

/** What a pod on a node may wait for, even if it is ready. */
export const runningPodRule: Rule<Pod> = async (inquiry, pod, object) => {
  if (!pod.spec?.nodeName || isPodTerminal(pod)) return []
  const eviction = { object, reason: 'NotDeleted', message: 'is to be evicted', awaits: workOf('taint-eviction-controller', 'Node') }
  const found = waitingFor(eviction, await evictingTaints(inquiry, pod))
  for (const { type, status, reason = type, message } of pod.status?.conditions ?? [])
    if (type.startsWith('PodResize') && status === 'True') {
      const stuck = reason === 'Infeasible' || reason === 'Error'
      found.push({
        object,
        reason: 'Resizing',
        message: withDetail(`is not resized yet (${reason})`, message),
        stuck,
        awaits: stuck ? [] : kubeletWork(pod),
      })
    }
  if (!isReady(pod)) return found
  if (isAheadOfKubelet(pod)) found.push(await unobserved(inquiry, object, kubeletWork(pod)))
  return [
    ...found,
    ...(await recentRestarts(inquiry, pod, object)),
    routine(object, 'has a status that may be out of date', workOf(reporterOf(pod))),
  ]
}

const isAheadOfKubelet = ({ metadata, status }: Pod): boolean =>
  (status?.observedGeneration ?? Number.POSITIVE_INFINITY) < (metadata.generation ?? 0)

async function starting(inquiry: Inquiry, pod: Pod, object: ObjectName): Promise<Finding> {
  const init = pod.status?.initContainerStatuses?.findLast(({ state }) => state?.running)
  if (init && !conditionIs(pod.status?.conditions, 'Initialized', 'True'))
    return {
      object,
      reason: 'Initializing',
      message: `waits for its init container ${init.name}, which has run since ${init.state?.running?.startedAt}`,
    }
  const waiting: Finding = { object, reason: 'Starting', message: `is starting on ${pod.spec?.nodeName}` }
  if (conditionIs(pod.status?.conditions, 'PodReadyToStartContainers', 'True')) return waiting
  const event = await lastEvent(inquiry, pod, /^Failed(Mount|MapVolume|AttachVolume|CreatePodSandBox|PrepareDynamicResources)$/)
  const sources = event && (await sourceInError(inquiry, event.message, object))
  const volumes = await podVolumesRule(inquiry, pod, object)
  if (!event?.reason || !sources) return { ...waiting, blockers: volumes }
  const stuck = isOverdue(inquiry, event.metadata.creationTimestamp)
  return {
    object,
    reason: event.reason,
    message: withDetail('cannot start', event.message),
    stuck,
    blockers: [...sources, ...volumes, ...(await claimsOf(inquiry, pod, object))],
  }
}

/** A pod ends only when all of its containers have, so a helper that never exits keeps a Job from finishing. */
function partlyFinished(inquiry: Inquiry, { spec, status }: Pod, object: ObjectName): Finding | undefined {
  const ended = status?.containerStatuses?.find(({ state }) => state?.terminated)
  const running = status?.containerStatuses?.flatMap(({ name, state }) => (state?.running ? name : [])) ?? []
  if (spec?.restartPolicy === 'Always' || !ended || running.length === 0) return undefined
  const message = `does not end while container ${listed(running)} runs, although container ${ended.name} ${exitText(ended)}`
  return { object, reason: 'Running', message, stuck: isOverdue(inquiry, ended.state?.terminated?.finishedAt) }
}

async function unready(inquiry: Inquiry, pod: Pod, object: ObjectName): Promise<Finding> {
  const { conditions } = pod.status ?? {}
  const ready = findCondition(conditions, 'Ready')
  const probed = statusesOf(pod).find((one) => one.state?.running && !one.ready)
  if (!probed) {
    const gates = pod.spec?.readinessGates?.flatMap(({ conditionType }) =>
      conditionIs(conditions, conditionType, 'True') ? [] : conditionType,
    )
    if (!gates?.length) return { object, reason: 'NotReady', message: withDetail('is not ready', ready?.message) }
    const stuck = isOverdue(inquiry, findCondition(conditions, 'ContainersReady')?.lastTransitionTime)
    return { object, reason: 'ReadinessGated', message: `waits for its readiness gates: ${gates.join(', ')}`, stuck }
  }
  const spec = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].find(({ name }) => name === probed.name)
  const stuck = isOverdue(inquiry, probed.state?.running?.startedAt, allowanceMs(spec?.startupProbe) + allowanceMs(spec?.readinessProbe))
  const event = (await containerEvents(inquiry, pod, probed)).findLast(({ reason }) => reason === 'Unhealthy')
  const failure = event && `${event.message}${probeOf(pod, probed.name, event)}`
  return { object, reason: 'NotReady', message: withDetail(`waits for container ${probed.name} to be ready`, failure), stuck }
}

/** How long a probe lets a container take. */
function allowanceMs(probe: Probe | undefined): number {
  if (!probe) return 0
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3, successThreshold = 1 } = probe
  return (initialDelaySeconds + periodSeconds * Math.max(failureThreshold, successThreshold)) * 1000
}
