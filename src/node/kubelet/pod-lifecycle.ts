/**
 * The life of a pod as a state machine: advance(state, event, now) changes the state and says what is to be done. It does
 * nothing itself, so every order of events can be tried in a test. pod-worker.ts carries the actions out and reports what
 * became of them as the next events.
 *
 * A pod: admitted -> volumes -> sandbox -> init containers one by one -> all main containers -> end -> cleaned up.
 * A container: see ContainerRecord.phase. What leads from one to the other:
 *   waiting --due--> starting --started--> running --exit--> exited --restart is due--> waiting ...
 *   running --ending, probe, changed image--> stopping --exit--> exited
 *   starting --no image, bad config--> waiting (with a reason, retried)
 *
 * Invariants (pod-invariants.ts):
 *   1. No container is started before sandbox and volumes are ready, nor once the pod is ending or at its end.
 *   2. No main container is started before all init containers have done their part.
 *   3. At most one start or stop of a container is under way (its phase says so); a stop may be repeated with less grace.
 *   4. Clean-up begins only when no container runs.
 *
 * Upstream: pkg/kubelet/kuberuntime computePodActions, pkg/kubelet/pod_workers.go.
 */
import { applyToContainer, backoff, exited, graceOf, ruleAction, takeDown, willRestart } from './container-lifecycle.js'
import { invariantOf } from './pod-invariants.js'
import {
  type ContainerRecord,
  containerSpec,
  formatPod,
  type PodAction,
  type PodEvent,
  type PodState,
  recordsOf,
  type Termination,
} from './pod-state.js'
import { applyResize, carryOnResize, noticeResize } from './resize.js'

/** Applies one event at `now` (milliseconds since the epoch); returns what is to be done, in order. */
export function advance(state: PodState, event: PodEvent, now: number): PodAction[] {
  const actions: PodAction[] = []
  apply(state, event, now, actions)
  decide(state, now, actions)
  invariantOf(state, actions)
  return actions
}

function apply(state: PodState, event: PodEvent, now: number, actions: PodAction[]): void {
  switch (event.type) {
    case 'spec':
      return applySpec(state, event.pod, now, actions)
    case 'gone':
      state.gone = true
      return end(state, now, {
        type: 'deleted',
        reason: '',
        message: '',
        graceMs: state.ending?.type === 'deleted' ? state.ending.graceMs : 1000,
      })
    case 'rejected':
      state.rejected = { reason: event.reason, message: event.message }
      state.terminal = { phase: 'Failed', reason: event.reason, message: event.message }
      actions.push({ type: 'event', level: 'Warning', reason: event.reason, message: event.message })
      return
    case 'fail':
      if (event.disruption) state.disrupted = true
      return end(state, now, { type: 'failed', reason: event.reason, message: event.message, graceMs: event.graceMs ?? graceOf(state) })
    case 'volumes-ready':
      state.volumes = 'ready'
      return
    case 'volumes-failed':
      state.volumes = 'failed'
      state.volumesRetryAt = now + backoff.syncMs
      return void actions.push({ type: 'event', level: 'Warning', reason: 'FailedMount', message: event.message })
    case 'sandbox-ready':
      state.sandbox = 'ready'
      state.sandboxId = event.id
      state.ip = event.ip
      return
    case 'sandbox-failed':
    case 'devices-refused': {
      state.sandbox = 'none'
      state.sandboxRetryAt = now + backoff.syncMs
      const [reason, what] =
        event.type === 'sandbox-failed'
          ? ['FailedCreatePodSandBox', 'create pod sandbox']
          : ['FailedPrepareDynamicResources', 'prepare dynamic resources']
      return void actions.push({ type: 'event', level: 'Warning', reason, message: `Failed to ${what}: ${event.message}` })
    }
    case 'sandbox-lost':
      return applyLoss(state, now, actions)
    case 'cleaned':
      state.cleanup = 'done'
      if (state.sandbox !== 'none') state.sandbox = 'stopped'
      return
    case 'resize-judged':
    case 'container-resized':
    case 'sandbox-resized':
      return applyResize(state, event, now, actions)
    case 'timer':
      return
    default:
      return applyToContainer(state, event, now, actions)
  }
}

