/**
 * Finds the workloads that Kubernetes itself keeps down because of the faults: those in a back-off, and those that it never starts again.
 *
 * A back-off counts if the container's last run began before the faults ended, whatever ended that run: a kill, a liveness probe, the OOM
 * killer or a lost database. A crash loop gets one more start that way, and its next back-off is its own.
 */

import { parseDuration } from '../../../kubernetes/api/meta/duration.js'
import type { Job } from '../../../kubernetes/api/types/batch-v1.js'
import type { Pod } from '../../../kubernetes/api/types/core-v1.js'
import type { ClusterState } from './cluster-state.js'
import { isActive } from './kubernetes/pods.js'
import { containersOf, hasCompleted } from './pod-health.js'

export interface Aftereffect {
  /** Such as `Deployment default/web`. */
  readonly workload: string
  /** What delays or has ended the workload, in words. */
  readonly cause: string
  /** The name of the Job that has ended. */
  readonly job?: string | undefined
}

/** Times are the observer's. A pod's own timestamps would not do, because the cluster's clock can be advanced or skewed. */
interface PodTimes {
  readonly firstSeenAt: number
  lastSeenAt: number
  /** When each run began, by container name and restart count. */
  readonly runs: Map<string, number>
}

interface BackOff extends Aftereffect {
  /** Of the run that ended. */
  readonly startedAt: number
  readonly seenAt: number
  readonly delayMs: number
  /** If the container could not be created: its pod, as `Pod default/web-0`. That counts only if a fault has hit the pod. */
  readonly refusedPod?: string | undefined
}

/** A container's unsuccessful exit, or without `exitCode` the end of a pod. */
interface Loss {
  readonly pod: Pod
  readonly startedAt: number
  readonly seenAt: number
  readonly exitCode?: number
}

/** The first delay of the kubelet and of the Job controller. */
const firstDelayMs = 10_000
const delayMsMax = 600_000
/** A back-off that is this much overdue no longer explains anything. */
const overdueMs = 15_000
/** Containers whose back-offs end within this time of each other have not waited for each other. */
const togetherMs = 2_000
/** SIGKILL and SIGTERM. */
const killedCodes = [137, 143]

const startOf = ({ runs, firstSeenAt }: PodTimes, name: string, restarts: number): number => runs.get(`${name}/${restarts}`) ?? firstSeenAt

export class FaultAftermath {
  readonly #cluster: ClusterState
  readonly #now: () => number
  readonly #active = new Set<string>()
  #faultsEndedAt = Number.NEGATIVE_INFINITY
  /** When a fault last acted on `Pod default/web-0` or `Node node-1`. */
  readonly #disturbedAt = new Map<string, number>()
  /** When each workload was last in a back-off that began under the faults. */
  readonly #heldAt = new Map<string, number>()
  /** By the pod's uid. */
  readonly #waiting = new Map<string, BackOff[]>()
  readonly #times = new Map<string, PodTimes>()
  /** By the uid of a Job or of a bare pod. */
  readonly #losses = new Map<string, { readonly workload: string; readonly all: Map<string, Loss> }>()

  constructor(cluster: ClusterState, now: () => number) {
    this.#cluster = cluster
    this.#now = now
  }

