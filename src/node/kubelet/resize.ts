/**
 * In-place resize (KEP-1287): the resources of a Pod's spec may change while it runs. They are judged against the node, then
 * allocated, then given to each container that runs, by its control group or, where its resizePolicy says so, by a restart. A part
 * of the state machine of pod-lifecycle.ts; upstream: pkg/kubelet/allocation.
 *
 * Of a container's record: `allocated` is what it may have, `actual` what its run was given.
 */

import { Quantity } from '../../api/meta/quantity.js'
import type { Container, Pod, PodCondition, ResourceRequirements } from '../../api/types/core-v1.js'
import { backoff, graceOf, takeDown } from './container-lifecycle.js'
import { withPodLimits } from './pod-resources.js'
import { type ContainerRecord, containerSpec, type PodAction, type PodEvent, type PodState } from './pod-state.js'

export type ResizeEvent = Extract<PodEvent, { type: 'resize-judged' | 'container-resized' | 'sandbox-resized' }>

const resizable = ['cpu', 'memory'] as const
type Resizable = (typeof resizable)[number]

/** The container with the resources it may have now. */
export function allocatedSpec(state: PodState, name: string): Container | undefined {
  const spec = containerSpec(state.pod, name)
  const record = state.containers.find((each) => each.name === name)
  if (!spec || !record) return spec
  const { resources: _, ...rest } = spec
  return record.allocated ? { ...rest, resources: record.allocated } : rest
}

/** The Pod as the node counts it: with the resources that its containers may have. */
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

/** Notices that a new spec asks for other resources than are allocated. */
export function noticeResize(state: PodState): void {
  const asked = state.containers.filter(
    ({ name, role, allocated }) => role !== 'ephemeral' && !sameResources(containerSpec(state.pod, name)?.resources, allocated),
  )
  // The same amounts may be written otherwise.
  for (const record of state.containers) if (!asked.includes(record)) record.allocated = containerSpec(state.pod, record.name)?.resources
  if (!asked.length && sameResources(state.pod.spec?.resources, state.allocated)) delete state.resize
  else if (state.resize?.generation !== state.pod.metadata.generation)
    state.resize = { generation: state.pod.metadata.generation ?? 0, retryAt: 0, isJudging: false }
}

export function applyResize(state: PodState, event: ResizeEvent, now: number, actions: PodAction[]): void {
  const say = (level: 'Normal' | 'Warning', reason: string, message: string) => actions.push({ type: 'event', level, reason, message })
  if (event.type === 'sandbox-resized') {
    // A later resize was admitted in the meantime, and will be applied in its turn.
    if (!state.sandboxResize?.isRunning) return
    state.sandboxResize =
      event.message === undefined ? undefined : { isRunning: false, retryAt: now + backoff.syncMs, error: event.message }
    if (event.message !== undefined) return void say('Warning', 'ResizeError', `Pod resize error: ${event.message}`)
    state.actual = state.allocated
    return void say('Normal', 'ResizeCompleted', `Pod resize completed: ${describe(state)}`)
  }
  if (event.type === 'container-resized') {
    const record = state.containers.find(({ name }) => name === event.name)
    if (!record || record.id !== event.id) return
    record.resizing = false
    record.resizeError = event.message
    record.resizeRetryAt = now + backoff.syncMs
    if (event.message === undefined) {
      record.actual = event.resources
      record.inherited = event.podResources
    } else say('Warning', 'ResizeError', `Pod resize error: ${event.message}`)
    if (!isResizing(state)) say('Normal', 'ResizeCompleted', `Pod resize completed: ${describe(state)}`)
    return
  }
  if (state.resize?.generation !== event.generation) return
  if (event.refusal) {
    const { reason, message } = event.refusal
    if (state.resize.refusal?.reason !== reason) say('Warning', `Resize${reason}`, `Pod resize ${reason}: ${message}`)
    state.resize = {
      generation: event.generation,
      refusal: event.refusal,
      retryAt: reason === 'Deferred' ? now + backoff.syncMs : Number.POSITIVE_INFINITY,
      isJudging: false,
    }
    return
  }
  for (const record of state.containers) {
    const resources = containerSpec(state.pod, record.name)?.resources
    // New resources may be the cure for a crash loop, so its back-off starts over.
    if (!sameResources(resources, record.allocated)) record.backoffMs = record.retryAt = 0
    record.allocated = resources
  }
  state.allocated = state.pod.spec?.resources
  if (state.allocated) state.sandboxResize = { isRunning: false, retryAt: 0 }
  delete state.resize
  say('Normal', 'ResizeStarted', `Pod resize started: ${describe(state)}`)
}

/** Has a resize judged that is due, and gives containers what was allocated to them since they were started. */
export function carryOnResize(state: PodState, now: number, actions: PodAction[]): void {
  const { resize } = state
  if (resize && !resize.isJudging && now >= resize.retryAt) {
    resize.isJudging = true
    actions.push({ type: 'judge-resize', generation: resize.generation })
  } else if (resize && !resize.isJudging && resize.retryAt < Number.POSITIVE_INFINITY) actions.push({ type: 'wake', at: resize.retryAt })
  for (const record of state.containers) {
    if (record.phase !== 'running' || record.resizing) continue
    if (!isOutdated(state, record)) {
      record.actual = record.allocated
      record.resizeError = undefined
    } else if (record.resizeError !== undefined && now < (record.resizeRetryAt ?? 0))
      actions.push({ type: 'wake', at: record.resizeRetryAt ?? 0 })
    else if (needsRestart(state, record))
      takeDown(state, record, actions, {
        why: `Container ${record.name} resize requires restart`,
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

/** The conditions that tell of a resize; none when there is nothing to tell. */
export function resizeConditions(state: PodState): Pick<PodCondition, 'type' | 'reason' | 'message'>[] {
  const refusal = state.resize?.refusal
  const failed = state.containers.find(({ resizeError, phase }) => resizeError !== undefined && phase === 'running')
  const message = failed?.resizeError ?? state.sandboxResize?.error
  return [
    ...(refusal ? [{ type: 'PodResizePending', ...refusal }] : []),
    ...(isResizing(state) ? [{ type: 'PodResizeInProgress', ...(message ? { reason: 'Error', message } : {}) }] : []),
  ]
}

/** The generation of the spec that a status speaks of: not yet one that asks for resources nobody has judged, as who waits for them reads it. */
export function generationSeen({ pod, resize }: PodState, previous: number | bigint | undefined): number | bigint | undefined {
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
  const [actual, allocated] = [withPodLimits(record.actual, record.inherited), withPodLimits(record.allocated, state.allocated)]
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
  const [one, other] = [a?.[list]?.[name], b?.[list]?.[name]]
  if (one === other) return true
  return one !== undefined && other !== undefined && Quantity.parse(one).cmp(Quantity.parse(other)) === 0
}

function describe({ pod, containers }: PodState): string {
  const resources = containers
    .filter(({ role }) => role !== 'ephemeral')
    .map(({ name, allocated }) => ({ name, resources: { limits: allocated?.limits, requests: allocated?.requests } }))
  return JSON.stringify({ containers: resources, generation: pod.metadata.generation })
}
