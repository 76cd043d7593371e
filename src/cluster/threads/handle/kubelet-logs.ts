/** Reads containers' logs directly from the kubelets, through an actor on the main thread that is created at the first read. */
import { defined } from '../../../base/assert.js'
import type { LocalLogs, LogRequest } from '../../../faults/verdicts/diagnostics/log-source.js'
import type { Context } from '../../../kernel/context.js'
import { recorderRole } from '../../../kernel/faults.js'
import type { Supervisor } from '../../../kernel/supervision/supervisor.js'
import type { ThreadHost } from '../../../kernel/thread/host.js'
import { type KubeletApiProtocol, kubeletName } from '../../../kubernetes/kubelet-api/protocol.js'

type Host = Pick<ThreadHost, 'join'>

export class KubeletLogs implements LocalLogs {
  readonly #host: Host
  readonly #supervisor: Supervisor
  #guest: ReturnType<Host['join']> | undefined
  #context: Context | undefined
  #isClosed = false

  constructor(host: Host, supervisor: Supervisor) {
    this.#host = host
    this.#supervisor = supervisor
  }

  has(node: string): boolean {
    return this.#supervisor.names().includes(kubeletName(node))
  }

  async *read(node: string, request: LogRequest, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    if (this.#isClosed) throw new Error('the cluster has stopped')
    this.#guest ??= this.#host.join(recorderRole, {
      role: recorderRole,
      init: (context) => {
        this.#context = context
        return {}
      },
    })
    await this.#guest
    const kubelet = defined(this.#context, 'the recorder has joined').actor<KubeletApiProtocol>(kubeletName(node))
    for await (const { bytes } of kubelet.stream('logs', { ...request, timestamps: true }, { signal })) yield bytes
  }

  async close(): Promise<void> {
    this.#isClosed = true
    // A failure to join was reported to the read that caused it.
    const guest = await this.#guest?.catch(() => undefined)
    await guest?.leave()
  }
}
