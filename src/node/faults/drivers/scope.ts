/** What one fault has set up, so that it can be undone after a success or a partial failure. */
import type { Server, Socket } from 'node:net'
import { nft } from '../../network/drivers/commands.js'
import type { AttachedPod } from '../../network/drivers/pod-network.js'
import { type NftChain, tableUpdate } from '../../network/nftables.js'

export class FaultScope {
  readonly pod: AttachedPod
  readonly #table: string
  readonly #undo: (() => unknown)[] = []

  constructor(id: number, pod: AttachedPod) {
    this.pod = pod
    this.#table = `fault${Number(id)}`
  }

  defer(undo: () => unknown): void {
    this.#undo.push(undo)
  }

  /** For changes in the pod's namespace. Its path names a pid, which can be reused once the pod is gone. */
  deferInPod(undo: () => Promise<unknown>): void {
    this.defer(() => this.pod.detached.signal.aborted || undo())
  }

  async addTable(chains: Record<string, NftChain>, namespace = this.pod.namespace): Promise<void> {
    await nft(namespace, tableUpdate(this.#table, undefined, { chains, sets: {} }))
    const remove = () => nft(namespace, [`delete table ip ${this.#table}`])
    if (namespace === this.pod.namespace) this.deferInPod(remove)
    else this.defer(remove)
  }

  /** Listens on a free port in the pod, and resolves with the port. */
  async listen(host: string, onConnection: (socket: Socket) => void): Promise<number> {
    const server: Server = await this.pod.sockets.listen({ host, port: 0 })
    const open = new Set<Socket>()
    server.on('connection', (socket) => {
      open.add(socket.on('error', () => {}).once('close', () => open.delete(socket)))
      onConnection(socket)
    })
    this.defer(() => {
      server.close()
      for (const socket of open) socket.destroy()
    })
    return (server.address() as { port: number }).port
  }

  /** Runs every step even if one fails. Connections are closed first, while the redirect can still deliver their last packets. */
  async close(): Promise<void> {
    const results = await Promise.allSettled(this.#undo.splice(0).map(async (undo) => undo()))
    for (const result of results) if (result.status === 'rejected' && !this.pod.detached.signal.aborted) throw result.reason
  }
}
