/** What a node loses when it is stopped: its containers, its memory and, in a power loss, the unsynced data of power-loss volumes. */
import type { KubeletParts } from './parts.js'
import { formerVolumePath, volumePath } from './volume-layout.js'

/** In a pod's directory, with one empty file for each memory volume. A kubelet that has not yet listed its pods can read it too. */
const markers = 'memory-volumes'

export function markAsMemory({ volumes }: KubeletParts, podDirectory: string, volume: string): Promise<void> {
  return volumes.writeFile(`${podDirectory}/${markers}/${volume}`, '')
}

/** The pod workers must have been stopped. Resolves with the number of volumes whose power was cut. */
export async function powerOff(parts: KubeletParts, losesUnsynced: boolean): Promise<number> {
  const { runtime, config } = parts
  const { sandboxes, containers } = await runtime.list()
  // The disks go after the programs, so that nothing is acknowledged after the cut. Waiting for more would give writeback time.
  const detachDisks = async (): Promise<number> => {
    await Promise.all(containers.map(({ id }) => runtime.stopContainer(id, 0)))
    return (config.runtime === 'oci' && (await runtime.detachDisks?.(config.directory, losesUnsynced))) || 0
  }
  // The sandboxes stay listed as dead, so that the next kubelet repeats the init containers, as after a reboot.
  const [, cut] = await Promise.all([Promise.all(sandboxes.map(({ id }) => runtime.stopSandbox(id))), detachDisks()])
  await Promise.all((await runtime.list()).containers.map(({ id }) => runtime.removeContainer(id)))
  await removeMemoryVolumes(parts)
  return cut
}

/** A tmpfs goes with its directory. This also empties a volume that the runtime had to keep on disk. */
async function removeMemoryVolumes({ volumes, config }: KubeletParts): Promise<void> {
  const pods = `${config.directory}/pods`
  for (const uid of await volumes.list(pods))
    for (const name of await volumes.list(`${pods}/${uid}/${markers}`))
      for (const path of [volumePath('empty-dir', name), formerVolumePath(name)]) await volumes.remove(`${pods}/${uid}/${path}`)
}
