/**
 * The state, events and actions of the pod state machine in pod-lifecycle.ts. All are plain data, so tests, the simulator and inspectors
 * can read them directly.
 */

import { findNamed, lookupBy } from '../../../base/memo.js'
import type { Container, EphemeralContainer, Pod, ResourceRequirements } from '../../api/types/core-v1.js'
import type { ContainerUser } from '../runtime/runtime.js'

/** main: spec.containers. sidecar: an init container with restartPolicy Always (KEP-753). */
type ContainerRole = 'init' | 'sidecar' | 'main' | 'ephemeral'

/** How a container's run ended. Times are milliseconds since the epoch. */
export interface Termination {
  readonly code: number
  readonly signal?: number
  readonly reason: string
  readonly message: string
  readonly startedAt: number
  readonly finishedAt: number
  readonly containerId: string
}

export interface ContainerRecord {
  readonly name: string
  readonly role: ContainerRole
  /**
   * - waiting: never started, or to be restarted at retryAt
   * - starting: a start action is in progress
   * - running
   * - stopping: still running, and a stop action is in progress
   * - exited: terminated, with no restart scheduled so far
   */
  phase: 'waiting' | 'starting' | 'running' | 'stopping' | 'exited'
  /** The waiting reason for the status. If undefined, it is ContainerCreating or PodInitializing. */
  waiting?: { readonly reason: string; readonly message: string } | undefined
  /** The container id of the current or last run. */
  id?: string
  imageId?: string
  /** The image of that run, which `image` may since have replaced. */
  runImage?: string
  user?: ContainerUser | undefined
  startedAt?: number
  exit?: Termination | undefined
  last?: Termination | undefined
  /** The number of the current run, or of the next one while the container waits. */
  restartCount: number
  /** The runs in earlier sandboxes that the status does not show: how many, and the id of the last. */
  forgotten?: { readonly runs: number; readonly id: string }
  /** Whether it has started at least once in this sandbox. */
  everStarted: boolean
  /** The startup probe has passed and the postStart hook has finished. */
  started: boolean
  /** The readiness probe's result, or true if there is no probe. */
  ready: boolean
  hookPending: boolean
  /** Restart it regardless of its exit code, because the kubelet killed it for a failed probe or a changed image. */
  restartAnyway: boolean
  /** Why the last run failed to start. The status shows it during a restart without back-off. */
  startFailure?: ContainerRecord['waiting']
  /** The record that the status shows instead: the previous run's during a restart for a new image, or the one before a postStart hook. */
  shown?: ContainerRecord | undefined
  /** `allocated` is the resources that the node has admitted, and `actual` those that the running container has (resize.ts). */
  allocated?: ResourceRequirements | undefined
  actual?: ResourceRequirements | undefined
  /** The pod-level resources whose limits its run inherited. */
  inherited?: ResourceRequirements | undefined
  resizing?: boolean
  resizeError?: string | undefined
  resizeRetryAt?: number
  /** The image for its next run. */
  image: string
  /** The crash loop back-off before the next restart. 0 restarts at once. */
  backoffMs: number
  lastRestartAt: number
  retryAt: number
  /** Attempts to start it that have failed since it last ran, other than pulls. */
  failedStarts: number
  pullBackoffMs: number
  /** When ErrImagePull changes to ImagePullBackOff, or 0 if that is not pending. */
  pullBackoffShownAt: number
}

interface Ending {
  readonly type: 'deleted' | 'failed'
  /** With `message`, the status.reason of a pod that the kubelet fails. */
  readonly reason: string
  readonly message: string
  graceMs: number
  readonly since: number
  /** When termination began, the main containers were waiting for the last sidecar. */
  readonly awaitedSidecar?: boolean | undefined
}

/** Why a resize is not admitted: Deferred may fit later, and Infeasible never will. */
export interface ResizeRefusal {
  readonly reason: 'Deferred' | 'Infeasible'
  readonly message: string
}

