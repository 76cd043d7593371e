/**
 * In-place resize (KEP-1287), a part of the state machine in pod-lifecycle.ts. Upstream: pkg/kubelet/allocation.
 *
 * When a running pod's resources change, the node first admits them, which makes them `allocated`. They are then applied to each running
 * container, which makes them `actual`: through its cgroup, or by a restart if its resizePolicy requires one.
 */

import { findNamed } from '../../../base/memo.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Container, Pod, PodCondition, ResourceRequirements } from '../../api/types/core-v1.js'
import { backoff, graceOf, killContainer } from './container-lifecycle.js'
import { withPodLimits } from './pod-resources.js'
import { type ContainerRecord, containerSpec, type PodAction, type PodEvent, type PodState } from './pod-state.js'

export type ResizeEvent = Extract<PodEvent, { type: 'resize-decided' | 'container-resized' | 'sandbox-resized' }>

const resizable = ['cpu', 'memory'] as const
type Resizable = (typeof resizable)[number]

/** Returns a container's spec with its allocated resources. */
export function allocatedSpec(state: PodState, name: string): Container | undefined {
  const spec = containerSpec(state.pod, name)
  const record = findNamed(state.containers, name)
  if (!spec || !record) return spec
  const { resources: _, ...rest } = spec
  return record.allocated ? { ...rest, resources: record.allocated } : rest
}

/** Returns the pod with its allocated resources, which is what counts against the node. */
export function allocatedPod(state: PodState): Pod {
  const { pod } = state
  if (!state.resize || !pod.spec) return pod
  const allocated = (containers: readonly Container[]) => containers.map((container) => allocatedSpec(state, container.name) ?? container)
  const { initContainers, containers } = pod.spec
  return {
    ...pod,
    spec: {
      ...pod.spec,
      resources: state.allocated,
      containers: allocated(containers),
      ...(initContainers ? { initContainers: allocated(initContainers) } : {}),
    },
  }
}

/** Starts or cancels a resize, depending on whether the spec's resources differ from the allocated ones. */
export function detectResize(state: PodState): void {
  const changed = new Set(
    state.containers.filter(
      ({ name, role, allocated }) => role !== 'ephemeral' && !sameResources(containerSpec(state.pod, name)?.resources, allocated),
    ),
  )
  // Equal amounts may be written differently, so take the spec's text.
  for (const record of state.containers) if (!changed.has(record)) record.allocated = containerSpec(state.pod, record.name)?.resources
  if (changed.size === 0 && sameResources(state.pod.spec?.resources, state.allocated)) delete state.resize
  else if (state.resize?.generation !== state.pod.metadata.generation)
    state.resize = { generation: state.pod.metadata.generation ?? 0, retryAt: 0, isAdmitting: false }
}

export function applyResize(state: PodState, event: ResizeEvent, now: number, actions: PodAction[]): void {
  const recordEvent = (level: 'Normal' | 'Warning', reason: string, message: string) =>
    actions.push({ type: 'event', level, reason, message })
  if (event.type === 'sandbox-resized') {
    // A later resize was admitted in the meantime and will be applied next.
    if (!state.sandboxResize?.isRunning) return
    state.sandboxResize =
      event.message === undefined ? undefined : { isRunning: false, retryAt: now + backoff.syncMs, error: event.message }
    if (event.message !== undefined) {
      recordEvent('Warning', 'ResizeError', `Pod resize error: ${event.message}`)
      return
    }
    state.actual = state.allocated
    recordEvent('Normal', 'ResizeCompleted', `Pod resize completed: ${describe(state)}`)
    return
  }
  if (event.type === 'container-resized') {
    const record = findNamed(state.containers, event.name)
    if (!record || record.id !== event.id) return
    record.resizing = false
    record.resizeError = event.message
    record.resizeRetryAt = now + backoff.syncMs
    if (event.message === undefined) {
      record.actual = event.resources
      record.inherited = event.podResources
    } else recordEvent('Warning', 'ResizeError', `Pod resize error: ${event.message}`)
    if (!isResizing(state)) recordEvent('Normal', 'ResizeCompleted', `Pod resize completed: ${describe(state)}`)
    return
  }
  if (state.resize?.generation !== event.generation) return
  if (event.refusal) {
    const { reason, message } = event.refusal
    if (state.resize.refusal?.reason !== reason) recordEvent('Warning', `Resize${reason}`, `Pod resize ${reason}: ${message}`)
    state.resize = {
      generation: event.generation,
      refusal: event.refusal,
      retryAt: reason === 'Deferred' ? now + backoff.syncMs : Number.POSITIVE_INFINITY,
      isAdmitting: false,
    }
    return
  }
  for (const record of state.containers) {
    const resources = containerSpec(state.pod, record.name)?.resources
    // New resources may fix a crash loop, so reset the back-off.
    if (!sameResources(resources, record.allocated)) record.backoffMs = record.retryAt = 0
    record.allocated = resources
  }
  state.allocated = state.pod.spec?.resources
  if (state.allocated) state.sandboxResize = { isRunning: false, retryAt: 0 }
  delete state.resize
  recordEvent('Normal', 'ResizeStarted', `Pod resize started: ${describe(state)}`)
}

