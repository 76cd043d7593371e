/** Runs the server process of a stand-in. It can fail at any time, so failures are recorded with recordFailure() and not thrown. */
import { mkdir, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import type { StandIn, StandInsConfig } from '../../../../kubernetes/node/stand-ins/config.js'
import {
  type PreparedCommand,
  prepareCommand,
  type RunningCommand,
  startCommand,
} from '../../../../kubernetes/node/stand-ins/drivers/command.js'
import { readFailure, recordFailure } from '../../../../kubernetes/node/stand-ins/drivers/record.js'

export { type RunningCommand, startCommand }

const pollMs = 50
const startSecondsDefault = 120
/** A command prefix that sends standard output to standard error. Many servers log their errors to standard output. */
const mergingOutput = ['/bin/sh', '-c', 'exec "$@" >&2', 'sh']

export function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  return new Promise<boolean>((resolve) => socket.once('connect', () => resolve(true)).on('error', () => resolve(false))).finally(() =>
    socket.destroy(),
  )
}

interface ServerPlace {
  readonly port: number
  readonly folder: string
  readonly cwd: string
  readonly env?: Readonly<Record<string, string>>
}

/** Replaces {port} and {dir}, except after a dollar sign, where they are a shell's variables. */
export async function prepareServer(words: readonly string[], { port, folder, cwd, env }: ServerPlace): Promise<PreparedCommand> {
  const filled = words.map((word) => word.replace(/(?<!\$)\{(port|dir)\}/g, (_, key) => (key === 'dir' ? folder : String(port))))
  const prepared = await prepareCommand(filled, cwd, kubeconfigBeside(folder))
  return { cwd, argv: [...mergingOutput, ...prepared.argv], env: { ...prepared.env, ...env } }
}

/** The file that prepareServer() creates. The server's folder must stay empty. */
export const kubeconfigBeside = (folder: string): string => `${folder}.kubeconfig`

export class ServerCommand {
  readonly port: number
  readonly #standIn: StandIn
  readonly #place: Omit<StandInsConfig, 'list'>
  #command: RunningCommand | undefined

  constructor(standIn: StandIn, port: number, place: Omit<StandInsConfig, 'list'>) {
    this.port = port
    this.#standIn = standIn
    this.#place = place
  }

  /** Starts the server with an empty folder, and waits until it listens or a stand-in has failed. */
  async restart(signal: AbortSignal): Promise<void> {
    const { name, command: words = [], startSeconds = startSecondsDefault } = this.#standIn
    const { directory, cwd } = this.#place
    const folder = `${directory}/${name}-${this.port}`
    const fail = (problem: string): void => recordFailure(directory, this.#standIn, problem)
    await this.stop()
    await rm(folder, { recursive: true, force: true, maxRetries: 3 })
    await mkdir(folder)
    const prepared = await prepareServer(words, { port: this.port, folder, cwd })
    signal.throwIfAborted()
    const command = startCommand(prepared)
    this.#command = command
    void command.exit.then(({ message }) => this.#command === command && fail(`must keep running, but ${message}`))
    const deadline = performance.now() + 1_000 * startSeconds
    while (!readFailure(directory) && !(await isListening(this.port))) {
      signal.throwIfAborted()
      if (performance.now() > deadline)
        fail(`did not listen on 127.0.0.1:${this.port} within ${startSeconds} s (startSeconds)\n${command.lastErrors()}`)
      await new Promise((resolve) => setTimeout(resolve, pollMs))
    }
  }

  async stop(): Promise<void> {
    const command = this.#command
    this.#command = undefined
    command?.kill()
    await command?.exit
    command?.child.stderr.destroy()
  }
}
