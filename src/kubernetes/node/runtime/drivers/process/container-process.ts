/**
 * Runs one container as an operating-system process: starts it, signals it, executes commands in it, and detects its exit.
 *
 * At level ns the process tree is a shell with one child, the container's program, which is process 1 of its PID namespace. Killing that
 * process kills the whole container, and parent-death signals kill it when the shell or this server dies. At level plain the program leads
 * its own session, and processes that escape from it are found by a marker in their environment.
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
  /** The cgroup files to which the process writes its id in order to join the container's control group. */
  readonly joining?: readonly string[]
  readonly namespaces?: NamespaceModes | undefined
  /** ns only: a process whose PID and IPC namespaces the container joins. */
  readonly sharesWith?: number | undefined
  /** ns only. */
  readonly rootfs?: Rootfs
}

/**
 * A silent shell script that runs the container's first process as its child and exits with the same status. `unshare --fork` would do this
 * too, but exits with 1 if the child is killed (util-linux 2.38).
 */
const parentScript = 'exec 4>&2 2>/dev/null; (exec "$0" "$@" 2>&4 4>&-); exit $?'

/**
 * A script that sets up mounts, sysctls and host name in the new namespaces, and then executes the program. It reports 'started' on
 * descriptor 3 only after the chroot, because an exec session that entered earlier would see the host's files.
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
  // The terminal is created inside the namespaces, because a shell can control only a terminal whose session it can see.
  const command = spec.tty
    ? terminal([...asUser(spec.security, level), ...spec.argv], level)
    : [...asUser(spec.security, level), ...spec.argv]
  const inside = spec.rootfs
    ? [
        ...namespaceCommand(spec, level),
        tool('sh'),
        '-c',
        parentScript,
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
  const setupArgs = spec.rootfs ? [level.tools['hostname'] ?? '', spec.hostname, spec.cwd] : []
  const argv = [
    ...joinCgroup(spec, level),
    ...deathSignal,
    ...inside,
    ...setupArgs,
    ...(spec.rootfs ? lostVariables(spec.env) : []),
    ...command,
  ]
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
      // Kill the parent first, or it would report the child's death as its own exit code.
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
  const argv = [...joinCgroup(spec, level), ...inside, ...(spec.rootfs ? lostVariables(spec.env) : []), ...command]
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
    parentScript,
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

/** The prefix that moves the process into the container's control group. It must come first. */
function joinCgroup({ joining = [] }: ProcessSpec, { tools }: Level): string[] {
  if (!joining.length) return []
  return [tools['sh'] ?? 'sh', '-c', `${joining.map((file) => `echo $$ > ${quoted(file)} && `).join('')}exec "$0" "$@"`]
}

/** Reports whether every shell passes on a variable with this name. */
export const isShellName = (name: string): boolean => /^[A-Za-z_]\w*$/.test(name)

/** The prefix that restores variables such as `data-1`, which the intermediate shells drop. */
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

/** The setpriv prefix that sets the container's user, groups and capabilities. Empty if this level cannot change users. */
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
    const add = named(security.addCapabilities)
    const drop = named(security.dropCapabilities)
    const base = drop.includes('all') ? [] : defaultCapabilities.filter((name) => !drop.includes(name))
    if (!add.includes('all'))
      args.push('--bounding-set', ['-all', ...new Set([...base, ...add])].map((name, i) => (i ? `+${name}` : name)).join(','))
  }
  return args.length ? [level.tools['setpriv'] ?? 'setpriv', ...args, '--'] : []
}

/** Wraps the command in script(1) to get a pseudo-terminal, which Node cannot create. */
function terminal(argv: readonly string[], level: Level): string[] {
  if (!level.tools['script']) return [...argv]
  // BSD's script has no -c, and fails if its input is a socket, which Node's pipes are.
  if (process.platform !== 'linux')
    return [
      '/bin/bash',
      '-c',
      'exec 3<&0; exec "$0" "$@" < <(exec /bin/cat <&3 2>/dev/null) 3<&-',
      level.tools['script'],
      '-q',
      '/dev/null',
      ...argv,
    ]
  return [level.tools['script'], '-qefc', `exec ${argv.map(quoted).join(' ')}`, '/dev/null']
}

/** Resolves when the setup script reports 'started', and rejects with its output if it fails. */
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
    // Wait for the end of the pipe and not for 'exit', which can arrive before the output.
    report.once('end', () => reject(new Error(text.trim() || 'the container ended before its program was started')))
  })
}
