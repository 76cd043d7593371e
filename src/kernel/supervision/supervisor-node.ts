/**
 * A supervisor in a supervision tree. Every start and restart is a plan: stop some children, wait, then start them. Plans that share a
 * child never run concurrently: the newer plan aborts the older one and inherits its remaining children.
 *
 * When a child exits, the supervisor does one of the following:
 * - If the child is not to be restarted, it checks for auto-shutdown.
 * - Within the restart intensity, it runs a plan after the backoff.
 * - Beyond the intensity, with 'escalate', it stops all children and reports a failure to its parent.
 * - Beyond the intensity, with 'degrade', it runs a plan after the retry backoff. The child recovers once it has run for one period.
 */
import { assert } from '../../base/assert.js'
import { type Clock, sleep, type Timer } from '../../base/clock.js'
import type { ExitReason } from '../host.js'
import { type ChildSpec, degradedRetry, nameOf, type SupervisorSpec } from './child-spec.js'
import {
  type ChildNode,
  type ChildState,
  type Degradation,
  isLive,
  type SupervisionEvent,
  type TreeEnvironment,
  type TreeNode,
} from './node.js'
import { type BackoffCounter, createBackoff, createRestartWindow, type RestartWindow } from './restart-window.js'
import { planRestart } from './strategy.js'
import { WorkerNode } from './worker-node.js'

/** A child and its supervisor's bookkeeping for it. */
export interface Entry {
  readonly node: WorkerNode | SupervisorNode
  readonly backoff: BackoffCounter
  readonly retry: BackoffCounter
  /** Added at run time. */
  readonly dynamic: boolean
  /** Stopped on request: only restartChild() starts it again. */
  held: boolean
  degraded: Degradation | undefined
  probation: Timer | undefined
}

interface Plan {
  /** The children that the plan has yet to start. */
  readonly left: Set<Entry>
  readonly abort: AbortController
}

/** Callbacks to a supervisor's parent. */
export interface SupervisorParent {
  /** The supervisor exited without being asked to. */
  ended(exit: ExitReason, ranMs: number): void
  /** Set only for the root, which calls it when it gives up on a child. */
  gaveUp?(reason: ExitReason): void
}

export class SupervisorNode implements ChildNode {
  readonly spec: SupervisorSpec
  readonly #environment: TreeEnvironment
  readonly #clock: Clock
  readonly #parent: SupervisorParent
  readonly #degrades: boolean
  readonly entries: Entry[] = []
  state: ChildState = 'waiting'
  readonly #plans = new Set<Plan>()
  #window: RestartWindow
  #restarts = 0
  #starts = 0
  #startedAt = 0
  /** True unless the supervisor is starting or running. While it is true, no child is restarted. */
  #isDown = true
  #shuttingDown: Promise<void> | undefined
  #stopRequested = false
  #ready: Promise<void> | undefined
  #settleReady: () => void = () => {}

  constructor(spec: SupervisorSpec, environment: TreeEnvironment, parent: SupervisorParent) {
    this.spec = spec
    this.#environment = environment
    this.#clock = environment.clock
    this.#parent = parent
    this.#degrades = parent.gaveUp !== undefined || spec.onGiveUp === 'degrade'
    this.#window = createRestartWindow(spec)
    for (const child of spec.children) this.#add(child, false)
  }

