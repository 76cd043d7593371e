/** One run: reset the cluster, start the operator, run the workload and record what fails. Faults act through it. */

import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { FaultInput } from '../../faults/plan/plan-input.js'
import type { RequestSelector } from '../../faults/types/api.js'
import type { Diagnostics } from '../../faults/verdicts/diagnostics/types.js'
import type { ApiFrame, ApiRequest } from '../../kubernetes/apiserver/protocol.js'
import type { Explanation } from '../../kubernetes/why/explanation.js'
import { explainRun } from './causes.js'
import type { RunCheckpoint } from './checkpoints.js'
import { createInjector, type PlanInjector, pointsOf } from './faults/catalog.js'
import type { RunControl } from './faults/fault.js'
import { violationsOf } from './invariants.js'
import { inOrderOfCause, type Judgement, judge } from './judgement.js'
import { type OperatorListener, operatorName } from './operator.js'
import type { Oracle, State } from './oracle.js'
import { resetOutsideState } from './outside-state.js'
import type { Call, Recording } from './recording.js'
import type { ClientRequest } from './requests.js'
import { operatorError, referenceRunError, symptomCodes, throwWithDiagnostics } from './run-errors.js'
import { RunLog, requestsMax, type Send } from './run-log.js'
import { isReference, type RunOptions } from './run-options.js'
import { stillWaiting } from './run-step.js'
import { CallLog, repeatsMax } from './service/call-log.js'
import { adviceOnService, checkService } from './service/health.js'
import { StateChecker } from './state-checker.js'
import type { Testbed } from './testbed.js'
import type { Effect, Evidence, Failure, Point } from './types.js'
import { WorkloadRunner } from './workload-runner.js'

const exitsMax = 5
const overloadAdvice = 'The machine was overloaded, so a time limit may be the cause. Raise --timeout, or use a quieter machine.'

export class Run extends RunLog implements RunControl, OperatorListener {
  readonly testbed: Testbed
  readonly signal: AbortSignal
  readonly start: RunCheckpoint | undefined
  readonly references: readonly Recording[]
  readonly points: readonly Point[]
  readonly checker: StateChecker
  readonly workload: WorkloadRunner
  readonly hasSeveralFaults: boolean
  readonly states: State[] = []
  readonly failures: Failure[] = []
  output: readonly string[] = []
  /** Set if the run failed. */
  diagnostics: Diagnostics | undefined
  /** By a Difference's object or a Failure's check. */
  causes = new Map<string, Explanation>()
  /** Set if it failed in a way that a slow machine can cause, and the machine was slow. */
  doubt: string | undefined
  /** Set only if RunOptions asked for that trial. */
  isRepairedByRestart = false
  /** The last request or call that a fault made fail, unless the operator has sent another with its label since. */
  unretried: string | undefined
  exits = 0
  readonly #options: RunOptions
  readonly #injector: PlanInjector
  readonly #callLog: CallLog | undefined
  readonly #ended: AbortController
  readonly #faults = new Set<string>()
  readonly #tracked: Promise<unknown>[] = []
  /** The exits that count towards a crash loop. */
  #loopExits = 0
  /** The later of the operator's start and the fault. */
  #lifeBegan = 0
  #lastError: ClientRequest | Call | undefined

