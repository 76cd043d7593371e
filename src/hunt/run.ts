/** One run: reset the cluster, start the operator, run the workload, and check the state before each change and at the end. */
import type { Explanation } from '../api/causes/explanation.js'
import type { KubeObject } from '../api/meta/object.js'
import type { ApiFrame, ApiRequest } from '../apiserver/protocol.js'
import { sleep } from '../base/clock.js'
import { CodedError, codeOf, messageOf } from '../base/errors.js'
import type { RequestSelector } from '../chaos/faults/api.js'
import type { Invariant } from '../chaos/invariants/invariant.js'
import { kubernetesInvariants } from '../chaos/invariants/kubernetes/catalog.js'
import { createMonitor } from '../chaos/invariants/monitor.js'
import type { Violation } from '../chaos/invariants/violation.js'
import type { Plan } from '../chaos/plan/plan.js'
import { explainRun } from './causes.js'
import type { RunCheckpoint, RunCheckpoints } from './checkpoints.js'
import { createInjector, type PlanInjector, pointsOf } from './faults/catalog.js'
import type { RunControl } from './faults/fault.js'
import { Hurry } from './hurry.js'
import type { StoredEvent } from './observer.js'
import { type OperatorListener, operatorName } from './operator.js'
import type { Settings } from './options.js'
import type { Oracle, State } from './oracle.js'
import { isOfCheck, type OutsideState, readOutsideState, resetOutsideState } from './outside-state.js'
import type { Recording } from './recording.js'
import type { ClientRequest } from './requests.js'
import { referenceRunError, symptomCodes } from './run-errors.js'
import { RunLog, type Send } from './run-log.js'
import { repairTimeoutOf } from './search/repair-timer.js'
import { isRepairable, symptomsOf } from './symptoms.js'
import { type Testbed, untilIdle, untilKubernetesRests, untilPodsRest } from './testbed.js'
import type { Difference, Effect, Failure, HuntPlan, Point } from './types.js'
import { type Step, stepsFrom } from './workload.js'
import { runWorkloadCommand } from './workload-command.js'

/** A moment in a run: the number of states checked before it, and the time since the last change. */
export interface Moment {
  readonly stage: number
  readonly afterMs: number
}

export interface RunOptions {
  /** The state of this stage is not taken earlier. */
  readonly lingerUntil?: Moment | undefined
  /** Idle time after which the operator counts as finished. */
  readonly settleMs: number
  /** A run without faults records its failures instead of throwing them, and the operator may exit in it. */
  readonly isTolerant?: boolean
  /** Until its fault acts, the run adds the checkpoints that are lacking. */
  readonly checkpoints?: RunCheckpoints | undefined
  /** Absent in a fault-free run. */
  readonly test?: {
    readonly plan: HuntPlan | Plan
    readonly oracle: Oracle
    readonly references: readonly Recording[]
    readonly recoveryMs: number
    /** Idle time to wait for the request at which a fault is due. */
    readonly dueMs: number
    /** The longest time that a step took without faults. */
    readonly stepMs: number
    /** How long the run goes on after the workload, before its last check. */
    readonly watchMs: number
    /** The run ends at the first right state after its fault. */
    readonly isShort: boolean
    readonly start: RunCheckpoint | undefined
    settleMsAt(stage: number): number
    /** How much longer than `recoveryMs` to wait for a timer to repair these symptoms. */
    repairMs(symptoms: readonly string[]): number
  }
}

const exitsMax = 5
const overloadAdvice = 'The machine was overloaded, so a time limit may be the cause. Raise --timeout, or use a quieter machine.'

export const invariantsOf = ({ ignore }: Settings): Invariant[] => kubernetesInvariants.filter(({ name }) => !ignore.includes(name))

