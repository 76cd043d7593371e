import { CodedError } from '../../../base/errors.js'
import { importUserModule } from '../../../base/platform/user-module.js'
import { reloadableSystem } from '../definition.js'
import type { SystemDefinition } from '../types.js'

/** What a thread is started with. */
export interface ThreadConfig {
  readonly file: string
  readonly storageDirectory: string
}

/** Throws 'FileUnusable' or 'InvalidScenario'. */
export async function loadSystem(file: string): Promise<SystemDefinition> {
  const system = reloadableSystem(await importUserModule(file), () => importUserModule(file, { fresh: true }))
  if (!system) throw new CodedError('InvalidScenario', `Cannot run ${file}: its default export must be made by defineSystem()`)
  return system
}
