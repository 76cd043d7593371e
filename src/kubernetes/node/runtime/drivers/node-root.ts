/** The files that an oci node starts with: the usual folders, and a few files in /etc. */
import { createHash } from 'node:crypto'
import { chmodSync, mkdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { ownRootOf, programFolders } from '../../../../base/node-layout.js'
import { entriesOf, isOwnEntry, lookAt, removePlaceholder } from './placeholders.js'

/** Most distributions make these links into /usr, and their programs depend on that. */
const linkedFolders = programFolders.filter((path) => lookAt(path)?.isSymbolicLink())

/** The symbolic links in every node's root, with their targets. */
export const rootLinks: ReadonlyMap<string, string> = new Map([
  ['/var/run', '../run'],
  ['/etc/mtab', '../proc/self/mounts'],
  ...linkedFolders.map((path) => [path, readlinkSync(path)] as const),
])

const temporaryFolders = ['/tmp', '/var/tmp', '/dev/shm']
/** Parents come first. */
const folders = [
  ...['/', '/dev', '/etc', '/etc/containerd', '/home', '/media', '/mnt', '/opt', '/root', '/run', '/srv', '/usr', '/usr/local'],
  ...['/usr/local/bin', '/var', '/var/lib', '/var/lib/kubelet', '/var/local', '/var/log', '/var/log/containers', '/var/log/pods'],
  ...temporaryFolders,
]

export const machineIdOf = (directory: string): string => `${createHash('sha256').update(directory).digest('hex').slice(0, 32)}\n`

const filesOf = (directory: string): Record<string, string> => ({
  '/etc/hosts': '127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n',
  '/etc/hostname': `${basename(directory)}\n`,
  '/etc/machine-id': machineIdOf(directory),
  '/etc/passwd': 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n',
  '/etc/group': 'root:x:0:\nnogroup:x:65534:\n',
})

/** Whether `path` in the tree `root` is a symbolic link, or lies below one. This machine would follow such a link out of the tree. */
export function passesLink(root: string, path: string): boolean {
  if (path === '/') return lookAt(root)?.isSymbolicLink() === true
  return passesLink(root, dirname(path)) || lookAt(join(root, path))?.isSymbolicLink() === true
}

/** Creates what is missing of a node's first files. `directory` is the node's. */
export function furnishRoot(directory: string): void {
  const root = ownRootOf(directory)
  if (!passesLink(root, '/etc') && !isOwnEntry(join(root, '/etc/hosts'))) removePlaceholders(root)
  const create = (path: string, write: (location: string) => void): void => {
    const location = join(root, path)
    const hasParent = path === '/' || lookAt(dirname(location))?.isDirectory()
    if (hasParent && !passesLink(root, path) && !lookAt(location)) write(location)
  }
  for (const path of folders)
    create(path, (location) => {
      mkdirSync(location)
      chmodSync(location, temporaryFolders.includes(path) ? 0o1777 : 0o755)
    })
  for (const [path, target] of rootLinks) create(path, (location) => symlinkSync(target, location))
  for (const [path, text] of Object.entries(filesOf(directory))) create(path, (location) => writeFileSync(location, text, { flag: 'wx' }))
}

/** Troupe 0.5.0 and earlier showed the machine's entries in these folders, and left a mount point for each. */
function removePlaceholders(root: string): void {
  for (const folder of folders.filter((path) => !passesLink(root, path)))
    for (const name of entriesOf(join(root, folder))) removePlaceholder(join(root, folder, name))
}
