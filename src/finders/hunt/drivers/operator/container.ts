/** Finds a container's process in /proc, so that a fault can signal it at an exact moment. The owner of a rootless cluster may do that too. */
import { readdirSync, readFileSync } from 'node:fs'
import type { ContainerProcess } from '../../ports.js'
import { isRunnable, isStarved } from '../process.js'
import { setSuspended } from '../signals.js'

const pollMs = 10
const listenState = '0A'

/** Empty if the process has ended. */
function read(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return ''
  }
}

/** The fields of /proc/PID/stat after the command's name: the state first, then the parent. */
const statOf = (pid: string): string[] =>
  read(pid, 'stat')
    .replace(/^.*\) /s, '')
    .split(' ')

/** The runtime keeps `crun run ... ID` or `runc run ... ID` as the parent of each container. */
export function findContainer(id: string): ContainerProcess | undefined {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  const engines = pids.filter((pid) => new RegExp(`\0--bundle=[^\0]*\0${id}\0$`).test(read(pid, 'cmdline')))
  const pid = engines.length > 0 ? pids.find((one) => engines.includes(statOf(one)[1] ?? '')) : undefined
  if (!pid) return undefined
  // The start time tells it from a later process with the same pid.
  const startTime = statOf(pid)[19]
  const isAlive = (): boolean => startTime !== undefined && statOf(pid)[19] === startTime
  return {
    pid: Number(pid),
    kill() {
      try {
        if (isAlive()) process.kill(Number(pid), 'SIGKILL')
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
      }
    },
    setSuspended: (suspended) => void (isAlive() && setSuspended(Number(pid), suspended)),
    isRunnable: () => isRunnable(pid),
    isStarved: () => isStarved(pid),
    isListening: (port) =>
      `${read(pid, 'net/tcp')}${read(pid, 'net/tcp6')}`.split('\n').some((line) => {
        const [, local = '', , state] = line.trim().split(/\s+/)
        return state === listenState && Number.parseInt(local.split(':')[1] ?? '', 16) === port
      }),
    ended: new Promise((resolve) => {
      const poll = (): void => void (isAlive() ? setTimeout(poll, pollMs) : resolve())
      poll()
    }),
  }
}
