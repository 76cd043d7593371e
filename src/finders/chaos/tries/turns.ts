/**
 * Divides a search's time between the simulator and the live tries, which never run at once:
 *
 * 1. The simulator makes its required runs, because they are the most likely to find a bug. It stops at half of the budget.
 * 2. The live tries do their work, and then the simulator makes the rest of its required runs.
 * 3. If the search has a budget, the two take turns for the rest of it, and get the same time in all.
 */
import type { Clock } from '../../../base/clock.js'
import type { SimulatedRuns, SimulatedSearch } from './simulation.js'

/** The interval at which a turn reports and saves its progress. */
const reportEveryMs = 10_000

export interface TurnOptions {
  readonly clock: Clock
  /** Undefined if the search has no budget. */
  readonly budgetMs: number | undefined
  readonly spentMs: () => number
  readonly onProgress: (runs: SimulatedRuns) => void
}

export class SimulatorTurns {
  readonly #search: SimulatedSearch
  readonly #options: TurnOptions
  /** The length of the turns that have ended. */
  #simulatedMs = 0

  constructor(search: SimulatedSearch, options: TurnOptions) {
    this.#search = search
    this.#options = options
  }

  get clock(): Clock {
    return this.#options.clock
  }

  get progress(): SimulatedRuns {
    return this.#search.progress
  }

  /** Resolves at once if it is not the simulator's turn, and otherwise when no simulated run is left in progress. */
  async takeTurn(isLiveWorkDone: boolean, save: () => Promise<void>): Promise<void> {
    const { budgetMs, spentMs, onProgress } = this.#options
    const beganMs = spentMs()
    const liveMs = beganMs - this.#simulatedMs
    const isWanted = (): boolean => {
      if (budgetMs === undefined) return this.#search.hasRequired
      if (this.#search.hasRequired) return spentMs() < (isLiveWorkDone ? budgetMs : budgetMs / 2)
      return isLiveWorkDone && spentMs() < Math.min(budgetMs, 2 * liveMs)
    }
    if (!isWanted()) return
    let reportedMs = beganMs
    onProgress(this.progress)
    await this.#search.runWhile(isWanted, async () => {
      // A run that is still in progress may replace a failure, so the caller saves that.
      if (spentMs() - reportedMs < reportEveryMs || this.#search.failure) return
      reportedMs = spentMs()
      onProgress(this.progress)
      await save()
    })
    this.#simulatedMs += spentMs() - beganMs
    onProgress(this.progress)
  }
}
