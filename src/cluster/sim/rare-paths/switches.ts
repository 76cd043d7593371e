/**
 * A rare path is behaviour of a port that is legal but unlikely, such as a late response. As with FoundationDB's BUGGIFY, a run switches on
 * a few of them, each at only some of its sites. A site is one place where the path can be taken: a resource, a method or an actor.
 *
 * A scenario calls switchOn() once. The simulated ports (ports.ts) call the other methods. No effect outlasts the period of switchOn().
 */
import type { Clock } from '../../../base/clock.js'
import type { Random } from '../../../base/random.js'

interface RarePathKind {
  readonly about: string
  /** The role of the actors whose port has it. Default: every role. */
  readonly role?: 'apiserver' | 'controller' | 'kubelet'
  /** A run picks one of these as the probability of the path at each of its sites. */
  readonly probabilities: readonly number[]
  /** For a delay, a run picks one of these as its maximum. */
  readonly delaysMs?: readonly number[]
}

const table = {
  'write-paused': { about: 'a write waits before it is sent', role: 'apiserver', probabilities: [0.1, 0.4], delaysMs: [20, 150, 600] },
  'response-late': { about: "the store's response is late", role: 'apiserver', probabilities: [0.05, 0.3], delaysMs: [20, 150, 600] },
  'store-refuses': { about: 'a call to the store fails without effect', role: 'apiserver', probabilities: [0.05, 0.3] },
  'outcome-unknown': { about: 'the response to a write is lost', role: 'apiserver', probabilities: [0.03, 0.15] },
  'cache-stalls': { about: "a watch cache's events stall", role: 'apiserver', probabilities: [0.02, 0.1], delaysMs: [200, 1_000, 8_000] },
  'cache-rebuilt': { about: 'a watch cache falls behind the compaction', role: 'apiserver', probabilities: [0.005, 0.02] },
  'small-store-pages': { about: 'the store returns small pages', role: 'apiserver', probabilities: [1] },
  'small-list-pages': { about: 'a list comes in small pages', role: 'controller', probabilities: [1] },
  'short-watches': { about: 'a watch times out early', role: 'controller', probabilities: [0.5, 1] },
  'runtime-slow': { about: 'a call to the runtime is slow', role: 'kubelet', probabilities: [0.3, 1], delaysMs: [100, 2_000] },
  'runtime-down': { about: 'a call to the runtime fails', role: 'kubelet', probabilities: [0.2, 0.6] },
  'timers-late': { about: 'timers fire late, in their order', probabilities: [1], delaysMs: [5, 40, 300] },
} satisfies Record<string, RarePathKind>

export type RarePathName = keyof typeof table
export const rarePathKinds: Readonly<Record<RarePathName, RarePathKind>> = table
export const rarePathNames = Object.keys(table) as RarePathName[]

export interface RarePath {
  readonly name: RarePathName
  readonly probability: number
  /** The longest delay, or 0 if the path is no delay. */
  readonly delayMs: number
}

/** The share of a path's sites at which it is on. */
const siteShare = 0.6

export class RarePaths {
  readonly #clock: Clock
  readonly #random: Random
  readonly #paths = new Map<RarePathName, RarePath>()
  /** The random numbers of each site that a run has reached, or false if the path is off there. */
  readonly #sites = new Map<string, Random | false>()
  #untilMs = 0

  constructor(clock: Clock, random: Random) {
    this.#clock = clock
    this.#random = random
  }

  switchOn(paths: readonly RarePath[], forMs: number): void {
    for (const path of paths) this.#paths.set(path.name, path)
    this.#untilMs = this.#clock.monotonic() + forMs
  }

  /** The time until all paths are off. */
  get leftMs(): number {
    return Math.max(0, this.#untilMs - this.#clock.monotonic())
  }

  /** Decides whether the path is taken this time. If it is, returns the site's random numbers, from which to draw the details. */
  take(name: RarePathName, site: string): Random | undefined {
    const path = this.#paths.get(name)
    if (!path || this.leftMs === 0) return undefined
    const random = this.#randomOf(`${name}/${site}`)
    return random !== false && random.chance(path.probability) ? random : undefined
  }

  /** Draws the length of a pause, which is 0 if the path is not taken. */
  pauseMs(name: RarePathName, site: string): number {
    const share = this.take(name, site)?.float() ?? 0
    return Math.min(this.leftMs, share * this.#delayMsOf(name))
  }

  /**
   * Returns how much later an actor's timer fires that is due now. It waits for the next multiple of the path's delay, as on a machine that
   * coalesces timers. A small part of its due time remains, which keeps the timers in their order.
   */
  latenessMs(actor: string): number {
    if (!this.take('timers-late', actor)) return 0
    const periodMs = this.#delayMsOf('timers-late')
    const sinceMs = this.#clock.monotonic() % periodMs
    const latenessMs = periodMs - sinceMs + sinceMs / 10_000
    return latenessMs < this.leftMs ? latenessMs : 0
  }

  #delayMsOf(name: RarePathName): number {
    return this.#paths.get(name)?.delayMs ?? 0
  }

  /** Each site has its own stream, so that removing one path leaves the decisions of the others as they were. */
  #randomOf(site: string): Random | false {
    const known = this.#sites.get(site)
    if (known !== undefined) return known
    const random = this.#random.fork(site)
    const found = random.chance(siteShare) && random
    this.#sites.set(site, found)
    return found
  }
}
