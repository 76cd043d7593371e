/** Picks one of a search's plans, for `troupe chaos run --random` and `chaos.randomPlan()`. */
import { createRandom } from '../../base/random.js'
import { faultCatalog } from '../catalog.js'
import type { FaultTarget } from '../fault-target.js'
import type { Plan } from '../plan/plan.js'
import type { GeneratedPlan } from './candidate.js'
import { faultTypesOf } from './fault-groups.js'
import { searchPlans } from './search-plans.js'

/** A single run often uses a cluster that others share, so it leaves the nodes and the workloads' specs alone. */
const podFaults = faultTypesOf(['default']).filter((type) => faultCatalog[type].layer === 'pod')

const makesTraffic = ({ clients, probes }: Plan): boolean => clients !== undefined || probes.some(({ phases }) => phases.includes('during'))
const hasKill = ({ steps }: Plan): boolean => steps.some(({ fault }) => faultCatalog[fault.type].kills !== 'nothing')

/** Replaces the steps of `base`. The same seed and the same workloads give the same plan. Throws code 'InvalidPlan'. */
export async function pickPlan(cluster: FaultTarget, base: Plan, namespace: string): Promise<GeneratedPlan> {
  const { candidates, skipped } = await searchPlans(cluster, base, { namespaces: [namespace], faults: podFaults })
  const plans = candidates.map(({ plan }) => plan)
  // Unless the plan makes traffic of its own, only a kill is sure to have an effect.
  const effective = makesTraffic(base) ? plans : plans.filter(hasKill)
  const plan = createRandom(`pick/${base.seed}`).pick(effective.length > 0 ? effective : plans)
  return { plan, skipped }
}
