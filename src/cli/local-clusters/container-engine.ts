/** Runs the `docker` or `podman` command. Troupe uses only the options that both have. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Readable } from 'node:stream'
import { CodedError, messageOf } from '../../base/errors.js'
import { isNotInstalled } from '../../base/machine/host-tools.js'
import type { ContainerOptions } from '../../cluster/config/cluster-options.js'

export type Engine = ContainerOptions['engine']

export interface RunOptions {
  readonly cwd?: string
  /** Added to this process's variables. */
  readonly env?: NodeJS.ProcessEnv
  readonly input?: AsyncIterable<Uint8Array>
  readonly signal?: AbortSignal | undefined
  /** Also copy its output to stderr. */
  readonly echo?: boolean
}

const errorLinesMax = 12

/** Resolves with its standard output. Throws 'RuntimeUnavailable' with the end of its error output, or 'Aborted'. */
export async function runEngine(engine: Engine, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const { cwd, echo, signal } = options
  // The container must have the engine's own architecture: crun does not start under emulation.
  const env = { ...process.env, ...options.env, DOCKER_DEFAULT_PLATFORM: undefined }
  const input = Readable.from(options.input ?? [])
  const output = { stdout: '', stderr: '' }
  const run = async (): Promise<unknown[]> => {
    const child = spawn(engine, args, { cwd, env, signal, windowsHide: true })
    // An engine that stops reading reports why by itself.
    input.on('error', () => child.stdin.destroy()).pipe(child.stdin.on('error', () => {}))
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => {
        output[name] += text
        if (echo) process.stderr.write(text)
      })
    return once(child, 'close').finally(() => input.destroy())
  }
  const [code] = await run().catch((cause: NodeJS.ErrnoException) => {
    if (signal?.aborted) return []
    const problem = isNotInstalled(engine, cause) ? 'it is not installed, or not on the PATH' : messageOf(cause)
    throw new CodedError('RuntimeUnavailable', `Cannot run ${engine}: ${problem}`, { cause })
  })
  if (signal?.aborted) throw new CodedError('Aborted', 'Cannot start the cluster: aborted')
  if (input.errored) throw new CodedError('FileUnusable', `Cannot send files to ${engine}: ${messageOf(input.errored)}`)
  if (code === 0) return output.stdout
  const lines = (echo ? '' : output.stderr).trim().split('\n').slice(-errorLinesMax)
  throw new CodedError('RuntimeUnavailable', `"${engine} ${args[0]}" failed: ${lines.join('\n') || `exit code ${code}`}`)
}

/** Also the first check of whether the engine works. */
export async function volumesOf(engine: Engine, signal?: AbortSignal): Promise<string[]> {
  const text = await runEngine(engine, ['volume', 'ls', '--quiet'], { signal }).catch((error: CodedError) => {
    if (error.code === 'Aborted' || error.cause) throw error
    const hint = engine === 'docker' ? 'Check that Docker is running' : 'On macOS and Windows, run "podman machine start"'
    throw new CodedError('RuntimeUnavailable', `Cannot reach ${engine}. ${hint}. ${error.message}`)
  })
  return text.split(/\s+/)
}

/** Waits until the container is gone. It may be running, be in the middle of its own removal, or not exist. */
export async function removeContainer(engine: Engine, name: string): Promise<void> {
  const exists = async (): Promise<boolean> =>
    (await runEngine(engine, ['ps', '--all', '--format', '{{.Names}}'])).split(/\s+/).includes(name)
  for (let attemptsLeft = 20; await exists(); attemptsLeft--)
    await runEngine(engine, ['rm', '--force', '--volumes', name]).catch(async (error: unknown) => {
      if (attemptsLeft === 0) throw error
      await new Promise((resolve) => setTimeout(resolve, 500))
    })
}
