/**
 * One container as an operating-system process at either level: how it is started, signalled, entered and known to be
 * dead. What it is called and who asked for it is server.ts's business.
 *
 * At level ns the process tree is  shell -> init  where init is the container's program, process 1 of its own
 * namespace: killing it kills everything in the container, and parent-death signals kill it when the shell or this server
 * dies. At level plain the program leads a session of its own, and what escaped from it is found by the marker in its
 * environment.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readlinkSync } from 'node:fs'
import type { Readable } from 'node:stream'
import type { ContainerSecurity, NamespaceModes } from '../../runtime.js'
import { spawnWithPipes } from '../pipes.js'
import { type ContainerProcess, defaultCapabilities, descendants, exitOf, send } from '../processes.js'
import { quoted } from '../shell.js'
import { hostPath, type Level } from './level.js'
import type { Rootfs } from './rootfs.js'
import { type Sysctls, sysctlCommands } from './sysctls.js'

export interface ProcessSpec {
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
  readonly hostname: string
  readonly stdin: boolean
  readonly tty: boolean
  readonly security: ContainerSecurity
  readonly sysctls?: Sysctls
  /** Files to write one's process id to, to be in the container's control group. */
  readonly joining?: readonly string[]
  readonly namespaces?: NamespaceModes | undefined
  /** ns only: a process whose PID and IPC namespaces the container joins. */
  readonly sharesWith?: number | undefined
  /** ns only. */
  readonly rootfs?: Rootfs
}

/**
 * Has the container's first process as its child and ends as it does, without a word of its own. `unshare --fork` would do, but says 1 of a child that was
 * killed (util-linux 2.38).
 */
const parent = 'exec 4>&2 2>/dev/null; (exec "$0" "$@" 2>&4 4>&-); exit $?'

/**
 * Sets the scene inside the new namespaces, reports on descriptor 3, and becomes the program. It has started once its root is its own: a command that
 * enters before that would see the machine's files.
 */
const setup = (sysctls: Sysctls | undefined) => `root=$0; mount=$1; chroot=$2; fstab=$3; overlays=$4; hostname=$5; name=$6; cwd=$7; shift 7
[ -z "$overlays" ] || overlays=$(cd "\${overlays%/*}" && exec "$mount" -a -T "$overlays" 2>&1)
"$mount" -a -T "$fstab" >&3 2>&3 || { echo "$overlays" >&3; exit 125; }
${sysctlCommands(sysctls, '"$root"/proc')}[ -z "$hostname" ] || "$hostname" "$name" 2>/dev/null
exec "$chroot" "$root" /bin/sh -c 'echo started >&3; exec 3>&-; cd "$0" && exec "$@"' "$cwd" "$@"`

/** Starts a container's program. */
export async function startProcess(spec: ProcessSpec, level: Level): Promise<ContainerProcess> {
  const tool = (name: string): string => level.tools[name] ?? name
  const deathSignal = dieWithParent(level)
  // The terminal is made inside the namespaces: a shell can only control one whose session it can see.
  const command = spec.tty
    ? terminal([...asUser(spec.security, level), ...spec.argv], level)
    : [...asUser(spec.security, level), ...spec.argv]
  const inside = spec.rootfs
    ? [
        ...namespaceCommand(spec, level),
        tool('sh'),
        '-c',
        parent,
        ...deathSignal,
        tool('sh'),
        '-c',
        setup(spec.sysctls),
        spec.rootfs.root,
        tool('mount'),
        tool('chroot'),
        spec.rootfs.fstab,
        spec.rootfs.overlays ?? '',
      ]
    : []
  const scene = spec.rootfs ? [level.tools['hostname'] ?? '', spec.hostname, spec.cwd] : []
  const argv = [...joined(spec, level), ...deathSignal, ...inside, ...scene, ...(spec.rootfs ? lostVariables(spec.env) : []), ...command]
  const child = await spawnCommand(argv, spec, spec.rootfs ? ['pipe'] : [])
  const started = spec.rootfs ? readyOf(child) : Promise.resolve()
  started.catch(() => {})
  const init = () => (child.pid === undefined ? undefined : spec.rootfs ? descendants(child.pid)[0] : child.pid)
  const exited = exitOf(child)
  child.stdin?.on('error', () => {})
  return {
    stdin: child.stdin ?? undefined,
    stdout: child.stdout as Readable,
    stderr: spec.tty ? undefined : (child.stderr as Readable),
    started,
    exited,
    init,
    signal(signal) {
      const target = init()
      if (target !== undefined && child.exitCode === null && child.signalCode === null) send(target, signal)
    },
    kill() {
      if (child.pid === undefined) return
      const target = init()
      // The parent first: it would still tell of its child's end as its own.
      send(-child.pid, 'SIGKILL')
      if (target !== undefined && spec.rootfs) send(target, 'SIGKILL')
    },
  }
}

