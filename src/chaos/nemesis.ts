/**
 * The nemesis carries a plan out on a stage: probes before, then the writing client and the steps, each at its time or on
 * its trigger, probes meanwhile; everything healed; then the cluster must come back, the probes of `after` hold, and what
 * was acknowledged be there. It never rejects once it has begun: what goes wrong is in the verdict.
 *
 * Invariants: 1. when the run is over, however it ended, no fault of it is in force. 2. a step's fault is not put in force
 * again before it is healed.
 */

import { CodedError, codeOf, messageOf } from '../base/errors.js'
import { createRandom, type Random } from '../base/random.js'
import { type FaultSpec, matchesActor } from '../kernel/faults.js'
import { catalogue } from './catalogue.js'
import { checkPlan, type Judgement } from './check-plan.js'
import { coverageOf } from './coverage.js'
import { Findings } from './findings.js'
import { type Injection, inject } from './injection.js'
import { LoadMeter } from './load.js'
import type { Plan, ProbePhase, Step } from './plan.js'
import { ProbeRunner } from './probe-runner.js'
import { RecoveryCheck } from './recovery.js'
import { resolvePlan, sampleActors } from './resolve-plan.js'
import type { ChaosEvent, ChaosResult, Recovery, Verdict } from './result.js'
import { roundStarts, type StepSchedule } from './schedule.js'
import type { Stage, StageEvent } from './stage.js'
import { StepRecord } from './step-record.js'
import { startWorkload, type Workload, type WorkloadOptions, type WorkloadResult } from './workload.js'

export interface RunOptions {
  /** Ends the plan early: everything is healed, the verdict is 'aborted'. */
  readonly signal?: AbortSignal
  readonly onEvent?: (event: ChaosEvent) => void
  /** The writing client; false for none. */
  readonly workload?: WorkloadOptions | false
  /** Whether steps may have nothing to act on, as in a plan that was drawn; default false: such a run proves nothing. */
  readonly mayIdle?: boolean
  /** Whether to check the Kubernetes invariants and wait for convergence on a live cluster; default true. */
  readonly checks?: boolean
}

/** Carries the plan out. Rejects, before anything starts, with code 'InvalidPlan' for one that this stage cannot carry out. */
export async function runPlan(stage: Stage, given: Plan, options: RunOptions = {}): Promise<ChaosResult> {
  const plan = await resolvePlan(stage, given)
  const judgement = checkPlan(plan, stage.name, stage.actors())
  return new Run(stage, plan, judgement, options).play()
}

/** Reading back the writes, and each `after` probe, gets at least this long. */
const lastCheckMsMin = 1_000
const probePhases: readonly ProbePhase[] = ['before', 'during', 'after']

type Unstamped<E> = E extends unknown ? Omit<E, 'atMs'> : never

class Run {
  readonly #stage: Stage
  readonly #plan: Plan
  readonly #judgement: Judgement
  readonly #options: RunOptions
  readonly #random: Random
  readonly #began: number
  readonly #recovery: RecoveryCheck
  readonly #meter: LoadMeter
  readonly #findings = new Findings()
  /** Aborted when the time for faults is over. */
  readonly #over = new AbortController()
  /** Aborted when the run is cancelled or the cluster stops. */
  readonly #cancelled = new AbortController()
  readonly #events: ChaosEvent[] = []
  readonly #live = new Map<
    string,
    { readonly injection: Injection; readonly step: Step; readonly plannedMs: number; readonly sinceMs: number }
  >()
  readonly #steps = new Map<string, StepRecord>()
  readonly #probes: readonly ProbeRunner[]
  readonly #recoveries: { actor: string; atMs: number; ms?: number; reason: string }[] = []
  readonly #flows: Promise<void>[] = []
  /** Who sleeps until the end of the plan's faults at most. */
  readonly #resting = new Set<() => void>()
  /** Why the run was aborted. */
  readonly #aborted: string[] = []
  #endedEarly = false
  #isUnhealed = false
  #awaitedRecovery = false
  /** When the time for faults began, by LoadMeter.awakeMs(). */
  #faultsBegan = 0
  #ids = 0

