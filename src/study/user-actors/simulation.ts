/** A user's system as a scenario of the simulator, with no cluster in it. */
import { type OnUnchecked, outOfScope } from '../../base/obligations.js'
import { type Enter, type OwnActor, ownActorEntry, type RejectionScope, reportingTimers } from '../../cluster/sim/own-actor.js'
import type { CheckedScenario } from '../../cluster/sim/run.js'
import type { Scenario } from '../../cluster/sim/scenarios/scenario.js'
import type { Context } from '../../kernel/context.js'
import { ambientUse, startWorker } from './behaviour.js'
import { ConvergenceWatch } from './convergence-watch.js'
import { hasEventually, presentationOf, role, workersOf } from './definition.js'
import { checkerOf } from './model/checker.js'
import { runScenario } from './scenario.js'
import { StateWatch } from './state-watch.js'
import type { SystemDefinition } from './types.js'

/** A system that declares its faults runs in the model checker. */
export function systemScenario(
  definition: SystemDefinition,
  rejectionScope: RejectionScope,
  onValue?: (value: unknown) => void,
): Scenario | CheckedScenario {
  const fresh = (): Scenario => scenarioOfOneRun(definition, rejectionScope, onValue)
  const scenario = { ...fresh(), fresh }
  return definition.faults ? { ...scenario, checker: checkerOf(definition, { name: scenario.name, rejectionScope, onValue }) } : scenario
}

const needsModel = outOfScope('Timers that are due after the run, and variables that actors share. Set `faults` to check them')

/** Makes the run inconclusive if the code uses a real timer, the real clock or real randomness. */
function reportingEscapes(scope: RejectionScope, owner: string, onUnchecked?: OnUnchecked): RejectionScope {
  const onAmbient = (call: string): void => onUnchecked?.(`${owner} ${ambientUse(call)}`, { kind: 'escape' })
  return reportingTimers((signal, handle, onTimer) => scope(signal, handle, onTimer, onAmbient), owner, onUnchecked)
}

function scenarioOfOneRun(definition: SystemDefinition, rejectionScope: RejectionScope, onValue?: (value: unknown) => void): Scenario {
  const workers = workersOf(definition)
  const states = new StateWatch(definition)
  const convergence = hasEventually(definition) ? new ConvergenceWatch(states) : undefined
  const ownActor = (name: string, scope: RejectionScope): OwnActor => {
    const init = async (context: Context) => {
      const inScope = scope(context.signal, context.crash)
      // One event of the simulator can handle several messages.
      const enter: Enter = (run) => {
        convergence?.step()
        const result = inScope(run)
        states.check()
        return result
      }
      return startWorker(convergence?.tracking(context) ?? context, workers, { ...states.portsOf(name, context.signal), enter })
    }
    return { name, startedByScenario: true, behaviour: { role, init } }
  }
  return {
    name: definition.title ?? 'actors',
    description: [...workers.keys()].join(', '),
    presentation: presentationOf(definition),
    topology: 'none',
    takesNoPlan: true,
    exhaustible: true,
    skippable: true,
    own: (onUnchecked) =>
      [...workers.keys()].map((name) => ownActor(name, reportingEscapes(rejectionScope, `Actor "${name}"`, onUnchecked))),
    monitor: (run) => states.attach(run),
    expectedCrashes: definition.expectedCrashes,
    async run({ supervisor, faultTarget, join, recordFault, warn }, { seed, explore, skip, reporter }) {
      const scenario: SystemDefinition['scenario'] = (system) => {
        states.begin()
        explore?.()
        return definition.scenario(system)
      }
      const launch = { entry: ownActorEntry, config: undefined }
      const scope = reportingEscapes(rejectionScope, 'The scenario', reporter.unchecked)
      const reports = {
        recordFault,
        warn,
        onUnchecked: reporter.unchecked,
        onMeasured: reporter.goal,
        onFault: reporter.faultRequested,
        convergence,
      }
      const value = await runScenario(
        { ...definition, scenario },
        { seed, skip, launch, supervisor, faults: faultTarget.faults, join, rejectionScope: scope, ...reports },
      )
      for (const goal of [...states.properties.obligations(), needsModel]) reporter.goal(goal)
      onValue?.(value)
    },
  }
}
