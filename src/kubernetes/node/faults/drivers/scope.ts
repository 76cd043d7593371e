/** What one fault has set up, so that it can be undone after a success or a partial failure. */
import { open as openFile } from 'node:fs/promises'
import type { Server, Socket } from 'node:net'
import { nft, runIn } from '../../network/drivers/commands.js'
import type { NodeNetwork } from '../../network/drivers/node-network.js'
import type { AttachedPod, PodNetwork } from '../../network/drivers/pod-network.js'
import { type NftChain, type NftFamily, tableUpdate } from '../../network/nftables.js'
import { FaultMeter } from './meter.js'

export class FaultScope {
  readonly pod: AttachedPod
  readonly meter: FaultMeter
  readonly #id: string
  readonly #undo: (() => unknown)[] = []
  #names = 0
  #isClosed = false

  constructor(id: string, pod: AttachedPod, meter = new FaultMeter()) {
    this.meter = meter
    this.pod = pod
    this.#id = id
  }

  /** A scope for the same pod that its caller closes, where the order of clean-up matters. */
  part(): FaultScope {
    return new FaultScope(`${this.#id}-${++this.#names}`, this.pod, this.meter)
  }

  defer(undo: () => unknown): void {
    this.#undo.push(undo)
    // A node that was just added can finish its part after the fault has ended.
    if (this.#isClosed) this.close().catch(() => {})
  }

  /** For changes in the pod's namespace. Its path names a pid, which can be reused once the pod is gone. */
  deferInPod(undo: () => Promise<unknown>): void {
    this.defer(() => this.pod.detached.signal.aborted || undo())
  }

  /** Resolves with the table's name. */
  async addTable(chains: Record<string, NftChain>, namespace = this.pod.namespace, family: NftFamily = 'ip'): Promise<string> {
    const table = `fault${this.#id}-${++this.#names}`
    await nft(namespace, tableUpdate(table, undefined, { chains, sets: {} }, family))
    const remove = () => nft(namespace, [`delete table ${family} ${table}`])
    if (namespace === this.pod.namespace) this.deferInPod(remove)
    else this.defer(remove)
    return table
  }

  /** Adds a table in which each packet that passes a `counter` statement is `weight` hits. */
  async addCountingTable(chains: Record<string, NftChain>, namespace = this.pod.namespace, weight = 1): Promise<void> {
    // This keeps the namespace, so that its counters can be read after the pod has ended.
    const held = await openFile(namespace)
    this.defer(() => held.close())
    const table = await this.addTable(chains, namespace)
    let counted = 0
    this.meter.addSource(async () => {
      const listing = await runIn(`/proc/${process.pid}/fd/${held.fd}`, ['nft', `list table ip ${table}`])
      const total = [...listing.matchAll(/counter packets (\d+)/g)].reduce((sum, [, packets]) => sum + Number(packets), 0)
      this.meter.hits += Math.max(0, total - counted) * weight
      counted = Math.max(counted, total)
    })
  }

  /** Also applies to the nodes that are added while the fault is active. */
  async onEveryNode(network: PodNetwork, apply: (node: NodeNetwork) => Promise<void>): Promise<void> {
    this.defer(network.onNewNode(apply))
    const results = await Promise.allSettled(network.nodes().map(apply))
    for (const result of results) if (result.status === 'rejected') throw result.reason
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
    this.#isClosed = true
    const results = await Promise.allSettled(this.#undo.splice(0).map(async (undo) => undo()))
    for (const result of results) if (result.status === 'rejected' && !this.pod.detached.signal.aborted) throw result.reason
  }
}
