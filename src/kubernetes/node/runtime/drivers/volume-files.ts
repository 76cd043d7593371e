/**
 * File operations on volumes that a runtime server performs for the kubelet. Containers can change these trees at any moment, so
 * symbolic links are never trusted: files are opened first, and then checked and changed through their descriptors.
 */
import { constants, type Stats } from 'node:fs'
import { type FileHandle, lchown, lstat, open, readdir, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import type { VolumeOwnership } from '../runtime.js'

const maxFileBytes = 2 ** 20
const readFlags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK

/** The disk space used by a tree, as `du -sx` counts it. Entries that are missing or unreadable count as 0. */
export async function directoryBytes(root: string): Promise<number> {
  const hardLinks = new Set<number>()
  const pending = [root]
  let device: number | undefined
  let bytes = 0
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const stats = await lstat(path).catch(() => undefined)
    device ??= stats?.dev
    if (!stats || stats.dev !== device || hardLinks.has(stats.ino)) continue
    bytes += stats.blocks * 512
    if (stats.isDirectory()) for (const name of await readdir(path).catch(() => [])) pending.push(join(path, name))
    else if (stats.nlink > 1) hardLinks.add(stats.ino)
  }
  return bytes
}

/** Implements Runtime.readVolumeFile. */
export async function readVolumeFile(volume: string, path: string): Promise<string | null> {
  const root = await realpath(volume)
  const requireInside = (real: string) => {
    if (!real.startsWith(`${root}/`)) throw new Error(`"${path}" is outside the volume`)
  }
  const real = await realpath(join(root, path)).catch(ignoreVanished)
  if (real === undefined) return null
  requireInside(real)
  const file = await open(real, readFlags)
  try {
    requireInside(await realpath(pathOf(file, real)))
    const stats = await file.stat()
    if (!stats.isFile()) throw new Error(`"${path}" is not a regular file`)
    if (stats.size > maxFileBytes) throw new Error(`"${path}" is larger than 1 MiB`)
    const { buffer, bytesRead } = await file.read(Buffer.alloc(stats.size), 0, stats.size, 0)
    return buffer.toString('utf8', 0, bytesRead)
  } finally {
    await file.close()
  }
}

/** Gives a volume to a pod's fsGroup. The root is changed last, so that OnRootMismatch repeats an interrupted run. */
export async function applyOwnership(volume: string, ownership: VolumeOwnership): Promise<void> {
  const root = await realpath(volume)
  if (ownership.changePolicy === 'OnRootMismatch' && isOwned(await lstat(root), ownership)) return
  await ownTree(root, ownership)
}

async function ownTree(path: string, ownership: VolumeOwnership): Promise<void> {
  const file = await open(path, readFlags).catch(ignoreUnchangeable)
  if (!file) return
  try {
    const stats = await file.stat()
    const entries = stats.isDirectory() ? await readdir(pathOf(file, path), { withFileTypes: true }) : []
    for (const entry of entries) {
      const child = join(pathOf(file, path), entry.name)
      if (entry.isFile() || entry.isDirectory()) await ownTree(child, ownership)
      else await lchown(child, -1, ownership.fsGroup).catch(ignoreUnchangeable)
    }
    if (isOwned(stats, ownership)) return
    await file.chown(-1, ownership.fsGroup).catch(ignoreUnchangeable)
    await file.chmod((stats.mode & 0o7777) | groupMode(stats, ownership)).catch(ignoreUnchangeable)
  } finally {
    await file.close()
  }
}

function groupMode(stats: Stats, { readOnly }: VolumeOwnership): number {
  return (readOnly ? 0o440 : 0o660) | (stats.isDirectory() ? 0o2110 : 0)
}

function isOwned(stats: Stats, ownership: VolumeOwnership): boolean {
  const mode = groupMode(stats, ownership)
  return stats.gid === ownership.fsGroup && (stats.mode & mode) === mode
}

/** A path that keeps naming the open file when its ancestors are replaced. Only Linux has one, and only Linux isolates containers. */
function pathOf(file: FileHandle, path: string): string {
  return process.platform === 'linux' ? `/proc/self/fd/${file.fd}` : path
}

/** As upstream, a file that cannot be changed, such as on NFS with root_squash, does not keep the pod from starting. */
function ignoreUnchangeable(error: NodeJS.ErrnoException): undefined {
  return ['EPERM', 'EACCES', 'EROFS', 'ENOTSUP'].includes(error.code ?? '') ? undefined : ignoreVanished(error)
}

function ignoreVanished(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ELOOP') throw error
  return undefined
}
