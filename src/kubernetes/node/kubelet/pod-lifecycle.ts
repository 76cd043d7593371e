/**
 * The pod state machine. advance(state, event, now) updates the state and returns the actions to take. It does no I/O, so tests can try
 * every order of events. pod-worker.ts executes the actions and feeds their results back as events.
 *
 * A pod goes through: admitted -> volumes -> sandbox -> init containers one by one -> main containers -> terminating -> cleaned up.
 *
 * A container's phase (ContainerRecord.phase) changes as follows:
 * - waiting -> starting, when its start is due
 * - starting -> running, or back to waiting with a reason after an image or configuration error
 * - running -> stopping, on pod termination, a failed probe or a changed image
 * - running or stopping -> exited
 * - exited -> waiting, if it is to be restarted
 *
 * Invariants, checked by pod-invariants.ts:
 * 1. A container starts only while sandbox and volumes are ready, and never in a terminating or terminal pod.
 * 2. A main container starts only after all init containers have succeeded and all sidecars have started.
 * 3. A container has at most one start or stop in progress. A stop may be repeated with a shorter grace period.
 * 4. Clean-up begins only when no container runs.
 * 5. The pod's object is deleted, and the pod is forgotten, only after the clean-up.
 * 6. Until its clean-up, a pod always waits for an action, a container or a timer.
 *
 * Upstream: pkg/kubelet/kuberuntime computePodActions, pkg/kubelet/pod_workers.go.
 */
import { semanticallyEqual } from '../../api/meta/equality.js'
import {
  applyToContainer,
  backoff,
  backoffEvent,
  type ContainerEvent,
  graceOf,
  killContainer,
  markExited,
  replaceContainer,
  retryDelayMs,
  ruleAction,
  willRestart,
} from './container-lifecycle.js'
import { assertActions, assertState } from './pod-invariants.js'
import {
  type ContainerRecord,
  containerSpec,
  formatPod,
  goneGraceMs,
  type PodAction,
  type PodEvent,
  type PodState,
  recordsOf,
  type Termination,
  withRole,
} from './pod-state.js'
import { applyResize, detectResize, syncResize } from './resize.js'

/** Applies one event at `now` (milliseconds since the epoch) and returns the actions to execute, in order. */
export function advance(state: PodState, event: PodEvent, now: number): PodAction[] {
  const actions: PodAction[] = []
  apply(state, event, now, actions)
  decide(state, now, actions)
  const needed = withoutRepeatedStops(actions)
  assertActions(state, needed)
  assertState(state, needed)
  return needed
}

/**
 * Records one container's event at a cost that does not depend on the other containers, and returns the actions on that container. The
 * caller must call advance() later, which decides what follows from all recorded events.
 */
export function recordEvent(state: PodState, event: ContainerEvent, now: number): PodAction[] {
  const actions: PodAction[] = []
  applyToContainer(state, event, now, actions)
  assertActions(state, actions)
  return actions
}

/** If a probe failure and pod termination both stop a container in one step, the later action wins. */
function withoutRepeatedStops(actions: readonly PodAction[]): PodAction[] {
  const lastStops = new Map<string, PodAction>()
  for (const action of actions) if (action.type === 'stop-container') lastStops.set(action.name, action)
  return actions.filter((action) => action.type !== 'stop-container' || lastStops.get(action.name) === action)
}

