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
import { explainRun } from './causes.js'
import type { RunCheckpoint } from './checkpoints.js'
import { createInjector, type PlanInjector, pointsOf } from './faults/catalog.js'
import type { RunControl } from './faults/fault.js'
import { Hurry } from './hurry.js'
import type { StoredEvent } from './observer.js'
import { type OperatorListener, operatorName } from './operator.js'
import type { Settings } from './options.js'
import type { State } from './oracle.js'
import { resetOutsideState } from './outside-state.js'
import type { Recording } from './recording.js'
import type { ClientRequest } from './requests.js'
import { referenceRunError, symptomCodes } from './run-errors.js'
import { RunLog, type Send } from './run-log.js'
import type { RunOptions } from './run-options.js'
import { runStep } from './run-step.js'
import { StateChecker } from './state-checker.js'
import type { Testbed } from './testbed.js'
import type { Effect, Failure, Point } from './types.js'
import { type Step, stepsFrom } from './workload.js'
import { runWorkloadCommand } from './workload-command.js'

const exitsMax = 5
const overloadAdvice = 'The machine was overloaded, so a time limit may be the cause. Raise --timeout, or use a quieter machine.'

export const invariantsOf = ({ ignore }: Settings): Invariant[] => kubernetesInvariants.filter(({ name }) => !ignore.includes(name))

