/**
 * Runs the user's mock or emulator of a service outside the cluster, such as a cloud API. Each start has a new port and an empty folder.
 */
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { probePort } from '../../../../cluster/threads/drivers/port.js'
import {
  isListening,
  kubeconfigBeside,
  prepareServer,
  type RunningCommand,
  startCommand,
} from '../../../../cluster/threads/stand-ins/drivers/server.js'
import { formatDuration } from '../../../../faults/verdicts/duration.js'
import { isRunnable } from '../process.js'

const pollMs = 20
const closeMsMax = 5_000
/** The ports of the services of all parallel clusters. Until a service listens, the kernel could offer its port to another service. */
const takenPorts = new Set<number>()

async function takePort(): Promise<number> {
  for (;;) {
    const port = await probePort('127.0.0.1', 0, { reserves: false })
    if (takenPorts.size < takenPorts.add(port).size) return port
  }
}

export class ServiceCommand {
  /** Undefined unless the service is running and has listened. */
  port: number | undefined
  /** The error message, if the service exited by itself. */
  failure: string | undefined
  readonly #words: readonly string[]
  readonly #timeoutMs: number
  #started: { readonly command: RunningCommand; readonly port: number; readonly folder: string } | undefined

  constructor(words: readonly string[], timeoutMs: number) {
    this.#words = words
    this.#timeoutMs = timeoutMs
  }

  /** Resolves when the new service accepts connections. */
  async restart(signal: AbortSignal): Promise<void> {
    await this.stop()
    const port = await takePort()
    const folder = mkdtempSync(join(tmpdir(), 'hunt-service-'))
    let command: RunningCommand
    try {
      const prepared = await prepareServer(this.#words, { port, folder, cwd: '.', env: { PORT: String(port) } })
      signal.throwIfAborted()
      command = startCommand(prepared)
    } catch (error) {
      await removeFiles(folder)
      throw error
    }
    this.#started = { command, port, folder }
    this.failure = undefined
    void command.exit.then(({ message }) => {
      if (this.#started?.command !== command) return
      this.port = undefined
      this.failure = `The service command must keep running, but ${message.trim()}`
    })
    const deadline = performance.now() + this.#timeoutMs
    while (!this.failure && !(await isListening(port))) {
      if (performance.now() > deadline) {
        const problem = `did not listen on 127.0.0.1:${port} within ${formatDuration(this.#timeoutMs)} (--reset-timeout)`
        throw new Error(`The service command ${problem}. It must use {port} or $PORT.\n${command.lastErrors()}`.trim())
      }
      await sleep(pollMs, undefined, { signal })
    }
    if (this.failure) throw new Error(this.failure)
    this.port = port
  }

  isComputing(): boolean {
    const pid = this.#started?.command.child.pid
    return this.port !== undefined && pid !== undefined && isRunnable(String(pid))
  }

  /** Kills the service. Rejects if a server still listens on its port, because every run would then leave one behind. */
  async stop(): Promise<void> {
    const started = this.#started
    this.#started = this.port = undefined
    if (!started) return
    const { command, port, folder } = started
    command.kill()
    await command.exit
    command.child.stderr.destroy()
    await removeFiles(folder)
    for (const deadline = performance.now() + closeMsMax; await isListening(port); await sleep(pollMs))
      if (performance.now() > deadline)
        throw new Error(`A server still listens on 127.0.0.1:${port} after the service command was killed. Run it in the foreground`)
    takenPorts.delete(port)
  }
}

async function removeFiles(folder: string): Promise<void> {
  for (const path of [folder, kubeconfigBeside(folder)]) await rm(path, { recursive: true, force: true, maxRetries: 3 })
}
