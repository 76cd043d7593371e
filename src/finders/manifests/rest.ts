/**
 * Decides when the simulated cluster of a manifest check is at rest, which means that nothing more will happen. Only then may a finding
 * state that something never happens.
 *
 * Each poll collects the actors' unfinished work and pending timers. Retries and periodic checks set new timers for ever, so the wait for
 * them ends at a horizon: 11 minutes after the last progress, plus the longest delay in the manifests. The first row that applies decides:
 *
 *   a pod, node or spec changed during the poll                            poll again at the next tick
 *   a taint will evict a pod, however late                                 wait for that timer
 *   a workload has not converged, and a timer is due before the horizon    wait for that timer
 *   an autoscaler or a liveness probe may still react                      wait for it, at most until the horizon
 *   an actor has unfinished work                                           poll again at the next tick
 *   otherwise                                                              at rest
 */
import { sleep } from '../../base/clock.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { barrier, everyTask, type PendingTimer } from '../../kubernetes/client/barrier.js'

export const autoscalerActor = 'horizontal-pod-autoscaler-controller'

const evictionActor = 'taint-eviction-controller'

/** How often wait() tests its condition, in virtual time. */
const tickMs = 1_000
/** An actor that has not finished its work this long after the start of a poll counts as busy. */
const patienceMs = 3 * tickMs
/** Every retry and periodic check has run twice within this time. It also exceeds a Deployment's default progress deadline. */
const retriesMs = 11 * 60_000

interface RestOptions {
  readonly sim: ScenarioContext
  /** The longest delay that the manifests declare, such as a probe's initial delay. */
  readonly longestWaitMs: number
  /** Whether every workload has all its pods. Only an eviction, an autoscaler or a liveness probe can then cause a change. */
  readonly isConverged: () => boolean
  /** How long the autoscalers and liveness probes need to react to a change. It is infinite if that is unknown. */
  readonly reactionMs: () => number
}

export class Rest {
  readonly #options: RestOptions
  #progressAt = 0
  #nextPollAt = 0
  /** The result of the latest poll, which concurrent calls of wait() share. */
  #isAtRest = Promise.resolve(false)

  constructor(options: RestOptions) {
    this.#options = options
  }

  get #now(): number {
    return this.#options.sim.context.clock.monotonic()
  }

  /** Records that the cluster has changed. This postpones the next poll, since a changing cluster is clearly not at rest. */
  noteProgress(): void {
    this.#progressAt = this.#now
    this.#nextPollAt = this.#now + tickMs / 2
    this.#isAtRest = Promise.resolve(false)
  }

  /** Resolves with true once `isOver` holds, and with false if the cluster comes to rest first. */
  async wait(isOver: () => boolean = () => false): Promise<boolean> {
    for (;;) {
      await sleep(this.#options.sim.context.clock, tickMs)
      if (isOver()) return true
      if (this.#now >= this.#nextPollAt) this.#isAtRest = this.#poll()
      if (await this.#isAtRest) return isOver()
    }
  }

  /** Resolves with whether the cluster is at rest. If it is not, this schedules the next poll. */
  async #poll(): Promise<boolean> {
    const { context, supervisor } = this.#options.sim
    const progressBefore = this.#progressAt
    // No other poll may start during this one.
    this.#nextPollAt = Number.POSITIVE_INFINITY
    const options = { kinds: everyTask, includes: (role: string) => role !== 'cluster', patienceMs }
    const { busy, timers } = await barrier({ context, clock: context.clock, supervisor }, options)
    if (this.#progressAt !== progressBefore) return false
    const waitMs = this.#timeToWait(timers, busy.length > 0)
    if (waitMs === undefined) return true
    this.#nextPollAt = this.#now + waitMs
    return false
  }

  /** Returns the time until the next poll, or undefined if the cluster is at rest. `timers` is sorted with the earliest first. */
  #timeToWait(timers: readonly PendingTimer[], isBusy: boolean): number | undefined {
    const { longestWaitMs, isConverged, reactionMs } = this.#options
    const quietMs = this.#now - this.#progressAt
    const untilHorizonMs = retriesMs + longestWaitMs - quietMs

    const hasConverged = isConverged()
    const mayHelpConverge = ({ actor, inMs }: PendingTimer): boolean => !hasConverged && actor !== autoscalerActor && inMs <= untilHorizonMs
    const awaited = timers.find((timer) => timer.actor === evictionActor || mayHelpConverge(timer))
    if (awaited) {
      // A poll after every retry would be slow, so the polls back off: after 8 s without progress, the next is at least 8 s later.
      const backoffMs = Math.min(quietMs, untilHorizonMs)
      return Math.max(awaited.inMs, backoffMs)
    }

    const untilReactionMs = Math.min(reactionMs() - quietMs, untilHorizonMs)
    if (untilReactionMs > 0) return Math.max(untilReactionMs, tickMs)
    return isBusy ? tickMs : undefined
  }
}
