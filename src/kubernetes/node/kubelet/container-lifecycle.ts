/**
 * The per-container part of the pod state machine: how a ContainerRecord changes when the container starts, fails, is probed or exits.
 * pod-lifecycle.ts derives the consequences for the pod.
 */

import { assert } from '../../../base/assert.js'
import { findNamed } from '../../../base/memo.js'
import {
  type ContainerRecord,
  containerSpec,
  formatPod,
  type PodAction,
  type PodEvent,
  type PodState,
  type Termination,
} from './pod-state.js'

export const backoff = {
  /** The back-off for container restarts and image pulls starts at 10 s, doubles up to 300 s, and resets after 10 min of running. */
  firstMs: 10_000,
  maxMs: 300_000,
  forgetMs: 600_000,
  /** The retry interval for volumes, sandboxes and container configuration errors. */
  syncMs: 2_000,
} as const

/** After five quick retries, the interval is upstream's. Otherwise the failures would use up the pod's rate limit for events. */
export const retryDelayMs = (failures: number): number => (failures <= 5 ? backoff.syncMs : backoff.firstMs)

/** How long the status shows ErrImagePull before it changes to ImagePullBackOff. */
const pullErrorShownMs = 1_000

/** Events about one container. */
const containerEventTypes = [
  'container-created',
  'container-started',
  'container-failed',
  'container-exited',
  'hook-done',
  'hook-failed',
  'probe',
] as const

export type ContainerEvent = Extract<PodEvent, { type: (typeof containerEventTypes)[number] }>

export const isContainerEvent = (event: PodEvent): event is ContainerEvent => containerEventTypes.some((type) => type === event.type)

/** A run can exit, and the next begin to start, before the runtime has responded to its start. */
const isPastRun = ({ last }: ContainerRecord, id: string): boolean => last?.containerId === id

/** Applies a container event to its record, and appends the resulting actions. */
export function applyToContainer(state: PodState, event: ContainerEvent, now: number, actions: PodAction[]): void {
  const record = findNamed(state.containers, event.name)
  if (!record) return
  switch (event.type) {
    case 'container-created':
      record.id = event.id
      record.imageId = event.imageId
      record.runImage = event.image ?? record.image
      return
    case 'container-started':
      if (record.phase !== 'starting' || record.id !== event.id || isPastRun(record, event.id)) return
      // Upstream does not report the run until its hook has returned.
      record.shown = event.hook ? (record.shown ?? { ...record }) : undefined
      record.phase = 'running'
      record.waiting = undefined
      record.startFailure = undefined
      record.startedAt = now
      record.pullBackoffMs = 0
      record.failedStarts = 0
      record.everStarted = true
      record.hookPending = event.hook
      return updateReadiness(state, record)
    case 'container-failed':
      if (record.phase !== 'starting' || (event.exit && isPastRun(record, event.exit.containerId))) return
      return failedToStart(state, record, event, now, state.ending ? [] : actions)
    case 'container-exited':
      // Ignore a repeated report of the previous run, which the runtime lists until the next run exists.
      if (record.id !== event.id || isPastRun(record, event.id)) return
      if (record.restartAnyway && !record.exit && !state.ending) checkBackoff(state, record, now, actions)
      return markExited(record, event.exit)
    case 'hook-done':
      if (record.id !== event.id || !record.hookPending) return
      record.hookPending = false
      record.shown = undefined
      return updateReadiness(state, record)
    case 'hook-failed':
      if (record.id !== event.id || record.phase !== 'running') return
      record.startFailure = { reason: 'PostStartHookError', message: event.message }
      actions.push({
        type: 'event',
        level: 'Warning',
        reason: 'FailedPostStartHook',
        message: 'PostStartHook failed',
        container: record.name,
      })
      return killContainer(state, record, actions, { message: 'FailedPostStartHook', restart: false, graceMs: graceOf(state) })
    case 'probe':
      return applyProbe(state, record, event, actions)
  }
}

export function killContainer(
  state: PodState,
  record: ContainerRecord,
  actions: PodAction[],
  { message, restart, graceMs }: { message: string; restart: boolean; graceMs: number },
): void {
  assert(record.phase === 'running', 'only a running container is stopped')
  record.phase = 'stopping'
  record.restartAnyway = restart
  // A terminating pod stays ready until it is gone, because its Service may still need it (KEP-1669).
  if (restart) record.ready = false
  actions.push({ type: 'event', level: 'Normal', reason: 'Killing', message, container: record.name })
  actions.push({ type: 'stop-container', name: record.name, id: record.id ?? '', graceMs, runPreStop: true, isUrgent: state.discarded })
}

/** Kills a running container for a failed probe or a new image. `cause` completes the event's message. */
export function replaceContainer(
  state: PodState,
  record: ContainerRecord,
  actions: PodAction[],
  { cause, restart, graceMs }: { cause: string; restart: boolean; graceMs: number },
): void {
  const message =
    record.role === 'sidecar'
      ? `Init container ${record.name} ${cause}`
      : `Container ${record.name} ${cause}${restart ? ', will be restarted' : ''}`
  killContainer(state, record, actions, { message, restart, graceMs })
}

/**
 * Upstream restarts a container in the sync that killed it, and so measures the back-off from the end of the run before. Within the
 * back-off, that restart is dropped and the restart policy decides.
 */
function checkBackoff(state: PodState, record: ContainerRecord, now: number, actions: PodAction[]): void {
  if (!record.last || now - record.last.finishedAt >= record.backoffMs) return
  record.restartAnyway = false
  actions.push(backoffEvent(state, record))
}

