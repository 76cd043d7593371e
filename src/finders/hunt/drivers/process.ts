/** Runs a user's command in a process group of its own. */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { withoutOtherClusters } from '../../../base/machine/command-guard.js'
import { spawnProblem } from '../../../base/machine/host-tools.js'
import { startReaper } from '../../../base/machine/reaper.js'
import type { ProcessOptions, RunningProcess } from '../ports.js'
import { setSuspended, signalGroup } from './signals.js'

/** A descendant that left the group can hold the output pipes open. */
export const drainMs = 500

type Exit = Awaited<RunningProcess['exit']>

export const notRun = (program: string, error: unknown): Exit => ({
  ok: false,
  message: `could not be run: ${spawnProblem(program, error)}`,
})

export const exitOf = (code: number | null, signal: string | null): Exit => ({
  ok: code === 0,
  message: signal ? `was ended by ${signal}` : `exited with code ${code}`,
})

export function startProcess([program = '', ...args]: readonly string[], { env, onOutput }: ProcessOptions): RunningProcess {
  const inherited = withoutOtherClusters(process.env)
  let child: ChildProcessByStdio<null, Readable, Readable>
  try {
    child = spawn(program, args, { env: { ...inherited, ...env }, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  } catch (error) {
    // Node throws some spawn errors at once.
    const exit = Promise.resolve(notRun(program, error))
    return { pid: undefined, kill() {}, setSuspended() {}, isRunnable: () => false, isStarved: () => false, exit }
  }
  const { pid } = child
  const reaper = pid === undefined ? undefined : startReaper(-pid)
  let hasExited = false
  const kill = (): void => {
    if (pid !== undefined && !hasExited) signalGroup(pid, 'SIGKILL')
  }
  for (const stream of [child.stdout, child.stderr]) void readLines(stream, onOutput)
  child.once('exit', () => {
    kill()
    hasExited = true
    reaper?.kill('SIGKILL')
    for (const stream of [child.stdout, child.stderr]) setTimeout(() => stream.destroy(), drainMs).unref()
  })
  return {
    pid,
    kill,
    setSuspended: (suspended) => void (pid !== undefined && !hasExited && setSuspended(pid, suspended)),
    isRunnable: () => pid !== undefined && !hasExited && isRunnable(String(pid)),
    isStarved: () => pid !== undefined && !hasExited && isStarved(String(pid)),
    exit: new Promise((resolve) => {
      child.once('error', (error) => resolve(notRun(program, error)))
      child.once('close', (code, signal) => resolve(exitOf(code, signal)))
    }),
  }
}

/** Longer lines are cut. Resolves when the stream has closed. */
export function readLines(stream: Readable, onOutput: (lines: readonly string[]) => void, lineLengthMax = 2_000): Promise<void> {
  let rest = ''
  stream.setEncoding('utf8').on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n').map((line) => line.slice(0, lineLengthMax))
    rest = lines.pop() ?? ''
    if (lines.length > 0) onOutput(lines)
  })
  stream.on('end', () => rest && onOutput([rest]))
  return new Promise((resolve) => stream.once('close', resolve))
}

const procBuffer = Buffer.alloc(4096)

/** The first page. readFileSync() would allocate a buffer and make two more system calls, a thousand times a second. */
function readProcFile(path: string): string {
  const file = openSync(path, 'r')
  try {
    return procBuffer.toString('latin1', 0, readSync(file, procBuffer))
  } finally {
    closeSync(file)
  }
}

/** One /proc file of each thread of a process and its descendants. Threads that end meanwhile are left out. */
function readThreads(pid: string, file: string): string[] {
  const orNone = (read: () => string[]): string[] => {
    try {
      return read()
    } catch {
      return []
    }
  }
  return orNone(() => readdirSync(`/proc/${pid}/task`)).flatMap((task) => {
    const read = (name: string): string[] => orNone(() => [readProcFile(`/proc/${pid}/task/${task}/${name}`)])
    const children = read('children').join().match(/\d+/g) ?? []
    return [...read(file), ...children.flatMap((child) => readThreads(child, file))]
  })
}

export const descendantsOf = (pid: string): string[] => readThreads(pid, 'children').join().match(/\d+/g) ?? []

export const isRunnable = (pid: string): boolean => readThreads(pid, 'stat').some((stat) => /\) [RD] [^)]*$/.test(stat))

export function isStarved(pid: string): boolean {
  const times = readThreads(pid, 'schedstat').map((line) => line.split(' ').map(Number))
  return times.reduce((sum, [ran = 0, queued = 0]) => sum + queued - ran, 0) > 0
}
