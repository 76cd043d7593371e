/**
 * Chooses among the API servers of one cluster. It stays with a server until a connection to it fails, or until the server fails
 * a health check that another passes. The check finds what no socket error reports: a silent partition, a paused process, and
 * a server that has lost its etcd. It runs only while the transport is in use and has more than one server.
 */
import { CodedError } from '../../../base/errors.js'
import { type EndpointOptions, HttpEndpoint, isRead } from './http-endpoint.js'

export interface FailoverOptions {
  /** Milliseconds between health checks of the current server. Default 5 s. */
  readonly healthIntervalMs?: number
  /** Milliseconds that a health check waits for /readyz. Default 3 s. */
  readonly healthTimeoutMs?: number
  /** Called when requests start going to another server. */
  readonly onFailover?: (from: string, to: string) => void
}

type Health = 'ready' | 'unready' | 'unreachable'

export class Failover {
  readonly #options: FailoverOptions
  #connection: EndpointOptions
  #servers: readonly string[]
  #current: HttpEndpoint
  /** Earlier endpoints that still have requests in flight. */
  #draining: HttpEndpoint[] = []
  #timer: NodeJS.Timeout | undefined
  readonly #closed = new AbortController()

  constructor(servers: readonly string[], options: EndpointOptions & FailoverOptions) {
    this.#options = options
    this.#connection = options
    this.#servers = checkServers(servers)
    this.#current = new HttpEndpoint(this.#servers[0] as string, options)
  }

  get server(): string {
    return this.#current.server
  }

  /** How many servers one request may try. */
  get attemptsMax(): number {
    return this.#closed.signal.aborted ? 1 : this.#servers.length
  }

  /** The endpoint for the next request. */
  use(): HttpEndpoint {
    this.#scheduleCheck()
    return this.#current
  }

  /** Moves to the next server, unless another request already has. */
  failed({ server }: HttpEndpoint): void {
    const next = this.#others()[0]
    if (server === this.server && next && !this.#closed.signal.aborted) this.#connect(next)
  }

  setServers(servers: readonly string[]): void {
    this.#servers = checkServers(servers)
    if (!this.#servers.includes(this.server)) this.#connect(this.#servers[0] as string)
    this.#scheduleCheck()
  }

  setConnection(connection: EndpointOptions): void {
    this.#connection = connection
    this.#connect(this.server)
  }

  closeIdle(): void {
    this.#current.closeIdle()
  }

  close(): void {
    this.#closed.abort()
    clearTimeout(this.#timer)
    for (const endpoint of [this.#current, ...this.#draining]) endpoint.close()
  }

  /** The other servers, starting after the current one. */
  #others(): string[] {
    const index = this.#servers.indexOf(this.server)
    return [...this.#servers.slice(index + 1), ...this.#servers.slice(0, index)]
  }

  #connect(server: string): void {
    const previous = this.#current
    this.#current = new HttpEndpoint(server, this.#connection)
    previous.drain()
    this.#draining = [...this.#draining, previous].filter(({ busy }) => busy)
    if (server !== previous.server) this.#options.onFailover?.(previous.server, server)
  }

  /** Servers other than the current one that still have requests in flight. */
  #formerServers(): Set<string> {
    return new Set(this.#draining.filter(({ busy, server }) => busy && server !== this.server).map(({ server }) => server))
  }

  #scheduleCheck(): void {
    if (this.#timer || this.#closed.signal.aborted || (this.#servers.length === 1 && this.#formerServers().size === 0)) return
    this.#timer = setTimeout(async () => {
      await Promise.all([
        this.#checkCurrent(),
        ...[...this.#formerServers()].map(async (server) => this.#evict(server, await this.#health(server))),
      ])
      this.#timer = undefined
      if ([this.#current, ...this.#draining].some(({ busy }) => busy)) this.#scheduleCheck()
    }, this.#options.healthIntervalMs ?? 5000).unref()
  }

  /** With no healthy alternative, requests stay where they are: the fault may be this host's, or the servers only slow. */
  async #checkCurrent(): Promise<void> {
    const { server } = this
    const health = await this.#health(server)
    if (health === 'ready') return
    const ready = this.#others().map(async (other) => ((await this.#health(other)) === 'ready' ? other : Promise.reject(other)))
    const next = await Promise.any(ready).catch(() => undefined)
    if (!next || server !== this.server || !this.#servers.includes(next)) return
    this.#connect(next)
    this.#evict(server, health)
  }

  /** Ends the requests left on an unhealthy server. One that still responds may finish its writes. */
  #evict(server: string, health: Health): void {
    if (health === 'ready') return
    for (const endpoint of this.#draining)
      if (endpoint.server === server) endpoint.interrupt(`${server} is ${health}`, health === 'unready' ? isRead : undefined)
  }

  async #health(server: string): Promise<Health> {
    const temporary = server === this.server ? undefined : new HttpEndpoint(server, this.#connection)
    const stop = new AbortController()
    const abort = () => stop.abort()
    const timer = setTimeout(abort, this.#options.healthTimeoutMs ?? 3000)
    this.#closed.signal.addEventListener('abort', abort)
    if (this.#closed.signal.aborted) abort()
    try {
      const response = await (temporary ?? this.#current).begin({ method: 'GET', path: '/readyz', headers: {} }, stop.signal)
      await response.toArray()
      // 401 and 403 concern the credentials, and every server would return them.
      return (response.statusCode ?? 500) < 500 ? 'ready' : 'unready'
    } catch {
      return 'unreachable'
    } finally {
      clearTimeout(timer)
      this.#closed.signal.removeEventListener('abort', abort)
      temporary?.close()
    }
  }
}

function checkServers(servers: readonly string[]): string[] {
  if (servers.length === 0) throw new CodedError('InvalidOption', 'At least one API server URL is required')
  const invalid = servers.find((server) => !/^https?:\/\//i.test(server) || !URL.canParse(server))
  if (invalid !== undefined) throw new CodedError('InvalidOption', `API server ${JSON.stringify(invalid)} is not an http or https URL`)
  return [...new Set(servers)]
}
