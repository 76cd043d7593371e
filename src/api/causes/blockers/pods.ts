/** Why a pod is not scheduled, not started or not ready. */
import { conditionIs, findCondition } from '../../meta/conditions.js'
import type { ContainerStatus, Node, Pod, Probe } from '../../types/core-v1.js'
import { claimNames } from '../../volumes/claim-users.js'
import type { ObjectName } from '../explanation.js'
import {
  core,
  type Finding,
  followName,
  hasEnded,
  type Inquiry,
  isOverdue,
  isReady,
  lastEvent,
  missing,
  nodeNamed,
  type Rule,
  withDetail,
} from './inquiry.js'
import { placementOf } from './placement.js'

export const podRule: Rule<Pod> = async (inquiry, pod, object) => {
  if (hasEnded(pod) || isReady(pod)) return []
  if (!pod.spec?.nodeName) return [await unscheduled(inquiry, pod, object)]
  const node = await nodeOf(inquiry, pod)
  if (node.length > 0) return [{ object, reason: 'NodeUnavailable', message: 'is not ready, and waits for its node', blockers: node }]
  const found: Finding[] = []
  for (const status of statusesOf(pod)) found.push(...(await failingContainer(inquiry, status, object)))
  if (found.length > 0) return found
  return [pod.status?.phase === 'Running' ? await unready(inquiry, pod, object) : await starting(inquiry, pod, object)]
}

export const nodeRule: Rule<Node> = async (inquiry, { metadata, status }, object) => {
  const ready = findCondition(status?.conditions, 'Ready')
  if (ready?.status === 'True') return []
  const stuck = ready?.status === 'Unknown' || isOverdue(inquiry, ready?.lastTransitionTime ?? metadata.creationTimestamp)
  return [{ object, reason: 'NodeNotReady', message: withDetail('is not ready', ready?.message), stuck }]
}

/** What is wrong with the pod's node. A node that is only Terminating still runs pods. */
export async function nodeOf(inquiry: Inquiry, { spec }: Pod): Promise<Finding[]> {
  const name = nodeNamed(spec?.nodeName ?? '')
  const node = await inquiry.get<Node>(name)
  return node === 'forbidden' ? [] : node === 'absent' ? [missing(name)] : nodeRule(inquiry, node, name)
}

const statusesOf = ({ status }: Pod): ContainerStatus[] => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]

async function unscheduled(inquiry: Inquiry, pod: Pod, object: ObjectName): Promise<Finding> {
  const isLate = isOverdue(inquiry, pod.metadata.creationTimestamp)
  const gates = pod.spec?.schedulingGates?.map(({ name }) => name).join(', ')
  if (gates)
    return { object, reason: 'SchedulingGated', message: `is Pending until its scheduling gates are removed: ${gates}`, stuck: isLate }
  const claims = await claimsOf(inquiry, pod, object)
  const { status, reason, message = '' } = findCondition(pod.status?.conditions, 'PodScheduled') ?? {}
  if (status !== 'False' || reason === 'SchedulingGated') {
    const stuck = isLate && !reason && claims.length === 0
    return { object, reason: 'NotScheduled', message: `is Pending: ${pod.spec?.schedulerName} has not placed it`, stuck, blockers: claims }
  }
  const { blockers, outlook } = await placementOf(inquiry, pod)
  // A pod is also unschedulable while its volume is being provisioned, and while the pods in its way stop.
  const mayPass = outlook === 'clearing' || (outlook === 'unknown' && claimNames(pod).length > 0) || Boolean(pod.status?.nominatedNodeName)
  return {
    object,
    reason: 'Unschedulable',
    message: withDetail('is Pending', message.split(/ (?:no new claims to deallocate, )?preemption: /)[0]),
    stuck: isLate || !mayPass,
    blockers: [...claims, ...blockers],
  }
}

async function claimsOf(inquiry: Inquiry, pod: Pod, { namespace }: ObjectName): Promise<Finding[]> {
  const found: Finding[] = []
  for (const name of new Set(claimNames(pod))) {
    // The claim of an ephemeral volume is created after its pod.
    const isReferenced = pod.spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name)
    const ofClaim = await followName(inquiry, { ...core('PersistentVolumeClaim'), namespace, name })
    found.push(...ofClaim.filter(({ reason }) => reason !== 'WaitForFirstConsumer' && (isReferenced || reason !== 'NotFound')))
  }
  return found
}

async function failingContainer(inquiry: Inquiry, status: ContainerStatus, object: ObjectName): Promise<Finding[]> {
  const { name, image, state, lastState, restartCount } = status
  const exit = state?.terminated ?? lastState?.terminated
  const { reason = '', message } = state?.waiting ?? {}
  if (reason === 'CrashLoopBackOff' || (state?.terminated?.exitCode && restartCount > 0)) {
    const text = `has container ${name} in CrashLoopBackOff`
    return [
      {
        object,
        reason: 'CrashLoopBackOff',
        message: withDetail(text, exit && `it exited with code ${exit.exitCode} (${exit.reason})`),
        stuck: true,
      },
    ]
  }
  if (!/Err|BackOff|Invalid/.test(reason)) return []
  const blockers = await missingSource(inquiry, message, object)
  const text = `cannot start container ${name}${reason.includes('Image') ? ` from image ${image}` : ''} (${reason})`
  return blockers ? [{ object, reason, message: withDetail(text, message), stuck: true, blockers }] : []
}

/** The ConfigMap or Secret that a kubelet's error says is missing. Undefined if it exists by now, so that the error is outdated. */
async function missingSource(inquiry: Inquiry, error: string | undefined, { namespace }: ObjectName): Promise<Finding[] | undefined> {
  const [, type, name] = /\b(configmap|secret) "([^"/]+)" not found/.exec(error ?? '') ?? []
  if (!name) return []
  const source = { ...core(type === 'secret' ? 'Secret' : 'ConfigMap'), namespace, name }
  const found = await inquiry.get(source)
  return found === 'absent' ? [missing(source)] : found === 'forbidden' ? [] : undefined
}

async function starting(inquiry: Inquiry, pod: Pod, object: ObjectName): Promise<Finding> {
  const init = pod.status?.initContainerStatuses?.findLast(({ state }) => state?.running)
  if (init) return { object, reason: 'Initializing', message: `waits for its init container ${init.name}` }
  const waiting: Finding = { object, reason: 'Starting', message: `is starting on ${pod.spec?.nodeName}` }
  if (conditionIs(pod.status?.conditions, 'PodReadyToStartContainers', 'True')) return waiting
  const event = await lastEvent(inquiry, pod, /^Failed(Mount|MapVolume|AttachVolume|CreatePodSandBox|PrepareDynamicResources)$/)
  const sources = event && (await missingSource(inquiry, event.message, object))
  if (!event?.reason || !sources) return waiting
  const stuck = isOverdue(inquiry, event.metadata.creationTimestamp)
  return {
    object,
    reason: event.reason,
    message: withDetail('cannot start', event.message),
    stuck,
    blockers: [...sources, ...(await claimsOf(inquiry, pod, object))],
  }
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
  const event = await lastEvent(inquiry, pod, /^Unhealthy$/)
  return { object, reason: 'NotReady', message: withDetail(`waits for container ${probed.name} to be ready`, event?.message), stuck }
}

/** How long a probe lets a container take. */
function allowanceMs(probe: Probe | undefined): number {
  if (!probe) return 0
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3, successThreshold = 1 } = probe
  return (initialDelaySeconds + periodSeconds * Math.max(failureThreshold, successThreshold)) * 1000
}
