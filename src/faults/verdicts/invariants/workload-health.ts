/**
 * Follows each workload through a run: whether it is up, whether that lasts, and how it compares with its start. A workload is the
 * controller of a pod (the Deployment for a ReplicaSet's pods, the CronJob for a Job's), or else the pod itself.
 *
 * An uptime is a stretch in which a pod is ready and none of its containers restarts. Once an uptime of a workload has been
 * interrupted, its newer pods are on probation until they have outlived the interrupted ones. A crash loop never does.
 */

import { conditionIs } from '../../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Job } from '../../../kubernetes/api/types/batch-v1.js'
import type { Pod } from '../../../kubernetes/api/types/core-v1.js'
import { formatDuration } from '../duration.js'
import { type ClusterState, describeObject, groupKindOf, uidOf } from './cluster-state.js'
import { ofKind } from './kinds.js'
import { isActive } from './kubernetes/pods.js'
import type { ObjectEvent } from './observed.js'
import { describeProblem, hasCompleted, isService, isUp, recentCrashMs, restartsOf, upForMs } from './pod-health.js'
import type { Violation } from './violation.js'

export interface RecoveryLimits {
  /** The time allowed for recovery after the faults. */
  readonly settleMs?: number
  /** How long a pod that restarted or was replaced must stay ready. */
  readonly stableForMs?: number | undefined
}

export interface HealthClock {
  /** Milliseconds since monitoring began. */
  elapsedMs(): number
  /** Milliseconds since 1970. */
  now(): number
  /** How long a kubelet may take to report a crash. */
  reportDelayMs(): number
}

interface Uptime {
  readonly sinceMs: number
  readonly restarts: number
  readonly isFromBeforeRun: boolean
  /** Set by a fault whose effect may not have been reported yet. */
  heldUntilMs?: number
  interruption?: string
}

interface Member {
  readonly pod: Pod
  readonly workload: Workload
  readonly uptime: Uptime | undefined
  /** It has been up or has restarted, so it is expected to be up. */
  readonly hasRun: boolean
}

interface Workload {
  readonly name: string
  readonly owner: KubeObject | undefined
  readonly kind: string
  readonly members: Map<string, Member>
  upAtStart: number
  /** The length of the interrupted uptimes that a pod has to outlive. Undefined while there was none. */
  outliveMs?: number | undefined
  lastInterruption?: string
  /** Uptimes that both began and were interrupted in the run. */
  relapses: number
  /** Why its latest Job, or the bare pod, ended without success. */
  failure?: string | undefined
  /** The name of the Job that `failure` describes. */
  failedJob?: string | undefined
  /** Set while it has not recovered from what was wrong before the run: when that was last seen. */
  brokenAtMs?: number | undefined
  wasTargeted?: boolean
}

/** The default probation: the kubelet's first restart delay. */
const probationMs = 10_000
/** An uptime from before the run counts for at most this, or a healthy run would wait for as long as the pod was old. */
const earlierUptimeMsMax = 20_000
/** The runs of a crash loop differ in length. */
const variation = 1.25
/** A workload that was broken before the run has recovered after this long without a problem. */
const recoveredAfterMs = 3_000

/** Their status shows whether they have their pods. */
const replicated = ['Deployment', 'ReplicaSet', 'ReplicationController', 'StatefulSet', 'DaemonSet']
const aboutReadiness = ['Converges', 'PodsReady', 'JobSucceeds', 'StaysReady']

const controllerOf = ({ metadata }: Pick<KubeObject, 'metadata'>) => metadata.ownerReferences?.find(({ controller }) => controller)
const upCount = ({ members }: Workload): number => [...members.values()].filter(({ pod, uptime }) => uptime && isService(pod)).length
const problem = (invariant: string, { name }: Workload, message: string): Violation => ({ invariant, objects: [name], message })

export class WorkloadHealth {
  readonly #cluster: ClusterState
  readonly #clock: HealthClock
  readonly #limits: RecoveryLimits
  /** By describeObject() of the workload, of its ReplicaSets and Jobs, and of its pods. */
  readonly #byName = new Map<string, Workload>()
  readonly #workloads = new Set<Workload>()
  readonly #members = new Map<string, Member>()
  /** The Jobs that lost a pod, and have had no successful one since. */
  readonly #interruptedJobs = new Map<string, Workload>()
  readonly #crashLoops: Violation[] = []

  constructor(cluster: ClusterState, clock: HealthClock, limits: RecoveryLimits) {
    this.#cluster = cluster
    this.#clock = clock
    this.#limits = limits
  }

