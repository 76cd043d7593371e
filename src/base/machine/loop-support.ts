/** Whether this process can make ext4 file systems on loop devices. */
import { closeSync, openSync } from 'node:fs'
import { findTool } from './host-tools.js'
import { isInUserNamespace } from './in-user-namespace.js'

const packages = { 'mkfs.ext4': 'e2fsprogs', losetup: 'mount or util-linux' }

const isHostRoot = (): boolean => process.getuid?.() === 0 && !isInUserNamespace()

/** What is missing, as a phrase that starts with "needs". */
export function loopObstacle(): string | undefined {
  if (!isHostRoot()) return 'needs root, and this cluster is rootless; run Troupe as root, or use --in with a rootful Docker or Podman'
  try {
    closeSync(openSync('/dev/loop-control', 'r'))
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return `needs loop devices, but /dev/loop-control cannot be opened (${code}); run "modprobe loop" and restart the cluster`
  }
  const missing = Object.entries(packages).find(([tool]) => !findTool(tool))
  return missing && `needs ${missing[0]}; install the package ${missing[1]} and restart the cluster`
}
