/** The folders of provisioned volumes in a simulation. They have no content. */
import type { VolumeFolders } from '../../kubernetes/controllers/framework/controller.js'
import type { SimFolders } from './ports.js'

export function volumeFoldersIn(folders: SimFolders): VolumeFolders {
  return {
    create: async (path, mode) => void folders.set(path, { mode }),
    locate: async (_, path) => path,
    async remove(_, path) {
      if (folders.get(path)?.isBusy) throw new Error(`${path} is busy`)
      folders.delete(path)
    },
  }
}
