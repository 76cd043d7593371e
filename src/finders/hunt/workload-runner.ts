/** Takes a run through its workload: it makes each change, calls the fault's hooks, and checks the state before each change and at the end. */
import { sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import type { PlanInjector } from './faults/catalog.js'
import { Hurry } from './hurry.js'
import type { StoredEvent } from './observer.js'
import type { State } from './oracle.js'
import type { RunLog } from './run-log.js'
import { isReference, type RunOptions } from './run-options.js'
import { runStep, type StepRun } from './run-step.js'
import type { StateChecker } from './state-checker.js'
import type { Testbed } from './testbed.js'
import { type Step, stepsFrom } from './workload.js'
import { runWorkloadCommand } from './workload-command.js'

interface WorkloadRun extends StepRun, Pick<RunLog, 'changes' | 'events' | 'record' | 'snapshot'> {
  readonly signal: AbortSignal
  /** Receives the state at the end of each stage. */
  readonly states: State[]
  isFaultActive(): boolean
  needsCheckpoint(): boolean
}

export class WorkloadRunner {
  readonly hurry = new Hurry()
  /** Whether it left out earlier or later changes. */
  isShortened: boolean
  longestStepMs = 0
  /** The latest step that began, and whether it has yet to return. */
  step: Step | undefined
  isInStep = false
  /** False if a wrong state or a failure stopped it before its last check. */
  isComplete = false
  readonly #run: WorkloadRun
  readonly #testbed: Testbed
  readonly #checker: StateChecker
  readonly #signal: AbortSignal
  readonly #injector: PlanInjector
  readonly #options: RunOptions

  constructor(run: WorkloadRun, injector: PlanInjector, options: RunOptions) {
    this.#run = run
    this.#testbed = run.testbed
    this.#checker = run.checker
    this.#signal = run.signal
    this.#injector = injector
    this.#options = options
    this.isShortened = options.start !== undefined
  }

  /** Stops at the first wrong state, because a later step could hide it. */
  async run(): Promise<void> {
    const { workload, operator } = this.#testbed
    // At a checkpoint, the first step checks the state, once the new process has reconciled what it finds.
    if (this.#options.start) this.#checker.isRecovering = true
    else if (!(await this.#checkStage())) return
    operator.startupWatches ??= operator.watches()
    this.#injector.afterStart?.()
    if ('command' in workload) await runWorkloadCommand(this.#testbed, workload.command, this.#beforeCommandWrite.bind(this), this.#signal)
    else for (const step of stepsFrom(workload.steps, this.#options.start?.change)) if (!(await this.#takeStep(step))) return
    // The expected state can be a passing one, so the end is checked only when the operator is idle.
    this.#checker.isRecovering = true
    this.hurry.end()
    if (!(await this.#checkStage())) return
    if (isReference(this.#options) && this.#checker.outside?.problem)
      throw new CodedError(
        'CheckFailed',
        this.#testbed.observer.secrets.mask(`At the end of a run without faults: ${this.#checker.outside.problem}`),
      )
    if (!this.#options.test) return
    await this.#injector.afterWorkload?.()
    const { watchMs, harmless } = this.#options.test
    if (await this.#checkAgain(watchMs)) for (const key of this.#checker.harmless) harmless.add(key)
    this.isComplete = true
  }

  /** Checks the last stage once more, after this time. */
  async #checkAgain(watchMs: number): Promise<boolean> {
    this.#run.states.pop()
    await sleep(this.#testbed.clock, watchMs, this.#signal)
    this.#checker.isRecovering ||= watchMs > 0
    return this.#checkStage()
  }

  /** False if the run ends before the step: the state is wrong, or a short run has converged. */
  async #takeStep(step: Step): Promise<boolean> {
    if (!step.names) {
      await this.hurry.unlessWanted(this.#signal, (signal) => {
        this.#run.record('step', step.description)
        return this.#runStep(step, signal)
      })
      return true
    }
    if (this.#run.changes.length > 0 && !(await this.#checkStage())) return false
    if (this.#hasConverged()) {
      this.isShortened = true
      if (this.#options.test?.watchMs) await this.#checkAgain(this.#options.test.watchMs)
      this.isComplete = true
      return false
    }
    if (this.#run.needsCheckpoint()) await this.#saveCheckpoint()
    await this.#beginChange(step.description, step.names)
    const release = this.hurry.beginChange()
    // A deletion may wait for the operator, whose write is held until the deletion is stored.
    if (release) this.#run.track(this.#untilDeleting(step.names).finally(release))
    await this.#runStep(step, this.#signal)
    release?.()
    this.#injector.afterStep?.()
    return true
  }

  /** The fault has had its effect and is over, and since then the idle operator's state was compared and right. */
  #hasConverged(): boolean {
    if (!this.#options.test?.isShort || this.#checker.isRecovering || this.#checker.compared?.stage !== this.#run.states.length - 1)
      return false
    // Only the later changes can show that a difference has no effect.
    if ([...this.#checker.harmless].some((key) => !this.#options.test?.harmless.has(key))) return false
    return !this.#run.isFaultActive() && this.#injector.effects().every(({ measured }) => measured > 0)
  }

  async #saveCheckpoint(): Promise<void> {
    const { observer, settings } = this.#testbed
    const { lastChange } = observer
    const cluster = await this.#testbed.cluster.checkpoint({ timeoutMs: settings.resetTimeoutMs, signal: this.#signal })
    await observer.catchUp()
    if (observer.lastChange !== lastChange || this.#run.faultOffset !== undefined) return
    const states = this.#run.states.slice(0, -1)
    this.#options.checkpoints?.add({ change: this.#run.changes.length + 1, cluster, recording: this.#run.snapshot(), states })
  }

  /** A command need not make the same writes in every run, so the states between them are not compared. */
  async #beforeCommandWrite(description: string, names: readonly string[]): Promise<void> {
    await this.#injector.afterChange?.()
    if (this.#run.changes.length > 0)
      do await this.#checker.untilIdle(() => this.#testbed.settings.settleMs, this.#signal)
      while (!this.#run.isFaultActive() && (await this.#injector.atRest?.()))
    await this.#beginChange(description, names)
    await this.#testbed.operator.withWebhooks(async () => {}, this.#signal)
  }

  async #beginChange(description: string, names: readonly string[]): Promise<void> {
    await this.#injector.beforeChange?.()
    this.#checker.changedAt = this.#testbed.clock.monotonic()
    this.#run.changes.push({ description, names, offset: this.#run.events.length })
    this.#run.record('change', `Change ${this.#run.changes.length}: ${description}`)
  }

  async #runStep(step: Step, signal: AbortSignal): Promise<void> {
    this.step = step
    this.isInStep = true
    this.longestStepMs = Math.max(this.longestStepMs, await runStep(step, this.#run, this.#options.test, signal))
    this.isInStep = false
  }

  async #untilDeleting(names: readonly string[]): Promise<void> {
    const offset = this.#run.events.length
    const isChange = ({ object: { metadata } }: StoredEvent): boolean =>
      names.includes(metadata.name) && Boolean(metadata.deletionTimestamp)
    while (!this.#run.events.slice(offset).some(isChange)) await sleep(this.#testbed.clock, 5, this.#signal)
  }

  /** False if the state is wrong. A stage that a fault cuts short is not checked. */
  async #checkStage(): Promise<boolean> {
    await this.#injector.afterChange?.()
    await this.hurry.unlessWanted(this.#signal, async (signal) => {
      const { lingerUntil } = this.#options
      const { clock } = this.#testbed
      if (lingerUntil?.stage === this.#run.states.length)
        await sleep(clock, Math.max(0, this.#checker.changedAt + lingerUntil.afterMs - clock.monotonic()), signal)
      while ((await this.#checker.check(signal)) && (await this.#injector.atRest?.()));
    })
    this.#run.states.push(this.#checker.state())
    return !this.#checker.isWrong
  }
}
