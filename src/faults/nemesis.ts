/**
 * The nemesis executes a chaos plan:
 *
 * 1. It runs the `before` probes, and starts the plan's clients and, with `contention`, Troupe's competing ones.
 * 2. It starts the workload, the read check and the `during` probes, and injects each step at its time or on its trigger.
 * 3. It heals every fault, and waits for the operations to end and for the cluster to recover.
 * 4. It reads back the acknowledged writes, lets the clients go on through the observation period, and runs the `after` probes.
 * 5. It checks the clients' histories.
 *
 * Once started it never rejects, and reports problems in the verdict. However a run ends, it heals all its faults.
 */

import { codeOf, messageOf } from '../base/errors.js'
import { decide, type Obligation, outOfScope, type Problem, problemWith, statementsOf, unmeasured } from '../base/obligations.js'
import { createRandom, type Random } from '../base/random.js'
import { applicationOf } from './application.js'
import { faultCatalog } from './catalog.js'
import { ClientRunner } from './clients/client-runner.js'
import { ContentionRunner } from './contention/contention-runner.js'
import { obligationsOf, simulatesPods } from './coverage.js'
import { EventLog } from './event-log.js'
import { FaultPhase } from './fault-phase.js'
import type { ActorEvent, FaultTarget } from './fault-target.js'
import { type Doubt, Findings } from './findings.js'
import { LoadMeter } from './load.js'
import { Observation, observationMsOf, rolesOf, signsOf } from './observation.js'
import { checkPlan, type PlanSafety } from './plan/check-plan.js'
import { hostCommandsOf } from './plan/host-commands.js'
import { cutsPower, type Plan, type ProbePhase } from './plan/plan.js'
import { resolvePlan } from './plan/resolve-plan.js'
import { planWarnings } from './plan/warnings.js'
import { ProbeRunner } from './probe-runner.js'
import { checkReads } from './read-check.js'
import { RecoveryCheck, type RecoveryContext } from './recovery.js'
import type { ChaosEvent, ChaosResult, ClientResult, Recovery, Verdict } from './result.js'
import { resetReason } from './result.js'
import { StepRunner } from './step-runner.js'
import { isOperation } from './types/operations.js'
import type { LocalLogs } from './verdicts/diagnostics/log-source.js'
import { DiagnosticsRecorder } from './verdicts/diagnostics/recorder.js'
import { formatDuration } from './verdicts/duration.js'
import { hiddenLine } from './verdicts/hidden.js'
import type { SecretValues } from './verdicts/secrets.js'
import { startWorkload, type Workload, type WorkloadOptions, type WorkloadResult } from './workload.js'

export interface RunOptions {
  /** Ends the plan early. All faults are healed, and the verdict is 'aborted'. */
  readonly signal?: AbortSignal
  /** Called with each event of the run as it happens. */
  readonly onEvent?: (event: ChaosEvent) => void
  /** Options of the client that writes and reads during the plan, or false for no client. */
  readonly workload?: WorkloadOptions | false
  /** Lets the run pass even if no step takes effect. Default false. To excuse only some steps, mark them `optional`. */
  readonly mayIdle?: boolean
  /** Whether to check the Kubernetes invariants and wait for convergence on a live cluster; default true. */
  readonly checks?: boolean
}

export interface OwnRunOptions extends RunOptions {
  /** With it, a result that is no pass has `diagnostics`, which only an administrator may see. */
  readonly localLogs?: LocalLogs
  /** The values that the cluster's Secrets had before the run, for `diagnostics`. */
  readonly secrets?: SecretValues
  /** Adds findings to a run that has no failure and no doubt, while the competing clients' objects still exist. It may restart actors. */
  readonly lastChecks?: (context: RecoveryContext) => Promise<void>
  /**
   * The contests to choose from, in a temporary cluster that is known to allow them. They get no trial rounds, and their namespace is not
   * removed. Default: all.
   */
  readonly contests?: readonly string[] | undefined
}

/** Executes the plan. Rejects before anything starts, with code 'InvalidPlan', if the plan cannot run on this cluster. */
export async function runPlan(cluster: FaultTarget, given: Plan, options: OwnRunOptions = {}): Promise<ChaosResult> {
  const plan = await resolvePlan(cluster, given)
  const safety = checkPlan(plan, cluster.name, cluster.actors())
  const commands = hostCommandsOf(plan)
  if (commands.length > 0) await cluster.checkCommands?.(commands)
  return new Run(cluster, plan, safety, options).execute()
}

