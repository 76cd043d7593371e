/** Refuses, before a plan starts, a pod fault that this machine or the matching pods cannot take. */

import { messageOf } from '../../base/errors.js'
import type { PodEffect } from '../../base/pod-effects.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { keyOf } from '../../kubernetes/client/resources.js'
import { reasonOf } from '../../kubernetes/client/status-error.js'
import { faultCatalog } from '../catalog.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import { refusePlan } from '../plan/plan-reader.js'
import type { PodFault } from '../types/pods.js'
import { claimOf, isFileFault } from './file-damage.js'
import { candidatesOf, remotePodRefusal } from './inject.js'
import { containerEffectOf } from './io-time.js'
import { type PodTarget, whyNoContainer } from './selector.js'

/** Throws code 'InvalidPlan'. A selector that matches nothing yet is accepted: its pods may come later. */
export async function checkPodFault(cluster: FaultTarget, fault: PodFault, path: string): Promise<void> {
  const refuse = (cause: string): never => refusePlan(path, `cannot inject ${fault.type}${cause}`)
  const effect = effectOf(fault)
  const lack = effect && (await cluster.nodes?.whyUnsupported(effect))
  if (lack) refuse(`: ${lack}`)
  for (const { target, isAffected } of sidesOf(fault)) {
    const candidates = await candidatesOf(clientOf(cluster), fault, target).catch((error: unknown) =>
      // The API server may be down on purpose. The injection then reports what it finds.
      reasonOf(error) === 'BadRequest' ? refuse(`: ${messageOf(error)}`) : [],
    )
    const remote = remotePodRefusal(cluster, fault, candidates)
    if (remote) refuse(` into ${remote}`)
    const unfit = isAffected ? candidates.flatMap((pod) => whyUnfit(fault, pod) ?? []) : []
    const affectsAll = target.mode === 'all' && !target.selector.role
    if (unfit[0] && (affectsAll || unfit.length === candidates.length)) refuse(` into ${unfit[0]}`)
  }
}

/** Traffic is shaped where it leaves a pod. The other side of a network fault only lends its addresses. */
function sidesOf(fault: PodFault): { target: PodTarget; isAffected: boolean }[] {
  if ((fault.type !== 'pod-partition' && fault.type !== 'pod-traffic') || !fault.target) return [{ target: fault, isAffected: true }]
  return [
    { target: fault, isAffected: fault.type === 'pod-partition' || fault.direction !== 'from' },
    { target: fault.target, isAffected: fault.type === 'pod-traffic' && fault.direction !== 'to' },
  ]
}

function whyUnfit(fault: PodFault, pod: Pod): string | undefined {
  if (pod.spec?.hostNetwork && faultCatalog[fault.type].needs === 'pod-network')
    return `${keyOf(pod)}: the pod uses hostNetwork, so the fault would affect its whole node`
  const claim = isFileFault(fault) && claimOf(pod, fault)
  if (typeof claim === 'string') return `${keyOf(pod)}: ${claim}`
  const missing = 'containerNames' in fault ? whyNoContainer(pod, fault.containerNames) : undefined
  return missing && `${keyOf(pod)}: ${missing}`
}

/** The part of a fault that does not depend on the pod. */
function effectOf(fault: PodFault): PodEffect | undefined {
  switch (fault.type) {
    case 'pod-partition':
      return { type: 'partition', direction: fault.direction, peers: fault.externalTargets }
    case 'pod-split':
      return { type: 'partition', direction: 'from', peers: [] }
    case 'pod-traffic':
      return { ...fault, type: 'traffic', peers: fault.externalTargets }
    case 'pod-stress':
      return { type: 'stress', stressors: fault.stressors, containerIds: [] }
    case 'pod-io-error':
    case 'pod-io-latency':
    case 'pod-disk-full':
    case 'pod-clock-skew':
      return containerEffectOf(fault, [])
    case 'pod-dns':
      return { ...fault, type: 'dns' }
    case 'pod-http':
      return { ...fault, type: 'http' }
    default:
      return undefined
  }
}