export class Run extends RunLog implements RunControl, OperatorListener {
  readonly testbed: Testbed
  readonly signal: AbortSignal
  readonly start: RunCheckpoint | undefined
  readonly references: readonly Recording[]
  readonly hasSeveralFaults: boolean
  readonly states: State[] = []
  readonly failures: Failure[] = []
  output: readonly string[] = []
  /** By a Difference's object or a Failure's check. */
  causes = new Map<string, Explanation>()
  /** The last state that was compared. */
  compared: (Moment & { readonly state: State }) | undefined
  /** By stage, the longest pause between changes to objects. */
  readonly pausesMs = new Map<number, number>()
  /** Set if a wrong state was repaired only this long after the recovery time. */
  lateRepairMs: number | undefined
  /** Whether it left out earlier or later changes. */
  isShortened: boolean
  longestStepMs = 0
  /** False if a wrong state or a failure stopped it before its last check. */
  isComplete = false
  /** Set if it failed in a way that a slow machine can cause, and the machine was slow. */
  doubt: string | undefined
  exits = 0
  readonly #options: RunOptions
  readonly #points: readonly Point[]
  readonly #injector: PlanInjector
  readonly #ended: AbortController
  readonly #faults = new Set<string>()
  readonly #tracked: Promise<unknown>[] = []
  readonly #holds = new Set<Promise<unknown>>()
  readonly #hurry = new Hurry()
  #outside: OutsideState | undefined
  #isWrong = false
  #changedAt = 0
  /** The exits that count towards a crash loop. */
  #loopExits = 0
  /** The later of the operator's start and the fault. */
  #lifeBegan = 0
  /** How long the operator lived before it last exited, until its successor has outlived that. */
  #lifeToBeatMs: number | undefined
  #isRecovering = false

  constructor(testbed: Testbed, options: RunOptions) {
    const ended = new AbortController()
    const signal = AbortSignal.any([testbed.system.signal, ended.signal])
    super(testbed, signal)
    const { test } = options
    this.testbed = testbed
    this.signal = signal
    this.start = test?.start
    this.isShortened = this.start !== undefined
    this.states.push(...(this.start?.states ?? []))
    this.references = test?.references ?? []
    this.#ended = ended
    this.#options = options
    this.#points = test && 'point' in test.plan ? pointsOf(test.plan) : []
    this.hasSeveralFaults = this.#points.length > 1
    this.#injector = test ? createInjector(test.plan, this) : { effects: () => [] }
  }

