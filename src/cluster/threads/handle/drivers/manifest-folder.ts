/** Finds the files of a folder that can hold manifests. */
import { realpathSync, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { basename, join, resolve, sep } from 'node:path'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import type { FileFilter } from './file-filter.js'
import { kustomizationNames } from './kustomize.js'

export const isKustomization = (file: string): boolean => kustomizationNames.includes(basename(file))

export function isChartFile(file: string): boolean {
  const text = basename(file) === 'Chart.yaml' ? readTextFile(file, { regularOnly: true, allowsInvalid: true }) : ''
  return /^name:/m.test(text) && !/^kind:/m.test(text)
}

/**
 * Lists the manifest files recursively, sorted by name. A folder with a kustomization gives only that file. Links to folders are not
 * followed. `top` is the folder at which the recursion began.
 */
export async function manifestFilesIn(folder: string, filter: FileFilter | undefined, top = folder): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true })
  const own = entries.filter((entry) => !entry.isDirectory()).map(({ name }) => join(folder, name))
  const kustomization = own.find(isKustomization)
  if (kustomization && !filter?.excludes(kustomization)) return [kustomization]
  if (filter && own.some(isChartFile)) {
    filter.skip(folder, 'chart')
    return []
  }
  const files: string[][] = []
  for (const entry of entries) {
    const path = join(folder, entry.name)
    const mayHoldManifests = filter && entry.isSymbolicLink() && !/^(\.|node_modules$)/.test(entry.name)
    if (mayHoldManifests && leadsToOtherFolder(path, top) && !filter.excludes(path)) filter.skip(path, 'link')
    const isPackagedChart = entry.isFile() && /^[^.].*\.tgz$/.test(entry.name)
    if (filter && isPackagedChart && !filter.excludes(path)) filter.skip(path, 'chart')
    if (!(entry.isDirectory() || /\.(ya?ml|json)$/.test(entry.name)) || filter?.excludes(path)) continue
    if (entry.name.startsWith('.') || /^kustomizeconfig\.ya?ml$/.test(entry.name)) continue
    if (filter && entry.name === 'node_modules') filter.skip(path, 'foreign')
    else files.push(entry.isDirectory() ? await manifestFilesIn(path, filter, top) : [path])
  }
  return files.flat().sort()
}

function leadsToOtherFolder(link: string, top: string): boolean {
  try {
    return statSync(link).isDirectory() && !(realpathSync(link) + sep).startsWith(join(realpathSync(top), sep))
  } catch {
    // The link leads nowhere.
    return false
  }
}

/** Returns the YAML files in a kustomization's folder that are not in `used`. A subfolder with no used file is listed as a whole. */
export async function unusedIn(folder: string, used: readonly string[]): Promise<string[]> {
  const unused: string[] = []
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name)
    if (entry.name.startsWith('.') || entry.name === 'node_modules') continue
    if (entry.isDirectory()) {
      // kustomize did not need the folder, so it may be unreadable.
      const within = await unusedIn(path, used).catch(() => [path])
      const prefix = resolve(path) + sep
      unused.push(...(within.length === 0 || used.some((file) => file.startsWith(prefix)) ? within : [path]))
    } else if (/\.ya?ml$/.test(entry.name) && !used.includes(resolve(path))) unused.push(path)
  }
  return unused
}
