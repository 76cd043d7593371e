/** One node's connection to a CRI runtime, with gRPC failures translated to the Runtime port's errors. */
import { setTimeout as sleep } from 'node:timers/promises'
import { CodedError, codeOf, messageOf } from '../../../../../base/errors.js'
import type { Call, ServiceTable } from '../../message-table.js'
import { GrpcChannel } from '../grpc.js'
import { imageService, runtimeService } from './messages.js'

export interface CriOptions {
  readonly socket: string
  readonly node: string
  /** The kubelet's directory. */
  readonly directory: string
}

export const retryMs = 100
/** The pauses of retryWhileExiting() double up to this, and add up to about twice as much. */
const exitPauseMsMax = 10_240

export class CriConnection {
  readonly channel: GrpcChannel
  readonly call: Call<typeof runtimeService>
  readonly images: Call<typeof imageService>
  /** Mark this node's sandboxes and containers. Others on the same runtime are never touched. */
  readonly labels: Readonly<Record<string, string>>
  /** Holds a directory for each pod, named by its uid. */
  readonly directory: string
  #closed = false

  constructor({ socket, node, directory }: CriOptions) {
    const service = <S extends ServiceTable>(table: S): Call<S> => {
      const call = this.channel.service(table)
      return (method, request, timeoutMs) => call(method, request, timeoutMs).catch((error) => Promise.reject(translate(error, socket)))
    }
    this.channel = new GrpcChannel(socket)
    this.call = service(runtimeService)
    this.images = service(imageService)
    this.labels = { 'troupe.dev/node': node }
    this.directory = `${directory}/cri`
  }

  get closed(): boolean {
    return this.#closed
  }

  /** Repeats `attempt` while the runtime is down. Containers outlive its restart, so their state is unknown until it is back. */
  async persist<T>(attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await attempt()
      } catch (error) {
        if (codeOf(error) !== 'RuntimeDown' || this.#closed) throw error
        await sleep(retryMs)
      }
    }
  }

  /**
   * When a container exits, containerd deletes its task first and updates its state afterwards. A stop or removal in between fails,
   * although nothing is wrong. Repeats `attempt` after such a failure.
   */
  async retryWhileExiting<T>(attempt: () => Promise<T>): Promise<T> {
    for (let pauseMs = 10; ; pauseMs *= 2) {
      try {
        return await attempt()
      } catch (error) {
        if (!/ttrpc: closed|is still running/.test(messageOf(error)) || pauseMs > exitPauseMsMax || this.#closed) throw error
        await sleep(pauseMs)
      }
    }
  }

  close(): void {
    this.#closed = true
    this.channel.close()
  }
}

function translate(error: unknown, socket: string): unknown {
  const message = messageOf(error)
  const down = (cause: string) => new CodedError('RuntimeDown', `Cannot reach the container runtime at unix://${socket}: ${cause}`)
  if (codeOf(error) === 'Unimplemented' && message.includes('unknown service'))
    return down('it does not serve CRI v1. For containerd, remove "cri" from disabled_plugins in /etc/containerd/config.toml')
  // grpc-js can report a connection that ends during a call as Cancelled.
  const isDown = ['Unavailable', 'Cancelled'].includes(codeOf(error) ?? '') || message.includes('server is not initialized yet')
  return isDown ? down(/connect E[A-Z]+/.exec(message)?.[0] ?? message) : error
}

export function ignoreNotFound(error: unknown): undefined {
  if (codeOf(error) !== 'NotFound') throw error
  return undefined
}

/** Gives a failure one of the Runtime port's codes, unless the runtime is down. */
export function failure(code: string, error: unknown): unknown {
  return codeOf(error) === 'RuntimeDown' ? error : new CodedError(code, messageOf(error))
}
