/** Runs commands in a network namespace that another process has made. */
import { spawn } from 'node:child_process'
import type { Loopback } from '../../ports.js'
import { countFailures } from './failed-connections.js'
import { inside, isRoot, run, tool, untilEntered } from './namespace.js'

export const nothing = ['/bin/sh', '-c', ':']

/** A second user namespace gives the command the user's own ids back. */
export const asUser = (): string[] =>
  isRoot() ? [] : [tool('unshare'), `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`, '--']

/** Uses the namespace that a process has bound at /proc/PID/root/PATH. Without root, it belongs to that process's user namespace. */
export async function enterLoopback(path: string): Promise<Loopback> {
  const user = isRoot() ? [] : [`--user=${path.replace(/\/root\/.*/s, '/ns/user')}`, '--preserve-credentials']
  const holder = spawn(tool('nsenter'), [`--net=${path}`, ...user, '/bin/sh', '-c', 'echo && read _'], { detached: true, env: {} })
  const close = (): void => void holder.kill('SIGKILL')
  try {
    await untilEntered(holder)
    const prefix = [...inside(holder), ...asUser()]
    await run([...prefix, ...nothing])
    return { prefix, failedConnections: await countFailures(holder, false), close }
  } catch (error) {
    close()
    throw error
  }
}
