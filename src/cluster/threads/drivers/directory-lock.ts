/**
 * An exclusive lock on a directory. The kernel holds it, so it is valid across namespaces and ends with its process or a reboot.
 * It is flock(2) on the file `lock`. Where that is unavailable, it is a listening socket `lock.sock`.
 *
 * The file reads `PID START METHOD SCOPE`. Releases without a kernel lock write and read only the first two words.
 */
import { spawn } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeSync,
} from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { CodedError } from '../../../base/errors.js'
import { findTool } from '../../../base/machine/host-tools.js'
import { isAlive, isAliveInContainer, pidScope, startOf } from './process-identity.js'

export interface DirectoryLock {
  /** Idempotent. */
  release(): void
}

const lockName = 'lock'
const socketName = 'lock.sock'
/** isLocked() holds the lock for a moment, and so does a process that is about to be refused. */
const attemptsMax = 5
const retryDelayMs = 30
/** A socket's address is limited to about 100 bytes, and a directory's path is not. */
const addressBytesMax = 100

/** Whether an entry of the directory is part of a lock, and not a user's file of that name. A power cut can leave zero bytes in it. */
export function isLockFile(dir: string, name: string): boolean {
  const path = join(dir, name)
  if (name !== lockName && name !== socketName) return false
  const stat = lstatSync(path, { throwIfNoEntry: false })
  if (name === socketName) return stat?.isSocket() ?? true
  return !stat || (stat.isFile() && /^(\0*|\d+ \d*( (flock|socket|pid) \S*)?\n)$/.test(readLock(dir)))
}

/** Throws 'DataDirInUse' if this process or another has the lock. */
export async function lockDirectory(dir: string): Promise<DirectoryLock> {
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    const lock = await tryLock(dir)
    if (lock) return lock
    await new Promise((resolve) => setTimeout(resolve, retryDelayMs))
  }
  const { pid, scope } = holderOf(dir)
  const where = scope === undefined || scope === pidScope() ? '' : ' in another container or on another machine'
  const user = pid > 0 ? `a cluster of process ${pid}${where}` : 'another process'
  throw new CodedError('DataDirInUse', `Cannot use the data directory "${dir}": ${user} is using it`, { details: { path: dir, pid } })
}

/** Whether a running process has the lock. Writes nothing. */
export async function isLocked(dir: string): Promise<boolean> {
  let fd: number
  try {
    fd = openSync(join(dir, lockName), 'r')
  } catch {
    return false
  }
  try {
    const outcome = await flock(fd, '-s')
    return outcome === 'busy' || (await isHeldOtherwise(dir, outcome))
  } finally {
    closeSync(fd)
  }
}

/** Whether this process, from any PID namespace, has the lock. */
export async function isHeldBy(dir: string, { pid, scope }: { readonly pid: number; readonly scope: string }): Promise<boolean> {
  const holder = holderOf(dir)
  return holder.pid === pid && holder.scope === scope && isLocked(dir)
}

async function tryLock(dir: string): Promise<DirectoryLock | undefined> {
  const path = join(dir, lockName)
  const fd = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o600)
  // A holder unlinks the file on release, and a lock on an unlinked file excludes nobody.
  const isCurrent = () => statSync(path, { bigint: true, throwIfNoEntry: false })?.ino === fstatSync(fd, { bigint: true }).ino
  const outcome = await flock(fd, '-x')
  const record = readLock(dir)
  const isFree = outcome !== 'busy' && !(await isHeldOtherwise(dir, outcome))
  const socket = isFree && outcome === 'unavailable' ? await listenIn(dir) : undefined
  const close = () => {
    if (typeof socket === 'object') socket.release()
    closeSync(fd)
  }
  // Without a kernel lock, another start can have claimed the directory during these checks.
  if (!isFree || socket === 'busy' || !isCurrent() || readLock(dir) !== record) {
    close()
    return undefined
  }
  let isHeld = true
  const release = () => {
    if (!isHeld) return
    isHeld = false
    try {
      if (isCurrent()) rmSync(path)
    } catch {
      // The file means nothing once it is closed.
    }
    close()
  }
  try {
    const method = outcome === 'locked' ? 'flock' : socket === 'unavailable' ? 'pid' : 'socket'
    ftruncateSync(fd, writeSync(fd, `${process.pid} ${startOf(process.pid)} ${method} ${pidScope()}\n`, 0))
  } catch (error) {
    release()
    throw error
  }
  return { release }
}

function readLock(dir: string): string {
  try {
    return readFileSync(join(dir, lockName), 'utf8')
  } catch {
    return ''
  }
}

