/**
 * Checks the Kubernetes API under contention, in the manner of etcd's robustness tests. It needs only connections to API servers, so it
 * works with any store and in the simulator. See docs/reference/contention.md.
 *
 * A contest is a workload in which several clients compete for the same objects, such as one counter or one node port. It runs in short
 * rounds (round.ts), and a round has a winner if a client's write succeeds. A route is one way to reach the API, such as one API server.
 *
 * 1. Before the faults, each route must work, and each contest must have a winner. A contest without a winner is left out.
 * 2. During the faults, the contests run round after round, while other clients watch.
 * 3. After the recovery, everything that worked in step 1 must work again.
 */
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { type Problem, problemWith } from '../../base/obligations.js'
import type { Random } from '../../base/random.js'
import type { Client } from '../../kubernetes/client/client.js'
import type { Violation } from '../verdicts/invariants/violation.js'
import { allocationContests } from './allocation-contests.js'
import type { Arena } from './arena.js'
import { configMapData } from './kinds.js'
import { createNamespace, removeNamespace } from './namespace.js'
import { nameOf, requestTimeoutMs } from './requests.js'
import type { ContentionResult, ContestResult } from './result.js'
import { type Contest, Round, type RoundOptions } from './round.js'
import { checkRoutes, type Route } from './routes.js'
import { Watchers } from './watchers.js'
import { writeContests } from './write-contests.js'

export const allContests: readonly Contest[] = [...writeContests, ...allocationContests]

/** The controllers that the contests keep busy. */
export const contestedControllers: readonly string[] = [
  'disruption-controller',
  'resourcequota-controller',
  'persistentvolume-binder-controller',
  'replicaset-controller',
]

export interface ContentionOptions extends Omit<Arena, 'namespace' | 'connect' | 'onSeen'> {
  readonly random: Random
  readonly routes: readonly Route[]
  readonly contests: readonly Contest[]
  /** Whether the cluster is known to allow the contests, so that they need no winner before the faults. */
  readonly skipsTrial?: boolean
  /** The name of a route that should get most requests now, because its server is recovering. */
  preferredRoute?(): string | undefined
}

/** A contest and its counts so far. */
interface Tally {
  readonly contest: Contest
  readonly random: Random
  rounds: number
  operations: number
  unknown: number
  lastError?: string | undefined
}

/** Only this many violations are kept, because one bug usually breaks many rounds. */
const violationsMax = 10
/** Before the faults, a contest gets this many rounds to produce a winner. */
const trialRoundsMax = 3
/** The time limit of all checks before the faults. */
const trialMs = 60_000

export class Contention {
  /** Set if the API did not work even before the faults. */
  whyNotStarted: string | undefined
  readonly #options: ContentionOptions
  readonly #arena: Arena
  readonly #watchers: Watchers
  readonly #tallies: readonly Tally[]
  readonly #stopped = new AbortController()
  readonly #violations: Violation[] = []
  readonly #doubts = new Set<string>()
  readonly #watching: Promise<unknown>
  /** The contests that had a winner before the faults. Each promise resolves when that contest's rounds during the faults have ended. */
  readonly #competing = new Map<Tally, Promise<void>>()
  #isEnding = false
  #rounds = 0

  /** Resolves when the clients are at work, or have given up. Either way, call finish() and then cleanUp() on the result. */
  static async start(options: ContentionOptions): Promise<Contention> {
    const { random, routes } = options
    const connect = (): Client => {
      const name = options.preferredRoute?.()
      return ((name && random.chance(0.6) && routes.find((route) => route.name === name)) || random.pick(routes)).connect()
    }
    const contention = new Contention(options, connect, await createNamespace(connect()))
    contention.whyNotStarted = await contention.#withLimit(trialMs, () => contention.#begin())
    return contention
  }