/** Requests admission of a pending resize, and applies newly allocated resources to the running containers and then the sandbox. */
export function syncResize(state: PodState, now: number, actions: PodAction[]): void {
  const { resize } = state
  if (resize && !resize.isAdmitting && now >= resize.retryAt) {
    resize.isAdmitting = true
    actions.push({ type: 'admit-resize', generation: resize.generation })
  } else if (resize && !resize.isAdmitting && resize.retryAt < Number.POSITIVE_INFINITY) actions.push({ type: 'wake', at: resize.retryAt })
  for (const record of state.containers) {
    if (record.phase !== 'running' || record.resizing) continue
    if (!isOutdated(state, record)) {
      record.actual = record.allocated
      record.resizeError = undefined
    } else if (record.resizeError !== undefined && now < (record.resizeRetryAt ?? 0))
      actions.push({ type: 'wake', at: record.resizeRetryAt ?? 0 })
    else if (needsRestart(state, record))
      killContainer(state, record, actions, {
        message: `Container ${record.name} resize requires restart`,
        restart: true,
        graceMs: graceOf(state),
      })
    else {
      record.resizing = true
      actions.push({
        type: 'resize-container',
        name: record.name,
        id: record.id ?? '',
        resources: record.allocated,
        podResources: state.allocated,
      })
    }
  }
  const { sandboxResize } = state
  if (!sandboxResize || sandboxResize.isRunning || state.sandbox !== 'ready') return
  if (state.containers.some((record) => record.phase === 'starting' || isOutdated(state, record))) return
  sandboxResize.isRunning = now >= sandboxResize.retryAt
  actions.push(sandboxResize.isRunning ? { type: 'resize-sandbox' } : { type: 'wake', at: sandboxResize.retryAt })
}

/** Returns the PodResizePending and PodResizeInProgress conditions that apply. */
export function resizeConditions(state: PodState): Pick<PodCondition, 'type' | 'reason' | 'message'>[] {
  const refusal = state.resize?.refusal
  const failed = state.containers.find(({ resizeError, phase }) => resizeError !== undefined && phase === 'running')
  const message = failed?.resizeError ?? state.sandboxResize?.error
  return [
    ...(refusal ? [{ type: 'PodResizePending', ...refusal }] : []),
    ...(isResizing(state) ? [{ type: 'PodResizeInProgress', ...(message ? { reason: 'Error', message } : {}) }] : []),
  ]
}

/**
 * Returns status.observedGeneration. It stays at the previous generation until a resize has been admitted or rejected, because clients wait
 * on it for the result.
 */
export function observedGenerationOf({ pod, resize }: PodState, previous: number | bigint | undefined): number | bigint | undefined {
  return resize && !resize.refusal && previous !== undefined ? previous : pod.metadata.generation
}

function isResizing(state: PodState): boolean {
  return state.sandboxResize !== undefined || state.containers.some((record) => isOutdated(state, record))
}

/** Whether a container runs with resources other than those allocated to it. */
function isOutdated(state: PodState, { phase, actual, inherited, allocated }: ContainerRecord): boolean {
  return (
    (phase === 'running' || phase === 'stopping') &&
    !sameResources(withPodLimits(actual, inherited), withPodLimits(allocated, state.allocated))
  )
}

function needsRestart(state: PodState, record: ContainerRecord): boolean {
  const { name } = record
  const actual = withPodLimits(record.actual, record.inherited)
  const allocated = withPodLimits(record.allocated, state.allocated)
  const policies = containerSpec(state.pod, name)?.resizePolicy ?? []
  return policies.some(
    ({ resourceName, restartPolicy }) =>
      restartPolicy === 'RestartContainer' &&
      (['requests', 'limits'] as const).some((list) => !sameAmount(actual, allocated, list, resourceName as Resizable)),
  )
}

function sameResources(a: ResourceRequirements | undefined, b: ResourceRequirements | undefined): boolean {
  return a === b || resizable.every((name) => sameAmount(a, b, 'requests', name) && sameAmount(a, b, 'limits', name))
}

function sameAmount(
  a: ResourceRequirements | undefined,
  b: ResourceRequirements | undefined,
  list: 'requests' | 'limits',
  name: Resizable,
): boolean {
  const one = a?.[list]?.[name]
  const other = b?.[list]?.[name]
  if (one === other) return true
  return one !== undefined && other !== undefined && Quantity.parse(one).cmp(Quantity.parse(other)) === 0
}

function describe({ pod, containers }: PodState): string {
  const resources = containers
    .filter(({ role }) => role !== 'ephemeral')
    .map(({ name, allocated }) => ({ name, resources: { limits: allocated?.limits, requests: allocated?.requests } }))
  return JSON.stringify({ containers: resources, generation: pod.metadata.generation })
}
