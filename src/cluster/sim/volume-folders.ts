/** The folders of provisioned volumes in a simulation. They have no content. */
import type { controllerActor } from '../../kubernetes/controllers/actor.js'
import type { SimFolders } from './ports.js'

type VolumeFolders = NonNullable<Parameters<typeof controllerActor.init>[2]['volumeFolders']>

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
