/** Runs a stand-in's command in a process group that cannot outlive Troupe. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'

/** Descriptor 3 closes however this process dies. */
const script = '{ trap "" HUP INT TERM; read _ <&3; kill -s KILL 0; } > /dev/null 2>&1 & exec "$@" 3<&-'
const outputLengthMax = 2_000
/** A descendant that left the group can hold the output pipes open. */
const drainMs = 500

export interface RunningCommand {
  readonly child: ChildProcessWithoutNullStreams
  /** `code` is null after a signal. `message` ends with the last error output. */
  readonly exit: Promise<{ readonly code: number | null; readonly message: string }>
  lastErrors(): string
  kill(): void
}

export function startCommand(words: readonly string[], cwd: string, env: Readonly<Record<string, string>> = {}): RunningCommand {
  const options = { cwd, env: { ...process.env, ...env }, detached: true }
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...words], { ...options, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] })
  const kill = (): void => void child.stdio[3]?.destroy()
  let errors = ''
  child.stdin.on('error', () => {})
  child.stderr.on('data', (chunk) => (errors = (errors + chunk).slice(-outputLengthMax)))
  const exit: RunningCommand['exit'] = new Promise((resolve) => {
    child.once('error', (error) => resolve({ code: null, message: `could not be run: ${error.message}` }))
    child.once('exit', (code, signal) => {
      const end = (): void => resolve({ code, message: `${signal ? `was ended by ${signal}` : `exited with code ${code}`}\n${errors}` })
      kill()
      child.once('close', end)
      setTimeout(end, drainMs).unref()
    })
  })
  return { child, exit, kill, lastErrors: () => errors }
}