export function backoffEvent({ pod }: PodState, { name }: ContainerRecord): PodAction {
  const message = `Back-off restarting failed container ${name} in pod ${formatPod(pod)}`
  return { type: 'event', level: 'Warning', reason: 'BackOff', message, container: name }
}

export function markExited(record: ContainerRecord, exit: Termination): void {
  if (record.phase === 'exited') return
  record.phase = 'exited'
  record.exit = exit
  record.everStarted = true
  record.waiting = undefined
  record.started = false
  record.ready = false
  if (record.hookPending) record.shown = undefined
  record.hookPending = false
}

type FailedEvent = Extract<PodEvent, { type: 'container-failed' }>

function failedToStart(state: PodState, record: ContainerRecord, event: FailedEvent, now: number, actions: PodAction[]): void {
  const { last, shown } = record
  reportStartFailure(record, event, now, actions)
  // The restart that follows a kill is attempted once. After that, the restart policy decides.
  if (event.exit || !last || !shown || willRestart(state, { ...record, exit: last })) return
  record.restartCount--
  record.last = shown.last
  markExited(record, last)
}

function reportStartFailure(record: ContainerRecord, event: FailedEvent, now: number, actions: PodAction[]): void {
  const failed = (message: string) => actions.push({ type: 'event', level: 'Warning', reason: 'Failed', message, container: record.name })
  record.shown = undefined
  if (event.exit) {
    failed(`Error: ${event.message}`)
    markExited(record, event.exit)
    record.startFailure = { reason: event.reason, message: event.message }
    return
  }
  record.phase = 'waiting'
  record.waiting = { reason: event.reason, message: event.message }
  if (event.reason === 'ErrImagePull') {
    record.pullBackoffMs = record.pullBackoffMs === 0 ? backoff.firstMs : Math.min(record.pullBackoffMs * 2, backoff.maxMs)
    record.retryAt = now + record.pullBackoffMs
    record.pullBackoffShownAt = now + pullErrorShownMs
    failed(`Failed to pull image "${record.image}": ${event.message}`)
    failed('Error: ErrImagePull')
    return
  }
  record.retryAt = now + retryDelayMs(++record.failedStarts)
  if (event.reason !== 'InvalidImageName' && event.reason !== 'ErrImageNeverPull') {
    failed(`Error: ${event.message}`)
    return
  }
  const reason = event.reason === 'InvalidImageName' ? 'InspectFailed' : event.reason
  actions.push({ type: 'event', level: 'Warning', reason, message: event.message, container: record.name })
  failed(`Error: ${event.reason}`)
}

function applyProbe(state: PodState, record: ContainerRecord, event: Extract<PodEvent, { type: 'probe' }>, actions: PodAction[]): void {
  if (record.id !== event.id) return
  if (event.probe === 'readiness') {
    record.ready = event.healthy && record.started
    return
  }
  if (record.phase !== 'running' || state.ending) return
  if (event.healthy) {
    if (event.probe !== 'startup') return
    record.started = true
    return updateReadiness(state, record)
  }
  const restart = record.role === 'sidecar' || restartPolicyOf(state, record) !== 'Never'
  const isAlive = (other: ContainerRecord) => other.role === 'main' && !isEnding(state, other)
  // With nothing left to run, upstream stops the pod instead, with the pod's grace period.
  if (!restart && state.containers.every((other) => other === record || !isAlive(other)))
    return killContainer(state, record, actions, { message: `Stopping container ${record.name}`, restart, graceMs: graceOf(state) })
  const seconds = containerSpec(state.pod, record.name)?.[`${event.probe}Probe`]?.terminationGracePeriodSeconds
  const graceMs = seconds === undefined ? graceOf(state) : Number(seconds) * 1000
  replaceContainer(state, record, actions, { cause: `failed ${event.probe} probe`, restart, graceMs })
}

/** Whether the container has exited or is being stopped, and will not run again. */
function isEnding(state: PodState, record: ContainerRecord): boolean {
  if (record.phase === 'stopping') return !record.restartAnyway && restartPolicyOf(state, record) === 'Never'
  return record.phase === 'exited' && !willRestart(state, record)
}

/** A container without probes is started and ready once it runs and its postStart hook has finished. */
export function updateReadiness(state: PodState, record: ContainerRecord): void {
  const spec = containerSpec(state.pod, record.name)
  if (!spec?.startupProbe || record.started) record.started = !record.hookPending
  if (record.started && !spec?.readinessProbe) record.ready = true
}

/** Reports whether the restart policy restarts this exited container. */
export function willRestart(state: PodState, record: ContainerRecord): boolean {
  if (!record.exit || record.role === 'ephemeral') return false
  if (record.restartAnyway || record.role === 'sidecar' || ruleAction(state, record) !== undefined) return true
  switch (restartPolicyOf(state, record)) {
    case 'Never':
      return false
    case 'OnFailure':
      return record.exit.code !== 0
    default:
      // A successful init container is not restarted, even with restartPolicy Always.
      return record.role === 'main' || record.exit.code !== 0
  }
}

function restartPolicyOf({ pod }: PodState, { name }: ContainerRecord): string {
  return containerSpec(pod, name)?.restartPolicy ?? pod.spec?.restartPolicy ?? 'Always'
}

/** The action of the first of the container's restartPolicyRules that matches its exit code. */
export function ruleAction({ pod }: PodState, { name, exit }: ContainerRecord): string | undefined {
  if (!exit) return undefined
  const rules = containerSpec(pod, name)?.restartPolicyRules
  return rules?.find(({ exitCodes }) => exitCodes && (exitCodes.values ?? []).includes(exit.code) === (exitCodes.operator === 'In'))?.action
}

export function graceOf(state: PodState): number {
  return Number(state.pod.spec?.terminationGracePeriodSeconds ?? 30) * 1000
}
