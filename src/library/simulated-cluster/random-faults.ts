/** The faults that a test asks for with `faultsMs`, or that `troupe sim --plan` gives it. */
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { mustPass, type ScenarioOptions } from '../../cluster/sim/scenarios/scenario.js'
import type { ClusterParts } from '../../cluster/threads/handle/parts.js'
import type { Plan, Step } from '../../faults/plan/plan.js'
import { randomPlan } from '../../faults/plan/random-plan.js'
import type { ChaosEvent } from '../../faults/result.js'

/** No API fault hits the test's own requests, which it would otherwise have to retry. */
export function drawPlan({ faultTarget }: ScenarioContext, { seed, draw = randomPlan }: ScenarioOptions, durationMs: number): Plan {
  const actors = faultTarget.actors()
  const plan = draw({ seed, stage: 'sim', actors, durationMs })
  const actor = actors.map(({ name }) => name)
  const sparingTest = ({ fault, ...step }: Step): Step =>
    'requests' in fault ? { ...step, fault: { ...fault, requests: { actor, ...fault.requests } } } : { ...step, fault }
  return { ...plan, steps: plan.steps.map(sparingTest) }
}

/** Resolves when the plan has ended. Rejects with 'Violated' if it has failed. */
export async function runBeside(
  sim: ScenarioContext,
  parts: ClusterParts,
  plan: Plan,
  { reporter }: ScenarioOptions,
  isTesting: () => boolean,
): Promise<void> {
  let duringTest = 0
  const onEvent = ({ type }: ChaosEvent): void => {
    if (type === 'injected' && isTesting()) duringTest++
  }
  reporter.planStarted(plan)
  const result = await parts.chaosRuns.run(sim.faultTarget, plan, { workload: false, outlastsReset: true, onEvent })
  reporter.planFinished(result)
  reporter.goal({ measured: duringTest, met: 'faults that began during the test', unmet: 'No fault began before the test had ended' })
  mustPass(result)
}
