/**
 * Builds a PodStatus from the pod's state. Phases, conditions and container states follow upstream's pkg/kubelet/kubelet_pods.go
 * (generateAPIPodStatus, getPhase, convertToAPIContainerStatuses) and pkg/kubelet/status/generate.go. The functions are pure, so equal
 * states give equal statuses and nothing is sent twice.
 */

import { assert } from '../../../base/assert.js'
import { findNamed, lookupBy, memoized } from '../../../base/memo.js'
import { findCondition } from '../../api/meta/conditions.js'
import { formatTime } from '../../api/meta/time.js'
import type { ContainerState, ContainerStatus, Pod, PodCondition, PodStatus } from '../../api/types/core-v1.js'
import { qualifiedImage } from '../runtime/images.js'
import { willRestart } from './container-lifecycle.js'
import { podTotals } from './pod-resources.js'
import { type ContainerRecord, containerSpec, type PodState, type Termination } from './pod-state.js'
import { allocatedPod, observedGenerationOf, resizeConditions } from './resize.js'

/** The termination messages of a pod's containers share this size equally. */
const messageBytesMax = 12 * 1024
const ofType = lookupBy(({ type }: PodCondition) => type)

const byName = (a: ContainerStatus, b: ContainerStatus): number => (a.name < b.name ? -1 : 1)
const containerIdOf = ({ runtimeScheme = 'troupe' }: PodState, id: string): string => `${runtimeScheme}://${id}`

/** Returns the pod's status at `now`. Unchanged conditions keep their transition time from `previous`. */
export function podStatus(known: PodState, hostIp: string, now: number, previous: PodStatus): PodStatus {
  const state = { ...known, containers: known.containers.map((record) => record.shown ?? record) }
  const { pod } = state
  const phase = phaseOf(state)
  const reason = state.terminal?.reason || (state.ending?.type === 'failed' ? state.ending.reason : '')
  const message = state.terminal?.message || (state.ending?.type === 'failed' ? state.ending.message : '')
  const ip = state.ip
  // Upstream stops syncing a pod that has ended, so later changes of its spec are not observed.
  const hasEnded = state.terminal && previous.phase === phase && previous.hostIP && previous.observedGeneration !== undefined
  const observedGeneration = hasEnded ? previous.observedGeneration : observedGenerationOf(state, previous.observedGeneration)
  const outcome: PodStatus = {
    observedGeneration,
    phase,
    startTime: previous.startTime ?? formatTime(state.startedAt),
    ...(reason ? { reason } : {}),
    ...(message ? { message } : {}),
    qosClass: previous.qosClass ?? qosClassOf(pod),
  }
  // A rejected pod that an earlier kubelet had admitted has conditions to withdraw.
  if (state.rejected && !previous.hostIP) return outcome
  const reported = [previous.initContainerStatuses, previous.containerStatuses, previous.ephemeralContainerStatuses].flatMap(
    (list) => list ?? [],
  )
  // A restarted kubelet cannot tell how far an ended pod had come. The first container shows whether a kubelet has reported that end.
  const isFinal = hasEnded && reported[0]?.state?.terminated
  const unlessFinal = (current: ContainerStatus): ContainerStatus => {
    const last = isFinal ? findNamed(reported, current.name) : undefined
    return last && !last.state?.running && !current.state?.running ? last : current
  }
  const statuses = (...roles: string[]) =>
    state.containers.filter(({ role }) => roles.includes(role)).map((record) => unlessFinal(containerStatus(state, record)))
  const init = statuses('init', 'sidecar')
  const status: PodStatus = {
    ...outcome,
    conditions: conditionsOf(state, { ...outcome, initContainerStatuses: init }, now, previous),
    hostIP: hostIp,
    hostIPs: [{ ip: hostIp }],
    ...(ip ? { podIP: ip, podIPs: [{ ip }] } : {}),
  }
  if (state.rejected) return status
  const main = statuses('main').sort(byName)
  const isObserved = ({ name }: ContainerStatus): boolean => !hasEnded || findNamed(previous.ephemeralContainerStatuses, name) !== undefined
  const ephemeral = statuses('ephemeral').filter(isObserved).sort(byName)
  const isReady = status.conditions?.some((one) => one.type === 'Ready' && one.status === 'True')
  if (isReady) assert(phase === 'Running' && main.every(({ ready }) => ready), 'a ready pod runs, and its containers are ready')
  return {
    ...status,
    ...(hasEnded ? reportedResources(previous) : resourcesOf(state)),
    ...(init.length ? { initContainerStatuses: init } : {}),
    containerStatuses: main,
    ...(ephemeral.length ? { ephemeralContainerStatuses: ephemeral } : {}),
  }
}