  #add(spec: ChildSpec, dynamic: boolean): Entry {
    const ended = (exit: ExitReason, ranMs: number) => this.#childExited(entry, exit, ranMs)
    const entry: Entry = {
      node:
        spec.type === 'worker' ? new WorkerNode(spec, this.#environment, ended) : new SupervisorNode(spec, this.#environment, { ended }),
      backoff: createBackoff(this.spec.backoff, this.#environment.random),
      retry: createBackoff(this.spec.degradedRetry ?? degradedRetry, this.#environment.random),
      dynamic,
      held: false,
      degraded: undefined,
      probation: undefined,
    }
    this.entries.push(entry)
    return entry
  }

  #emit(event: Omit<SupervisionEvent, 'at'>): void {
    this.#environment.emit({ at: this.#clock.now(), ...event })
  }

  // Starting and stopping.

  start(): Promise<void> {
    this.#ready ??= new Promise((resolve) => {
      this.#settleReady = resolve
    })
    const ready = this.#ready
    this.#isDown = false
    this.#stopRequested = false
    this.#starts++
    this.#startedAt = this.#clock.monotonic()
    this.#window = createRestartWindow(this.spec)
    this.state = 'starting'
    void this.#runPlan(this.entries, 0, 'waiting')
    return ready
  }

  settle(): void {
    this.#settleReady()
    this.#ready = undefined
  }

  /** Runs a plan: stops the live children, waits, then starts them all. Resolves when they are ready or a newer plan takes over. */
  async #runPlan(children: readonly Entry[], delayMs: number, interimState: ChildState): Promise<void> {
    const left = new Set(children)
    for (const plan of this.#plans) {
      if (![...plan.left].some((entry) => left.has(entry))) continue
      for (const entry of plan.left) left.add(entry)
      plan.abort.abort()
      this.#plans.delete(plan)
    }
    const plan: Plan = { left, abort: new AbortController() }
    this.#plans.add(plan)
    await this.#runSteps(plan, delayMs, interimState)
    if (this.#plans.delete(plan)) this.#checkReady()
  }

  /** Marks the supervisor as ready once every child is running, degraded or permanently down. */
  #checkReady(): void {
    const settled = ({ degraded, node: { state } }: Entry) =>
      degraded || state === 'degraded' || state === 'running' || state === 'stopped' || state === 'failed'
    if (this.state !== 'starting' || !this.entries.every(settled)) return
    this.state = 'running'
    this.settle()
  }

  async #runSteps({ left, abort: { signal } }: Plan, delayMs: number, interimState: ChildState): Promise<void> {
    const ordered = this.entries.filter((entry) => left.has(entry))
    for (const { node } of [...ordered].reverse()) {
      if (isLive(node)) await node.stop()
      if (signal.aborted) return
    }
    for (const { node, held } of ordered) if (!held) node.state = interimState
    if (delayMs > 0) await sleep(this.#clock, delayMs, signal).catch(() => {})
    if (signal.aborted) return
    if (this.spec.order === 'parallel') {
      left.clear()
      await Promise.all(ordered.map((entry) => this.#startChild(entry)))
      return
    }
    for (const entry of ordered) {
      left.delete(entry)
      await this.#startChild(entry)
      if (signal.aborted) return
    }
  }

  async #startChild(entry: Entry): Promise<void> {
    if (entry.held || !this.entries.includes(entry)) return
    const { degraded, node } = entry
    if (degraded) {
      entry.degraded = { ...degraded, retries: degraded.retries + 1 }
      this.#emit({ type: 'retrying', name: nameOf(node.spec), supervisor: this.spec.name })
    }
    await node.start()
    if (!degraded || node.state === 'stopped' || node.state === 'failed' || node.state === 'degraded') return
    entry.probation?.cancel()
    entry.probation = this.#clock.after(this.spec.periodMs, () => this.#recovered(entry))
  }

  #recovered(entry: Entry): void {
    if (!entry.degraded || this.#isDown) return
    entry.degraded = undefined
    this.#emit({ type: 'recovered', name: nameOf(entry.node.spec), supervisor: this.spec.name })
  }

  stop(): Promise<void> {
    this.#stopRequested = true
    if (this.state === 'stopped' || this.state === 'waiting') return Promise.resolve()
    return this.#shutDown().then(() => {
      if (this.state === 'stopped') return
      this.state = 'stopped'
      this.#emit({ type: 'stopped', name: this.spec.name })
    })
  }

  /** Aborts all plans and stops the children: in reverse start order, or all at once if they start in parallel. */
  #shutDown(): Promise<void> {
    this.#shuttingDown ??= this.#stopChildren().finally(() => {
      this.#shuttingDown = undefined
    })
    return this.#shuttingDown
  }

  async #stopChildren(): Promise<void> {
    this.#isDown = true
    this.state = 'stopping'
    for (const plan of this.#plans) plan.abort.abort()
    this.#plans.clear()
    for (const entry of this.entries) entry.probation?.cancel()
    if (this.spec.order === 'parallel') await Promise.all(this.entries.map(({ node }) => node.stop()))
    else for (const { node } of [...this.entries].reverse()) await node.stop()
    for (const entry of this.entries) entry.degraded = undefined
    this.settle()
  }

  // Handling child exits.

  #childExited(entry: Entry, exit: ExitReason, ranMs: number): void {
    if (this.#isDown) return
    entry.probation?.cancel()
    const specs = this.entries.map(({ node }) => node.spec)
    const plan = planRestart(this.spec.strategy, specs, this.entries.indexOf(entry), exit)
    if (!plan) return this.#staysDown(entry)
    const start = this.entries.filter((_, i) => plan.start.includes(i))
    if (entry.degraded) return this.#degrade(entry, start, exit, ranMs)
    if (!this.#window.allow(this.#clock.monotonic())) return this.#giveUp(entry, start, exit, ranMs)
    this.#restarts++
    // A clean exit is not a failure, so it needs no backoff.
    const delayMs = exit.type === 'shutdown' ? 0 : entry.backoff.next(ranMs)
    entry.node.state = 'backing-off'
    this.#emit({ type: 'restarting', name: nameOf(entry.node.spec), reason: exit, delayMs })
    void this.#runPlan(start, delayMs, 'backing-off')
  }

  #giveUp(entry: Entry, start: readonly Entry[], last: ExitReason, ranMs: number): void {
    const { intensity, periodMs, name } = this.spec
    const reason: ExitReason = {
      type: 'crashed',
      message: `more than ${intensity} restarts within ${periodMs} ms; last: ${last.message}`,
      ...(last.culprit ? { culprit: last.culprit } : {}),
    }
    if (this.#degrades) return this.#degrade(entry, start, reason, ranMs)
    this.#emit({ type: 'escalated', name, reason })
    this.#shutDownSelf('failed', reason)
  }

  /** Leaves the child and its dependants down until the next retry. Keeping the other children running is better than shutting down. */
  #degrade(entry: Entry, start: readonly Entry[], reason: ExitReason, ranMs: number): void {
    const delayMs = entry.retry.next(ranMs)
    const { since = this.#clock.now(), retries = 0 } = entry.degraded ?? {}
    entry.degraded = { since, reason: reason.message, retries }
    entry.node.state = 'degraded'
    this.#emit({ type: 'degraded', name: nameOf(entry.node.spec), supervisor: this.spec.name, reason, delayMs })
    this.#parent.gaveUp?.(reason)
    void this.#runPlan(start, delayMs, 'degraded')
    entry.node.settle()
    this.#checkReady()
  }

  #staysDown(entry: Entry): void {
    const { spec } = entry.node
    if (entry.dynamic && spec.restart === 'temporary') this.#remove(entry)
    entry.node.settle()
    this.#checkReady()
    if (!spec.significant) return
    const { autoShutdown = 'never' } = this.spec
    const isDown = ({ node }: Entry) => node.state === 'stopped' || node.state === 'failed'
    const ends =
      autoShutdown === 'any-significant' ||
      (autoShutdown === 'all-significant' && this.entries.filter(({ node }) => node.spec.significant).every(isDown))
    if (!ends) return
    const reason: ExitReason = { type: 'shutdown', message: `significant child "${nameOf(spec)}" ended` }
    this.#shutDownSelf('stopped', reason)
  }

  /** Shuts down on the supervisor's own initiative, then notifies the parent. */
  #shutDownSelf(state: 'failed' | 'stopped', reason: ExitReason): void {
    const ranMs = this.#clock.monotonic() - this.#startedAt
    void this.#shutDown().then(() => {
      if (this.#stopRequested) return
      this.state = state
      if (state === 'stopped') this.#emit({ type: 'stopped', name: this.spec.name, reason })
      this.#parent.ended(reason, ranMs)
    })
  }

  // Manual control.

  /** Whether the supervisor is starting or running. */
  get isUp(): boolean {
    return !this.#isDown
  }

  /** Restarts one child from any state. Its siblings are unaffected, and the restart does not count towards the intensity. */
  async restartChild(entry: Entry): Promise<void> {
    entry.held = false
    if (entry.node instanceof WorkerNode) entry.node.isWanted = true
    await this.#runPlan([entry], 0, 'backing-off')
    if (entry.node.state !== 'running') return
    entry.probation?.cancel()
    this.#recovered(entry)
  }

  /** See Supervisor. */
  clearBackoff(): void {
    this.#window = createRestartWindow(this.spec)
    for (const { node, backoff, retry } of this.entries) {
      backoff.reset()
      retry.reset()
      if (node instanceof SupervisorNode) node.clearBackoff()
    }
  }

  /** See Supervisor. */
  dismissKills(): void {
    for (const entry of this.entries) {
      const { node } = entry
      if (node instanceof SupervisorNode) node.dismissKills()
      else if (!node.hasFailedByItself) this.#dismissKillsOf(entry, node)
    }
  }

  #dismissKillsOf(entry: Entry, worker: WorkerNode): void {
    entry.probation?.cancel()
    this.#recovered(entry)
    const isRestartPending = worker.state === 'backing-off' || worker.state === 'degraded'
    if (isRestartPending && this.isUp) void this.#runPlan([entry], 0, 'backing-off')
    worker.dismissExits()
  }

  async stopChild(entry: Entry): Promise<void> {
    entry.held = true
    entry.degraded = undefined
    await entry.node.stop()
    this.#checkReady()
  }

  async addChild(spec: ChildSpec): Promise<Entry> {
    const entry = this.#add(spec, true)
    if (!this.#isDown) await this.#runPlan([entry], 0, 'waiting')
    return entry
  }

  /** Adds a child as if stopChild() had stopped it. */
  addStoppedChild(spec: ChildSpec): void {
    const entry = this.#add(spec, true)
    entry.held = true
    markStopped(entry.node)
    this.#emit({ type: 'stopped', name: nameOf(spec) })
  }

  /** Puts the named children into the order of `names`, after all others. */
  sortChildren(names: readonly string[]): void {
    assert(this.spec.strategy === 'one-for-one', 'no restart depends on the order of the children')
    const ranks = new Map(names.map((name, rank) => [name, rank]))
    const rankOf = ({ node }: Entry): number => ranks.get(nameOf(node.spec)) ?? -1
    this.entries.sort((a, b) => rankOf(a) - rankOf(b))
  }

  async removeChild(entry: Entry): Promise<void> {
    for (const plan of this.#plans) plan.left.delete(entry)
    this.#remove(entry)
    await entry.node.stop()
  }

  #remove(entry: Entry): void {
    const i = this.entries.indexOf(entry)
    if (i < 0) return
    this.entries.splice(i, 1)
    entry.probation?.cancel()
    this.#emit({ type: 'removed', name: nameOf(entry.node.spec) })
  }

  // Inspection.

  tree(): TreeNode {
    const children = this.entries.map(({ node, degraded }) => {
      const tree = node.tree()
      return degraded ? { ...(node.state === 'degraded' ? markDegraded(tree) : tree), degraded } : tree
    })
    const isDegraded = !this.#isDown && children.some(({ state, degraded }) => degraded || state === 'degraded')
    return {
      name: this.spec.name,
      type: 'supervisor',
      state: isDegraded ? 'degraded' : this.state,
      incarnation: this.#starts,
      restarts: this.#restarts,
      children,
    }
  }
}

function markStopped(node: WorkerNode | SupervisorNode): void {
  node.state = 'stopped'
  if (node instanceof SupervisorNode) for (const entry of node.entries) markStopped(entry.node)
}

/** Reports the stopped nodes of a degraded subtree as degraded. */
function markDegraded(node: TreeNode): TreeNode {
  return { ...node, state: node.state === 'stopped' ? 'degraded' : node.state, children: node.children.map(markDegraded) }
}
