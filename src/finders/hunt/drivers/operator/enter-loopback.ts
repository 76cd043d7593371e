/** Runs commands in a network namespace that another process has made. */
import { spawn } from 'node:child_process'
import type { Loopback } from '../../ports.js'
import { countFailures } from './failed-connections.js'
import { inside, isRoot, run, tool, untilEntered } from './namespace.js'

export const nothing = ['/bin/sh', '-c', ':']

/** Returns a command prefix that opens a nested user namespace, in which the command has the user's own uid and gid again. */
export const asUser = (): string[] =>
  isRoot() ? [] : [tool('unshare'), `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`, '--']

/**
 * Enters the network namespace that a process has bound at `path`, which is /proc/PID/root/PATH. Without root, that process's user
 * namespace is entered too, because it owns the network namespace.
 */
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
