/** The identity of a data directory's store, and whether it has ever run. */
import { CodedError } from '../../../base/errors.js'
import { randomSeed } from '../../../base/platform/random-seed.js'
import type { DataDir } from '../drivers/data-dir.js'

/**
 * `cluster` is the store's ID: a replica refuses a log with another. `founding` lasts until a start has succeeded, so that a replica
 * whose first log was never written begins one, instead of counting as lost.
 */
export async function storeOf(dataDir: DataDir): Promise<{ readonly founding: boolean; readonly cluster: string }> {
  const state = await dataDir.readState()
  if (state['restoring'])
    throw new CodedError('DataDirUnusable', `Cannot use the data directory "${dataDir.path}": a restore was interrupted. Run it again`)
  const cluster = typeof state['cluster'] === 'string' ? state['cluster'] : ''
  if (await dataDir.hasStore()) return { founding: state['founding'] === true, cluster }
  const fresh = randomSeed()
  await dataDir.writeState({ ...state, cluster: fresh, founding: true })
  return { founding: true, cluster: fresh }
}

/** Call it when a start has succeeded. */
export async function markStoreStarted(dataDir: DataDir): Promise<void> {
  const { founding, restored, ...rest } = await dataDir.readState()
  if (founding || restored) await dataDir.writeState(rest)
}
