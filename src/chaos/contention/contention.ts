/**
 * Checks the Kubernetes API under contention, in the manner of etcd's robustness tests. Every contest runs round after round in a
 * namespace of its own run, while two clients watch. It needs only connections to API servers, so it works with any store and in the
 * simulator. See docs/reference/contention.md.
 */
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import type { Violation } from '../invariants/violation.js'
import { allocationContests } from './allocation-contests.js'
import type { Arena } from './arena.js'
import { configMapData } from './kinds.js'
import { createNamespace, removeNamespace } from './namespace.js'
import { nameOf } from './requests.js'
import type { ContentionResult, ContestResult } from './result.js'
import { type Contest, Round } from './round.js'
import { Watchers } from './watchers.js'
import { writeContests } from './write-contests.js'

export const allContests: readonly Contest[] = [...writeContests, ...allocationContests]

export interface ContentionOptions extends Omit<Arena, 'namespace' | 'isEnding' | 'onSeen'> {
  readonly random: Random
  readonly contests: readonly Contest[]
}

/** One bug usually breaks many rounds. */
const violationsMax = 10
const pollMs = 20

export class Contention {
  readonly #options: ContentionOptions
  readonly #arena: Arena
  readonly #watchers: Watchers
  readonly #stopped = new AbortController()
  readonly #violations: Violation[] = []
  readonly #begun = new Set<Contest>()
  readonly #doubts = new Set<string>()
  readonly #competing: Promise<ContestResult[]>
  readonly #watching: Promise<unknown>
  #isEnding = false
  #rounds = 0

  /** Resolves when the first round of each contest is set up, so that faults meet clients at work. Call finish() and then cleanUp() on the result. */
  static async start(options: ContentionOptions): Promise<Contention> {
    const contention = new Contention(options, await createNamespace(options.connect()))
    while (contention.#begun.size < options.contests.length && !options.signal.aborted) await sleep(options.clock, pollMs)
    return contention
  }

  private constructor(options: ContentionOptions, namespace: string) {
    const { random, signal } = options
    this.#options = options
    this.#arena = {
      ...options,
      namespace,
      signal: AbortSignal.any([signal, this.#stopped.signal]),
      isEnding: () => this.#isEnding || signal.aborted,
      onSeen: (scope, { name, uid = '', version, value }) => {
        if (scope.kind === configMapData)
          this.#watchers.changed({ type: 'MODIFIED', namespace, name: nameOf(scope, name), uid, resourceVersion: String(version), value })
      },
    }
    this.#watchers = new Watchers(this.#arena, configMapData)
    this.#watching = Promise.all(['watcher-1', 'watcher-2'].map((name) => this.#watchers.run(name, random.fork(name))))
    this.#competing = Promise.all(options.contests.map((contest) => this.#compete(contest)))
  }

  /** Lets the clients make their final reads, for at most `timeoutMs`, and stops them. */
  async finish(timeoutMs: number): Promise<ContentionResult> {
    const { clock, signal } = this.#arena
    this.#isEnding = true
    const timer = clock.after(timeoutMs, () => this.#stopped.abort())
    const results = await this.#competing
    while (!this.#watchers.hasCaughtUp && !signal.aborted) await sleep(clock, pollMs)
    if (!this.#watchers.hasCaughtUp) this.#doubts.add('the watches did not catch up with the competing clients')
    timer.cancel()
    this.#stopped.abort()
    await this.#watching
    return {
      contests: results,
      resumedEvents: this.#watchers.resumedEvents,
      violations: [...this.#violations, ...this.#watchers.violations()].slice(0, violationsMax),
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

  async #compete(contest: Contest): Promise<ContestResult> {
    const { clock, namespace, pauseMs, isEnding } = this.#arena
    const random = this.#options.random.fork(contest.name)
    const total = { name: contest.name, rounds: 0, operations: 0, unknown: 0 }
    let lastError: string | undefined
    while (!isEnding()) {
      const round = await new Round(this.#arena, contest, `${namespace}-${++this.#rounds}`, random).run(() => this.#begun.add(contest))
      total.rounds += Number(round.hasWinner)
      total.operations += round.operations.length
      total.unknown += round.operations.filter(({ outcome }) => outcome === 'unknown').length
      lastError = round.lastError ?? lastError
      if (round.violation && this.#violations.length < violationsMax) this.#violations.push(round.violation)
      if (round.doubt) this.#doubts.add(round.doubt)
      if (!round.hasWinner) await sleep(clock, pauseMs)
    }
    return { ...total, ...(total.rounds === 0 && lastError && { lastError }) }
  }
}
