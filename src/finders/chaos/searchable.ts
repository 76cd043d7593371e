/** Adapts a cluster's plans to the settings of a search. */

import type { SearchPlans } from '../../faults/candidates/candidate.js'
import { actorTypes } from '../../faults/candidates/fault-groups.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { PlanCluster } from './plan-cluster.js'
import { type SearchSettings, whyNoSimulation } from './settings.js'

/**
 * Wraps a cluster for a search. Plans with pod faults are extended to at least `podTryMsMin`, so that a slow failure has time to appear.
 */
export function searchable(target: PlanCluster, settings: SearchSettings, podTryMsMin: number): PlanCluster {
  const { faults = [], powerLoss } = settings
  const searchPlans = keepingFaults(target, faults)
  return {
    ...target,
    searchPlans: async (plan, within) => {
      const { missing, ...plans } = lengthened(await searchPlans(plan, within), podTryMsMin)
      const isWaived = powerLoss === false && !faults.includes('power-loss')
      const isOfActors = plans.candidates.some((one) => actsOnActors(one.plan))
      const skipped = [...(isOfActors ? limitsOfSimulation(settings, plan) : []), ...plans.skipped]
      return { ...plans, skipped, missing: missing.filter(({ fault }) => !(isWaived && fault === 'power-loss')) }
    },
    run: (plan, more) => target.run(plan, actsOnActors(plan) ? more : { ...more, workload: false }),
  }
}

/** Names the simulated part of a search of actors if it is left out, or else the options that do not apply to it. */
function limitsOfSimulation(settings: SearchSettings, base: Plan): string[] {
  const obstacle = whyNoSimulation(settings, base)
  if (obstacle) return [`simulated runs: ${obstacle}`]
  const hasClusterOptions = (settings.nodes ?? settings.apiServers ?? settings.runtime) !== undefined
  return hasClusterOptions ? ["your cluster's options in the simulated runs: the seed of each chooses its cluster"] : []
}

const actsOnActors = ({ steps }: Plan): boolean => steps.some(({ fault }) => actorTypes.includes(fault.type))

/**
 * Wraps `searchPlans`. If the user named no faults, later calls reuse the group of faults that the first call chose. Otherwise a search
 * whose workload has disappeared would switch to faults of Troupe's own actors.
 */
export function keepingFaults(cluster: Pick<PlanCluster, 'searchPlans'>, faults: readonly string[]): PlanCluster['searchPlans'] {
  let chosen = faults
  return async (plan, scope) => {
    const plans = await cluster.searchPlans(plan, { ...scope, faults: chosen })
    if (chosen.length === 0) chosen = [plans.candidates.some((one) => actsOnActors(one.plan)) ? 'actors' : 'default']
    return plans
  }
}

function lengthened({ candidates, ...rest }: SearchPlans, podTryMsMin: number): SearchPlans {
  const lengthen = (plan: Plan): Plan => (actsOnActors(plan) ? plan : { ...plan, durationMs: Math.max(plan.durationMs, podTryMsMin) })
  return { candidates: candidates.map((one) => ({ ...one, plan: lengthen(one.plan) })), ...rest }
}
