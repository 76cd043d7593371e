/** Pod helpers that several controllers share (pkg/api/v1/pod/util.go, pkg/controller/controller_utils.go). */

import { findNamed } from '../../../base/memo.js'
import { cloneJson } from '../../../base/records.js'
import { parseTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { ContainerStatus, Pod, PodCondition, PodTemplateSpec } from '../../api/types/core-v1.js'
import type { OwnerReference } from '../../api/types/meta-v1.js'
import type { ControllerSettings } from './settings.js'

export function podCondition(pod: Pod, type: string): PodCondition | undefined {
  return pod.status?.conditions?.find((condition) => condition.type === type)
}

export function isPodReady(pod: Pod): boolean {
  return podCondition(pod, 'Ready')?.status === 'True'
}

export function isPodTerminating(pod: Pod): boolean {
  return !isPodTerminal(pod) && pod.metadata.deletionTimestamp !== undefined
}

/** An index function that returns the key of the pod's PodGroup. */
export function keysOfGroup({ metadata, spec }: Pod): string[] {
  const name = spec?.schedulingGroup?.podGroupName
  return name === undefined ? [] : [`${metadata.namespace}/${name}`]
}

/** Reports whether the pod is neither terminal nor being deleted. */
export function isPodActive(pod: Pod): boolean {
  return !isPodTerminal(pod) && pod.metadata.deletionTimestamp === undefined
}

/** Reports whether the pod has been ready for at least `minReadySeconds`. */
export function isPodAvailable(pod: Pod, minReadySeconds: number, now: number): boolean {
  return availableInMs(pod, minReadySeconds, now) === 0
}

/** Returns the milliseconds until a ready pod becomes available: 0 if it already is, and undefined if it is not ready. */
export function availableInMs(pod: Pod, minReadySeconds: number, now: number): number | undefined {
  const ready = podCondition(pod, 'Ready')
  if (ready?.status !== 'True') return undefined
  if (minReadySeconds === 0) return 0
  const since = parseTime(ready.lastTransitionTime)
  return since === undefined ? undefined : Math.max(0, since + minReadySeconds * 1000 - now)
}

/** Builds a pod from a template, with `owner` as its owner reference. */
export function podFromTemplate(template: PodTemplateSpec, namespace: string, prefix: string, owner: OwnerReference): Pod {
  const { metadata = {}, spec } = cloneJson(template)
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: '',
      generateName: prefix,
      namespace,
      ...(metadata.labels ? { labels: metadata.labels } : {}),
      ...(metadata.annotations ? { annotations: metadata.annotations } : {}),
      ...(metadata.finalizers ? { finalizers: metadata.finalizers } : {}),
      ownerReferences: [owner],
    },
    ...(spec ? { spec } : {}),
  }
}

/** Statuses of the init containers that keep running beside the main containers. */
export function sidecarStatuses({ spec, status }: Pod): ContainerStatus[] {
  const isSidecar = (name: string) => findNamed(spec?.initContainers, name)?.restartPolicy === 'Always'
  return (status?.initContainerStatuses ?? []).filter(({ name }) => isSidecar(name))
}

/** The time to compare with minReadySeconds. */
export function availabilityTime(now: number, { skipsMinReady }: ControllerSettings): number {
  return skipsMinReady ? Number.POSITIVE_INFINITY : now
}
