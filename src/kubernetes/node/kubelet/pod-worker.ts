/**
 * A pod worker drives the state machine in pod-lifecycle.ts for one pod. It executes actions asynchronously and dispatches their results as
 * events, so a slow image pull or a hanging hook blocks nothing else. pod-actions.ts implements the actions, and status-sync.ts writes the
 * pod's status to the API.
 */

import { assert, rethrowInvariant, unreachable } from '../../../base/assert.js'
import { asTimer, sleep, type Timer } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { findNamed } from '../../../base/memo.js'
import type { Task } from '../../../kernel/activity.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Pod, PodStatus } from '../../api/types/core-v1.js'
import { keyOf } from '../../client/resources.js'
import type { Container, RuntimeInfo, RuntimeState } from '../runtime/runtime.js'
import { AttachLimitError } from './attachments.js'
import { VolumeError } from './claims.js'
import { followClockSteps, inKubeletTime } from './clock-step.js'
import { isContainerEvent } from './container-lifecycle.js'
import { reservedClaims } from './dra/reserved-claims.js'
import type { KubeletParts } from './parts.js'
import { cleanUp, type PodSetup, removePodRemains, setUpVolumes, startContainer, stopContainer, untilEnding } from './pod-actions.js'
import { adopt } from './pod-adoption.js'
import { hasFeature } from './pod-fields.js'
import { assertExpected } from './pod-invariants.js'
import { advance, recordEvent, repeatInitContainers } from './pod-lifecycle.js'
import { createPodProbes, type PodProbes } from './pod-probes.js'
import {
  containerReference,
  containerSpec,
  goneGraceMs,
  newPodState,
  type PodAction,
  type PodEvent,
  type PodState,
  podReference,
} from './pod-state.js'
import type { ContainerChange } from './protocol.js'
import { resizeContainer, resizeSandbox } from './resize-actions.js'
import { completeSandbox, runSandbox } from './sandbox.js'
import type { FrozenPod } from './shutdown.js'
import { podStatus } from './status.js'
import { createStatusSync, type StatusSync } from './status-sync.js'
import { observePodStart, observePodWork } from './timings.js'

export interface PodWorkerOptions {
  readonly parts: KubeletParts
  readonly pod: Pod
  /** The runtime's state when the worker is created, for adopting the pod's containers. */
  readonly found: RuntimeState
  readonly info: RuntimeInfo
  /** Called once the pod has been deleted and removed from the node. */
  readonly forgotten: () => void
}

/** A step reads every container. So in a larger pod, the containers' events are collected for a time that follows the step's cost. */
const unbatchedContainersMax = 50
const batchMsMin = 100
const batchMsPerContainer = 0.05

const containerTypes = { main: 'container', init: 'init_container', sidecar: 'init_container', ephemeral: 'ephemeral_container' } as const

export class PodWorker {
  readonly uid: string
  /** Callers must not modify it. */
  readonly state: PodState
  readonly #parts: KubeletParts
  readonly #setup: PodSetup
  readonly #probes: PodProbes
  readonly #statusSync: StatusSync
  /** Containers that the previous kubelet may have been starting. Unless removed, they would run beside their replacements. */
  readonly #halfStarted: readonly Container[]
  readonly #adjustDeadlines: () => void
  readonly #forgotten: () => void
  /** The last status that was computed. */
  #status: PodStatus
  #timer: Timer | undefined
  /** The step that follows the recorded events of a large pod. */
  #nextStep: Timer | undefined
  /** The earliest 'wake' action of the current step. */
  #wakeAt = Number.POSITIVE_INFINITY
  #stopped = false
  /** Devices are allocated, or checked again after a reboot, before the pod's first sandbox under this kubelet. */
  #needsDevices: boolean
  /** The number of actions in progress. */
  #actions = 0
  /** When the current run of actions began, on the steady clock. */
  #busySince: number | undefined
  #hasSynced = false
  readonly #removed = new AbortController()

