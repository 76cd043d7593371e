/**
 * The folders of the built-in provisioner's volumes. A PersistentVolume keeps the path that it was created with, but its files are in the
 * folder of that name in the data directory, wherever that is now.
 *
 * A volume that a pod has mounted has an empty file in `used-volumes/`. That tells a volume whose files have gone from one that is new.
 */
import { existsSync } from 'node:fs'
import { chmod, mkdir, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { areCopies, isDataDirectory, readLocation } from './data-location.js'

export const volumesOf = (directory: string): string => `${directory}/volumes`
/** Where the cloud add-on keeps its disks. */
export const cloudDisksOf = (directory: string): string => join(directory, 'addons', 'cloud', 'disks')
const markOf = (directory: string, name: string): string => join(directory, 'used-volumes', name)

/** Returns the folder of the volume whose PersistentVolume has the path `stored`. The folder need not exist. */
export function locateVolume(directory: string, stored: string): string {
  const name = basename(stored)
  const inside = `${volumesOf(directory)}/${name}`
  const { paths = [], volumeFolder, inheritedVolumes = [] } = readLocation(directory) ?? {}
  const isAnotherClusters = (path: string): boolean =>
    (basename(dirname(path)) === 'volumes' && isDataDirectory(dirname(dirname(path)))) ||
    (inheritedVolumes.includes(path) && paths.some((former) => areCopies(former, directory)))
  const inFolder = volumeFolder && `${volumeFolder}/${name}`
  if (stored === inside || existsSync(inside)) return inside
  // `stored` can be in a folder of the user's that is no longer mounted.
  const found = [inFolder, stored].find((path) => path && existsSync(path) && !isAnotherClusters(path))
  return found ?? (stored === inFolder && !existsSync(stored) ? stored : inside)
}

/** The parent keeps the machine's other users out, whatever `mode` is. */
export async function createVolume(path: string, mode: number): Promise<void> {
  if ((await mkdir(path, { recursive: true, mode: 0o750 })) !== undefined) await chmod(path, mode)
}

export const wasUsed = (directory: string, name: string): boolean => existsSync(markOf(directory, name))

export async function markUsed(directory: string, name: string): Promise<void> {
  if (wasUsed(directory, name)) return
  await mkdir(dirname(markOf(directory, name)), { recursive: true, mode: 0o750 })
  await writeFile(markOf(directory, name), '')
}

/** For a volume that has been deleted on purpose. If a reset brings it back, it starts empty. */
export const markUnused = (directory: string, name: string): Promise<void> => rm(markOf(directory, name), { force: true })
