/**
 * The data directory: who may use it, what lies where, and how a kubeconfig is written.
 *
 *   lock            held by the process that uses it (directory-lock.ts)
 *   pki/*.pem       keys and certificates, 0600
 *   front-proxy/    by what extension servers know the API server
 *   kubeconfig      for the administrator, 0600
 *   store-N/        one replica's log and snapshots
 *   nodes/<name>/   volumes and logs of one node
 *   temporary.json  only in a temporary directory: its owner, so that it can be removed after a kill
 *   version         format of all this: 1
 */

import { chmod, mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { removeTree } from '../../kernel/drivers/user-namespace.js'
import { type DirectoryLock, isLockFile, lockDirectory } from './directory-lock.js'
import { markPermanent, markTemporary, sweepTemporaryDirs } from './temporary-dirs.js'

export interface DataDir {
  readonly path: string
  readonly ephemeral: boolean
  /** Whether any replica of the store has ever had its folder here. */
  hasStore(): Promise<boolean>
  /** Small facts that outlive a run, as JSON. */
  readState(): Promise<Record<string, unknown>>
  writeState(state: Record<string, unknown>): Promise<void>
  /** Removes what was written since it was opened, if it was empty then. For a first start that has failed. */
  discardIfNew(): Promise<void>
  /** Gives the directory free; an ephemeral one is removed. */
  release(): Promise<void>
}

const formatVersion = '1'
/** What a start writes before the API serves. Other entries may be the user's. */
const ownEntry =
  /^(store-\d+|(pki|front-proxy|etcd)(\.new)?|(kubeconfig|state\.json)(\.\d+\.new)?|addons|nodes|network|runtime(\.sock.*)?)$/

/**
 * Opens or makes a data directory and locks it. Throws 'DataDirInUse' when a living process has it, 'DataDirUnusable'
 * when it cannot be written or is something else.
 */
export async function openDataDir(path: string | undefined): Promise<DataDir> {
  const ephemeral = path === undefined
  const dir = ephemeral ? await mkdtemp(join(tmpdir(), 'troupe-')) : resolve(path)
  let lock: DirectoryLock | undefined
  let isNew = false
  try {
    await makeDirectory(dir)
    await checkContents(dir)
    lock = await lockDirectory(dir)
    isNew = !(await readdir(dir)).includes('version')
    if (isNew) await writeWhole(join(dir, 'version'), `${formatVersion}\n`, { flush: !ephemeral })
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
    ephemeral,
    hasStore: async () => (await readdir(dir)).some((name) => /^store-\d+$/.test(name)),
    async readState() {
      try {
        return JSON.parse(await readFile(statePath, 'utf8')) as Record<string, unknown>
      } catch {
        // Only conveniences are kept there (the last port): without them the cluster starts as if new.
        return {}
      }
    },
    writeState: (state) => writeWhole(statePath, `${JSON.stringify(state)}\n`, { flush: !ephemeral }),
    async discardIfNew() {
      if (!isNew || ephemeral) return
      // In this order, a discard that is cut short leaves what an interrupted start would.
      await rm(join(dir, 'kubeconfig'), { force: true })
      for (const name of (await readdir(dir)).sort().reverse()) if (ownEntry.test(name)) await removeTree(join(dir, name))
      if ((await readdir(dir)).every((name) => name === 'version' || isLockFile(dir, name))) await rm(join(dir, 'version'))
      // Beside other files, only the state marks a data directory. An empty file needs no space.
      else await writeFile(statePath, '', { mode: 0o600 })
    },
    async release() {
      await sweeping
      try {
        if (ephemeral) await removeTree(dir)
      } finally {
        lock.release()
      }
    },
  }
}

/**
 * Makes a directory, 0700, and those above it; one that is there is left alone. Node's own `recursive` tries for ever
 * where a parent is there and yet nothing can be made in it: below /proc, or behind a link to nowhere.
 */
export async function makeDirectory(dir: string): Promise<void> {
  const make = () => mkdir(dir, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => (error.code === 'EEXIST' ? undefined : error))
  const failed = await make()
  if (!failed) return
  if (failed.code !== 'ENOENT' || dirname(dir) === dir) throw failed
  await makeDirectory(dirname(dir))
  const again = await make()
  if (again) throw again
}

async function checkContents(dir: string): Promise<void> {
  const names = (await readdir(dir)).filter((name) => !isLockFile(dir, name) && !/^(version\.\d+\.new|lost\+found)$/.test(name))
  if (names.length === 0) return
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

/** Writes a file so that readers see the old or the new whole of it, 0600. */
export async function writeWhole(path: string, text: string, { flush = false } = {}): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  const aside = `${path}.${process.pid}.new`
  try {
    await writeFile(aside, text, { mode: 0o600, flush })
    await chmod(aside, 0o600)
    await rename(aside, path)
  } catch (error) {
    await rm(aside, { force: true }).catch(() => {})
    throw error
  }
}