function applySpec(state: PodState, pod: PodState['pod'], now: number, actions: PodAction[]): void {
  state.pod = pod
  state.containers = recordsOf(pod, state.containers)
  if (pod.metadata.deletionTimestamp) {
    // Even a force-deleted pod gets its stop signal and a second (pod_workers.go, calculateEffectiveGracePeriod).
    const graceMs = Math.max(1, Number(pod.metadata.deletionGracePeriodSeconds ?? 30)) * 1000
    end(state, now, { type: 'deleted', reason: '', message: '', graceMs })
    return
  }
  for (const record of state.containers) {
    const image = containerSpec(pod, record.name)?.image ?? record.image
    if (image === record.image) continue
    const before = { ...record }
    record.image = image
    record.pullBackoffMs = 0
    record.pullBackoffShownAt = 0
    record.backoffMs = 0
    if (record.phase === 'running') {
      takeDown(state, record, actions, {
        why: `Container ${record.name} definition changed, will be restarted`,
        restart: true,
        graceMs: graceOf(state),
      })
      // One run follows the other at once, and nobody is told of the moment between them: the pod stays as ready as it was.
      if (record.restartAnyway) record.shown = before
    } else if (record.phase === 'waiting') record.retryAt = now
  }
  noticeResize(state)
}

/** Begins the pod's end, or shortens the grace of one that has begun; a deletion outranks a failure only in what follows. */
function end(state: PodState, now: number, ending: { type: 'deleted' | 'failed'; reason: string; message: string; graceMs: number }): void {
  state.restartingAll = false
  const known = state.ending
  if (!known) state.ending = { ...ending, since: now }
  else {
    const left = known.graceMs - (now - known.since)
    const graceMs = Math.min(Math.max(left, 0), ending.graceMs)
    state.ending = {
      ...(ending.type === 'deleted' ? { ...ending, reason: known.reason, message: known.message } : known),
      graceMs,
      since: now,
    }
    if (graceMs >= left) return
  }
  // A stop under way runs on the old grace: let decide() repeat it.
  for (const record of state.containers) {
    if (record.phase === 'stopping') record.phase = 'running'
    record.shown = undefined
  }
}

function applyLoss(state: PodState, now: number, actions: PodAction[]): void {
  if (state.sandbox !== 'ready') return
  const lost = state.containers.filter(({ phase }) => phase === 'running' || phase === 'stopping' || phase === 'starting')
  for (const record of state.containers) record.shown = undefined
  for (const record of lost)
    exited(record, {
      code: 137,
      reason: 'ContainerStatusUnknown',
      message: 'The container could not be located when the pod was terminated',
      startedAt: record.startedAt ?? now,
      finishedAt: now,
      containerId: record.id ?? '',
    })
  state.sandbox = 'none'
  state.sandboxId = undefined
  if (state.terminal || state.ending) return
  actions.push({
    type: 'event',
    level: 'Normal',
    reason: 'SandboxChanged',
    message: 'Pod sandbox changed, it will be killed and re-created.',
  })
  state.sandboxAttempt++
  repeatInitContainers(state)
}

/** A new sandbox begins with the init containers again. */
export function repeatInitContainers(state: PodState): void {
  if (isComplete(state)) return
  state.initialized = !state.containers.some(({ role }) => role === 'init' || role === 'sidecar')
  for (const record of state.containers)
    if ((record.role === 'init' || record.role === 'sidecar') && record.exit) {
      record.last = record.exit
      record.phase = 'waiting'
      record.exit = undefined
      record.restartCount++
    }
}

/** What is to be done in this state. */
function decide(state: PodState, now: number, actions: PodAction[]): void {
  const { pod } = state
  if (state.rejected) return finish(state, actions)
  const deadline = pod.spec?.activeDeadlineSeconds
  if (deadline !== undefined && !state.ending && !state.terminal) {
    const at = state.startedAt + Number(deadline) * 1000
    if (now >= at) {
      actions.push({
        type: 'event',
        level: 'Normal',
        reason: 'DeadlineExceeded',
        message: 'Pod was active on the node longer than the specified deadline',
      })
      end(state, now, {
        type: 'failed',
        reason: 'DeadlineExceeded',
        message: 'Pod was active on the node longer than the specified deadline',
        graceMs: graceOf(state),
      })
    } else actions.push({ type: 'wake', at })
  }
  if (state.ending) return windDown(state, now, actions)
  if (state.terminal) return finish(state, actions)
  carryOnResize(state, now, actions)
  if (!bringUpGround(state, now, actions)) return
  if (!isComplete(state)) {
    if (restartAll(state, now, actions)) return
    for (const record of state.containers)
      if (record.exit && willRestart(state, record)) queueRestart(state, record, record.exit, now, actions)
    return startContainers(state, now, actions)
  }
  // Nothing is left to do but to stop what served the others, last started first.
  if (stopInOrder(state, actions, graceOf(state))) return
  const good = state.containers.every(({ role, exit }) => role !== 'main' || exit?.code === 0)
  state.terminal = { phase: good ? 'Succeeded' : 'Failed', reason: '', message: '' }
  finish(state, actions)
}

