/**
 * Gives files the owners that a pod's user namespace needs, where idmapped mounts are not allowed. No container may be able to change
 * these trees meanwhile.
 */
import { chmod, lchown, lstat, mkdir, readdir, readlink, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { runTool } from '../mount-points.js'
import { idsPerPod, type PodIds } from './id-ranges.js'

const unshifted: PodIds = { uid: 0, gid: 0 }
const refreshMs = 1000

/** Moves a tree's owners from one range to another. Ids outside the first range stay. The root is changed last. */
export async function shiftOwners(root: string, to: PodIds, from = unshifted): Promise<void> {
  const hardLinks = new Set<number>()
  const shift = (id: number, kind: keyof PodIds) => (id >= from[kind] && id < from[kind] + idsPerPod ? id - from[kind] + to[kind] : id)
  const visit = async (path: Buffer): Promise<void> => {
    const stats = await lstat(path)
    if (hardLinks.has(stats.ino)) return
    if (stats.isDirectory()) {
      for (const name of await readdir(path, 'buffer')) await visit(Buffer.concat([path, Buffer.from('/'), name]))
    } else if (stats.nlink > 1) hardLinks.add(stats.ino)
    await lchown(path, shift(stats.uid, 'uid'), shift(stats.gid, 'gid'))
    // chown(2) clears setuid and setgid.
    if (stats.isFile() && stats.mode & 0o6000) await chmod(path, stats.mode & 0o7777)
  }
  await visit(Buffer.from(root))
}

export async function copyShifted(source: string, target: string, ids: PodIds): Promise<void> {
  await runTool('cp', '-aT', '--reflink=auto', source, target)
  await shiftOwners(target, ids)
}

/**
 * Keeps a shifted copy of a volume that the kubelet generates, until the returned function is called. As in the original, an update
 * appears at once, by a rename of the `..data` link.
 */
export async function followShifted(source: string, copy: string, ids: PodIds): Promise<() => Promise<void>> {
  const { uid, gid, mode } = await lstat(source)
  await mkdir(copy)
  await lchown(copy, uid + ids.uid, gid + ids.gid)
  await chmod(copy, mode & 0o7777)
  await updateCopy(source, copy, ids)
  let latest = Promise.resolve()
  let stopped = false
  const timer = setInterval(() => {
    // After a failure, such as a full disk, the next round tries again.
    latest = latest.then(() => (stopped ? undefined : updateCopy(source, copy, ids))).catch(() => {})
  }, refreshMs)
  return () => {
    stopped = true
    clearInterval(timer)
    return latest
  }
}

async function updateCopy(source: string, copy: string, ids: PodIds): Promise<void> {
  const currentIn = (volume: string) => readlink(join(volume, '..data'))
  const name = await currentIn(source)
  const old = await currentIn(copy).catch(() => undefined)
  if (name === old) return
  await rm(join(copy, name), { recursive: true, force: true })
  const failure = await copyShifted(join(source, name), join(copy, name), ids).catch((error: unknown) => error)
  // The kubelet deletes a directory once it has replaced it, so the copy may be incomplete.
  if ((await currentIn(source)) !== name) return updateCopy(source, copy, ids)
  if (failure) throw failure
  await symlink(name, join(copy, '..data_tmp'))
  await rename(join(copy, '..data_tmp'), join(copy, '..data'))
  const files = await readdir(join(copy, name))
  const mountPoints = (await readdir(source, { withFileTypes: true })).filter(
    (entry) => entry.isDirectory() && !entry.name.startsWith('..'),
  )
  const present = await readdir(copy)
  for (const file of files) if (!present.includes(file)) await symlink(join('..data', file), join(copy, file))
  for (const { name: path } of mountPoints) if (!present.includes(path)) await copyShifted(join(source, path), join(copy, path), ids)
  const kept = ['..data', name, ...files, ...mountPoints.map((entry) => entry.name)]
  for (const stale of present) if (!kept.includes(stale)) await rm(join(copy, stale), { recursive: true, force: true })
}
