/** searchChaos() and mergeChaosSearches(). They import their code lazily, so a program that only starts a cluster does not load it. */
import type { ChaosSearchOptions, ChaosSearchReport, ChaosSearchResult } from './types.js'

/**
 * Tries faults on temporary clusters until one causes a failure, as `troupe chaos search` does. Without manifests, it also searches in the
 * simulator. It prints nothing, and writes no report.
 * Rejects with 'InvalidOption', 'InvalidPlan' or 'Aborted', or with the error of a cluster or application that does not start.
 */
export async function searchChaos(options: ChaosSearchOptions = {}): Promise<ChaosSearchResult> {
  return (await import('./library-search.js')).runLibrarySearch(options)
}

/**
 * Merges what `troupe chaos search --shard --json` printed for each shard, as `troupe merge` does.
 * Rejects with 'InvalidOption' if the list is empty or holds anything else.
 */
export async function mergeChaosSearches(reports: readonly ChaosSearchReport[]): Promise<ChaosSearchReport> {
  return (await import('./shards.js')).mergeSearches(reports)
}