/** Starts a command in a running container, with the container's environment and file system. */
export function enterProcess(spec: ProcessSpec, level: Level, init: number | undefined): Promise<ChildProcess> {
  const tool = (name: string): string => level.tools[name] ?? name
  const command = spec.tty
    ? terminal([...asUser(spec.security, level), ...spec.argv], level)
    : [...asUser(spec.security, level), ...spec.argv]
  const inside = spec.rootfs
    ? [tool('nsenter'), '-t', String(init), ...level.enter, '--', '/bin/sh', '-c', 'cd "$0" && exec "$@"', spec.cwd]
    : []
  const argv = [...joined(spec, level), ...inside, ...(spec.rootfs ? lostVariables(spec.env) : []), ...command]
  return spawnCommand(argv, spec, [])
}

/** On Linux the standard streams are real pipes, because /dev/stdout cannot be opened on the sockets that Node would use. */
async function spawnCommand(argv: readonly string[], spec: ProcessSpec, extra: readonly 'pipe'[]): Promise<ChildProcess> {
  const options = { detached: true, env: { ...spec.env }, cwd: spec.rootfs ? '/' : spec.cwd }
  const stdin = spec.stdin || spec.tty
  const child =
    process.platform === 'linux'
      ? await spawnWithPipes(argv, { ...options, stdin, extra })
      : spawn(argv[0] ?? '', argv.slice(1), { ...options, stdio: [stdin ? 'pipe' : 'ignore', 'pipe', 'pipe'] })
  await once(child, 'spawn')
  return child
}

/** Starts process 1 of the namespaces that a pod's containers share. It only reaps orphans; killing it kills them all. */
export async function startPause(level: Level, namespaces: NamespaceModes): Promise<{ readonly pid: number | undefined; kill(): void }> {
  const shell = [level.tools['sh'] ?? 'sh', '-c']
  const script = 'echo started >&3; exec 3>&-; while :; do sleep 86400 & wait; done'
  const [program = '', ...args] = [
    ...dieWithParent(level),
    ...namespaceCommand({ namespaces }, level),
    ...shell,
    parent,
    ...dieWithParent(level),
    ...shell,
    script,
    'pause',
  ]
  const child = spawn(program, args, { detached: true, cwd: '/', env: { PATH: hostPath() }, stdio: ['ignore', 'ignore', 'ignore', 'pipe'] })
  await readyOf(child)
  const pid = child.pid as number
  return { pid: descendants(pid)[0], kill: () => void (child.exitCode ?? child.signalCode ?? send(-pid, 'SIGKILL')) }
}

/** The prefix that creates or joins namespaces. The PID namespace applies to the children of the command that follows. */
function namespaceCommand({ namespaces, sharesWith }: Pick<ProcessSpec, 'namespaces' | 'sharesWith'>, level: Level): string[] {
  const { unshare = 'unshare', nsenter = 'nsenter' } = level.tools
  if (sharesWith !== undefined)
    return [nsenter, '-t', String(sharesWith), '-F', ...level.enter.filter((flag) => !/^-[murw]$/.test(flag)), unshare, '-m', '-u']
  const ofHost = [namespaces?.pid === 'node' && '-p', namespaces?.ipc === 'node' && '-i']
  return [unshare, ...level.unshare.filter((flag) => !ofHost.includes(flag))]
}