function apply(state: PodState, event: PodEvent, now: number, actions: PodAction[]): void {
  switch (event.type) {
    case 'spec':
      return applySpec(state, event.pod, now)
    case 'gone':
      return terminateGone(state, now, state.ending?.type === 'deleted' ? state.ending.graceMs : goneGraceMs)
    case 'discarded':
      state.discarded = true
      return terminateGone(state, now, event.graceMs)
    case 'restored':
      for (const record of state.containers) {
        record.backoffMs = Math.min(record.backoffMs, backoff.firstMs)
        record.pullBackoffMs = Math.min(record.pullBackoffMs, backoff.firstMs)
        record.retryAt = Math.min(record.retryAt, now + backoff.firstMs)
      }
      return
    case 'rejected':
      state.rejected = { reason: event.reason, message: event.message }
      state.terminal = { phase: 'Failed', reason: event.reason, message: event.message }
      actions.push({ type: 'event', level: 'Warning', reason: event.reason, message: event.message.replace(/^Pod was rejected: /, '') })
      return
    case 'fail':
      if (event.disruption) state.disrupted = true
      return beginTermination(state, now, {
        type: 'failed',
        reason: event.reason,
        message: event.message,
        graceMs: event.graceMs ?? podGraceOf(state),
      })
    case 'volumes-ready':
      state.volumes = 'ready'
      return
    case 'volumes-failed':
      state.volumes = 'failed'
      state.volumesRetryAt = now + retryDelayMs(++state.volumeFailures)
      for (const failure of event.failures) actions.push({ type: 'event', level: 'Warning', ...failure })
      return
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
      actions.push({ type: 'event', level: 'Warning', reason, message: `Failed to ${what}: ${event.message}` })
      return
    }
    case 'sandbox-abandoned':
      state.sandbox = 'none'
      return
    case 'sandbox-lost':
      if (!event.hasSurvivors) return applySandboxLoss(state, now, actions)
      state.isSandboxDead = state.sandbox === 'ready'
      return
    case 'cleaned':
      state.cleanup = 'done'
      if (state.sandbox !== 'none') state.sandbox = 'stopped'
      return
    case 'resize-decided':
    case 'container-resized':
    case 'sandbox-resized':
      return applyResize(state, event, now, actions)
    case 'timer':
      return
    default:
      return applyToContainer(state, event, now, actions)
  }
}

function applySpec(state: PodState, pod: PodState['pod'], now: number): void {
  // Upstream gives a rejected pod a full status when the pod is next changed.
  if (state.rejected && isChanged(state.pod, pod)) {
    state.rejected = undefined
    state.containers = recordsOf(pod, [])
  }
  state.pod = pod
  if (!state.terminal) state.containers = recordsOf(pod, state.containers)
  if (pod.metadata.deletionTimestamp) {
    // Even a force-deleted pod gets its stop signal and one second of grace (pod_workers.go, calculateEffectiveGracePeriod).
    const graceMs = Math.max(1, Number(pod.metadata.deletionGracePeriodSeconds ?? 30)) * 1000
    beginTermination(state, now, { type: 'deleted', reason: '', message: '', graceMs })
    return
  }
  for (const record of state.terminal ? [] : state.containers) {
    const image = containerSpec(pod, record.name)?.image ?? record.image
    if (image === record.image) continue
    record.image = image
    record.pullBackoffMs = 0
    record.pullBackoffShownAt = 0
    record.backoffMs = 0
    if (record.phase === 'waiting') record.retryAt = now
  }
  detectResize(state)
}

const isChanged = ({ metadata: a }: PodState['pod'], { metadata: b }: PodState['pod']): boolean =>
  !semanticallyEqual(
    [a.generation, a.deletionTimestamp, a.labels, a.annotations],
    [b.generation, b.deletionTimestamp, b.labels, b.annotations],
  )

/** Restarts the containers whose image has changed. A regular init container finishes with its old one, and a sidecar must start first. */
function replaceOutdated(state: PodState, actions: PodAction[]): void {
  for (const record of state.containers) {
    if (record.phase !== 'running' || record.runImage === record.image) continue
    if (record.role !== 'main' && !(record.role === 'sidecar' && record.started)) continue
    // The new run follows immediately, so the status keeps showing the old one and the pod's readiness does not flap.
    record.shown ??= { ...record }
    replaceContainer(state, record, actions, { cause: 'definition changed', restart: true, graceMs: graceOf(state) })
  }
}

/** A terminating pod has at least one second, so its preStop hooks always start. */
const podGraceOf = (state: PodState): number => Math.max(1000, graceOf(state))

