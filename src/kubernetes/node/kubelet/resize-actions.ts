/** Applies a resize through the runtime. resize.ts decides when. */
import type { ContainerResources } from '../runtime/runtime.js'
import type { KubeletParts } from './parts.js'
import { bytesOf, runtimeResources, sandboxResources, withPodLimits } from './pod-resources.js'
import type { PodAction, PodState } from './pod-state.js'
import { allocatedPod } from './resize.js'

export async function resizeContainer(
  parts: KubeletParts,
  state: PodState,
  action: Extract<PodAction, { type: 'resize-container' }>,
): Promise<void> {
  const { name, id, resources, podResources } = action
  const wanted = runtimeResources(withPodLimits(resources, podResources))
  const usage = (await parts.runtime.stats()).filter(({ podUid }) => podUid === state.pod.metadata.uid)
  const record = state.containers.find((each) => each.id === id)
  await checkPodMemory(parts, state)
  checkMemory(
    `container "${name}"`,
    record?.actual?.limits?.['memory'],
    resources?.limits?.['memory'],
    usage.find((each) => each.id === id)?.memoryBytes ?? 0,
  )
  await widenSandbox(parts, state)
  await parts.runtime.updateContainer(id, wanted)
}

/** The last step of a resize: sets the pod's cgroup to exactly what is allocated. */
export async function resizeSandbox(parts: KubeletParts, state: PodState): Promise<void> {
  const wanted = sandboxResources(allocatedPod(state))
  await checkPodMemory(parts, state)
  await parts.runtime.updateSandbox?.(state.sandboxId ?? '', wanted)
}

/** During a resize the pod's cgroup must hold both the old and the new limits, because a container's may not exceed it. */
export async function widenSandbox(parts: KubeletParts, state: PodState): Promise<void> {
  if (!state.sandboxResize) return updateWeight(parts, state)
  const { runtime } = parts
  const before = (await runtime.list()).sandboxes.find(({ id }) => id === state.sandboxId)?.config.resources ?? {}
  const after = sandboxResources(allocatedPod(state))
  const widest = (key: 'memoryLimitBytes' | 'cpuLimitMillis' | 'cpuRequestMillis'): ContainerResources =>
    before[key] && after[key] ? { [key]: Math.max(before[key], after[key]) } : {}
  await runtime.updateSandbox?.(state.sandboxId ?? '', {
    ...widest('memoryLimitBytes'),
    ...widest('cpuLimitMillis'),
    ...widest('cpuRequestMillis'),
  })
}

/** Without spec.resources, the pod's CPU weight follows the requests of its containers. */
async function updateWeight({ runtime, runtimeInfo }: KubeletParts, state: PodState): Promise<void> {
  if (!runtime.updateSandbox || state.allocated || (state.pod.metadata.generation ?? 1) <= 1 || !(await runtimeInfo()).resizes) return
  const sandbox = (await runtime.list()).sandboxes.find(({ id }) => id === state.sandboxId)
  if (sandbox?.config.resources) await runtime.updateSandbox(sandbox.id, sandboxResources(allocatedPod(state)))
}

async function checkPodMemory({ runtime }: KubeletParts, { pod, actual, allocated }: PodState): Promise<void> {
  if (!allocated?.limits?.['memory']) return
  const used = (await runtime.stats()).reduce((sum, { podUid, memoryBytes }) => sum + (podUid === pod.metadata.uid ? memoryBytes : 0), 0)
  checkMemory('pod', actual?.limits?.['memory'], allocated.limits['memory'], used)
}

/** Lowering a limit below the current usage would have the kernel kill the container. */
function checkMemory(subject: string, before: string | undefined, after: string | undefined, used: number): void {
  const limit = bytesOf(after)
  if (limit && limit < (bytesOf(before) || Number.POSITIVE_INFINITY) && used >= limit)
    throw new Error(`cannot decrease memory limits: attempting to set ${subject} memory limit (${limit}) below current usage (${used})`)
}