function dieWithParent({ tools }: Level): string[] {
  return tools['setpriv'] ? [tools['setpriv'], '--pdeathsig', 'KILL'] : []
}

/** Joins the container's control group before anything else. */
function joined({ joining = [] }: ProcessSpec, { tools }: Level): string[] {
  if (!joining.length) return []
  return [tools['sh'] ?? 'sh', '-c', `${joining.map((file) => `echo $$ > ${quoted(file)} && `).join('')}exec "$0" "$@"`]
}

/** Whether every shell hands on a variable of this name. */
export const isShellName = (name: string): boolean => /^[A-Za-z_]\w*$/.test(name)

/** Sets again what the shells on the way do not hand on: variables such as `data-1`. */
function lostVariables(env: Readonly<Record<string, string>>): string[] {
  const lost = Object.entries(env).filter(([name]) => !isShellName(name))
  return lost.length ? ['env', '--', ...lost.map(([name, value]) => `${name}=${value}`)] : []
}

const pendingResizes = new Map<number, NodeJS.Timeout>()

/** Sets the size of the terminal a process has as its standard input. A client's first size arrives before the terminal exists. */
export function resizeTerminal(pid: number, width: number, height: number, level: Level, attempts = 100): void {
  clearTimeout(pendingResizes.get(pid))
  pendingResizes.delete(pid)
  const stty = level.tools['stty']
  if (!stty || process.platform !== 'linux' || attempts === 0) return
  const leaf = [...descendants(pid), pid].find(isTerminal)
  if (leaf === undefined) pendingResizes.set(pid, setTimeout(() => resizeTerminal(pid, width, height, level, attempts - 1), 50).unref())
  else spawn(stty, ['-F', `/proc/${leaf}/fd/0`, 'rows', String(height), 'cols', String(width)], { stdio: 'ignore' }).on('error', () => {})
}

function isTerminal(pid: number): boolean {
  try {
    return readlinkSync(`/proc/${pid}/fd/0`).includes('/pts/')
  } catch {
    return false
  }
}

/** setpriv's arguments for the user, groups and capabilities a container is to have; nothing where that is not possible. */
function asUser(security: ContainerSecurity, level: Level): string[] {
  if (!level.users) return []
  const args: string[] = []
  if (security.runAsUser !== undefined) args.push('--reuid', String(security.runAsUser))
  if (security.runAsGroup !== undefined || security.runAsUser !== undefined) args.push('--regid', String(security.runAsGroup ?? 0))
  if (security.supplementalGroups.length) args.push('--groups', security.supplementalGroups.join(','))
  else if (security.runAsUser !== undefined || security.runAsGroup !== undefined) args.push('--clear-groups')
  if (security.noNewPrivileges) args.push('--no-new-privs')
  if (!security.privileged) {
    const named = (names: readonly string[]) => names.map((name) => name.toLowerCase().replace(/^cap_/, ''))
    const [add, drop] = [named(security.addCapabilities), named(security.dropCapabilities)]
    const base = drop.includes('all') ? [] : defaultCapabilities.filter((name) => !drop.includes(name))
    if (!add.includes('all'))
      args.push('--bounding-set', ['-all', ...new Set([...base, ...add])].map((name, i) => (i ? `+${name}` : name)).join(','))
  }
  return args.length ? [level.tools['setpriv'] ?? 'setpriv', ...args, '--'] : []
}

/** The command under a pseudo-terminal of script(1)'s, since Node has none of its own. */
function terminal(argv: readonly string[], level: Level): string[] {
  if (!level.tools['script']) return [...argv]
  return [level.tools['script'], '-qefc', `exec ${argv.map(quoted).join(' ')}`, '/dev/null']
}

/** Reads what the setup script reports: 'started', or why it could not. */
function readyOf(child: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let text = ''
    child.once('error', reject)
    const report = child.stdio[3] as Readable
    report.on('data', (chunk: Buffer) => {
      text += String(chunk)
      if (/(^|\n)started\n$/.test(text)) resolve()
    })
    report.on('error', () => {})
    // Whoever could report has ended then; the exit alone may be heard of before what was said.
    report.once('end', () => reject(new Error(text.trim() || 'the container ended before its program was started')))
  })
}
