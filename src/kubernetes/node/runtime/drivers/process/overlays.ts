/**
 * The host's files as a container sees them when the runtime is root. An overlay covers one file system only, so each of the host's mounts
 * gets its own. Nothing that the container writes reaches the host.
 */
import { chmodSync, chownSync, copyFileSync, mkdirSync, type Stats, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { type HostMount, readMounts } from '../../../../../base/machine/mounts.js'
import { isWithin } from '../mount-points.js'

export type AddMount = (source: string, target: string, type: string, flags: string) => void

/** Mounts beyond this number, those with the longest paths, are not shown. */
const mountsMax = 128
/** A larger mounted file is read-only instead of being copied for each container. */
const copiedBytesMax = 1 << 20

/**
 * Prepares the layers in `directory` and adds their mounts. Layers have relative names, because the options of overlayfs cannot hold every
 * path, so mount(8) must run in `directory`. Returns a function that maps a container's path to its place in the writable layers.
 */
export function addOverlays(directory: string, skipped: readonly string[], add: AddMount): (path: string) => string {
  for (const name of ['upper', 'work']) mkdirSync(join(directory, name), { recursive: true })
  add('overlay', '/', 'overlay', 'lowerdir=/,upperdir=upper,workdir=work')
  const uppers = [{ path: '', upper: join(directory, 'upper') }]
  for (const [index, { path, flags, stat }] of otherMounts(skipped).entries()) {
    const layer = `layers/${index}`
    const upper = join(directory, layer, 'upper')
    mkdirSync(join(directory, layer, 'work'), { recursive: true })
    // This shows when the next mount fails: overlayfs refuses some file systems, such as FAT.
    add(path, path, 'none', 'bind,ro')
    if (stat.isDirectory()) {
      mkdirSync(upper)
      symlinkSync(path, join(directory, layer, 'lower'))
      const limits = flags.filter((flag) => ['nosuid', 'nodev', 'noexec'].includes(flag))
      add('overlay', path, 'overlay', [`lowerdir=${layer}/lower,upperdir=${layer}/upper,workdir=${layer}/work`, ...limits].join(','))
      uppers.push({ path, upper })
    } else if (stat.isFile() && stat.size <= copiedBytesMax && attempt(() => copyFileSync(path, upper))) add(upper, path, 'none', 'bind')
    else continue
    attempt(() => chownSync(upper, stat.uid, stat.gid))
    chmodSync(upper, stat.mode)
  }
  return (path) => {
    const layer = uppers.findLast((one) => isWithin(path, one.path))
    return join(layer?.upper ?? join(directory, 'upper'), path.slice(layer?.path.length))
  }
}

/** The mounts below the root that can be reached, outermost first. */
function otherMounts(skipped: readonly string[]): (HostMount & { readonly stat: Stats })[] {
  const shown = readMounts().filter(({ path, type }) => path !== '/' && type !== 'autofs' && !skipped.some((one) => isWithin(path, one)))
  const topmost = new Map(shown.map((mount) => [mount.path, mount]))
  return [...topmost.values()].slice(0, mountsMax).flatMap((mount) => {
    try {
      return [{ ...mount, stat: statSync(mount.path) }]
    } catch {
      return []
    }
  })
}

function attempt(action: () => void): boolean {
  try {
    action()
    return true
  } catch {
    return false
  }
}
