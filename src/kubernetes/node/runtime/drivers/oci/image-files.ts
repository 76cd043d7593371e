/** Reads an unpacked image from outside a container, where its absolute links would otherwise lead to the host's files. */
import { lstatSync, readFileSync, readlinkSync, type Stats } from 'node:fs'
import { join } from 'node:path'

/** The lower directories of an overlay, the top one first. */
export type ImageLayers = readonly string[]

const maxLinks = 40
const maxFileBytes = 4 * 2 ** 20

/** Finds a path without links as overlayfs does: directories merge down to the first layer that has anything else under that name. */
function lookUp(layers: ImageLayers, path: string): { file: string; stats: Stats } | undefined {
  let directories = layers
  let top = { file: layers[0] ?? '', stats: lstatSync(layers[0] ?? '') }
  for (const name of path.split('/').filter(Boolean)) {
    const found = directories.flatMap((directory) => {
      const stats = lstatSync(join(directory, name), { throwIfNoEntry: false })
      return stats ? [{ file: join(directory, name), stats }] : []
    })
    // Every device in a layer is a whiteout.
    if (!found[0] || found[0].stats.isCharacterDevice()) return undefined
    top = found[0]
    const end = found.findIndex(({ stats }) => !stats.isDirectory())
    directories = found.slice(0, end < 0 ? undefined : end).map(({ file }) => file)
  }
  return top
}

/** The link-free absolute path that `path` has inside the image; undefined if nothing is there. */
export function resolveInImage(layers: ImageLayers, path: string): string | undefined {
  const pending = path.split('/')
  let resolved = '/'
  let links = 0
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    const next = join(resolved, name)
    const { file = '', stats } = lookUp(layers, next) ?? {}
    if (stats?.isSymbolicLink() && ++links <= maxLinks) {
      const target = readlinkSync(file)
      if (target.startsWith('/')) resolved = '/'
      pending.unshift(...target.split('/'))
    } else if (stats?.isDirectory() || (stats?.isFile() && !pending.length)) resolved = next
    else return undefined
  }
  return resolved
}

/** The text of a regular file; empty if there is none. */
export function readImageFile(layers: ImageLayers, path: string): string {
  const found = lookUp(layers, resolveInImage(layers, path) ?? '/')
  if (!found?.stats.isFile()) return ''
  if (found.stats.size > maxFileBytes) throw new Error(`the image's ${path} is larger than 4 MiB`)
  return readFileSync(found.file, 'utf8')
}
