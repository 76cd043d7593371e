/** Implements the controllers' VolumeFolders interface on the local file system. The code is loaded on first use, as few need it. */
import { basename, dirname } from 'node:path'
import type { VolumeFolders } from '../framework/controller.js'

const load = () => import('../../../base/machine/volume-folders.js')

export const volumeFolders: VolumeFolders = {
  create: async (path, mode) => (await load()).createVolume(path, mode),
  locate: async (volumeDirectory, path) => (await load()).locateVolume(dirname(volumeDirectory), path),
  async remove(volumeDirectory, path) {
    await (await import('../../../base/machine/user-namespace.js')).removeTree(path)
    await (await load()).markUnused(dirname(volumeDirectory), basename(path))
  },
}
