/** Removes the temporary data directories of killed runs. Each has a marker that proves whose it is; anything in doubt is kept. */
import { lstat, readdir, readFile, readlink, realpath, rm, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { readMounts } from '../../../base/machine/mounts.js'
import { removeTree } from '../../../base/machine/user-namespace.js'
import { isLocked } from './directory-lock.js'
import { isAlive, startOf } from './process-identity.js'

const markerName = 'temporary.json'

interface Marker {
  /** Differs in a directory that the user copied or renamed. */
  readonly path: string
  /** Where the pid is valid. Containers and machines can share a temporary directory. */
  readonly scope: string
  readonly pid: number
  readonly start: string
}

const pidScope = async (): Promise<string> => `${hostname()} ${await readlink('/proc/self/ns/pid').catch(() => '')}`

export async function markTemporary(dir: string): Promise<void> {
  const marker: Marker = { path: await realpath(dir), scope: await pidScope(), pid: process.pid, start: startOf(process.pid) }
  await writeFile(join(dir, markerName), JSON.stringify(marker), { mode: 0o600 })
}

/** For a leftover directory that the user has opened as `dataDir`. */
export const markPermanent = (dir: string): Promise<void> => rm(join(dir, markerName), { force: true })

/** Never rejects: a directory that cannot be read or removed stays for a later sweep. */
export async function sweepTemporaryDirs(parent: string): Promise<void> {
  for (const name of await readdir(parent).catch(() => []))
    if (/^troupe-[A-Za-z0-9]{6}$/.test(name)) await removeIfAbandoned(join(parent, name)).catch(() => {})
}

async function removeIfAbandoned(dir: string): Promise<void> {
  const stat = await lstat(dir)
  if (!stat.isDirectory() || stat.uid !== (process.getuid?.() ?? stat.uid)) return
  const { path, scope, pid, start } = JSON.parse(await readFile(join(dir, markerName), 'utf8')) as Marker
  if (path !== (await realpath(dir)) || scope !== (await pidScope())) return
  const hasMounts = readMounts().some((mount) => `${mount.path}/`.startsWith(`${path}/`))
  if (!Number.isInteger(pid) || isAlive(pid, start) || (await isLocked(dir)) || hasMounts) return
  // The marker goes last, so that the next sweep finishes an interrupted one.
  for (const name of await readdir(dir)) if (name !== markerName) await removeTree(join(dir, name))
  await removeTree(dir)
}
