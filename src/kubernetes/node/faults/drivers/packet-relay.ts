/** Starts and controls the process of packet-relay-main.ts. All faults share one, which runs only while they need it. */

import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { toolPath } from '../../../../base/machine/host-tools.js'
import { pnpFlags } from '../../../../base/node-flags.js'
import type { RelayRequest, RelayResponse } from './packet-relay-main.js'

const heartbeatMs = 2_000
/** A relay that is stuck swallows its traffic, so it is killed. Counting heartbeats excuses a pause of the whole machine. */
const maxMissedHeartbeats = 10

export class PacketRelay {
  static #shared: PacketRelay | undefined
  /** Resolves with the cause. */
  readonly ended: Promise<string>
  readonly #child: ChildProcess
  readonly #pending = new Map<number, (response: RelayResponse) => void>()
  #cause: string | undefined
  #lastId = 0
  #users = 0

  /** Call release() afterwards. */
  static async acquire(): Promise<PacketRelay> {
    if (!PacketRelay.#shared?.isRunning) PacketRelay.#shared = new PacketRelay()
    const relay = PacketRelay.#shared
    relay.#users++
    // Until it responds, the process may still be in the host's network namespace.
    await relay.request({ type: 'sync' })
    return relay
  }

  private constructor() {
    const program = fileURLToPath(new URL('./packet-relay-main.js', import.meta.url))
    const child = spawn('unshare', ['--net', process.execPath, '--v8-pool-size=1', ...pnpFlags(process), program], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: { PATH: toolPath() },
    })
    this.#child = child
    let errors = ''
    let missed = 0
    child.stderr?.on('data', (chunk) => (errors = `${errors}${chunk}`.slice(-1_000)))
    child.on('message', (response: RelayResponse) => {
      missed = 0
      this.#pending.get(response.id)?.(response)
      this.#pending.delete(response.id)
    })
    const heartbeat = setInterval(() => {
      if (++missed > maxMissedHeartbeats) this.#kill('it stopped responding')
      else this.request({ type: 'sync' }).catch(() => {})
    }, heartbeatMs)
    this.ended = new Promise<string>((resolve) => {
      child.on('error', ({ message }) => resolve(message))
      child.once('close', (code, signal) => resolve(errors.trim() || `it ended with ${signal ?? `exit code ${code}`}`))
    }).then((cause) => {
      clearInterval(heartbeat)
      this.#cause ??= cause
      for (const [id, respond] of this.#pending) respond({ id, error: this.#cause })
      return this.#cause
    })
  }

  get isRunning(): boolean {
    return this.#cause === undefined && this.#child.connected
  }

  /** The path names a pid, which can be reused once the relay has ended. */
  get namespace(): string {
    if (!this.isRunning) throw new Error('the packet relay has ended')
    return `/proc/${this.#child.pid}/ns/net`
  }

  /** Resolves with the hits of a 'count' request, and otherwise with 0. */
  async request(request: RelayRequest): Promise<number> {
    const id = ++this.#lastId
    const { error, hits = 0 } = await new Promise<RelayResponse>((resolve) => {
      if (this.#cause !== undefined) return resolve({ id, error: this.#cause })
      this.#pending.set(id, resolve)
      // A failure to send is reported when the process has ended, with its cause.
      this.#child.send({ id, request }, () => {})
    })
    if (error !== undefined) throw new Error(`the packet relay failed: ${error}`)
    return hits
  }

  async release(): Promise<void> {
    if (--this.#users > 0) return
    this.#kill('it was no longer needed')
    await this.ended
  }

  #kill(cause: string): void {
    this.#cause ??= cause
    this.#child.kill('SIGKILL')
  }
}
