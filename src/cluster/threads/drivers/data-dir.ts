/**
 * Opens, validates and locks a cluster's data directory. Its layout:
 *
 *   lock            held by the process that uses the directory (directory-lock.ts)
 *   pki/*.pem       keys and certificates, 0600
 *   front-proxy/    the certificate with which the API server authenticates to extension servers
 *   kubeconfig      for the administrator, 0600
 *   store-N/        one replica's log and snapshots
 *   nodes/<name>/   volumes and logs of one node
 *   volumes/        the provisioned volumes, and in used-volumes/ a mark for each that a pod has mounted
 *   images.json     the images that were loaded into the cluster or pulled by it; their layers are in the image store
 *   location.json   the paths that the directory has had (relocation.ts)
 *   temporary.json  only in a temporary directory: its owner, so that it can be removed after a kill
 *   version         the format version: 1. It is renamed to version.deleting while the directory is deleted
 */

import { readdirSync, readFileSync } from 'node:fs'
import { chmod, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../../base/errors.js'
import { isTemporaryFile, writeAtomically } from '../../../base/machine/atomic-write.js'
import { makeDirectory } from '../../../base/machine/make-directory.js'
import { removeTree } from '../../../base/machine/user-namespace.js'
import { shellOf } from '../../../base/shell.js'
import { type DirectoryLock, isLockFile, lockDirectory } from './directory-lock.js'
import { markPermanent, markTemporary, sweepTemporaryDirs } from './temporary-dirs.js'

export interface DataDir {
  readonly path: string
  readonly kubeconfigPath: string
  readonly ephemeral: boolean
  /** Whether writes are flushed, so that they survive a crash of the machine. */
  readonly syncs: boolean
  /** Whether the directory holds any replica's folder. */
  hasStore(): Promise<boolean>
  /** Reads state.json: small values that are kept across restarts. */
  readState(): Promise<Record<string, unknown>>
  writeState(state: Record<string, unknown>): Promise<void>
  /** Removes what was written since it was opened, if it was empty then. For a first start that has failed. */
  discardIfNew(): Promise<void>
  /** Releases the lock. An ephemeral directory is removed. */
  release(): Promise<void>
}

/** The part of a data directory that holds the cluster's small values. */
export type StateDirectory = Pick<DataDir, 'path' | 'ephemeral' | 'readState' | 'writeState'>

export const formatVersion = '1'
export const deletingMarker = 'version.deleting'
/** What a start writes before the API serves. Other entries may be the user's. */
const startEntry =
  /^(store-\d+|(pki|front-proxy|etcd)(\.new)?|(kubeconfig|state\.json)(\.\d+\.new)?|location\.json|addons|nodes|network|runtime(\.sock.*)?)$/
/** What a cluster writes once it runs. */
const laterEntry =
  /^((used-)?volumes|instances\.json(\.\d+\.new)?|images\.json|chaos-healed|merged-kubeconfigs|options\.json|temporary\.json)$/

/** Whether Troupe writes an entry of this name in a data directory. The lock and the version do not count. */
export const isOwnEntry = (name: string): boolean => startEntry.test(name) || laterEntry.test(name) || isTemporaryFile(name)

const isReplica = (name: string): boolean => /^store-\d+$/.test(name)

/** Like DataDir.hasStore(), without the lock. False if the directory cannot be read. */
export function peekHasStore(dir: string): boolean {
  try {
    return readdirSync(dir).some(isReplica)
  } catch {
    return false
  }
}

/** Reads state.json without the lock. A missing or unreadable file counts as empty, so a cluster starts without values such as its last port. */
export function peekState(dir: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(readFileSync(join(dir, 'state.json'), 'utf8')))
  } catch {
    return {}
  }
}

/**
 * Opens or creates a data directory and locks it. Throws 'DataDirInUse' if a running process holds it, and 'DataDirUnusable' if it is not
 * writable or holds other files.
 */
