/** Signals go to the whole process group, because a command is often a wrapper such as `go run` or `npm start`. */
export function signalGroup(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-pid, signal)
  } catch (error) {
    // macOS reports EPERM for a group of zombies.
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}

export function setSuspended(pid: number, suspended: boolean): void {
  signalGroup(pid, suspended ? 'SIGSTOP' : 'SIGCONT')
}
