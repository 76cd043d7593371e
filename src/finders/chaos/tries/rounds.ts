/** Hands out the plans of a search, each to one job. When all plans have been handed out, a new round generates them with a new seed. */
import { tally } from '../../../base/lists.js'
import { createRandom } from '../../../base/random.js'
import type { Candidate, SearchPlans } from '../../../faults/candidates/candidate.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { isInShard } from '../../../faults/verdicts/search/shard.js'
import type { Job } from './jobs.js'

/** Selects a shard's plans by a hash of the title. */
export const inShard = (candidates: readonly Candidate[], shard: string | undefined): Candidate[] =>
  candidates.filter(({ title }) => shard === undefined || isInShard(createRandom(title).uint32(), shard))

export class Rounds {
  readonly #base: Plan
  /** The titles of the plans that have been handed out in this round. */
  readonly #taken = new Set<string>()
  readonly #retries = new Map<string, number>()
  #round = 1
  #offered: readonly Candidate[] = []
  #first: SearchPlans | undefined

  readonly #shard: string | undefined
  /** For each title, the number of further rounds that skip the plan because the search tried it before it was resumed. */
  readonly #done: Map<string, number>

  /** `first` has the plans that are already generated. `done` has one title for each try that a resumed search need not repeat. */
  constructor(base: Plan, first: SearchPlans, shard?: string, done: readonly string[] = []) {
    this.#shard = shard
    this.#done = tally(done)
    this.#base = base
    this.#first = first
  }

  /** Whether a required plan of this round still waits for a job. */
  get hasRequired(): boolean {
    return this.#offered.some(({ title, required }) => required && !this.#taken.has(title))
  }

  async take(job: Job): Promise<Candidate> {
    for (;;) {
      const round = this.#round
      const seed = round === 1 ? this.#base.seed : `${this.#base.seed}/${round}`
      const { candidates } = this.#first ?? (await job.plansFor({ ...this.#base, seed }))
      this.#first = undefined
      if (round !== this.#round) continue
      this.#offered = inShard(candidates, this.#shard)
      for (const { title } of this.#offered) {
        const times = this.#taken.has(title) ? 0 : (this.#done.get(title) ?? 0)
        if (times > 0 && this.#taken.add(title)) this.#done.set(title, times - 1)
      }
      const next = this.#offered.find(({ title }) => !this.#taken.has(title))
      if (next) {
        this.#taken.add(next.title)
        return next
      }
      this.#round++
      this.#taken.clear()
      this.#retries.clear()
    }
  }

  putBack(title: string): void {
    this.#taken.delete(title)
  }

  /** Makes a plan available again, but at most `timesMax` times in each round. */
  retry(title: string, timesMax: number): void {
    const times = this.#retries.get(title) ?? 0
    if (times < timesMax) this.putBack(title)
    this.#retries.set(title, times + 1)
  }
}
