/** Runs a stand-in's command without any cluster, in a process group that cannot outlive Troupe. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { CommandGuard, withoutOtherClusters } from '../../../../base/machine/command-guard.js'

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

export interface PreparedCommand {
  readonly argv: readonly string[]
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
}

/**
 * Without a file that exists, a client falls back to ~/.kube/config, and without a current context to localhost:8080. The context is not
 * defined, so a client fails with its name.
 */
const noCluster = JSON.stringify({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'none, because Troupe gives this command no cluster. To use one, start the command with env KUBECONFIG=FILE',
})

/** A guard runs kubectl and helm once, and commands start often. */
const guards = new Map<string, CommandGuard>()

/** Keeps the command away from the user's clusters. `kubeconfig` is a file to create. Rejects with code 'StandInFailed'. */
export async function prepareCommand(words: readonly string[], cwd: string, kubeconfig: string): Promise<PreparedCommand> {
  const env = withoutOtherClusters(process.env)
  const key = JSON.stringify([cwd, env['PATH']])
  const guard = guards.get(key) ?? new CommandGuard({ env, cwd, code: 'StandInFailed' })
  guards.set(key, guard)
  const guarded = await guard.prepare(words)
  await writeFile(kubeconfig, noCluster, { mode: 0o600 })
  const { argv, variables } = guarded(kubeconfig)
  return { argv, cwd, env: { ...env, ...variables } }
}

export function startCommand({ argv, cwd, env }: PreparedCommand): RunningCommand {
  const options = { cwd, env, detached: true }
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...argv], { ...options, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] })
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
