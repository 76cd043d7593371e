/** A running container as the container table sees it: signals, exit, and processes that its first process leaves behind. */
import { closeSync, existsSync, openSync, readdirSync, readlinkSync } from 'node:fs'
import { constants } from 'node:os'
import type { Readable } from 'node:stream'
import { type ContainerGroup, membersOf } from '../cgroups.js'
import { attempt, type ContainerProcess, send } from '../processes.js'
import { type EngineProcess, isRunning } from './engine.js'

/** The number of a stop signal as pods and images spell it: SIGQUIT, quit, 3 or SIGRTMIN+3. */
export function signalNumber(signal: string): number {
  const name = signal.toUpperCase().replace(/^SIG/, '')
  const [, end, offset = 0] = /^RT(MIN|MAX)([+-]\d+)?$/.exec(name) ?? []
  const named = constants.signals[`SIG${name === 'CLD' ? 'CHLD' : name}` as NodeJS.Signals]
  const number = end ? (end === 'MIN' ? 34 : 64) + Number(offset) : (named ?? Number(name))
  if (!Number.isInteger(number) || number < 1 || number > 64) throw new Error(`invalid stop signal "${signal}"`)
  return number
}

/**
 * In a shared PID namespace the kernel does not kill a container's other processes when the first one exits. They are found by control
 * group, or else by mount namespace. Holding the namespace open keeps its id from being reused.
 */
function killLeftoversOnExit({ child, pid }: EngineProcess, group: ContainerGroup | undefined): void {
  const held = group ? undefined : attempt(() => openSync(`/proc/${pid}/ns/mnt`, 'r'))
  const namespace = held === undefined ? '' : readlinkSync(`/proc/self/fd/${held}`)
  const namespaceOf = (member: number | string | undefined) => attempt(() => readlinkSync(`/proc/${member}/ns/mnt`))
  const kill = () => {
    const engine = namespaceOf(child.pid)
    const members = group
      ? group.mounts.slice(0, 1).flatMap(({ hostPath }) => membersOf(hostPath))
      : readdirSync('/proc').filter((name) => namespaceOf(name) === namespace)
    for (const member of members) if (Number(member) > 0 && namespaceOf(member) !== engine) send(Number(member), 'SIGKILL')
  }
  // runc does not exit while a leftover process holds the container's output open.
  const timer = setInterval(() => existsSync(`/proc/${pid}`) || kill(), 500)
  const finish = () => {
    clearInterval(timer)
    kill()
    if (held !== undefined) closeSync(held)
  }
  if (isRunning(child)) child.once('exit', finish)
  else finish()
}

export function containerProcess(engine: EngineProcess, sharesPids: boolean, group: ContainerGroup | undefined): ContainerProcess {
  const { child, pid, exited } = engine
  const signal = (name: string) => void (isRunning(child) && attempt(() => process.kill(pid, signalNumber(name))))
  if (sharesPids) killLeftoversOnExit(engine, group)
  // The engine itself was killed, perhaps by the OOM killer. The container must not run on unobserved.
  child.once('exit', (_, killedBy) => killedBy && send(pid, 'SIGKILL'))
  return {
    stdin: child.stdin ?? undefined,
    stdout: child.stdout as Readable,
    stderr: child.stderr as Readable,
    started: Promise.resolve(),
    exited,
    init: () => pid,
    signal,
    kill: () => signal('SIGKILL'),
  }
}