export interface PodState {
  pod: Pod
  readonly createdAt: number
  /** When the kubelet accepted the pod (status.startTime). */
  startedAt: number
  volumes: 'none' | 'pending' | 'ready' | 'failed'
  volumesRetryAt: number
  volumeFailures: number
  sandbox: 'none' | 'pending' | 'ready' | 'stopped'
  sandboxId?: string | undefined
  /** The sandbox has died, and is replaced once its containers have been stopped. */
  isSandboxDead?: boolean
  sandboxAttempt: number
  sandboxRetryAt: number
  ip?: string | undefined
  containers: readonly ContainerRecord[]
  /** Set while the spec's resources differ from the allocated ones. Has the spec's generation and the admission result. */
  resize?: { readonly generation: number; readonly refusal?: ResizeRefusal; readonly retryAt: number; isAdmitting: boolean }
  /** Pod-level resources: those that the node has admitted, and those that the sandbox has. */
  allocated?: ResourceRequirements | undefined
  actual?: ResourceRequirements | undefined
  /** Set until the sandbox has the resources of the last admitted resize. */
  sandboxResize?: { isRunning: boolean; retryAt: number; error?: string } | undefined
  /** A RestartAllContainers rule has matched, and containers are being stopped. */
  restartingAll?: boolean
  maxRestartDelayMs?: number | undefined
  /** Without the gate of RestartAllContainers, the status forgets that init containers have run, once they must run again. */
  forgetsInit?: boolean
  /** Whether the runtime supports recursive read-only mounts. */
  recursiveReadOnly?: boolean
  /** The runtime's name in container ids, as in containerd://<id>. Default 'troupe'. */
  runtimeScheme?: string
  /** The pod was evicted because of node pressure, which is reported as the DisruptionTarget condition. */
  disrupted?: boolean
  /** All init containers are done. This is reset only by a new sandbox or by RestartAllContainers. */
  initialized: boolean
  rejected?: { readonly reason: string; readonly message: string } | undefined
  ending?: Ending
  /** Set once the pod has reached a terminal phase. No container starts after that. */
  terminal?: { readonly phase: 'Succeeded' | 'Failed'; readonly reason: string; readonly message: string }
  /** Progress of stopping the sandbox and tearing down the volumes. */
  cleanup: 'none' | 'pending' | 'done'
  /** `deleting`: the kubelet has requested the final deletion of the API object. `gone`: the object no longer exists. */
  deleting: boolean
  gone: boolean
  /** A reset has removed the pod. */
  discarded: boolean
}

/** The grace period of a pod whose object was removed without one. */
export const goneGraceMs = 1000

export type PodEvent =
  | { readonly type: 'spec'; readonly pod: Pod }
  /** The pod's object was removed from the API. */
  | { readonly type: 'gone' }
  /** A reset has removed the pod's object. `graceMs` shortens a grace period that has begun. */
  | { readonly type: 'discarded'; readonly graceMs: number }
  /** A reset has kept the pod. Its back-offs start again. */
  | { readonly type: 'restored' }
  | { readonly type: 'rejected'; readonly reason: string; readonly message: string }
  /** The kubelet fails the pod, for example to evict it. */
  | { readonly type: 'fail'; readonly reason: string; readonly message: string; readonly graceMs?: number; readonly disruption?: boolean }
  | { readonly type: 'volumes-ready' }
  | { readonly type: 'volumes-failed'; readonly failures: readonly { readonly reason: string; readonly message: string }[] }
  | { readonly type: 'sandbox-ready'; readonly id: string; readonly ip: string }
  | { readonly type: 'sandbox-failed'; readonly message: string }
  /** No sandbox was created, because the pod's ResourceClaims could not be prepared. */
  | { readonly type: 'devices-refused'; readonly message: string }
  /** The sandbox has died. Its containers are gone too, unless `hasSurvivors`. */
  | { readonly type: 'sandbox-lost'; readonly hasSurvivors?: boolean }
  | {
      readonly type: 'container-created'
      readonly name: string
      readonly id: string
      readonly image?: string | undefined
      readonly imageId: string
    }
  | { readonly type: 'container-started'; readonly name: string; readonly id: string; readonly hook: boolean }
  | {
      readonly type: 'container-failed'
      readonly name: string
      readonly reason: string
      readonly message: string
      readonly exit?: Termination
    }
  | { readonly type: 'container-exited'; readonly name: string; readonly id: string; readonly exit: Termination }
  | { readonly type: 'hook-done'; readonly name: string; readonly id: string }
  | { readonly type: 'hook-failed'; readonly name: string; readonly id: string; readonly message: string }
  | {
      readonly type: 'probe'
      readonly name: string
      readonly id: string
      readonly probe: 'startup' | 'liveness' | 'readiness'
      readonly healthy: boolean
    }
  /** The admission result for the resources in this generation of the spec. */
  | { readonly type: 'resize-decided'; readonly generation: number; readonly refusal: ResizeRefusal | undefined }
  /** The result of resizing a running container. `message` is set on failure. */
  | {
      readonly type: 'container-resized'
      readonly name: string
      readonly id: string
      readonly resources: ResourceRequirements | undefined
      readonly podResources?: ResourceRequirements | undefined
      readonly message?: string
    }
  | { readonly type: 'sandbox-resized'; readonly message?: string }
  | { readonly type: 'cleaned' }
  /** The pod began to terminate before its sandbox was requested. */
  | { readonly type: 'sandbox-abandoned' }
  | { readonly type: 'timer' }

