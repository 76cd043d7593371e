/** Decides whether a cluster has recovered from a plan, and keeps apart what was broken before the plan. */

import { sleep } from '../base/clock.js'
import { messageOf } from '../base/errors.js'
import { outOfScope, type Problem, problemWith, unmeasured } from '../base/obligations.js'
import type { KubeObject } from '../kubernetes/api/meta/object.js'
import { type BusyActor, describeBusy } from '../kubernetes/client/barrier.js'
import type { Explanation } from '../kubernetes/why/explanation.js'
import type { Source } from './application-result.js'
import type { Fault } from './catalog.js'
import { faultCatalog } from './catalog.js'
import { explainSuspects, latestWrite } from './causes.js'
import { excuseOwnWrites } from './clients/own-writes.js'
import type { FaultTarget } from './fault-target.js'
import type { Findings } from './findings.js'
import type { ClusterMonitor, MonitorSummary } from './live-checks.js'
import { Deadline, type LoadMeter } from './load.js'
import type { Plan } from './plan/plan.js'
import type { ChaosEvent } from './result.js'
import { stopsNode } from './types/nodes.js'
import { formatDuration } from './verdicts/duration.js'
import { downtimeOf } from './verdicts/invariants/cluster-state.js'
import { describeViolation, type Violation } from './verdicts/invariants/violation.js'
import { some } from './verdicts/report/parts.js'

export interface RecoveryContext {
  readonly cluster: FaultTarget
  readonly meter: LoadMeter
  readonly findings: Findings
  /** Aborted when the run is cancelled. */
  readonly signal: AbortSignal
}

interface State {
  readonly problems: Problem[]
  readonly isOnProbation: boolean
  /** Why convergence could not be checked. */
  readonly unknown?: string
}

const pollMs = 100
/** How long one check waits for the actors' caches. */
const catchUpMs = 3_000
/** A write gets at least this long after the faults, whatever `settle` is. */
const writeMsMin = 1_000
/** How long a kubelet may take to report a kill, on an idle machine. */
const killReportMs = 2_000

export function problemOf(kind: 'invariant' | 'convergence', violation: Violation): Problem {
  const label = kind === 'invariant' ? 'invariant violated' : 'not converged'
  const subject = violation.invariant
  const unrecovered = `${violation.objects.join(', ')} did not recover: ${violation.message} (${subject})`
  const message = kind === 'invariant' ? `${label}: ${describeViolation(violation)}` : unrecovered
  return { kind, subject, symptom: `${label}: ${subject}`, message }
}

const notConverged = (violation: Violation): Problem => problemOf('convergence', violation)

export class RecoveryCheck {
  readonly preexisting: string[] = []
  readonly #context: RecoveryContext
  readonly #plan: Plan
  readonly #downBefore = new Set<string>()
  readonly #laggingBefore = new Set<string>()
  readonly #faulted = new Set<string>()
  readonly #injected = new Map<string, { readonly fault: Fault; readonly actors: readonly string[] }>()
  /** When each pod was first deleted by force, on the monitor's clock. */
  readonly #forcedAtMs = new Map<string | undefined, number>()
  #monitoredFrom = 0
  #monitor: ClusterMonitor | undefined
  /** The back-offs that `settle` has waited for. */
  readonly #backOffs = new Set<string>()
  /** The workloads whose latest Job the plan ended. */
  #endedJobs = new Set<string>()
  #killReported: Deadline | undefined
  /** What the last check found, unless a workload has had no chance to recover yet. */
  lastProblems: readonly Problem[] = []
  /** The violations among the problems of the last check. */
  #unconverged: readonly Violation[] = []

  constructor(plan: Plan, context: RecoveryContext) {
    this.#plan = plan
    this.#context = context
  }

