/** The VolumeFolders port on the local file system. Its code is loaded on first use, because most controllers never need it. */
import { basename, dirname } from 'node:path'
import type { VolumeFolders } from '../framework/controller.js'

const load = () => import('../../machine/volume-folders.js')

export const volumeFolders: VolumeFolders = {
  create: async (path, mode) => (await load()).createVolume(path, mode),
  locate: async (volumeDirectory, path) => (await load()).locateVolume(dirname(volumeDirectory), path),
  async remove(volumeDirectory, path) {
    await (await import('../../machine/user-namespace.js')).removeTree(path)
    await (await load()).markUnused(dirname(volumeDirectory), basename(path))
  },
}
