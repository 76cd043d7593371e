/** Operating-system processes of containers: finding, signalling and waiting for them. */
import type { ChildProcess } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { constants } from 'node:os'
import type { Readable, Writable } from 'node:stream'
import { listParents, needsPs } from '../../../../base/machine/process-table.js'

export interface ContainerProcess {
  readonly stdin: Writable | undefined
  readonly stdout: Readable
  readonly stderr: Readable | undefined
  /** Resolves when the program runs; rejects with the reason it could not be started. */
  readonly started: Promise<void>
  /** Resolves with the exit code (128 + n for a signal) once the process has ended and its output is read. */
  readonly exited: Promise<{ readonly code: number; readonly signal?: number }>
  /** The container's first process as this server sees it. */
  init(): number | undefined
  signal(signal: NodeJS.Signals): void
  kill(): void
}

/** What a container may do as root when nothing else is said: the set Docker and containerd give. */
export const defaultCapabilities = [
  'chown',
  'dac_override',
  'fsetid',
  'fowner',
  'mknod',
  'net_raw',
  'setgid',
  'setuid',
  'setfcap',
  'setpcap',
  'net_bind_service',
  'sys_chroot',
  'kill',
  'audit_write',
]

/** Kills a process and all its descendants, wherever they have moved. */
export function killTree(pid: number): void {
  for (const each of [...descendants(pid), pid]) send(each, 'SIGKILL')
}

/** Descendants of a process, parents before children. */
export function descendants(pid: number): number[] {
  const found: number[] = []
  const table = needsPs() ? listParents() : undefined
  const visit = (parent: number) => {
    for (const child of table?.filter((one) => one.parent === parent).map((one) => one.pid) ?? childrenOf(parent)) {
      found.push(child)
      visit(child)
    }
  }
  visit(pid)
  return found
}

function childrenOf(pid: number): number[] {
  try {
    return readdirSync(`/proc/${pid}/task`).flatMap((task) =>
      readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' ').filter(Boolean).map(Number),
    )
  } catch {
    return []
  }
}

/** The end of the process and of its output; output held open by a stray descendant is waited for a moment only. */
export function exitOf(child: ChildProcess): Promise<{ code: number; signal?: number }> {
  return new Promise((resolve) => {
    let ended = false
    const end = (code: number, signal?: number) => {
      if (!ended) resolve({ code, ...(signal === undefined ? {} : { signal }) })
      ended = true
    }
    child.once('error', () => end(128))
    const exited = (code: number | null, signal: NodeJS.Signals | null) => {
      const number = signal ? constants.signals[signal] : undefined
      const finish = () => (number === undefined ? end(code ?? 0) : end(128 + number, number))
      void outputClosed(child).then(finish)
      // setImmediate lets a busy event loop read the pipes once more.
      setTimeout(() => setImmediate(finish), 300)
    }
    if (child.exitCode === null && child.signalCode === null) child.once('exit', exited)
    else exited(child.exitCode, child.signalCode)
  })
}

/** Resolves when the child's output has been read to its end. */
export function outputClosed({ stdout, stderr }: ChildProcess): Promise<unknown> {
  return Promise.all([stdout, stderr].map((stream) => stream && !stream.closed && new Promise((resolve) => stream.once('close', resolve))))
}

/** Undefined when the process or group has gone meanwhile. */
export function attempt<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

export function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {}
}