export async function openDataDir(path: string | undefined, syncs = path !== undefined): Promise<DataDir> {
  const ephemeral = path === undefined
  const dir = ephemeral ? await mkdtemp(join(tmpdir(), 'troupe-')) : resolve(path)
  let lock: DirectoryLock | undefined
  let isNew = false
  try {
    makeDirectory(dir, 0o700)
    await checkContents(dir)
    await makePrivate(dir)
    lock = await lockDirectory(dir)
    isNew = !(await readdir(dir)).includes('version')
    if (isNew) await writePrivateFile(join(dir, 'version'), `${formatVersion}\n`, { flush: syncs })
    await (ephemeral ? markTemporary(dir) : markPermanent(dir))
  } catch (error) {
    lock?.release()
    if (ephemeral) await removeTree(dir)
    if (error instanceof CodedError) throw error
    throw new CodedError('DataDirUnusable', `Cannot use the data directory "${dir}": ${messageOf(error)}`, {
      cause: error,
      details: { path: dir },
    })
  }
  const sweeping = ephemeral ? sweepTemporaryDirs(tmpdir()) : undefined
  const statePath = join(dir, 'state.json')
  return {
    path: dir,
    kubeconfigPath: join(dir, 'kubeconfig'),
    ephemeral,
    syncs,
    hasStore: async () => (await readdir(dir)).some(isReplica),
    readState: async () => peekState(dir),
    writeState: (state) => writePrivateFile(statePath, `${JSON.stringify(state)}\n`, { flush: syncs }),
    async discardIfNew() {
      if (!isNew || ephemeral) return
      // In this order, a discard that is cut short leaves what an interrupted start would.
      await rm(join(dir, 'kubeconfig'), { force: true })
      for (const name of (await readdir(dir)).sort().reverse())
        if (startEntry.test(name) || isTemporaryFile(name)) await removeTree(join(dir, name))
      if ((await readdir(dir)).every((name) => name === 'version' || isLockFile(dir, name))) await rm(join(dir, 'version'))
      // Beside other files, only the state marks a data directory. An empty file needs no space.
      else await writeFile(statePath, '', { mode: 0o600 })
    },
    async release() {
      await sweeping
      // Windows keeps a deleted file in its directory until it is closed.
      if (process.platform === 'win32') lock.release()
      try {
        if (ephemeral) await removeTree(dir)
      } finally {
        lock.release()
      }
    },
  }
}

/** Containers' files have the modes that their programs choose, so only the directory keeps the machine's other users out. */
async function makePrivate(dir: string): Promise<void> {
  const { mode } = await stat(dir)
  if ((mode & 0o077) === 0) return
  await chmod(dir, mode & 0o7700).catch((cause: unknown) => {
    throw new Error(`other users can read it, and its mode cannot be changed. Name a new folder inside it (${messageOf(cause)})`, { cause })
  })
}

async function checkContents(dir: string): Promise<void> {
  // Earlier releases named their temporary files NAME.PID.new.
  const names = (await readdir(dir)).filter(
    (name) => !isLockFile(dir, name) && !isTemporaryFile(name) && !/^(version\.\d+\.new|lost\+found)$/.test(name),
  )
  if (names.length === 0) return
  if (names.includes(deletingMarker))
    throw new Error(`its deletion was interrupted. Finish it with "troupe delete --data-dir ${shellOf(process).word(dir)}"`)
  const version = await readFile(join(dir, 'version'), 'utf8').catch(() => undefined)
  // A user's folder can have a file named `version` too. A cluster or node writes its state or its keys first.
  const isBare = names.every((name) => name === 'version' || /^(state\.json\.\d+\.new|temporary\.json)$/.test(name))
  const hasState = names.some((name) => /^(state\.json|store-\d+|(pki|etcd)(\.new)?|kubelet(\.conf|-server\.pem).*)$/.test(name))
  if (version === undefined || (version.trim() === formatVersion && !isBare && !hasState))
    throw new CodedError('DataDirUnusable', `Cannot use the data directory "${dir}": it is not empty and holds no cluster`, {
      details: { path: dir },
    })
  if (version.trim() !== formatVersion)
    throw new CodedError(
      'DataDirUnusable',
      `Cannot use the data directory "${dir}": its format is ${version.trim()}, this version reads ${formatVersion}`,
      {
        details: { path: dir },
      },
    )
}

/** Replaces a file atomically, with mode 0600. Creates its directory if needed. */
export async function writePrivateFile(path: string, text: string, { flush = false } = {}): Promise<void> {
  makeDirectory(dirname(path))
  await writeAtomically(path, text, { mode: 0o600, flush })
}