  constructor(options: PodWorkerOptions) {
    const { parts, pod, found } = options
    const { clock, log } = parts.context
    const state = initialState(options)
    this.uid = pod.metadata.uid ?? ''
    this.state = state
    this.#parts = parts
    parts.context.manyListeners(this.#removed.signal)
    this.#setup = {
      volumes: new Map(),
      arrivedAt: clock.monotonic(),
      holdsAddress: !state.terminal || state.sandbox === 'ready',
      onEnding: new Set(),
      preStops: new Map(),
      removed: this.#removed.signal,
    }
    this.#probes = createPodProbes(
      parts,
      state,
      (event) => this.dispatch(event),
      () => this.#statusSync.flushed(),
    )
    this.#statusSync = createStatusSync(parts, () => parts.apiPod(state.pod), this.#removed.signal)
    this.#halfStarted = found.containers.filter((each) => each.podUid === pod.metadata.uid && each.state.type === 'created')
    this.#adjustDeadlines = followClockSteps(clock, state)
    this.#forgotten = options.forgotten
    this.#status = pod.status ?? {}
    this.#needsDevices = parts.devices !== undefined && state.sandbox !== 'ready'
    if (state.sandbox === 'ready' && state.ip && !state.terminal)
      completeSandbox(parts, state, state.ip).catch((error: unknown) => log.warn('hosts file not written', { error: messageOf(error) }))
  }

  /** The volumes that have been set up, by name. */
  get volumes(): PodSetup['volumes'] {
    return this.#setup.volumes
  }

  get probeCounts(): PodProbes['counts'] {
    return this.#probes.counts
  }

  /** Runs one step of the state machine, publishes the new status, and starts the step's actions. */
  dispatch(event: PodEvent): void {
    if (this.#stopped) return
    assertExpected(this.state, event)
    this.#adjustDeadlines()
    const now = this.#parts.context.clock.now()
    if (this.state.containers.length > unbatchedContainersMax && isContainerEvent(event)) {
      for (const action of recordEvent(this.state, event, now)) this.#execute(action)
      this.#scheduleStep()
      return
    }
    this.#nextStep?.cancel()
    this.#nextStep = undefined
    const actions = advance(this.state, event, now)
    this.#wakeAt = Number.POSITIVE_INFINITY
    // Push the status before the actions run, because 'delete-object' waits for the last status to be sent.
    const before = this.#status.phase
    const status = podStatus(this.state, this.#parts.nodeIp, now, this.#status)
    this.#status = this.#parts.devices?.withHealth(this.state.pod, status) ?? status
    if (before === 'Pending' && this.#status.phase === 'Running') observePodStart(this.#parts.context, this.#setup.arrivedAt)
    if (!this.state.gone) this.#statusSync.push(this.#status)
    for (const action of actions) this.#execute(action)
    if (this.#stopped) return
    this.#setTimer(now)
    this.#probes.update()
    assert(this.#wakeAt === Number.POSITIVE_INFINITY || this.#timer, 'a pod that waits for a time has a timer')
    if (this.state.ending) for (const abandon of this.#setup.onEnding) abandon()
  }

  /** Reconciles with a full list from the runtime, which reveals a lost sandbox and missed exits. */
  reconcile(found: RuntimeState): void {
    const { state } = this
    const own = found.containers.filter(({ podUid }) => podUid === this.uid)
    if (state.sandbox === 'ready' && !found.sandboxes.some(({ id, ready }) => id === state.sandboxId && ready)) {
      // A stop that was begun for a dead sandbox ends with the container's own exit.
      const hasSurvivors = own.some((container) => container.state.type === 'running' || state.isSandboxDead)
      this.dispatch({ type: 'sandbox-lost', hasSurvivors })
      if (!hasSurvivors) return
    }
    for (const container of own) this.observe(container)
    // Timers stop while the machine sleeps.
    if (this.#parts.context.clock.now() > this.#wakeAt) this.dispatch({ type: 'timer' })
  }

  /** Processes one container's state from the runtime. */
  observe(container: Container): void {
    const { context, runtime } = this.#parts
    const record = findNamed(this.state.containers, container.name)
    if (record?.id !== container.id || record.exit || record.last?.containerId === container.id) return
    record.user = container.user
    if (container.state.type !== 'exited' || container.state.reason === 'StartError') return
    const { type: _, ...exit } = inKubeletTime(container.state, runtime, context.clock)
    context.metrics
      .counter('kubelet_terminated_containers_total', 'Cumulative number of container terminations.')
      .add(1, { container_type: containerTypes[record.role], exit_code: String(exit.code), reason: exit.reason })
    this.dispatch({ type: 'container-exited', name: record.name, id: container.id, exit: { ...exit, containerId: container.id } })
  }

  /** Changes a simulated container at a test's request. Returns false if it is not running, or for readiness not started. */
  change(id: string, change: ContainerChange): boolean {
    const { simulation } = this.#parts.runtime
    const record = this.state.containers.find((one) => one.id === id)
    if (!simulation || (record?.phase !== 'running' && record?.phase !== 'stopping')) return false
    if (change.type === 'exit') return simulation.exit(id, change)
    if (change.type === 'log') return simulation.writeLog(id, change.text)
    if (record.started) this.#probes.setReady(record, change.ready)
    return record.started
  }

  /** Refreshes the volumes that are generated from API objects. */
  async refreshVolumes(): Promise<void> {
    const { state } = this
    const { config, context } = this.#parts
    if (state.volumes !== 'ready' || state.terminal || this.#stopped) return
    // Simulated volumes hold no files. Only the renewal of pod certificates is visible, in the API.
    const changing = (state.pod.spec?.volumes ?? []).filter(({ name, projected }) =>
      config.runtime === 'sim' ? projected?.sources?.some((source) => source.podCertificate) : this.#setup.volumes.get(name)?.generated,
    )
    await setUpVolumes(this.#parts, state, this.#setup, changing).catch((error: unknown) => {
      rethrowInvariant(error)
      context.log.debug('volumes not refreshed', { pod: state.pod.metadata.name, error: messageOf(error) })
    })
  }

  /** Completes the resizes of local volumes. */
  async resizeVolumes(): Promise<void> {
    const { context } = this.#parts
    if (this.state.volumes !== 'ready' || this.state.terminal || this.#stopped) return
    for (const [name, { expand }] of this.#setup.volumes)
      await expand?.().catch((error: unknown) => {
        rethrowInvariant(error)
        context.log.debug('volume not resized', { volume: name, error: messageOf(error) })
      })
  }

  /** Continues from the object that a reset has restored, so that its conditions keep their times. */
  restore(pod: Pod): void {
    if (pod.metadata.resourceVersion !== this.state.pod.metadata.resourceVersion) {
      this.#status = pod.status ?? {}
      this.dispatch({ type: 'spec', pod })
    }
    if (this.state.containers.some(({ backoffMs, pullBackoffMs }) => backoffMs + pullBackoffMs > 0)) this.dispatch({ type: 'restored' })
  }

  /** Removes a pod that a reset has deleted. */
  discard(): void {
    const { simulation } = this.#parts.runtime
    // Also for a worker that has stopped, and is only removing the pod's remains.
    this.state.discarded = true
    this.dispatch({ type: 'discarded', graceMs: simulation ? 0 : goneGraceMs })
    simulation?.skipWaits(this.uid)
  }

  /** A simulated runtime reports its own operations, because it knows how long they take. */
  tasks(): Task[] {
    const { pod, discarded, ending } = this.state
    if (discarded) return [{ kind: 'removal', what: `removing pod ${keyOf(pod)}` }]
    if (this.#actions === 0 || this.#parts.runtime.simulation) return []
    return [{ kind: 'container', what: `${ending ? 'stopping' : 'starting'} pod ${keyOf(pod)}` }]
  }

  /** Stops timers and probes. Containers keep running. */
  stop(): void {
    this.#stopped = true
    this.#timer?.cancel()
    this.#nextStep?.cancel()
    this.#probes.stop()
  }

  /** Stops the worker and hands its pod to the node's shutdown. */
  freeze(): FrozenPod {
    this.stop()
    const { nodeIp, context } = this.#parts
    const publish = (state: PodState): Promise<void> => {
      this.#statusSync.push(podStatus(state, nodeIp, context.clock.now(), this.#status))
      return this.#statusSync.flushed()
    }
    return { state: this.state, setup: this.#setup, publish }
  }

  #setTimer(now: number): void {
    this.#timer?.cancel()
    this.#timer = undefined
    if (this.#wakeAt === Number.POSITIVE_INFINITY) return
    const purpose = asTimer(`the back-off or deadline of pod ${keyOf(this.state.pod)}`)
    this.#timer = this.#parts.context.clock.after(Math.max(1, this.#wakeAt - now), () => this.dispatch({ type: 'timer' }), purpose)
  }

  #scheduleStep(): void {
    const { pod, containers } = this.state
    const step = (): void => this.dispatch({ type: 'timer' })
    const purpose = { kind: 'container', what: `updating pod ${keyOf(pod)}` } as const
    const delayMs = Math.max(batchMsMin, containers.length * batchMsPerContainer)
    this.#nextStep ??= this.#parts.context.clock.after(delayMs, step, purpose)
  }

  #execute(action: PodAction): void {
    const parts = this.#parts
    const state = this.state
    const setup = this.#setup
    switch (action.type) {
      case 'set-up-volumes':
        return this.#inBackground(
          () => setUpVolumes(parts, state, setup).then(() => ({ type: 'volumes-ready' })),
          (message, error) => this.#volumesFailed(message, error),
        )
      case 'run-sandbox':
        return this.#inBackground(
          () => this.#runSandbox(action.attempt),
          (message) => ({ type: 'sandbox-failed', message }),
        )
      case 'start-container':
        return this.#inBackground(
          () => this.#startContainer(action),
          (message) => ({ type: 'container-failed', name: action.name, reason: 'CreateContainerError', message }),
        )
      case 'stop-container':
        return this.#inBackground(
          () => stopContainer(parts, state, setup, action).then(() => undefined),
          (message) => this.#stopFailed(action.id, message),
        )
      case 'admit-resize':
        return this.#admitResize(action.generation)
      case 'resize-container':
        return this.#inBackground(
          () => resizeContainer(parts, state, action).then(() => ({ ...action, type: 'container-resized' })),
          (message) => ({ ...action, type: 'container-resized', message }),
        )
      case 'resize-sandbox':
        return this.#inBackground(
          () => resizeSandbox(parts, state).then(() => ({ type: 'sandbox-resized' })),
          (message) => ({ type: 'sandbox-resized', message }),
        )
      case 'clean-up':
        return this.#inBackground(() => this.#retry(() => cleanUp(parts, state, setup)).then(() => ({ type: 'cleaned' })))
      case 'delete-object':
        // The 'gone' event comes from the informer, because finalizers may still hold the object.
        return this.#inBackground(() => this.#retry(() => this.#statusSync.deleteObject()).then(() => undefined))
      case 'forget':
        return this.#forget()
      case 'event': {
        const about = action.container ? containerReference(state, action.container) : podReference(state.pod)
        return parts.recorder.event(about, action.level, action.reason, action.message)
      }
      case 'wake':
        this.#wakeAt = Math.min(this.#wakeAt, action.at)
        return
      default:
        unreachable(action)
    }
  }

  /** Runs an action without waiting for it, and dispatches the event for its result or failure. */
  #inBackground(run: () => Promise<PodEvent | undefined>, failed?: (message: string, error: unknown) => PodEvent | undefined): void {
    this.#actions++
    this.#busySince ??= this.#parts.context.steadyClock.monotonic()
    run()
      .catch((error: unknown) => {
        rethrowInvariant(error)
        return failed?.(messageOf(error), error)
      })
      .then((event) => {
        this.#actions--
        assert(this.#actions >= 0, 'an action ends once')
        if (event) this.dispatch(event)
        if (this.#actions === 0) this.#endSync()
      })
      .catch((error: unknown) => this.#parts.context.crash(error))
  }

  #endSync(): void {
    const operation = this.state.ending ? 'kill' : this.#hasSynced ? 'sync' : 'create'
    if (this.#busySince !== undefined) observePodWork(this.#parts, operation, this.#busySince)
    this.#busySince = undefined
    this.#hasSynced = true
  }

  /** Retries with exponential back-off until `run` succeeds or the worker stops. */
  async #retry(run: () => Promise<void>): Promise<void> {
    const { clock, log } = this.#parts.context
    for (let delayMs = 50; !this.#stopped; delayMs = Math.min(delayMs * 2, 5_000))
      try {
        return await run()
      } catch (error) {
        rethrowInvariant(error)
        log.debug('pod action failed', { pod: this.state.pod.metadata.name, error: messageOf(error) })
        await sleep(clock, delayMs, this.#removed.signal).catch(() => {})
      }
  }

  #volumesFailed(message: string, error: unknown): PodEvent {
    if (error instanceof AttachLimitError) this.dispatch({ type: 'fail', reason: 'VolumeAttachmentLimitExceeded', message })
    const causes: unknown[] = error instanceof AggregateError ? error.errors : [error]
    const failures = causes.map((cause) => ({
      reason: cause instanceof VolumeError ? cause.reason : 'FailedMount',
      message: messageOf(cause) + this.#adviceFor(messageOf(cause)),
    }))
    return { type: 'volumes-failed', failures }
  }

  /** Operators and hooks often create the Secrets of their other pods, which they cannot do when they are simulated. */
  #adviceFor(message: string): string {
    const secret = this.#parts.config.runtime === 'sim' && /secret "(.+)" not found/.exec(message)?.[1]
    const create = `kubectl -n ${this.state.pod.metadata.namespace} create secret generic ${secret}`
    return secret ? `. If a simulated program would create it, run: ${create}` : ''
  }

  async #allocateDevices(): Promise<void> {
    const { devices } = this.#parts
    this.#needsDevices = false
    try {
      if (devices) await untilEnding(this.#setup, devices.allocate(this.state.pod, this.#removed.signal))
    } catch (error) {
      rethrowInvariant(error)
      this.#reject('UnexpectedAdmissionError', `Allocate failed due to ${messageOf(error)}, which is unexpected`)
    }
  }

  /** A pod that ran before a reboot keeps its containers' statuses. A new one has none, so kubectl shows the reason. */
  #reject(reason: string, cause: string): void {
    const { pod, containers } = this.state
    const hasRun = containers.some(({ id, last }) => id ?? last)
    if (hasRun) this.#parts.recorder.event(podReference(pod), 'Warning', reason, cause)
    else this.#status = pod.status ?? {}
    this.dispatch({ type: hasRun ? 'fail' : 'rejected', reason, message: `Pod was rejected: ${cause}` })
  }

  async #runSandbox(attempt: number): Promise<PodEvent> {
    const parts = this.#parts
    const state = this.state
    const setup = this.#setup
    if (this.#needsDevices) {
      await this.#allocateDevices()
      if (state.ending || state.terminal || this.#stopped) return { type: 'sandbox-abandoned' }
    }
    try {
      await (parts.dra ? parts.dra.prepare(state.pod) : reservedClaims(parts, state.pod))
    } catch (error) {
      rethrowInvariant(error)
      return { type: 'devices-refused', message: `prepare dynamic resources: ${messageOf(error)}` }
    }
    // Mounts may have been lost together with the last sandbox.
    const isRepeated = attempt > 0 || state.sandboxRetryAt > 0
    if (isRepeated && [...setup.volumes.values()].some(({ mounted }) => mounted)) await setUpVolumes(parts, state, setup)
    return { type: 'sandbox-ready', ...(await runSandbox(parts, state, attempt)) }
  }

  async #startContainer(action: Extract<PodAction, { type: 'start-container' }>): Promise<PodEvent | undefined> {
    for (const { id, name } of this.#halfStarted) if (name === action.name) await this.#parts.runtime.removeContainer(id)
    // An ephemeral container can be the first to use a volume.
    const { volumeMounts = [], volumeDevices = [] } = containerSpec(this.state.pod, action.name) ?? {}
    const missing = new Set([...volumeMounts, ...volumeDevices].map(({ name }) => name).filter((name) => !this.#setup.volumes.has(name)))
    const volumes = this.state.pod.spec?.volumes?.filter(({ name }) => missing.has(name)) ?? []
    if (volumes.length > 0) await setUpVolumes(this.#parts, this.state, this.#setup, volumes)
    return startContainer(this.#parts, this.state, this.#setup, action, (event) => this.dispatch(event))
  }

  /** Treats a failed stop as an exit: either the runtime is down, and reconcile() will follow, or it has no such container. */
  #stopFailed(id: string, message: string): PodEvent | undefined {
    const record = this.state.containers.find((each) => each.id === id)
    if (record?.phase !== 'stopping') return undefined
    const now = this.#parts.context.clock.now()
    return {
      type: 'container-exited',
      name: record.name,
      id,
      exit: { code: 137, reason: 'ContainerStatusUnknown', message, startedAt: record.startedAt ?? now, finishedAt: now, containerId: id },
    }
  }

  #admitResize(generation: number): void {
    this.#inBackground(
      () => this.#parts.admitResize(this.state).then((refusal) => ({ type: 'resize-decided', generation, refusal })),
      (message) => ({ type: 'resize-decided', generation, refusal: { reason: 'Deferred', message } }),
    )
  }

  #forget(): void {
    this.stop()
    this.#removed.abort()
    const done = () => {
      this.#forgotten()
      return undefined
    }
    this.#inBackground(() => removePodRemains(this.#parts, this.state).then(done), done)
  }
}

/** Returns the pod's state, including the sandbox and containers that a previous kubelet left running. */
function initialState({ parts, pod, found, info }: PodWorkerOptions): PodState {
  const state = newPodState(pod, parts.context.clock.now())
  state.maxRestartDelayMs = parts.config.maxRestartDelayMs
  state.forgetsInit = !isGateOn('RestartAllContainersOnContainerExits', parts.config)
  state.recursiveReadOnly = hasFeature(info, 'recursiveReadOnlyMounts')
  if (parts.config.runtime === 'cri') state.runtimeScheme = info.name
  adopt(state, found, parts.addresses)
  // The sandbox died while no kubelet was running, as in a reboot.
  const hasDeadSandbox = state.sandbox === 'none' && found.sandboxes.some(({ config }) => config.uid === pod.metadata.uid)
  if (hasDeadSandbox && !state.terminal && !pod.metadata.deletionTimestamp) repeatInitContainers(state)
  return state
}

/** Returns the error for a request for something that the pod does not have. */
export function badRequest(message: string): CodedError {
  return new CodedError('BadRequest', message, { details: { message } })
}
