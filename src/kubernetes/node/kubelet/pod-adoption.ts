/**
 * Rebuilds a pod's state after a kubelet restart, from its status in the API and the containers that kept running. The runtime is
 * authoritative for the present state, and the API for the history.
 */

import { grouped } from '../../../base/lists.js'
import { findNamed } from '../../../base/memo.js'
import { findCondition } from '../../api/meta/conditions.js'
import { Quantity } from '../../api/meta/quantity.js'
import { parseTime } from '../../api/meta/time.js'
import { isTerminalPhase } from '../../api/pods/phase.js'
import type { ContainerStatus, ResourceRequirements } from '../../api/types/core-v1.js'
import type { AddressPool } from '../network/ipam.js'
import type { Container, RuntimeState } from '../runtime/runtime.js'
import { updateReadiness } from './container-lifecycle.js'
import type { ContainerRecord, PodState, Termination } from './pod-state.js'

/** The waiting reasons of a container whose start has failed and is retried. */
const startErrors = new Set([
  'CreateContainerConfigError',
  'CreateContainerError',
  'ErrImageNeverPull',
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
])

/** Fills a new PodState from the pod's status and the runtime's list. */
export function adopt(state: PodState, found: RuntimeState, addresses: AddressPool): void {
  const { pod } = state
  const { status } = pod
  const uid = pod.metadata.uid
  const started = parseTime(status?.startTime ?? '')
  if (started !== undefined) state.startedAt = started
  const sandbox = found.sandboxes.filter(({ config, ready }) => config.uid === uid && ready).at(-1)
  const terminal = isTerminalPhase(status?.phase) ? status.phase : undefined
  if (terminal) state.terminal = { phase: terminal, reason: status?.reason ?? '', message: status?.message ?? '' }
  // Only a rejection leaves an accepted pod without the statuses of its containers.
  if (state.terminal?.reason && started !== undefined && !status?.containerStatuses?.length) state.rejected = state.terminal
  if (sandbox) {
    state.sandbox = 'ready'
    state.sandboxId = sandbox.id
    state.ip = sandbox.config.ip
    state.sandboxAttempt = sandbox.config.attempt
    if (!sandbox.config.hostNetwork) addresses.take(sandbox.config.ip)
  } else if (terminal && status?.podIP) state.ip = status.podIP
  // The pod has lost its sandbox, but its status and its Services still name the old address. No other pod must get that traffic.
  else if (status?.podIP) addresses.postpone(status.podIP)
  if (state.allocated && status?.resources && sandbox) adoptPodResources(state, status.resources)
  const before = [
    ...(status?.initContainerStatuses ?? []),
    ...(status?.containerStatuses ?? []),
    ...(status?.ephemeralContainerStatuses ?? []),
  ]
  const own = found.containers.filter(({ podUid }) => podUid === uid)
  // The status of a container that has exited keeps the resources of its run, also after a resize has been admitted.
  const isObserved = status?.observedGeneration === (pod.metadata.generation ?? 0) && !pod.metadata.deletionTimestamp
  const pending = findCondition(status?.conditions, 'PodResizePending')
  const isAdmitted = isObserved && !terminal && !pending
  if (isObserved && (pending?.reason === 'Deferred' || pending?.reason === 'Infeasible')) {
    const refusal = { reason: pending.reason, message: pending.message ?? '' } as const
    state.resize = { generation: pod.metadata.generation ?? 0, refusal, retryAt: 0, isAdmitting: false }
  }
  const runsByName = grouped(own, ({ name }) => name)
  for (const record of state.containers) {
    const runs = (runsByName.get(record.name) ?? []).sort((a, b) => a.attempt - b.attempt)
    const wanted = record.allocated
    adoptContainer(record, runs, findNamed(before, record.name))
    if (isAdmitted) record.allocated = wanted
    record.inherited = state.actual
    // The previous kubelet may have died before it reported this container's start.
    if (record.phase === 'running') updateReadiness(state, record)
  }
  const mains = state.containers.filter(({ role }) => role === 'main')
  if (sandbox && mains.some(({ phase }) => phase === 'running' || phase === 'exited')) state.initialized = true
  if (terminal) state.initialized = !status?.conditions?.some((each) => each.type === 'Initialized' && each.status === 'False')
  else if (sandbox) for (const record of state.containers) adoptStartError(record, findNamed(before, record.name))
}

