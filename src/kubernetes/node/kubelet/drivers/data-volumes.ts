/** The DataVolumes port on the local file system. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { readLocation, relocate } from '../../../../base/machine/data-location.js'
import { inheritedPathsOf } from '../../../../base/machine/inherited-paths.js'
import { cloudDisksOf, locateVolume, markUsed, volumesOf, wasUsed } from '../../../../base/machine/volume-folders.js'
import { isAtOrBelow, type MachinePath } from '../../../../base/node-mappings.js'
import { imageName } from '../../runtime/drivers/disk-images.js'
import type { KubeletConfig } from '../config.js'
import type { DataVolumes } from '../volumes.js'

export function createDataVolumes({ directory, dataDirectory, runtime }: KubeletConfig): DataVolumes {
  // `home` is the cluster's data directory, and `marks` is where the use of each volume is recorded. A node on another machine than the
  // control plane has no `home`. Its volumes stay at their stored paths, and it records their use in its own directory.
  const location = dataDirectory === undefined ? undefined : readLocation(dataDirectory)
  const home = location && dataDirectory
  const marks = home ?? directory
  const inheritedPaths = (): readonly MachinePath[] => {
    const paths = home && runtime === 'oci' ? inheritedPathsOf(home) : []
    if (!paths) throw new Error('the paths that this data directory used on the machine are still being looked up')
    return paths
  }
  /** Any other path of an oci node is in its own root, which has moved with the directory. */
  const isOnMachine = (path: string): boolean =>
    runtime !== 'oci' || [volumesOf(marks), ...inheritedPaths().map((one) => one.path)].some((parent) => isAtOrBelow(path, parent))
  return {
    inheritedPaths,
    async provisioned({ path: stored, isDiskImage, hasRun }) {
      const path = home ? locateVolume(home, stored) : stored
      const needed = isDiskImage ? join(path, imageName) : path
      if (existsSync(needed)) return path
      // The files are missing. If this pod has run with them, mark the volume as used, so that the next pod gets no empty volume either.
      if (hasRun) await markUsed(marks, basename(path))
      if (!wasUsed(marks, basename(path))) return path
      const remedy = path !== stored && existsSync(stored) ? `Copy ${stored} to ${path}` : 'Put them back'
      throw new Error(
        `the volume's files are missing: ${needed} does not exist. ${remedy}, or delete the claim to start with an empty volume`,
      )
    },
    markUsed: (path) => markUsed(marks, basename(path)),
    // After the data directory has moved, an attachment still points into the old directory until the cloud add-on renews it.
    cloudDisk: (path) => (home && !path.startsWith(`${home}/addons/`) ? join(cloudDisksOf(home), basename(path)) : path),
    userPath(stored) {
      const path = home ? relocate(stored, home, location.paths) : stored
      if (path === stored || !isOnMachine(path)) return stored
      if (existsSync(stored) && !existsSync(path))
        throw new Error(`${stored} is in the data directory that this cluster was made from. Copy it to ${path}`)
      return path
    },
  }
}
