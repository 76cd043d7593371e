/** Where calls from other processes reach a cluster. The code that serves them loads at the first one. */

import type { Stream } from '../../../kernel/stream.js'
import type { ApiFrame } from '../../../kubernetes/apiserver/protocol.js'
import type { Cluster } from '../types.js'
import { NamedCheckpoints } from './named-checkpoints.js'
import type { ControlService } from './service.js'

const frameBytes = 256 * 1024

export const controlOf = (cluster: Cluster): ControlEndpoint => Reflect.get(cluster, Symbol.for('troupe.internals')).control

export class ControlEndpoint {
  readonly #checkpoints = new NamedCheckpoints()
  /** Calls wait for this, because the API server is ready before the cluster is. */
  attach: (cluster: Cluster) => void = () => {}
  readonly #cluster = new Promise<Cluster>((resolve) => (this.attach = resolve))
  readonly #stopping: AbortSignal
  #loaded: ControlService | undefined
  #service: Promise<ControlService> | undefined

  constructor(stopping: AbortSignal) {
    this.#stopping = stopping
  }

  /** Whether any call has come through an API server. */
  get isUsed(): boolean {
    return this.#service !== undefined
  }

  /** `isOwner`: the caller is the user who runs the cluster's process, and so may name its files and programs. */
  async openService(cluster: Cluster, isOwner: boolean): Promise<ControlService> {
    const { ControlService } = await import('./service.js')
    return new ControlService({ cluster, isOwner, checkpoints: this.#checkpoints, stopping: this.#stopping })
  }

  /** Call it before the API servers stop. */
  async close(): Promise<void> {
    await this.#loaded?.announceStop()
  }

  /** Serves a call that an API server has authorized. */
  async serve(path: string, stream: Stream<{ readonly bytes: Uint8Array }, ApiFrame>): Promise<void> {
    this.#service ??= this.#cluster.then((cluster) => this.openService(cluster, false))
    const left = new AbortController()
    void stream.closed.then(() => left.abort())
    try {
      this.#loaded = await this.#service
      const chunks: Uint8Array[] = []
      for await (const { bytes } of stream) chunks.push(bytes)
      const { status, text } = await this.#loaded.serve(path, Buffer.concat(chunks).toString(), left.signal)
      await stream.send({ head: { status, headers: { 'content-type': 'application/json' } } })
      const body = Buffer.from(text)
      for (let at = 0; at < body.length; at += frameBytes) await stream.send({ bytes: body.subarray(at, at + frameBytes) })
    } catch (error) {
      stream.close(error)
    }
  }
}
