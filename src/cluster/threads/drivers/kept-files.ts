/** Finds out whether pods have left files that a reset does not remove. */
import { existsSync, readdirSync } from 'node:fs'
import { locateVolume } from '../../../base/machine/volume-folders.js'
import { ownRootOf } from '../../../base/node-layout.js'
import type { PersistentVolume, Pod } from '../../../kubernetes/api/types/core-v1.js'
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

/** Only the runtime sees into a volume in memory, so that counts as filled. */
const hasFilledEmptyDir = (nodes: string, { metadata, spec }: Pod): boolean =>
  (spec?.volumes ?? []).some(
    ({ name, emptyDir }) =>
      emptyDir &&
      (emptyDir.medium === 'Memory' || isFilled(`${nodes}/${spec?.nodeName}/pods/${metadata.uid}/volumes/kubernetes.io~empty-dir/${name}`)),
  )

/** Call it after a reset. A node gets its root at the first use of a hostPath, a local volume or `troupe node exec`. */
export async function hasKeptFiles({ dataDir, client }: Cluster): Promise<boolean> {
  const nodes = `${dataDir}/nodes`
  if (existsSync(nodes) && readdirSync(nodes).some((node) => isFilled(ownRootOf(`${nodes}/${node}`)))) return true
  const volumes = await client.list<PersistentVolume>('persistentvolumes')
  const folders = volumes.flatMap((volume) => provisionedPath(volume) ?? []).map((path) => locateVolume(dataDir, path))
  if (folders.some(isFilled)) return true
  const pods = await client.list<Pod>('pods', { allNamespaces: true })
  return pods.some((pod) => hasFilledEmptyDir(nodes, pod))
}
