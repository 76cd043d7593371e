/** Finds the folders and files of the option `nodeMounts` on this machine. */
import { existsSync, mkdirSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { messageOf } from '../../../base/errors.js'
import type { NodeMount } from '../../../base/node-mappings.js'
import { cannotMount, holdsVolumes } from '../../config/node-mounts.js'

type Warn = (message: string) => void

/**
 * Returns the mounts with each host path resolved to its real path. As in Docker, a missing source is created as a folder. Throws
 * 'InvalidOption'.
 */
export function openMountSources(mounts: readonly NodeMount[], dataDir: string, warn: Warn): NodeMount[] {
  const opened = mounts.map((mount) => ({ ...mount, hostPath: openSource(mount, dataDir, warn) }))
  const [used, ...unused] = new Set(opened.filter(holdsVolumes).map(({ hostPath }) => hostPath))
  if (unused.length > 0) warn(`All nodes share the default StorageClass's volumes, so they go to ${used} and not to ${unused.join(', ')}`)
  return opened
}

/** Resolves the symbolic links in a path whose last parts may not exist. */
const realPathOf = (path: string): string =>
  existsSync(path) || dirname(path) === path ? realpathSync(path) : join(realPathOf(dirname(path)), basename(path))

function openSource(mount: NodeMount, dataDir: string, warn: Warn): string {
  const path = realPathOf(resolve(mount.hostPath))
  if (join(path, sep).startsWith(join(realpathSync(dataDir), sep)))
    throw cannotMount(path, "it is in the cluster's data directory, where it could be deleted with the cluster")
  if (!existsSync(path)) {
    try {
      mkdirSync(path, { recursive: true })
    } catch (error) {
      throw cannotMount(path, `it was not found, and cannot be created: ${messageOf(error)}`)
    }
    warn(`${path} did not exist, so an empty folder was created to mount at ${mount.nodePath}`)
  }
  if (holdsVolumes(mount) && !statSync(path).isDirectory()) throw cannotMount(path, 'volumes are created there, so it must be a folder')
  return path
}
