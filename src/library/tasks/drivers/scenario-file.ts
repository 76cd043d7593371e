/** Loads a user's scenario module, once per thread. */
import { resolve } from 'node:path'
import { CodedError } from '../../../base/errors.js'
import { rejectionScope } from '../../../base/platform/rejection-scope.js'
import { importUserModule } from '../../../base/platform/user-module.js'
import { ownScenario } from '../../../cluster/sim/own-scenario.js'
import type { Scenario } from '../../../cluster/sim/scenarios/scenario.js'
import { reloadableSystem } from '../../../study/user-actors/definition.js'
import { scopeOf } from '../../../study/user-actors/drivers/model-scope.js'
import { systemScenario } from '../../../study/user-actors/simulation.js'
import type { ClusterTest, SimulateClusterOptions } from '../../simulated-cluster/options.js'

const loaded = new Map<string, Promise<Scenario>>()

/**
 * Returns the module's scenario: its `scenario` export, its default export, or the exports themselves if they include the workload
 * function. Or else it is its `test` of a cluster, with its `options`. Throws 'FileUnusable' if the module cannot be loaded, and 'InvalidScenario' if it has no valid scenario.
 */
export function loadScenario(file: string): Promise<Scenario> {
  const path = resolve(file)
  const found = loaded.get(path) ?? load(file)
  loaded.set(path, found)
  return found
}

async function load(file: string): Promise<Scenario> {
  const exports = await importUserModule(file)
  const system = reloadableSystem(exports, () => importUserModule(file, { fresh: true }))
  if (system) return systemScenario(system, scopeOf(system))
  const exported = exports['scenario'] ?? exports['default'] ?? ('run' in exports ? { ...exports } : undefined)
  if (exported === undefined && 'test' in exports) return scenarioOfTest(exports, file)
  if (exported === undefined) {
    const names = Object.keys(exports).join(', ') || 'nothing'
    throw new CodedError('InvalidScenario', `Cannot run ${file}: it must export \`test\`, \`scenario\` or \`run\`, but exports ${names}`)
  }
  return ownScenario(exported, file, rejectionScope)
}

async function scenarioOfTest({ test, options = {} }: Record<string, unknown>, file: string): Promise<Scenario> {
  const ofCommand = ['seed', 'seeds', 'signal'].find((name) => Object(options)[name] !== undefined)
  if (ofCommand)
    throw new CodedError('InvalidScenario', `Cannot run ${file}: its options must not have \`${ofCommand}\`, which is the caller's`)
  const { testScenario } = await import('../../simulated-cluster/scenario.js')
  return testScenario(options as SimulateClusterOptions, test as ClusterTest<unknown>)
}
