/** The settings of a search, and what follows from them before a cluster exists. */
import { randomInt } from 'node:crypto'
import { actorTypes, faultTypesOf } from '../../faults/candidates/fault-groups.js'
import { parsePlan } from '../../faults/plan/parse-plan.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { DeployOptions } from './plan-cluster.js'

export const shrinkRunsDefault = 20
/** The default limit on jobs. It is low because the probes and histories of all tries share one thread. */
export const jobsMaxDefault = 8
const budgetMsDefault = 120_000

export const newSeed = (): string => String(randomInt(1e9))

/** The base plan if the user gives none. The search adds steps to it, and its duration is chosen for pod faults. */
export const emptyPlan = (seed: string | number | undefined): Plan => parsePlan({ name: `random-${seed}`, seed, duration: 30_000 })

/**
 * Sets the durations of a search's tries. Unless the user chose a duration (`isChosen`), a try with actor faults lasts only as long as its
 * faults need.
 */
export const withTryDurations = (plan: Plan, isChosen: boolean): { base: Plan; podTryMsMin: number } => ({
  base: isChosen ? plan : { ...plan, durationMs: 1 },
  podTryMsMin: plan.durationMs,
})

export interface EphemeralOptions extends DeployOptions {
  readonly nodes?: number
  readonly replicas?: number
  readonly apiServers?: number
  readonly runtime?: string
  readonly powerLoss?: boolean
  readonly clientNode?: boolean
  /** Runs the controllers and the scheduler in shared threads, which makes the start cheaper. Use it only without faults of actors. */
  readonly sharesThreads?: boolean
  /**
   * Set for a side cluster, which runs the same application in parallel with the main cluster. The machine's ports belong to the latter.
   */
  readonly isSide?: boolean
}

/** The fields are named after the flags of `troupe chaos search` and `run`. `budget` is in milliseconds. */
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

/** The runtime of a temporary cluster. Only an application needs real containers. */
export const runtimeOf = ({ runtime, manifests = [] }: EphemeralOptions): string => runtime ?? (manifests.length > 0 ? 'oci' : 'sim')

/**
 * Whether the settings make the search inject faults into Troupe's own actors: 'only' into them, 'also' into them besides pods, or 'no'
 * actor faults. Throws code 'InvalidPlan' for an unknown fault.
 */
export function searchesActors({ ephemeral, manifests = [], faults = [] }: SearchSettings): 'only' | 'also' | 'no' {
  if (faults.length === 0) return ephemeral && manifests.length === 0 ? 'only' : 'no'
  const isOfActors = faultTypesOf(faults).map((type) => actorTypes.includes(type))
  if (!isOfActors.includes(true)) return 'no'
  return isOfActors.includes(false) ? 'also' : 'only'
}

/** Whether tries may run in parallel. They may not with faults of Troupe's actors, because one such try already keeps the cores busy. */
export const mayHaveJobs = (options: SearchSettings): boolean => options.ephemeral === true && searchesActors(options) === 'no'

/** Whether the search has neither an application nor a running cluster, and so tests only Troupe. */
const isOfTroupeAlone = ({ ephemeral, manifests = [] }: SearchSettings): boolean => ephemeral === true && manifests.length === 0

/** A search of Troupe alone gets no default budget. It ends when it has done the work that a pass needs. */
export const withDefaultBudget = <Settings extends SearchSettings>(settings: Settings): Settings =>
  isOfTroupeAlone(settings) ? settings : { ...settings, budget: settings.budget ?? budgetMsDefault }

/** Returns why the search has no simulated part, or undefined if it has one. */
export function whyNoSimulation(settings: SearchSettings, { probes, clients }: Plan): string | undefined {
  const { ephemeral, faults = [] } = settings
  if (!ephemeral) return 'the search is of a running cluster'
  if (!isOfTroupeAlone(settings)) return 'the simulator cannot run your application'
  if (probes.length > 0 || clients) return 'the simulator cannot run your probes and clients'
  const types = faults.length > 0 ? faultTypesOf(faults) : actorTypes
  return actorTypes.every((type) => types.includes(type)) ? undefined : 'the simulator cannot be limited to some faults'
}
