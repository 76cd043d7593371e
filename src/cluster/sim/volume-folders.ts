/** The folders of provisioned volumes in a simulation. They have no content. */
import type { VolumeFolders } from '../../kubernetes/controllers/framework/controller.js'

/** By path. A scenario makes a folder busy to fail its removal. */
export type SimFolders = Map<string, { readonly mode: number; isBusy?: boolean }>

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
