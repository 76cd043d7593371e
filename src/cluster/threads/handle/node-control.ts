/** How pod and node faults reach the kubelets, the runtime server and the node pool of a live cluster. */
import { networkSocketOf } from '../../../base/network-socket.js'
import type { PodEffect } from '../../../base/pod-effects.js'
import type { AppliedEffect, NodeControl } from '../../../faults/fault-target.js'
import type { Context } from '../../../kernel/context.js'
import type { KubeletProtocol } from '../../../kubernetes/node/kubelet/protocol.js'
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

const serverGoneCodes = ['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE']

export class LiveNodes implements NodeControl {
  readonly runtime: string
  readonly powerLossObstacle: string | undefined
  readonly #pool: Promise<Pool>
  #resolvePool: (pool: Pool) => void = () => {}
  readonly #context: Context
  readonly #socket: string
  readonly #stopping: AbortSignal
  #lastFaultId = 0

  constructor(context: Context, runtime: string, runtimeSocket: string, stopping: AbortSignal, powerLossObstacle?: string) {
    this.powerLossObstacle = powerLossObstacle
    this.runtime = runtime
    this.#context = context
    this.#socket = networkSocketOf(runtimeSocket)
    this.#stopping = stopping
    this.#pool = new Promise((resolve) => (this.#resolvePool = resolve))
  }

  /** The pool is created after the actors have started. A stored chaos object can call powerOff() sooner, which then waits for this. */
  usePool(pool: Pool): void {
    this.#resolvePool(pool)
  }

  async powerOff(name: string, losesUnsynced: boolean): ReturnType<NodeControl['powerOff']> {
    const pool = await this.#pool
    const find = () => pool.list().find((node) => node.name === name)
    if (!find()?.running) return false
    const volumesCut = await pool.stop(name, losesUnsynced)
    const undo = async () => {
      // The node may have been removed since.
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

  async whyUnsupported(effect: PodEffect): Promise<string | undefined> {
    try {
      await sendFaultRequest(this.#socket, 'check', { effect })
      return undefined
    } catch (error) {
      // The server's refusal has no code. A socket's error has one, and proves nothing, because the server may be restarting.
      const { code, message } = error as NodeJS.ErrnoException
      return code ? undefined : message
    }
  }

  async affectPod(uid: string, effect: PodEffect): Promise<AppliedEffect | false> {
    const id = ++this.#lastFaultId
    const applied: AppliedEffect = { measure: () => this.#requestReport('measure', id), heal: () => this.#requestReport('heal', id) }
    try {
      const isApplied = await sendFaultRequest(this.#socket, 'fault', { id, uid, effect })
      return isApplied ? applied : false
    } catch (error) {
      // After a timeout, the fault may still be applied.
      applied.heal().catch(() => {})
      throw error
    }
  }

  /** Resolves with false if the runtime server has gone, and the fault with it. */
  async #requestReport(action: 'measure' | 'heal', id: number): ReturnType<AppliedEffect['heal']> {
    try {
      return await sendFaultRequest(this.#socket, action, { id })
    } catch (error) {
      if (serverGoneCodes.includes((error as NodeJS.ErrnoException).code ?? '')) return false
      throw error
    }
  }
}
