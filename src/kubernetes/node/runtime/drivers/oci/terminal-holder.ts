/**
 * crun stops relaying a terminal as soon as it has no child left, and so drops the output of a process that exits at once. A sleeping
 * second child keeps it relaying until it has reaped the process and copied the remaining output.
 */
import { existsSync, readFileSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { send } from '../processes.js'
import { quoted } from '../shell.js'
import { statusOf } from './tracer/procfs.js'

export interface Holder {
  readonly pid: number
  /** Its parent, crun. */
  readonly enginePid: number
}

const pollMsMax = 200
const pidFile = (directory: string): string => join(directory, 'holder-pid')

/** For the shell that will become crun. If crun fails, the holder gets SIGHUP when the terminal closes. */
export const startHolder = (directory: string): string =>
  `{ sleep 2147483647 >/dev/null 2>&1 & echo $! $$ > ${quoted(pidFile(directory))}; }`

export function readHolder(directory: string): Holder {
  const [pid, enginePid] = readFileSync(pidFile(directory), 'utf8').split(' ')
  return { pid: Number(pid), enginePid: Number(enginePid) }
}

/** Ends the holder once the container's process `pid` is gone and crun has copied its output. */
export async function releaseHolder(holder: Holder, pid: number, isEngineRunning: () => boolean): Promise<void> {
  const waitWhile = async (condition: () => boolean) => {
    for (let waitMs = 1; isEngineRunning() && condition(); waitMs = Math.min(waitMs + 5, pollMsMax)) await sleep(waitMs)
  }
  await waitWhile(() => existsSync(`/proc/${pid}`))
  // crun may have reaped the process without having read the terminal yet. Each turn of its event loop copies the waiting output and takes
  // at most one signal, so it has completed a turn when it has taken two. SIGCHLD only makes it look for children that have exited.
  for (let taken = 0; taken < 2 && isEngineRunning(); taken++) {
    send(holder.enginePid, 'SIGCHLD')
    await waitWhile(() => isSigchldPending(holder.enginePid))
  }
  if (isEngineRunning()) send(holder.pid, 'SIGKILL')
}

function isSigchldPending(pid: number): boolean {
  const pending = BigInt(`0x${statusOf(pid, 'ShdPnd') ?? 0}`)
  return (pending & (1n << BigInt(constants.signals.SIGCHLD - 1))) !== 0n
}
