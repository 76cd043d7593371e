/**
 * Which isolation this machine allows, found out by one trial and shown as a node annotation:
 *
 *   ns     own process, mount, IPC and UTS namespaces for every container, its own view of the file system, volumes bound
 *          at their paths. As root, or in a user namespace where the kernel lets anybody make one. The network is the host's.
 *   plain  a session and process group of its own; the file system is the host's. Always possible.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { accessSync, constants, mkdirSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import type { ImageHost } from '../../images.js'

export interface Level {
  readonly name: 'ns' | 'plain'
  readonly reason: string
  /** ns: arguments of unshare before the command, whose first child is process 1 of the new namespace. */
  readonly unshare: readonly string[]
  /** ns: arguments of nsenter besides the target. */
  readonly enter: readonly string[]
  /** ns: the container's root is an overlay over the host's, or put together from binds of its directories. */
  readonly root: 'overlay' | 'assembled'
  /** Whether users can be changed and capabilities dropped. */
  readonly users: boolean
  /** Whether this process has a mount namespace of its own, and may mount in it. */
  readonly mounts: boolean
  readonly tools: Readonly<Record<string, string>>
}

/** What containers find programs on: this process's PATH and the directory of its Node. */
export function hostPath(): string {
  const path = process.env['PATH'] || '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
  const own = dirname(process.execPath)
  return path.split(delimiter).includes(own) ? path : `${path}${delimiter}${own}`
}

/** The absolute path of a program: looked up on `path`, or as it is when it names a file. */
export function findProgram(program: string, path: string = hostPath()): string | undefined {
  if (program === 'node') return process.execPath
  const candidates = program.includes('/') ? [program] : path.split(delimiter).map((directory) => join(directory || '.', program))
  return candidates.find((candidate) => {
    try {
      accessSync(candidate, constants.X_OK)
      return statSync(candidate).isFile()
    } catch {
      return false
    }
  })
}

let applets: ReadonlySet<string> | undefined

/** The host's busybox when it has this applet: it stands in for programs the host lacks. */
export function findApplet(applet: string): string | undefined {
  const busybox = findProgram('busybox')
  if (!busybox) return undefined
  applets ??= new Set(spawnSync(busybox, ['--list'], { encoding: 'utf8', timeout: 5000 }).stdout.split('\n').filter(Boolean))
  return applets.has(applet) ? busybox : undefined
}

/** Where containers find programs: by name or path, or as an applet of busybox. */
export const imageHost: ImageHost = { find: findProgram, busybox: findApplet }

/** Tries out what works; `directory` is a scratch directory on the file system containers will live on. */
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
      timeout: 5000,
      encoding: 'utf8',
    })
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
        timeout: 60_000,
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