const reportedResources = ({ allocatedResources, resources }: PodStatus): PodStatus => (resources ? { allocatedResources, resources } : {})

function resourcesOf(state: PodState): Pick<PodStatus, 'allocatedResources' | 'resources'> {
  const pod = allocatedPod(state)
  const allocated = podTotals(pod)
  const resources = state.sandboxResize && pod.spec ? podTotals({ ...pod, spec: { ...pod.spec, resources: state.actual } }) : allocated
  return allocated.requests ? { allocatedResources: allocated.requests, resources } : {}
}

function phaseOf(state: PodState): string {
  if (state.terminal) return state.cleanup === 'none' && state.ending ? 'Running' : state.terminal.phase
  return state.containers.every((record) => record.role !== 'main' || hasRun(record)) ? 'Running' : 'Pending'
}

const isWaiting = ({ phase }: ContainerRecord): boolean => phase === 'waiting' || phase === 'starting'

function containerStatus(state: PodState, record: ContainerRecord): ContainerStatus {
  const spec = containerSpec(state.pod, record.name)
  const mounts = spec?.volumeMounts ?? []
  const { limits, requests } = record.actual ?? {}
  const active = state.terminal === undefined || record.phase === 'running' || record.phase === 'stopping'
  const current = stateOf(state, record)
  // A restart counts once it has happened, not during the back-off before it.
  const restarts = record.restartCount - (isWaiting(record) && record.last ? 1 : 0) - (record.forgotten?.runs ?? 0)
  const isOnlyRun = restarts <= 0 && current.terminated?.containerID !== undefined
  return {
    name: record.name,
    state: current,
    lastState:
      record.last && !isOnlyRun && record.last.containerId !== record.forgotten?.id
        ? { terminated: terminatedState(state, record.last) }
        : {},
    ready:
      record.role === 'init'
        ? record.exit?.code === 0
        : record.role !== 'ephemeral' && record.ready && active && (record.phase === 'running' || record.phase === 'stopping'),
    restartCount: Math.max(0, restarts),
    image: record.id ? qualifiedImage(record.runImage ?? record.image) : record.image,
    imageID: record.imageId ?? '',
    ...(record.id ? { containerID: containerIdOf(state, record.id) } : {}),
    ...(record.role === 'ephemeral' ? {} : { started: record.started && (record.phase === 'running' || record.phase === 'stopping') }),
    ...(record.allocated?.requests && record.id ? { allocatedResources: record.allocated.requests } : {}),
    ...(record.id ? { resources: { ...(limits ? { limits } : {}), ...(requests ? { requests } : {}) } } : {}),
    ...(record.user ? { user: { linux: { ...record.user, supplementalGroups: [...record.user.supplementalGroups] } } } : {}),
    ...(mounts.length
      ? {
          volumeMounts: mounts.map(({ name, mountPath, readOnly, recursiveReadOnly = 'Disabled' }) => ({
            name,
            mountPath,
            ...(readOnly
              ? { readOnly, recursiveReadOnly: state.recursiveReadOnly && recursiveReadOnly !== 'Disabled' ? 'Enabled' : 'Disabled' }
              : {}),
          })),
        }
      : {}),
  }
}

