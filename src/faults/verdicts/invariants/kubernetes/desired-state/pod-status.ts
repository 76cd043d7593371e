/** Every status that a kubelet writes agrees with itself, with the pod's spec and scripts (scripts.ts), and with the status before it. */
import { findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { Container, ContainerStateTerminated, ContainerStatus, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { History, Life } from './history.js'
import { differences, isTerminating, unless } from './rule.js'
import * as script from './scripts.js'
import { containersOf, fails, hasRun, isInit, isRestarted, isSidecar, scriptedCode, statusesOf, statusOf } from './scripts.js'

const backOffSeconds = 10
const messageBytesMax = { container: 4096, pod: 12 * 1024 }
/** The reasons and codes of a container that the kubelet has lost or never started, and of one that a power cut has ended. */
const lostEnds = ['ContainerStatusUnknown 137', 'Unknown 255']

const secondsBetween = (from = '', to = ''): number => (Date.parse(to) - Date.parse(from)) / 1000
const isEnding = (pod: Pod): boolean => isTerminating(pod) || pod.spec?.activeDeadlineSeconds !== undefined
const regularInits = (pod: Pod): Container[] => (pod.spec?.initContainers ?? []).filter((one) => !isSidecar(pod, one))
const endOf = (pod: Pod, container: Container): ContainerStateTerminated | undefined => statusOf(pod, container)?.state?.terminated

function* termination(pod: Pod, spec: Container, end: ContainerStateTerminated): Iterable<string> {
  const { exitCode, reason, message = '', containerID, startedAt, finishedAt } = end
  if (lostEnds.includes(`${reason} ${exitCode}`)) return
  yield* unless({
    'has ended without an id or times': containerID && startedAt && finishedAt,
    [`has ended with the code ${exitCode} and the reason ${reason}`]: reason === (exitCode === 0 ? 'Completed' : 'Error'),
    [`has ended with the code ${exitCode}, which is not in its script`]: [0, 137, scriptedCode(spec)].includes(exitCode),
  })
  const lengths = [containersOf(pod).length, statusesOf(pod).length].map((count) => Math.floor(messageBytesMax.pod / count))
  const written = script.scriptedMessage(spec).slice(-messageBytesMax.container)
  if (exitCode === scriptedCode(spec) && (exitCode !== 0 || message))
    yield* unless({ 'has a wrong termination message': lengths.some((length) => message === written.slice(0, length)) })
}

function* container(pod: Pod, spec: Container, status: ContainerStatus): Iterable<string> {
  const { state = {}, lastState, ready, started, restartCount, containerID, imageID } = status
  const isRegularInit = regularInits(pod).includes(spec)
  yield* unless({
    'is not in exactly one state': Object.keys(state).length === 1,
    'is started, but does not run': !started || state.running,
    'has a wrong readiness': !ready || (isRegularInit ? state.terminated?.exitCode === 0 : started),
    'runs without an id, an image or a start time': !state.running || (containerID && imageID && state.running.startedAt),
    'is ready, although its probe fails': !ready || !fails(spec.readinessProbe),
    'is started, although its startup probe fails': !started || !fails(spec.startupProbe),
    'has restarted, but has no last state': restartCount === 0 || lastState?.terminated,
    'is in a back-off, but has not run': state.waiting?.reason !== 'CrashLoopBackOff' || lastState?.terminated,
  })
  for (const end of [state.terminated, lastState?.terminated]) if (end) yield* termination(pod, spec, end)
}

/** What holds for a container only if no call of the runtime has failed, and no kubelet has restarted. */
function* calmContainer(life: Life<Pod>, spec: Container, status: ContainerStatus): Iterable<string> {
  const pod = life.last
  const { state = {}, lastState, restartCount } = status
  const last = lastState?.terminated
  const isUnchanged = life.keeps((version) => containersOf(version).map(({ image, resources }) => [image, resources]))
  const endsItself = scriptedCode(spec) !== undefined || script.isKilled(spec)
  const mayEnd = endsItself || !isUnchanged || isEnding(pod) || isSidecar(pod, spec)
  const boundMs = life.firstMs((version) => version.spec?.nodeName)
  const hookMs = 1000 * Number(spec.lifecycle?.postStart?.sleep?.seconds ?? 0)
  yield* unless({
    'has initialized the pod, but is not ready': status.ready || !regularInits(pod).includes(spec) || state.terminated?.exitCode !== 0,
    'has ended without a cause': !state.terminated?.containerID || mayEnd,
    'has restarted without a cause': !last || endsItself || !isUnchanged,
    'was killed, although it stops at once': ![state.terminated, last].some((end) => end?.containerID && end.exitCode === 137),
    'has a lower restartCount than before': life.versions.every((version) => (statusOf(version, spec)?.restartCount ?? 0) <= restartCount),
    'runs before its postStart hook has ended': !state.running || isEnding(pod) || (life.timesMs.at(-1) ?? 0) >= boundMs + hookMs,
  })
  if (!isUnchanged) return
  if (last && state.running && !script.isKilled(spec))
    yield* unless({
      'was restarted against its policy': isRestarted(pod, spec, last.exitCode),
      'runs again, but counts no restart': restartCount > 0,
      'was restarted before the end of its back-off':
        restartCount < 2 ||
        secondsBetween(last.finishedAt, state.running.startedAt) >= Math.min(300, backOffSeconds * 2 ** (restartCount - 2)),
    })
  yield* probeTimes(pod, spec, status)
  const deletion = life.versions.find(isTerminating)
  if (!deletion || endsItself || !state.terminated || !statusOf(deletion, spec)?.state?.running || pod.spec?.activeDeadlineSeconds) return
  const preStopMs = spec.lifecycle?.preStop?.sleep && !isInit(pod, spec) ? 1000 : 0
  if ((life.timesMs.at(-1) ?? 0) < life.firstMs(isTerminating) + preStopMs) yield 'was stopped before its preStop hook had ended'
}

/** Both times come from the kubelet's clock, and are rounded down to seconds. */
function* probeTimes(pod: Pod, { readinessProbe, startupProbe, livenessProbe }: Container, status: ContainerStatus): Iterable<string> {
  const { status: isReady, lastTransitionTime } = findCondition(pod.status?.conditions, 'ContainersReady') ?? {}
  const secondsFor = (probe: Container['readinessProbe'], results = 1): number =>
    probe ? (probe.initialDelaySeconds ?? 0) + (results - 1) * (probe.periodSeconds ?? 10) : 0
  const readySeconds = Math.max(secondsFor(readinessProbe, readinessProbe?.successThreshold), secondsFor(startupProbe))
  if (isReady === 'True' && secondsBetween(status.state?.running?.startedAt, lastTransitionTime) < readySeconds)
    yield `became ready in less than the ${readySeconds} s that its probes need`
  const failing = [startupProbe, livenessProbe].find(fails)
  const end = status.lastState?.terminated ?? status.state?.terminated
  if (!isEnding(pod) && secondsBetween(end?.startedAt, end?.finishedAt) < secondsFor(failing, failing?.failureThreshold))
    yield 'was stopped before its probe had reached the failure threshold'
}

function* phase(pod: Pod): Iterable<string> {
  const { containers: mains = [] } = pod.spec ?? {}
  const { phase: reported, reason } = pod.status ?? {}
  if (!isPodTerminal(pod)) {
    const expected = mains.every((one) => hasRun(statusOf(pod, one)) || endOf(pod, one)) ? 'Running' : 'Pending'
    return yield* differences({ 'its phase': [reported, expected] })
  }
  const isFinal = (one: Container): boolean => endOf(pod, one) !== undefined && !isRestarted(pod, one, endOf(pod, one)?.exitCode ?? 0)
  const hasFailedInit = regularInits(pod).some((one) => isFinal(one) && endOf(pod, one)?.exitCode !== 0)
  yield* differences({ 'its phase': [reported, !reason && mains.every((one) => endOf(pod, one)?.exitCode === 0) ? 'Succeeded' : 'Failed'] })
  yield* unless({
    'has ended, but a container runs': !statusesOf(pod).some(({ state }) => state?.running),
    'has ended, although a container has more to do': reason || isTerminating(pod) || hasFailedInit || mains.every(isFinal),
    'has exceeded a deadline that it does not have': reason !== 'DeadlineExceeded' || pod.spec?.activeDeadlineSeconds,
    'has ended, but its first container has not': reason || statusesOf(pod)[0]?.state?.terminated || pod.spec?.initContainers,
  })
}

/** After a node's reboot, the init containers run again. */
function* conditions(pod: Pod, mayHaveRebooted: boolean): Iterable<string> {
  const { phase: reported, conditions: all = [] } = pod.status ?? {}
  const textOf = (type: string): string => [findCondition(all, type)?.status, findCondition(all, type)?.reason].join(' ').trim()
  const mains = pod.spec?.containers ?? []
  const serving = containersOf(pod).filter((one) => !regularInits(pod).includes(one))
  const areReady = reported === 'Running' && serving.every((one) => statusOf(pod, one)?.ready)
  const unready = { Succeeded: 'PodCompleted', Failed: 'PodFailed' }[reported ?? ''] ?? 'ContainersNotReady'
  // Upstream fails a pod that is deleted before its start only after it has computed the conditions.
  const wasPending = isTerminating(pod) && !mains.every((one) => hasRun(statusOf(pod, one)))
  const isReasonOpen = wasPending && reported === 'Failed' && textOf('ContainersReady') === 'False ContainersNotReady'
  if (!isReasonOpen) yield* differences({ ContainersReady: [textOf('ContainersReady'), areReady ? 'True' : `False ${unready}`] })
  const isGated = areReady && pod.spec?.readinessGates && textOf('Ready') === 'False ReadinessGatesNotReady'
  if (!isGated) yield* differences({ Ready: [textOf('Ready'), textOf('ContainersReady')] })
  const haveInitsSucceeded = regularInits(pod).every((one) => endOf(pod, one)?.exitCode === 0)
  const hasMainRun = mains.some((one) => hasRun(statusOf(pod, one)))
  const isRepeating = mayHaveRebooted && hasMainRun && !mains.some((one) => statusOf(pod, one)?.state?.running)
  yield* unless({
    'has a container that has run before the init containers succeeded': haveInitsSucceeded || !hasMainRun || isRepeating,
    'is initialized, but an init container has not succeeded':
      haveInitsSucceeded || isRepeating || textOf('Initialized').startsWith('False'),
    'is not initialized, but a container runs':
      textOf('Initialized') === 'True' || !mains.some((one) => statusOf(pod, one)?.state?.running),
    'has a running container, but no sandbox':
      textOf('PodReadyToStartContainers') === 'True' || !statusesOf(pod).some(({ state }) => state?.running),
    'runs on a node, but is not scheduled': textOf('PodScheduled') === 'True',
  })
}

function* calmPod(life: Life<Pod>, before: Pod): Iterable<string> {
  const { last: pod } = life
  const { reason, podIP } = pod.status ?? {}
  const ageMs = (life.timesMs.at(-1) ?? 0) - life.firstMs(({ spec }) => spec?.nodeName)
  const isMainRunning = pod.status?.containerStatuses?.some(({ state }) => state?.running)
  const isUnchanged = pod.metadata.generation === (isTerminating(pod) ? 2 : 1)
  yield* unless({
    'has changed its phase after its end': !isPodTerminal(before) || before.status?.phase === pod.status?.phase,
    'has a new start time': (before.status?.startTime ?? pod.status?.startTime) === pod.status?.startTime,
    'has a new address': (before.status?.podIP ?? podIP) === podIP,
    'has failed before its deadline': reason !== 'DeadlineExceeded' || ageMs >= 1000 * Number(pod.spec?.activeDeadlineSeconds) - 1,
    'has stopped a sidecar before its main containers':
      !isMainRunning || !isUnchanged || containersOf(pod).every((one) => !isSidecar(pod, one) || statusOf(pod, one)?.state?.running),
  })
}

/** Checks a write that a kubelet has made. */
export function* wrongStatus(pod: Pod, before: Pod, cluster: History): Iterable<string> {
  const { spec, status = {} } = pod
  const life = cluster.lifeOf(pod)
  const namesOf = (list: readonly { readonly name: string }[] = []): string[] => list.map(({ name }) => name)
  yield* differences({
    containerStatuses: [namesOf(status.containerStatuses).join(), namesOf(spec?.containers).sort().join()],
    initContainerStatuses: [namesOf(status.initContainerStatuses).join(), namesOf(spec?.initContainers).join()],
    podIPs: [status.podIPs?.map(({ ip }) => ip).join(), status.podIP],
    hostIPs: [status.hostIPs?.map(({ ip }) => ip).join(), status.hostIP],
  })
  yield* phase(pod)
  yield* conditions(pod, !cluster.isCalm(pod))
  if (cluster.isCalm(pod)) yield* calmPod(life, before)
  for (const one of containersOf(pod)) {
    const own = statusOf(pod, one)
    const problems = own ? [...container(pod, one, own), ...(cluster.isCalm(pod) ? calmContainer(life, one, own) : [])] : []
    yield* problems.map((problem) => `its container ${one.name} ${problem}`)
  }
}
