/**
 * Runs crun or runc. `run` and `exec` stay in the foreground as the parent of the container's process and exit with its status, so there
 * is no separate shim. An engine writes its pid file once the process is set up, which separates start errors from early exits.
 */
import { type ChildProcess, spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { findTool } from '../../../../../base/machine/host-tools.js'
import type { ContainerGroup } from '../cgroups.js'
import { spawnWithPipes } from '../pipes.js'
import { descendants, exitOf, killTree } from '../processes.js'
import { quoted } from '../shell.js'
import { moveEngine } from './engine-group.js'
import type { Host } from './host.js'
import type { EngineName } from './probe.js'
import { readHolder, releaseHolder, startHolder } from './terminal-holder.js'
import { withCarriageReturns } from './terminal-newlines.js'
import { statusOf } from './tracer/procfs.js'

/** Engines act on variables such as NOTIFY_SOCKET and LISTEN_FDS, so they inherit none. script(1) runs its command with SHELL. */
export const engineEnvironment = { PATH: process.env['PATH'], SHELL: '/bin/sh' }

export const shellWords = (words: readonly string[]): string => words.map(quoted).join(' ')

/** Where an engine keeps a directory for each container. */
export const stateDirectory = (host: Host, engine: EngineName): string => join(host.runDirectory, engine)

/** The engine's command line up to the arguments of `verb`. Its log and pid file go to `directory`. */
export function engineCommand(host: Host, engine: EngineName, verb: 'run' | 'exec', directory: string): string[] {
  const withoutCgroups = engine === 'crun' ? '--cgroup-manager=disabled' : '--rootless=true'
  const logging = [`--log=${engine === 'crun' ? 'file:' : ''}${join(directory, 'log')}`, '--log-format=json']
  return [engine, `--root=${stateDirectory(host, engine)}`, withoutCgroups, ...logging, verb, `--pid-file=${join(directory, 'pid')}`]
}

export function readPid(directory: string): number | undefined {
  const path = join(directory, 'pid')
  return (existsSync(path) && Number(readFileSync(path, 'utf8'))) || undefined
}

/** The errors in an engine's log. */
export function readErrors(directory: string): string {
  const path = join(directory, 'log')
  return existsSync(path) ? errorsIn(readFileSync(path, 'utf8')) : ''
}

function errorsIn(log: string): string {
  const messages = log.split('\n').map((line) => {
    try {
      const { level, msg } = JSON.parse(line) as { level: string; msg: string }
      return level === 'warning' ? '' : msg
    } catch {
      return line
    }
  })
  return messages.filter(Boolean).join(': ')
}

export interface EngineRun {
  /** From engineCommand(), with its remaining arguments. */
  readonly command: readonly string[]
  readonly directory: string
  readonly group: ContainerGroup | undefined
  /** For exec: the container's first process and its OOM score, which crun does not apply to a command. */
  readonly container?: { readonly pid: number | undefined; readonly oomScoreAdj: number }
  /** Shell commands to run just before the engine, from beforeProfileChange(). */
  readonly appArmor: readonly string[]
  readonly stdin: boolean
  readonly tty: boolean
  /** Shell commands to run first, in a new mount namespace. What they mount goes away when the engine exits. */
  readonly mounting?: readonly string[]
  /** Gets the pid of the process that will become the engine. That process is stopped until this resolves. */
  readonly beforeEngine?: ((pid: number) => Promise<void>) | undefined
}

export interface EngineProcess {
  readonly child: ChildProcess
  /** The process in the container. */
  readonly pid: number
  readonly exited: ReturnType<typeof exitOf>
  resize(width: number, height: number): void
}

const startTimeoutMs = 120_000

/** Resolves when the process runs in the container. Its output waits in the pipes until it is read. */
export async function startEngine(host: Host, run: EngineRun): Promise<EngineProcess> {
  const { command, directory, group, stdin, tty, mounting, beforeEngine } = run
  if (tty && !findTool('script')) throw new Error('a terminal needs the program "script" from util-linux, which is not installed')
  const needsHolder = tty && command[0] === 'crun'
  const engine = [
    ...(needsHolder ? [startHolder(directory)] : []),
    ...inheritedSettings(run),
    ...run.appArmor,
    `exec ${shellWords(command)}`,
  ].join(' && ')
  // The engine creates the container's terminal and relays it to its own. Node cannot create one, and script(1) can.
  const last = tty ? `exec script -qefc ${quoted(`stty raw -echo -onlcr && ${engine}`)} /dev/null` : engine
  const script = [...(mounting ?? []), ...(beforeEngine ? ['kill -STOP $$'] : []), last].join('\n')
  const argv = [...(mounting ? ['unshare', '-m', '--propagation', 'unchanged'] : []), '/bin/sh', '-ec', script]
  const child = await spawnWithPipes(argv, { stdin: stdin || tty, env: engineEnvironment, cwd: '/', detached: true })
  if (tty && command[0] === 'runc' && child.stdout) child.stdout = withCarriageReturns(child.stdout)
  const exited = exitOf(child)
  if (beforeEngine) await whileStopped(child, beforeEngine)
  const pid = await untilStarted(child, directory)
  if (pid === undefined) {
    const output = await Promise.all([child.stderr?.toArray(), child.stdout?.toArray()])
    const cause = group?.hasKilled() ? 'container init was OOM-killed (memory limit too low?)' : readErrors(directory)
    throw new Error(cause || errorsIn(output.flat().join('').trim()) || `${command[0]} exited with code ${(await exited).code}`)
  }
  const enginePid = tty && child.pid ? descendants(child.pid)[0] : child.pid
  if (enginePid && isRunning(child)) void moveEngine(host, enginePid)
  const holder = needsHolder ? readHolder(directory) : undefined
  if (holder) void releaseHolder(holder, pid, () => isRunning(child))
  return { child, pid, exited, resize: (width, height) => resizeTerminals(child, holder?.pid, width, height) }
}

/** Shell commands that set what the engine's child must inherit. */
function inheritedSettings({ group, container }: EngineRun): string[] {
  const files = (container ? group?.joiningBeside(container.pid) : group?.joining) ?? []
  const score = container ? [`echo ${container.oomScoreAdj} > /proc/self/oom_score_adj`] : []
  return [...score, ...files.map((file) => `echo 0 > ${quoted(file)}`)]
}

export const isRunning = (child: ChildProcess): boolean => child.exitCode === null && child.signalCode === null

/** Waits until the shell has stopped itself, and lets it continue after the action. */
async function whileStopped(shell: ChildProcess, action: (pid: number) => Promise<void>): Promise<void> {
  const { pid } = shell
  if (pid === undefined) return
  for (const deadline = performance.now() + startTimeoutMs; isRunning(shell) && statusOf(pid, 'State') !== 'T'; await sleep(3))
    if (performance.now() > deadline) killTree(pid)
  if (isRunning(shell)) await action(pid).finally(() => shell.kill('SIGCONT'))
}

async function untilStarted(child: ChildProcess, directory: string): Promise<number | undefined> {
  const startedAt = performance.now()
  for (;;) {
    const pid = readPid(directory)
    if (pid !== undefined || !isRunning(child)) return pid
    const elapsedMs = performance.now() - startedAt
    if (elapsedMs > startTimeoutMs && child.pid) killTree(child.pid)
    await sleep(Math.min(3 + elapsedMs / 10, 100))
  }
}

/** Sets the size of the engine's terminal and of the container's, because older versions of crun do not pass it on. */
function resizeTerminals(script: ChildProcess, holder: number | undefined, width: number, height: number): void {
  if (!script.pid || !isRunning(script)) return
  // Synchronous, so that the size is set before the input that follows it is delivered.
  const onTerminals = descendants(script.pid).filter((pid) => pid !== holder)
  for (const pid of onTerminals.slice(0, 2))
    spawnSync('stty', ['-F', `/proc/${pid}/fd/0`, 'rows', String(height), 'cols', String(width)], { stdio: 'ignore', timeout: 2000 })
}
