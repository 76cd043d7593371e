/** The Volumes port of a cri node, whose mounts are in the kubelet's own mount namespace. */
import { mkdir } from 'node:fs/promises'
import { mountMemory, moveMount, removeWithMounts } from '../../runtime/drivers/mount-points.js'
import type { Volumes } from '../volumes.js'

export function withMounts(files: Volumes): Volumes {
  return {
    ...files,
    async setUp(directory, content) {
      // Secrets and tokens never reach the disk. Only ConfigMap volumes have a mode of their own.
      if (content.type === 'files' && content.mode === undefined) {
        await mkdir(directory, { recursive: true, mode: 0o750 })
        await mountMemory(directory, {})
      }
      return files.setUp(directory, content)
    },
    move: async (from, to) => ((await moveMount(from, to)) ? undefined : files.move?.(from, to)),
    remove: removeWithMounts,
  }
}