function terminateGone(state: PodState, now: number, graceMs: number): void {
  state.gone = true
  beginTermination(state, now, { type: 'deleted', reason: '', message: '', graceMs })
}

/**
 * Starts terminating the pod, or shortens the grace period if it is already terminating. Deleting a failing pod keeps the failure's reason
 * and message.
 */
function beginTermination(
  state: PodState,
  now: number,
  ending: { type: 'deleted' | 'failed'; reason: string; message: string; graceMs: number },
): void {
  state.restartingAll = false
  const known = state.ending
  if (!known) state.ending = { ...ending, since: now, awaitedSidecar: awaitsSidecar(state) }
  else {
    const left = known.graceMs - (now - known.since)
    const graceMs = Math.min(Math.max(left, 0), ending.graceMs)
    state.ending = {
      ...(ending.type === 'deleted' ? { ...ending, reason: known.reason, message: known.message } : known),
      graceMs,
      since: now,
      awaitedSidecar: known.awaitedSidecar,
    }
    if (graceMs >= left) return
  }
  // A stop in progress uses the old grace period, so let decide() issue it again.
  for (const record of state.containers) {
    if (record.phase === 'stopping') record.phase = 'running'
    record.shown = undefined
  }
}

function applySandboxLoss(state: PodState, now: number, actions: PodAction[]): void {
  if (state.sandbox !== 'ready') return
  const lost = state.containers.filter(({ phase }) => phase === 'running' || phase === 'stopping' || phase === 'starting')
  for (const record of state.containers) record.shown = undefined
  for (const record of lost)
    markExited(record, {
      code: 137,
      reason: 'ContainerStatusUnknown',
      message: 'The container could not be located when the pod was terminated',
      startedAt: record.startedAt ?? now,
      finishedAt: now,
      containerId: record.id ?? '',
    })
  state.sandbox = 'none'
  state.sandboxId = undefined
  state.isSandboxDead = false
  if (state.terminal || state.ending) return
  if (state.pod.spec?.restartPolicy !== 'Never')
    actions.push({
      type: 'event',
      level: 'Normal',
      reason: 'SandboxChanged',
      message: 'Pod sandbox changed, it will be killed and re-created.',
    })
  state.sandboxAttempt++
  repeatInitContainers(state)
}

/** Stops the containers that have outlived their sandbox. Returns true while any still runs. */
function leaveDeadSandbox(state: PodState, now: number, actions: PodAction[]): boolean {
  const stopped = state.containers.filter(({ phase }) => phase === 'running')
  const isStopping = stopInOrder(state, actions, graceOf(state))
  // Without init containers, upstream starts them again in the same sync, whatever their exit codes.
  if (!state.pod.spec?.initContainers?.length && state.pod.spec?.restartPolicy !== 'Never')
    for (const record of stopped) record.restartAnyway = true
  if (!isStopping) applySandboxLoss(state, now, actions)
  return isStopping
}

/** Resets the init containers, which must run again in a new sandbox. */
export function repeatInitContainers(state: PodState): void {
  if (isComplete(state)) return
  state.initialized = !state.containers.some(({ role }) => role === 'init' || role === 'sidecar')
  for (const record of state.containers) {
    if (record.role !== 'init' && record.role !== 'sidecar') continue
    const { exit } = record
    if (exit) {
      record.last = exit
      record.phase = 'waiting'
      record.exit = undefined
      record.restartCount++
    } else if (record.waiting?.reason === 'CrashLoopBackOff') {
      // Upstream removes the old runs. That ends a back-off, and the next one is no longer than it.
      record.retryAt = 0
      record.backoffMs = Math.max(backoff.firstMs, record.backoffMs / 2)
    }
    // The first container's restart is counted before the removal.
    const runs = exit && record === state.containers[0] ? 0 : record.restartCount
    if (state.forgetsInit && record.last) record.forgotten = { runs, id: record.last.containerId }
  }
}

