/** One run: reset the cluster, start the operator, run the workload, and check the state before each change and at the end. */
import type { KubeObject } from '../api/meta/object.js'
import type { ApiFrame, ApiRequest } from '../apiserver/protocol.js'
import { joinBytes } from '../base/bytes.js'
import { sleep } from '../base/clock.js'
import { CodedError, codeOf, messageOf } from '../base/errors.js'
import type { RequestSelector } from '../chaos/faults/api.js'
import type { Invariant } from '../chaos/invariants/invariant.js'
import { kubernetesInvariants } from '../chaos/invariants/kubernetes/catalog.js'
import { createMonitor } from '../chaos/invariants/monitor.js'
import type { Plan } from '../chaos/plan/plan.js'
import { createInjector, type Injector, type RunControl } from './injectors.js'
import { concerns } from './observer.js'
import { type OperatorListener, operatorName } from './operator.js'
import type { Settings } from './options.js'
import type { Oracle, State } from './oracle.js'
import type { Change, Write } from './points.js'
import { type ClientRequest, objectId, stableId } from './requests.js'
import { type Testbed, untilIdle } from './testbed.js'
import type { Difference, Failure, HuntPlan, TimelineEntry } from './types.js'
import type { Step } from './workload.js'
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
  /** Absent in a fault-free run. */
  readonly test?: {
    readonly plan: HuntPlan | Plan
    readonly oracle: Oracle
    readonly recoveryMs: number
    /** The longest time that a step took without faults. */
    readonly stepMs: number
    /** How long the run goes on after the workload, before its last check. */
    readonly watchMs: number
  }
}

/** With a fault, these errors are symptoms. Without one, they end the hunt. */
export const symptomCodes = ['WorkloadFailed', 'OperatorFailed', 'NotSettled', 'PlanFailed']
const exitsMax = 5
const overloadAdvice = 'The machine was overloaded, so a time limit may be the cause. Raise --timeout, or use a quieter machine.'
const timelineEntriesMax = 2_000

export class Run implements RunControl, OperatorListener {
  readonly testbed: Testbed
  readonly signal: AbortSignal
  readonly writes: Write[] = []
  readonly changes: Change[] = []
  readonly states: State[] = []
  readonly timeline: TimelineEntry[] = []
  readonly failures: Failure[] = []
  output: readonly string[] = []
  /** The last state that was compared. */
  compared: (Moment & { readonly state: State }) | undefined
  longestPauseMs = 0
  longestStepMs = 0
  /** The number of store events before the fault acted; undefined if it has not. */
  faultOffset: number | undefined
  /** False if a wrong state or a failure stopped it before its last check. */
  isComplete = false
  /** Set if it failed in a way that a slow machine can cause, and the machine was slow. */
  doubt: string | undefined
  exits = 0
  readonly #options: RunOptions
  readonly #injector: Injector
  readonly #ended = new AbortController()
  readonly #faults = new Set<string>()
  readonly #tracked: Promise<unknown>[] = []
  #isWrong = false
  #began = 0
  #changedAt = 0
  /** The exits that count towards a crash loop. */
  #loopExits = 0
  /** The later of the operator's start and the fault. */
  #lifeBegan = 0
  /** How long the operator lived before it last exited, until its successor has outlived that. */
  #lifeToBeatMs: number | undefined
  #isRecovering = false

