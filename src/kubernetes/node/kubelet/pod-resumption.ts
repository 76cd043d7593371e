/** Recreates the simulated containers of a pod that a reset has brought back as running, so that a worker can adopt them. */
import { parseTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ResumedContainer, RuntimeState } from '../runtime/runtime.js'
import { containerLabels, messageSourceOf } from './container-config.js'
import type { KubeletParts } from './parts.js'
import { logPath } from './pod-actions.js'
import { idOf } from './pod-adoption.js'
import { containerSpec, newPodState } from './pod-state.js'

export function resumeContainers(parts: KubeletParts, pod: Pod): RuntimeState | undefined {
  const { name, namespace = '', uid = '' } = pod.metadata
  const network = { hostname: name, ip: pod.status?.podIP ?? '', hostNetwork: pod.spec?.hostNetwork ?? false }
  const sandbox = { node: parts.config.node, namespace, name, uid, attempt: 0, ...network, labels: containerLabels(pod, 'POD') }
  return parts.runtime.simulation?.resume(sandbox, runningContainers(parts, pod))
}

function runningContainers(parts: KubeletParts, pod: Pod): ResumedContainer[] {
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status ?? {}
  const running = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses].filter(({ state }) => state?.running)
  return running.map(({ name, containerID, restartCount: attempt = 0, state }) => {
    const { image = '', command = [], args = [], ...spec } = containerSpec(pod, name) ?? {}
    const labels = containerLabels(pod, name)
    return {
      id: idOf(containerID),
      startedAt: parseTime(state?.running?.startedAt ?? '') ?? 0,
      config: {
        name,
        attempt,
        image,
        command,
        args,
        labels,
        ...messageSourceOf(spec),
        logPath: logPath(parts, newPodState(pod, 0), name, attempt),
      },
    }
  })
}
