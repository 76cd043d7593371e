/**
 * Finds containers that a probe kills before they have started. A pod states its start time in the annotation troupe.dev/start-seconds. For
 * example, a container that needs 45 s never survives a default liveness probe, which allows three failures 10 s apart.
 */
import type { Container, Pod } from '../../kubernetes/api/types/core-v1.js'
import { containersIn } from './objects.js'

export interface SlowStart {
  readonly container: Container
  readonly probe: 'startupProbe' | 'livenessProbe'
  readonly startSeconds: number
  readonly allowedSeconds: number
}

/**
 * Describes the probe that kills the container, or returns undefined if the container can start in time. In upstream's kubelet, the probe
 * period is not aligned with the container's start, so the first attempt comes up to one period after the initial delay
 * (pkg/kubelet/prober/worker.go). If there is a startup probe, only that probe counts, because it delays the liveness probe.
 */
function slowStartOf({ metadata }: Pod, container: Container): SlowStart | undefined {
  const probe = container.startupProbe ? 'startupProbe' : 'livenessProbe'
  if (!container[probe]) return undefined
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = container[probe]
  const allowedSeconds = initialDelaySeconds + periodSeconds * failureThreshold
  const startSeconds = Number(metadata.annotations?.['troupe.dev/start-seconds'])
  return startSeconds >= allowedSeconds ? { container, probe, startSeconds, allowedSeconds } : undefined
}

export const slowStartsIn = (pod: Pod): SlowStart[] =>
  pod.spec ? containersIn(pod.spec).flatMap((container) => slowStartOf(pod, container) ?? []) : []

/** Called by the kubelet's prober. Returns why the container's probes fail, or undefined if they pass. */
export function probeFailureOf(pod: Pod, container: Container): string | undefined {
  const slow = slowStartOf(pod, container)
  return slow && `the container needs ${slow.startSeconds} s to start`
}
