/** Reads an unpacked image from outside a container, where its absolute links would otherwise lead to the host's files. */
import { lstatSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'

const maxLinks = 40
const maxFileBytes = 4 * 2 ** 20

/** The link-free absolute path that `path` has inside `root`; undefined if nothing is there. The tree must not change meanwhile. */
export function resolveInImage(root: string, path: string): string | undefined {
  const pending = path.split('/')
  let resolved = '/'
  let links = 0
  for (let name = pending.shift(); name !== undefined; name = pending.shift()) {
    const next = join(resolved, name)
    const stats = lstatSync(join(root, next), { throwIfNoEntry: false })
    if (stats?.isSymbolicLink() && ++links <= maxLinks) {
      const target = readlinkSync(join(root, next))
      if (target.startsWith('/')) resolved = '/'
      pending.unshift(...target.split('/'))
    } else if (stats?.isDirectory() || (stats?.isFile() && !pending.length)) resolved = next
    else return undefined
  }
  return resolved
}

/** The text of a regular file; empty if there is none. */
export function readImageFile(root: string, path: string): string {
  const file = join(root, resolveInImage(root, path) ?? '/')
  const stats = lstatSync(file)
  if (!stats.isFile()) return ''
  if (stats.size > maxFileBytes) throw new Error(`the image's ${path} is larger than 4 MiB`)
  return readFileSync(file, 'utf8')
}