  private constructor(options: ContentionOptions, connect: () => Client, namespace: string) {
    const { random, signal, routes, contests } = options
    this.#options = options
    this.#arena = {
      ...options,
      namespace,
      connect,
      signal: AbortSignal.any([signal, this.#stopped.signal]),
      onSeen: (scope, { name, uid = '', version, value }) => {
        if (scope.kind === configMapData)
          this.#watchers.changed({ type: 'MODIFIED', namespace, name: nameOf(scope, name), uid, resourceVersion: String(version), value })
      },
    }
    this.#tallies = contests.map((contest) => ({ contest, random: random.fork(contest.name), rounds: 0, operations: 0, unknown: 0 }))
    this.#watchers = new Watchers(this.#arena, configMapData)
    this.#watching = Promise.all([
      ...['watcher-1', 'watcher-2'].map((name) => this.#watchers.run(name, random.fork(name))),
      ...routes.map(({ name, connect }) => this.#watchers.runSteadily(`the watcher of ${name}`, connect)),
    ])
  }

  /**
   * Ends the rounds, and stops the clients. If the cluster has recovered, the contests and then the routes first get `timeoutMs` each to
   * work again.
   */
  async finish(timeoutMs: number, hasRecovered: boolean): Promise<ContentionResult> {
    this.#isEnding = true
    const stalls: Problem[] = []
    if (hasRecovered && !this.#arena.signal.aborted) stalls.push(...(await this.#findStalls(timeoutMs)))
    else {
      this.#doubts.add('the competing clients were not checked after the faults')
      await this.#withLimit(timeoutMs, () => Promise.all(this.#competing.values()))
    }
    this.#stopped.abort()
    await this.#watching
    return {
      contests: this.#tallies.map(resultOf),
      resumedEvents: this.#watchers.resumedEvents,
      violations: [...this.#violations, ...this.#watchers.violations()].slice(0, violationsMax),
      stalls,
      doubts: [...this.#doubts],
    }
  }

  /** Removes all objects of the clients. Resolves with a warning if that takes longer than `timeoutMs`. */
  cleanUp(timeoutMs: number): Promise<string | undefined> {
    return removeNamespace(this.#arena, timeoutMs).then(
      () => undefined,
      (error: unknown) => `the namespace ${this.#arena.namespace} of the competing clients was left behind: ${messageOf(error)}`,
    )
  }

  /** Runs the checks before the faults, and starts the contests. Resolves with the reason if the clients cannot start. */
  async #begin(): Promise<string | undefined> {
    const [problems, hasWon] = await Promise.all([
      checkRoutes(this.#arena, this.#options.routes, this.#watchers, requestTimeoutMs),
      Promise.all(this.#tallies.map((tally) => this.#options.skipsTrial || this.#playUntilWon(tally, trialRoundsMax, true))),
    ])
    if (problems[0]) return problems[0].message
    const playable = this.#tallies.filter((_, i) => hasWon[i])
    await Promise.all(playable.map((tally) => new Promise<void>((onSetUp) => this.#competing.set(tally, this.#compete(tally, onSetUp)))))
    return this.#stopped.signal.aborted ? `their first rounds took longer than ${trialMs} ms` : undefined
  }

  async #compete(tally: Tally, onSetUp: () => void): Promise<void> {
    const isEnding = (): boolean => this.#isEnding || this.#arena.signal.aborted
    do await this.#play(tally, { isEnding, onSetUp })
    while (!isEnding())
  }

  async #findStalls(timeoutMs: number): Promise<Problem[]> {
    const winAgain = async ([tally, competing]: [Tally, Promise<void>]): Promise<Problem[]> => {
      await competing
      if (!this.#arena.signal.aborted) tally.lastError = undefined
      if (await this.#playUntilWon(tally, Number.POSITIVE_INFINITY)) return []
      const { name } = tally.contest
      return [problemWith({ kind: 'store', subject: name }, `no client succeeds in the contention for ${name}`, tally.lastError)]
    }
    // A request that a fault has swallowed must time out first.
    const stalls = await this.#withLimit(requestTimeoutMs + timeoutMs, () => Promise.all([...this.#competing].map(winAgain)))
    if (!this.#arena.signal.aborted) return checkRoutes(this.#arena, this.#options.routes, this.#watchers, timeoutMs)
    this.#doubts.add('the watches were not checked after the faults')
    return stalls.flat()
  }

  /**
   * Runs up to `roundsMax` rounds, and ends each as soon as it has a winner. Resolves with whether a round had a winner and a final read.
   */
  async #playUntilWon(tally: Tally, roundsMax: number, isTrial = false): Promise<boolean> {
    const { signal } = this.#arena
    for (let round = 0; round < roundsMax && !signal.aborted; round++)
      if (await this.#play(tally, { isEnding: () => signal.aborted, endsWithWinner: true, isTrial })) return true
    return false
  }

  /** Plays one round. Resolves with whether it had a winner and a final read. */
  async #play(tally: Tally, options: RoundOptions): Promise<boolean> {
    const { clock, namespace, pauseMs } = this.#arena
    const round = await new Round(this.#arena, tally.contest, `${namespace}-${++this.#rounds}`, tally.random, options).run()
    tally.rounds += Number(round.hasWinner)
    tally.operations += round.operations.length
    tally.unknown += round.operations.filter(({ outcome }) => outcome === 'unknown').length
    tally.lastError = round.lastError ?? tally.lastError
    if (round.violation && this.#violations.length < violationsMax) this.#violations.push(round.violation)
    if (round.doubt) this.#doubts.add(round.doubt)
    if (!round.hasWinner) await sleep(clock, pauseMs)
    return round.hasWinner && round.hasFinalRead
  }

  /** Stops the clients if the work takes longer than `limitMs`. */
  async #withLimit<T>(limitMs: number, work: () => Promise<T>): Promise<T> {
    const timer = this.#arena.clock.after(limitMs, () => this.#stopped.abort())
    return work().finally(() => timer.cancel())
  }
}

function resultOf({ contest, rounds, operations, unknown, lastError }: Tally): ContestResult {
  return { name: contest.name, rounds, operations, unknown, ...(rounds === 0 && lastError && { lastError }) }
}