  /** Records the state before the plan. Without this call, only the actors are checked. */
  async start(onObject?: (object: KubeObject) => void): Promise<void> {
    const { cluster } = this.#context
    this.#monitor = await cluster.monitor?.(this.#plan, onObject)
    this.#monitoredFrom = cluster.clock.monotonic()
    for (const { name, running } of cluster.actors()) if (!running) this.#downBefore.add(name)
    for (const name of this.#downBefore) this.preexisting.push(`actor "${name}" was not running`)
    for (const { actor, what } of await this.#laggingActors()) {
      this.#laggingBefore.add(actor)
      this.preexisting.push(`actor "${actor}" had not caught up with the store: ${what}`)
    }
    for (const problem of this.#monitor?.preexisting ?? []) this.preexisting.push(describeViolation(problem))
  }

  observe(event: ChaosEvent): void {
    if (event.type === 'injected' && stopsNode(event.fault.type)) for (const node of event.actors) this.#monitor?.nodeStopped?.(node)
    if (event.type === 'injected') {
      for (const actor of event.actors) this.#faulted.add(actor)
      this.#injected.set(event.id, event)
      this.#monitor?.fault(event.id, 'begin')
      const beganMs = this.#context.cluster.clock.monotonic() - this.#monitoredFrom - (event.tookMs ?? 0)
      if (event.fault.type === 'pod-kill' && event.fault.gracePeriod === 0)
        for (const pod of event.actors) if (!this.#forcedAtMs.has(`Pod ${pod}`)) this.#forcedAtMs.set(`Pod ${pod}`, beganMs)
    }
    if (event.type === 'healed') this.#healed(event.id)
    if (event.type !== 'actor') return
    if (event.event === 'running') this.#downBefore.delete(event.actor)
    this.#monitor?.fault(downtimeOf(event.actor), event.event === 'running' ? 'end' : 'begin')
  }

  wasDown(actor: string): boolean {
    return this.#downBefore.has(actor)
  }

  /**
   * Waits up to `settle` for the cluster to be healthy, and then for as long as its pods are on probation. Resolves with what is still
   * wrong, and with how much of `settle` was left. `settle` starts when the back-offs that the faults caused are over.
   */
  async awaitRecovery(canWrite: () => boolean): Promise<{ problems: Problem[]; leftMs: number }> {
    const { cluster, meter, findings, signal } = this.#context
    const { settleMs } = this.#plan
    const firstWrite = new Deadline(meter, Math.max(settleMs, writeMsMin))
    let settle = new Deadline(meter, settleMs)
    let leftMs: number | undefined
    let isExtended = false
    for (let before = '[]'; !signal.aborted; await sleep(cluster.clock, pollMs)) {
      // Taken first, so that a slow check cannot turn an old state into a missed deadline.
      const deadline = canWrite() ? settle : firstWrite
      const isLate = deadline.isLate()
      const isOver = deadline.isOver()
      const { problems, isOnProbation, unknown } = await this.#state(canWrite, isLate)
      if (signal.aborted) break
      this.lastProblems = unknown ? [...problems, problemWith({ kind: 'convergence' }, unknown)] : problems
      if (this.#isHeldBack()) {
        this.lastProblems = []
        settle = new Deadline(meter, settleMs)
        leftMs = undefined
        isExtended = false
        continue
      }
      if (problems.length === 0 && !unknown) {
        leftMs ??= settle.leftMs()
        if (isOnProbation && !isLate) continue
        const interrupted = isOnProbation ? await this.#awaitProbation() : []
        if (interrupted.length > 0 && this.#isHeldBack()) continue
        if (isExtended && interrupted.length === 0)
          findings.doubt(
            { kind: 'convergence' },
            `the cluster recovered only after "settle" (${formatDuration(settleMs)}), on an overloaded machine`,
          )
        return { problems: interrupted, leftMs }
      }
      if (isOver && unknown) findings.doubt({ kind: 'convergence' }, unknown)
      if (isOver) return { problems, leftMs: 0 }
      isExtended ||= isLate && problems.length > 0
      const state = JSON.stringify(problems)
      if (before !== state) deadline.noteProgress()
      before = state
    }
    return { problems: [], leftMs: 0 }
  }

  /** What the plan has ended for good. A probe or a client that then fails does not show a bug in the application. */
  excuse(): string | undefined {
    return (
      some(
        (this.summary()?.usedUp ?? []).map(({ workload, cause }) => `${workload}: ${cause}`),
        '; ',
      ) || undefined
    )
  }

  async violations(clients: readonly Source[]): Promise<Problem[]> {
    if (this.#monitor) await excuseOwnWrites(this.#context, this.#monitor, this.#plan.clients ?? [], clients)
    return this.#violations().map((violation) => problemOf('invariant', violation))
  }

  /** Explains the objects that violate an invariant or have not converged. Pods come first, because their chains include their owners. */
  causes(): Promise<Explanation[]> {
    const suspects = [...this.#violations(), ...this.#unconverged].flatMap(({ objects, resourceVersion }) =>
      objects.map((object) => ({ object, questions: [resourceVersion ? { resourceVersion } : latestWrite] })),
    )
    const isPod = ({ object }: { object: string }): number => Number(object.startsWith('Pod '))
    return explainSuspects(
      this.#context.cluster,
      suspects.sort((a, b) => isPod(b) - isPod(a)),
    )
  }

  /** Undefined if the cluster was not monitored. */
  summary(): MonitorSummary | undefined {
    return this.#monitor?.summary()
  }

  objects(): KubeObject[] {
    return this.#monitor?.objects() ?? []
  }

  warnings(): string[] {
    return [
      ...(this.#backOffs.size > 0 ? [`"settle" started only after ${some([...this.#backOffs])}`] : []),
      ...[...(this.#monitor?.unchecked ?? [])].map((resource) => `${resource} are encrypted at rest and were not checked`),
    ]
  }

  /** Stops monitoring, and adds the workloads that could not recover to the findings. */
  stop(): void {
    const { hidden } = this.#context.findings
    this.#monitor?.stop()
    for (const problem of this.preexisting) hidden.add('broken-before', problem)
    for (const backOff of this.#backOffs) hidden.add('back-off', backOff)
    for (const { workload, cause } of this.summary()?.usedUp ?? []) {
      hidden.add('ended-by-plan', workload)
      const line = `cannot check the recovery of ${workload}: ${cause}`
      this.#context.findings.obligations.push(this.#endedJobs.has(workload) ? unmeasured(line) : outOfScope(line))
    }
  }

  #violations(): Violation[] {
    return (this.#monitor?.violations() ?? []).filter(({ invariant, objects: [pod = ''], timeMs = 0 }) => {
      const isForced = invariant === 'StatefulSetAtMostOne' && timeMs >= (this.#forcedAtMs.get(pod) ?? Number.POSITIVE_INFINITY)
      return !this.#context.findings.hidden.hides('forced-deletion', pod, isForced)
    })
  }

  /** Whether a workload has had no chance to recover yet. */
  #isHeldBack(): boolean {
    const backOffs = this.summary()?.backOffs ?? []
    for (const { cause } of backOffs) this.#backOffs.add(cause)
    return backOffs.length > 0 || this.#killReported?.isOver() === false
  }

  /** Leaves out the Jobs that the plan ended. A CronJob has until `settle` is over to run another. */
  #withoutEndedJobs(problems: readonly Violation[], isLate: boolean): Violation[] {
    const usedUp = this.summary()?.usedUp ?? []
    const ended = problems.filter(
      ({ invariant, objects: [name = ''], job }) =>
        invariant === 'JobSucceeds' &&
        (isLate || name.startsWith('Job ')) &&
        usedUp.some((one) => one.workload === name && one.job === job),
    )
    this.#endedJobs = new Set(ended.flatMap(({ objects }) => objects))
    return problems.filter((problem) => !ended.includes(problem))
  }

  #healed(id: string): void {
    this.#monitor?.fault(id, 'end')
    const injected = this.#injected.get(id)
    this.#injected.delete(id)
    const kind = injected && ('selector' in injected.fault ? 'Pod' : 'nodes' in injected.fault && 'Node')
    if (!kind || !this.#monitor) return
    const kills = faultCatalog[injected.fault.type].kills === 'containers'
    for (const name of injected.actors) this.#monitor.disturb(`${kind} ${name}`, kills)
    if (kills && injected.actors.length > 0) this.#killReported = new Deadline(this.#context.meter, killReportMs)
  }

  async #state(canWrite: () => boolean, isLate: boolean): Promise<State> {
    let unknown: string | undefined
    const unconverged = await this.#monitor?.unconverged().catch((error: unknown) => {
      unknown = `cannot check convergence: ${messageOf(error)}`
    })
    this.#unconverged = this.#withoutEndedJobs(unconverged ?? [], isLate).filter(({ invariant }) => invariant !== 'StaysReady')
    const problems = this.#unconverged.map(notConverged)
    const isOnProbation = (unconverged ?? []).some(({ invariant }) => invariant === 'StaysReady')
    const missing = await this.#missingActors()
    if (missing.length > 0)
      problems.unshift(problemWith({ kind: 'actor' }, `actors did not recover within ${this.#plan.settleMs} ms`, missing.join(', ')))
    const lagging = missing.length > 0 ? [] : await this.#laggingActors()
    if (lagging.length > 0) problems.push(problemWith({ kind: 'actor' }, 'actors did not catch up with the store', describeBusy(lagging)))
    if (!canWrite()) problems.push(problemWith({ kind: 'store' }, 'no write was acknowledged after the faults were healed'))
    return { problems, isOnProbation, ...(unknown ? { unknown } : {}) }
  }

  async #awaitProbation(): Promise<Problem[]> {
    const { findings, signal } = this.#context
    try {
      this.#unconverged = (await this.#monitor?.awaitProbation(signal)) ?? []
      return this.#unconverged.map(notConverged)
    } catch (error) {
      if (!signal.aborted) findings.doubt({ kind: 'convergence' }, `cannot check convergence: ${messageOf(error)}`)
      return []
    }
  }

  /** A plan with contention tests Troupe itself, so each actor must also confirm that its caches are current. */
  async #laggingActors(): Promise<BusyActor[]> {
    const lagging = this.#plan.contention ? await this.#context.cluster.laggingActors?.(catchUpMs) : []
    return (lagging ?? []).filter(({ actor }) => !this.wasDown(actor) && !this.#laggingBefore.has(actor))
  }

  /** The actors that are not running, or that had a fault and do not respond. */
  async #missingActors(): Promise<string[]> {
    const { cluster } = this.#context
    const actors = cluster.actors().filter(({ name }) => !this.wasDown(name))
    const responses = await Promise.all(
      actors.map(({ name, running }) => running && (!this.#faulted.has(name) || cluster.responds?.(name))),
    )
    return actors.filter((_, i) => responses[i] === false).map(({ name }) => name)
  }
}
