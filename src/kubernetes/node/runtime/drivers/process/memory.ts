/**
 * tmpfs mounts for memory-backed volumes. They are in the server's own mount namespace, so the kernel frees them when the directory is
 * removed or the server exits.
 */
import { execFile } from 'node:child_process'
import { stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import type { MemoryOptions } from '../../runtime.js'
import type { Level } from './level.js'

const run = promisify(execFile)

/**
 * Mounts a tmpfs on the directory unless it has one. Returns false if the server has no mount namespace of its own, because a mount would
 * then stay on the host.
 */
export async function mountMemory(level: Level, directory: string, { sizeBytes, group }: MemoryOptions): Promise<boolean> {
  if (!level.mounts) return false
  const own = await stat(directory)
  const parent = await stat(dirname(directory))
  if (own.dev !== parent.dev) return true
  const options = [group === undefined ? 'mode=1777' : `mode=3777,gid=${group}`, ...(sizeBytes === undefined ? [] : [`size=${sizeBytes}`])]
  await run(level.tools['mount'] ?? 'mount', ['-t', 'tmpfs', '-o', options.join(','), 'tmpfs', directory])
  return true
}