/** Reading back the writes, and each `after` probe, gets at least this long. */
const lastCheckMsMin = 1_000
/** A problem that remains this long after the faults is reported as `unrecovered`. It exceeds a restart's delay and a request's timeout. */
const slowRecoveryMs = 15_000
const probePhases: readonly ProbePhase[] = ['before', 'during', 'after']

const messagesOf = (all: readonly Doubt[]): string[] => all.map(({ message }) => message)

/** A request for a log must not use up a fault of the API or of messages, count as its effect, or fire a trigger. */
const mayFollowThroughApi = ({ steps }: Plan): boolean =>
  steps.every(({ fault, when }) => when?.type !== 'requests' && !['api', 'message'].includes(faultCatalog[fault.type].layer))

class Run {
  readonly #cluster: FaultTarget
  readonly #plan: Plan
  readonly #safety: PlanSafety
  readonly #options: OwnRunOptions
  readonly #random: Random
  readonly #log: EventLog
  readonly #recovery: RecoveryCheck
  readonly #meter: LoadMeter
  readonly #findings = new Findings()
  readonly #phase: FaultPhase
  /** Aborted when the run is cancelled or the cluster stops. */
  readonly #cancelled = new AbortController()
  readonly #steps: StepRunner
  readonly #probes: readonly ProbeRunner[]
  readonly #clients: readonly ClientRunner[]
  readonly #contention: ContentionRunner | undefined
  readonly #recorder: DiagnosticsRecorder | undefined
  /** Why the run was aborted. */
  readonly #aborted: Doubt[] = []
  #observation: Observation | undefined
  #awaitedRecovery = false
  #unrecovered: string | undefined
  #reads = 0

  constructor(cluster: FaultTarget, plan: Plan, safety: PlanSafety, options: OwnRunOptions) {
    this.#cluster = cluster
    this.#plan = plan
    this.#meter = new LoadMeter(cluster.clock, cluster.slowdown)
    const context = { cluster, meter: this.#meter, findings: this.#findings, signal: this.#cancelled.signal }
    this.#recovery = new RecoveryCheck(plan, context)
    this.#probes = plan.probes.map((probe) => new ProbeRunner(probe, { ...context, emit: (event) => this.#log.emit(event) }))
    this.#clients = (plan.clients ?? []).map((client) => new ClientRunner(client, context))
    const { transport, clock } = cluster
    const { localLogs, secrets } = options
    this.#recorder = localLogs
      ? new DiagnosticsRecorder({ transport, clock, localLogs, secrets, followsThroughApi: mayFollowThroughApi(plan) })
      : undefined
    this.#safety = safety
    this.#options = options
    this.#random = createRandom(`nemesis/${plan.seed}`)
    this.#contention = plan.contention ? new ContentionRunner(plan, context, this.#random.fork('contention'), options.contests) : undefined
    this.#phase = new FaultPhase(cluster.clock)
    this.#log = new EventLog(cluster.clock, (event) => {
      this.#recovery.observe(event)
      if (event.type === 'injected' && 'selector' in event.fault)
        for (const pod of event.actors) this.#recorder?.namespaces.add(pod.split('/')[0])
      for (const client of this.#clients) client.observe(event)
      options.onEvent?.(event)
    })
    this.#steps = new StepRunner(plan, { ...context, phase: this.#phase, log: this.#log, random: this.#random })
  }

  execute(): Promise<ChaosResult> {
    return this.#execute().finally(() => this.#recorder?.stop())
  }