/** Keeps showing why a container could not start, until the next attempt has a result. */
function adoptStartError(record: ContainerRecord, before: ContainerStatus | undefined): void {
  const { reason = '', message = '' } = before?.state?.waiting ?? {}
  if (!startErrors.has(reason)) return
  const last = termination(before?.lastState?.terminated)
  if (last && last.containerId === record.exit?.containerId) {
    // The previous kubelet had already begun to restart it.
    record.phase = 'waiting'
    record.last = last
    record.exit = undefined
    record.restartCount++
  }
  if (record.phase === 'waiting') record.waiting = { reason, message }
}

/** The status shows totals, overhead included. Takes from them the amounts that spec.resources names, as a resize may be pending. */
function adoptPodResources(state: PodState, totals: ResourceRequirements): void {
  const overhead = state.pod.spec?.overhead
  const inForce = (list: 'requests' | 'limits') =>
    Object.fromEntries(
      Object.entries(totals[list] ?? {})
        .filter(([name]) => state.allocated?.[list]?.[name] !== undefined)
        .map(([name, text]) => [
          name,
          Quantity.parse(text)
            .sub(Quantity.parse(overhead?.[name] ?? '0'))
            .toString(),
        ]),
    )
  state.allocated = state.actual = { requests: inForce('requests'), limits: inForce('limits') }
}

function adoptContainer(record: ContainerRecord, runs: readonly Container[], before: ContainerStatus | undefined): void {
  record.restartCount = before?.restartCount ?? 0
  record.last = termination(before?.lastState?.terminated)
  // The status has the resources in effect, which differ from the spec if a resize is pending.
  if (before?.resources) record.allocated = record.actual = before.resources
  const ended = termination(before?.state?.terminated)
  const newest = runs.at(-1)
  if (newest) {
    record.restartCount = Math.max(record.restartCount, newest.attempt)
    // A container that was created but not started is removed and created again, so its removal must not count as an exit.
    if (newest.state.type !== 'created') record.id = newest.id
    record.imageId = newest.imageId
    record.runImage = newest.image
    record.user = newest.user
    record.everStarted = newest.state.type !== 'created'
    record.lastRestartAt = newest.createdAt
    const older = runs.at(-2)
    if (older?.state.type === 'exited') record.last = exitOf(older, record.last)
    if (newest.state.type === 'running') {
      record.phase = 'running'
      // The status has the time of the runtime's response, which can be later than the runtime's own.
      const reported = idOf(before?.containerID) === newest.id ? before?.state?.running?.startedAt : undefined
      record.startedAt = parseTime(reported ?? '') ?? newest.state.startedAt
      // The spec's image may have changed while no kubelet was running.
      record.image = newest.image
      record.started = before?.started ?? false
      record.ready = before?.ready ?? false
    } else if (newest.state.type === 'exited') {
      record.phase = 'exited'
      record.exit = exitOf(newest, ended)
    }
    return
  }
  if (!before) return
  if (ended) {
    record.phase = 'exited'
    record.exit = ended
    record.id = ended.containerId
    record.everStarted = true
  } else if (before.state?.running) {
    // The status says running, but the runtime does not have the container.
    const at = parseTime(before.state.running.startedAt ?? '') ?? 0
    record.phase = 'exited'
    record.id = idOf(before.containerID)
    record.everStarted = true
    record.exit = {
      code: 137,
      reason: 'ContainerStatusUnknown',
      message: 'The container could not be located when the pod was terminated',
      startedAt: at,
      finishedAt: at,
      containerId: record.id,
    }
  } else if (record.last) record.restartCount++
  if (before.imageID) record.imageId = before.imageID
  if (before.user?.linux) record.user = { ...before.user.linux, supplementalGroups: before.user.linux.supplementalGroups ?? [] }
}

/** An exit that has been reported stays as it is. The runtime's account can differ, for example after a step of the clock. */
function exitOf({ id, state }: Container, reported: Termination | undefined): Termination {
  if (reported?.containerId === id) return reported
  if (state.type !== 'exited')
    return { code: 137, reason: 'ContainerStatusUnknown', message: '', startedAt: 0, finishedAt: 0, containerId: id }
  const { type: _, ...exit } = state
  return { ...exit, containerId: id }
}

function termination(terminated: NonNullable<ContainerStatus['state']>['terminated']): Termination | undefined {
  if (!terminated) return undefined
  return {
    code: terminated.exitCode,
    ...(terminated.signal === undefined ? {} : { signal: terminated.signal }),
    reason: terminated.reason ?? '',
    message: terminated.message ?? '',
    startedAt: parseTime(terminated.startedAt ?? '') ?? 0,
    finishedAt: parseTime(terminated.finishedAt ?? '') ?? 0,
    containerId: idOf(terminated.containerID),
  }
}

export function idOf(text: string | undefined): string {
  return text?.replace(/^[a-z-]+:\/\//, '') ?? ''
}