/** Appends the actions that the current state calls for. */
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
      beginTermination(state, now, {
        type: 'failed',
        reason: 'DeadlineExceeded',
        message: 'Pod was active on the node longer than the specified deadline',
        graceMs: podGraceOf(state),
      })
    } else actions.push({ type: 'wake', at })
  }
  if (state.ending) return terminate(state, now, actions)
  if (state.terminal) return finish(state, actions)
  if (state.isSandboxDead && leaveDeadSandbox(state, now, actions)) return
  replaceOutdated(state, actions)
  syncResize(state, now, actions)
  if (!ensureVolumesAndSandbox(state, now, actions)) return
  if (!isComplete(state)) {
    if (restartAll(state, now, actions)) return
    const isSidecarAwaited = awaitsSidecar(state)
    for (const record of state.containers)
      if (record.exit && willRestart(state, record) && !(record.role === 'main' && isSidecarAwaited))
        queueRestart(state, record, record.exit, now, actions)
    return startContainers(state, now, actions)
  }
  // The main containers are done. Stop the remaining ones, with sidecars in reverse start order.
  if (stopInOrder(state, actions, podGraceOf(state))) return
  const succeeded = state.containers.every(({ role, exit }) => role !== 'main' || exit?.code === 0)
  state.terminal = { phase: succeeded ? 'Succeeded' : 'Failed', reason: '', message: '' }
  finish(state, actions)
}

