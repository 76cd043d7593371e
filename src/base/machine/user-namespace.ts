/**
 * User namespaces for an ordinary user. Inside one, the user is id 0 and the user's subordinate ranges (subuid(5), subgid(5)) are ids 1
 * and up. The mapping is the same every time, so files keep their owners from one run to the next.
 */
import { type ChildProcess, execFileSync, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { readdir, realpath, rename, rm } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import type { Duplex } from 'node:stream'
import { findTool } from './host-tools.js'
import { readMounts } from './mounts.js'

export interface IdRange {
  readonly start: number
  readonly count: number
}

export interface SubordinateIds {
  readonly uids: readonly IdRange[]
  readonly gids: readonly IdRange[]
}

/** The ranges that the text of /etc/subuid or /etc/subgid gives to one of `owners`. The kernel refuses overlaps, so those are left out. */
export function parseIdRanges(text: string, owners: readonly string[]): IdRange[] {
  const ranges: IdRange[] = []
  for (const [, owner = '', first, size] of text.matchAll(/^([^:\n]+):(\d+):([1-9]\d*)\s*$/gm)) {
    const start = Number(first)
    const count = Number(size)
    const overlaps = ranges.some((other) => start < other.start + other.count && other.start < start + count)
    if (owners.includes(owner) && !overlaps) ranges.push({ start, count })
  }
  return ranges
}

/** The ranges assigned to the current user, if there are both uids and gids. */
export function assignedIds(): SubordinateIds | undefined {
  try {
    const { username, uid } = userInfo()
    const read = (path: string) => parseIdRanges(readFileSync(path, 'utf8'), [username, String(uid)])
    const ids = { uids: read('/etc/subuid'), gids: read('/etc/subgid') }
    return ids.uids.length && ids.gids.length ? ids : undefined
  } catch {
    // The files do not exist, or the user has no passwd entry.
    return undefined
  }
}

/** The assigned ranges, if the programs that map them are installed. */
export function subordinateIds(): SubordinateIds | undefined {
  return findTool('newuidmap') && findTool('newgidmap') ? assignedIds() : undefined
}

/** Reports on descriptor 3 that the namespace exists, and waits for its id maps. A line of text in reply is an error message. */
const awaitMaps = 'echo >&3; read -r error <&3 || exit 1; [ -z "$error" ] || { echo "$error" >&2; exit 1; }; exec "$@" 3>&-'

export interface UserNamespaceOptions extends Omit<SpawnOptions, 'stdio'> {
  /** Absent: only id 0 exists. */
  readonly ids?: SubordinateIds | undefined
  /** A command that runs first, outside the namespace, and execs its arguments. */
  readonly prefix?: readonly string[]
}

/** Spawns a command as root of a new user namespace, with piped standard streams. */
export function spawnInUserNamespace(command: readonly string[], { ids, prefix = [], ...options }: UserNamespaceOptions): ChildProcess {
  const [program = '', ...args] = [...prefix, 'unshare', ...(ids ? ['-U', 'sh', '-c', awaitMaps, 'sh'] : ['-Ur']), ...command]
  if (!ids) return spawn(program, args, options)
  const child = spawn(program, args, { ...options, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] })
  const channel = child.stdio[3] as Duplex
  channel.on('error', () => {})
  channel.once('data', () => {
    try {
      writeMap('newuidmap', child, process.getuid?.() ?? 0, ids.uids)
      writeMap('newgidmap', child, process.getgid?.() ?? 0, ids.gids)
      channel.end('\n')
    } catch (error) {
      channel.end(`${String((error as { stderr?: string }).stderr || error).trim()}\n`)
    }
  })
  return child
}

function writeMap(tool: string, child: ChildProcess, own: number, ranges: readonly IdRange[]): void {
  const args = [child.pid, 0, own, 1]
  let next = 1
  for (const { start, count } of ranges) {
    args.push(next, start, count)
    next += count
  }
  execFileSync(findTool(tool) ?? tool, args.map(String), { stdio: 'pipe', encoding: 'utf8' })
}

/**
 * Removes a directory tree, including files that rootless containers created under other ids. A missing path is no error. Symbolic links
 * are not followed. A file system that is mounted below the path is kept, and the call rejects after it has removed the rest.
 */
export async function removeTree(path: string): Promise<void> {
  const parent = await realpath(dirname(resolve(path))).catch(() => dirname(resolve(path)))
  const real = join(parent, basename(resolve(path)))
  const mounted = readMounts().flatMap((mount) => (mount.path.startsWith(`${real}/`) ? [mount.path] : []))
  await removeExcept(real, mounted)
  if (mounted.length > 0) throw new Error(`Cannot remove "${path}": a file system is mounted at "${mounted[0]}"`)
}

async function removeExcept(path: string, kept: readonly string[]): Promise<void> {
  if (kept.includes(path)) return
  if (!kept.some((one) => one.startsWith(`${path}/`))) return removeAll(path)
  for (const name of await readdir(path)) await removeExcept(join(path, name), kept)
}

async function removeAll(path: string): Promise<void> {
  try {
    await rm(path, { recursive: true, force: true, maxRetries: 3, retryDelay: 50 })
  } catch (error) {
    await retryInUserNamespace(['rm', '-rf', '--', resolve(path)], error)
  }
}

/** Renames a directory. Moving it to another parent needs write permission on it, and a rootless container may own it. */
export async function moveTree(from: string, to: string): Promise<void> {
  await rename(from, to).catch((error: NodeJS.ErrnoException) =>
    error.code === 'EACCES' ? retryInUserNamespace(['mv', '-T', '--', resolve(from), resolve(to)], error) : Promise.reject(error),
  )
}

/** Runs a command with access to the files of rootless containers. Throws `error`, that of the first attempt, if this does not help. */
async function retryInUserNamespace(command: string[], error: unknown): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() === 0) throw error
  const ids = subordinateIds()
  for (const mapped of ids ? [ids, undefined] : [undefined]) {
    const child = spawnInUserNamespace(command, { ids: mapped })
    child.stderr?.resume()
    const [code] = await once(child, 'exit').catch(() => [1])
    if (code === 0) return
  }
  throw error
}