  constructor(testbed: Testbed, options: RunOptions) {
    this.testbed = testbed
    this.signal = AbortSignal.any([testbed.system.signal, this.#ended.signal])
    this.#options = options
    this.#injector = options.test ? createInjector(options.test.plan, this) : {}
  }

  async execute(): Promise<this> {
    const { cluster, checkpoint, observer, operator, clock } = this.testbed
    await cluster.reset(checkpoint)
    await observer.catchUp()
    observer.clear()
    const initial = observer.objects()
    this.#began = clock.monotonic()
    this.#changedAt = this.#began
    try {
      await operator.start(this)
      await this.#runWorkload()
    } catch (error) {
      this.#fail(this.signal.aborted ? this.signal.reason : error)
    } finally {
      this.#ended.abort()
      await operator.stop()
      await Promise.all(this.#tracked)
    }
    this.output = operator.output
    this.#checkInvariants(initial)
    for (const id of this.#faults) await cluster.chaos.heal(id)
    return this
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
    this.failures.push({ check, message: messageOf(error) })
    if ('steps' in this.testbed.workload) this.#recordDifferences()
  }

  /** Stops at the first wrong state, because a later step could hide it. */
  async #runWorkload(): Promise<void> {
    const { workload, operator } = this.testbed
    if (!(await this.#checkState())) return
    operator.startupWatches ??= operator.watches()
    this.#injector.afterStart?.()
    if ('command' in workload) await runWorkloadCommand(this.testbed, workload.command, this.#beforeCommandWrite.bind(this), this.signal)
    else
      for (const step of workload.steps) {
        if (step.names && this.changes.length > 0 && !(await this.#checkState())) return
        if (step.names) await this.#beginChange(step.description, step.names)
        else this.#record('workload', step.description)
        await this.#runStep(step)
      }
    // The expected state can be a passing one, so the end is checked only when the operator is idle.
    this.#isRecovering = true
    if (!(await this.#checkState()) || !this.#options.test) return
    await this.#injector.afterWorkload?.()
    this.states.pop()
    const { watchMs } = this.#options.test
    await sleep(this.testbed.clock, watchMs, this.signal)
    this.#isRecovering ||= watchMs > 0
    await this.#checkState()
    this.isComplete = true
  }

  /** A command need not make the same writes in every run, so the states between them are not compared. */
  async #beforeCommandWrite(description: string, names: readonly string[]): Promise<void> {
    await this.#injector.afterChange?.()
    if (this.changes.length > 0) await untilIdle(this.testbed, () => this.testbed.settings.settleMs, this.signal)
    await this.#beginChange(description, names)
  }

  async #beginChange(description: string, names: readonly string[]): Promise<void> {
    await this.#injector.beforeChange?.()
    this.#changedAt = this.testbed.clock.monotonic()
    this.changes.push({ description, names, offset: this.testbed.observer.events.length })
    this.#record('workload', `Change ${this.changes.length}: ${description}`)
  }

  /** With a fault, a step fails as soon as the operator has had its time to recover, which is long before the step's timeout. */
  async #runStep(step: Step): Promise<void> {
    const { cluster, clock, settings } = this.testbed
    const { test, settleMs } = this.#options
    const began = clock.monotonic()
    const options = { ...step.options, timeoutMs: step.options?.timeoutMs ?? settings.timeoutMs }
    const over = new AbortController()
    const signal = AbortSignal.any([this.signal, over.signal])
    if (test && 'point' in test.plan)
      this.track(untilIdle(this.testbed, () => test.recoveryMs + test.stepMs + 2 * settleMs, signal).then(() => over.abort()))
    try {
      await step.run(cluster, { ...options, signal })
      this.longestStepMs = Math.max(this.longestStepMs, clock.monotonic() - began)
    } catch (error) {
      const isIdle = over.signal.aborted
      const problem = isIdle ? 'is still waiting, and the operator is idle' : `failed: ${messageOf(error)}`
      const isTimeout = !isIdle && clock.monotonic() - began >= 0.99 * options.timeoutMs
      throw new CodedError('WorkloadFailed', `Step "${step.description}" ${problem}`, { details: { isTimeout } })
    } finally {
      over.abort()
    }
  }

  async #checkState(): Promise<boolean> {
    await this.#injector.afterChange?.()
    const { lingerUntil } = this.#options
    const { clock } = this.testbed
    if (lingerUntil?.stage === this.states.length)
      await sleep(clock, Math.max(0, this.#changedAt + lingerUntil.afterMs - clock.monotonic()), this.signal)
    const wasActive = this.#injector.isActive?.()
    do this.longestPauseMs = Math.max(this.longestPauseMs, await untilIdle(this.testbed, () => this.#idleMsNeeded(), this.signal))
    while (await this.#outliveLastExit())
    if (!wasActive) {
      this.#isRecovering = false
      this.#recordDifferences()
    }
    this.states.push(this.#state())
    return !this.#isWrong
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
    const { test, settleMs } = this.#options
    if (!test) return settleMs
    if (this.#injector.isActive?.()) return this.testbed.settings.settleMs / 2
    if (this.#compare().length > 0) return settleMs + test.recoveryMs
    const point = 'point' in test.plan ? test.plan.point : undefined
    const isFaultDue = point && 'request' in point && point.change === this.changes.length && this.faultOffset === undefined
    return this.#isRecovering || isFaultDue ? settleMs : 0
  }

  #recordDifferences(): void {
    this.compared = { stage: this.states.length, afterMs: this.testbed.clock.monotonic() - this.#changedAt, state: this.#state() }
    this.#isWrong = this.#compare().length > 0
  }

  #compare(): Difference[] {
    return this.#options.test?.oracle.compare(this.states.length, this.#state()) ?? []
  }

  #state(): State {
    const { observer } = this.testbed
    const { events } = observer
    const late = new Set(
      events.slice(this.faultOffset ?? events.length).flatMap(({ type, object }) => (type === 'ADDED' ? object.metadata.uid : [])),
    )
    const deleted = events.filter(({ type, object }) => type === 'DELETED' && !late.has(object.metadata.uid))
    return { objects: observer.objects(), deleted: deleted.map(({ object }) => object) }
  }

  #checkInvariants(initial: readonly KubeObject[]): void {
    const monitor = createMonitor({ invariants: invariantsOf(this.testbed.settings) })
    const inOrder = initial.toSorted((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    for (const object of inOrder) monitor.observe({ type: 'ADDED', object, timeMs: this.#began, isInitial: true })
    // Hunt itself releases the leases of a killed operator.
    const events = this.testbed.observer.events.filter(({ object }) => object.kind !== 'Lease')
    for (const { invariant, objects, message } of [...events.flatMap((event) => monitor.observe(event)), ...monitor.finish()])
      this.failures.push({ check: invariant, message: `${objects.join(', ')}: ${message}` })
  }

  #record(source: TimelineEntry['source'], message: string): void {
    if (this.signal.aborted || (source === 'operator' && this.timeline.length >= timelineEntriesMax)) return
    this.timeline.push({ atMs: Math.round(this.testbed.clock.monotonic() - this.#began), source, message })
  }

  async *serve(request: ClientRequest, raw: ApiRequest, send: (raw: ApiRequest) => AsyncIterable<ApiFrame>): AsyncGenerator<ApiFrame> {
    yield* request.isWrite ? await this.#write(request, () => collect(send(raw))) : send(raw)
  }

  async #write(request: ClientRequest, send: () => Promise<ApiFrame[]>): Promise<ApiFrame[]> {
    const { observer, read } = this.testbed
    const change = this.changes.length
    await this.#injector.beforeWrite?.(request)
    const offset = observer.events.length
    const frames = await send()
    await observer.catchUp()
    this.signal.throwIfAborted()
    const status = frames[0] && 'head' in frames[0] ? frames[0].head.status : 500
    // The uid of a created object is plain text in JSON, protobuf and CBOR responses alike.
    const body = request.name ? '' : new TextDecoder().decode(joinBytes(frames.flatMap((frame) => ('bytes' in frame ? [frame.bytes] : []))))
    const isOwn = ({ metadata }: KubeObject): boolean => request.verb !== 'create' || !body || body.includes(metadata.uid ?? '')
    const event = status < 300 ? observer.events.slice(offset).find((one) => concerns(request, one) && isOwn(one.object)) : undefined
    const object = event ? objectId(event.object.metadata) : request.object
    if (event && read(event.object)) this.writes.push({ change, request, object: stableId(event.object) })
    if ((event && read(event.object)) || status >= 300) this.#record('operator', `${request.label}${object && ` ${object}`}: ${status}`)
    await this.#injector.afterWrite?.(request)
    return frames
  }

  onStart(): void {
    this.#lifeBegan = this.testbed.clock.monotonic()
    this.#record('operator', 'Process started')
  }

  /** Exiting on an error is a valid way to recover from a fault, but a crash loop is not. */
  onExit(message: string): void {
    this.#record('operator', `Process ${message}`)
    if (this.#isReference) this.#ended.abort(new CodedError('OperatorFailed', `The operator ${message} in a run without faults`))
    this.exits++
    if (this.#injector.isActive?.()) return
    this.#lifeToBeatMs = this.testbed.clock.monotonic() - this.#lifeBegan
    if (++this.#loopExits >= exitsMax) this.#ended.abort(new CodedError('OperatorFailed', `The operator is in a crash loop: it ${message}`))
  }

  acted(message: string): void {
    this.faultOffset ??= this.testbed.observer.events.length
    this.#isRecovering = true
    this.#lifeBegan = this.testbed.clock.monotonic()
    this.#record('fault', message)
  }

  async inject(fault: object, requests: RequestSelector): Promise<() => Promise<void>> {
    const { chaos } = this.testbed.cluster
    const { id } = await chaos.inject({ ...fault, requests: { actor: [operatorName], ...requests } })
    this.#faults.add(id)
    return async () => {
      if (this.#faults.delete(id)) await chaos.heal(id)
    }
  }

  track(work: Promise<unknown>): void {
    this.#tracked.push(Promise.allSettled([work]))
  }
}

async function collect(frames: AsyncIterable<ApiFrame>): Promise<ApiFrame[]> {
  const all: ApiFrame[] = []
  for await (const frame of frames) all.push(frame)
  return all
}

export const invariantsOf = ({ ignore }: Settings): Invariant[] => kubernetesInvariants.filter(({ name }) => !ignore.includes(name))

/** An operator that retries a forbidden list never settles, and the permission is then the cause to report. */
function referenceRunError(testbed: Testbed, code: string, message: string): CodedError {
  const { forbidden, hasWatched } = testbed.operator
  if (code !== 'NotSettled' || forbidden.size === 0 || hasWatched) return operatorError(testbed, code, message)
  return operatorError(
    testbed,
    'NoWrites',
    'The operator did not start watching, and some of its requests are forbidden. Check its permissions.',
  )
}

/** Adds the evidence that usually explains the problem. */
export function operatorError({ operator: { output, forbidden } }: Testbed, code: string, message: string): CodedError {
  const lines = [
    message,
    ...(forbidden.size > 0 ? [`Forbidden requests: ${[...forbidden].join(', ')}`] : []),
    ...(output.length > 0 ? ["The operator's last output:", ...output.slice(-20).map((line) => `  ${line}`)] : []),
  ]
  return new CodedError(code, lines.join('\n'))
}
