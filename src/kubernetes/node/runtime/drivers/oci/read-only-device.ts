/**
 * Makes a device read-only without a device cgroup. A read-only bind mount does not stop writes to a device, and root in a container
 * ignores file modes. But overlayfs also checks each access with the credentials of the process that mounted it (the kernel's
 * overlayfs.rst, "Permission model"). So a node without write permission is put in an overlay that is mounted without CAP_DAC_OVERRIDE.
 */
import { chmod, mkdir, open, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { runTool } from '../mount-points.js'

/** Mounts the overlay at `target`, and returns the node in it. The caller unmounts `target` if this resolves. */
export async function mountReadOnlyDevice(device: string, target: string): Promise<string> {
  // An overlay without an upper layer needs two lower ones.
  const layers = `${target}-layers`
  for (const path of [target, join(layers, 'node'), join(layers, 'empty')]) await mkdir(path, { recursive: true })
  const copy = join(layers, 'node', 'device')
  await runTool('cp', '-a', await realpath(device), copy)
  await chmod(copy, (await stat(copy)).mode & 0o444)
  // Relative names keep commas and colons in the user's paths out of the mount options.
  const mount = ['mount', '-n', '-t', 'overlay', '-o', 'ro,lowerdir=node:empty', 'overlay', target]
  await runTool('env', '-C', layers, 'setpriv', '--bounding-set=-dac_override', '--inh-caps=-dac_override', ...mount)
  const node = join(target, 'device')
  const writable = await open(node, 'r+').catch(() => undefined)
  if (!writable) return node
  await writable.close()
  await runTool('umount', '-ncl', target)
  throw new Error(`cannot make "${device}" read-only: this kernel's overlayfs allows writes to it`)
}
