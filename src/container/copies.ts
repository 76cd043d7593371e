/** A copy of a host's data directory names the same volume as its original. Starting or deleting it must not touch that volume. */
import { peekState } from '../cluster/drivers/data-dir.js'
import { containerOf } from '../local-clusters/container-record.js'
import { realPathOf } from '../local-clusters/known-clusters.js'
import { defaultDataDir } from '../local-clusters/registry.js'

/**
 * The directory that `dataDir` is a copy of, if that still names the volume. `directory` in state.json is where the cluster last started.
 * Releases up to 0.4.0 did not record it, but the volume's name contains the cluster's.
 */
export function originalOf(dataDir: string): string | undefined {
  const name = containerOf(dataDir)?.name
  if (name === undefined) return undefined
  const recorded = peekState(dataDir)['directory']
  const last = typeof recorded === 'string' ? recorded : defaultDataDir(name.replace(/^troupe-|-[0-9a-f]{8}$/g, ''))
  return containerOf(last)?.name === name && realPathOf(last) !== realPathOf(dataDir) ? last : undefined
}
