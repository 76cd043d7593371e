/** A user's scenario from a module of theirs: loaded once in each thread that plays it. */
import { resolve } from 'node:path'
import { CodedError } from '../base/errors.js'
import { rejectionScope } from '../kernel/thread/platform.js'
import { ownScenario } from '../sim/own-scenario.js'
import type { Scenario } from '../sim/scenarios/scenario.js'
import { exportedSystem } from '../user-actors/definition.js'
import { systemScenario } from '../user-actors/simulation.js'
import { importUserModule } from './user-module.js'

const loaded = new Map<string, Promise<Scenario>>()

/**
 * The scenario that a module exports: as `scenario`, as its default, or as its exports themselves when `play` is one of them. Throws
 * 'FileUnusable' for what cannot be loaded, 'InvalidScenario' for what is no scenario.
 */
export function loadScenario(file: string): Promise<Scenario> {
  const path = resolve(file)
  const found = loaded.get(path) ?? load(file)
  loaded.set(path, found)
  return found
}

async function load(file: string): Promise<Scenario> {
  const exports = await importUserModule(file)
  const system = exportedSystem(exports)
  if (system) return systemScenario(system, rejectionScope)
  const exported = exports['scenario'] ?? exports['default'] ?? ('play' in exports ? { ...exports } : undefined)
  if (exported === undefined) {
    const names = Object.keys(exports).join(', ') || 'nothing'
    throw new CodedError('InvalidScenario', `Cannot run ${file}: it must export \`scenario\` or \`play\`, but exports ${names}`)
  }
  return ownScenario(exported, file, rejectionScope)
}
