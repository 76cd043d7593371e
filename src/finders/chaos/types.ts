/** The options, progress and result of searchChaos(). */
import type { Shrunk } from '../../faults/live-shrink.js'
import type { PlanInput } from '../../faults/plan/plan-input.js'
import type { ChaosEvent, ChaosResult } from '../../faults/result.js'
import type { ShardRecord } from '../../faults/verdicts/search/shard.js'
import type { SearchResult } from './tries/run.js'

/** One line of a search's progress. */
export interface ChaosSearchProgress {
  /**
   * The kind of line. 'try' begins a try, which is one run of a generated plan. 'event' reports a step of it, and 'verdict' its outcome.
   * 'simulation' counts the simulated runs. 'finding' is a failure that fails the search. 'notice' is anything else, such as a warning.
   */
  readonly type: 'try' | 'event' | 'verdict' | 'simulation' | 'finding' | 'notice'
  /** The text of the line. */
  readonly message: string
  /** Milliseconds since the search began. */
  readonly spentMs: number
  /** The number of the try. It is set only if the order of the lines does not identify the try, as when tries run in parallel. */
  readonly try?: number
  /** For the type `event`: an injected fault or the start of a phase. */
  readonly event?: ChaosEvent
}

/** The options of searchChaos(). */
export interface ChaosSearchOptions {
  /** Files or folders with the application. Without them, the search injects faults into Troupe's own actors, both simulated and live. */
  readonly manifests?: readonly string[] | undefined
  /** A plan without steps, which supplies the probes and clients of every try. */
  readonly plan?: PlanInput | undefined
  /**
   * The time budget in milliseconds. No try starts after it, and running tries are stopped 10 s later. Default: 120,000 with manifests.
   * Without them, the search ends when it has done the work that a pass needs.
   */
  readonly budgetMs?: number | undefined
  /** The seed from which the plans are generated. Default: a random seed. */
  readonly seed?: string | undefined
  /** Fault types or groups, as for `troupe chaos search --faults`. */
  readonly faults?: readonly string[] | undefined
  /** The container runtime. Default 'oci' with manifests, and otherwise 'sim'. */
  readonly runtime?: 'oci' | 'process' | 'sim' | undefined
  /** The number of nodes in each temporary cluster. Default 3. */
  readonly nodes?: number | undefined
  /** Whether the search may pass although its budget ended before it had tried the strong faults and made its simulated runs. */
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
  /** The first round's plans for all shards. `isOwn` marks this shard's plans, and a search must try the `required` plans to pass. */
  readonly plans: readonly { readonly title: string; readonly required: boolean; readonly isOwn: boolean }[]
  /** The faults that `--faults` names. */
  readonly namedFaults: readonly string[]
  /** Whether `--allow-partial` was given. */
  readonly allowPartial: boolean
}

/** What `troupe chaos search --json` prints: the run that the reports show, without its histories, and the whole search. */
export interface ChaosSearchReport extends ChaosResult {
  /** The verdict and the tries. `shard` is present only for a search with `--shard`. */
  readonly search: Omit<SearchResult, 'run'> & { readonly searchMs: number; readonly shard?: ChaosSearchShard }
  /** After a failure, the smallest plan that has the same symptom. */
  readonly shrunk?: Shrunk
}

/** The result of searchChaos(). A failure that the search finds is reported in `outcome`, and does not reject the call. */
export interface ChaosSearchResult extends SearchResult {
  /** After a failure, the smallest plan that has the same symptom. */
  readonly shrunk?: Shrunk
}
