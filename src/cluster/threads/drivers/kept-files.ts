/** Finds out whether pods have left files in volumes or on nodes, which a reset does not remove. */
import { existsSync, readdirSync } from 'node:fs'
import { locateVolume } from '../../../base/machine/volume-folders.js'
import { ownRootOf } from '../../../base/node-layout.js'
import type { PersistentVolume } from '../../../kubernetes/api/types/core-v1.js'
import { provisionedPath } from '../../../kubernetes/api/volumes/provisioned.js'
import type { Cluster } from '../types.js'

/** A folder that only a container's user can read counts as filled. */
function isFilled(folder: string): boolean {
  try {
    return readdirSync(folder).length > 0
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ENOENT'
  }
}

/** Call it after a reset. A node gets its root at the first use of a hostPath, a local volume or `troupe node exec`. */
export async function hasKeptFiles({ dataDir, client }: Cluster): Promise<boolean> {
  const nodes = `${dataDir}/nodes`
  if (existsSync(nodes) && readdirSync(nodes).some((node) => isFilled(ownRootOf(`${nodes}/${node}`)))) return true
  const volumes = await client.list<PersistentVolume>('persistentvolumes')
  const folders = volumes.flatMap((volume) => provisionedPath(volume) ?? []).map((path) => locateVolume(dataDir, path))
  return folders.some(isFilled)
}
