/** The options, progress and result of searchChaos(). */
import type { Shrunk } from '../chaos/live-shrink.js'
import type { PlanInput } from '../chaos/plan/plan-input.js'
import type { ChaosEvent, ChaosResult } from '../chaos/result.js'
import type { SearchResult } from '../chaos/search/search.js'
import type { ShardRecord } from '../checks/search/merge.js'

export const searchBudgetMsDefault = 120_000

/** One line of a search's progress. */
export interface ChaosSearchProgress {
  /**
   * A `try` begins, has `event`s and gets a `verdict`. A `finding` is a failure that fails the search. A `notice` is anything else, such as
   * a warning.
   */
  readonly type: 'try' | 'event' | 'verdict' | 'finding' | 'notice'
  /** The text of the line. */
  readonly message: string
  /** Milliseconds since the search began. */
  readonly spentMs: number
  /** The number of the try. It is set where the order does not show it, such as when several run at once. */
  readonly try?: number
  /** For the type `event`: an injected fault or the start of a phase. */
  readonly event?: ChaosEvent
}

/** The options of searchChaos(). */
export interface ChaosSearchOptions {
  /** Files or folders with the application. Without them, the search injects faults into Troupe's own actors. */
  readonly manifests?: readonly string[] | undefined
  /** A plan without steps, which supplies the probes and clients of every try. */
  readonly plan?: PlanInput | undefined
  /** No try starts after this time, and running ones are stopped 10 s later. Default 120,000. */
  readonly budgetMs?: number | undefined
  /** Default: a new one. */
  readonly seed?: string | undefined
  /** Fault types or groups, as for `troupe chaos search --faults`. */
  readonly faults?: readonly string[] | undefined
  /** Default 'oci' with manifests, and otherwise 'sim'. */
  readonly runtime?: 'oci' | 'process' | 'sim' | undefined
  /** Default 3. */
  readonly nodes?: number | undefined
  /** Whether the search may pass although its budget ended before it had tried the faults that are most likely to find a bug. */
  readonly allowPartial?: boolean | undefined
  /** Whether to shrink a failing plan in what is left of the budget. Default true. */
  readonly shrink?: boolean | undefined
  /** Called with each line of progress. */
  readonly onProgress?: ((progress: ChaosSearchProgress) => void) | undefined
  /** Aborting it stops the search and its clusters. The call then rejects with code 'Aborted'. */
  readonly signal?: AbortSignal | undefined
}

/** What mergeChaosSearches() needs to know about a shard. */
export interface ChaosSearchShard extends ShardRecord {
  /** Digests of the seed, the plan, the manifests and the other options. */
  readonly digests: Readonly<Record<string, string>>
  /** The plans of the first round, in all shards. A search does not pass without those that are `required`. */
  readonly plans: readonly { readonly title: string; readonly required: boolean; readonly isOwn: boolean }[]
  /** The faults that `--faults` names. */
  readonly namedFaults: readonly string[]
  /** Whether `--allow-partial` was given. */
  readonly allowPartial: boolean
}

/** What `troupe chaos search --json` prints: the run that the reports show, without its histories, and the whole search. */
export interface ChaosSearchReport extends ChaosResult {
  /** The verdict and the tries. Only a search with `--shard` has `shard`, and versions up to 0.4.0 left it out. */
  readonly search: Omit<SearchResult, 'run'> & { readonly searchMs: number; readonly shard?: ChaosSearchShard }
  /** After a failure, the smallest plan that has the same symptom. */
  readonly shrunk?: Shrunk
}

/** The result of searchChaos(). A failure is an `outcome`, and not a rejection. */
export interface ChaosSearchResult extends SearchResult {
  /** After a failure, the smallest plan that has the same symptom. */
  readonly shrunk?: Shrunk
}