export type PodAction =
  | { readonly type: 'set-up-volumes' }
  | { readonly type: 'run-sandbox'; readonly attempt: number }
  | { readonly type: 'start-container'; readonly name: string; readonly attempt: number }
  | {
      readonly type: 'stop-container'
      readonly name: string
      readonly id: string
      readonly graceMs: number
      readonly runPreStop: boolean
      /** A grace period below the minimum is not extended. */
      readonly isUrgent?: boolean
    }
  | { readonly type: 'admit-resize'; readonly generation: number }
  | {
      readonly type: 'resize-container'
      readonly name: string
      readonly id: string
      readonly resources: ResourceRequirements | undefined
      readonly podResources?: ResourceRequirements | undefined
    }
  | { readonly type: 'resize-sandbox' }
  | { readonly type: 'clean-up' }
  | { readonly type: 'delete-object' }
  | { readonly type: 'forget' }
  | {
      readonly type: 'event'
      readonly level: 'Normal' | 'Warning'
      readonly reason: string
      readonly message: string
      readonly container?: string
    }
  /** Dispatch a 'timer' event at this time. */
  | { readonly type: 'wake'; readonly at: number }

/** Returns the initial state of a pod that was just bound to this node. */
export function newPodState(pod: Pod, now: number): PodState {
  return {
    pod,
    createdAt: now,
    startedAt: now,
    volumes: 'none',
    volumesRetryAt: 0,
    volumeFailures: 0,
    sandbox: 'none',
    sandboxAttempt: 0,
    sandboxRetryAt: 0,
    containers: recordsOf(pod, []),
    allocated: pod.spec?.resources,
    actual: pod.spec?.resources,
    initialized: !(pod.spec?.initContainers ?? []).length,
    cleanup: 'none',
    deleting: false,
    gone: false,
    discarded: false,
  }
}

/** Returns a record for each container, in the order init, main, ephemeral. Existing records are reused. */
export function recordsOf(pod: Pod, known: readonly ContainerRecord[]): ContainerRecord[] {
  const make =
    (role: ContainerRole) =>
    ({ name, image, resources }: Container | EphemeralContainer): ContainerRecord =>
      findNamed(known, name) ?? {
        name,
        role,
        phase: 'waiting',
        restartCount: 0,
        everStarted: false,
        started: false,
        ready: false,
        hookPending: false,
        restartAnyway: false,
        image: image ?? '',
        ...(resources ? { allocated: resources } : {}),
        backoffMs: 0,
        lastRestartAt: 0,
        retryAt: 0,
        failedStarts: 0,
        pullBackoffMs: 0,
        pullBackoffShownAt: 0,
      }
  const { initContainers = [], containers = [], ephemeralContainers = [] } = pod.spec ?? {}
  return [
    ...initContainers.map((container) => make(container.restartPolicy === 'Always' ? 'sidecar' : 'init')(container)),
    ...containers.map(make('main')),
    ...ephemeralContainers.map(make('ephemeral')),
  ]
}

/** Finds an init, main or ephemeral container's spec by name. */
export function containerSpec(pod: Pod, name: string): Container | undefined {
  const { initContainers = [], containers = [], ephemeralContainers = [] } = pod.spec ?? {}
  return findNamed(containers, name) ?? findNamed(initContainers, name) ?? findNamed(ephemeralContainers as Container[], name)
}

/** Returns the records that have this role, in order. */
export const withRole = lookupBy(({ role }: ContainerRecord) => role)

/** Formats a pod as `name_namespace(uid)` for messages (format.Pod). */
export function formatPod({ metadata }: Pod): string {
  return `${metadata.name}_${metadata.namespace ?? ''}(${metadata.uid ?? ''})`
}

/** The ObjectReference of a pod's events. */
export function podReference({ metadata }: Pod) {
  return {
    kind: 'Pod',
    apiVersion: 'v1',
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    uid: metadata.uid ?? '',
    ...(metadata.resourceVersion ? { resourceVersion: metadata.resourceVersion } : {}),
  }
}

/** The ObjectReference of a container's events. */
export function containerReference({ pod, containers }: PodState, name: string) {
  const role = findNamed(containers, name)?.role
  const list = role === 'main' ? 'containers' : role === 'ephemeral' ? 'ephemeralContainers' : 'initContainers'
  return { ...podReference(pod), fieldPath: `spec.${list}{${name}}` }
}

/** True for a pod that comes from a manifest file, and for its mirror pod. */
export function isStaticPod({ metadata }: Pod): boolean {
  return metadata.annotations?.['kubernetes.io/config.source'] === 'file' && 'kubernetes.io/config.mirror' in metadata.annotations
}
