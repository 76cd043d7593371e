/**
 * Opens NodePorts and hostPorts on the host's loopback. If several nodes or pods claim the same port, connections go to the earliest claim
 * that is still active.
 */

import { messageOf } from '../../../../base/errors.js'
import type { PublishedPort } from '../../../../base/node-mappings.js'
import type { BindFailure, DialTarget, PortClaim } from '../protocol.js'
import { batched } from './commands.js'
import type { NamespaceSockets } from './namespace-sockets.js'
import { hostSockets, type Relay, relayTcp, relayUdp, type Sockets } from './relay.js'

export interface ClaimedPorts {
  /** Replaces the ports of one owner. Those that cannot be opened are returned, and retried for as long as they are claimed. */
  set(owner: string, ports: readonly PortClaim[]): Promise<BindFailure[]>
  list(): PortClaim[]
  close(): Promise<void>
}

const retryMs = 2_000
const addressOf = ({ protocol, host, port }: PortClaim): string => `${protocol}/${host}:${port}`
const replaces = ({ protocol, port, loadBalancer }: PublishedPort, claim: PortClaim): boolean =>
  protocol === claim.protocol && port === claim.port && !loadBalancer && claim.servicePort === undefined

/**
 * Creates the set of claimed ports. A node's port that is among the `published` port mappings is not opened here, so that other clusters on
 * the machine can use the same port number.
 */
export function createClaimedPorts(
  socketsFor: (target: DialTarget) => NamespaceSockets,
  published: readonly PublishedPort[],
  loopback: Sockets = hostSockets,
): ClaimedPorts {
  const claims = new Map<string, readonly PortClaim[]>()
  const relays = new Map<string, Relay>()
  let wanted = new Map<string, PortClaim>()
  let retry: NodeJS.Timeout | undefined
  const list = (): PortClaim[] => [...claims.values()].flat()

  async function open(address: string, port: PortClaim): Promise<void> {
    const relay = await (port.protocol === 'TCP' ? relayTcp : relayUdp)(loopback, port, () => {
      const { target } = wanted.get(address) ?? port
      return { sockets: socketsFor(target), address: target }
    })
    relays.set(address, relay)
  }
  const reconcile = batched<void, Map<string, string>>(async () => {
    clearTimeout(retry)
    wanted = new Map(
      list()
        .filter((claim) => !published.some((port) => replaces(port, claim)))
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
    list,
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