  fault(id: string, phase: 'begin' | 'end'): void {
    if (phase === 'begin') this.#active.add(id)
    else if (this.#active.delete(id)) this.#faultsEndedAt = this.#now()
  }

  disturb(object: string): void {
    this.#disturbedAt.set(object, this.#now())
  }

  observe(workload: string, pod: Pod, previous: Pod | undefined, isDeleted: boolean): void {
    const { uid = '', ownerReferences, deletionTimestamp } = pod.metadata
    const isGone = isDeleted || !isActive(pod)
    const times = this.#timesOf(uid, pod)
    if (isGone) this.#times.delete(uid)
    const waiting = isGone ? [] : this.#containerBackOffs(workload, pod, times)
    if (waiting.length > 0) this.#waiting.set(uid, waiting)
    else this.#waiting.delete(uid)
    const owner = ownerReferences?.find(({ controller }) => controller)
    if ((owner && owner.kind !== 'Job') || !previous || !isActive(previous) || hasCompleted(pod)) return
    const all = this.#losses.get(owner?.uid ?? uid)?.all ?? new Map<string, Loss>()
    const seenAt = this.#now()
    for (const { name, state, lastState, restartCount } of isDeleted || deletionTimestamp ? [] : containersOf(pod)) {
      const run = state?.terminated ?? lastState?.terminated
      const id = `${uid}/${name}/${run?.containerID}`
      const startedAt = startOf(times, name, state?.running ? restartCount - 1 : restartCount)
      if (run?.exitCode && !all.has(id)) all.set(id, { pod, seenAt, startedAt, exitCode: run.exitCode })
    }
    if (isGone) all.set(uid, { pod, seenAt, startedAt: times.firstSeenAt })
    if (all.size > 0) this.#losses.set(owner?.uid ?? uid, { workload, all })
  }

  /** The back-offs to wait for. Call it regularly: a container that crashes while another workload is held back may depend on that one. */
  backOffs(isIgnored: (workload: string) => boolean): Aftereffect[] {
    const now = this.#now()
    const endedAt = this.#active.size > 0 ? now : this.#faultsEndedAt
    const waiting = [...this.#waiting.values()].flat().filter(({ refusedPod }) => !refusedPod || this.#disturbedAt.has(refusedPod))
    const current = [...waiting, ...this.#jobBackOffs()].filter(
      ({ workload, seenAt, delayMs }) => !isIgnored(workload) && now < Math.max(seenAt, endedAt) + delayMs + overdueMs,
    )
    for (const { workload, startedAt } of current) if (startedAt <= endedAt) this.#heldAt.set(workload, now)
    const followsAnother = ({ workload, startedAt }: BackOff): boolean =>
      [...this.#heldAt].some(([other, heldAt]) => other !== workload && startedAt + togetherMs < heldAt)
    return current.filter((one) => one.startedAt <= endedAt || followsAnother(one)).map(({ workload, cause }) => ({ workload, cause }))
  }

  /** The Jobs and bare pods that the faults have ended for good. */
  usedUp(): Aftereffect[] {
    return [...this.#losses].flatMap(([uid, { workload, all }]) => {
      const losses = [...all.values()]
      const lastExit = losses.findLast(({ exitCode }) => exitCode !== undefined)
      const end = all.get(uid)
      if (end) {
        const { namespace, name } = end.pod.metadata
        const current = this.#cluster.get('Pod', namespace, name)
        const isBack = current !== undefined && current.metadata.uid !== uid
        const wasKilled = this.#isFromFault(end.pod.status?.phase === 'Failed' ? (lastExit ?? end) : end)
        return wasKilled && !isBack ? { workload, cause: 'it was killed after a fault hit it, and has no controller to replace it' } : []
      }
      const job = this.#cluster.byUid<Job>(uid)
      const reason = job?.status?.conditions?.find(({ type, status }) => type === 'Failed' && status === 'True')?.reason
      // At its deadline, a Job deletes its pods itself.
      const wasKilled = lastExit
        ? this.#isFromFault(lastExit)
        : reason !== 'DeadlineExceeded' && losses.some((one) => this.#isFromFault(one))
      return reason && wasKilled
        ? { workload, job: job?.metadata.name, cause: `the plan's own kills ended Job ${job?.metadata.name} (${reason})` }
        : []
    })
  }

  #timesOf(uid: string, pod: Pod): PodTimes {
    const now = this.#now()
    const times: PodTimes = this.#times.get(uid) ?? { firstSeenAt: now, lastSeenAt: now, runs: new Map() }
    this.#times.set(uid, times)
    for (const { name, restartCount, state } of containersOf(pod)) {
      const id = `${name}/${restartCount}`
      // A run that is over when it is first reported may have begun at any time since the report before.
      if (!times.runs.has(id)) times.runs.set(id, state?.running ? now : times.lastSeenAt)
    }
    times.lastSeenAt = now
    return times
  }

  #isFromFault({ pod: { metadata, spec }, startedAt, exitCode }: Loss): boolean {
    if (exitCode !== undefined && !killedCodes.includes(exitCode)) return false
    const targets = [`Pod ${metadata.namespace}/${metadata.name}`, `Node ${spec?.nodeName}`]
    return targets.some((target) => startedAt <= (this.#disturbedAt.get(target) ?? Number.NEGATIVE_INFINITY))
  }

  #containerBackOffs(workload: string, pod: Pod, times: PodTimes): BackOff[] {
    return containersOf(pod).flatMap(({ name, state, restartCount }) => {
      const { reason, message = '' } = state?.waiting ?? {}
      // The kubelet retries a start that pod-failure refused only after a delay.
      const refusedPod = reason === 'CreateContainerError' ? `Pod ${pod.metadata.namespace}/${pod.metadata.name}` : undefined
      if (reason !== 'CrashLoopBackOff' && !refusedPod) return []
      const delayMs = parseDuration(/^back-off (\S+)/.exec(message)?.[1] ?? '') ?? firstDelayMs
      const cause = `the kubelet's back-off for container "${name}" of pod ${pod.metadata.name}`
      const startedAt = startOf(times, name, restartCount)
      const known = this.#waiting.get(pod.metadata.uid ?? '')?.find((one) => one.cause === cause && one.startedAt === startedAt)
      return { workload, cause, delayMs: Math.min(delayMs, delayMsMax), startedAt, seenAt: known?.seenAt ?? this.#now(), refusedPod }
    })
  }

  #jobBackOffs(): BackOff[] {
    return [...this.#losses].flatMap(([uid, { workload, all }]) => {
      const job = all.has(uid) ? undefined : this.#cluster.byUid<Job>(uid)
      const last = [...all.values()].findLast(({ exitCode }) => exitCode === undefined)
      // A Job has a true condition when it is suspended or ends.
      if (!job || !last || job.status?.conditions?.some(({ status }) => status === 'True')) return []
      if (this.#cluster.dependents<Pod>(uid, 'Pod').some(isActive)) return []
      const delayMs = Math.min(delayMsMax, firstDelayMs * 2 ** ((job.status?.failed || 1) - 1))
      return { workload, cause: `the back-off of Job ${job.metadata.name}`, delayMs, startedAt: last.startedAt, seenAt: last.seenAt }
    })
  }
}
