/** Listens at each address that has a stand-in, and relays the operator's connections. The kernel refuses all others. */
import { connect, type Server, type Socket } from 'node:net'
import { messageOf } from '../../../../base/errors.js'
import type { StandInsConfig } from '../../../../kubernetes/node/stand-ins/config.js'
import { recordFailure } from '../../../../kubernetes/node/stand-ins/drivers/record.js'
import { StandInServers } from '../../../../kubernetes/node/stand-ins/drivers/servers.js'
import type { ClusterView } from '../../operator/cluster-view.js'
import { type Route, standInRoutes } from '../../operator/stand-in-routes.js'
import type { PodNamespace } from './pod-namespace.js'

const pollMs = 50
/** A request that has had no response for this long is taken for a long poll. */
const responseMsMax = 2_000

export class StandInRelay {
  readonly #namespace: PodNamespace
  readonly #view: ClusterView
  readonly #config: StandInsConfig
  readonly #servers: StandInServers
  readonly #listeners = new Map<string, Server>()
  readonly #connections = new Map<Socket, Route & { waitingSince: number | undefined }>()
  readonly #timer = setInterval(() => this.sync(), pollMs).unref()
  #routes = new Map<string, Route>()
  #synced = Promise.resolve()
  #version: unknown
  #isClosed = false

  constructor(namespace: PodNamespace, view: ClusterView, config: StandInsConfig) {
    this.#namespace = namespace
    this.#view = view
    this.#config = config
    this.#servers = new StandInServers(config.directory)
  }

  /** Resolves when the listeners match the observed cluster. */
  sync(): Promise<void> {
    const { version } = this.#view
    if (version !== this.#version) this.#synced = this.#synced.then(() => this.#update())
    this.#version = version
    return this.#synced
  }

  isAwaited(): boolean {
    return [...this.#connections.values()].some(({ waitingSince }) => waitingSince && performance.now() - waitingSince < responseMsMax)
  }

  close(): void {
    this.#isClosed = true
    clearInterval(this.#timer)
    this.#synced = this.#synced.then(() => this.#update()).then(() => this.#servers.close())
  }

  async #update(): Promise<void> {
    const routes = this.#isClosed ? new Map<string, Route>() : standInRoutes(this.#view, this.#config.list)
    this.#routes = routes
    for (const [socket, { target, pod }] of this.#connections) if (routes.get(target)?.pod !== pod) socket.destroy()
    for (const [address, server] of this.#listeners) if (!routes.has(address) && this.#listeners.delete(address)) server.close()
    for (const [address, route] of routes) {
      const fail = (error: unknown): void => this.#fail(route, `cannot be served at ${address}: ${messageOf(error)}`)
      const onServer = (server: Server): void => {
        server.unref().on('connection', (socket) => this.#relay(socket, address).catch(fail))
        this.#listeners.set(address, server)
      }
      if (!this.#listeners.has(address)) await this.#namespace.listen(address, onServer).catch(fail)
    }
  }

  async #relay(socket: Socket, address: string): Promise<void> {
    const route = this.#routes.get(address)
    if (!route) {
      socket.destroy()
      return
    }
    const connection = { ...route, waitingSince: performance.now() as number | undefined }
    this.#connections.set(socket, connection)
    socket.allowHalfOpen = true
    socket
      .setNoDelay()
      .on('error', () => {})
      .once('close', () => this.#connections.delete(socket))
    const port = await this.#servers.portOf(route.standIn)
    if (socket.destroyed) return
    const upstream = connect({ host: '127.0.0.1', port, allowHalfOpen: true, noDelay: true })
    upstream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.syscall === 'connect') this.#fail(route, `no longer accepts connections: ${error.message}`)
      socket.destroy()
    })
    socket.once('close', () => upstream.destroySoon())
    socket.pipe(upstream).pipe(socket)
    socket.on('data', () => (connection.waitingSince ??= performance.now()))
    upstream.on('data', () => (connection.waitingSince = undefined))
  }

  #fail({ standIn }: Route, problem: string): void {
    if (!this.#isClosed) recordFailure(this.#config.directory, standIn, problem)
  }
}
