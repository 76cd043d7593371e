/** How pod and node faults reach the kubelets, the runtime server and the node pool of a live cluster. */
import { networkSocketOf } from '../../base/network-socket.js'
import type { PodEffect } from '../../base/pod-effects.js'
import type { AppliedEffect, NodeControl } from '../../chaos/fault-target.js'
import type { Context } from '../../kernel/context.js'
import type { KubeletProtocol } from '../../node/kubelet/protocol.js'
import { sendFaultRequest } from './drivers/fault-socket.js'

interface PoolNode {
  readonly name: string
  readonly running: boolean
}

/** The part of node-pool.ts that faults use. */
interface Pool {
  list(): PoolNode[]
  stop(name: string, losesUnsynced: boolean): Promise<number>
  start(node: PoolNode): Promise<void>
}

export class LiveNodes implements NodeControl {
  readonly runtime: string
  readonly powerLossObstacle: string | undefined
  /** The pool is created after the actors have started. A node fault from an earlier run waits for it. */
  usePool: (pool: Pool) => void = () => {}
  readonly #pool = new Promise<Pool>((resolve) => (this.usePool = resolve))
  readonly #context: Context
  readonly #socket: string
  readonly #stopping: AbortSignal
  #faults = 0

  constructor(context: Context, runtime: string, runtimeSocket: string, stopping: AbortSignal, powerLossObstacle?: string) {
    this.powerLossObstacle = powerLossObstacle
    this.runtime = runtime
    this.#context = context
    this.#socket = networkSocketOf(runtimeSocket)
    this.#stopping = stopping
  }

  async powerOff(name: string, losesUnsynced: boolean): ReturnType<NodeControl['powerOff']> {
    const pool = await this.#pool
    const find = () => pool.list().find((node) => node.name === name)
    if (!find()?.running) return false
    const volumesCut = await pool.stop(name, losesUnsynced)
    const undo = async () => {
      const node = find()
      if (node && !this.#stopping.aborted) await pool.start(node)
    }
    return { volumesCut, undo }
  }

  syncVolumes(): Promise<number> {
    return sendFaultRequest(this.#socket, 'syncDisks', {})
  }

  async killContainers(node: string, ids: readonly string[], podUid?: string): Promise<number> {
    const { killed } = await this.#context
      .actor<KubeletProtocol>(`kubelet-${node}`)
      .call('killContainers', { podUid, ids }, { timeoutMs: 30_000 })
    return killed
  }

  whyUnsupported(effect: PodEffect): Promise<string | undefined> {
    return sendFaultRequest(this.#socket, 'check', { effect }).then(
      () => undefined,
      // An error with a code is the socket's: the runtime server is restarting, and the injection will show.
      (error: NodeJS.ErrnoException) => (error.code ? undefined : error.message),
    )
  }

  async affectPod(uid: string, effect: PodEffect): Promise<AppliedEffect | false> {
    const id = ++this.#faults
    const request = (name: 'measure' | 'heal') =>
      sendFaultRequest(this.#socket, name, { id }).catch((error: NodeJS.ErrnoException) => {
        if (!['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes(error.code ?? '')) throw error
        return false as const
      })
    const heal = () => request('heal')
    try {
      return (await sendFaultRequest(this.#socket, 'fault', { id, uid, effect })) && { measure: () => request('measure'), heal }
    } catch (error) {
      // After a timeout, the fault may still be applied.
      heal().catch(() => {})
      throw error
    }
  }
}
