/**
 * The nemesis executes a chaos plan:
 *
 * 1. It runs the `before` probes, and starts the plan's clients.
 * 2. It starts the workload, the read check and the `during` probes, and injects each step at its time or on its trigger.
 * 3. It heals every fault and waits for the cluster to recover.
 * 4. It reads back the acknowledged writes, runs the `after` probes, and checks the clients' histories.
 *
 * Once started it never rejects, and reports problems in the verdict. However a run ends, it heals all its faults. A triggered step does
 * not fire again while its fault is active.
 */

import { codeOf, messageOf } from '../base/errors.js'
import { decide, type Obligation, unmeasured } from '../base/obligations.js'
import { createRandom, type Random } from '../base/random.js'
import { type FaultSpec, matchesActor } from '../kernel/faults.js'
import { applicationOf } from './application.js'
import { faultCatalog } from './catalog.js'
import { ClientRunner } from './clients/client-runner.js'
import { obligationsOf } from './coverage.js'
import type { ActorEvent, FaultTarget } from './fault-target.js'
import { Findings } from './findings.js'
import { type Injection, inject } from './injection.js'
import { LoadMeter } from './load.js'
import { checkPlan, type PlanSafety } from './plan/check-plan.js'
import { type Plan, type ProbePhase, parseWarnings, type Step } from './plan/plan.js'
import { resolvePlan, sampleActors } from './plan/resolve-plan.js'
import { roundStarts, type StepSchedule } from './plan/schedule.js'
import { ProbeRunner } from './probe-runner.js'
import { checkReads } from './read-check.js'
import { RecoveryCheck } from './recovery.js'
import type { ChaosEvent, ChaosResult, ClientResult, Recovery, Verdict } from './result.js'
import { resetReason } from './result.js'
import { StepRecord } from './step-record.js'
import { startWorkload, type Workload, type WorkloadOptions, type WorkloadResult } from './workload.js'

export interface RunOptions {
  /** Ends the plan early. All faults are healed, and the verdict is 'aborted'. */
  readonly signal?: AbortSignal
  readonly onEvent?: (event: ChaosEvent) => void
  /** Options of the client that writes and reads during the plan, or false for no client. */
  readonly workload?: WorkloadOptions | false
  /** Lets the run pass even if no step takes effect. Default false. To excuse only some steps, mark them `optional`. */
  readonly mayIdle?: boolean
  /** Whether to check the Kubernetes invariants and wait for convergence on a live cluster; default true. */
  readonly checks?: boolean
}

/** Executes the plan. Rejects before anything starts, with code 'InvalidPlan', if the plan cannot run on this cluster. */
export async function runPlan(cluster: FaultTarget, given: Plan, options: RunOptions = {}): Promise<ChaosResult> {
  const plan = await resolvePlan(cluster, given)
  const safety = checkPlan(plan, cluster.name, cluster.actors())
  return new Run(cluster, plan, safety, options).execute()
}

/** Reading back the writes, and each `after` probe, gets at least this long. */
const lastCheckMsMin = 1_000
const probePhases: readonly ProbePhase[] = ['before', 'during', 'after']

type Unstamped<E> = E extends unknown ? Omit<E, 'atMs'> : never

class Run {
  readonly #cluster: FaultTarget
  readonly #plan: Plan
  readonly #safety: PlanSafety
  readonly #options: RunOptions
  readonly #random: Random
  readonly #began: number
  readonly #recovery: RecoveryCheck
  readonly #meter: LoadMeter
  readonly #findings = new Findings()
  /** Aborted at the end of the fault phase. */
  readonly #faultPhaseEnd = new AbortController()
  /** Aborted when the run is cancelled or the cluster stops. */
  readonly #cancelled = new AbortController()
  readonly #events: ChaosEvent[] = []
  readonly #live = new Map<
    string,
    {
      readonly injection: Injection
      readonly step: Step
      readonly plannedMs: number
      readonly sinceMs: number
      readonly injectedAtMs: number
    }
  >()
  readonly #steps = new Map<string, StepRecord>()
  readonly #probes: readonly ProbeRunner[]
  readonly #clients: readonly ClientRunner[]
  readonly #recoveries: { actor: string; atMs: number; ms?: number; reason: string }[] = []
  readonly #tasks: Promise<void>[] = []
  /** The wake-up callbacks of pending sleeps, which are called at the end of the fault phase. */
  readonly #sleepers = new Set<() => void>()
  /** Why the run was aborted. */
  readonly #aborted: string[] = []
  #endedEarly = false
  #isUnhealed = false
  #awaitedRecovery = false
  /** The start of the fault phase, on the scale of LoadMeter.awakeMs(). */
  #faultsBegan = 0
  #ids = 0
  #reads = 0