function holderOf(dir: string): { pid: number; start: string; method: string | undefined; scope: string | undefined } {
  const [pid, start = '', method, scope] = readLock(dir).replace('\n', '').split(' ')
  return { pid: Number(pid), start, method, scope }
}

/** Whether the directory has a holder that our own flock() could not have found. */
async function isHeldOtherwise(dir: string, outcome: 'locked' | 'unavailable'): Promise<boolean> {
  const { pid, start, method, scope } = holderOf(dir)
  // A holder that cannot be checked is presumed to run.
  const mayRun = () => scope !== pidScope() || isAlive(pid, start)
  if (method === 'socket') return (await isListeningIn(dir, socketName)) ?? mayRun()
  if (method === 'flock') return outcome === 'unavailable' && mayRun()
  if (!(pid > 0)) return false
  // A cluster that runs pods shows itself to every namespace by the socket of its runtime server.
  return isAlive(pid, start) || isAliveInContainer(pid, start) || (await isListeningIn(dir, 'runtime.sock')) === true
}

/** Node has no flock(2). The lock that flock(1) takes on an inherited descriptor lasts until this process closes its own. */
async function flock(fd: number, mode: '-x' | '-s'): Promise<'locked' | 'busy' | 'unavailable'> {
  const program = process.platform === 'linux' ? findTool('flock') : undefined
  if (!program) return 'unavailable'
  try {
    const child = spawn(program, ['-n', mode, '3'], { stdio: ['ignore', 'ignore', 'pipe', fd] })
    const [[code], message] = await Promise.all([once(child, 'close'), child.stderr && text(child.stderr)])
    // BusyBox exits with 1 on every failure, but prints nothing for a conflict.
    return code === 0 ? 'locked' : code === 1 && message === '' ? 'busy' : 'unavailable'
  } catch {
    return 'unavailable'
  }
}

interface SocketAddress {
  readonly address: string
  /** Call it once the socket is bound or connected, so that a crash leaves nothing behind. */
  unlink?(): void
  close?(): void
}

/** Returns a short address for the socket. Throws if it has none. */
function socketIn(dir: string, name: string): SocketAddress {
  const real = realpathSync(dir)
  const path = join(real, name)
  if (process.platform === 'win32') return { address: `\\\\.\\pipe\\troupe-${createHash('sha256').update(path).digest('hex')}` }
  if (Buffer.byteLength(path) <= addressBytesMax) return { address: path }
  if (process.platform === 'linux') {
    const fd = openSync(dir, 'r')
    return { address: `/proc/self/fd/${fd}/${name}`, close: () => closeSync(fd) }
  }
  const linkName = `troupe-link-${randomBytes(8).toString('hex')}`
  const link = join(Buffer.byteLength(join(tmpdir(), linkName, name)) <= addressBytesMax ? tmpdir() : '/tmp', linkName)
  symlinkSync(real, link)
  return { address: join(link, name), unlink: () => rmSync(link, { force: true }) }
}

async function listenIn(dir: string, removesStale = true): Promise<DirectoryLock | 'busy' | 'unavailable'> {
  const server = createServer((connection) => connection.destroy()).unref()
  let socket: SocketAddress | undefined
  try {
    socket = socketIn(dir, socketName)
    await once(server.listen(socket.address), 'listening').finally(socket.unlink)
  } catch (error) {
    socket?.close?.()
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') return 'unavailable'
    if (!removesStale || (await isListeningIn(dir, socketName)) !== false) return 'busy'
    rmSync(join(dir, socketName), { force: true })
    return listenIn(dir, false)
  }
  const { unlink, close } = socket
  return {
    release() {
      try {
        // Node removes the socket by its address, which no longer leads to it.
        if (unlink) rmSync(join(dir, socketName), { force: true })
      } catch {
        // The next holder removes it.
      }
      server.close()
      close?.()
    },
  }
}

/** Returns undefined if the socket exists but has no usable address. */
async function isListeningIn(dir: string, name: string): Promise<boolean | undefined> {
  try {
    const { address, unlink, close } = socketIn(dir, name)
    return await isListening(address).finally(unlink).finally(close)
  } catch {
    // The holder of a temporary directory may have just removed it.
    return existsSync(join(dir, name)) ? undefined : false
  }
}

/** Whether a process listens on this Unix socket or named pipe. A paused one counts, even with a full backlog. */
export async function isListening(address: string): Promise<boolean> {
  const socket = connect(address)
  try {
    await once(socket, 'connect')
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EAGAIN'
  } finally {
    socket.destroy()
  }
}
