/**
 * crun stops relaying a terminal as soon as it has no child left, and so drops the output of a process that exits at once. A sleeping
 * second child keeps it relaying until the process has been reaped. By then the output is waiting, and crun copies it before it exits.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { send } from '../processes.js'
import { quoted } from '../shell.js'

const pollMsMax = 200
const pidFile = (directory: string): string => join(directory, 'holder-pid')

/** For the shell that will become crun. If crun fails, the holder gets SIGHUP when the terminal closes. */
export const startHolder = (directory: string): string => `{ sleep 2147483647 >/dev/null 2>&1 & echo $! > ${quoted(pidFile(directory))}; }`

export const readHolder = (directory: string): number => Number(readFileSync(pidFile(directory), 'utf8'))

/** Ends the holder once the container's process `pid` is gone. */
export async function releaseHolder(holder: number, pid: number, isEngineRunning: () => boolean): Promise<void> {
  for (let waitMs = 5; isEngineRunning() && existsSync(`/proc/${pid}`); waitMs = Math.min(waitMs + 5, pollMsMax)) await sleep(waitMs)
  if (isEngineRunning()) send(holder, 'SIGKILL')
}
