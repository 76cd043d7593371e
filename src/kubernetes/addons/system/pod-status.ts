/** Turns the state of a pod's actors into the status that a kubelet would report. Pure. */
import { setCondition } from '../../api/meta/conditions.js'
import { formatTime } from '../../api/meta/time.js'
import { isActorImage } from '../../api/pods/actor-pods.js'
import type { Container, ContainerState, ContainerStatus, Pod, PodCondition, PodStatus } from '../../api/types/core-v1.js'
import type { ActorReport, EndedRun } from './protocol.js'

export interface Observed {
  /** The actors that the pod shows: usually one, several for the kube-controller-manager pod, and none if the actor does not exist. */
  readonly actors: readonly ActorReport[]
  readonly hostIp: string | undefined
  readonly podIp: string | undefined
  readonly now: number
}

const exits: Readonly<Record<EndedRun['type'], { readonly exitCode: number; readonly reason: string }>> = {
  shutdown: { exitCode: 0, reason: 'Completed' },
  crashed: { exitCode: 1, reason: 'Error' },
  killed: { exitCode: 137, reason: 'Error' },
  hung: { exitCode: 137, reason: 'Error' },
  'out-of-memory': { exitCode: 137, reason: 'OOMKilled' },
}

const isUp = ({ state }: ActorReport): boolean => state === 'starting' || state === 'running' || state === 'stopping'

function obstacleOf({ name, state, problem }: ActorReport): string[] {
  if (state !== 'running') return [`${name} is ${state}`]
  return problem ? [`${name}: ${problem}`] : []
}

export function podStatusOf(pod: Pod, { actors, hostIp, podIp, now }: Observed): PodStatus {
  const { containers = [], initContainers = [] } = pod.spec ?? {}
  const own = containers.find(({ image }) => isActorImage(image))
  const containerStatuses = containers.map((one) => (one === own ? statusOfActors(pod, one, actors) : notRun(one)))
  const obstacles = [
    ...(actors.length === 0 ? ['its actor does not exist'] : actors.flatMap(obstacleOf)),
    ...[...initContainers, ...containers].flatMap((one) => (one === own ? [] : `the container ${one.name} is not run`)),
  ]
  const readiness =
    obstacles.length === 0
      ? { status: 'True', reason: undefined, message: undefined }
      : { status: 'False', reason: 'ContainersNotReady', message: obstacles.join('; ') }
  const time = formatTime(now)
  const observedGeneration = pod.metadata.generation
  const conditions = [
    ...['PodReadyToStartContainers', 'Initialized', 'PodScheduled'].map((type) => ({ type, status: 'True' })),
    ...['Ready', 'ContainersReady'].map((type) => ({ type, ...readiness })),
  ].reduce((all: readonly PodCondition[], one) => setCondition(all, { ...one, observedGeneration }, time), pod.status?.conditions ?? [])
  return {
    qosClass: pod.status?.qosClass,
    observedGeneration,
    phase: 'Running',
    startTime: pod.status?.startTime ?? time,
    ...(hostIp && { hostIP: hostIp, hostIPs: [{ ip: hostIp }] }),
    ...(podIp && { podIP: podIp, podIPs: [{ ip: podIp }] }),
    conditions: [...conditions],
    containerStatuses,
  }
}

function statusOfActors({ metadata }: Pod, { name, image = '' }: Container, actors: readonly ActorReport[]): ContainerStatus {
  const restartCount = actors.reduce((sum, { restarts }) => sum + restarts, 0)
  const [latest] = actors.flatMap(({ name, last }) => (last ? { name, ...last } : [])).sort((a, b) => b.finishedAt - a.finishedAt)
  const state = stateOf(actors)
  return {
    name,
    image,
    imageID: '',
    containerID: `troupe-actor://${metadata.uid}-${restartCount}`,
    restartCount,
    started: state.running !== undefined,
    ready: actors.length > 0 && actors.flatMap(obstacleOf).length === 0,
    state,
    lastState: latest
      ? {
          terminated: {
            ...exits[latest.type],
            message: `${latest.name}: ${latest.message}`,
            startedAt: formatTime(latest.startedAt),
            finishedAt: formatTime(latest.finishedAt),
          },
        }
      : {},
  }
}

function stateOf(actors: readonly ActorReport[]): ContainerState {
  if (actors.length === 0) return { waiting: { reason: 'NoSuchActor', message: 'The cluster has no actor for this pod' } }
  const down = actors.find((one) => !isUp(one))
  if (!down) return { running: { startedAt: formatTime(Math.max(...actors.map(({ startedAt }) => startedAt))) } }
  const reason = down.state === 'waiting' ? 'ContainerCreating' : down.state === 'stopped' ? 'Stopped' : 'CrashLoopBackOff'
  return { waiting: { reason, message: `${down.name} is ${down.state}` } }
}

/** The status of an extra container, which a user or a webhook has added to the pod. Such a container is never run. */
function notRun({ name, image = '' }: Container): ContainerStatus {
  const waiting = { reason: 'Unsupported', message: 'The pod stands for a Troupe actor, and cannot have other containers' }
  return { name, image, imageID: '', restartCount: 0, started: false, ready: false, state: { waiting }, lastState: {} }
}