  async #execute(): Promise<ChaosResult> {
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
    let workload: WorkloadResult | undefined
    let causes: ChaosResult['causes'] = []
    const clients: ClientResult[] = []
    try {
      this.#log.emit({ type: 'begun', plan: this.#plan.name, within: this.#safety.within })
      if (await this.#prepare()) workload = await this.#injectAndCheck()
      if (this.#findings.failures.length > 0 && !this.#cancelled.signal.aborted) causes = await this.#recovery.causes()
    } catch (error) {
      this.#findings.failures.push({ kind: 'run', symptom: codeOf(error) ?? 'an unexpected error', message: messageOf(error) })
    } finally {
      await this.#steps.healAll()
      this.#observation?.stop()
      this.#recovery.stop()
      for (const client of await Promise.all(this.#clients.map((runner) => runner.finish()))) if (client) clients.push(client)
      listening.cancel()
      await this.#runLastChecks()
      await this.#contention?.close()
      this.#meter.stop()
      signal?.removeEventListener('abort', stop)
      this.#cluster.signal?.removeEventListener('abort', gone)
    }
    for (const crash of this.#cluster.crashes?.() ?? []) if (!earlierCrashes.has(crash)) this.#reportCrash(crash.actor, crash.message)
    const result = this.#result(startedAt, workload, clients)
    const sources = this.#clients.map((client) => client.source())
    const application = applicationOf(result, this.#log.began, sources, this.#recovery.summary()?.logs)
    const isCancelled = this.#cancelled.signal.aborted && result.outcome !== 'failed'
    const diagnostics = result.outcome === 'passed' || isCancelled ? undefined : await this.#recorder?.collect()
    return { ...result, application, ...(diagnostics && { diagnostics }), ...(causes.length > 0 && { causes }) }
  }

  async #runLastChecks(): Promise<void> {
    const findings = this.#findings
    if (findings.failures.length + findings.doubts.length + this.#aborted.length > 0) return
    await this.#options.lastChecks?.({ cluster: this.#cluster, meter: this.#meter, findings, signal: this.#cancelled.signal })
  }

  /** Such a crash is a bug in Troupe, so it fails only a plan that tests Troupe itself. */
  #reportCrash(actor: string, message: string): void {
    const problem = problemWith({ kind: 'actor', subject: actor }, `"${actor}" crashed, and no fault caused it`, message)
    if (this.#contention) this.#findings.failures.push(problem)
    else this.#findings.warnings.push(problem.message)
  }

  #result(startedAt: number, workload: WorkloadResult | undefined, clients: readonly ClientResult[]): ChaosResult {
    const { failures, warnings } = this.#findings
    const steps = [...this.#steps.records.values()]
    // The plan's own faults have been healed by now.
    const foreign = (this.#cluster.components?.describeFaults() ?? []).map((fault) => `a fault from outside the plan is still on: ${fault}`)
    const observed: Omit<ChaosResult, 'outcome' | 'verdict' | 'statements'> = {
      plan: this.#plan,
      stage: this.#cluster.name,
      startedAt,
      lengthMs: this.#log.now(),
      events: this.#log.events,
      steps: steps.map((step) => step.result()),
      probes: probePhases.flatMap((phase) => this.#probes.flatMap((probe) => probe.result(phase) ?? [])),
      recoveries: this.#log.recoveries as Recovery[],
      ...(workload ? { workload } : {}),
      ...(this.#contention?.result && { contention: this.#contention.result }),
      ...(clients.length > 0 ? { clients } : {}),
      ...(this.#observation?.result && { observation: this.#observation.result }),
      preexisting: this.#recovery.preexisting,
      warnings: [
        ...planWarnings(this.#plan),
        ...steps.flatMap((step) => step.warnings()),
        ...warnings,
        ...this.#recovery.warnings(),
        ...foreign,
      ],
      hidden: this.#findings.hidden.counts(),
      worse: this.#recovery.summary()?.worse ?? [],
    }
    const obligations = this.#obligations(observed)
    const { reasons, ...assessment } = decide(messagesOf(failures), obligations)
    const { within } = this.#safety
    const verdict: Verdict =
      assessment.outcome === 'inconclusive' && this.#aborted.length > 0
        ? { outcome: 'aborted', within, reasons: messagesOf(this.#aborted) }
        : { outcome: assessment.outcome, within, reasons }
    this.#log.emit({ type: 'ended', verdict })
    const unrecovered = assessment.outcome === 'inconclusive' && this.#unrecovered ? { unrecovered: this.#unrecovered } : {}
    return {
      ...observed,
      ...unrecovered,
      lengthMs: this.#log.now(),
      verdict,
      ...assessment,
      statements: statementsOf(failures, obligations),
    }
  }

  #obligations(observed: Omit<ChaosResult, 'outcome' | 'verdict' | 'statements'>): Obligation[] {
    const { mayIdle = false } = this.#options
    const summary = this.#recovery.summary()
    const doubts = [
      ...[...this.#aborted, ...this.#findings.doubts].map(({ message, ...topic }) => unmeasured(message, topic)),
      ...(summary?.targetedWhileBroken ?? []).map((name) => unmeasured(`a fault acted on ${name}, which was already down before the plan`)),
    ]
    if (doubts.length === 0 && this.#observation && !observed.observation && observed.clients?.every(({ outcome }) => outcome === 'passed'))
      doubts.push(unmeasured('no client was working when the observation period was due'))
    const steps = [...this.#steps.records.values()]
    const anyStep: Obligation = {
      measured: steps.filter((step) => step.effectiveRounds() > 0).length,
      unmet: this.#plan.steps.length > 0 ? 'no injected fault had any effect' : 'any fault: the plan has no steps',
      optional: mayIdle || steps.length === 0,
    }
    const isSimulated = simulatesPods(this.#cluster)
    const extent = {
      summary,
      awaitedRecovery: this.#awaitedRecovery,
      reads: this.#reads,
      isSimulated,
      mayIdle,
      isExplained: doubts.length > 0,
    }
    return [
      ...doubts,
      ...this.#findings.obligations,
      // After a failed injection the plan ends early, which explains the steps that did not run.
      ...steps.flatMap((step) => step.obligations(mayIdle || this.#phase.endedEarly)),
      ...(this.#plan.steps.every(({ optional }) => optional) ? [anyStep] : []),
      ...obligationsOf(observed, extent),
      ...hiddenLine(observed.hidden ?? []),
    ]
  }

  /** Resolves with whether the faults may start. */
  async #prepare(): Promise<boolean> {
    const { doubts } = this.#findings
    this.#log.emit({ type: 'phase', phase: 'before' })
    const failures = await this.#checkProbes('before')
    if (failures.length > 0)
      this.#aborted.push({ kind: 'run', message: 'the cluster was not healthy before the plan started' }, ...failures)
    if (this.#aborted.length + doubts.length === 0 && this.#cluster.monitor && this.#options.checks !== false)
      await this.#recovery
        .start((object) => this.#recorder?.observe(object))
        .catch((error: unknown) => this.#findings.doubt({ kind: 'store' }, `cannot read the store before the plan: ${messageOf(error)}`))
    if (this.#aborted.length + doubts.length > 0) return false
    if (!(await Promise.all(this.#clients.map((client) => client.start()))).every(Boolean)) return false
    await this.#contention?.start()
    if (this.#plan.syncVolumes && cutsPower(this.#plan))
      await this.#cluster.nodes
        ?.syncVolumes?.()
        .catch((error: unknown) => this.#findings.doubt({ kind: 'run' }, `cannot sync the volumes: ${messageOf(error)}`))
    return doubts.length === 0
  }

  async #injectAndCheck(): Promise<WorkloadResult | undefined> {
    const { clock, transport, https } = this.#cluster
    const { durationMs } = this.#plan
    const run = `${Math.floor(clock.now() / 1000).toString(36)}-${this.#random.below(36 ** 4).toString(36)}`
    const { workload: wanted } = this.#options
    const workload =
      wanted === false ? undefined : startWorkload({ clock, transports: https ? [transport, https] : [transport] }, run, wanted)
    this.#log.emit({ type: 'phase', phase: 'during' })
    this.#steps.start()
    const hasOperations = this.#plan.steps.some(({ fault }) => isOperation(fault))
    // The checks go on for as long as an operation does.
    const checking = hasOperations ? new FaultPhase(clock) : this.#phase
    const phase = {
      durationMs,
      limitMs: hasOperations ? Number.POSITIVE_INFINITY : durationMs,
      signal: checking.signal,
      rest: (ms: number) => checking.sleep(ms),
      abort: () => this.#phase.endEarly(),
    }
    const probing = this.#probes.filter(({ probe }) => probe.phases.includes('during')).map((probe) => probe.keepChecking(phase))
    const reading = workload ? checkReads({ cluster: this.#cluster, meter: this.#meter, findings: this.#findings }, phase) : 0
    await this.#phase.sleep(durationMs)
    this.#phase.end()
    await Promise.all([Promise.all(this.#steps.tasks).then(() => checking.end()), ...probing])
    await this.#steps.healAll()
    this.#log.emit({ type: 'phase', phase: 'healed' })
    this.#startObserving()
    this.#reads = await reading
    return this.#settle(workload)
  }

  #startObserving(): void {
    if (this.#clients.length === 0 || !this.#log.events.some(({ type }) => type === 'injected')) return
    const periodMs = observationMsOf(this.#plan)
    if (periodMs === 0) {
      this.#findings.obligations.push(outOfScope('data that is lost after the recovery: "observe" is 0'))
      return
    }
    const context = { cluster: this.#cluster, meter: this.#meter, findings: this.#findings, signal: this.#cancelled.signal }
    this.#observation = new Observation(periodMs, context, async (signal) => [
      ...(await rolesOf(this.#cluster, this.#plan, signal)),
      ...signsOf(this.#recovery.objects()),
      ...this.#clients.flatMap((client) => [...client.signs()]),
    ])
  }

  /** Waits for recovery and verifies the acknowledged writes. The workload keeps writing until then, to measure the whole outage. */
  async #settle(workload: Workload | undefined): Promise<WorkloadResult | undefined> {
    const { failures } = this.#findings
    const healedAt = this.#cluster.clock.monotonic()
    const leftMs = await this.#awaitRecovery(() => workload?.acknowledgedSince(healedAt) !== false)
    const noteUnrecovered = ([first]: readonly Problem[]): void => {
      const sinceMs = this.#cluster.clock.monotonic() - healedAt
      if (first && sinceMs >= slowRecoveryMs)
        this.#unrecovered ??= `${formatDuration(Math.round(sinceMs))} after the faults: ${first.message}`
    }
    noteUnrecovered(this.#recovery.lastProblems)
    await workload?.stop()
    if (this.#cluster.signal?.aborted) return undefined
    const stalls = (await this.#contention?.finish(leftMs, failures.length === 0)) ?? []
    noteUnrecovered(stalls)
    this.#blame(stalls)
    const result = await workload?.verify(leftMs * this.#meter.slowdown()).catch((error: unknown) => {
      this.#blame([problemWith({ kind: 'store' }, "cannot read back the workload's writes", messageOf(error))])
      return undefined
    })
    await this.#checkApplication(leftMs)
    // A workload may have broken while the clients and probes ran.
    const hasWaited = this.#clients.length > 0 || this.#probes.some((one) => one.result('after'))
    if (failures.length === 0 && this.#cluster.monitor && hasWaited) await this.#awaitRecovery(() => true)
    const violations = await this.#recovery.violations(this.#clients.map((client) => client.source()))
    failures.push(...violations, ...(result?.lost ?? []).map((lost) => problemWith({ kind: 'store' }, 'lost', lost)))
    if (result?.acknowledged === 0) this.#blame([problemWith({ kind: 'store' }, 'no write was acknowledged')])
    return result
  }

  /** Waits for the clients to recover and runs the `after` probes, within `leftMs` together. The observation period is extra. */
  async #checkApplication(leftMs: number): Promise<void> {
    const excuse = this.#steps.isUnhealed ? 'a fault may still be active' : this.#recovery.excuse()
    const began = this.#meter.awakeMs()
    const working = await Promise.all(this.#clients.map((client) => client.awaitRecovery('settled', leftMs, excuse)))
    const probesMs = leftMs - (this.#meter.awakeMs() - began)
    if (this.#observation && working.includes(true)) {
      await this.#observation.complete()
      await Promise.all(this.#clients.map((client, i) => working[i] && client.awaitRecovery('observed', this.#plan.settleMs, excuse)))
    }
    this.#log.emit({ type: 'phase', phase: 'after' })
    const problems = await this.#checkProbes('after', probesMs)
    if (excuse) for (const problem of problems) this.#findings.doubt(problem, `${problem.message} (${excuse})`)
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
  #blame(problems: readonly Problem[]): void {
    const { failures, doubts } = this.#findings
    if (this.#cancelled.signal.aborted || this.#steps.isUnhealed) doubts.push(...problems)
    else failures.push(...problems)
  }

  /** Resolves with the failures. Before the plan, each probe is retried for its own timeout. */
  async #checkProbes(phase: 'before' | 'after', limitMs?: number): Promise<Problem[]> {
    const failures: Problem[] = []
    const began = this.#meter.awakeMs()
    for (const runner of this.#probes.filter(({ probe }) => probe.phases.includes(phase))) {
      const leftMs = limitMs === undefined ? runner.probe.timeoutMs : Math.max(lastCheckMsMin, limitMs - (this.#meter.awakeMs() - began))
      const failure = await runner.mustPass(phase, leftMs)
      if (failure) failures.push(failure)
    }
    return failures
  }

  #cancel(reason: string): void {
    if (this.#cancelled.signal.aborted) return
    this.#aborted.push({ kind: 'run', message: reason })
    this.#cancelled.abort()
    this.#phase.endEarly()
  }

  #onActorEvent(event: ActorEvent): void {
    this.#log.recordActor(event)
    const { type, actor, reason } = event
    if (type !== 'degraded' || this.#recovery.wasDown(actor)) return
    // A fault may hit another replica in the next run.
    const symptom = `"${actor.replace(/\d+/g, 'N')}" is degraded`
    this.#findings.failures.push({
      kind: 'actor',
      subject: actor,
      symptom,
      message: `"${actor}" is degraded: ${reason ?? 'too many restarts'}`,
    })
  }
}
