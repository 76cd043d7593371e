/**
 * Runs the competing clients of faults/contention/ against one to three API servers. Most seeds use one of the plans of actor faults that a
 * chaos search would run on a real cluster. The other seeds use a random plan, which also has faults of disks and requests.
 */
import { createRandom } from '../../../base/random.js'
import { actorPlans } from '../../../faults/candidates/actor-plans.js'
import { actorTypes } from '../../../faults/candidates/fault-groups.js'
import { allContests } from '../../../faults/contention/contention.js'
import { parsePlan } from '../../../faults/plan/parse-plan.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { type RandomPlanOptions, randomPlan } from '../../../faults/plan/random-plan.js'
import type { ChaosResult } from '../../../faults/result.js'
import { runChecked } from './checkers.js'
import type { Scenario, ScenarioOptions } from './scenario.js'

function drawPlan(wanted: RandomPlanOptions, draw: ScenarioOptions['draw']): Plan {
  const { seed, actors } = wanted
  const random = createRandom(`contention/plan/${seed}`)
  if (draw || random.chance(0.25)) return { ...(draw ?? randomPlan)(wanted), contention: true }
  const base = parsePlan({ name: `contention-${seed}`, stage: 'sim', seed, duration: 1 })
  return random.pick(actorPlans(actors, base, actorTypes).candidates).plan
}

export const contention: Scenario = {
  name: 'contention',
  description: 'clients compete for the same objects under random faults; checks their history against a model of the API',
  topology: 'cluster',
  settings: (seed) => ({ nodes: 1, apiServers: createRandom(`contention/${seed}`).between(1, 3) }),
  run(sim, options) {
    const planFinished = (result: ChaosResult): void => {
      options.reporter.planFinished(result)
      // Report the rounds of each contest (one kind of conflict between clients), so that a search can list those that no seed has run.
      for (const { name } of allContests) {
        const measured = result.contention?.contests.find((one) => one.name === name)?.rounds ?? 0
        options.reporter.measured({ measured, met: `contention for ${name}`, unmet: `contention for ${name}`, optional: true })
      }
    }
    const plan = options.plan && { contention: true, ...options.plan }
    const draw = (wanted: RandomPlanOptions): Plan => drawPlan(wanted, options.draw)
    const reporter = { ...options.reporter, planFinished }
    return runChecked(sim, { ...options, plan, draw, reporter }, { work: async () => {}, faultsMs: 5_000, workload: false })
  },
}
