/** A network namespace that replaces the host's loopback for one cluster, so that clusters on one machine can publish the same ports. */
import type { Address } from '../protocol.js'
import { createNamespace, ip } from './commands.js'
import { type NamespaceSockets, namespaceSockets } from './namespace-sockets.js'
import { hostSockets, type Relay, relayTcp } from './relay.js'

export interface OwnLoopback {
  readonly sockets: NamespaceSockets
  /** Makes the API servers reachable in the namespace, and resolves with the path through which the host's programs can enter it. */
  expose(): Promise<string>
  close(): void
}

/** The helper process that opens sockets in the namespace exits after this idle time. It is needed only while a port is being opened. */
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