  constructor(stage: Stage, plan: Plan, judgement: Judgement, options: RunOptions) {
    this.#stage = stage
    this.#plan = plan
    this.#meter = new LoadMeter(stage.clock, stage.slowdown)
    const context = { stage, meter: this.#meter, findings: this.#findings, signal: this.#cancelled.signal }
    this.#recovery = new RecoveryCheck(plan, context)
    this.#probes = plan.probes.map((probe) => new ProbeRunner(probe, { ...context, emit: (event) => this.#tell(event) }))
    this.#judgement = judgement
    this.#options = options
    this.#random = createRandom(`nemesis/${plan.seed}`)
    this.#began = stage.clock.monotonic()
  }

  async play(): Promise<ChaosResult> {
    const startedAt = this.#stage.clock.now()
    const { signal } = this.#options
    const stop = (): void => this.#cancel('the run was cancelled')
    signal?.addEventListener('abort', stop, { once: true })
    if (signal?.aborted) stop()
    const gone = (): void => this.#cancel('the cluster was stopped')
    this.#stage.signal?.addEventListener('abort', gone, { once: true })
    if (this.#stage.signal?.aborted) gone()
    const listening = this.#stage.onEvent((event) => this.#happened(event))
    const earlierCrashes = new Set(this.#stage.crashes?.())
    this.#over.signal.addEventListener('abort', () => this.#wakeAll(), { once: true })
    let workload: WorkloadResult | undefined
    try {
      this.#tell({ type: 'begun', plan: this.#plan.name, within: this.#judgement.within })
      if (await this.#prepare()) workload = await this.#injectAndCheck()
    } catch (error) {
      this.#findings.failures.push(messageOf(error))
    } finally {
      await this.#healAll()
      this.#recovery.stop()
      this.#meter.stop()
      listening.cancel()
      signal?.removeEventListener('abort', stop)
      this.#stage.signal?.removeEventListener('abort', gone)
    }
    for (const crash of this.#stage.crashes?.() ?? [])
      if (!earlierCrashes.has(crash)) this.#findings.warnings.push(`"${crash.actor}" crashed, and no fault caused it: ${crash.message}`)
    return this.#result(startedAt, workload)
  }

  #result(startedAt: number, workload: WorkloadResult | undefined): ChaosResult {
    const { doubts, warnings } = this.#findings
    const steps = [...this.#steps.values()]
    const summary = this.#recovery.summary()
    // After a failed injection the plan ends early, which explains the steps that did not run.
    if (!this.#options.mayIdle && !this.#endedEarly) doubts.push(...steps.flatMap((step) => step.doubt() ?? []))
    for (const name of summary?.targetedWhileBroken ?? []) doubts.push(`a fault acted on ${name}, which was already down before the plan`)
    const verdict = this.#verdict()
    this.#tell({ type: 'ended', verdict })
    const result: ChaosResult = {
      plan: this.#plan,
      stage: this.#stage.name,
      startedAt,
      lengthMs: this.#now(),
      events: this.#events,
      steps: steps.map((step) => step.result()),
      probes: probePhases.flatMap((phase) => this.#probes.flatMap((probe) => probe.result(phase) ?? [])),
      recoveries: this.#recoveries as Recovery[],
      ...(workload ? { workload } : {}),
      verdict,
      preexisting: this.#recovery.preexisting,
      warnings: [
        ...planWarnings(this.#plan),
        ...steps.flatMap((step) => step.shortfall() ?? []),
        ...warnings,
        ...this.#recovery.warnings(),
      ],
      worse: summary?.worse ?? [],
    }
    return { ...result, ...coverageOf(result, { summary, awaitedRecovery: this.#awaitedRecovery, doubts }) }
  }

  #verdict(): Verdict {
    const { within } = this.#judgement
    const { failures, doubts } = this.#findings
    if (failures.length > 0) return { outcome: 'failed', within, reasons: failures }
    if (this.#aborted.length > 0) return { outcome: 'aborted', within, reasons: this.#aborted }
    return { outcome: doubts.length > 0 ? 'inconclusive' : 'passed', within, reasons: doubts }
  }

  /** Resolves with whether the faults may start. */
  async #prepare(): Promise<boolean> {
    const { doubts } = this.#findings
    this.#tell({ type: 'phase', phase: 'before' })
    const failures = await this.#checkProbes('before')
    if (failures.length > 0) this.#aborted.push('the cluster was not healthy before the plan started', ...failures)
    if (this.#aborted.length + doubts.length === 0 && this.#stage.monitor && this.#options.checks !== false)
      await this.#recovery.start().catch((error: unknown) => doubts.push(`cannot read the store before the plan: ${messageOf(error)}`))
    return this.#aborted.length + doubts.length === 0
  }

  async #injectAndCheck(): Promise<WorkloadResult | undefined> {
    const { clock, transport, https } = this.#stage
    const { durationMs } = this.#plan
    const run = `${Math.floor(clock.now() / 1000).toString(36)}-${this.#random.below(36 ** 4).toString(36)}`
    const { workload: wanted } = this.#options
    const workload =
      wanted === false ? undefined : startWorkload({ clock, transports: https ? [transport, https] : [transport] }, run, wanted)
    this.#tell({ type: 'phase', phase: 'during' })
    const startedAt = clock.now()
    this.#faultsBegan = this.#meter.awakeMs()
    for (const step of this.#plan.steps) {
      this.#steps.set(step.name, new StepRecord(step))
      const flow = step.when ? this.#onTrigger(step) : step.schedule ? this.#bySchedule(step, step.schedule, startedAt) : this.#byTime(step)
      this.#flow(step, flow)
    }
    const phase = { durationMs, signal: this.#over.signal, rest: (ms: number) => this.#rest(ms), abort: () => this.#endEarly() }
    const probing = this.#probes.filter(({ probe }) => probe.phases.includes('during')).map((probe) => probe.keepChecking(phase))
    await this.#rest(durationMs)
    this.#over.abort()
    await Promise.all([...this.#flows, ...probing])
    await this.#healAll()
    this.#tell({ type: 'phase', phase: 'healed' })
    return this.#settle(workload)
  }

  /** The cluster must come back, and what was acknowledged be there. The workload writes until then, to measure an outage to its end. */
  async #settle(workload: Workload | undefined): Promise<WorkloadResult | undefined> {
    const { failures } = this.#findings
    const healedAt = this.#stage.clock.monotonic()
    const leftMs = await this.#awaitRecovery(() => workload?.acknowledgedSince(healedAt) !== false)
    await workload?.stop()
    if (this.#stage.signal?.aborted) return undefined
    const result = await workload?.verify(leftMs * this.#meter.slowdown()).catch((error: unknown) => {
      this.#blame([`cannot read back the workload's writes: ${messageOf(error)}`])
      return undefined
    })
    this.#tell({ type: 'phase', phase: 'after' })
    this.#blame(await this.#checkProbes('after', leftMs))
    // A workload may have broken while the probes ran.
    if (failures.length === 0 && this.#stage.monitor && this.#probes.some((probe) => probe.result('after')))
      await this.#awaitRecovery(() => true)
    failures.push(...this.#recovery.violations(), ...(result?.lost ?? []).map((lost) => `lost: ${lost}`))
    if (result?.acknowledged === 0) this.#blame(['no write was acknowledged'])
    return result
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

  // Steps.

  async #byTime(step: Step): Promise<void> {
    await this.#rest(step.atMs)
    const times = step.times ?? (step.everyMs === undefined ? 1 : Number.POSITIVE_INFINITY)
    for (let n = 0; n < times && !this.#ended; n++) {
      if (n > 0) await this.#rest(step.everyMs ?? 0)
      if (!this.#ended) this.#flow(step, this.#once(step))
    }
  }

  async #bySchedule(step: Step, schedule: StepSchedule, startedAt: number): Promise<void> {
    const { offsetMs = 0, untilMs = this.#plan.durationMs, exclusiveMs } = schedule
    const end = startedAt + untilMs
    for (const start of roundStarts(schedule, startedAt + step.atMs, end - offsetMs)) {
      await this.#rest(Math.max(0, start + offsetMs - this.#stage.clock.now()))
      if (this.#ended) return
      const round = this.#once({ ...step, forMs: Math.min(step.forMs ?? untilMs, end - start - offsetMs) })
      if (exclusiveMs) await round
      else this.#flow(step, round)
    }
  }

  /** Waits for the step's trigger, `times` over. */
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
      busy = catalogue[step.fault.type].lasts
      const once = async (): Promise<void> => {
        if (step.atMs > 0) await this.#rest(step.atMs)
        if (!this.#ended) await this.#once(step)
        busy = false
      }
      this.#flow(step, once())
    }
    if (when.type === 'actor') {
      const isMeant = (name: string) => this.#stage.actors().some((actor) => actor.name === name && matchesActor(when.actors, actor))
      const listening = this.#stage.onEvent(({ type, actor }) => {
        if (type === when.event && isMeant(actor)) fire()
      })
      await this.#rest(Number.POSITIVE_INFINITY)
      return listening.cancel()
    }
    const { requests, count, moment, holdMs } = when
    const id = `${this.#plan.name}/${step.name}/trigger`
    const observer = { id, layer: 'api', type: 'observe', requests, count, moment, holdMs } as FaultSpec
    const servers = this.#stage.actors().filter(({ role }) => role === 'apiserver')
    const hits = this.#stage.faults.onFaultHit((hit) => {
      if (hit.id === id) fire()
    })
    await Promise.all(servers.map(({ name }) => this.#stage.faults.fault(name, observer)))
    await this.#rest(Number.POSITIVE_INFINITY)
    hits.cancel()
    await Promise.all(servers.map(({ name }) => this.#stage.faults.heal(name, id)))
  }

  /** Puts a step's fault in force and heals it when its time is over. */
  async #once(step: Step): Promise<void> {
    const id = `${this.#plan.name}/${step.name}/${++this.#ids}`
    let acted = false
    const onHit = (): void => {
      if (!acted) this.#tell({ type: 'acted', step: step.name, id })
      acted = true
    }
    const { signal } = this.#over
    const random = this.#random.fork(id)
    const fault = sampleActors(step, this.#stage.actors(), random)
    const began = this.#now()
    const { durationMs } = this.#plan
    const leftMs = Math.min(durationMs - step.atMs, this.#faultsBegan + durationMs - this.#meter.awakeMs())
    const plannedMs = Math.min(step.forMs ?? leftMs, leftMs)
    const injection = await inject(this.#stage, fault, { id, random, signal, onHit })
    this.#live.set(id, { injection, step, plannedMs, sinceMs: this.#meter.awakeMs() })
    this.#tell({ type: 'injected', step: step.name, id, fault, actors: injection.actors })
    if (!catalogue[step.fault.type].lasts) return this.#heal(id)
    // A pod fault takes a while to apply, and must still end when the next step of a Workflow starts.
    const spentMs = 'selector' in fault ? this.#now() - began : 0
    await this.#rest(Math.max(0, (step.forMs ?? Number.POSITIVE_INFINITY) - spentMs))
    await this.#heal(id)
  }

  async #heal(id: string): Promise<void> {
    const live = this.#live.get(id)
    if (!live) return
    this.#live.delete(id)
    const { injection, step, plannedMs, sinceMs } = live
    const activeMs = this.#meter.awakeMs() - sinceMs
    const hits = await injection.heal().catch((error: unknown) => {
      this.#isUnhealed = true
      this.#findings.doubts.push(`Cannot heal step "${step.name}", so its fault may still be active: ${messageOf(error)}`)
      return injection.hits()
    })
    this.#steps.get(step.name)?.add({ hits, plannedMs, activeMs })
    this.#tell({ type: 'healed', step: step.name, id, hits })
  }

  async #healAll(): Promise<void> {
    this.#over.abort()
    await Promise.all([...this.#live.keys()].map((id) => this.#heal(id)))
  }

  // Time and news.

  #now(): number {
    return Math.round((this.#stage.clock.monotonic() - this.#began) * 10) / 10
  }

  get #ended(): boolean {
    return this.#over.signal.aborted
  }

  #endEarly(): void {
    this.#endedEarly ||= !this.#ended
    this.#over.abort()
  }

  #cancel(reason: string): void {
    if (this.#cancelled.signal.aborted) return
    this.#aborted.push(reason)
    this.#cancelled.abort()
    this.#endEarly()
  }

  /** Sleeps, but not past the end of the plan's faults. */
  #rest(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#ended) return resolve()
      const timer = Number.isFinite(ms) ? this.#stage.clock.after(ms, () => end()) : undefined
      const end = (): void => {
        timer?.cancel()
        this.#resting.delete(end)
        resolve()
      }
      this.#resting.add(end)
    })
  }

  #wakeAll(): void {
    for (const wake of [...this.#resting]) wake()
  }

  /** A step that cannot be injected ends the plan, and shows nothing about the cluster. */
  #flow({ name }: Step, work: Promise<void>): void {
    this.#flows.push(
      work.catch((error: unknown) => {
        const message = messageOf(error)
        this.#findings.doubts.push(
          codeOf(error) === 'InjectionFailed' ? `${message} (step "${name}")` : `Cannot inject step "${name}": ${message}`,
        )
        this.#endEarly()
      }),
    )
  }

  #happened({ type, actor, reason }: StageEvent): void {
    this.#tell({ type: 'actor', event: type, actor, ...(reason === undefined ? {} : { reason }) })
    if (type === 'degraded' && !this.#recovery.wasDown(actor))
      this.#findings.failures.push(`"${actor}" is degraded: ${reason ?? 'too many restarts'}`)
    const open = this.#recoveries.findLast((recovery) => recovery.actor === actor && recovery.ms === undefined)
    // A start that failed is no second death: it is away all the time.
    if (type === 'ended' && !open) this.#recoveries.push({ actor, atMs: this.#now(), reason: reason ?? '' })
    if (type === 'running' && open) open.ms = Math.round((this.#now() - open.atMs) * 10) / 10
  }

  #tell(event: Unstamped<ChaosEvent>): void {
    const stamped = { atMs: this.#now(), ...event } as ChaosEvent
    this.#events.push(stamped)
    this.#recovery.observe(stamped)
    this.#options.onEvent?.(stamped)
  }
}

function planWarnings({ steps, probes }: Plan): string[] {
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
  return [...new Set(steps.flatMap(({ warnings = [] }) => warnings)), ...unused, ...absent]
}

/** Faults put in force one by one, outside any plan; for `cluster.chaos.inject` and scenarios. */
export class Injections {
  readonly #stage: Stage
  readonly #random: Random
  readonly #live = new Map<string, Injection>()
  #count = 0

  constructor(stage: Stage, random: Random) {
    this.#stage = stage
    this.#random = random
  }

  async add(fault: Injection['fault']): Promise<Injection> {
    const id = `fault-${++this.#count}`
    const injection = await inject(this.#stage, fault, { id, random: this.#random.fork(id) })
    if (catalogue[fault.type].lasts) this.#live.set(id, injection)
    // What happens once has happened: the actor's next life must not begin with it. A storm, and a death, take their time.
    else injection.heal().catch(() => {})
    return injection
  }

  list(): Pick<Injection, 'id' | 'fault' | 'actors'>[] {
    return [...this.#live.values()].map(({ id, fault, actors }) => ({ id, fault, actors }))
  }

  /** Throws code 'NoSuchFault'. */
  async heal(id: string): Promise<number> {
    const injection = this.#live.get(id)
    if (!injection) throw new CodedError('NoSuchFault', `Cannot heal "${id}": no active fault has this id`)
    this.#live.delete(id)
    return injection.heal()
  }

  /** Resolves with the ids of the healed faults. */
  async healAll(): Promise<string[]> {
    const ids = [...this.#live.keys()]
    await Promise.all(ids.map((id) => this.heal(id)))
    return ids
  }
}
