/** A network namespace that stands in for the host's loopback, so that several clusters on one machine can publish the same ports. */
import type { Address } from '../protocol.js'
import { createNamespace, ip } from './commands.js'
import { type NamespaceSockets, namespaceSockets } from './namespace-sockets.js'
import { hostSockets, type Relay, relayTcp } from './relay.js'

export interface OwnLoopback {
  readonly sockets: NamespaceSockets
  /** Makes the API servers reachable in it, and resolves with the path by which the host's programs enter it. */
  expose(): Promise<string>
  close(): void
}

/** The helper is needed only to open a port. */
const helperIdleMs = 10_000

export async function openOwnLoopback(namespace: string, apiServers: readonly Address[]): Promise<OwnLoopback> {
  await createNamespace(namespace)
  await ip(namespace, ['link set lo up'])
  const sockets = namespaceSockets(namespace, helperIdleMs)
  let relays: Relay[] | undefined
  return {
    sockets,
    async expose() {
      relays ??= await Promise.all(apiServers.map((address) => relayTcp(sockets, address, () => ({ sockets: hostSockets, address }))))
      return `/proc/${process.env['TROUPE_HOST_PID']}/root${namespace}`
    },
    close() {
      for (const part of [sockets, ...(relays ?? [])]) part.close()
    },
  }
}
