/** The runtime server's handle on one tracer (main.ts). */

import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { pnpFlags } from '../../../../../../base/node-flags.js'
import type { TracerMessage, TracerRequest } from './messages.js'

const requestTimeoutMs = 25_000

export interface TracerOptions {
  /** Whether an earlier tracer may have left clocks changed. */
  readonly restoresClocks?: boolean
  readonly onMessage?: (message: TracerMessage) => void
  /** Not called after stop(). */
  readonly onCrash?: (reason: string) => void
}

export class TracerProcess {
  readonly #child: ChildProcess
  /** Resolves with how it ended. */
  readonly #ended: Promise<string>
  #onDone: ((error: string | undefined) => void) | undefined
  #isStopping = false

  constructor({ restoresClocks, onMessage, onCrash }: TracerOptions = {}) {
    const program = fileURLToPath(new URL('./main.js', import.meta.url))
    const args = [
      '--v8-pool-size=1',
      '--max-semi-space-size=2',
      ...pnpFlags(process),
      program,
      ...(restoresClocks ? ['--restore-clocks'] : []),
    ]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'], env: { PATH: process.env['PATH'] } })
    let stderr = ''
    child.stderr?.on('data', (chunk: Buffer) => (stderr = `${stderr}${chunk}`.slice(-4096)))
    child.on('message', (message: TracerMessage) => (message.type === 'done' ? this.#onDone?.(message.error) : onMessage?.(message)))
    this.#child = child
    this.#ended = new Promise((resolve) => {
      child.on('error', (error) => resolve(`cannot run the tracer: ${error.message}`))
      child.on('close', (code, signal) =>
        resolve(
          signal ? `the tracer was killed by ${signal}` : `the tracer failed: ${/^\w*Error.*/m.exec(stderr)?.[0] ?? `exit code ${code}`}`,
        ),
      )
    })
    void this.#ended.then((reason) => this.#isStopping || onCrash?.(reason))
  }

  /** One at a time. A tracer that does not respond is killed, so that it cannot keep a thread stopped. */
  async request(request: TracerRequest): Promise<void> {
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), requestTimeoutMs)
    const done = new Promise<string | undefined>((resolve) => (this.#onDone = resolve))
    // If it cannot be sent, the tracer has ended.
    this.#child.send?.(request, () => {})
    const error = await Promise.race([done, this.#ended])
    clearTimeout(timer)
    if (error !== undefined) throw new Error(error)
  }

  /** Resolves when its threads are detached. */
  async stop(): Promise<void> {
    this.#isStopping = true
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), requestTimeoutMs)
    this.#child.send?.({ type: 'exit' } satisfies TracerRequest, () => {})
    await this.#ended
    clearTimeout(timer)
  }
}
