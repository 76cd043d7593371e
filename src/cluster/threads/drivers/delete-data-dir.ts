/** Deletes a stopped cluster's data directory. Only what Troupe writes there is removed, and a deletion that was cut short can be repeated. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { readdir, rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../../base/errors.js'
import { renameWhenFree } from '../../../base/machine/file-in-use.js'
import { readMounts } from '../../../base/machine/mounts.js'
import { removeTree } from '../../../base/machine/user-namespace.js'
import { deletingMarker, formatVersion, isOwnEntry, peekState } from './data-dir.js'
import { lockDirectory } from './directory-lock.js'

/** 'node' is the directory of a joined node. 'other' includes a missing directory, and a format that this version does not know. */
export function contentOf(dir: string): 'cluster' | 'deleting' | 'node' | 'other' {
  const hasVersion = (file: string): boolean =>
    existsSync(join(dir, file)) && readFileSync(join(dir, file), 'utf8').trim() === formatVersion
  try {
    if (hasVersion(deletingMarker)) return 'deleting'
    if (!hasVersion('version')) return 'other'
    const state = peekState(dir)
    if (state['node']) return 'node'
    const names = readdirSync(dir)
    const hasState = ['cluster', 'runtime', 'port', 'loopback', 'ranges', 'restoring'].some((key) => key in state)
    return hasState || names.some((name) => /^store-\d+$/.test(name)) || existsSync(join(dir, 'pki', 'sa.key')) ? 'cluster' : 'other'
  } catch {
    return 'other'
  }
}

/**
 * `dir` is a real path. `release` runs under the lock while the files are whole, to undo what the cluster did outside its directory.
 * Resolves with the names of the user's files, which keep the directory in place. Throws 'DataDirInUse' or 'DataDirUnusable'.
 */
export async function deleteDataDir(dir: string, release: () => Promise<void>): Promise<string[]> {
  const refusal = (problem: string, cause?: unknown) =>
    new CodedError('DataDirUnusable', `Cannot delete "${dir}": ${problem}`, { cause, details: { path: dir } })
  const content = contentOf(dir)
  if (content === 'node') throw refusal('it belongs to a joined node. Use "troupe leave"')
  if (content === 'other') throw refusal("it is not a cluster's data directory that this version can read")
  try {
    const lock = await lockDirectory(dir)
    try {
      const mount = readMounts().find(
        ({ path }) => path.startsWith(`${dir}/`) && isOwnEntry(path.slice(dir.length + 1).split('/')[0] ?? ''),
      )
      if (mount) throw refusal(`a file system is mounted at "${mount.path}". Unmount it and try again`)
      await release()
      // A rename needs no free space, and no version starts a cluster from what is left.
      if (existsSync(join(dir, 'version'))) await renameWhenFree(join(dir, 'version'), join(dir, deletingMarker))
      for (const name of await readdir(dir)) if (isOwnEntry(name)) await removeTree(join(dir, name))
    } finally {
      lock.release()
    }
    await rm(join(dir, deletingMarker), { force: true })
  } catch (error) {
    throw error instanceof CodedError ? error : refusal(`${messageOf(error)}. Remove the cause and try again`, error)
  }
  // It fails on a mount point too.
  return rmdir(dir).then(
    () => [],
    () => readdir(dir).catch(() => []),
  )
}
