/** What one pod's status shows about its health. Ephemeral containers do not count. */
import type { ContainerStatus, Pod } from '../../../kubernetes/api/types/core-v1.js'
import { isActive, isReady } from './kubernetes/pods.js'

export const containersOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]
const hasSucceeded = ({ state }: ContainerStatus): boolean => state?.terminated?.exitCode === 0

/** Whether it is meant to run for ever. */
export const isService = ({ spec }: Pod): boolean => (spec?.restartPolicy ?? 'Always') === 'Always'

/** Ready. A pod that runs to completion stops being Ready with its first finished container, and is still up then. */
export function isUp(pod: Pod): boolean {
  if (!isActive(pod) || hasCompleted(pod)) return false
  const containers = containersOf(pod)
  return (
    isReady(pod) ||
    (!isService(pod) && pod.status?.phase === 'Running' && containers.every((one) => one.state?.running || hasSucceeded(one)))
  )
}

/** Its work is done, although its sidecars may still be stopping. */
export function hasCompleted(pod: Pod): boolean {
  const containers = pod.status?.containerStatuses ?? []
  return !isService(pod) && (pod.status?.phase === 'Succeeded' || (containers.length > 0 && containers.every(hasSucceeded)))
}

export function restartsOf(pod: Pod): number {
  return containersOf(pod).reduce((sum, { restartCount }) => sum + restartCount, 0)
}

/** The time since its youngest container started. */
export function upForMs(pod: Pod, now: number): number {
  const starts = containersOf(pod).flatMap(({ state }) => (state?.running?.startedAt ? Date.parse(state.running.startedAt) : []))
  return starts.length > 0 ? Math.max(0, now - Math.max(...starts)) : 0
}

/** The kubelet resets a container's back-off after it has run for this long. */
const crashLoopMsMax = 600_000
const killed = 137

/** The length of a container's previous run, if that was short and the container exited by itself. */
export function recentCrashMs(pod: Pod): number | undefined {
  const lengths = (isActive(pod) ? containersOf(pod) : []).flatMap((container) => {
    const last = hasSucceeded(container) ? undefined : container.lastState?.terminated
    if (!last || (last.exitCode === killed && last.reason !== 'OOMKilled')) return []
    const lengthMs = Date.parse(last.finishedAt ?? '') - Date.parse(last.startedAt ?? '')
    return lengthMs < crashLoopMsMax ? lengthMs : []
  })
  return lengths.length > 0 ? Math.max(...lengths) : undefined
}

/** Why a pod is not up, such as `pod web-0 is not ready: container "app" is in CrashLoopBackOff, last exit code 1`. */
export function describeProblem(pod: Pod): string {
  const name = `pod ${pod.metadata.name} ${pod.status?.phase === 'Failed' ? 'failed' : 'is not ready'}`
  const container = containersOf(pod).find((one) => !one.ready && !hasSucceeded(one))
  if (!container) return pod.spec?.nodeName ? name : `${name}: it is not scheduled`
  const { waiting, terminated = container.lastState?.terminated } = container.state ?? {}
  const state = waiting?.reason ? `is in ${waiting.reason}` : container.state?.running ? 'is running' : 'has exited'
  return `${name}: container "${container.name}" ${state}${terminated ? `, last exit code ${terminated.exitCode}` : ''}`
}
