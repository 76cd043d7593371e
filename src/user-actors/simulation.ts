/** A user's system as a scenario of the simulator, with no cluster in it. */
import type { Context } from '../kernel/context.js'
import { type OwnActor, ownActorEntry, type RejectionScope, reportingTimers } from '../sim/own-actor.js'
import type { Scenario } from '../sim/scenarios/scenario.js'
import { type StorageFile, startWorker } from './behaviour.js'
import { presentationOf, role, workersOf } from './definition.js'
import { runScenario } from './scenario.js'
import type { SystemDefinition } from './types.js'

export function systemScenario(definition: SystemDefinition, rejectionScope: RejectionScope, onValue?: (value: unknown) => void): Scenario {
  const workers = workersOf(definition)
  const ownActor = (name: string, scope: RejectionScope): OwnActor => {
    let stored: string | undefined
    const file: StorageFile = { read: () => stored, write: (json) => void (stored = json) }
    const init = (context: Context) => startWorker(context, workers, file, scope(context.signal, context.crash))
    return { name, startedByScenario: true, behaviour: { role, init } }
  }
  return {
    name: definition.title ?? 'actors',
    description: [...workers.keys()].join(', '),
    presentation: presentationOf(definition),
    topology: 'none',
    takesNoPlan: true,
    exhaustible: true,
    own: (onUnchecked) =>
      [...workers.keys()].map((name) => ownActor(name, reportingTimers(rejectionScope, `Actor "${name}"`, onUnchecked))),
    expectedCrashes: definition.expectedCrashes,
    async run({ supervisor, faultTarget, join, recordFault, warn }, { seed, explore, onUnchecked = () => {} }) {
      const scenario: SystemDefinition['scenario'] = (system) => {
        explore?.()
        return definition.scenario(system)
      }
      const launch = { entry: ownActorEntry, config: undefined }
      const scope = reportingTimers(rejectionScope, 'The scenario', onUnchecked)
      const value = await runScenario(
        { ...definition, scenario },
        { seed, launch, supervisor, faults: faultTarget.faults, join, recordFault, warn, onUnchecked, rejectionScope: scope },
      )
      onValue?.(value)
    },
  }
}
