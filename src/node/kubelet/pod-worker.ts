/**
 * Carries out what pod-lifecycle.ts decides for one pod and reports back what became of it. All work runs beside the
 * state machine, which is told of results as events, so a slow image or a hanging hook holds up nothing else.
 *
 * Read next: pod-actions.ts (the work itself), status-sync.ts (the pod's status in the API).
 */

import type { Pod } from '../../api/types/core-v1.js'
import { unreachable } from '../../base/assert.js'
import type { Timer } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Container, RuntimeInfo, RuntimeState } from '../runtime/runtime.js'
import { AttachLimitError } from './attachments.js'
import { followClockSteps, inKubeletTime } from './clock-step.js'
import { devicesRefusal } from './devices.js'
import type { KubeletParts } from './parts.js'
import { cleanUp, type PodGround, removeTraces, setUpVolumes, startContainer, stopContainer } from './pod-actions.js'
import { adopt } from './pod-adoption.js'
import { hasFeature } from './pod-fields.js'
import { advance, repeatInitContainers } from './pod-lifecycle.js'
import { createPodProbes } from './pod-probes.js'
import { containerReference, newPodState, type PodAction, type PodEvent, type PodState, podReference } from './pod-state.js'
import { resizeContainer, resizeSandbox } from './resize-actions.js'
import { completeSandbox, runSandbox } from './sandbox.js'
import { podStatus } from './status.js'
import { createStatusSync } from './status-sync.js'

export interface PodWorker {
  readonly uid: string
  /** To be read, not changed. */
  readonly state: PodState
  dispatch(event: PodEvent): void
  /** What the runtime has now: what is missing is lost, what has exited has exited. */
  reconcile(found: RuntimeState): void
  /** Takes note of one container's state in the runtime. */
  observe(container: Container): void
  /** Brings volumes made of API objects up to date. */
  refreshVolumes(): Promise<void>
  /** Stops timers and probes; containers are left alone. */
  stop(): void
}

export interface PodWorkerOptions {
  readonly parts: KubeletParts
  readonly pod: Pod
  /** What the runtime had of this pod when the worker was made. */
  readonly found: RuntimeState
  readonly info: RuntimeInfo
  /** The pod is over and its traces are gone. */
  readonly forgotten: () => void
}

const containerTypes = { main: 'container', init: 'init_container', sidecar: 'init_container', ephemeral: 'ephemeral_container' } as const

