/** The supervision tree with measurements, and their recent history. Sampling stops when no page has asked for two minutes. */
import type { Timer } from '../../../base/clock.js'
import type { TreeNode } from '../../../kernel/supervision/supervisor.js'
import { type ActorNode, actorsIn, type Sample } from '../protocol/actors.js'
import { leaderOf } from '../protocol/raft.js'
import { createTrafficPoller } from './poller.js'
import { createReplicaReader } from './replicas.js'
import type { Backend } from './route.js'

const historyMs = 120_000
const leaderAgeMsMax = 400

export class ActorSampler {
  readonly #backend: Backend
  readonly #traffic
  readonly #replicas
  #history = new Map<string, readonly Sample[]>()
  #timer: Timer | undefined
  #usedAt = 0

  constructor(backend: Backend) {
    this.#backend = backend
    this.#traffic = createTrafficPoller(backend.clock)
    this.#replicas = createReplicaReader(backend, leaderAgeMsMax)
    backend.signal.addEventListener('abort', () => this.#timer?.cancel())
  }

  /** Longer in a cluster with hundreds of actors. */
  get periodMs(): number {
    return Math.max(1_000, this.#backend.parts.supervisor.names().length * 5)
  }

  tree(): ActorNode {
    this.#usedAt = this.#backend.clock.monotonic()
    if (!this.#timer) this.#sample()
    return this.#describe(this.#backend.parts.supervisor.tree())
  }

  history(name: string): readonly Sample[] {
    return this.#history.get(name) ?? []
  }

  #sample(): void {
    const { clock, parts, signal } = this.#backend
    const isIdle = signal.aborted || clock.monotonic() - this.#usedAt > historyMs
    const actors = isIdle ? [] : actorsIn(this.#describe(parts.supervisor.tree()))
    const now = clock.now()
    this.#history = new Map(
      actors.map(({ name, sample }) => [
        name,
        this.history(name)
          .filter(({ at }) => at > now - historyMs && at <= now)
          .concat(sample ?? []),
      ]),
    )
    this.#timer = isIdle ? undefined : clock.after(this.periodMs, () => this.#sample())
  }

  #describe({ name, role, state, restarts, dormant, children }: TreeNode): ActorNode {
    if (role === undefined) return { name, state, restarts, children: children.map((child) => this.#describe(child)) }
    const actor = state === 'running' ? this.#backend.parts.supervisor.incarnation(name) : undefined
    const reading = actor && this.#traffic(actor)
    const health = reading?.responds ? reading.value : undefined
    const usage = actor?.usage()
    const sample: Sample = {
      at: this.#backend.clock.now(),
      load: usage?.eventLoopUtilization ?? null,
      heapBytes: usage?.heapBytes ?? null,
      mailbox: health?.mailbox ?? null,
      rate: health ? Object.values(health.inflow).reduce((sum, rate) => sum + rate, 0) : null,
    }
    const shown = dormant ? 'dormant' : reading?.responds === false ? 'unresponsive' : state
    const isLeader = role === 'store-replica' && leaderOf(this.#replicas())?.name === name
    return { name, role, state: shown, restarts, isLeader, sample, inflow: health?.inflow, problems: health?.problems, children: [] }
  }
}