/** Volumes, then the sandbox; true when both are there, or no sandbox is needed because all is over. */
function bringUpGround(state: PodState, now: number, actions: PodAction[]): boolean {
  if (state.volumes === 'failed' && now < state.volumesRetryAt) return wake(actions, state.volumesRetryAt)
  if (state.volumes === 'none' || state.volumes === 'failed') {
    state.volumes = 'pending'
    actions.push({ type: 'set-up-volumes' })
  }
  if (state.volumes !== 'ready') return false
  if (state.sandbox === 'none' && isComplete(state)) return true
  if (state.sandbox === 'none' && now < state.sandboxRetryAt) return wake(actions, state.sandboxRetryAt)
  if (state.sandbox === 'none') {
    state.sandbox = 'pending'
    actions.push({ type: 'run-sandbox', attempt: state.sandboxAttempt })
  }
  return state.sandbox === 'ready'
}

/** Every main container has ended for good, or an init container has failed for good. */
function isComplete(state: PodState): boolean {
  if (state.restartingAll) return false
  const isFinal = (record: ContainerRecord) => record.phase === 'exited' && !willRestart(state, record)
  if (!state.initialized && state.containers.some((record) => record.role === 'init' && isFinal(record) && record.exit?.code !== 0))
    return true
  return state.containers.every((record) => record.role !== 'main' || isFinal(record))
}

/** RestartAllContainers (KEP-5532): kills every container, then starts over in the same sandbox. True while some are still alive. */
function restartAll(state: PodState, now: number, actions: PodAction[]): boolean {
  state.restartingAll ||= state.containers.some((record) => ruleAction(state, record) === 'RestartAllContainers')
  if (!state.restartingAll) return false
  const records = state.containers.filter(({ role }) => role !== 'ephemeral')
  for (const record of records) {
    if (record.phase !== 'running') continue
    record.phase = 'stopping'
    record.ready = false
    actions.push({ type: 'stop-container', name: record.name, id: record.id ?? '', graceMs: 0, runPreStop: false })
  }
  if (records.some(({ phase }) => phase === 'starting' || phase === 'stopping')) return true
  const why = { reason: 'RestartingAllContainers', message: 'The container is removed because RestartAllContainers in place' }
  for (const record of records) {
    if (!record.exit) continue
    record.waiting = why
    queueRestart(state, record, { ...record.exit, ...why, code: 137 }, now, actions)
  }
  state.initialized = records.every(({ role }) => role === 'main')
  state.restartingAll = false
  return false
}

/** Makes an exited container wait for its next run. */
function queueRestart(state: PodState, record: ContainerRecord, exit: Termination, now: number, actions: PodAction[]): void {
  if (exit.finishedAt - record.lastRestartAt > backoff.forgetMs) record.backoffMs = 0
  record.phase = 'waiting'
  record.last = exit
  record.exit = undefined
  record.restartAnyway = false
  record.retryAt = Math.min(exit.finishedAt, now) + record.backoffMs
  record.restartCount++
  if (record.retryAt > now) {
    record.shown = undefined
    record.waiting = {
      reason: 'CrashLoopBackOff',
      message: `back-off ${formatDelay(record.backoffMs)} restarting failed container=${record.name} pod=${formatPod(state.pod)}`,
    }
    actions.push({
      type: 'event',
      level: 'Warning',
      reason: 'BackOff',
      message: `Back-off restarting failed container ${record.name} in pod ${formatPod(state.pod)}`,
      container: record.name,
    })
  }
  record.backoffMs = Math.min(record.backoffMs * 2 || backoff.firstMs, state.maxRestartDelayMs ?? backoff.maxMs)
}

