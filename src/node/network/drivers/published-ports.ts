/** NodePorts and hostPorts on the host's loopback. When several nodes or pods claim a port, it leads to the first that still does. */
import { messageOf } from '../../../base/errors.js'
import type { BindFailure, DialTarget, PublishedPort } from '../protocol.js'
import { batched } from './commands.js'
import type { NamespaceSockets } from './namespace-sockets.js'
import { hostSockets, type Relay, relayTcp, relayUdp, type Sockets } from './relay.js'

export interface PublishedPorts {
  /** Replaces the ports of one owner. Those that cannot be opened are returned, and retried for as long as they are claimed. */
  set(owner: string, ports: readonly PublishedPort[]): Promise<BindFailure[]>
  close(): Promise<void>
}

const retryMs = 2_000
const addressOf = ({ protocol, host, port }: PublishedPort): string => `${protocol}/${host}:${port}`

export function createPublishedPorts(
  socketsFor: (target: DialTarget) => NamespaceSockets,
  loopback: Sockets = hostSockets,
): PublishedPorts {
  const claims = new Map<string, readonly PublishedPort[]>()
  const relays = new Map<string, Relay>()
  let wanted = new Map<string, PublishedPort>()
  let retry: NodeJS.Timeout | undefined

  async function open(address: string, port: PublishedPort): Promise<void> {
    const relay = await (port.protocol === 'TCP' ? relayTcp : relayUdp)(loopback, port, () => {
      const { target } = wanted.get(address) ?? port
      return { sockets: socketsFor(target), address: target }
    })
    relays.set(address, relay)
  }
  const reconcile = batched<void, Map<string, string>>(async () => {
    clearTimeout(retry)
    wanted = new Map(
      [...claims.values()]
        .flat()
        .reverse()
        .map((port) => [addressOf(port), port]),
    )
    for (const [address, relay] of relays) if (!wanted.has(address) && relays.delete(address)) relay.close()
    const errors = new Map<string, string>()
    for (const [address, port] of wanted)
      if (!relays.has(address)) await open(address, port).catch((error) => errors.set(address, messageOf(error)))
    if (errors.size > 0) retry = setTimeout(reconcile, retryMs).unref()
    return errors
  })
  return {
    async set(owner, ports) {
      if (ports.length > 0) claims.set(owner, ports)
      else if (!claims.delete(owner)) return []
      const errors = await reconcile()
      return ports.flatMap((port) => {
        const message = errors.get(addressOf(port))
        return message ? [{ object: port.object, address: addressOf(port), message }] : []
      })
    },
    async close() {
      claims.clear()
      await reconcile()
    },
  }
}
