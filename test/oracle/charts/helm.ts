/** Runs a Helm program, isolated from the user's kubeconfig and Helm settings, and observes whether it is waiting. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { devNull } from 'node:os'
import { basename, resolve } from 'node:path'
import { createInterface } from 'node:readline'

export interface Helm {
  /** The version, such as 'v3.19.0'. */
  readonly name: string
  readonly path: string
}

/** The default release name of Troupe's check, so that objects have the same names in the check and on the live cluster. */
export const releaseName = 'release-name'

const debugLine = /\[debug\]|level=DEBUG/
const waitingLine = /^ready\.go|beginning wait|Watching for changes|Jobs active|Pod \S+ (pending|running)|waiting for resource/
const timestamp = /\d{4}-\d\d-\d\d.*?\[debug\]/

export const helmOutput = (path: string, args: string[]): string =>
  execFileSync(path, args, { env: { KUBECONFIG: devNull }, encoding: 'utf8', stdio: 'pipe', maxBuffer: 2 ** 26 })

export function helmAt(program: string): Helm {
  const path = resolve(program)
  if (basename(path) !== 'helm') throw new Error(`--helm must be the path of a file named helm, not "${program}"`)
  return { path, name: helmOutput(path, ['version', '--short']).trim().split('+')[0] }
}

/** Whether all threads of the process sleep. A thread that waits for a CPU or a disk does not count as asleep. */
function isAsleep(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).every((id) => readFileSync(`/proc/${pid}/task/${id}/stat`, 'utf8').includes(') S '))
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(error.code)) return false
    throw error
  }
}

export type RunningHelm = ReturnType<typeof startHelm>

export function startHelm(helm: Helm, args: string[], kubeconfig: string, home: string) {
  const env = { KUBECONFIG: kubeconfig, HOME: home, GOGC: '400' }
  const child = spawn(helm.path, [...args, '--debug'], { env, stdio: ['ignore', 'ignore', 'pipe'] })
  const lines: string[] = []
  createInterface(child.stderr).on('line', (line) => lines.push(line.replace(timestamp, '[debug]')))
  const closed = once(child, 'close')
  const lastStep = () => lines.findLast((line) => debugLine.test(line)) ?? ''
  return {
    lines,
    lastStep,
    hasExited: () => child.exitCode !== null || child.signalCode !== null,
    isWaiting: () => waitingLine.test(lastStep()) && isAsleep(child.pid),
    /** Resolves with the exit code, or with null if Helm was killed. */
    async stop(): Promise<number | null> {
      child.kill('SIGKILL')
      return (await closed)[0]
    },
  }
}
