/**
 * A worker in a supervision tree. It starts incarnations, kills those that miss the start timeout, and reports unrequested exits. Its
 * supervisor decides whether to restart it.
 *
 * An on-demand worker is 'running' to its supervisor whether or not it has a thread. Activation and release are not restarts:
 *
 * dormant ─activate→ activating ─ready→ active ─release→ releasing ─exit→ dormant (or activating, if activated meanwhile)
 */
import { assert } from '../../base/assert.js'
import { type ExitReason, type Incarnation, isUnexpected } from '../host.js'
import type { WorkerSpec } from './child-spec.js'
import { type ChildNode, type ChildState, isLive, type SupervisionEvent, type TreeEnvironment, type TreeNode } from './node.js'

/** The longest delay that a timer supports, about 24 days. */
const foreverMs = 2 ** 31 - 1

export class WorkerNode implements ChildNode {
  readonly spec: WorkerSpec
  readonly #environment: TreeEnvironment
  readonly #ended: (exit: ExitReason, ranMs: number) => void
  /** Undefined while it is dormant. */
  incarnation: Incarnation | undefined
  state: ChildState = 'waiting'
  /** Whether it should have a thread while it is 'running'. */
  isWanted: boolean
  /** Its restarts and its last exit since dismissExits(). */
  recent: { readonly restarts: number; readonly lastExit?: ExitReason } = { restarts: 0 }
  /** Whether its last exit was an unexpected crash or a missed start deadline. */
  hasFailedByItself = false
  #starts = 0
  #startedAt = 0
  #isReleasing = false
  #lastExit: ExitReason | undefined
  #stopping: Promise<void> | undefined
  /** Resolves when the worker first becomes ready after start(), however many incarnations that takes. */
  #ready: Promise<void> | undefined
  #settleReady: () => void = () => {}

  /** `ended` is called on every unrequested exit. */
  constructor(spec: WorkerSpec, environment: TreeEnvironment, ended: (exit: ExitReason, ranMs: number) => void) {
    this.spec = spec
    this.#environment = environment
    this.#ended = ended
    this.isWanted = spec.onDemand !== 'dormant'
  }

  get #isDormant(): boolean {
    return this.state === 'running' && !this.incarnation
  }

  #emit(type: SupervisionEvent['type'], reason?: ExitReason): void {
    const { clock, emit } = this.#environment
    emit({ at: clock.now(), type, name: this.spec.start.name, incarnation: this.#starts, ...(reason ? { reason } : {}) })
  }

  start(): Promise<void> {
    assert(!isLive(this), `"${this.spec.start.name}" runs once`)
    this.#ready ??= new Promise((resolve) => {
      this.#settleReady = resolve
    })
    const ready = this.#ready
    if (this.#starts > 0) this.recent = { ...this.recent, restarts: this.recent.restarts + 1 }
    this.#starts++
    this.#startedAt = this.#environment.clock.monotonic()
    this.incarnation = undefined
    if (this.isWanted) {
      this.#launch()
      this.state = 'starting'
      this.#emit('starting')
    } else this.#becameReady()
    return ready
  }

  #becameReady(): void {
    this.state = 'running'
    this.#emit('running')
    this.settle()
  }

  #launch(): void {
    const { clock, host, request } = this.#environment
    const { start, startMs } = this.spec
    const incarnation = host.start(start, request)
    this.incarnation = incarnation
    let isLate = false
    const onStartTimeout = (): void => {
      isLate = true
      incarnation.kill('killed', `not ready within ${startMs} ms`)
    }
    const startTimer = incarnation.deadline?.(startMs, onStartTimeout) ?? clock.after(startMs, onStartTimeout)
    incarnation.ready.then(
      () => {
        startTimer.cancel()
        if (this.incarnation !== incarnation) return
        if (this.state === 'starting') this.#becameReady()
        else if (this.state === 'running') this.#emit('activated')
      },
      () => {},
    )
    void incarnation.exit.then((exit) => {
      startTimer.cancel()
      this.#exited(exit, isLate)
    })
  }

  #exited(exit: ExitReason, isLate: boolean): void {
    const wasReleased = this.#isReleasing && exit.type === 'shutdown' && this.state === 'running'
    this.#isReleasing = false
    if (wasReleased) {
      this.incarnation = undefined
      return this.isWanted ? this.#launch() : this.#emit('dormant')
    }
    this.#emit('ended', exit)
    this.#lastExit = exit
    this.recent = { ...this.recent, lastExit: exit }
    this.hasFailedByItself = isLate || isUnexpected(exit)
    if (this.state === 'stopping') return
    this.state = exit.type === 'shutdown' ? 'stopped' : 'failed'
    this.#ended(exit, this.#environment.clock.monotonic() - this.#startedAt)
  }

  /** Resolves when a running worker's thread is ready or has failed. One that is down gets its thread when it next starts. */
  async activate(): Promise<void> {
    this.isWanted = true
    if (this.#isDormant) this.#launch()
    if (this.#isReleasing) await this.incarnation?.exit
    if (this.state === 'running') await this.incarnation?.ready.catch(() => {})
  }

  release(): void {
    if (!this.spec.onDemand || this.state !== 'running' || !this.incarnation?.isReady || this.#isReleasing) return
    this.isWanted = false
    this.#isReleasing = true
    void this.incarnation.stop(this.#shutdownMs)
  }

  /** Resolves when it is dead. A dormant worker is activated to be killed. */
  async kill(message: string): Promise<void> {
    void this.activate()
    if (this.#isReleasing) await this.incarnation?.exit
    const { incarnation } = this
    incarnation?.kill('killed', message)
    await incarnation?.exit
  }

  dismissExits(): void {
    assert(!this.hasFailedByItself, 'only kills, injected faults and stops are dismissed')
    this.recent = { restarts: 0 }
  }

  settle(): void {
    this.#settleReady()
    this.#ready = undefined
  }

  stop(): Promise<void> {
    if (!isLive(this)) {
      this.state = 'stopped'
      this.settle()
      return Promise.resolve()
    }
    this.#stopping ??= this.#stop().finally(() => {
      this.#stopping = undefined
    })
    return this.#stopping
  }

  get #shutdownMs(): number {
    return typeof this.spec.shutdownMs === 'number' ? this.spec.shutdownMs : foreverMs
  }

  async #stop(): Promise<void> {
    this.state = 'stopping'
    if (this.spec.shutdownMs === 'brutal-kill') {
      this.incarnation?.kill('killed', 'killed to stop')
      await this.incarnation?.exit
    } else await this.incarnation?.stop(this.#shutdownMs)
    this.state = 'stopped'
    this.settle()
  }

  tree(): TreeNode {
    return {
      name: this.spec.start.name,
      type: 'worker',
      role: this.spec.start.role,
      state: this.state,
      incarnation: this.#starts,
      restarts: Math.max(0, this.#starts - 1),
      ...(this.#isDormant ? { dormant: true } : {}),
      ...(this.#lastExit ? { lastExit: this.#lastExit } : {}),
      children: [],
    }
  }
}