  /** Call it after the event has been applied to the cluster state. */
  observe(event: ObjectEvent, previous: KubeObject | undefined): void {
    const kind = groupKindOf(event.object)
    const pod = ofKind('Pod', event.object)
    const job = ofKind('batch/Job', event.object)
    if (pod) this.#observePod(event, pod)
    if (event.type === 'ADDED' && replicated.some((one) => kind === one || kind === `apps/${one}`)) {
      const name = describeObject(event.object)
      this.#byName.set(name, kind === 'apps/ReplicaSet' ? this.#workloadOf(event.object) : this.#named(name, event.object.kind, undefined))
    }
    const { replicas } = (ofKind('apps/Deployment', event.object) ?? ofKind('apps/StatefulSet', event.object))?.spec ?? {}
    const scaled = replicas !== undefined && event.type === 'MODIFIED' && this.#byName.get(describeObject(event.object))
    // The pods that a scale-down removes are not missing.
    if (scaled) scaled.upAtStart = Math.min(scaled.upAtStart, replicas)
    if (job && !isFinished(ofKind('batch/Job', previous))) this.#observeJob(job)
  }

  /** Marks the workloads that these problems name as broken before the run. Returns the crash loops that are up at the moment. */
  begin(problems: readonly Violation[]): Violation[] {
    const named = new Set(problems.map((one) => this.#workloadNamedBy(one)))
    const more = this.#crashLoops.filter((one) => !named.has(this.#workloadNamedBy(one)))
    for (const workload of [...named, ...more.map((one) => this.#workloadNamedBy(one))]) if (workload) workload.brokenAtMs = 0
    return more
  }

  /** Ends the excuse of the workloads that have recovered. `problems` are the current ones. */
  tick(problems: readonly Violation[]): void {
    const now = this.#clock.elapsedMs()
    const named = new Set(problems.map((one) => this.#workloadNamedBy(one)))
    for (const workload of this.#workloads) {
      if (workload.brokenAtMs === undefined) continue
      if (named.has(workload) || this.#unproven(workload).length > 0) workload.brokenAtMs = now
      else if (now - workload.brokenAtMs > recoveredAfterMs) workload.brokenAtMs = undefined
    }
  }

  /** Whether the problem is one from before the run that has not become worse. Undefined if it is not about a known workload. */
  excuses(violation: Violation): boolean | undefined {
    const workload = this.#workloadNamedBy(violation)
    return workload && workload.brokenAtMs !== undefined && upCount(workload) >= workload.upAtStart
  }

  /** A fault has acted on a pod (`Pod default/web-0`) or on a node's pods (`Node node-1`). Their status may lag behind. */
  disturb(object: string, killsContainers: boolean): void {
    const named = this.#byName.get(object)
    if (named) named.wasTargeted = true
    for (const { pod, uptime } of (named?.members ?? this.#members).values()) {
      if (!uptime || (describeObject(pod as KubeObject) !== object && `Node ${pod.spec?.nodeName}` !== object)) continue
      uptime.heldUntilMs = Math.max(uptime.heldUntilMs ?? 0, this.#clock.elapsedMs() + (killsContainers ? this.#minimumMs() : 0))
    }
  }

  /** What the status of Deployments and their like does not show. */
  problems(): Violation[] {
    const found: Violation[] = []
    for (const workload of this.#workloads) {
      const { kind, failure, members } = workload
      if (failure && kind !== 'Pod') found.push({ ...problem('JobSucceeds', workload, failure), job: workload.failedJob })
      if (replicated.includes(kind)) continue
      const down = [...members.values()].find((member) => isDown(member) && (member.hasRun || workload.outliveMs !== undefined))
      if (down) found.push(problem('PodsReady', workload, describeProblem(down.pod)))
      else if (this.#awaitsReplacement(workload)) found.push(problem('PodsReady', workload, 'has not replaced the pods that it lost'))
    }
    for (const [uid, workload] of this.#interruptedJobs) {
      const job = this.#cluster.byUid<Job>(uid)
      if (!job || isFinished(job)) this.#interruptedJobs.delete(uid)
      else if (!job.spec?.suspend && job.spec?.parallelism !== 0 && !this.#cluster.dependents<Pod>(uid, 'Pod').some(isUp))
        found.push({
          ...problem('JobSucceeds', workload, `Job ${job.metadata.name} lost a pod, and has none running`),
          job: job.metadata.name,
        })
    }
    return found
  }

  /** The pods on probation. `state` follows each until it has lasted or is interrupted. */
  probation(): { violation: Violation; state(): 'waiting' | 'passed' | Violation }[] {
    return [...this.#workloads].flatMap((workload) => {
      const unproven = this.#unproven(workload).sort((a, b) => restartsOf(a.pod) - restartsOf(b.pod))
      // A workload that was broken before the run needs only as many lasting pods as it had.
      const needed = workload.brokenAtMs === undefined ? unproven.length : workload.upAtStart - upCount(workload) + unproven.length
      return unproven.slice(0, Math.max(0, needed)).map(({ pod, uptime }) => ({
        violation: problem('StaysReady', workload, `pod ${pod.metadata.name} has not been ready for long enough`),
        state: () => {
          if (uptime?.interruption) return problem('StaysReady', workload, uptime.interruption)
          const member = this.#members.get(uidOf(pod as KubeObject))
          return member && this.#isUnproven(member) ? 'waiting' : 'passed'
        },
      }))
    })
  }

  /** One line for each workload that is worse off than at the start. */
  worse(): string[] {
    return [...this.#workloads].flatMap((workload) => {
      const { name, upAtStart, failure, lastInterruption, relapses, members, brokenAtMs } = workload
      const down = [...members.values()].find(isDown)
      const cause = down ? describeProblem(down.pod) : lastInterruption
      const up = upCount(workload)
      if (up < upAtStart) return `${name}: ready pods went from ${upAtStart} to ${up}${cause ? ` (${cause})` : ''}`
      if (brokenAtMs !== undefined) return []
      if (failure) return `${name}: ${failure}`
      if (down && (down.hasRun || lastInterruption)) return `${name}: ${cause}`
      return relapses > 0 && this.#unproven(workload).length > 0 ? `${name}: has not stayed ready (${cause})` : []
    })
  }

  /** The workloads that a fault acted on, but that had no ready pod before the run and have not recovered since. */
  targetedWhileBroken(): string[] {
    const all = [...this.#workloads]
    return all
      .filter(({ wasTargeted, brokenAtMs, upAtStart }) => wasTargeted && brokenAtMs !== undefined && upAtStart === 0)
      .map(({ name }) => name)
  }

  /** Pods that nothing else vouches for, and that were never up. */
  neverUp(): string[] {
    const waiting = [...this.#members.values()].filter((one) => isDown(one) && !one.hasRun && !replicated.includes(one.workload.kind))
    return waiting.map(({ pod }) => describeObject(pod as KubeObject))
  }

  /** The workload of a pod that has been observed. */
  nameOf(pod: KubeObject): string {
    return this.#workloadOf(pod).name
  }

  count(): number {
    return this.#workloads.size
  }

  #observePod({ type, object, isInitial = false }: ObjectEvent, pod: Pod): void {
    const uid = uidOf(object)
    const known = this.#members.get(uid)
    const workload = this.#workloadOf(object)
    const isAlive = type !== 'DELETED' && isUp(pod)
    const restarts = restartsOf(pod)
    this.#byName.set(describeObject(object), workload)
    known?.workload.members.delete(uid)
    let uptime = known?.uptime
    if (uptime && (!isAlive || restarts > uptime.restarts)) {
      if (!hasCompleted(pod)) this.#interrupt(workload, uptime, pod, type === 'DELETED')
      uptime = undefined
    }
    if (isAlive) uptime ??= { sinceMs: this.#clock.elapsedMs(), restarts, isFromBeforeRun: false }
    if (isInitial) uptime = this.#beforeRun(workload, pod, uptime)
    if (pod.status?.phase !== known?.pod.status?.phase) this.#observePhase(workload, pod)
    if (type === 'DELETED') {
      this.#members.delete(uid)
      return
    }
    const member = { pod, workload, uptime, hasRun: known?.hasRun || isAlive || restarts > 0 }
    this.#members.set(uid, member)
    workload.members.set(uid, member)
  }

  #beforeRun(workload: Workload, pod: Pod, uptime: Uptime | undefined): Uptime | undefined {
    const ageMs = upForMs(pod, this.#clock.now())
    const crashMs = recentCrashMs(pod)
    const isLooping = crashMs !== undefined && (!uptime || (restartsOf(pod) > 1 && ageMs <= crashMs + 1_000))
    if (isLooping) {
      workload.outliveMs = Math.max(workload.outliveMs ?? 0, this.#toOutlive(crashMs, false))
      this.#crashLoops.push(problem('StaysReady', workload, `pod ${pod.metadata.name} keeps crashing, with ${restartsOf(pod)} restarts`))
    } else if (uptime && isService(pod)) workload.upAtStart++
    return uptime && { ...uptime, sinceMs: -ageMs, isFromBeforeRun: !isLooping }
  }

  #observePhase(workload: Workload, pod: Pod): void {
    const { kind, uid = '' } = controllerOf(pod) ?? {}
    const phase = pod.status?.phase
    if (workload.kind === 'Pod') workload.failure = phase === 'Failed' && workload.lastInterruption ? describeProblem(pod) : undefined
    if (kind === 'Job' && phase === 'Failed') this.#interruptedJobs.set(uid, workload)
    if (phase !== 'Succeeded' || isService(pod)) return
    // A pod that ran to its end has shown that the workload works, however short it was.
    this.#interruptedJobs.delete(uid)
    workload.outliveMs = undefined
  }

  #observeJob(job: KubeObject & Job): void {
    if (!isFinished(job)) return
    const failed = job.status?.conditions?.find(({ type, status }) => type === 'Failed' && status === 'True')
    const workload = this.#workloadOf(job)
    workload.failedJob = failed && job.metadata.name
    workload.failure = failed && `Job ${job.metadata.name} failed: ${failed.reason ?? failed.message}`
  }

  #interrupt(workload: Workload, uptime: Uptime, pod: Pod, isDeleted: boolean): void {
    const lengthMs = this.#clock.elapsedMs() - uptime.sinceMs
    const restarted = restartsOf(pod) > uptime.restarts
    const what = isDeleted || pod.metadata.deletionTimestamp ? 'was deleted' : restarted ? 'restarted a container' : 'stopped being ready'
    uptime.interruption = `pod ${pod.metadata.name} ${what} after ${formatDuration(Math.round(lengthMs / 100) * 100)}`
    workload.lastInterruption = uptime.interruption
    workload.outliveMs = Math.max(workload.outliveMs ?? 0, this.#toOutlive(lengthMs, uptime.isFromBeforeRun))
    if (!uptime.isFromBeforeRun) workload.relapses++
    const owner = controllerOf(pod)
    if (owner?.kind === 'Job') this.#interruptedJobs.set(owner.uid, workload)
  }

  #toOutlive(lengthMs: number, isFromBeforeRun: boolean): number {
    const { settleMs = 60_000, stableForMs } = this.#limits
    if (isFromBeforeRun) return stableForMs === undefined ? Math.min(lengthMs, earlierUptimeMsMax) : 0
    return Math.min(lengthMs * variation, Math.max(settleMs, earlierUptimeMsMax))
  }

  #minimumMs(): number {
    return this.#limits.stableForMs ?? probationMs
  }

  #isUnproven({ workload: { outliveMs }, uptime }: Member): boolean {
    if (!uptime) return false
    const reportedMs = this.#clock.elapsedMs() - this.#clock.reportDelayMs()
    if (reportedMs < (uptime.heldUntilMs ?? Number.NEGATIVE_INFINITY)) return true
    return !uptime.isFromBeforeRun && outliveMs !== undefined && reportedMs - uptime.sinceMs < Math.max(outliveMs, this.#minimumMs())
  }

  #unproven({ members }: Workload): Member[] {
    return [...members.values()].filter((member) => this.#isUnproven(member))
  }

  /** An operator's pods. Their number is expected to stay while the owner's spec does. */
  #awaitsReplacement(workload: Workload): boolean {
    const { owner, kind, upAtStart } = workload
    const current = owner && kind !== 'Pod' ? this.#cluster.byUid(uidOf(owner)) : undefined
    if (!current || current.metadata.deletionTimestamp || current.metadata.generation !== owner?.metadata.generation) return false
    return upCount(workload) < upAtStart
  }

  #workloadNamedBy({ invariant, objects: [object = ''] }: Violation): Workload | undefined {
    // For a pod, Converges is about its deletion.
    if (invariant === 'Converges' && object.startsWith('Pod ')) return undefined
    return aboutReadiness.includes(invariant) ? this.#byName.get(object) : undefined
  }

  /** For a pod, a ReplicaSet or a Job. The kubelet owns a static pod's mirror, which counts as a bare pod. */
  #workloadOf(object: KubeObject): Workload {
    const reference = controllerOf(object)
    if (!reference || reference.kind === 'Node' || (object.kind === 'ReplicaSet' && reference.kind !== 'Deployment'))
      return this.#named(describeObject(object), object.kind, object)
    const name = describeObject({ kind: reference.kind, metadata: { ...object.metadata, name: reference.name } })
    const owner = this.#cluster.byUid(reference.uid)
    if (!owner || object.kind !== 'Pod' || !['ReplicaSet', 'Job'].includes(owner.kind)) return this.#named(name, reference.kind, owner)
    const workload = this.#workloadOf(owner)
    this.#byName.set(name, workload)
    return workload
  }

  #named(name: string, kind: string, owner: KubeObject | undefined): Workload {
    const known = this.#byName.get(name)
    // The name of a pod leads to its controller's workload, unless the pod has been orphaned.
    if (known && (kind !== 'Pod' || known.name === name)) return known
    const workload: Workload = { name, kind, owner, members: new Map(), upAtStart: 0, relapses: 0 }
    this.#byName.set(name, workload)
    this.#workloads.add(workload)
    return workload
  }
}

function isFinished(job: Job | undefined): boolean {
  return ['Complete', 'Failed'].some((type) => conditionIs(job?.status?.conditions, type, 'True'))
}

function isDown({ pod, uptime }: Member): boolean {
  return !uptime && isActive(pod) && !hasCompleted(pod)
}
