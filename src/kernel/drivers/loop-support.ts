/** Whether this process can make ext4 file systems on loop devices. */
import { closeSync, openSync, readFileSync } from 'node:fs'
import { findTool } from './host-tools.js'

const packages = { 'mkfs.ext4': 'e2fsprogs', losetup: 'mount or util-linux' }

function isHostRoot(): boolean {
  if (process.getuid?.() !== 0) return false
  try {
    return /^\s*0\s+0\s+4294967295\s*$/.test(readFileSync('/proc/self/uid_map', 'utf8'))
  } catch {
    // The kernel has no user namespaces.
    return true
  }
}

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