function stateOf(state: PodState, record: ContainerRecord): ContainerState {
  if (record.phase === 'running' || record.phase === 'stopping') return { running: { startedAt: formatTime(record.startedAt ?? 0) } }
  if (record.exit) return { terminated: terminatedState(state, record.exit) }
  // Upstream never shows why a sidecar that exited with 0 is waiting.
  if (record.role === 'sidecar' && record.last?.code === 0) return { terminated: terminatedState(state, record.last) }
  // Upstream forgets a pending restart when the pod is deleted, but not when the kubelet fails the pod.
  if (state.terminal && record.last && !state.terminal.reason) return { terminated: terminatedState(state, record.last) }
  if (state.terminal && wasDue(state, record))
    return {
      terminated: {
        exitCode: 137,
        reason: 'ContainerStatusUnknown',
        message: 'The container could not be located when the pod was terminated',
      },
    }
  if (record.waiting && !(state.terminal && !state.terminal.reason))
    return { waiting: { reason: record.waiting.reason, ...(record.waiting.message ? { message: record.waiting.message } : {}) } }
  // While the next run is starting, show the previous run's termination. The API would take one that the policy does not restart as final.
  const looksFinal = record.role === 'main' && !willRestart(state, { ...record, exit: record.last })
  if (record.last && record.phase === 'starting' && !looksFinal) return { terminated: terminatedState(state, record.last) }
  // Init containers and sidecars come first.
  const hasInit = state.containers[0]?.role === 'init' || state.containers[0]?.role === 'sidecar'
  return { waiting: { reason: hasInit ? 'PodInitializing' : 'ContainerCreating' } }
}

/** Whether the pod had come as far as this container when it ended. The first init container is always due. */
function wasDue({ containers, initialized, ending }: PodState, record: ContainerRecord): boolean {
  if (record.role === 'ephemeral') return false
  if (record.role === 'main') return initialized && (!ending?.awaitedSidecar || progressOf(containers).hasMainRun)
  return progressOf(containers).reached.has(record)
}

/** For the records of one status, which do not change. `reached` has the first container, and all up to the last init container that ended. */
const progressOf = memoized((containers: readonly ContainerRecord[]) => {
  const lastEnded = containers.findLastIndex(({ role, exit, last }) => (role === 'init' || role === 'sidecar') && (exit ?? last))
  const reached = new Set(containers.slice(0, Math.max(0, lastEnded) + 1))
  return { reached, hasMainRun: containers.some((one) => one.role === 'main' && hasRun(one)) }
})

function truncated(text: string, bytesMax: number): string {
  const bytes = new TextEncoder().encode(text)
  return bytes.length > bytesMax ? new TextDecoder().decode(bytes.subarray(0, bytesMax)) : text
}

function terminatedState(state: PodState, { code, signal, reason, message, startedAt, finishedAt, containerId }: Termination) {
  return {
    exitCode: code,
    ...(signal === undefined ? {} : { signal }),
    reason,
    ...(message ? { message: truncated(message, Math.floor(messageBytesMax / state.containers.length)) } : {}),
    ...(finishedAt ? { startedAt: formatTime(startedAt), finishedAt: formatTime(finishedAt) } : {}),
    ...(containerId ? { containerID: containerIdOf(state, containerId) } : {}),
  }
}

/** The conditions the kubelet owns; the rest, such as readiness gates, are left alone. */
function conditionsOf(state: PodState, shown: PodStatus, now: number, previous: PodStatus): PodCondition[] {
  const { pod } = state
  const { phase = '', observedGeneration, initContainerStatuses } = shown
  const make = (type: string, status: boolean, reason = '', message = ''): PodCondition => {
    const known = previous.conditions?.find((condition) => condition.type === type)
    const same = known?.status === (status ? 'True' : 'False')
    return {
      type,
      status: status ? 'True' : 'False',
      observedGeneration,
      lastTransitionTime: same && known?.lastTransitionTime ? known.lastTransitionTime : formatTime(now),
      ...(reason ? { reason } : {}),
      ...(message ? { message } : {}),
    }
  }
  const terminalReason =
    phase === 'Succeeded' ? 'PodCompleted' : phase === 'Failed' && !wasDeletedPending(state, previous) ? 'PodFailed' : ''
  const containersReady = readiness(state, phase, terminalReason)
  const ready = containersReady.status ? gates(pod) : containersReady
  const incomplete = state.containers
    .filter(({ role, name, started }) =>
      role === 'init' ? !findNamed(initContainerStatuses, name)?.ready : role === 'sidecar' && !started,
    )
    .map(({ name }) => name)
  const initialized: { status: boolean; reason?: string; message?: string } =
    phase === 'Succeeded'
      ? { status: true, reason: 'PodCompleted' }
      : !incomplete.length || (state.initialized ? staysInitialized(state) : phase === 'Running')
        ? { status: true }
        : { status: false, reason: 'ContainersNotInitialized', message: `containers with incomplete status: [${incomplete.join(' ')}]` }
  return [
    make('PodReadyToStartContainers', state.sandbox === 'ready'),
    make('Initialized', initialized.status, initialized.reason, initialized.message),
    make('Ready', ready.status, ready.reason, ready.message),
    make('ContainersReady', containersReady.status, containersReady.reason, containersReady.message),
    make('PodScheduled', true),
    ...(state.restartingAll
      ? [make('AllContainersRestarting', true, 'RestartAllContainersStarted', 'container exited with restart policy rule')]
      : []),
    ...(!state.restartingAll && canRestartAll(pod) ? [make('AllContainersRestarting', false, terminalReason)] : []),
    ...(state.disrupted ? [make('DisruptionTarget', true, 'TerminationByKubelet', state.ending?.message)] : []),
    ...(terminalReason ? [] : resizeConditions(state).map(({ type, reason, message }) => make(type, true, reason, message))),
  ]
}

