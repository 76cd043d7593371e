/**
 * Detects a copy of the data directory of a cluster that runs in a container. The copy names the same container volume as its original, so
 * starting or deleting the copy must not touch that volume.
 */
import { peekState } from '../../cluster/threads/drivers/data-dir.js'
import { containerOf } from '../local-clusters/container-record.js'
import { realPathOf } from '../local-clusters/known-clusters.js'
import { defaultDataDir } from '../local-clusters/registry.js'

/**
 * Returns the directory that `dataDir` was copied from, if that directory still names the same volume. `directory` in state.json is where
 * the cluster last started. Releases up to 0.4.0 did not record it, so the default directory is then derived from the cluster's name, which
 * is part of the volume's name.
 */
export function originalOf(dataDir: string): string | undefined {
  const name = containerOf(dataDir)?.name
  if (name === undefined) return undefined
  const recorded = peekState(dataDir)['directory']
  const last = typeof recorded === 'string' ? recorded : defaultDataDir(name.replace(/^troupe-|-[0-9a-f]{8}$/g, ''))
  return containerOf(last)?.name === name && realPathOf(last) !== realPathOf(dataDir) ? last : undefined
}
