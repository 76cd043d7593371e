/** Ends a child process when this process dies, even by SIGKILL. */
import { spawn } from 'node:child_process'

/**
 * Starts a shell that kills `pid`, or the process group of a negative `pid`, when its input closes. Kill the shell once its target has
 * exited, because the number can then be used again. Without /bin/sh it does nothing: Windows ends a process's children itself.
 */
export function startReaper(pid: number): { kill(signal: NodeJS.Signals): unknown } {
  const args = ['-c', 'read _; kill -s KILL -- "$1"', 'sh', String(pid)]
  return spawn('/bin/sh', args, { detached: true, stdio: ['pipe', 'ignore', 'ignore'] }).on('error', () => {})
}