const hasRun = (record: ContainerRecord): boolean => !isWaiting(record) || record.last !== undefined

/** Upstream fails such a pod only after it has computed the conditions. After a restart, only the reported status still shows that. */
function wasDeletedPending(state: PodState, previous: PodStatus): boolean {
  const { ending, terminal, containers } = state
  const reported = findCondition(previous.conditions, 'ContainersReady')?.reason
  if (ending?.type === 'deleted' && previous.phase === 'Failed' && reported === 'ContainersNotReady') return true
  const initFailed = containers.some((record) => record.role === 'init' && record.exit?.code && !willRestart(state, record))
  return ending?.type === 'deleted' && !terminal?.reason && !initFailed && containers.some((one) => one.role === 'main' && !hasRun(one))
}

/** With `forgetsInit`, a stopped sidecar withdraws the condition unless a main container is shown as running or terminated. */
function staysInitialized({ forgetsInit, containers, terminal }: PodState): boolean {
  const wasDeleted = terminal !== undefined && !terminal.reason
  return !forgetsInit || containers.some((record) => record.role === 'main' && hasRun(record) && (wasDeleted || !record.waiting))
}

function canRestartAll({ spec }: Pod): boolean {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  return containers.some(({ restartPolicyRules }) => restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'))
}

interface ConditionValue {
  readonly status: boolean
  readonly reason?: string
  readonly message?: string
}

function readiness(state: PodState, phase: string, terminalReason: string): ConditionValue {
  if (terminalReason) return { status: false, reason: terminalReason }
  const unready = state.containers
    .filter(
      (record) =>
        (record.role === 'main' || record.role === 'sidecar') &&
        !(record.ready && (record.phase === 'running' || record.phase === 'stopping')),
    )
    .map(({ name }) => name)
  if (unready.length)
    return { status: false, reason: 'ContainersNotReady', message: `containers with unready status: [${unready.join(' ')}]` }
  return { status: phase === 'Running' }
}

function gates(pod: Pod): ConditionValue {
  const messages = (pod.spec?.readinessGates ?? []).flatMap(({ conditionType }) => {
    const condition = ofType(pod.status?.conditions, conditionType)[0]
    if (!condition) return [`corresponding condition of pod readiness gate "${conditionType}" does not exist.`]
    return condition.status === 'True' ? [] : [`the status of pod readiness gate "${conditionType}" is not "True", but ${condition.status}`]
  })
  return messages.length ? { status: false, reason: 'ReadinessGatesNotReady', message: messages.join(', ') } : { status: true }
}

/** QoS class by requests and limits (v1 qos.ComputePodQOS), for pods whose status does not carry it. */
export function qosClassOf(pod: Pod): string {
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])]
  const of = (resources: Record<string, string> | undefined, name: string) =>
    resources?.[name] && resources[name] !== '0' ? resources[name] : undefined
  const any = containers.some(({ resources }) =>
    ['cpu', 'memory'].some((name) => of(resources?.limits, name) ?? of(resources?.requests, name)),
  )
  if (!any) return 'BestEffort'
  const guaranteed = containers.every(({ resources }) =>
    ['cpu', 'memory'].every(
      (name) =>
        of(resources?.limits, name) && (of(resources?.requests, name) ?? of(resources?.limits, name)) === of(resources?.limits, name),
    ),
  )
  return guaranteed ? 'Guaranteed' : 'Burstable'
}
