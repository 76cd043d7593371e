/** Which owners this process can give to files, and how to delete files that were unpacked in a user namespace. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { chmod, lstat, readdir, rmdir, unlink } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../base/errors.js'
import { errnoOf } from './files.js'

type IdKind = 'uid' | 'gid'

export interface IdMapping {
  /** Equal for processes that see the same owners on the same files. */
  readonly key: string
  /** Whether this process is root, of the machine or of its user namespace. */
  readonly canChown: boolean
  has(kind: IdKind, id: number): boolean
}

const linesOf = (path: string): string[] => (existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [])

export function currentIdMapping(): IdMapping {
  const rangesOf = (kind: IdKind) => linesOf(`/proc/self/${kind}_map`).map((line) => line.trim().split(/\s+/).map(Number))
  const ranges = { uid: rangesOf('uid'), gid: rangesOf('gid') }
  const canChown = process.geteuid?.() === 0
  return {
    key: createHash('sha256')
      .update(JSON.stringify([canChown, ranges]))
      .digest('hex')
      .slice(0, 8),
    canChown,
    has: (kind, id) => canChown && ranges[kind].some(([first = 0, , count = 0]) => id >= first && id < first + count),
  }
}

/** Deletes a file or directory, also when parts of it are read-only or belong to the user's subordinate ids. */
export async function removeTree(path: string): Promise<void> {
  try {
    await removeOwned(path)
  } catch (error) {
    if (!['EACCES', 'EPERM'].includes(errnoOf(error))) throw error
    await removeInUserNamespace(path).catch((cause: unknown) => {
      throw new CodedError('ImageStoreUnusable', `${path} has files of other uids, and deleting them failed: ${messageOf(cause)}`, {
        cause,
      })
    })
  }
}

async function removeOwned(path: string): Promise<void> {
  try {
    const stats = await lstat(path)
    if (!stats.isDirectory()) return await unlink(path)
    if ((stats.mode & 0o700) !== 0o700) await chmod(path, 0o700)
    const results = await Promise.allSettled((await readdir(path)).map((name) => removeOwned(join(path, name))))
    for (const result of results) if (result.status === 'rejected') throw result.reason
    await rmdir(path)
  } catch (error) {
    if (errnoOf(error) !== 'ENOENT') throw error
  }
}

/** Arguments of newuidmap or newgidmap that map the user to root, followed by all of the user's subordinate ranges. */
function mapArguments(kind: IdKind): string[] {
  const user = userInfo()
  const map = [0, user[kind], 1]
  let next = 1
  for (const line of new Set(linesOf(`/etc/sub${kind}`))) {
    const [owner, first, count] = line.split(':')
    if (owner !== user.username && owner !== String(user.uid)) continue
    map.push(next, Number(first), Number(count))
    next += Number(count)
  }
  return map.map(String)
}

async function removeInUserNamespace(path: string): Promise<void> {
  // The shell reports that the namespace exists, then waits until its ids are mapped.
  const removal = promisify(execFile)('unshare', ['--user', 'sh', '-c', 'echo; read -r _ && exec rm -rf -- "$1"', 'sh', path])
  const { pid, stdin, stdout } = removal.child
  try {
    await Promise.race([removal, stdout && once(stdout, 'data')])
    for (const kind of ['uid', 'gid'] as const) await promisify(execFile)(`new${kind}map`, [String(pid), ...mapArguments(kind)])
    stdin?.write('\n')
  } finally {
    stdin?.end()
  }
  await removal
}
