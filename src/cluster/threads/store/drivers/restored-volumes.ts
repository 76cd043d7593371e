/**
 * Gives a restored cluster its own copy of the volumes. A snapshot has no files, so they are copied, in their current state, from the data
 * directory that the snapshot was saved from. A volume that cannot be copied is marked as used (mounted before), so that its pods wait for
 * the files instead of getting an empty folder.
 */
import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '../../../../base/errors.js'
import { copyTree } from '../../../../base/machine/copy-tree.js'
import { type DataLocation, isDataDirectory, isSameDirectory, readLocation } from '../../../../base/machine/data-location.js'
import { cloudDisksOf, locateVolume, markUsed, volumesOf } from '../../../../base/machine/volume-folders.js'
import type { PersistentVolume, Pod } from '../../../../kubernetes/api/types/core-v1.js'
import { provisionedForAnnotation, provisionedPath } from '../../../../kubernetes/api/volumes/provisioned.js'
import type { DataDir } from '../../drivers/data-dir.js'
import { isLocked } from '../../drivers/directory-lock.js'
import { isVolumePath, parentsOf, pathsIn, writeLocation } from '../../drivers/relocation.js'
import { locationKey } from './published-location.js'

/** Returns the snapshot's items whose keys have this prefix. */
type Items = (prefix: string) => readonly { readonly key: string; readonly value: Uint8Array }[]

const volumeKeys = '/registry/persistentvolumes/'

/** Parses a stored value. Returns undefined if it is missing or not JSON, as when it is encrypted. */
function parse<T>(value: Uint8Array | undefined): T | undefined {
  try {
    return JSON.parse(new TextDecoder().decode(value)) as T
  } catch {
    return undefined
  }
}

/**
 * Returns the data directory that the snapshot was saved from. A snapshot of a temporary cluster, or of a release up to 0.4.0, names that
 * directory only in the paths of its volumes.
 */
function originOf(items: Items): Partial<Pick<DataLocation, 'directory' | 'paths'>> {
  const published = parse<DataLocation>(items(locationKey)[0]?.value)
  if (published) return published
  const objects = [volumeKeys, '/registry/volumeattachments/', '/registry/pods/'].flatMap((prefix) => items(prefix))
  const stored = objects.flatMap(({ value }) => pathsIn(Buffer.from(value).toString('latin1')))
  const directory = [...new Set(stored.flatMap(parentsOf))].find(isDataDirectory)
  return directory ? { directory, paths: [directory] } : {}
}

function isEmpty(path: string): boolean {
  try {
    return readdirSync(path).length === 0
  } catch {
    return false
  }
}

/** Whether an oci cluster has a hostPath or local volume that Troupe did not provision. */
function usesNodeFiles(items: Items): boolean {
  if (!Buffer.from(items('/registry/minions/')[0]?.value ?? []).includes('troupe-oci:')) return false
  const volumes = items(volumeKeys).flatMap(({ value }) => parse<PersistentVolume>(value) ?? [])
  if (volumes.some((volume) => (volume.spec?.hostPath ?? volume.spec?.local) && !provisionedPath(volume))) return true
  return items('/registry/pods/').some(({ value }) => parse<Pod>(value)?.spec?.volumes?.some(({ hostPath }) => hostPath))
}

/** Copies the snapshot's volumes into `dataDir`. `report` gets each line for the user. Repeating an interrupted call copies the rest. */
export async function restoreVolumes(dataDir: DataDir, items: Items, report: (line: string) => void): Promise<void> {
  const { path: target } = dataDir
  const { directory: origin, paths = [] } = originOf(items)
  const earlier = readLocation(target)
  await writeLocation(dataDir, { ...earlier, directory: realpathSync(target), paths: [...new Set([...(earlier?.paths ?? []), ...paths])] })
  const source = origin && isDataDirectory(origin) && !isSameDirectory(origin, target) ? origin : undefined
  const hasFiles = !Buffer.from(items('/registry/minions/')[0]?.value ?? []).includes('troupe-sim:')
  let copied = 0
  const copy = async (from: string, to: string): Promise<void> => {
    if (!existsSync(from) || existsSync(to)) return
    await copyTree(from, to).then(
      () => copied++,
      (error: unknown) => report(`Warning: cannot copy "${from}" to "${to}": ${messageOf(error)}`),
    )
  }
  for (const { key, value } of items(volumeKeys)) {
    const name = key.slice(volumeKeys.length)
    if (!isVolumePath(name) || name.includes('/')) continue
    if (source) await copy(join(cloudDisksOf(source), name), join(cloudDisksOf(target), name))
    const volume = parse<PersistentVolume>(value)
    const inside = join(volumesOf(target), name)
    const stored = volume ? provisionedPath(volume) : inside
    if (!stored) continue
    if (source) await copy(locateVolume(source, stored), inside)
    const path = locateVolume(target, stored)
    // An empty folder is not marked, because it may belong to a volume that no pod has mounted yet.
    if (!isEmpty(path)) await markUsed(target, name)
    if (!hasFiles || !volume || existsSync(path)) continue
    const wait = `pods wait until you put them in "${path}"`
    // A volume on another machine has a node affinity. A volume provisioned for kind's StorageClass has one too, wherever it is.
    if (!volume.spec?.nodeAffinity) report(`Warning: volume "${name}" has no files here. Its ${wait}`)
    else if (volume.metadata.annotations?.[provisionedForAnnotation])
      report(`Warning: volume "${name}" has no files here. Unless its node is on another machine, its ${wait}`)
  }
  if (usesNodeFiles(items) && !existsSync(join(target, 'nodes')))
    report(
      "Warning: a snapshot does not have the nodes' files, so hostPath and local volumes lack them. Add this machine's with --node-mount",
    )
  if (!source || copied === 0) return
  report(`Copied the present files of ${copied === 1 ? '1 volume' : `${copied} volumes`} from "${source}"`)
  if (await isLocked(source)) report('Warning: that cluster is running, so a file that a pod was writing may be incomplete')
}
