/**
 * Probes which isolation level this machine allows. The result appears as a node annotation.
 *
 * - ns: each container has its own PID, mount, IPC and UTS namespaces and its own view of the file system, with volumes bound at their
 *   mount paths. The network is the host's. This needs root or unprivileged user namespaces.
 * - plain: each container has its own session and process group, and uses the host's file system. This always works.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readlinkSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { isExecutable } from '../../../../../base/machine/host-tools.js'
import { timedOut, trialTimeoutMs } from '../../../../../base/trial-timeout.js'
import type { ImageHost } from '../../images.js'

export interface Level {
  readonly name: 'ns' | 'plain'
  readonly reason: string
  /** plain only: the trial of namespaces timed out. */
  readonly isTimeout?: boolean
  /** ns only: the arguments of unshare. The first child of the command that follows is process 1 of the new namespace. */
  readonly unshare: readonly string[]
  /** ns only: the arguments of nsenter, without the target. */
  readonly enter: readonly string[]
  /** ns only: the container's root is either an overlay on the host's, or assembled from bind mounts of host directories. */
  readonly root: 'overlay' | 'assembled'
  /** Whether users can be changed and capabilities dropped. */
  readonly users: boolean
  /** Whether this process has its own mount namespace and may mount in it. */
  readonly mounts: boolean
  readonly tools: Readonly<Record<string, string>>
}

/** Returns the containers' default PATH: this process's PATH plus the directory of its Node executable. */
export function hostPath(): string {
  const path = process.env['PATH'] || '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
  const own = dirname(process.execPath)
  return path.split(delimiter).includes(own) ? path : `${path}${delimiter}${own}`
}

/** Finds an executable on `path`. A name that contains a slash is only checked. */
export function findProgram(program: string, path: string = hostPath()): string | undefined {
  if (program === 'node') return process.execPath
  const candidates = program.includes('/') ? [program] : path.split(delimiter).map((directory) => join(directory || '.', program))
  return candidates.find(isExecutable)
}

let applets: ReadonlySet<string> | undefined

/** Returns the host's busybox if it has this applet. It substitutes for programs that the host lacks. */
export function findApplet(applet: string): string | undefined {
  const busybox = findProgram('busybox')
  if (!busybox) return undefined
  applets ??= new Set(spawnSync(busybox, ['--list'], { encoding: 'utf8', timeout: trialTimeoutMs }).stdout.split('\n').filter(Boolean))
  return applets.has(applet) ? busybox : undefined
}

/** Program lookup for resolveImage(). */
export const imageHost: ImageHost = { find: findProgram, busybox: findApplet }

/** Finds the best level that works. `directory` is a scratch directory on the file system that will hold the containers. */
export function probeLevel(directory: string, wanted: 'ns' | 'plain' | 'auto' = 'auto'): Level {
  const tools: Record<string, string> = {}
  for (const tool of ['unshare', 'nsenter', 'setpriv', 'mount', 'chroot', 'sh', 'script', 'stty', 'hostname']) {
    // Debian keeps chroot in /usr/sbin, which is not on an ordinary user's PATH.
    const found = findProgram(tool, `${hostPath()}:/usr/sbin:/sbin`)
    if (found) tools[tool] = found
  }
  const plain = (reason: string): Level => ({
    name: 'plain',
    reason,
    unshare: [],
    enter: [],
    root: 'assembled',
    users: false,
    mounts: false,
    tools,
  })
  if (wanted === 'plain') return plain('asked for')
  if (process.platform !== 'linux') return plain(`namespaces need Linux, this is ${process.platform}`)
  const missing = ['unshare', 'nsenter', 'mount', 'chroot', 'sh'].filter((tool) => !tools[tool])
  if (missing.length) return plain(`no ${missing.join(', ')} on PATH`)
  const root = process.getuid?.() === 0
  let reason = ''
  for (const user of root ? [false, true] : [true]) {
    const unshare = [...(user ? ['-Ur'] : []), '-p', '-m', '-i', '-u']
    const enter = ['-m', '-u', '-i', '-p', '-r', '-w', ...(user ? ['-U', '--preserve-credentials'] : [])]
    const trial = spawnSync(tools['unshare'] as string, [...unshare, '-f', tools['sh'] as string, '-c', 'mount -t proc proc /proc'], {
      timeout: trialTimeoutMs,
      killSignal: 'SIGKILL',
      encoding: 'utf8',
    })
    if ((trial.error as NodeJS.ErrnoException | undefined)?.code === 'ETIMEDOUT')
      return { ...plain(timedOut('the trial of namespaces')), isTimeout: true }
    if (trial.status !== 0) {
      reason = (trial.stderr || String(trial.error ?? trial.signal ?? trial.status)).trim().split('\n')[0] ?? ''
      continue
    }
    const overlay = !user && overlayWorks(directory, tools, unshare)
    const about = `${user ? 'user namespace of an unprivileged user' : 'root'}, ${overlay ? 'overlay over the host root' : 'root assembled from host directories'}`
    return {
      name: 'ns',
      reason: about,
      unshare,
      enter,
      root: overlay ? 'overlay' : 'assembled',
      users: !user && tools['setpriv'] !== undefined,
      mounts: !user && mountNamespace('self') !== mountNamespace(process.ppid),
      tools,
    }
  }
  return plain(reason)
}

function mountNamespace(pid: number | 'self'): string {
  try {
    return readlinkSync(`/proc/${pid}/ns/mnt`)
  } catch {
    return ''
  }
}

function overlayWorks(directory: string, tools: Readonly<Record<string, string>>, unshare: readonly string[]): boolean {
  const trial = join(directory, 'overlay-trial')
  try {
    for (const name of ['upper', 'work', 'merged']) mkdirSync(join(trial, name), { recursive: true })
    writeFileSync(join(trial, 'fstab'), 'overlay merged overlay lowerdir=/,upperdir=upper,workdir=work 0 0\n')
    execFileSync(
      tools['unshare'] as string,
      [...unshare, '-f', tools['sh'] as string, '-c', 'mount -a -T ./fstab && test -d merged/proc'],
      {
        cwd: trial,
        timeout: trialTimeoutMs,
        stdio: 'ignore',
      },
    )
    return true
  } catch {
    return false
  } finally {
    rmSync(trial, { recursive: true, force: true })
  }
}
