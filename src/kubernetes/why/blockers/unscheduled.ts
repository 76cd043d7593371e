/** Why a pod has no node. */

import { findCondition } from '../../api/meta/conditions.js'
import type { Pod } from '../../api/types/core-v1.js'
import { claimNames } from '../../api/volumes/claim-users.js'
import type { ObjectName } from '../explanation.js'
import { type Work, workOf } from '../work.js'
import { podDevicesRule } from './devices.js'
import { core, type Finding, followName, type Inquiry, isOverdue, named, type Rule, withDetail } from './inquiry.js'
import { placementOf } from './placement.js'

const defaultScheduler = 'default-scheduler'
const schedulerWork = workOf('scheduler', 'Node', 'PersistentVolumeClaim', 'PersistentVolume')

export const unscheduledRule: Rule<Pod> = async (inquiry, pod, object) => {
  const { schedulerName, schedulingGates = [] } = pod.spec ?? {}
  const isLate = isOverdue(inquiry, pod.metadata.creationTimestamp)
  const claims = [...(await claimsOf(inquiry, pod, object)), ...(await podDevicesRule(inquiry, pod, object))]
  if (schedulingGates.length > 0) {
    const message = `is Pending until its scheduling gates are removed: ${schedulingGates.map(({ name }) => name).join(', ')}`
    return [{ object, reason: 'SchedulingGated', message, stuck: isLate }, ...claims, ...(await noNodeFits(inquiry, pod, object))]
  }
  if (schedulerName !== defaultScheduler) inquiry.skip(`whether a scheduler named ${schedulerName} runs`)
  const awaits = schedulerName === defaultScheduler && claims.length === 0 ? schedulerWork : []
  const { status, reason } = findCondition(pod.status?.conditions, 'PodScheduled') ?? {}
  if (status === 'False' && reason !== 'SchedulingGated') return [await unschedulable(inquiry, pod, claims, awaits)]
  const message = `is Pending: ${schedulerName} has not placed it`
  const stuck = isLate && !reason && claims.length === 0
  return [{ object, reason: 'NotScheduled', message, stuck, blockers: claims, awaits }, ...(await noNodeFits(inquiry, pod, object))]
}

/** Reports in advance that no node fits a pod that the scheduler has not tried to place yet. */
const noNodeFits: Rule<Pod> = async (inquiry, pod, object) => {
  const { blockers, outlook } = await placementOf(inquiry, pod)
  return outlook === 'blocked' ? [{ object, reason: 'NoNodeFits', message: 'also fits no node at present', blockers }] : []
}

async function unschedulable(inquiry: Inquiry, pod: Pod, claims: readonly Finding[], awaits: readonly Work[]): Promise<Finding> {
  const { message = '' } = findCondition(pod.status?.conditions, 'PodScheduled') ?? {}
  const { blockers, outlook } = await placementOf(inquiry, pod)
  // The pod is not stuck yet if its volume may still be provisioning, or if the pods that occupy its place are terminating.
  const mayPass = outlook === 'clearing' || (outlook === 'unknown' && claimNames(pod).length > 0) || Boolean(pod.status?.nominatedNodeName)
  return {
    object: named(core('Pod'), pod),
    reason: 'Unschedulable',
    message: withDetail('is Pending', message),
    stuck: !mayPass || isOverdue(inquiry, pod.metadata.creationTimestamp),
    blockers: [...claims, ...blockers],
    awaits: outlook === 'unknown' ? awaits : [],
  }
}

export async function claimsOf(inquiry: Inquiry, pod: Pod, { namespace }: ObjectName): Promise<Finding[]> {
  const found: Finding[] = []
  for (const name of new Set(claimNames(pod))) {
    // A claim that the pod does not name directly belongs to an ephemeral volume. It is created after the pod, so it may be missing.
    const isReferenced = pod.spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name)
    const ofClaim = await followName(inquiry, { ...core('PersistentVolumeClaim'), namespace, name })
    for (const one of ofClaim.filter(({ reason }) => reason !== 'WaitForFirstConsumer'))
      found.push(
        isReferenced || one.reason !== 'NotFound' ? one : { ...one, stuck: false, awaits: workOf('ephemeral-volume-controller', 'Pod') },
      )
  }
  return found
}