/** Sets up the volumes, then the sandbox. Returns true when both are ready, or when the pod is complete and needs no sandbox. */
function ensureVolumesAndSandbox(state: PodState, now: number, actions: PodAction[]): boolean {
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

/** While no main container runs, upstream starts none unless the last init container is done. A sidecar must be running for that. */
function awaitsSidecar({ containers }: PodState): boolean {
  const last = containers.findLast(({ role }) => role === 'init' || role === 'sidecar')
  const runs = ({ role, phase }: ContainerRecord) => role === 'main' && phase !== 'waiting' && phase !== 'exited'
  return last?.role === 'sidecar' && !last.started && !containers.some(runs)
}

/** Reports whether all main containers have exited, or an init container has failed, with no restart to come. */
function isComplete(state: PodState): boolean {
  if (state.restartingAll) return false
  const isFinal = (record: ContainerRecord) => record.phase === 'exited' && !willRestart(state, record)
  if (!state.initialized && state.containers.some((record) => record.role === 'init' && isFinal(record) && record.exit?.code !== 0))
    return true
  return state.containers.every((record) => record.role !== 'main' || isFinal(record))
}

/**
 * RestartAllContainers (KEP-5532): kills every container, then starts over in the same sandbox. Returns true while some are still alive.
 */
function restartAll(state: PodState, now: number, actions: PodAction[]): boolean {
  state.restartingAll ||= state.containers.some((record) => ruleAction(state, record) === 'RestartAllContainers')
  if (!state.restartingAll) return false
  const records = state.containers.filter(({ role }) => role !== 'ephemeral')
  for (const record of records) {
    if (record.phase !== 'running') continue
    record.phase = 'stopping'
    record.ready = false
    actions.push({ type: 'stop-container', name: record.name, id: record.id ?? '', graceMs: 0, runPreStop: false, isUrgent: true })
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

/** Schedules the restart of an exited container, with crash loop back-off. */
function queueRestart(state: PodState, record: ContainerRecord, exit: Termination, now: number, actions: PodAction[]): void {
  if (exit.finishedAt - record.lastRestartAt > backoff.forgetMs) record.backoffMs = 0
  const { restartAnyway, last } = record
  record.phase = 'waiting'
  record.last = exit
  record.exit = undefined
  record.restartAnyway = false
  record.retryAt = Math.min(exit.finishedAt, now) + (restartAnyway ? 0 : record.backoffMs)
  record.waiting ??= record.startFailure
  record.restartCount++
  if (record.retryAt > now) {
    record.shown = undefined
    record.waiting = {
      reason: 'CrashLoopBackOff',
      message: `back-off ${formatDelay(record.backoffMs)} restarting failed container=${record.name} pod=${formatPod(state.pod)}`,
    }
    actions.push(backoffEvent(state, record))
  }
  // With no earlier run to measure from, the restart after a kill does not begin a back-off.
  if (restartAnyway && !last) return
  record.backoffMs = Math.min(record.backoffMs * 2 || backoff.firstMs, state.maxRestartDelayMs ?? backoff.maxMs)
}

function startContainers(state: PodState, now: number, actions: PodAction[]): void {
  let room = startsMax(state) - state.containers.filter(({ phase }) => phase === 'starting').length
  const startInTurn = (record: ContainerRecord): void => {
    if (room <= 0 || record.phase !== 'waiting') return
    if (startIfDue(state, record, now, actions)) room--
  }
  for (const record of withRole(state.containers, 'ephemeral')) startInTurn(record)
  if (!state.initialized) {
    for (const record of state.containers) {
      if (record.role !== 'init' && record.role !== 'sidecar') continue
      startInTurn(record)
      const done =
        record.role === 'init' ? record.phase === 'exited' && record.exit?.code === 0 : record.phase === 'running' && record.started
      if (!done) return
    }
    state.initialized = true
  }
  const isSidecarAwaited = awaitsSidecar(state)
  for (const record of state.containers) {
    if (record.role !== 'sidecar' && (record.role !== 'main' || isSidecarAwaited)) continue
    startInTurn(record)
    // A postStart hook holds back the containers listed after it. Service meshes rely on that to start their proxy first.
    if (record.hookPending || (record.phase === 'starting' && containerSpec(state.pod, record.name)?.lifecycle?.postStart)) return
  }
}

function startIfDue(state: PodState, record: ContainerRecord, now: number, actions: PodAction[]): boolean {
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
  if (record.retryAt > now) return wake(actions, record.retryAt)
  record.phase = 'starting'
  record.actual = record.allocated
  record.inherited = state.allocated
  record.resizing = false
  record.resizeError = undefined
  record.lastRestartAt = now
  record.started = false
  record.ready = false
  actions.push({ type: 'start-container', name: record.name, attempt: record.restartCount })
  return true
}

/** How many containers may be starting at once. A share of a large pod keeps the number of rounds constant. */
const startsMax = ({ containers }: PodState): number => Math.max(100, Math.ceil(containers.length / 20))

/** Stops the containers of a terminating pod, then cleans up. A deleted pod's API object is removed last. */
function terminate(state: PodState, now: number, actions: PodAction[]): void {
  const { ending } = state
  if (!ending) return
  if (state.volumes === 'pending' || state.sandbox === 'pending' || state.containers.some(({ phase }) => phase === 'starting')) return
  if (stopInOrder(state, actions, Math.max(0, ending.graceMs - (now - ending.since)))) return
  if (!state.terminal) {
    const succeeded =
      ending.type === 'deleted' &&
      !ending.reason &&
      state.containers.every(({ role, exit, last }) => role !== 'main' || (exit ?? last)?.code === 0)
    state.terminal = { phase: succeeded ? 'Succeeded' : 'Failed', reason: ending.reason, message: ending.message }
  }
  finish(state, actions)
}

/** Stops all non-sidecar containers first, then the sidecars one by one in reverse order. Returns true while any container still runs. */
function stopInOrder(state: PodState, actions: PodAction[], graceMs: number): boolean {
  const runs = ({ phase }: ContainerRecord) => phase === 'starting' || phase === 'running' || phase === 'stopping'
  const stop = (record: ContainerRecord) => {
    if (record.phase === 'running')
      killContainer(state, record, actions, { message: `Stopping container ${record.name}`, restart: false, graceMs })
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
    // A kubelet can adopt running containers of a pod that it rejects, or whose phase another writer has made terminal.
    if (stopInOrder(state, actions, podGraceOf(state))) return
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

/** Formats a delay as Go does, such as `10s` or `2m40s`. */
function formatDelay(ms: number): string {
  const seconds = ms / 1000
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`
}
