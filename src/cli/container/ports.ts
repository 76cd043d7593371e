/** The ports of the host's loopback that lead into the container. */
import { once } from 'node:events'
import { type AddressInfo, createServer, isIPv4, type Server, type Socket } from 'node:net'
import { CodedError } from '../../base/errors.js'

export interface PublishedPort {
  readonly hostPort: number
  /** PORT or ADDRESS:PORT on the container's loopback. */
  readonly target: string
}

/** Parses one value of `--publish`. Docker's way to name the loopback, 127.0.0.1:HOST_PORT:PORT, works too. Throws 'InvalidOption'. */
export function parsePublish(text: string): PublishedPort {
  const invalid = (problem: string) => new CodedError('InvalidOption', `Cannot publish "${text}": ${problem}`)
  if (/\/(udp|sctp)$/i.test(text)) throw invalid('only TCP ports can be published')
  const [, bind = '127.0.0.1', hostPort, address, port] =
    /^(?:(\d+\.[\d.]+):)?(?:(\d+):(?:(127\.[\d.]+):)?)?(\d+)(?:\/tcp)?$/i.exec(text) ?? []
  const isPort = (digits: string | undefined): boolean => Number(digits) >= 1 && Number(digits) <= 65_535
  if (!isPort(port) || !isPort(hostPort ?? port) || (address !== undefined && !isIPv4(address)))
    throw invalid('it must be PORT, HOST_PORT:PORT or HOST_PORT:LOAD_BALANCER_IP:PORT')
  if (bind !== '127.0.0.1') throw invalid('ports are published only on 127.0.0.1')
  return { hostPort: Number(hostPort ?? port), target: address ? `${address}:${Number(port)}` : String(Number(port)) }
}

export class HostPorts {
  readonly #servers = new Map<number, Server>()
  readonly #forward: (socket: Socket, target: string) => void

  constructor(forward: (socket: Socket, target: string) => void) {
    this.#forward = forward
  }

  /** Resolves with the port. Port 0 picks a free one, and the default target is the same port. Throws 'ListenFailed'. */
  async open(wanted: number, target?: string): Promise<number> {
    const server = createServer({ allowHalfOpen: true, noDelay: true })
    await once(server.listen(wanted, '127.0.0.1'), 'listening').catch((error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'the port is in use' : error.code === 'EACCES' ? 'permission denied' : error.message
      throw new CodedError('ListenFailed', `Cannot listen on 127.0.0.1:${wanted}: ${why}`)
    })
    const { port } = server.address() as AddressInfo
    // An error at accept(), such as too many open files, loses only that connection.
    server.on('connection', (socket) => this.#forward(socket, target ?? String(port))).on('error', () => {})
    this.#servers.set(port, server)
    return port
  }

  /** Stops listening. Open connections end when the container closes them. */
  close(port: number): void {
    this.#servers.get(port)?.close()
    this.#servers.delete(port)
  }

  closeAll(): void {
    for (const port of this.#servers.keys()) this.close(port)
  }
}