export class Run extends RunLog implements RunControl, OperatorListener {
  readonly testbed: Testbed
  readonly signal: AbortSignal
  readonly start: RunCheckpoint | undefined
  readonly references: readonly Recording[]
  readonly points: readonly Point[]
  readonly checker: StateChecker
  readonly hasSeveralFaults: boolean
  readonly states: State[] = []
  readonly failures: Failure[] = []
  output: readonly string[] = []
  /** By a Difference's object or a Failure's check. */
  causes = new Map<string, Explanation>()
  /** Whether it left out earlier or later changes. */
  isShortened: boolean
  longestStepMs = 0
  /** False if a wrong state or a failure stopped it before its last check. */
  isComplete = false
  /** Set if it failed in a way that a slow machine can cause, and the machine was slow. */
  doubt: string | undefined
  /** Set only if RunOptions asked for that trial. */
  isRepairedByRestart = false
  exits = 0
  readonly #options: RunOptions
  readonly #injector: PlanInjector
  readonly #ended: AbortController
  readonly #faults = new Set<string>()
  readonly #tracked: Promise<unknown>[] = []
  readonly #hurry = new Hurry()
  /** The exits that count towards a crash loop. */
  #loopExits = 0
  /** The later of the operator's start and the fault. */
  #lifeBegan = 0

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
    this.points = test && 'point' in test.plan ? pointsOf(test.plan) : []
    this.hasSeveralFaults = this.points.length > 1
    this.checker = new StateChecker(this, testbed, options)
    this.#injector = test ? createInjector(test.plan, this) : { effects: () => [] }
  }

  /** Throws 'ResetFailed' if the run could not begin. */
  async execute(): Promise<this> {
    const { cluster, observer, operator } = this.testbed
    await this.#reset()
    this.begin(this.start?.recording)
    const initial = observer.objects()
    this.checker.changedAt = this.began
    try {
      await operator
        .start(this)
        .then(() => this.#runWorkload())
        .catch((error: unknown) => this.#fail(this.signal.aborted ? this.signal.reason : error))
      if (this.checker.isWrong && !this.signal.aborted && this.#options.test?.triesRestart()) await this.#tryRestart()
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
    const differences = (this.checker.isWrong && compared && this.#options.test?.oracle.compare(compared.stage, compared.state)) || []
    if (this.#options.test) this.causes = await explainRun(this.testbed, this.events, { differences, violations })
    return this
  }

  get settleMs(): number {
    return this.#options.test?.settleMsAt(this.states.length) ?? this.#options.settleMs
  }

  get compared(): StateChecker['compared'] {
    return this.checker.compared
  }

  isFaultActive(): boolean {
    return this.#injector.isActive?.() === true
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

  /** What the new process does is no part of the recording, and its failure is no symptom. */
  async #tryRestart(): Promise<void> {
    this.end()
    // The stage that was wrong is checked again.
    this.states.splice(this.compared?.stage ?? 0)
    this.isRepairedByRestart = await this.checker.isRepairedByRestart(this.signal).catch((error: unknown) => {
      if (this.signal.aborted || symptomCodes.includes(codeOf(error) ?? '')) return false
      throw error
    })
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
    this.checker.outside = undefined
    if ('steps' in this.testbed.workload) this.checker.recordDifferences()
  }

  /** Stops at the first wrong state, because a later step could hide it. */
  async #runWorkload(): Promise<void> {
    const { workload, operator } = this.testbed
    // At a checkpoint, the first step checks the state, once the new process has reconciled what it finds.
    if (this.start) this.checker.isRecovering = true
    else if (!(await this.#checkStage())) return
    operator.startupWatches ??= operator.watches()
    this.#injector.afterStart?.()
    if ('command' in workload) await runWorkloadCommand(this.testbed, workload.command, this.#beforeCommandWrite.bind(this), this.signal)
    else for (const step of stepsFrom(workload.steps, this.start?.change)) if (!(await this.#takeStep(step))) return
    // The expected state can be a passing one, so the end is checked only when the operator is idle.
    this.checker.isRecovering = true
    this.#hurry.end()
    if (!(await this.#checkStage())) return
    if (this.#isReference && this.checker.outside?.problem)
      throw new CodedError(
        'CheckFailed',
        this.testbed.observer.secrets.mask(`At the end of a run without faults: ${this.checker.outside.problem}`),
      )
    if (!this.#options.test) return
    await this.#injector.afterWorkload?.()
    this.states.pop()
    const { watchMs } = this.#options.test
    await sleep(this.testbed.clock, watchMs, this.signal)
    this.checker.isRecovering ||= watchMs > 0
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
    if (this.needsCheckpoint()) await this.#saveCheckpoint()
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
    if (!this.#options.test?.isShort || this.checker.isRecovering || this.compared?.stage !== this.states.length - 1) return false
    return !this.isFaultActive() && this.effects.every(({ measured }) => measured > 0)
  }

  needsCheckpoint(): boolean {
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
      do await this.checker.untilIdle(() => this.testbed.settings.settleMs, this.signal)
      while (!this.isFaultActive() && (await this.#injector.atRest?.()))
    await this.#beginChange(description, names)
    await this.testbed.operator.withWebhooks(async () => {}, this.signal)
  }

  async #beginChange(description: string, names: readonly string[]): Promise<void> {
    await this.#injector.beforeChange?.()
    this.checker.changedAt = this.testbed.clock.monotonic()
    this.changes.push({ description, names, offset: this.events.length })
    this.record('workload', `Change ${this.changes.length}: ${description}`)
  }

  async #runStep(step: Step, signal: AbortSignal): Promise<void> {
    this.longestStepMs = Math.max(this.longestStepMs, await runStep(step, this, this.#options.test, signal))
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
        await sleep(clock, Math.max(0, this.checker.changedAt + lingerUntil.afterMs - clock.monotonic()), signal)
      while ((await this.checker.check(signal)) && (await this.#injector.atRest?.()));
    })
    this.states.push(this.checker.state())
    return !this.checker.isWrong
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
    if (this.isFaultActive() || this.checker.holds.size > 0) return
    this.checker.lifeToBeatMs = this.testbed.clock.monotonic() - this.#lifeBegan
    if (++this.#loopExits >= exitsMax) this.#ended.abort(new CodedError('OperatorFailed', `The operator is in a crash loop: it ${message}`))
  }

  acted(message: string): void {
    this.faultOffset ??= this.events.length
    this.checker.isRecovering = true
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
    this.checker.holds.add(work)
    this.track(work.catch((error: unknown) => this.#ended.abort(error)).finally(() => this.checker.holds.delete(work)))
  }

  hurry(): Promise<void> {
    this.detour('skip')
    return this.#hurry.request()
  }
}