  constructor(testbed: Testbed, options: RunOptions) {
    const ended = new AbortController()
    const signal = AbortSignal.any([testbed.system.signal, ended.signal])
    super(testbed, signal)
    const { test } = options
    this.testbed = testbed
    this.signal = signal
    this.start = options.start
    this.states.push(...(this.start?.states ?? []))
    this.references = test?.references ?? []
    this.#ended = ended
    this.#options = options
    this.points = test && 'point' in test.plan ? pointsOf(test.plan) : []
    this.hasSeveralFaults = this.points.length > 1
    this.#callLog = testbed.service && new CallLog(this, testbed.service, testbed.observer.secrets)
    this.checker = new StateChecker(this, testbed, options)
    this.#injector = test ? createInjector(test.plan, this) : { effects: () => [] }
    this.workload = new WorkloadRunner(this, this.#injector, options)
  }

  /** Throws 'ResetFailed' if the run could not begin. */
  async execute(): Promise<this> {
    const { cluster, observer, operator, service } = this.testbed
    observer.recorder.stop()
    await this.#reset()
    observer.restartRecorder()
    this.begin(this.start?.recording)
    const initial = observer.objects()
    this.checker.changedAt = this.began
    if (this.#callLog) service?.handle(this.#callLog.serve.bind(this.#callLog, this.#injector), this.signal)
    try {
      await operator
        .start(this)
        .then(() => this.workload.run())
        .then(() => this.#checkCalls())
        .catch((error: unknown) => this.#fail(this.signal.aborted ? this.signal.reason : error))
        .catch((error: unknown) => throwWithDiagnostics(this.testbed, error))
      if (this.checker.isWrong) this.diagnostics = await observer.recorder.collect()
      this.unretried = this.#findUnretried()
      if (this.checker.isWrong && !this.signal.aborted && this.#options.test?.triesRestart(this.unretried !== undefined))
        await this.#tryRestart()
    } finally {
      this.#ended.abort()
      this.workload.hurry.end()
      await operator.stop()
      await Promise.all(this.#tracked)
    }
    checkService(this.testbed)
    this.end()
    this.output = operator.output
    const violations = violationsOf(this.testbed.settings, initial, this.began, this.events.slice(this.start?.recording.events.length))
    for (const { invariant, objects, message } of violations) this.fail(invariant, `${objects.join(', ')}: ${message}`)
    for (const id of this.#faults) await cluster.chaos.heal(id)
    if (this.failures.length > 0) this.diagnostics ??= await observer.recorder.collect()
    const { test } = this.#options
    const differences = test && this.checker.isWrong ? this.judge(test.oracle).differences : []
    if (test) this.causes = await explainRun(this.testbed, this.events, { differences, violations })
    return this
  }

  /** What is wrong with the last state that was compared, with the cause first. */
  judge(oracle: Oracle): Judgement {
    const compared = this.compared
    const reference = this.references[0]
    if (!compared || !reference) return { differences: [], symptoms: [] }
    const { differences, symptoms } = judge(this, this.testbed.read, oracle, compared)
    return { differences: inOrderOfCause(differences, symptoms, this, reference), symptoms }
  }

  /** What is wrong now, while the run waits for a repair. */
  evidenceSoFar(): Evidence {
    const { step, isInStep } = this.workload
    const [reference] = this.references
    const differences = this.checker.compare()
    return {
      differences: reference ? inOrderOfCause(differences, this.checker.symptoms(), this, reference) : differences,
      failures: step && isInStep ? [{ check: 'WorkloadFailed', message: stillWaiting(step) }] : [],
      steps: this.changes.map(({ description }) => description),
      timeline: [...this.timeline],
      output: this.testbed.operator.output,
    }
  }

  get settleMs(): number {
    return this.#options.test?.settleMsAt(this.states.length) ?? this.#options.settleMs
  }

  pauseMsIn(change?: number): number {
    return this.#options.test?.pauseMsIn(change) ?? 0
  }

  get compared(): StateChecker['compared'] {
    return this.checker.compared
  }

  isFaultActive(): boolean {
    return this.#injector.isActive?.() === true
  }

  needsCheckpoint(): boolean {
    return this.faultOffset === undefined && this.#options.checkpoints?.lacks(this.changes.length + 1) === true
  }

  get effects(): Effect[] {
    return this.#injector.effects()
  }

  async #reset(): Promise<void> {
    const { cluster, checkpoint, observer, settings, service } = this.testbed
    try {
      const resetting = cluster.reset(this.start?.cluster ?? checkpoint, { timeoutMs: settings.resetTimeoutMs })
      const parts = [resetting, service?.restart(this.signal)]
      // After a failure of one, the other must end before the next attempt begins.
      await Promise.allSettled(parts).then(() => Promise.all(parts))
      await resetOutsideState(this.testbed, this.signal)
      await observer.catchUp()
    } catch (error) {
      if (this.signal.aborted) throw error
      const message = `Cannot reset before a run (--reset-timeout sets the limit): ${messageOf(error)}`
      throw new CodedError('ResetFailed', observer.secrets.mask(message))
    }
  }

  /** An operator that ignores the service's address may be calling the real service instead. */
  #checkCalls(): void {
    const advice = adviceOnService(this.testbed, this)
    if (isReference(this.#options) && this.calls.length === 0 && advice.length > 0)
      throw operatorError(this.testbed, 'NoWrites', advice.join('\n'))
  }

  #findUnretried(): string | undefined {
    const failed = this.#lastError
    const all = [...this.requests.map(({ request }) => request), ...this.calls]
    // A later attempt may be missing from a recording that is full.
    if (this.requests.length >= requestsMax || this.calls.length >= repeatsMax) return undefined
    return failed && all.findLast(({ label }) => label === failed.label) === failed ? failed.label : undefined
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

  #fail(error: unknown): void {
    const check = codeOf(error) ?? ''
    if (!symptomCodes.includes(check)) throw error
    checkService(this.testbed)
    const { isTimeout = false, cause } = ((error as CodedError).details ?? {}) as { isTimeout?: boolean; cause?: string }
    if (isTimeout && this.testbed.operator.isStarved()) this.doubt = overloadAdvice
    if (isReference(this.#options))
      throw referenceRunError(
        this.testbed,
        check,
        [messageOf(error), this.doubt ?? [], adviceOnService(this.testbed, this)].flat().join('\n'),
      )
    this.failures.push({ check, ...(cause && { cause }), message: messageOf(error) })
    // The outside state is that of an earlier stage.
    this.checker.outside = undefined
    if ('steps' in this.testbed.workload) this.checker.recordDifferences()
  }

  serve(request: ClientRequest, raw: ApiRequest, send: Send): AsyncIterable<ApiFrame> {
    return this.relay(this.#injector, request, raw, send)
  }

  serviceWrites(): number {
    return this.#callLog?.progress ?? 0
  }

  onStart(): void {
    this.#lifeBegan = this.testbed.clock.monotonic()
    this.record('start', 'Process started')
  }

  /** Exiting on an error is a valid way to recover from a fault, but a crash loop is not. */
  onExit(message: string): void {
    this.record('exit', `Process ${message}`)
    if (isReference(this.#options)) this.#ended.abort(new CodedError('OperatorFailed', `The operator ${message} in a run without faults`))
    this.exits++
    if (this.testbed.hidden.hides('exit-under-fault', message, this.isFaultActive() || this.checker.holds.size > 0)) return
    this.checker.lifeToBeatMs = this.testbed.clock.monotonic() - this.#lifeBegan
    if (++this.#loopExits >= exitsMax) this.#ended.abort(new CodedError('OperatorFailed', `The operator is in a crash loop: it ${message}`))
  }

  acted(message: string): void {
    this.faultOffset ??= this.events.length
    this.checker.isRecovering = true
    this.#lifeBegan = this.testbed.clock.monotonic()
    this.record('fault', message)
  }

  noteError(failed: ClientRequest | Call): void {
    this.#lastError = failed
  }

  fail(check: string, message: string): void {
    this.failures.push({ check, message })
  }

  async inject(fault: object, requests: RequestSelector): Promise<() => Promise<number>> {
    const { chaos } = this.testbed.cluster
    const { id } = await chaos.inject({ ...fault, requests: { actor: [operatorName], ...requests } } as FaultInput)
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
    return this.workload.hurry.request()
  }
}