  /** Throws 'ResetFailed' if the run could not begin. */
  async execute(): Promise<this> {
    const { cluster, observer, operator } = this.testbed
    await this.#reset()
    this.begin(this.start?.recording)
    const initial = observer.objects()
    this.#changedAt = this.began
    try {
      await operator.start(this)
      await this.#runWorkload()
    } catch (error) {
      this.#fail(this.signal.aborted ? this.signal.reason : error)
    } finally {
      this.#ended.abort()
      this.#hurry.end()
      await operator.stop()
      await Promise.all(this.#tracked)
    }
    this.end()
    this.output = operator.output
    const violations = this.#checkInvariants(initial)
    for (const id of this.#faults) await cluster.chaos.heal(id)
    const { compared } = this
    const differences = (this.#isWrong && compared && this.#options.test?.oracle.compare(compared.stage, compared.state)) || []
    if (this.#options.test) this.causes = await explainRun(this.testbed, this.events, { differences, violations })
    return this
  }

  get settleMs(): number {
    return this.#options.test?.settleMsAt(this.states.length) ?? this.#options.settleMs
  }

  get effects(): Effect[] {
    return this.#injector.effects()
  }

  async #reset(): Promise<void> {
    const { cluster, checkpoint, observer, settings } = this.testbed
    try {
      await cluster.reset(this.start?.cluster ?? checkpoint, { timeoutMs: settings.resetTimeoutMs })
      await resetOutsideState(this.testbed, this.signal)
      await observer.catchUp()
    } catch (error) {
      if (this.signal.aborted) throw error
      const message = `Cannot reset before a run (--reset-timeout sets the limit): ${messageOf(error)}`
      throw new CodedError('ResetFailed', observer.secrets.mask(message))
    }
  }

  get #isReference(): boolean {
    return !this.#options.test && !this.#options.isTolerant
  }

  #fail(error: unknown): void {
    const check = codeOf(error) ?? ''
    if (!symptomCodes.includes(check)) throw error
    const { isTimeout = false } = ((error as CodedError).details ?? {}) as { isTimeout?: boolean }
    if (isTimeout && this.testbed.operator.isStarved()) this.doubt = overloadAdvice
    if (this.#isReference) throw referenceRunError(this.testbed, check, [messageOf(error), this.doubt ?? []].flat().join('\n'))
    this.fail(check, messageOf(error))
    // The outside state is that of an earlier stage.
    this.#outside = undefined
    if ('steps' in this.testbed.workload) this.#recordDifferences()
  }

  /** Stops at the first wrong state, because a later step could hide it. */
  async #runWorkload(): Promise<void> {
    const { workload, operator } = this.testbed
    // At a checkpoint, the first step checks the state, once the new process has reconciled what it finds.
    if (this.start) this.#isRecovering = true
    else if (!(await this.#checkStage())) return
    operator.startupWatches ??= operator.watches()
    this.#injector.afterStart?.()
    if ('command' in workload) await runWorkloadCommand(this.testbed, workload.command, this.#beforeCommandWrite.bind(this), this.signal)
    else for (const step of stepsFrom(workload.steps, this.start?.change)) if (!(await this.#takeStep(step))) return
    // The expected state can be a passing one, so the end is checked only when the operator is idle.
    this.#isRecovering = true
    this.#hurry.end()
    if (!(await this.#checkStage())) return
    if (this.#isReference && this.#outside?.problem)
      throw new CodedError(
        'CheckFailed',
        this.testbed.observer.secrets.mask(`At the end of a run without faults: ${this.#outside.problem}`),
      )
    if (!this.#options.test) return
    await this.#injector.afterWorkload?.()
    this.states.pop()
    const { watchMs } = this.#options.test
    await sleep(this.testbed.clock, watchMs, this.signal)
    this.#isRecovering ||= watchMs > 0
    await this.#checkStage()
    this.isComplete = true
  }

  /** False if the run ends before the step: the state is wrong, or a short run has converged. */
  async #takeStep(step: Step): Promise<boolean> {
    if (!step.names) {
      await this.#hurry.unlessWanted(this.signal, (signal) => {
        this.record('workload', step.description)
        return this.#runStep(step, signal)
      })
      return true
    }
    if (this.changes.length > 0 && !(await this.#checkStage())) return false
    if (this.#hasConverged()) {
      this.isShortened = true
      return false
    }
    if (this.#needsCheckpoint()) await this.#saveCheckpoint()
    await this.#beginChange(step.description, step.names)
    const release = this.#hurry.beginChange()
    // A deletion may wait for the operator, whose write is held until the deletion is stored.
    if (release) this.track(this.#untilDeleting(step.names).finally(release))
    await this.#runStep(step, this.signal)
    release?.()
    this.#injector.afterStep?.()
    return true
  }

  /** The fault has had its effect and is over, and since then the idle operator's state was compared and right. */
  #hasConverged(): boolean {
    if (!this.#options.test?.isShort || this.#isRecovering || this.compared?.stage !== this.states.length - 1) return false
    return !this.#injector.isActive?.() && this.effects.every(({ measured }) => measured > 0)
  }

  #needsCheckpoint(): boolean {
    return this.faultOffset === undefined && this.#options.checkpoints?.lacks(this.changes.length + 1) === true
  }

  async #saveCheckpoint(): Promise<void> {
    const { observer, settings } = this.testbed
    const { lastChange } = observer
    const cluster = await this.testbed.cluster.checkpoint({ timeoutMs: settings.resetTimeoutMs, signal: this.signal })
    await observer.catchUp()
    if (observer.lastChange !== lastChange || this.faultOffset !== undefined) return
    const states = this.states.slice(0, -1)
    this.#options.checkpoints?.add({ change: this.changes.length + 1, cluster, recording: this.snapshot(), states })
  }

  /** A command need not make the same writes in every run, so the states between them are not compared. */
  async #beforeCommandWrite(description: string, names: readonly string[]): Promise<void> {
    await this.#injector.afterChange?.()
    if (this.changes.length > 0)
      do await this.#untilIdle(() => this.testbed.settings.settleMs, this.signal)
      while (!this.#injector.isActive?.() && (await this.#injector.atRest?.()))
    await this.#beginChange(description, names)
    await this.testbed.operator.withWebhooks(async () => {}, this.signal)
  }

  async #beginChange(description: string, names: readonly string[]): Promise<void> {
    await this.#injector.beforeChange?.()
    this.#changedAt = this.testbed.clock.monotonic()
    this.changes.push({ description, names, offset: this.events.length })
    this.record('workload', `Change ${this.changes.length}: ${description}`)
  }

  /** With a fault, a step fails as soon as the operator has had its time to recover, which is long before the step's timeout. */
  async #runStep(step: Step, stopped: AbortSignal): Promise<void> {
    const { cluster, clock, settings, operator } = this.testbed
    const { test } = this.#options
    const began = clock.monotonic()
    const options = {
      ...step.options,
      timeoutMs: step.options?.timeoutMs ?? settings.timeoutMs + (test ? test.recoveryMs + repairTimeoutOf(settings) : 0),
    }
    const over = new AbortController()
    const signal = AbortSignal.any([stopped, over.signal])
    let overdueAt: number | undefined
    const giveUp = async (idleMs: number): Promise<void> => {
      await this.#untilIdle(() => idleMs, signal)
      overdueAt = clock.monotonic()
      await sleep(clock, test?.repairMs([...symptomsOf(this.#compare()), 'WorkloadFailed']) ?? 0, signal)
      over.abort()
    }
    if (test && 'point' in test.plan) this.track(giveUp(test.recoveryMs + test.stepMs + 2 * this.settleMs))
    try {
      const take = (): Promise<unknown> => step.run(cluster, { ...options, signal })
      await (step.names ? operator.withWebhooks(take, signal) : take())
      this.longestStepMs = Math.max(this.longestStepMs, clock.monotonic() - began)
      if (overdueAt !== undefined) this.#noteLateRepair(overdueAt)
    } catch (error) {
      const isIdle = over.signal.aborted
      const problem = isIdle ? 'is still waiting, and the operator is idle' : `failed: ${messageOf(error)}`
      const isTimeout = !isIdle && clock.monotonic() - began >= 0.99 * options.timeoutMs
      throw new CodedError('WorkloadFailed', `Step "${step.description}" ${problem}`, { details: { isTimeout } })
    } finally {
      over.abort()
    }
  }

  async #untilDeleting(names: readonly string[]): Promise<void> {
    const offset = this.events.length
    const isChange = ({ object: { metadata } }: StoredEvent): boolean =>
      names.includes(metadata.name) && Boolean(metadata.deletionTimestamp)
    while (!this.events.slice(offset).some(isChange)) await sleep(this.testbed.clock, 5, this.signal)
  }

  /** False if the state is wrong. A stage that a fault cuts short is not checked. */
  async #checkStage(): Promise<boolean> {
    await this.#injector.afterChange?.()
    await this.#hurry.unlessWanted(this.signal, async (signal) => {
      const { lingerUntil } = this.#options
      const { clock } = this.testbed
      if (lingerUntil?.stage === this.states.length)
        await sleep(clock, Math.max(0, this.#changedAt + lingerUntil.afterMs - clock.monotonic()), signal)
      while ((await this.#checkState(signal)) && (await this.#injector.atRest?.()));
    })
    this.states.push(this.#state())
    return !this.#isWrong
  }

  /** True if the state was compared, and is right. */
  async #checkState(signal: AbortSignal): Promise<boolean> {
    const wasActive = this.#injector.isActive?.() === true
    await this.#untilRest(wasActive, signal)
    if (wasActive) return false
    if (await this.#awaitRepair(signal)) await this.#untilRest(false, signal)
    this.#isRecovering = false
    this.#recordDifferences()
    return !this.#isWrong
  }

  async #untilRest(wasActive: boolean, signal: AbortSignal): Promise<void> {
    const stage = this.states.length
    const deadline = this.testbed.clock.monotonic() + this.testbed.settings.timeoutMs
    this.#outside = undefined
    do this.pausesMs.set(stage, Math.max(this.pausesMs.get(stage) ?? 0, await this.#untilIdle(() => this.#idleMsNeeded(), signal)))
    while (
      (await this.#outliveLastExit()) ||
      (await untilPodsRest(this.testbed, deadline, signal)) ||
      (!wasActive && (await untilKubernetesRests(this.testbed, deadline, signal)))
    )
    if (!wasActive) await this.#readOutside(signal)
  }

  /** Waits for a timer of the operator, which need not be idle meanwhile. True if anything changed. */
  async #awaitRepair(signal: AbortSignal): Promise<boolean> {
    const { clock, observer, settings } = this.testbed
    const differences = this.#compare()
    if (differences.length === 0 || this.faultOffset === undefined || !differences.every(isRepairable)) return false
    const [symptoms, began, lastChange] = [symptomsOf(differences), clock.monotonic(), observer.lastChange]
    const deadline = began + (this.#options.test?.repairMs(symptoms) ?? 0)
    for (let seen = lastChange; clock.monotonic() < deadline; seen = observer.lastChange) {
      await sleep(clock, settings.settleMs, signal)
      if (settings.check) this.#outside = await readOutsideState(this.testbed, settings.check, signal)
      else if (seen === observer.lastChange) continue
      if (symptomsOf(this.#compare()).some((symptom) => symptoms.includes(symptom))) continue
      this.#noteLateRepair(began)
      return true
    }
    return lastChange !== observer.lastChange
  }

  #noteLateRepair(overdueAt: number): void {
    this.lateRepairMs = Math.max(this.lateRepairMs ?? 0, this.testbed.clock.monotonic() - overdueAt)
    this.#isRecovering = true
  }

  /** Work outside the API cannot be observed, so a wrong result is read again until the recovery time is over. */
  async #readOutside(signal: AbortSignal): Promise<void> {
    const { check } = this.testbed.settings
    const { test, settleMs } = this.#options
    for (let waitedMs = 0; check; waitedMs += settleMs) {
      this.#outside = await readOutsideState(this.testbed, check, signal)
      if (!test || waitedMs >= test.recoveryMs + settleMs || !this.#compare().some(isOfCheck)) return
      await this.#untilIdle(() => settleMs, signal)
    }
  }

  /** The wait begins again after each fault that holds the run. */
  async #untilIdle(neededMs: () => number, signal: AbortSignal): Promise<number> {
    for (;;) {
      while (this.#holds.size > 0) await sleep(this.testbed.clock, 5, signal)
      const pauseMs = await untilIdle(this.testbed, neededMs, signal, () => this.#holds.size > 0)
      if (this.#holds.size === 0) return pauseMs
    }
  }

  /** False if the operator has not exited since the last call. It need not be idle meanwhile, as it may write a heartbeat. */
  async #outliveLastExit(): Promise<boolean> {
    const lifeMs = this.#lifeToBeatMs
    if (lifeMs === undefined) return false
    this.#lifeToBeatMs = undefined
    await sleep(this.testbed.clock, this.#options.settleMs + 1.5 * lifeMs, this.signal)
    return true
  }

  /** This is what makes a point cheap: a run moves on as soon as it has the expected state, except around its fault. */
  #idleMsNeeded(): number {
    const { test } = this.#options
    const { settleMs } = this
    if (!test) return settleMs
    if (this.#injector.isActive?.()) return this.testbed.settings.settleMs / 2
    const differences = this.#compare()
    if (differences.length > 0) return settleMs + (differences.some(isRepairable) ? test.recoveryMs : 0)
    const points = this.#points.filter(({ change }) => change === this.changes.length)
    if (this.faultOffset === undefined && points.some((point) => 'request' in point)) return test.dueMs
    return this.#isRecovering || this.#needsCheckpoint() || (points.length > 0 && (this.hasSeveralFaults || this.faultOffset === undefined))
      ? settleMs
      : 0
  }

  #recordDifferences(): void {
    this.compared = { stage: this.states.length, afterMs: this.testbed.clock.monotonic() - this.#changedAt, state: this.#state() }
    this.#isWrong = this.#compare().length > 0
  }

  #compare(): Difference[] {
    return this.#options.test?.oracle.compare(this.states.length, this.#state()) ?? []
  }

  #state(): State {
    const state = this.state()
    return this.#outside ? { ...state, objects: [...state.objects, this.#outside.object] } : state
  }

  #checkInvariants(initial: readonly KubeObject[]): Violation[] {
    const monitor = createMonitor({ invariants: invariantsOf(this.testbed.settings) })
    const inOrder = initial.toSorted((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    for (const object of inOrder) monitor.observe({ type: 'ADDED', object, timeMs: this.began, isInitial: true })
    // Hunt itself releases the leases of a killed operator.
    const events = this.events.slice(this.start?.recording.events.length).filter(({ object }) => object.kind !== 'Lease')
    const violations = [...events.flatMap((event) => monitor.observe(event)), ...monitor.finish()]
    for (const { invariant, objects, message } of violations) this.fail(invariant, `${objects.join(', ')}: ${message}`)
    return violations
  }

  serve(request: ClientRequest, raw: ApiRequest, send: Send): AsyncIterable<ApiFrame> {
    return this.relay(this.#injector, request, raw, send)
  }

  onStart(): void {
    this.#lifeBegan = this.testbed.clock.monotonic()
    this.record('operator', 'Process started')
  }

  /** Exiting on an error is a valid way to recover from a fault, but a crash loop is not. */
  onExit(message: string): void {
    this.record('operator', `Process ${message}`)
    if (this.#isReference) this.#ended.abort(new CodedError('OperatorFailed', `The operator ${message} in a run without faults`))
    this.exits++
    if (this.#injector.isActive?.() || this.#holds.size > 0) return
    this.#lifeToBeatMs = this.testbed.clock.monotonic() - this.#lifeBegan
    if (++this.#loopExits >= exitsMax) this.#ended.abort(new CodedError('OperatorFailed', `The operator is in a crash loop: it ${message}`))
  }

  acted(message: string): void {
    this.faultOffset ??= this.events.length
    this.#isRecovering = true
    this.#lifeBegan = this.testbed.clock.monotonic()
    this.record('fault', message)
  }

  fail(check: string, message: string): void {
    this.failures.push({ check, message })
  }

  async inject(fault: object, requests: RequestSelector): Promise<() => Promise<number>> {
    const { chaos } = this.testbed.cluster
    const { id } = await chaos.inject({ ...fault, requests: { actor: [operatorName], ...requests } })
    this.#faults.add(id)
    return async () => (this.#faults.delete(id) ? chaos.heal(id) : 0)
  }

  track(work: Promise<unknown>): void {
    this.#tracked.push(Promise.allSettled([work]))
  }

  hold(work: Promise<unknown>): void {
    this.#holds.add(work)
    this.track(work.catch((error: unknown) => this.#ended.abort(error)).finally(() => this.#holds.delete(work)))
  }

  hurry(): Promise<void> {
    return this.#hurry.request()
  }
}
