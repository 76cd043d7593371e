/** What a kubelet does with a pod that uses a feature whose gate is off on this node. The API server may have other gates. */

import { cloneJson } from '../../../base/records.js'
import { podFieldRemover } from '../../api/gates/drop.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Pod, PodStatus } from '../../api/types/core-v1.js'
import type { Rejection } from './admission.js'
import type { PodState, ResizeRefusal } from './pod-state.js'
import { allocatedPod } from './resize.js'

const ignored = ['ContainerRestartRules', 'DRAExtendedResource', 'DynamicResourceAllocation', 'EnvFiles', 'HostnameOverride'] as const
const unreported = [
  'InPlacePodLevelResourcesVerticalScaling',
  'InPlacePodVerticalScaling',
  'PodObservedGenerationTracking',
  'SupplementalGroupsPolicy',
] as const

const containersOf = ({ spec }: Pod) => [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
const restartsAll = ({ action }: { readonly action: string }): boolean => action === 'RestartAllContainers'
const canRestartAll = (pod: Pod): boolean => containersOf(pod).some(({ restartPolicyRules }) => restartPolicyRules?.some(restartsAll))

/** Returns the pod without the fields that this kubelet ignores. */
export function visiblePod(pod: Pod, gates: Gates): Pod {
  const remove = podFieldRemover(gates, ignored)
  // A kubelet that declares its features rejects such a pod instead.
  const ignoresRestartAll = !isGateOn('RestartAllContainersOnContainerExits', gates) && !isGateOn('NodeDeclaredFeatures', gates)
  if (!remove && !ignoresRestartAll) return pod
  const visible = cloneJson(pod)
  remove?.(visible)
  for (const container of ignoresRestartAll ? containersOf(visible) : [])
    if (container.restartPolicyRules) container.restartPolicyRules = container.restartPolicyRules.filter((rule) => !restartsAll(rule))
  return visible
}

/** Returns the status without the fields and conditions that this kubelet does not report. */
export function reportedStatus(status: PodStatus, gates: Gates): PodStatus {
  const remove = podFieldRemover(gates, unreported)
  const reportsSandbox = isGateOn('PodReadyToStartContainersCondition', gates)
  if (!remove && reportsSandbox) return status
  const reported = cloneJson(status)
  remove?.({ apiVersion: 'v1', kind: 'Pod', metadata: { name: '' }, status: reported })
  if (!reportsSandbox) reported.conditions = reported.conditions?.filter(({ type }) => type !== 'PodReadyToStartContainers')
  return reported
}

export function gatedRejection(pod: Pod, gates: Gates): Rejection | undefined {
  const { resources, securityContext } = pod.spec ?? {}
  if (Object.keys({ ...resources?.requests, ...resources?.limits }).length > 0 && !isGateOn('PodLevelResources', gates))
    return { reason: 'PodLevelResourcesNotSupported', message: 'Pod was rejected: PodLevelResources feature gate is disabled' }
  if (securityContext?.supplementalGroupsPolicy === 'Strict' && !isGateOn('SupplementalGroupsPolicy', gates))
    return {
      reason: 'SupplementalGroupsPolicyNotSupported',
      message: 'Pod was rejected: SupplementalGroupsPolicy=Strict is not supported in this node',
    }
  if (canRestartAll(pod) && !isGateOn('RestartAllContainersOnContainerExits', gates))
    return {
      reason: 'PodFeatureUnsupported',
      message: 'Pod was rejected: Pod requires node features that are not available: RestartAllContainersOnContainerExits',
    }
  return undefined
}

export function gatedResize(state: PodState, gates: Gates): ResizeRefusal | undefined {
  const parts = {
    InPlacePodVerticalScaling: ({ spec }: Pod) => spec,
    InPlacePodLevelResourcesVerticalScaling: ({ spec }: Pod) => spec?.resources,
    InPlacePodVerticalScalingInitContainers: ({ spec }: Pod) => spec?.initContainers?.filter((one) => one.restartPolicy !== 'Always'),
  }
  const gate = (Object.keys(parts) as (keyof typeof parts)[]).find(
    (name) => !isGateOn(name, gates) && !semanticallyEqual(parts[name](state.pod), parts[name](allocatedPod(state))),
  )
  return gate && { reason: 'Infeasible', message: `${gate} is disabled` }
}
