/**
 * The Volumes port on the local file system. Generated volumes are written like upstream's atomic writer
 * (pkg/volume/util/atomic_writer.go): a new timestamped directory, then one rename of the `..data` link, so that a reader never sees a
 * partial update.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod, chown, lstat, mkdir, readdir, readFile, readlink, realpath, rename, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { moveTree, removeTree } from '../../../../base/machine/user-namespace.js'
import { prepareHostPath } from '../../runtime/drivers/host-path.js'
import { locateNodePath } from '../../runtime/drivers/node-files.js'
import type { VolumeFile, Volumes } from '../volumes.js'

export function createFileVolumes(): Volumes {
  return {
    async setUp(directory, content) {
      switch (content.type) {
        case 'unsupported':
          throw new Error(content.message)
        case 'csi':
          throw new Error('this node has no driver for volumes of type csi: CSI drivers need the oci or cri runtime')
        case 'host':
          await prepareHostPath(content.path, { type: content.hostType, shared: content.managed })
          // An attached cloud disk is a symbolic link.
          return content.managed && content.hostType === 'Directory' ? realpath(content.path) : content.path
        case 'empty':
          await makeRoot(directory, 0o777)
          return directory
        case 'files':
          await makeRoot(directory, content.mode ?? 0o1777)
          await writeAtomically(directory, content.files, content.fsGroup)
          // This fails harmlessly if the mount point is one of the volume's files.
          for (const path of content.mountPoints ?? []) await mkdir(join(directory, path), { recursive: true }).catch(() => {})
          return directory
      }
    },
    async move(from, to) {
      if (!existsSync(from) || (await readdir(to).catch(() => [])).length > 0) return
      await mkdir(dirname(to), { recursive: true, mode: 0o750 })
      await moveTree(from, to)
    },
    async writeFile(path, text) {
      await mkdir(dirname(path), { recursive: true, mode: 0o750 })
      await writeFile(path, text)
      await chmod(path, 0o644)
    },
    locate: locateNodePath,
    async link(path, target) {
      await mkdir(dirname(path), { recursive: true, mode: 0o755 })
      if ((await readlink(path).catch(() => undefined)) === target) return
      await rm(path, { force: true })
      await symlink(target, path)
    },
    readFile: (path) => readFile(path, 'utf8').catch(() => ''),
    remove: removeTree,
    list: (directory) => readdir(directory).catch(() => []),
  }
}

/** Sets the mode only on creation: afterwards it belongs to the pod. The parents keep other users of the machine out. */
async function makeRoot(path: string, mode: number): Promise<void> {
  if ((await mkdir(path, { recursive: true, mode: 0o750 })) !== undefined) await chmod(path, mode)
}

/** Creates directories of mode 0755 whatever the umask. Avoids a needless chmod, which would clear an inherited setgid bit. */
async function makeReadable(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o755 })
  for (let at = path; first !== undefined && at.length >= first.length; at = dirname(at)) {
    const { mode } = await stat(at)
    if ((mode & 0o755) !== 0o755) await chmod(at, mode | 0o755)
  }
}

async function writeAtomically(directory: string, files: readonly VolumeFile[], fsGroup: number | undefined): Promise<void> {
  const data = join(directory, '..data')
  const old = await readlink(data).catch(() => undefined)
  if (old !== undefined && (await isSame(join(directory, old), files))) return
  const name = `..${new Date().toISOString().replace(/[-:T]/g, '_').slice(0, 19)}.${randomBytes(5).readUIntBE(0, 5)}`
  const fresh = join(directory, name)
  await makeReadable(fresh)
  for (const { path, bytes, mode, owner } of files) {
    const at = join(fresh, path)
    await makeReadable(dirname(at))
    await writeFile(at, bytes)
    const isPrivate = owner !== undefined && (await tryChown(at, owner, fsGroup))
    await chmod(at, (isPrivate ? 0o600 : mode) | (fsGroup === undefined ? 0 : 0o440))
    if (fsGroup !== undefined) await chown(at, -1, fsGroup).catch(() => {})
  }
  await symlink(name, join(directory, '..data_tmp')).catch(async () => {
    await rm(join(directory, '..data_tmp'), { force: true })
    await symlink(name, join(directory, '..data_tmp'))
  })
  await rename(join(directory, '..data_tmp'), data)
  await linkVisible(directory, new Set(files.map(({ path }) => path.split('/')[0] ?? path)))
  if (old !== undefined) await rm(join(directory, old), { recursive: true, force: true })
}

/** Without root, containers have their own user namespace, where these ids mean other users. */
async function tryChown(path: string, user: number, group = -1): Promise<boolean> {
  if (process.getuid?.() !== 0) return false
  return chown(path, user, group).then(
    () => true,
    () => false,
  )
}

/** Creates the user-visible links through ..data for new names, and removes the links of deleted names. */
async function linkVisible(directory: string, names: ReadonlySet<string>): Promise<void> {
  for (const name of names) await symlink(join('..data', name), join(directory, name)).catch(() => {})
  for (const name of await readdir(directory)) {
    if (name.startsWith('..') || names.has(name)) continue
    if ((await lstat(join(directory, name))).isSymbolicLink()) await rm(join(directory, name))
  }
}

async function isSame(directory: string, files: readonly VolumeFile[]): Promise<boolean> {
  const names = await readdir(directory, { recursive: true, withFileTypes: true }).catch(() => [])
  if (names.filter((entry) => entry.isFile()).length !== files.length) return false
  for (const { path, bytes } of files) {
    const found = await readFile(join(directory, path)).catch(() => undefined)
    if (!found?.equals(bytes)) return false
  }
  return true
}
