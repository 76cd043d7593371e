/** The folders of provisioned volumes in a simulation. They have no content. */

/** By path. A scenario makes a folder busy to fail its removal. */
export type SimFolders = Map<string, { readonly mode: number; isBusy?: boolean }>

/** The controllers' port of this name. */
interface VolumeFolders {
  create(path: string, mode: number): Promise<void>
  locate(volumeDirectory: string, path: string): Promise<string>
  remove(volumeDirectory: string, path: string): Promise<void>
}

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