  constructor(cluster: FaultTarget, plan: Plan, safety: PlanSafety, options: RunOptions) {
    this.#cluster = cluster
    this.#plan = plan
    this.#meter = new LoadMeter(cluster.clock, cluster.slowdown)
    const context = { cluster, meter: this.#meter, findings: this.#findings, signal: this.#cancelled.signal }
    this.#recovery = new RecoveryCheck(plan, context)
    this.#probes = plan.probes.map((probe) => new ProbeRunner(probe, { ...context, emit: (event) => this.#emit(event) }))
    this.#clients = (plan.clients ?? []).map((client) => new ClientRunner(client, context))
    this.#safety = safety
    this.#options = options
    this.#random = createRandom(`nemesis/${plan.seed}`)
    this.#began = cluster.clock.monotonic()
  }

  async execute(): Promise<ChaosResult> {
    const startedAt = this.#cluster.clock.now()
    const { signal } = this.#options
    const stop = (): void => this.#cancel(signal?.reason === resetReason ? resetReason : 'the run was cancelled')
    signal?.addEventListener('abort', stop, { once: true })
    if (signal?.aborted) stop()
    const gone = (): void => this.#cancel('the cluster was stopped')
    this.#cluster.signal?.addEventListener('abort', gone, { once: true })
    if (this.#cluster.signal?.aborted) gone()
    const listening = this.#cluster.onEvent((event) => this.#onActorEvent(event))
    const earlierCrashes = new Set(this.#cluster.crashes?.())
    this.#faultPhaseEnd.signal.addEventListener('abort', () => this.#wakeAll(), { once: true })
    let workload: WorkloadResult | undefined
    let causes: ChaosResult['causes'] = []
    const clients: ClientResult[] = []
    try {
      this.#emit({ type: 'begun', plan: this.#plan.name, within: this.#safety.within })
      if (await this.#prepare()) workload = await this.#injectAndCheck()
      if (this.#findings.failures.length > 0 && !this.#cancelled.signal.aborted) causes = await this.#recovery.causes()
    } catch (error) {
      this.#findings.failures.push(messageOf(error))
    } finally {
      await this.#healAll()
      this.#recovery.stop()
      for (const client of await Promise.all(this.#clients.map((runner) => runner.finish()))) if (client) clients.push(client)
      this.#meter.stop()
      listening.cancel()
      signal?.removeEventListener('abort', stop)
      this.#cluster.signal?.removeEventListener('abort', gone)
    }
    for (const crash of this.#cluster.crashes?.() ?? [])
      if (!earlierCrashes.has(crash)) this.#findings.warnings.push(`"${crash.actor}" crashed, and no fault caused it: ${crash.message}`)
    const result = this.#result(startedAt, workload, clients)
    const sources = this.#clients.map((client) => client.source())
    const application = applicationOf(result, this.#began, sources, this.#recovery.summary()?.logs)
    return { ...result, application, ...(causes.length > 0 && { causes }) }
  }

  #result(startedAt: number, workload: WorkloadResult | undefined, clients: readonly ClientResult[]): ChaosResult {
    const { failures, warnings } = this.#findings
    const steps = [...this.#steps.values()]
    const observed: Omit<ChaosResult, 'verdict'> = {
      plan: this.#plan,
      stage: this.#cluster.name,
      startedAt,
      lengthMs: this.#now(),
      events: this.#events,
      steps: steps.map((step) => step.result()),
      probes: probePhases.flatMap((phase) => this.#probes.flatMap((probe) => probe.result(phase) ?? [])),
      recoveries: this.#recoveries as Recovery[],
      ...(workload ? { workload } : {}),
      ...(clients.length > 0 ? { clients } : {}),
      preexisting: this.#recovery.preexisting,
      warnings: [...planWarnings(this.#plan), ...steps.flatMap((step) => step.warnings()), ...warnings, ...this.#recovery.warnings()],
      worse: this.#recovery.summary()?.worse ?? [],
    }
    const { reasons, ...assessment } = decide(failures, this.#obligations(observed))
    const { within } = this.#safety
    const verdict: Verdict =
      assessment.outcome === 'inconclusive' && this.#aborted.length > 0
        ? { outcome: 'aborted', within, reasons: this.#aborted }
        : { outcome: assessment.outcome, within, reasons }
    this.#emit({ type: 'ended', verdict })
    return { ...observed, lengthMs: this.#now(), verdict, ...assessment }
  }

  #obligations(observed: Omit<ChaosResult, 'verdict'>): Obligation[] {
    const { mayIdle = false } = this.#options
    const summary = this.#recovery.summary()
    const doubts = [
      ...this.#aborted,
      ...this.#findings.doubts,
      ...(summary?.targetedWhileBroken ?? []).map((name) => `a fault acted on ${name}, which was already down before the plan`),
    ]
    const steps = [...this.#steps.values()]
    const anyStep: Obligation = {
      measured: steps.filter((step) => step.effectiveRounds() > 0).length,
      unmet: this.#plan.steps.length > 0 ? 'no step took effect' : 'any fault: the plan has no steps',
      optional: mayIdle || steps.length === 0,
    }
    const extent = { summary, awaitedRecovery: this.#awaitedRecovery, reads: this.#reads, mayIdle, isExplained: doubts.length > 0 }
    return [
      ...doubts.map(unmeasured),
      ...this.#findings.obligations,
      // After a failed injection the plan ends early, which explains the steps that did not run.
      ...steps.flatMap((step) => step.obligations(mayIdle || this.#endedEarly)),
      ...(this.#plan.steps.every(({ optional }) => optional) ? [anyStep] : []),
      ...obligationsOf(observed, extent),
    ]
  }

  /** Resolves with whether the faults may start. */
  async #prepare(): Promise<boolean> {
    const { doubts } = this.#findings
    this.#emit({ type: 'phase', phase: 'before' })
    const failures = await this.#checkProbes('before')
    if (failures.length > 0) this.#aborted.push('the cluster was not healthy before the plan started', ...failures)
    if (this.#aborted.length + doubts.length === 0 && this.#cluster.monitor && this.#options.checks !== false)
      await this.#recovery.start().catch((error: unknown) => doubts.push(`cannot read the store before the plan: ${messageOf(error)}`))
    if (this.#aborted.length + doubts.length > 0) return false
    return (await Promise.all(this.#clients.map((client) => client.start()))).every(Boolean)
  }

  async #injectAndCheck(): Promise<WorkloadResult | undefined> {
    const { clock, transport, https } = this.#cluster
    const { durationMs } = this.#plan
    const run = `${Math.floor(clock.now() / 1000).toString(36)}-${this.#random.below(36 ** 4).toString(36)}`
    const { workload: wanted } = this.#options
    const workload =
      wanted === false ? undefined : startWorkload({ clock, transports: https ? [transport, https] : [transport] }, run, wanted)
    this.#emit({ type: 'phase', phase: 'during' })
    const startedAt = clock.now()
    this.#faultsBegan = this.#meter.awakeMs()
    for (const step of this.#plan.steps) {
      this.#steps.set(step.name, new StepRecord(step))
      const flow = step.when ? this.#onTrigger(step) : step.schedule ? this.#bySchedule(step, step.schedule, startedAt) : this.#byTime(step)
      this.#track(step, flow)
    }
    const phase = { durationMs, signal: this.#faultPhaseEnd.signal, rest: (ms: number) => this.#sleep(ms), abort: () => this.#endEarly() }
    const probing = this.#probes.filter(({ probe }) => probe.phases.includes('during')).map((probe) => probe.keepChecking(phase))
    const reading = workload ? checkReads({ cluster: this.#cluster, meter: this.#meter, findings: this.#findings }, phase) : 0
    await this.#sleep(durationMs)
    this.#faultPhaseEnd.abort()
    await Promise.all([...this.#tasks, ...probing])
    await this.#healAll()
    this.#emit({ type: 'phase', phase: 'healed' })
    this.#reads = await reading
    return this.#settle(workload)
  }

  /** Waits for recovery and verifies the acknowledged writes. The workload keeps writing until then, to measure the whole outage. */
  async #settle(workload: Workload | undefined): Promise<WorkloadResult | undefined> {
    const { failures } = this.#findings
    const healedAt = this.#cluster.clock.monotonic()
    const leftMs = await this.#awaitRecovery(() => workload?.acknowledgedSince(healedAt) !== false)
    await workload?.stop()
    if (this.#cluster.signal?.aborted) return undefined
    const result = await workload?.verify(leftMs * this.#meter.slowdown()).catch((error: unknown) => {
      this.#blame([`cannot read back the workload's writes: ${messageOf(error)}`])
      return undefined
    })
    await this.#checkApplication(leftMs)
    // A workload may have broken while the clients and probes ran.
    const hasWaited = this.#clients.length > 0 || this.#probes.some((one) => one.result('after'))
    if (failures.length === 0 && this.#cluster.monitor && hasWaited) await this.#awaitRecovery(() => true)
    failures.push(...this.#recovery.violations(), ...(result?.lost ?? []).map((lost) => `lost: ${lost}`))
    if (result?.acknowledged === 0) this.#blame(['no write was acknowledged'])
    return result
  }

  /** Waits for the clients to recover and runs the `after` probes, within `leftMs` together. */
  async #checkApplication(leftMs: number): Promise<void> {
    const excuse = this.#isUnhealed ? 'a fault may still be active' : this.#recovery.excuse()
    const endMs = this.#meter.awakeMs() + leftMs
    await Promise.all(this.#clients.map((client) => client.awaitRecovery(leftMs, excuse)))
    this.#emit({ type: 'phase', phase: 'after' })
    const problems = await this.#checkProbes('after', endMs - this.#meter.awakeMs())
    if (excuse) this.#findings.doubts.push(...problems.map((problem) => `${problem} (${excuse})`))
    else this.#blame(problems)
  }

  /** Resolves with the time that is left for the last checks. */
  async #awaitRecovery(canWrite: () => boolean): Promise<number> {
    const { problems, leftMs } = await this.#recovery.awaitRecovery(canWrite)
    this.#awaitedRecovery = !this.#cancelled.signal.aborted
    this.#blame(problems)
    return this.#awaitedRecovery ? Math.max(lastCheckMsMin, leftMs) : lastCheckMsMin
  }

  /** A cluster that does not recover has failed, unless the run was cut short or a fault is still active. */
  #blame(problems: readonly string[]): void {
    const { failures, doubts } = this.#findings
    if (this.#cancelled.signal.aborted || this.#isUnhealed) doubts.push(...problems)
    else failures.push(...problems)
  }

  /** Resolves with the failures. Before the plan, each probe is retried for its own timeout. */
  async #checkProbes(phase: 'before' | 'after', limitMs?: number): Promise<string[]> {
    const failures: string[] = []
    const began = this.#meter.awakeMs()
    for (const runner of this.#probes.filter(({ probe }) => probe.phases.includes(phase))) {
      const leftMs = limitMs === undefined ? runner.probe.timeoutMs : Math.max(lastCheckMsMin, limitMs - (this.#meter.awakeMs() - began))
      const failure = await runner.mustPass(phase, leftMs)
      if (failure) failures.push(failure)
    }
    return failures
  }

  async #byTime(step: Step): Promise<void> {
    await this.#sleep(step.atMs)
    const times = step.times ?? (step.everyMs === undefined ? 1 : Number.POSITIVE_INFINITY)
    for (let n = 0; n < times && !this.#ended; n++) {
      if (n > 0) await this.#sleep(step.everyMs ?? 0)
      if (!this.#ended) this.#track(step, this.#injectOnce(step))
    }
  }

  async #bySchedule(step: Step, schedule: StepSchedule, startedAt: number): Promise<void> {
    const { offsetMs = 0, untilMs = this.#plan.durationMs, exclusiveMs } = schedule
    const end = startedAt + untilMs
    for (const start of roundStarts(schedule, startedAt + step.atMs, end - offsetMs)) {
      await this.#sleep(Math.max(0, start + offsetMs - this.#cluster.clock.now()))
      if (this.#ended) return
      const round = this.#injectOnce({ ...step, forMs: Math.min(step.forMs ?? untilMs, end - start - offsetMs) })
      if (exclusiveMs) await round
      else this.#track(step, round)
    }
  }

  /** Injects the step's fault each time its trigger fires, up to `times` times. */
  async #onTrigger(step: Step): Promise<void> {
    const { when } = step
    if (!when) return
    let seen = 0
    let fired = 0
    let busy = false
    const fire = (): void => {
      seen++
      if (seen % when.count !== 0 || fired >= (step.times ?? 1) || busy || this.#ended) return
      fired++
      busy = faultCatalog[step.fault.type].lasts
      const once = async (): Promise<void> => {
        if (step.atMs > 0) await this.#sleep(step.atMs)
        if (!this.#ended) await this.#injectOnce(step)
        busy = false
      }
      this.#track(step, once())
    }
    if (when.type === 'actor') {
      const isMatch = (name: string) => this.#cluster.actors().some((actor) => actor.name === name && matchesActor(when.actors, actor))
      const listening = this.#cluster.onEvent(({ type, actor }) => {
        if (type === when.event && isMatch(actor)) fire()
      })
      await this.#sleep(Number.POSITIVE_INFINITY)
      return listening.cancel()
    }
    const { requests, count, moment, holdMs } = when
    const id = `${this.#plan.name}/${step.name}/trigger`
    const observer = { id, layer: 'api', type: 'observe', requests, count, moment, holdMs } as FaultSpec
    const servers = this.#cluster.actors().filter(({ role }) => role === 'apiserver')
    const hits = this.#cluster.faults.onFaultHit((hit) => {
      if (hit.id === id) fire()
    })
    await Promise.all(servers.map(({ name }) => this.#cluster.faults.fault(name, observer)))
    await this.#sleep(Number.POSITIVE_INFINITY)
    hits.cancel()
    await Promise.all(servers.map(({ name }) => this.#cluster.faults.heal(name, id)))
  }

  /** Injects a step's fault, and heals it when its duration has passed. */
  async #injectOnce(step: Step): Promise<void> {
    const id = `${this.#plan.name}/${step.name}/${++this.#ids}`
    let acted = false
    const onHit = (): void => {
      if (!acted) this.#emit({ type: 'acted', step: step.name, id })
      acted = true
    }
    const { signal } = this.#faultPhaseEnd
    const random = this.#random.fork(id)
    const fault = sampleActors(step, this.#cluster.actors(), random)
    const began = this.#now()
    const { durationMs } = this.#plan
    const leftMs = Math.min(durationMs - step.atMs, this.#faultsBegan + durationMs - this.#meter.awakeMs())
    const plannedMs = Math.max(0, Math.min(step.forMs ?? leftMs, leftMs))
    const injection = await inject(this.#cluster, fault, { id, random, signal, onHit })
    this.#live.set(id, { injection, step, plannedMs, sinceMs: this.#meter.awakeMs(), injectedAtMs: this.#cluster.clock.monotonic() })
    this.#emit({ type: 'injected', step: step.name, id, fault, actors: injection.actors })
    if (!faultCatalog[step.fault.type].lasts) return this.#heal(id)
    // A pod fault takes a while to apply, and must still end when the next step of a Workflow starts.
    const spentMs = 'selector' in fault ? this.#now() - began : 0
    await this.#sleep(Math.max(0, (step.forMs ?? Number.POSITIVE_INFINITY) - spentMs))
    await this.#heal(id)
  }

  async #heal(id: string): Promise<void> {
    const live = this.#live.get(id)
    if (!live) return
    this.#live.delete(id)
    const { injection, step, plannedMs, sinceMs, injectedAtMs } = live
    const activeMs = this.#meter.awakeMs() - sinceMs
    const hits = await injection.heal().catch((error: unknown) => {
      // Such a fault is healed, but it was interrupted before its time.
      const wasInterrupted = codeOf(error) === 'InjectionFailed'
      this.#isUnhealed ||= !wasInterrupted
      const unhealed = `Cannot heal step "${step.name}", so its fault may still be active: ${messageOf(error)}`
      this.#findings.doubts.push(wasInterrupted ? `${messageOf(error)} (step "${step.name}")` : unhealed)
      return injection.hits()
    })
    const time = this.#steps.get(step.name)?.add(injection, hits, { plannedMs, activeMs, injectedAtMs })
    this.#emit({ type: 'healed', step: step.name, id, hits, ...time })
  }

  async #healAll(): Promise<void> {
    this.#faultPhaseEnd.abort()
    await Promise.all([...this.#live.keys()].map((id) => this.#heal(id)))
  }

  #now(): number {
    return Math.round((this.#cluster.clock.monotonic() - this.#began) * 10) / 10
  }

  get #ended(): boolean {
    return this.#faultPhaseEnd.signal.aborted
  }

  #endEarly(): void {
    this.#endedEarly ||= !this.#ended
    this.#faultPhaseEnd.abort()
  }

  #cancel(reason: string): void {
    if (this.#cancelled.signal.aborted) return
    this.#aborted.push(reason)
    this.#cancelled.abort()
    this.#endEarly()
  }

  /** Sleeps for `ms`, or until the fault phase ends. */
  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#ended) return resolve()
      const timer = Number.isFinite(ms) ? this.#cluster.clock.after(ms, () => end()) : undefined
      const end = (): void => {
        timer?.cancel()
        this.#sleepers.delete(end)
        resolve()
      }
      this.#sleepers.add(end)
    })
  }

  #wakeAll(): void {
    for (const wake of [...this.#sleepers]) wake()
  }

  /** Tracks a step's background work. If the step cannot be injected, the plan ends early and is inconclusive. */
  #track({ name }: Step, work: Promise<void>): void {
    this.#tasks.push(
      work.catch((error: unknown) => {
        const message = messageOf(error)
        this.#findings.doubts.push(
          codeOf(error) === 'InjectionFailed' ? `${message} (step "${name}")` : `Cannot inject step "${name}": ${message}`,
        )
        this.#endEarly()
      }),
    )
  }

  #onActorEvent({ type, actor, reason }: ActorEvent): void {
    this.#emit({ type: 'actor', event: type, actor, ...(reason === undefined ? {} : { reason }) })
    if (type === 'degraded' && !this.#recovery.wasDown(actor))
      this.#findings.failures.push(`"${actor}" is degraded: ${reason ?? 'too many restarts'}`)
    const open = this.#recoveries.findLast((recovery) => recovery.actor === actor && recovery.ms === undefined)
    // A failed restart extends the open outage instead of starting a new one.
    if (type === 'ended' && !open) this.#recoveries.push({ actor, atMs: this.#now(), reason: reason ?? '' })
    if (type === 'running' && open) open.ms = Math.round((this.#now() - open.atMs) * 10) / 10
  }

  #emit(event: Unstamped<ChaosEvent>): void {
    const stamped = { atMs: this.#now(), ...event } as ChaosEvent
    this.#events.push(stamped)
    this.#recovery.observe(stamped)
    for (const client of this.#clients) client.observe(stamped)
    this.#options.onEvent?.(stamped)
  }
}

function planWarnings(plan: Plan): string[] {
  const { probes } = plan
  const unused = probes.flatMap(({ name, phases, tolerance, abort }) =>
    (tolerance > 0 || abort) && !phases.includes('during')
      ? `probe "${name}" sets tolerance or abort, which apply only to the phase "during"`
      : [],
  )
  const absent = probes.flatMap(({ name, check }) =>
    check.type === 'object' && !check.exists && (check.field !== undefined || check.condition)
      ? `probe "${name}" sets exists: false, so its field and condition are not checked`
      : [],
  )
  return [...parseWarnings(plan), ...unused, ...absent]
}
