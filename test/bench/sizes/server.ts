/** A control plane that receives the sweep's writes, while a second client keeps reading from it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { prepare, type Sample } from '../../oracle/seeded/samples.js'
import { type Api, apiOf } from '../../support/cluster.js'
import type { Write } from './writes.js'

export interface Measured {
  readonly write: Write
  /** 0 without a response. */
  readonly status: number
  readonly reason: string | undefined
  readonly message: string
  readonly ms: number
  readonly cpuMs: number
}

const probeIntervalMs = 50

export class Server {
  readonly #api: Api
  readonly #cpuMs: () => number
  #longestWaitMs = 0
  #isClosed = false

  constructor(kubeconfig: string, cpuMs: () => number) {
    this.#api = apiOf(kubeconfig)
    this.#cpuMs = cpuMs
    void this.#probe()
  }

  prepare(samples: readonly Sample[]): Promise<void> {
    return prepare(this.#api.request, samples)
  }

  async send(write: Write): Promise<Measured> {
    const { method, url, type, body } = write
    const cpuBefore = this.#cpuMs()
    const startedAt = performance.now()
    const response = await this.#api
      .request(method, url, body, { 'content-type': `application/${type}` })
      .catch((error) => ({ status: 0, body: { message: error.message } }))
    const message = String(response.body?.message ?? '').slice(0, 200)
    return {
      write,
      status: response.status,
      reason: response.body?.reason || undefined,
      message,
      ms: performance.now() - startedAt,
      cpuMs: this.#cpuMs() - cpuBefore,
    }
  }

  /** The longest time that the second client has waited for a response since the last call. */
  takeLongestWait(): number {
    const longest = this.#longestWaitMs
    this.#longestWaitMs = 0
    return longest
  }

  close(): void {
    this.#isClosed = true
    this.#api.close()
  }

  async #probe(): Promise<void> {
    while (!this.#isClosed) {
      const startedAt = performance.now()
      await this.#api.request('GET', '/api/v1/namespaces/default').catch(() => {})
      this.#longestWaitMs = Math.max(this.#longestWaitMs, performance.now() - startedAt)
      await sleep(probeIntervalMs)
    }
  }
}