function startContainers(state: PodState, now: number, actions: PodAction[]): void {
  for (const record of state.containers) if (record.role === 'ephemeral') startIfDue(state, record, now, actions)
  if (!state.initialized) {
    for (const record of state.containers) {
      if (record.role !== 'init' && record.role !== 'sidecar') continue
      startIfDue(state, record, now, actions)
      const done =
        record.role === 'init' ? record.phase === 'exited' && record.exit?.code === 0 : record.phase === 'running' && record.started
      if (!done) return
    }
    state.initialized = true
  }
  for (const record of state.containers) {
    if (record.role !== 'main' && record.role !== 'sidecar') continue
    startIfDue(state, record, now, actions)
    // A postStart hook holds back the containers listed after it. Service meshes rely on that to start their proxy first.
    if (record.hookPending || (record.phase === 'starting' && containerSpec(state.pod, record.name)?.lifecycle?.postStart)) return
  }
}

function startIfDue(state: PodState, record: ContainerRecord, now: number, actions: PodAction[]): void {
  if (record.phase !== 'waiting') return
  if (record.pullBackoffShownAt) {
    if (now >= record.pullBackoffShownAt) {
      record.pullBackoffShownAt = 0
      record.waiting = {
        reason: 'ImagePullBackOff',
        message: `Back-off pulling image "${record.image}": ErrImagePull: ${record.waiting?.message ?? ''}`,
      }
      actions.push({
        type: 'event',
        level: 'Normal',
        reason: 'BackOff',
        message: `Back-off pulling image "${record.image}"`,
        container: record.name,
      })
      actions.push({ type: 'event', level: 'Warning', reason: 'Failed', message: 'Error: ImagePullBackOff', container: record.name })
    } else actions.push({ type: 'wake', at: record.pullBackoffShownAt })
  }
  if (record.retryAt > now) return void actions.push({ type: 'wake', at: record.retryAt })
  record.phase = 'starting'
  record.actual = record.allocated
  record.inherited = state.allocated
  record.resizing = false
  record.resizeError = undefined
  record.lastRestartAt = now
  record.started = false
  record.ready = false
  actions.push({ type: 'start-container', name: record.name, attempt: record.restartCount })
}

/** Stops what runs and cleans up; a deleted pod's object goes last. */
function windDown(state: PodState, now: number, actions: PodAction[]): void {
  const { ending } = state
  if (!ending) return
  if (state.volumes === 'pending' || state.sandbox === 'pending' || state.containers.some(({ phase }) => phase === 'starting')) return
  if (stopInOrder(state, actions, Math.max(0, ending.graceMs - (now - ending.since)))) return
  if (!state.terminal) {
    const good =
      ending.type === 'deleted' && !ending.reason && state.containers.every(({ role, exit }) => role !== 'main' || exit?.code === 0)
    state.terminal = { phase: good ? 'Succeeded' : 'Failed', reason: ending.reason, message: ending.message }
  }
  finish(state, actions)
}

/** Main containers first, then sidecars one by one in reverse; true while something still runs. */
function stopInOrder(state: PodState, actions: PodAction[], graceMs: number): boolean {
  const runs = ({ phase }: ContainerRecord) => phase === 'starting' || phase === 'running' || phase === 'stopping'
  const stop = (record: ContainerRecord) => {
    if (record.phase === 'running') takeDown(state, record, actions, { why: `Stopping container ${record.name}`, restart: false, graceMs })
  }
  const others = state.containers.filter((record) => record.role !== 'sidecar' && runs(record))
  if (others.length) {
    for (const record of others) stop(record)
    return true
  }
  const sidecar = state.containers.findLast((record) => record.role === 'sidecar' && runs(record))
  if (!sidecar) return false
  stop(sidecar)
  return true
}

function finish(state: PodState, actions: PodAction[]): void {
  if (state.cleanup === 'none') {
    state.cleanup = 'pending'
    actions.push({ type: 'clean-up' })
  }
  if (state.cleanup !== 'done') return
  if (state.gone) actions.push({ type: 'forget' })
  else if (state.pod.metadata.deletionTimestamp && !state.deleting) {
    state.deleting = true
    actions.push({ type: 'delete-object' })
  }
}

function wake(actions: PodAction[], at: number): false {
  actions.push({ type: 'wake', at })
  return false
}

/** `10s`, `2m40s`: as Go prints a duration. */
function formatDelay(ms: number): string {
  const seconds = ms / 1000
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`
}
