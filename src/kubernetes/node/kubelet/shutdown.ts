/**
 * What happens to a node's pods when the whole cluster stops. Their containers end gracefully, but the pods do not terminate: they keep
 * their volumes, and the next start runs them again.
 */
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Container } from '../runtime/runtime.js'
import { inKubeletTime } from './clock-step.js'
import { graceOf, markExited, willRestart } from './container-lifecycle.js'
import type { KubeletParts } from './parts.js'
import { type PodSetup, stopContainer } from './pod-actions.js'
import type { ContainerRecord, PodState } from './pod-state.js'

/** A pod whose state machine has been stopped. */
export interface FrozenPod {
  readonly state: PodState
  readonly setup: PodSetup
  /** Writes the status that `state` gives, and resolves when the API has it. */
  publish(state: PodState): Promise<void>
}

/** An API server that does not respond must not hold up the stop. */
const publishMsMax = 5_000

const isRunning = ({ phase }: ContainerRecord): boolean => phase === 'running' || phase === 'stopping'
const isJobPod = ({ pod }: PodState): boolean =>
  pod.metadata.ownerReferences?.some(({ apiVersion, kind, controller }) => controller && apiVersion === 'batch/v1' && kind === 'Job') ??
  false

/** With a `graceMs` of 0, the containers are left for the runtime to kill. */
export async function shutDownPods(parts: KubeletParts, pods: readonly FrozenPod[], graceMs: number): Promise<void> {
  const { runtime, context } = parts
  const lasting = pods.filter(({ state }) => !state.ending && !state.terminal && state.containers.some(isRunning))
  // First, so that it holds even if the grace period is cut short.
  const requeued = lasting.filter(({ state }) => isJobPod(state)).map(({ state, publish }) => publish(asNotStarted(state)))
  let exits: Promise<void>[] = []
  if (graceMs > 0) {
    await Promise.all(pods.map((pod) => stopContainers(parts, pod, graceMs)))
    const containers = await runtime.list().then(
      (found) => found.containers,
      () => [],
    )
    exits = lasting.filter(({ state }) => !isJobPod(state)).map(({ state, publish }) => publish(withExits(parts, state, containers)))
  }
  await Promise.race([Promise.all([...requeued, ...exits]), sleep(context.clock, publishMsMax, context.signal).catch(() => {})])
}

/** In the order of a pod's termination: the sidecars go last, one by one. */
async function stopContainers(parts: KubeletParts, { state, setup }: FrozenPod, graceMsMax: number): Promise<void> {
  const { clock, log } = parts.context
  const deadline = clock.monotonic() + Math.min(graceOf(state), graceMsMax)
  const stop = async ({ name, id = '' }: ContainerRecord): Promise<void> => {
    const graceMs = Math.max(0, deadline - clock.monotonic())
    await stopContainer(parts, state, setup, { type: 'stop-container', name, id, graceMs, runPreStop: true, isUrgent: true }).catch(
      (error: unknown) => log.debug('container not stopped', { pod: state.pod.metadata.name, container: name, error: messageOf(error) }),
    )
  }
  const running = state.containers.filter(isRunning)
  await Promise.all(running.filter(({ role }) => role !== 'sidecar').map(stop))
  for (const sidecar of running.filter(({ role }) => role === 'sidecar').reverse()) await stop(sidecar)
}

/**
 * A Job would count an exit or a restart against its backoffLimit, and an exit code of 0 as a completion. So the interrupted run is left
 * out of the status, and the next kubelet repeats it.
 */
function asNotStarted(state: PodState): PodState {
  const reset = { phase: 'waiting', id: '', last: undefined, shown: undefined, waiting: undefined, started: false, ready: false } as const
  return { ...state, containers: state.containers.map((one) => (isRunning(one) && one.role !== 'ephemeral' ? { ...one, ...reset } : one)) }
}

/** Records the exits of containers that will restart. Any other must not look completed, so the next kubelet finds it lost. */
function withExits({ runtime, context }: KubeletParts, state: PodState, found: readonly Container[]): PodState {
  const containers = state.containers.map((record) => {
    const container = found.find(({ id }) => id === record.id)
    if (!isRunning(record) || container?.state.type !== 'exited') return record
    const { type: _, ...exit } = inKubeletTime(container.state, runtime, context.clock)
    const exited = { ...record, shown: undefined }
    markExited(exited, { ...exit, containerId: container.id })
    return willRestart(state, exited) ? exited : record
  })
  return { ...state, containers }
}
