/** Decides when nothing more will happen in a rehearsal, by asking the actors for their work and their timers. */
import { sleep } from '../../base/clock.js'
import { barrier, everyTask, type PendingTimer } from '../../client/barrier.js'
import type { ScenarioContext } from '../scenario-context.js'

export const autoscalerActor = 'horizontal-pod-autoscaler-controller'

const tickMs = 1_000
/** Retries and periodic checks never end. Each has run twice by this time, which is also a Deployment's usual deadline. */
const retriesMs = 11 * 60_000

interface RestOptions {
  readonly sim: ScenarioContext
  readonly longestWaitMs: number
  /** Whether every workload has what it wants. Only an eviction, an autoscaler or a liveness probe can end that. */
  readonly isConverged: () => boolean
  /** How long the autoscalers and liveness probes need to react to a change. */
  readonly reactionMs: () => number
}

export class Rest {
  readonly #options: RestOptions
  #progressAt = 0
  #askAt = 0
  #answer = Promise.resolve(false)

  constructor(options: RestOptions) {
    this.#options = options
  }

  get #now(): number {
    return this.#options.sim.context.clock.monotonic()
  }

  /** A busy cluster is not asked, which saves the barrier's polls. */
  noteProgress(): void {
    this.#progressAt = this.#now
    this.#askAt = this.#now + tickMs / 2
    this.#answer = Promise.resolve(false)
  }

  /** Resolves with true once `isOver` holds, and with false if the cluster comes to rest first. */
  async wait(isOver: () => boolean = () => false): Promise<boolean> {
    for (;;) {
      await sleep(this.#options.sim.context.clock, tickMs)
      if (isOver()) return true
      if (this.#now >= this.#askAt) this.#answer = this.#ask()
      if (await this.#answer) return isOver()
    }
  }

  async #ask(): Promise<boolean> {
    const {
      sim: { context, supervisor },
      longestWaitMs,
      isConverged,
      reactionMs,
    } = this.#options
    const since = this.#progressAt
    this.#askAt = Number.POSITIVE_INFINITY
    const options = { kinds: everyTask, includes: (role: string) => role !== 'cluster', patienceMs: 3 * tickMs }
    const { busy, timers } = await barrier({ context, clock: context.clock, supervisor }, options)
    if (since !== this.#progressAt) return false
    const [quietMs, horizonMs] = [this.#now - since, retriesMs + longestWaitMs]
    const waitsForTimers = !isConverged()
    const isAwaited = ({ actor, inMs }: PendingTimer): boolean =>
      actor === 'taint-eviction-controller' || (waitsForTimers && actor !== autoscalerActor && quietMs + inMs <= horizonMs)
    const next = timers.find(isAwaited)
    const reactingMs = Math.min(reactionMs(), horizonMs) - quietMs
    if (busy.length === 0 && !next && reactingMs <= 0) return true
    this.#askAt = this.#now + (next ? Math.max(next.inMs, Math.min(quietMs, horizonMs - quietMs)) : Math.max(reactingMs, tickMs))
    return false
  }
}