export function createPodWorker({ parts, pod, found, info, forgotten }: PodWorkerOptions): PodWorker {
  const { context } = parts
  const { clock } = context
  const state = newPodState(pod, clock.now())
  state.maxRestartDelayMs = parts.config.maxRestartDelayMs
  state.recursiveReadOnly = hasFeature(info, 'recursiveReadOnlyMounts')
  if (parts.config.runtime === 'cri') state.runtimeScheme = info.name
  adopt(state, found, parts.addresses)
  // The sandbox died while no kubelet was running, as in a reboot.
  if (
    state.sandbox === 'none' &&
    !state.terminal &&
    !pod.metadata.deletionTimestamp &&
    found.sandboxes.some(({ config }) => config.uid === pod.metadata.uid)
  )
    repeatInitContainers(state)
  const ground: PodGround = {
    places: new Map(),
    arrivedAt: clock.monotonic(),
    holdsAddress: !state.terminal || state.sandbox === 'ready',
    onEnding: new Set(),
    preStops: new Map(),
  }
  const probes = createPodProbes(parts, state, dispatch)
  const sync = createStatusSync(parts, () => parts.apiPod(state.pod))
  // The previous kubelet may have been starting these. Left alone, they would run beside their replacements.
  const halfStarted = found.containers.filter((each) => each.podUid === pod.metadata.uid && each.state.type === 'created')
  const adjustDeadlines = followClockSteps(clock, state)
  let timer: Timer | undefined
  let wakeAt = Number.POSITIVE_INFINITY
  let stopped = false
  let shown = pod.status ?? {}

  function dispatch(event: PodEvent): void {
    if (stopped) return
    adjustDeadlines()
    const now = clock.now()
    const actions = advance(state, event, now)
    wakeAt = Number.POSITIVE_INFINITY
    // Before the actions: a deletion among them waits for the last status to be sent.
    shown = podStatus(state, parts.nodeIp, now, shown)
    sync.push(shown)
    for (const action of actions) carryOut(action)
    if (stopped) return
    setTimer(now)
    probes.update()
    if (state.ending) for (const abandon of ground.onEnding) abandon()
  }
  function setTimer(now: number): void {
    timer?.cancel()
    if (wakeAt < Number.POSITIVE_INFINITY && !stopped) timer = clock.after(Math.max(1, wakeAt - now), () => dispatch({ type: 'timer' }))
  }
  /** Runs work whose failure is an event, and lets the state machine go on. */
  function work(run: () => Promise<PodEvent | undefined>, failed: (message: string, error: unknown) => PodEvent | undefined): void {
    run()
      .catch((error: unknown) => failed(messageOf(error), error))
      .then((event) => event && dispatch(event))
      .catch((error: unknown) => context.crash(error))
  }
  function carryOut(action: PodAction): void {
    switch (action.type) {
      case 'set-up-volumes':
        return work(
          () => setUpVolumes(parts, state, ground).then(() => ({ type: 'volumes-ready' })),
          (message, error) => {
            if (error instanceof AttachLimitError) dispatch({ type: 'fail', reason: 'VolumeAttachmentLimitExceeded', message })
            return { type: 'volumes-failed', message }
          },
        )
      case 'run-sandbox':
        return work(
          async () => {
            const refusal = await devicesRefusal(parts.client, state.pod, parts.config.gatesOn)
            if (refusal !== undefined) return { type: 'devices-refused', message: refusal }
            // Mounts may have been lost together with the last sandbox.
            const isRepeated = action.attempt > 0 || state.sandboxRetryAt > 0
            if (isRepeated && [...ground.places.values()].some(({ mounted }) => mounted)) await setUpVolumes(parts, state, ground)
            return { type: 'sandbox-ready', ...(await runSandbox(parts, state, action.attempt)) }
          },
          (message) => ({ type: 'sandbox-failed', message }),
        )
      case 'start-container':
        return work(
          async () => {
            for (const { id, name } of halfStarted) if (name === action.name) await parts.runtime.removeContainer(id)
            return startContainer(parts, state, ground, action, dispatch)
          },
          (message) => ({ type: 'container-failed', name: action.name, reason: 'CreateContainerError', message }),
        )
      case 'stop-container':
        return work(
          () => stopContainer(parts, state, ground, action).then(() => undefined),
          (message) => lostContainer(action.id, message),
        )
      case 'judge-resize': {
        const { generation } = action
        return work(
          () => parts.judgeResize(state).then((refusal) => ({ type: 'resize-judged', generation, refusal })),
          (message) => ({ type: 'resize-judged', generation, refusal: { reason: 'Deferred', message } }),
        )
      }
      case 'resize-container':
        return work(
          () => resizeContainer(parts, state, action).then(() => ({ ...action, type: 'container-resized' })),
          (message) => ({ ...action, type: 'container-resized', message }),
        )
      case 'resize-sandbox':
        return work(
          () => resizeSandbox(parts, state).then(() => ({ type: 'sandbox-resized' })),
          (message) => ({ type: 'sandbox-resized', message }),
        )
      case 'clean-up':
        return work(
          () => retry(() => cleanUp(parts, state, ground)).then(() => ({ type: 'cleaned' })),
          () => undefined,
        )
      case 'delete-object':
        // What it waits for now is the informer's word that the object is gone: finalizers may hold it.
        return work(
          () => retry(() => sync.deleteObject()).then(() => undefined),
          () => undefined,
        )
      case 'forget':
        return forget()
      case 'event':
        return parts.recorder.event(
          action.container ? containerReference(state, action.container) : podReference(state.pod),
          action.level,
          action.reason,
          action.message,
        )
      case 'wake':
        wakeAt = Math.min(wakeAt, action.at)
        return
      default:
        unreachable(action)
    }
  }
  /** A stop that failed: the runtime is away (reconcile() follows), or has no such container. */
  function lostContainer(id: string, message: string): PodEvent | undefined {
    const record = state.containers.find((each) => each.id === id)
    if (record?.phase !== 'stopping') return undefined
    const now = clock.now()
    return {
      type: 'container-exited',
      id,
      exit: { code: 137, reason: 'ContainerStatusUnknown', message, startedAt: record.startedAt ?? now, finishedAt: now, containerId: id },
    }
  }
  async function retry(run: () => Promise<void>): Promise<void> {
    for (let delayMs = 50; !stopped; delayMs = Math.min(delayMs * 2, 5_000))
      try {
        return await run()
      } catch (error) {
        context.log.debug('pod action failed', { pod: state.pod.metadata.name, error: messageOf(error) })
        await new Promise<void>((resolve) => clock.after(delayMs, resolve))
      }
  }
  function forget(): void {
    stop()
    const done = () => {
      forgotten()
      return undefined
    }
    work(() => removeTraces(parts, state).then(done), done)
  }
  function stop(): void {
    stopped = true
    timer?.cancel()
    probes.stop()
  }

  function reconcile(now: RuntimeState): void {
    const own = now.containers.filter(({ podUid }) => podUid === pod.metadata.uid)
    if (state.sandbox === 'ready' && !now.sandboxes.some(({ id, ready }) => id === state.sandboxId && ready))
      return dispatch({ type: 'sandbox-lost' })
    for (const container of own) observe(container)
  }
  function observe(container: Container): void {
    const record = state.containers.find(({ id }) => id === container.id)
    if (!record || record.exit || record.last?.containerId === container.id) return
    record.user = container.user
    if (container.state.type !== 'exited' || container.state.reason === 'StartError') return
    const { type: _, ...exit } = inKubeletTime(container.state, parts.runtime, clock)
    context.metrics
      .counter('kubelet_terminated_containers_total', 'Cumulative number of container terminations.')
      .add(1, { container_type: containerTypes[record.role], exit_code: String(exit.code), reason: exit.reason })
    dispatch({ type: 'container-exited', id: container.id, exit: { ...exit, containerId: container.id } })
  }

  if (state.sandbox === 'ready' && state.ip && !state.terminal)
    completeSandbox(parts, state, state.ip).catch((error: unknown) =>
      context.log.warn('hosts file not written', { error: messageOf(error) }),
    )
  return {
    uid: pod.metadata.uid ?? '',
    state,
    dispatch,
    reconcile,
    observe,
    async refreshVolumes() {
      if (state.volumes !== 'ready' || state.terminal || stopped) return
      // Simulated volumes hold no files. Only the renewal of pod certificates is visible, in the API.
      const changing = (state.pod.spec?.volumes ?? []).filter(({ name, projected }) =>
        parts.config.runtime === 'sim' ? projected?.sources?.some((source) => source.podCertificate) : ground.places.get(name)?.generated,
      )
      await setUpVolumes(parts, state, ground, changing).catch((error: unknown) =>
        context.log.debug('volumes not refreshed', { pod: pod.metadata.name, error: messageOf(error) }),
      )
    },
    stop,
  }
}

/** The error to throw at a client that asks for something this pod does not have. */
export function badRequest(message: string): CodedError {
  return new CodedError('BadRequest', message, { details: { message } })
}
