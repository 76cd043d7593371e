/**
 * Locates the folders of the built-in provisioner's volumes. A PersistentVolume keeps the path that it was created with, even if the data
 * directory has moved since. Its files are in the folder with the same base name in the current data directory, which the functions here
 * take as `directory`.
 *
 * Once a pod has mounted a volume, the volume has an empty marker file in `used-volumes/`. The marker distinguishes a volume that has lost
 * its files from a new volume.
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

/** Creates a volume's folder with `mode`. New parent folders get mode 0750, which keeps other users out whatever `mode` is. */
export async function createVolume(path: string, mode: number): Promise<void> {
  if ((await mkdir(path, { recursive: true, mode: 0o750 })) !== undefined) await chmod(path, mode)
}

export const wasUsed = (directory: string, name: string): boolean => existsSync(markOf(directory, name))

export async function markUsed(directory: string, name: string): Promise<void> {
  if (wasUsed(directory, name)) return
  await mkdir(dirname(markOf(directory, name)), { recursive: true, mode: 0o750 })
  await writeFile(markOf(directory, name), '')
}

/** Removes the marker of a volume that was deleted on purpose. If a reset brings the volume back, it starts empty. */
export const markUnused = (directory: string, name: string): Promise<void> => rm(markOf(directory, name), { force: true })
