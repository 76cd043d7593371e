/** The settings of a search, and what follows from them before a cluster exists. */
import { actorTypes, faultTypesOf } from '../chaos/search/fault-groups.js'
import type { EphemeralOptions } from './temporary-cluster.js'

/** The duration of a generated plan with faults of pods, if the user gives none. */
export const podTryMsDefault = 30_000
export const shrinkRunsDefault = 20

/** Named as the flags of `troupe chaos run`. `budget` is in milliseconds, and a single run has none. */
export interface SearchSettings extends EphemeralOptions {
  readonly ephemeral?: boolean
  readonly budget?: number
  readonly jobs?: number
  readonly shard?: string
  readonly resume?: string
  readonly faults?: readonly string[]
  readonly allowPartial?: boolean
  readonly namespace?: string
}

/** The runtime of a temporary cluster. Only the search of an application needs real containers by default. */
export const runtimeOf = ({ runtime, budget, manifests = [] }: SearchSettings): string =>
  runtime ?? (budget && manifests.length > 0 ? 'oci' : 'sim')

/**
 * Whether the search injects faults only into Troupe's actors, into those too, or into none of them, as far as the settings show. Throws
 * code 'InvalidPlan' for an unknown fault.
 */
export function searchesActors({ budget, ephemeral, manifests = [], faults = [] }: SearchSettings): 'only' | 'also' | 'no' {
  if (!budget) return 'no'
  if (faults.length === 0) return ephemeral && manifests.length === 0 ? 'only' : 'no'
  const isOfActors = faultTypesOf(faults).map((type) => actorTypes.includes(type))
  if (!isOfActors.includes(true)) return 'no'
  return isOfActors.includes(false) ? 'also' : 'only'
}

/** Whether tries may run at once. One try with faults of Troupe's actors already keeps the cores busy. */
export const mayHaveJobs = (options: SearchSettings): boolean => options.ephemeral === true && searchesActors(options) === 'no'
